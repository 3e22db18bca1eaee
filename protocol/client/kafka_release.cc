#include "protocol/client/kafka_release.h"

#include <algorithm>
#include <array>
#include <utility>

namespace quokka {
namespace {

struct ReleaseMark {
  std::string_view release;
  ApiKey api;
  int16_t version;
};

// An API version that each release introduced, newest first.
constexpr std::array<ReleaseMark, 18> kReleaseMarks = {{
    {"3.9", ApiKey::FETCH, 17},
    {"3.8", ApiKey::PRODUCE, 11},
    {"3.7", ApiKey::FETCH, 16},
    {"3.6", ApiKey::ADD_PARTITIONS_TO_TXN, 4},
    {"3.5", ApiKey::FETCH, 15},
    {"3.4", ApiKey::LEADER_AND_ISR, 7},
    {"3.3", ApiKey::DESCRIBE_LOG_DIRS, 4},
    {"3.2", ApiKey::JOIN_GROUP, 9},
    {"3.1", ApiKey::FETCH, 13},
    {"3.0", ApiKey::LIST_OFFSETS, 7},
    {"2.8", ApiKey::METADATA, 11},
    {"2.7", ApiKey::FETCH, 12},
    {"2.6", ApiKey::DESCRIBE_CLIENT_QUOTAS, 0},
    {"2.5", ApiKey::JOIN_GROUP, 7},
    {"2.4", ApiKey::METADATA, 9},
    {"2.3", ApiKey::FETCH, 11},
    {"2.2", ApiKey::LIST_OFFSETS, 5},
    {"2.1", ApiKey::FETCH, 10},
}};

constexpr std::array<std::pair<std::string_view, std::string_view>, 11> kNewerTopicConfigs = {{
    {"max.compaction.lag.ms", "2.3"},
    {"local.retention.bytes", "3.0"},
    {"local.retention.ms", "3.0"},
    {"remote.storage.enable", "3.0"},
    {"message.timestamp.after.max.ms", "3.6"},
    {"message.timestamp.before.max.ms", "3.6"},
    {"compression.gzip.level", "3.8"},
    {"compression.lz4.level", "3.8"},
    {"compression.zstd.level", "3.8"},
    {"remote.log.copy.disable", "3.9"},
    {"remote.log.delete.on.disable", "3.9"},
}};

}  // namespace

std::string_view release_of_topic_config(std::string_view key) {
  for (const auto& [name, release] : kNewerTopicConfigs)
    if (name == key) return release;
  return {};
}

std::string_view kafka_release(std::span<const ApiVersionsResponse::ApiVersion> apis) {
  for (const ReleaseMark& mark : kReleaseMarks) {
    const auto has_mark = [&mark](const ApiVersionsResponse::ApiVersion& each) {
      return each.api_key == static_cast<int16_t>(mark.api) && each.max_version >= mark.version;
    };
    if (std::ranges::any_of(apis, has_mark)) return mark.release;
  }
  return {};
}

}  // namespace quokka
