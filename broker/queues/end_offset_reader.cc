#include "broker/queues/end_offset_reader.h"

#include <map>
#include <memory>

#include "broker/insight/ask_broker.h"
#include "protocol/messages/list_offsets.h"

namespace quokka {

void EndOffsetReader::read(std::vector<TopicPartition> partitions,
                           Function<void(EndOffsets)> done) {
  loop_.post([this, wanted = std::move(partitions), then = std::move(done)]() mutable {
    ask_leaders(wanted, std::move(then));
  });
}

void EndOffsetReader::ask_leaders(const std::vector<TopicPartition>& partitions,
                                  Function<void(EndOffsets)> done) {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  constexpr int16_t kVersion = 2;
  constexpr int64_t kLatestTimestamp = -1;
  constexpr Duration kTimeout = Duration::seconds(3);

  const ClusterViewPtr view = view_.get();
  std::map<BrokerId, std::map<std::string_view, std::vector<Topic::ListOffsetsPartition>>> wanted;
  for (const TopicPartition& each : partitions) {
    const TopicView* topic = view->topic(each.topic);
    const PartitionView* partition = topic != nullptr ? topic->partition(each.partition) : nullptr;
    if (partition == nullptr || !view->is_live(partition->leader)) continue;
    wanted[partition->leader][each.topic].push_back(
        {each.partition, LeaderEpoch(), kLatestTimestamp, 1});
  }
  const auto ends = std::make_shared<EndOffsets>();
  const auto gathering =
      Gathering::begin(loop_, [ends, then = std::move(done)]() mutable { then(std::move(*ends)); });
  const auto take = [ends](const Result<Answer<ListOffsetsResponse>>& response) {
    if (!response) return;
    for (const auto& topic : response->message.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code == ErrorCode::NONE && partition.offset.value >= 0)
          (*ends)[{std::string(topic.name), partition.partition_index}] = partition.offset;
      }
    }
  };
  for (const auto& [leader, by_topic] : wanted) {
    std::vector<Topic> topics;
    for (const auto& [topic, listed] : by_topic) topics.push_back({topic, listed});
    ListOffsetsRequest request;
    request.replica_id = BrokerId(-1);
    request.topics = topics;
    ask_broker<ListOffsetsResponse>(links_, leader, request, kVersion, kTimeout, *gathering, take);
  }
  gathering->all_are_asked();
}

}  // namespace quokka
