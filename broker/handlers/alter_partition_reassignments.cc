// AlterPartitionReassignments (key 45), versions 0-1: partitions move to other replicas, or with null replicas back to where they came from (KIP-455).
//
// Answered when what was asked is recorded; the moves go on. The timeout only limits the wait for the other brokers. NOT_CONTROLLER elsewhere. By partition:
// INVALID_REPLICA_ASSIGNMENT (no replicas, one twice, one that is not live; or what would remain has no replica in sync, which Kafka allows),
// NO_REASSIGNMENT_IN_PROGRESS, UNKNOWN_TOPIC_OR_PARTITION. Version 1 can forbid a change of the
// replication factor, which is then INVALID_REPLICATION_FACTOR (KIP-860).
//
// Not in Kafka: a request with tagged field 31 is a command to the balancer, and one with field 30 is a command for a link. Neither names partitions.
// Tagged field 29 confirms a restore of ZooKeeper, and any broker serves it.
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/control/deletion_configs.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/audited_changes.h"
#include "broker/topics/partition_outcomes.h"
#include "coord/balance/balance_json.h"
#include "coord/balance/balancer.h"
#include "coord/link/cluster_links.h"
#include "coord/controller/runner.h"
#include "coord/recovery/generation.h"
#include "protocol/base/log.h"
#include "protocol/messages/alter_partition_reassignments.h"

