// OffsetForLeaderEpoch (key 23), versions 0-4: where an epoch ends in the leader's log (KIP-101, KIP-279, KIP-320).
//
// Followers and consumers compare it with their own position to find out whether their log parts from the leader's. Version 1 brought the epoch
// that the end belongs to, 2 the check of the current leader epoch, 3 the replica id. -1 stands for "not known".
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/replica/current_leaders.h"
#include "broker/replica/replica_table.h"
#include "coord/view/cluster_view.h"
#include "protocol/messages/offset_for_leader_epoch.h"

namespace quokka {

namespace offset_for_leader_epoch {
namespace {

void handle(CallPtr call, Decoded<OffsetForLeaderEpochRequest> decoded, ReplicaTable& replicas, ViewHolder& views, const Access& access) {
  using TopicAnswer = OffsetForLeaderEpochResponse::OffsetForLeaderTopicResult;
  const ClusterViewPtr view = views.get();
  std::vector<std::vector<TopicAnswer::EpochEndOffset>> partitions;
  std::vector<TopicAnswer> topics;
  const bool is_broker = call->peer().may_be_broker && access.has_shortcut();
  for (const auto& topic : decoded.request.topics) {
    const bool is_allowed = is_broker || access.allows_topic(topic.topic);
    auto& answers = partitions.emplace_back();
    for (const auto& wish : topic.partitions) {
      TopicAnswer::EpochEndOffset answer;
      answer.partition = wish.partition;
      if (!is_allowed) {
        answer.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      } else if (const PartitionPtr partition = replicas.find(topic.topic, wish.partition)) {
        const Result<EpochEnd> end = partition->end_of_epoch(wish.current_leader_epoch, wish.leader_epoch, true);
        answer.error_code = end.code();
        if (end) {
          answer.leader_epoch = end->epoch;
          answer.end_offset = end->end_offset;
        }
      } else {
        answer.error_code = missing_partition_error(replicas, *view, topic.topic, wish.partition);
      }
      answers.push_back(answer);
    }
    topics.push_back({topic.topic, answers});
  }
  OffsetForLeaderEpochResponse response;
  response.topics = topics;
  reply(std::move(call), response);
}

}  // namespace
}  // namespace offset_for_leader_epoch

void handle_offset_for_leader_epoch(Services& services, CallPtr call) { run_handler(&offset_for_leader_epoch::handle, services, std::move(call)); }

}  // namespace quokka
