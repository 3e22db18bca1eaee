#include "broker/queues/groups/share_offsets.h"

#include <algorithm>
#include <memory>

#include "broker/queues/groups/state_calls.h"

namespace quokka {
namespace share_offsets {
namespace {

struct Reading {
  ShareOffsets offsets;
  std::vector<size_t> with_state;  // positions in `offsets`
  // summaries[i] belongs to offsets[i]. Concurrent callbacks write different elements.
  std::vector<ShareState> summaries;
  Function<void(ShareOffsets)> done;
};

void list_partitions(const GroupTopics& topics, const ShareGroupState& state,
                     const ShareOffsetsQuery& query, Reading& reading) {
  const auto add = [&](const TopicPartition& partition, TopicFacts facts) {
    reading.offsets.push_back({partition, facts.id});
    ShareState& summary = reading.summaries.emplace_back();
    const auto found = state.topics.find(facts.id);
    if (found == state.topics.end() || found->second.initialized.empty()) return;
    const PartitionIndex index = partition.partition;
    if (found->second.initialized.contains(index))
      reading.with_state.push_back(reading.offsets.size() - 1);
    else if (index.value >= 0 && index.value < facts.partitions)
      summary = {0, LeaderEpoch(), Offset(0), 0, {}};  // It gets this state when a member joins.
  };
  const auto facts_of = [&](const std::string& topic) {
    return topics.find(topic).value_or(TopicFacts());
  };
  if (query.partitions) {
    for (const TopicPartition& partition : *query.partitions)
      add(partition, facts_of(partition.topic));
    return;
  }
  for (const auto& [id, topic] : state.topics) {
    const TopicFacts facts = facts_of(topic.name);
    if (facts.id != id || topic.initialized.empty()) continue;
    // This broker's metadata may be older than the state.
    const int32_t count = std::max(facts.partitions, topic.initialized.rbegin()->value + 1);
    for (PartitionIndex index(0); index.value < count; ++index.value)
      add({topic.name, index}, facts);
  }
}

// Returns the partitions whose lag can be computed.
std::vector<TopicPartition> take_summaries(Reading& reading, const std::vector<Status>& results) {
  for (size_t i = 0; i < results.size(); ++i)
    reading.offsets[reading.with_state[i]].status = results[i];
  std::vector<TopicPartition> started;
  for (size_t i = 0; i < reading.offsets.size(); ++i) {
    SharePartitionOffset& offset = reading.offsets[i];
    const ShareState& summary = reading.summaries[i];
    offset.start = summary.start_offset;
    offset.leader_epoch = std::max(summary.leader_epoch, LeaderEpoch(0));
    if (summary.start_offset.value >= 0 && summary.delivery_complete_count >= 0)
      started.push_back(offset.partition);
  }
  return started;
}

void take_end_offsets(Reading& reading, const EndOffsets& ends) {
  for (size_t i = 0; i < reading.offsets.size(); ++i) {
    SharePartitionOffset& offset = reading.offsets[i];
    const auto end = ends.find(offset.partition);
    if (end == ends.end()) continue;
    const int64_t remaining = std::max<int64_t>(end->second.value - offset.start.value, 0);
    offset.lag = std::max<int64_t>(remaining - reading.summaries[i].delivery_complete_count, 0);
  }
}

}  // namespace
}  // namespace share_offsets

void read_share_offsets(Loop& loop, const ShareGroupPorts& ports, const GroupTopics& topics,
                        const ShareGroupState& state, const ShareOffsetsQuery& query,
                        Function<void(ShareOffsets)> done) {
  const auto reading = std::make_shared<share_offsets::Reading>();
  reading->done = std::move(done);
  share_offsets::list_partitions(topics, state, query, *reading);
  auto summarize = [&ports, reading, group = query.group](size_t i, Function<void(Status)> report) {
    const SharePartitionOffset& offset = reading->offsets[reading->with_state[i]];
    ports.store().summarize(
        {group, offset.topic_id, offset.partition.partition},
        [reading, i, then = std::move(report)](Result<ShareState> read) mutable {
          if (!read) return then(read.error());
          reading->summaries[reading->with_state[i]] = *std::move(read);
          then(Status());
        });
  };
  auto add_lag = [&loop, &ports, reading,
                  wants_lag = query.wants_lag](std::vector<Status> results) {
    std::vector<TopicPartition> started = share_offsets::take_summaries(*reading, results);
    if (!wants_lag || started.empty()) return reading->done(std::move(reading->offsets));
    ports.read_end_offsets(std::move(started), [&loop, reading](EndOffsets read) {
      loop.post([reading, ends = std::move(read)] {
        share_offsets::take_end_offsets(*reading, ends);
        reading->done(std::move(reading->offsets));
      });
    });
  };
  run_state_calls(loop, reading->with_state.size(), std::move(summarize), std::move(add_lag));
}

}  // namespace quokka
