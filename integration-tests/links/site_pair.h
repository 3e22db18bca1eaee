// A fixture of two clusters with one broker each, which the tests of a suite share. Each test has
// its own link, and its topics begin with the link's name.
#pragma once

#include <memory>

#include "integration-tests/links/site_records.h"

namespace quokka::link_tests {

class SitePair : public testing::Test {
 public:
  static void SetUpTestSuite() {
    east = std::make_unique<Site>();
    west = std::make_unique<Site>();
  }
  static void TearDownTestSuite() {
    west.reset();
    east.reset();
  }

 protected:
  void SetUp() override { ASSERT_TRUE(east && west) << "The clusters did not start."; }
  void TearDown() override {
    if (!west) return;
    west->delete_links();
    east->delete_links();
  }

  // Returns when the mirror has the topic's records.
  static void mirror_new_topic(const std::string& name, int records, const std::string& more = "") {
    east->create_topic(name);
    write_numbered(*east, name, "v", records);
    west->link_from(*east, name, more);
    ASSERT_TRUE(reaches(*west, name, {0, records}));
  }

  static inline std::unique_ptr<Site> east, west;  // the source and the destination
};

}  // namespace quokka::link_tests
