#include "tools/commands/preflight/release_number.h"

#include <gtest/gtest.h>

namespace quokka::preflight_tool {
namespace {

TEST(KafkaRelease, ParsesReleasesAndProtocolVersions) {
  for (const char* text : {"2.8", "2.8.2", " 2.8-IV1 "})
    EXPECT_EQ(parse_release(text), (KafkaRelease{2, 8})) << text;
  EXPECT_LT(parse_release("0.9.0"), parse_release("0.10.2-IV0"));
  for (const char* text : {"", "3", "3.", "3.x", "-1.0", "99999999999.1"})
    EXPECT_EQ(parse_release(text), std::nullopt) << text;
}

}  // namespace
}  // namespace quokka::preflight_tool
