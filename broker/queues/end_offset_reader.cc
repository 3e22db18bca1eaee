#include "broker/queues/end_offset_reader.h"

#include <map>
#include <memory>

#include "broker/peers/leader_offsets.h"

namespace quokka {

void EndOffsetReader::read(std::vector<TopicPartition> partitions,
                           Function<void(EndOffsets)> done) {
  client_.loop().post([this, wanted = std::move(partitions), then = std::move(done)]() mutable {
    ask_leaders(wanted, std::move(then));
  });
}

void EndOffsetReader::ask_leaders(const std::vector<TopicPartition>& partitions,
                                  Function<void(EndOffsets)> done) {
  const SendOptions options{2, Duration::seconds(3)};
  const ClusterViewPtr view = client_.view();
  std::map<BrokerId, OffsetLookup> lookups;
  for (const TopicPartition& each : partitions)
    if (const PartitionView* partition = view->partition(each))
      lookups[partition->leader].partitions.push_back(each);
  const auto ends = std::make_shared<EndOffsets>();
  const auto gathering = Gathering::begin(
      client_.loop(), [ends, then = std::move(done)]() mutable { then(std::move(*ends)); });
  const auto take = [ends](const Result<PartitionOffsets>& listed) {
    if (!listed) return;
    for (const auto& [partition, error, offset] : *listed)
      if (error == ErrorCode::NONE && offset.value >= 0) (*ends)[partition] = offset;
  };
  for (const auto& [leader, lookup] : lookups)
    request_offsets(client_, leader, lookup, options,
                    gathering->expect<Result<PartitionOffsets>>(take));
  gathering->all_are_asked();
}

}  // namespace quokka
