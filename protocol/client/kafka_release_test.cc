#include "protocol/client/kafka_release.h"

#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace quokka {
namespace {

TEST(KafkaRelease, EveryReleaseIsRecognizedByItsApiVersions) {
  using enum ApiKey;
  constexpr std::array kApis = {FETCH,          PRODUCE,           ADD_PARTITIONS_TO_TXN,
                                LEADER_AND_ISR, DESCRIBE_LOG_DIRS, JOIN_GROUP,
                                LIST_OFFSETS,   METADATA,          DESCRIBE_CLIENT_QUOTAS};
  // The highest stable versions in the kafka-clients jar of each release. -1 stands for none.
  const std::vector<std::pair<std::string_view, std::array<int16_t, 9>>> releases = {
      {"", {8, 6, 1, 1, 1, 3, 3, 6, -1}},      {"2.1", {10, 7, 1, 1, 1, 3, 4, 7, -1}},
      {"2.2", {10, 7, 1, 2, 1, 4, 5, 7, -1}},  {"2.3", {11, 7, 1, 2, 1, 5, 5, 8, -1}},
      {"2.4", {11, 8, 1, 4, 1, 6, 5, 9, -1}},  {"2.5", {11, 8, 1, 4, 1, 7, 5, 9, -1}},
      {"2.6", {11, 8, 1, 4, 2, 7, 5, 9, 0}},   {"2.7", {12, 8, 2, 4, 2, 7, 5, 9, 0}},
      {"2.8", {12, 9, 3, 5, 2, 7, 6, 11, 1}},  {"3.0", {12, 9, 3, 5, 2, 7, 7, 11, 1}},
      {"3.1", {13, 9, 3, 5, 2, 7, 7, 12, 1}},  {"3.2", {13, 9, 3, 6, 3, 9, 7, 12, 1}},
      {"3.3", {13, 9, 3, 6, 4, 9, 7, 12, 1}},  {"3.4", {13, 9, 3, 7, 4, 9, 7, 12, 1}},
      {"3.5", {15, 9, 3, 7, 4, 9, 8, 12, 1}},  {"3.6", {15, 9, 4, 7, 4, 9, 8, 12, 1}},
      {"3.7", {16, 10, 4, 7, 4, 9, 8, 12, 1}}, {"3.8", {16, 11, 5, 7, 4, 9, 8, 12, 1}},
      {"3.9", {17, 11, 5, 7, 4, 9, 9, 12, 1}}};
  for (const auto& [release, versions] : releases) {
    std::vector<ApiVersionsResponse::ApiVersion> listed;
    for (size_t i = 0; i < kApis.size(); ++i)
      if (versions[i] >= 0) listed.push_back({static_cast<int16_t>(kApis[i]), 0, versions[i]});
    EXPECT_EQ(kafka_release(listed), release);
  }
}

}  // namespace
}  // namespace quokka
