// Releases of Apache Kafka, which also name the versions of the inter-broker protocol. PURE.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quokka::preflight_tool {

// The first two numbers of a version. Bug-fix releases do not change any format.
struct KafkaRelease {
  int32_t major_version = 0;
  int32_t minor_version = 0;

  std::string str() const;  // "2.8"
  auto operator<=>(const KafkaRelease&) const = default;
};

// Quokka opens the data of this release and later ones.
inline constexpr KafkaRelease kOldestRelease{2, 1};
// From this protocol version on, Quokka and Kafka brokers can run in one cluster.
inline constexpr KafkaRelease kOldestLiveRelease{2, 8};
// The last release that supports ZooKeeper.
inline constexpr KafkaRelease kNewestRelease{3, 9};

// Accepts "2.8", "2.8.2" and "2.8-IV1".
std::optional<KafkaRelease> parse_release(std::string_view text);

}  // namespace quokka::preflight_tool
