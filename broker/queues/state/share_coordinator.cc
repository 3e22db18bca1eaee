#include "broker/queues/state/share_coordinator.h"

#include <utility>

#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"

namespace quokka {

std::string share_coordinator_key(const SharePartitionKey& key) {
  return key.group + ':' + key.topic_id.str() + ':' + std::to_string(key.partition.value);
}

// The group id can contain colons, so the text is read from its end.
std::optional<SharePartitionKey> parse_share_coordinator_key(std::string_view text) {
  const size_t last = text.rfind(':');
  if (last == std::string_view::npos) return std::nullopt;
  const size_t first = text.substr(0, last).rfind(':');
  if (first == std::string_view::npos || first == 0) return std::nullopt;
  const std::optional<Uuid> topic_id = Uuid::parse(text.substr(first + 1, last - first - 1));
  const std::optional<int32_t> partition = number_in<int32_t>(text.substr(last + 1));
  if (!topic_id || !partition) return std::nullopt;
  return SharePartitionKey{std::string(text.substr(0, first)), *topic_id,
                           PartitionIndex(*partition)};
}

ShareCoordinator::ShareCoordinator(Settings settings, Ports ports)
    : settings_(std::move(settings)),
      ports_(std::move(ports)),
      shards_(ports_.loops, ports_.topic, [this](PartitionIndex partition, Loop& loop) {
        Journal::Settings journal = settings_.journal;
        journal.partition = {std::string(kShareGroupStateTopic), partition};
        return std::make_unique<ShareStateShard>(settings_.core, journal,
                                                 Journal::Ports{loop, ports_.pool, ports_.logs});
      }) {}

void ShareCoordinator::start() {
  shards_.every(settings_.core.idle_snapshot_interval,
                [](ShareStateShard& shard) { shard.snapshot_idle_keys(); });
  shards_.every(settings_.prune_interval, [this](ShareStateShard& shard) {
    if (!ports_.hold.is_active()) shard.prune();
  });
}

void ShareCoordinator::run(PartitionIndex partition, Operation operation,
                           ShareStateShard::Done done) {
  // with_shard() would call `done` at once if the caller is on the shard's loop.
  shards_.loop_of(partition).post(
      [this, partition, operation = std::move(operation), done = std::move(done)]() mutable {
        shards_.with_shard(
            partition, std::move(done),
            [operation](ShareStateShard& shard, ShareStateShard::Done report) {
              shard.run(*operation, std::move(report));
            },
            [partition](ErrorCode error, ShareStateShard::Done report) {
              const TopicPartition log{std::string(kShareGroupStateTopic), partition};
              report(Error{error, error == ErrorCode::NOT_COORDINATOR
                                      ? "The broker does not lead " + log.str() + "."
                                      : "The share coordinator is loading " + log.str() + "."});
            });
      });
}

}  // namespace quokka
