#include "coord/topics/restored_topic.h"

#include <fmt/core.h>

#include "protocol/base/text_parts.h"

namespace quokka {

std::string encode_restored_topic(const RestoredTopic& topic) {
  return fmt::format("{}:{}:{}", topic.store_id.str(), topic.id.str(),
                     topic.first_leader_epoch.value);
}

Result<RestoredTopic> parse_restored_topic(std::string_view value) {
  const size_t first = value.find(':'), last = value.rfind(':');
  if (first != last) {
    const std::optional<Uuid> store = Uuid::parse(value.substr(0, first));
    const std::optional<TopicId> id = TopicId::parse(value.substr(first + 1, last - first - 1));
    const int32_t epoch = number_in<int32_t>(value.substr(last + 1)).value_or(0);
    if (store && id && !id->is_reserved() && epoch > 0 && epoch <= kFirstLeaderEpochMax)
      return RestoredTopic{*store, *id, LeaderEpoch(epoch)};
  }
  return invalid_request(
      fmt::format("{} must be <store id>:<topic id>:<leader epoch from 1 to {}>. Use `quokka "
                  "remote restore`, which sets it",
                  kRestoreConfig, kFirstLeaderEpochMax));
}

}  // namespace quokka