namespace quokka {

namespace alter_partition_reassignments {
namespace {

using Topic = AlterPartitionReassignmentsResponse::ReassignableTopicResponse;
using Partition = Topic::ReassignablePartitionResponse;

void answer(CallPtr call, const Result<PartitionOutcomes>& outcomes, const TopicNames& names,
            bool allows_factor_change = true) {
  AlterPartitionReassignmentsResponse response;
  response.allow_replication_factor_change = allows_factor_change;
  response.error_message = std::nullopt;
  if (!outcomes) {
    response.error_code = outcomes.code();
    response.error_message = outcomes.error().message;
    return reply(std::move(call), response);
  }
  const ByTopic<Topic, Partition> answers(
      *outcomes, names, &Topic::partitions, [](std::string_view name) { return Topic{name, {}}; },
      [](PartitionIndex index, const PartitionOutcome& outcome) { return Partition{index, outcome.error, message_of(outcome)}; });
  response.responses = answers.topics;
  reply(std::move(call), response);
}

// Each partition has the error, too.
void refuse_all(CallPtr call, const AlterPartitionReassignmentsRequest& request, ErrorCode error) {
  std::deque<std::vector<Partition>> partitions;
  std::vector<Topic> topics;
  for (const auto& topic : request.topics) {
    std::vector<Partition>& of_topic = partitions.emplace_back();
    for (const auto& partition : topic.partitions) of_topic.push_back({partition.partition_index, error, std::nullopt});
    topics.push_back({topic.name, of_topic});
  }
  AlterPartitionReassignmentsResponse response;
  response.error_code = error;
  response.error_message = std::nullopt;
  response.responses = topics;
  reply(std::move(call), response);
}

// A target of nullopt cancels the reassignment.
using Targets = std::map<TopicPartition, std::optional<Replicas>>;

void audit_reassignments(const Targets& targets, const PartitionOutcomes& outcomes, const ClusterView& before, const Requester& requester) {
  for (const auto& [tp, target] : targets) {
    const auto outcome = outcomes.find(tp);
    if (outcome == outcomes.end() || outcome->second.error != ErrorCode::NONE) continue;
    const PartitionView* old = before.partition(tp);
    const std::string event =
        target ? fmt::format("started: replicas from {} to {}", old == nullptr ? "(unknown)" : str(old->replicas), str(*target)) : "cancelled";
    audit_request("Reassignment of " + tp.str() + " " + event, requester);
  }
}

void respond_denied(CallPtr call, Decoded<AlterPartitionReassignmentsRequest> decoded, ErrorCode error) {
  refuse_all(std::move(call), decoded.request, error);
}

void run_balancer(CallPtr call, const AlterPartitionReassignmentsRequest& request, Balancer& balancer) {
  if (!request.topics.empty()) return answer(std::move(call), invalid_request("A command to the balancer must not name partitions."), {});
  Result<BalanceCommand> command = parse_balance_command(text_of(request.balance_command));
  if (!command) return answer(std::move(call), command.error(), {});
  const Requester requester = requester_of(*call);
  Loop& loop = call->loop();
  balancer.run(*std::move(command), requester, [&loop, call = std::move(call)](Result<BalanceReport> report) mutable {
    loop.post([call = std::move(call), report = std::move(report)]() mutable {
      if (!report) return answer(std::move(call), report.error(), {});
      const std::string json = json_of(*report);
      AlterPartitionReassignmentsResponse response;
      response.error_message = std::nullopt;
      response.balance_report = bytes_of(json);
      reply(std::move(call), response);
    });
  });
}

void run_link_command(CallPtr call, const AlterPartitionReassignmentsRequest& request, ClusterLinks& links) {
  if (!request.topics.empty()) return answer(std::move(call), invalid_request("A command for a link must not name partitions."), {});
  const Requester requester = requester_of(*call);
  std::string command(text_of(request.link_command));
  Loop& loop = call->loop();
  links.run(std::move(command), requester, [&loop, call = std::move(call)](Result<std::string> report) mutable {
    loop.post([call = std::move(call), report = std::move(report)]() mutable {
      if (!report) return answer(std::move(call), report.error(), {});
      AlterPartitionReassignmentsResponse response;
      response.error_message = std::nullopt;
      response.link_report = bytes_of(*report);
      reply(std::move(call), response);
    });
  });
}

void run_confirmation(CallPtr call, const AlterPartitionReassignmentsRequest& request,
                      Loop& coordination, ZookeeperSession& session, ConfigStore& configs) {
  if (!request.topics.empty())
    return answer(std::move(call), invalid_request("A confirmation must not name partitions."), {});
  const int32_t generation = request.confirmed_generation;
  const Requester requester = requester_of(*call);
  auto respond = [generation, requester, call = std::move(call)](Status status) mutable {
    if (!status) return answer(std::move(call), status.error(), {});
    audit_request(fmt::format("Restore of ZooKeeper confirmed: metadata generation {}", generation),
                  requester);
    AlterPartitionReassignmentsResponse response;
    response.error_message = std::nullopt;
    response.is_restore_confirmed = true;
    reply(std::move(call), response);
  };
  coordination.post([&session, &configs, generation, respond = std::move(respond)]() mutable {
    configs.load_all([&session, &configs, generation, respond = std::move(respond)](Status status) mutable {
      if (status) status = check_deletion_configs(configs);
      if (!status) return respond(std::move(status));
      confirm_restore(session, generation, std::move(respond));
    });
  });
}

void handle(CallPtr call, Decoded<AlterPartitionReassignmentsRequest> decoded, ViewHolder& view, ControllerRunner& controller,
            Balancer& balancer, ClusterLinks& links, Loop& coordination, ZookeeperSession& session, ConfigStore& configs) {
  if (decoded.request.confirmed_generation >= 0)
    return run_confirmation(std::move(call), decoded.request, coordination, session, configs);
  if (!decoded.request.link_command.empty()) return run_link_command(std::move(call), decoded.request, links);
  if (!decoded.request.balance_command.empty()) return run_balancer(std::move(call), decoded.request, balancer);
  using Asked = AlterPartitionReassignmentsRequest::ReassignableTopic;
  NamedMemory memory;
  memory.add_all(decoded.request.topics, &Asked::name, &Asked::partitions);
  if (!memory.reserve(call, decoded.arena.bytes_used())) return;
  TopicNames names;
  std::vector<ReassignRequest> requests;
  Targets targets;
  const bool allows_factor_change = decoded.request.allow_replication_factor_change;
  for (const auto& topic : decoded.request.topics) {
    const std::string name = names.inward(topic.name);
    for (const auto& partition : topic.partitions) {
      ReassignRequest& request = requests.emplace_back();
      request.tp = {name, partition.partition_index};
      if (partition.replicas) request.target.emplace(partition.replicas->begin(), partition.replicas->end());
      request.keeps_replication_factor = !allows_factor_change;
      targets[request.tp] = request.target;
    }
  }
  const Requester requester = requester_of(*call);
  controller.alter_reassignments(std::move(requests), Duration::millis(decoded.request.timeout_ms),
                                 [targets = std::move(targets), before = view.get(), requester, names = std::move(names),
                                  allows_factor_change, answered = std::move(call)](Result<PartitionOutcomes> outcomes) mutable {
                                   if (outcomes) audit_reassignments(targets, *outcomes, *before, requester);
                                   answer(std::move(answered), outcomes, names, allows_factor_change);
                                 });
}

}  // namespace
}  // namespace alter_partition_reassignments

void handle_alter_partition_reassignments(Services& services, CallPtr call) {
  run_handler(&alter_partition_reassignments::handle, services, std::move(call), &alter_partition_reassignments::respond_denied);
}

}  // namespace quokka
