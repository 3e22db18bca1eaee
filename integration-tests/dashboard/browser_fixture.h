// A cluster and a browser that all tests of a suite share. The tests are skipped without Chromium.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "integration-tests/clients/cluster_fixture.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/dashboard/browser.h"

namespace quokka {

template <class Suite>
class BrowserFixture : public ClusterFixture<Suite> {
  using Base = ClusterFixture<Suite>;

 public:
  static void SetUpTestSuite() {
    if (!Browser::is_installed()) return;
    Base::SetUpTestSuite();
    shared_browser = std::make_unique<Browser>(Base::cluster().directory());
  }
  static void TearDownTestSuite() {
    shared_browser.reset();
    Base::TearDownTestSuite();
  }

 protected:
  void SetUp() override {
    if (!Browser::is_installed())
      GTEST_SKIP() << "Chromium is not installed: apt-get install chromium-driver";
    ASSERT_TRUE(shared_browser) << "the browser did not start";
    browser().resize(1280, 900);
  }
  void TearDown() override {
    if (shared_browser) {
      EXPECT_THAT(browser().errors(), ::testing::IsEmpty());
    }
    Base::TearDown();
  }

  static Browser& browser() { return *shared_browser; }
  // Loads a broker's dashboard anew. `fragment` selects the view.
  static void open(int broker, const std::string& fragment = "") {
    browser().open("about:blank");
    browser().open("http://" + Base::cluster().admin_address(broker) + "/#" + fragment);
  }
  // Waits until an element that matches the CSS selector shows `text`.
  static ::testing::AssertionResult shows(const std::string& selector, const std::string& text) {
    const auto is_shown = [&] { return browser().text(selector).contains(text); };
    if (eventually_slowly(2 * client_timeout_ms, is_shown)) return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << "The page shows:\n" << browser().text("body");
  }
  // Waits until the page finds nothing wrong. The disk of the test machine may be nearly full.
  static ::testing::AssertionResult shows_no_outage() {
    const auto is_calm = [] {
      const std::string headline = browser().text("#verdict");
      return headline.starts_with("The cluster is healthy") || headline.starts_with("A disk of");
    };
    if (eventually_slowly(2 * client_timeout_ms, is_calm)) return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << "The page shows:\n" << browser().text("body");
  }

  // Commits `offset` for the first `partitions` partitions of a topic.
  static void commit(const std::string& group, const std::string& topic, int32_t partitions,
                     int64_t offset) {
    const auto consumer = make_group_consumer(Base::bootstrap(), group, {});
    std::vector<RdKafka::TopicPartition*> offsets;
    for (int32_t i = 0; i < partitions; ++i)
      offsets.push_back(RdKafka::TopicPartition::create(topic, i, offset));
    EXPECT_TRUE(eventually(client_timeout_ms,
                           [&] { return consumer->commitSync(offsets) == RdKafka::ERR_NO_ERROR; }));
    RdKafka::TopicPartition::destroy(offsets);
    consumer->close();
  }

 private:
  static inline std::unique_ptr<Browser> shared_browser;
};

}  // namespace quokka
