#include "broker/failover/leader_change_client.h"

#include <deque>
#include <utility>
#include <vector>

#include "broker/peers/peer_router.h"
#include "broker/replica/leader_change.h"
#include "protocol/base/log.h"
#include "protocol/messages/prepare_leader_change.h"

namespace quokka {

LeaderChangeClient::LeaderChangeClient(NodeContext& context)
    : client_(context.loop(), context.services().get<PeerRouter>().inter_broker(), context.view(),
              context.link_settings("leader-change", kCatchUpTimeMax + Duration::millis(500))) {}

void LeaderChangeClient::prepare(const PartitionsByLeader& planned, Task done) {
  const auto gathering = Gathering::begin(client_.loop(), std::move(done));
  for (const auto& [leader, partitions] : planned) {
    std::map<std::string_view, std::vector<PartitionIndex>> indexes;
    for (const TopicPartition& tp : partitions) indexes[tp.topic].push_back(tp.partition);
    std::vector<PrepareLeaderChangeRequest::Topic> topics;
    topics.reserve(indexes.size());
    for (const auto& [topic, of_topic] : indexes) topics.push_back({topic, of_topic});
    client_.send<PrepareLeaderChangeResponse>(
        leader, PrepareLeaderChangeRequest{topics}, {.version = 0}, *gathering,
        [id = leader, count = partitions.size()](const auto& result) {
          const ErrorCode error = result ? result->message.error_code : result.code();
          if (error == ErrorCode::NONE) return;
          log_warn_every(Duration::seconds(10),
                         "Moving {} leaderships from broker {} although its followers may lack "
                         "records that were written with acks=1: {}",
                         count, id, result ? std::string(name(error)) : result.error().message);
        });
  }
  gathering->all_are_asked();
}

}  // namespace quokka
