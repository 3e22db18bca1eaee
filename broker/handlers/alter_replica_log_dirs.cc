// AlterReplicaLogDirs (key 34), versions 0-2: moves replicas of this broker to other log
// directories.
//
// The response is sent when the moves have begun, and DescribeLogDirs shows their progress. The
// request is serialized with the controller's requests, which create and remove replicas. If it
// names a partition several times, the last directory applies.
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/control/control_requests.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/replica/replica_table.h"
#include "broker/request/named_partitions.h"
#include "broker/security/audited_changes.h"
#include "coord/view/cluster_view.h"
#include "protocol/messages/alter_replica_log_dirs.h"

namespace quokka {

namespace alter_replica_log_dirs {
namespace {

using TopicResult = AlterReplicaLogDirsResponse::AlterReplicaLogDirTopicResult;
using PartitionResult = TopicResult::AlterReplicaLogDirPartitionResult;

using MoveReplica = Function<ErrorCode(std::string_view topic, PartitionIndex partition,
                                       std::string_view directory)>;

void run(CallPtr call, const AlterReplicaLogDirsRequest& request, MoveReplica move_replica) {
  std::map<std::pair<std::string_view, PartitionIndex>, std::string_view> wishes;
  for (const auto& directory : request.dirs)
    for (const auto& topic : directory.topics)
      for (const PartitionIndex partition : topic.partitions)
        wishes[{topic.name, partition}] = directory.path;
  std::map<std::string_view, std::vector<PartitionResult>> results;
  for (const auto& [replica, directory] : wishes) {
    const auto& [topic, partition] = replica;
    results[topic].push_back({partition, move_replica(topic, partition, directory)});
  }
  std::vector<TopicResult> topics;
  for (const auto& [name, partitions] : results) topics.push_back({name, partitions});
  AlterReplicaLogDirsResponse response;
  response.results = topics;
  reply(std::move(call), response);
}

// Closes the connection and returns false if the memory cannot be reserved.
bool reserve_memory(CallPtr& call, const Decoded<AlterReplicaLogDirsRequest>& decoded) {
  using Topic = AlterReplicaLogDirsRequest::AlterReplicaLogDir::AlterReplicaLogDirTopic;
  NamedMemory memory;
  for (const auto& directory : decoded.request.dirs)
    memory.add_all(directory.topics, &Topic::name, &Topic::partitions);
  return memory.reserve(call, decoded.arena.bytes_used());
}

void handle(CallPtr call, Decoded<AlterReplicaLogDirsRequest> decoded, ReplicaTable& replicas,
            ControlRequests& control, ViewHolder& views, const Access& access) {
  // ClusterAction is the only operation that the controller is known to have.
  const bool is_allowed =
      (decoded.request.is_from_balancer && access.has_shortcut()) || access.allows_cluster();
  if (!reserve_memory(call, decoded)) return;
  if (!is_allowed)
    return run(std::move(call), decoded.request,
               [](std::string_view, PartitionIndex, std::string_view) {
                 return ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
               });
  const Requester requester = requester_of(*call);
  control.run([requester, call = std::move(call), decoded = std::move(decoded), &replicas,
               &views]() mutable {
    const ClusterViewPtr view = views.get();
    run(std::move(call), decoded.request,
        [&](std::string_view topic, PartitionIndex partition, std::string_view directory) {
          const bool exists = view->partition(topic, partition) != nullptr;
          const TopicPartition replica{std::string(topic), partition};
          const ErrorCode error = replicas.move(replica, std::string(directory), exists);
          if (error == ErrorCode::NONE)
            audit_request(
                "Log directory of " + replica.str() + " set to " + audit_quoted(directory),
                requester);
          return error;
        });
  });
}

}  // namespace
}  // namespace alter_replica_log_dirs

void handle_alter_replica_log_dirs(Services& services, CallPtr call) {
  run_handler(&alter_replica_log_dirs::handle, services, std::move(call));
}

}  // namespace quokka
