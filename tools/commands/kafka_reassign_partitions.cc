// kafka-reassign-partitions: moves partitions to other brokers and directories.
#include <algorithm>
#include <iostream>

#include "coord/topics/placement.h"
#include "protocol/base/text_parts.h"
#include "protocol/client/by_topic.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/tool_properties.h"
#include "tools/commands/own_configs.h"
#include "tools/commands/reassignment_plan.h"
#include "tools/commands/reassignment_proposal.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_reassign_partitions_tool {
namespace {

constexpr int64_t kMoveTimeoutMs = 10000;
constexpr Duration kMoveRetry = Duration::millis(100);
constexpr const char* kRates[] = {"leader.replication.throttled.rate",
                                  "follower.replication.throttled.rate"};
constexpr const char* kDirectoryRate = "replica.alter.log.dirs.io.max.bytes.per.second";
constexpr const char *kLeaderReplicas = "leader.replication.throttled.replicas",
                     *kFollowerReplicas = "follower.replication.throttled.replicas";

ToolUsage usage() {
  return {
      "kafka-reassign-partitions",
      "Reassigns the replicas of partitions to other brokers or log directories.",
      {bootstrap_server_option(),
       {"zookeeper", Argument::TEXT,
        "DEPRECATED: use --bootstrap-server. The ZooKeeper ensemble in which the brokers are "
        "looked up."},
       command_config_option(),
       {"generate", Argument::NONE, "Propose a reassignment without executing it."},
       {"execute", Argument::NONE, "Start the reassignments in the JSON file."},
       {"verify", Argument::NONE,
        "Report the progress of the reassignments. When all are complete, remove their throttles."},
       {"cancel", Argument::NONE,
        "Cancel those reassignments in the JSON file that are in progress."},
       {"list", Argument::NONE, "List all reassignments in progress."},
       {"reassignment-json-file", Argument::TEXT,
        "JSON file with the reassignments: "
        "{\"partitions\":[{\"topic\":\"foo\",\"partition\":1,\"replicas\":[1,2]}],\"version\":1}"},
       {"topics-to-move-json-file", Argument::TEXT,
        "For --generate: JSON file with the topics: "
        "{\"topics\":[{\"topic\":\"foo\"}],\"version\":1}"},
       {"broker-list", Argument::TEXT,
        "For --generate: comma-separated ids of the brokers that get the replicas."},
       {"disable-rack-aware", Argument::NONE, "For --generate: ignore the racks of brokers."},
       {"throttle", Argument::LONG,
        "Limit the replication between brokers for these reassignments, in bytes per second."},
       {"replica-alter-log-dirs-throttle", Argument::LONG,
        "Limit moves between the log directories of a broker, in bytes per second."},
       {"additional", Argument::NONE,
        "For --execute: start even if other reassignments are in progress. Also changes their "
        "throttle."},
       {"disallow-replication-factor-change", Argument::NONE,
        "For --execute: reject a reassignment that changes the number of replicas."},
       {"preserve-throttles", Argument::NONE,
        "For --verify and --cancel: do not remove throttles."},
       {"timeout", Argument::LONG,
        "For --execute: how long to wait for a move between log directories to start, in ms. "
        "Default: 10000."}}};
}

struct Action {
  const char* name;
  std::vector<std::string> needed, allowed;
};
const std::vector<Action> kActions = {
    {"generate", {"topics-to-move-json-file", "broker-list"}, {"disable-rack-aware"}},
    {"execute",
     {"reassignment-json-file"},
     {"additional", "throttle", "replica-alter-log-dirs-throttle", "timeout",
      "disallow-replication-factor-change"}},
    {"verify", {"reassignment-json-file"}, {"preserve-throttles"}},
    {"cancel", {"reassignment-json-file"}, {"preserve-throttles", "timeout"}},
    {"list", {}, {}}};

std::optional<std::string> mistake_in(const Options& options) {
  const auto is_given = [&](const Action& action) { return options.has(action.name); };
  if (std::count_if(kActions.begin(), kActions.end(), is_given) != 1)
    return "Command must include exactly one action: --generate, --execute, --verify, --cancel, "
           "--list";
  if (!options.has("bootstrap-server") && !options.has("zookeeper"))
    return "Please specify --bootstrap-server";
  const Action& action = *std::find_if(kActions.begin(), kActions.end(), is_given);
  for (const std::string& each : action.needed)
    if (!options.has(each)) return "Missing required argument \"[" + each + "]\"";
  for (const OptionSpec& each : usage().options) {
    const bool fits = each.name == action.name || each.name == "bootstrap-server" ||
                      each.name == "zookeeper" || each.name == "command-config" ||
                      std::count(action.needed.begin(), action.needed.end(), each.name) > 0 ||
                      std::count(action.allowed.begin(), action.allowed.end(), each.name) > 0;
    if (!fits && options.has(each.name))
      return "Option \"[" + each.name + "]\" can't be used with action \"[" + action.name + "]\"";
  }
  const std::string brokers = options.text_or("broker-list", "");
  for (const std::string_view each : between_commas(brokers))
    if (!number_in<int32_t>(each))
      return "--broker-list " + brokers + ": '" + std::string(each) + "' is no broker id";
  return std::nullopt;
}

std::string text(const std::vector<BrokerId>& brokers) {
  std::vector<std::string> ids;
  for (const BrokerId broker : brokers) ids.push_back(std::to_string(broker.value));
  return joined(ids, ",");
}
std::string text(const std::set<BrokerId>& brokers) {
  return text(std::vector<BrokerId>(brokers.begin(), brokers.end()));
}
const char* plural(size_t count) { return count == 1 ? "" : "s"; }

struct OngoingMove {
  std::vector<BrokerId> replicas, adding, removing;

  std::vector<BrokerId> target() const {
    std::vector<BrokerId> kept = replicas;
    std::erase_if(kept, [&](BrokerId id) { return std::ranges::contains(removing, id); });
    return kept;
  }
};
using OngoingMoves = std::map<TopicPartition, OngoingMove>;

struct Directories {
  std::string current, future;
};
using ReplicaDirectories = std::map<Replica, Directories>;

class ReassignTool {
 public:
  ReassignTool(const Options& options, BlockingClient& client)
      : options_(options), client_(client) {}

  Status run() {
    if (options_.has("generate")) return generate();
    if (options_.has("list")) return list();
    const Result<std::string> json =
        text_of_file("reassignment-json-file", *options_.text("reassignment-json-file"));
    if (!json) return json.error();
    const Result<ReassignmentPlan> plan = parse_reassignment_plan(*json);
    if (!plan)
      return invalid_request(*options_.text("reassignment-json-file") + ": " +
                             plan.error().message);
    if (options_.has("execute")) return execute(*plan);
    return options_.has("verify") ? verify(*plan) : cancel(*plan);
  }

 private:
  // Returns the reassignments in progress in the whole cluster.
  Result<OngoingMoves> ongoing() {
    ListPartitionReassignmentsRequest request;
    request.timeout_ms = client_.settings().request_timeout_ms();
    request.topics = std::nullopt;
    const auto answer = client_.call_controller<ListPartitionReassignmentsResponse>(request);
    if (const Status listed = outcome_of(answer); !listed) return listed.error();
    OngoingMoves moves;
    const auto copy = [](const Array<BrokerId>& brokers) {
      return std::vector<BrokerId>(brokers.begin(), brokers.end());
    };
    for (const auto& topic : answer->message.topics)
      for (const auto& each : topic.partitions)
        moves[{std::string(topic.name), each.partition_index}] = {
            copy(each.replicas), copy(each.adding_replicas), copy(each.removing_replicas)};
    return moves;
  }

  // Returns the replica assignments of these topics. Unless `may_be_missing` is true, an unknown
  // topic fails with UNKNOWN_TOPIC_OR_PARTITION, which names it.
  Result<ReplicaAssignments> current(const std::set<std::string>& topics,
                                     bool may_be_missing = false) {
    const auto metadata =
        client_.await_metadata(std::vector<std::string>(topics.begin(), topics.end()));
    if (!metadata) return metadata.error();
    ReplicaAssignments found;
    for (const auto& topic : metadata->message.topics) {
      const std::string topic_name(topic.name.value_or(""));
      if (topic.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION && !may_be_missing)
        return Error{topic.error_code, "Topic " + topic_name + " not found."};
      for (const auto& partition : topic.partitions)
        found[{topic_name, partition.partition_index}] = {partition.replica_nodes.begin(),
                                                          partition.replica_nodes.end()};
    }
    return found;
  }
  static std::set<std::string> topics_of(const ReplicaAssignments& assignments) {
    std::set<std::string> topics;
    for (const auto& [partition, replicas] : assignments) topics.insert(partition.topic);
    return topics;
  }

  Result<std::vector<BrokerRack>> brokers() {
    const auto metadata = client_.await_metadata();
    if (!metadata) return metadata.error();
    std::vector<BrokerRack> all;
    for (const auto& broker : metadata->message.brokers)
      all.push_back(
          {broker.node_id, broker.rack ? std::optional(std::string(*broker.rack)) : std::nullopt});
    std::sort(all.begin(), all.end(),
              [](const BrokerRack& a, const BrokerRack& b) { return a.id < b.id; });
    return all;
  }

  Status generate() {
    const Result<std::string> json =
        text_of_file("topics-to-move-json-file", *options_.text("topics-to-move-json-file"));
    if (!json) return json.error();
    const Result<std::set<std::string>> topics = parse_topics_to_move(*json);
    if (!topics)
      return invalid_request(*options_.text("topics-to-move-json-file") + ": " +
                             topics.error().message);
    std::set<BrokerId> wanted;
    const std::string list = *options_.text("broker-list");
    for (const std::string_view each : between_commas(list))
      if (!wanted.insert(BrokerId(*number_in<int32_t>(each))).second)
        return invalid_request("Broker list contains duplicate entries: " + std::string(each));
    const Result<ReplicaAssignments> now = current(*topics);
    if (!now) return now.error();
    Result<std::vector<BrokerRack>> there = brokers();
    if (!there) return there.error();
    for (const BrokerId broker : wanted)
      if (std::none_of(there->begin(), there->end(),
                       [&](const BrokerRack& each) { return each.id == broker; }))
        warn("broker " + std::to_string(broker.value) +
             " of --broker-list does not run, and gets nothing");
    std::erase_if(*there, [&](const BrokerRack& broker) { return !wanted.contains(broker.id); });
    if (options_.has("disable-rack-aware"))
      for (BrokerRack& broker : *there) broker.rack.reset();
    const Result<ReplicaAssignments> proposed =
        propose_assignments(*now, *there, partition_sizes(client_, *now));
    if (!proposed) return proposed.error();
    std::cout << "Current partition replica assignment\n"
              << text_of(*now) << "\n\nProposed partition reassignment configuration\n"
              << text_of(*proposed) << "\n";
    return {};
  }

  Status list() {
    const auto moves = ongoing();
    if (!moves) return moves.error();
    std::cout << (moves->empty() ? "No partition reassignments found.\n"
                                 : "Current partition reassignments:\n");
    for (const auto& [partition, move] : *moves)
      std::cout << partition << ": replicas: " << text(move.replicas) << "."
                << (move.adding.empty() ? "" : " adding: " + text(move.adding) + ".")
                << (move.removing.empty() ? "" : " removing: " + text(move.removing) + ".") << "\n";
    return {};
  }

  Status execute(const ReassignmentPlan& plan) {
    const auto moves = ongoing();
    if (!moves) return moves.error();
    if (!moves->empty() && !options_.has("additional"))
      return invalid_request(
          "Cannot execute because there is an existing partition assignment.  Use --additional to "
          "override this and create a new partition "
          "assignment in "
          "addition to the existing one. The --additional flag can also be used to change the "
          "throttle by resubmitting the current reassignment.");
    const Result<std::vector<BrokerRack>> there = brokers();
    if (!there) return there.error();
    Result<ReplicaAssignments> now = current(topics_of(plan.replicas));
    if (!now) return now.error();
    for (const auto& [partition, replicas] : plan.replicas) {
      if (!now->contains(partition))
        return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
                     "Unable to find partition: " + partition.str()};
      for (const BrokerId broker : replicas)
        if (std::none_of(there->begin(), there->end(),
                         [&](const BrokerRack& each) { return each.id == broker; }))
          return invalid_request("Unknown broker id " + std::to_string(broker.value));
    }
    std::erase_if(*now, [&](const auto& each) { return !plan.replicas.contains(each.first); });
    const Result<ReplicaDirectories> directories = directories_of(plan.directories);
    if (!directories) return directories.error();
    std::cout << "Current partition replica assignment\n\n"
              << text_of(*now)
              << "\n\nSave this to use as the --reassignment-json-file option during rollback\n"
              << std::flush;
    Status started = throttle(plan, *moves, *now);
    if (started) started = start_moves(plan);
    if (started) return started;
    Status undone = undo_reassignments(plan, *moves, *now);
    if (undone) undone = undo_directory_moves(plan, *directories);
    // The throttles stay if moves may still be running.
    if (undone) undone = undo_throttles();
    if (!undone)
      warn("the command could not undo its first steps: " + undone.error().message +
           ". Run it with --cancel in place of --execute");
    return started;
  }

  // Gives the partitions of the plan the targets that they had before the command.
  Status undo_reassignments(const ReassignmentPlan& plan, const OngoingMoves& moves_before,
                            const ReplicaAssignments& replicas_before) {
    const Result<OngoingMoves> moves = ongoing();
    if (!moves) return moves.error();
    const Result<ReplicaAssignments> now = current(topics_of(plan.replicas), true);
    if (!now) return now.error();
    std::map<TopicPartition, std::optional<std::vector<BrokerId>>> back;
    std::vector<std::string> reverted, completed;
    for (const auto& [partition, replicas] : plan.replicas) {
      const auto move = moves->find(partition), before = moves_before.find(partition);
      const bool was_moving = before != moves_before.end();
      if (replicas == (was_moving ? before->second.target() : replicas_before.at(partition)))
        continue;
      if (move != moves->end() && move->second.target() == replicas) {
        back[partition] = was_moving ? std::optional(before->second.target()) : std::nullopt;
        reverted.push_back(partition.str());
      } else if (move == moves->end() && now->contains(partition) &&
                 now->at(partition) == replicas) {
        completed.push_back(partition.str());
      }
    }
    if (!completed.empty())
      std::cout << "Already completed, and not reverted: " << joined(completed, ",") << "\n";
    if (back.empty()) return {};
    if (Status done = reassign(back, "Error reverting partition reassignments for:"); !done)
      return done;
    std::cout << "Reverted the partition reassignment" << plural(reverted.size()) << " for "
              << joined(reverted, ",") << "\n";
    return {};
  }

  Status undo_directory_moves(const ReassignmentPlan& plan, const ReplicaDirectories& before) {
    const Result<ReplicaDirectories> now = directories_of(plan.directories);
    if (!now) return now.error();
    std::map<Replica, std::string> back;
    for (const auto& [replica, directory] : plan.directories) {
      const auto at = now->find(replica), earlier = before.find(replica);
      if (at == now->end() || earlier == before.end() || at->second.future != directory ||
          earlier->second.future == directory)
        continue;
      back[replica] = earlier->second.future.empty() ? at->second.current : earlier->second.future;
    }
    return move_directories(back);
  }

  Status undo_throttles() {
    if (throttles_.empty()) return {};
    Status reverted = throttles_.revert();
    if (reverted) std::cout << "Reverted the throttles that this command had set.\n";
    return reverted;
  }

  Status start_moves(const ReassignmentPlan& plan) {
    std::map<TopicPartition, std::optional<std::vector<BrokerId>>> wanted;
    for (const auto& [partition, replicas] : plan.replicas) wanted[partition] = replicas;
    if (const Status started = reassign(wanted, "Error reassigning partition(s):"); !started)
      return started;
    std::vector<std::string> names;
    for (const auto& [partition, replicas] : plan.replicas) names.push_back(partition.str());
    std::cout << "Successfully started partition reassignment" << plural(names.size()) << " for "
              << joined(names, ",") << "\n"
              << std::flush;
    return move_directories(plan.directories);
  }

  Status throttle(const ReassignmentPlan& plan, const OngoingMoves& moves,
                  const ReplicaAssignments& now) {
    const auto rate_in = [this](const char* option) {
      const std::optional<int64_t> given = options_.number(option);
      return given && *given >= 0 ? given : std::nullopt;  // -1 stands for no throttle
    };
    const auto rate = rate_in("throttle"),
               directory_rate = rate_in("replica-alter-log-dirs-throttle");
    if (!rate && !directory_rate) return {};
    std::cout << "Warning: You must run --verify periodically, until the reassignment completes, "
                 "to ensure the throttle is removed.\n";
    if (rate) {
      Moves under_way;
      for (const auto& [partition, move] : moves) {
        Move& known = under_way[partition];
        known.sources.insert(move.replicas.begin(), move.replicas.end());
        for (const BrokerId broker : move.adding) known.sources.erase(broker);
        known.destinations.insert(move.adding.begin(), move.adding.end());
      }
      const Moves all = moves_of(std::move(under_way), plan.replicas, now);
      for (const auto& [topic, replicas] : throttled_replicas(all))
        if (Status set = set_throttle(
                ConfigOwner::of(topic),
                {{kLeaderReplicas, replicas.leaders}, {kFollowerReplicas, replicas.followers}});
            !set)
          return set;
      std::set<BrokerId> involved;
      for (const auto& [partition, move] : all) {
        involved.insert(move.sources.begin(), move.sources.end());
        involved.insert(move.destinations.begin(), move.destinations.end());
      }
      for (const BrokerId broker : involved)
        if (Status set = set_throttle(
                ConfigOwner::of(broker),
                {{kRates[0], std::to_string(*rate)}, {kRates[1], std::to_string(*rate)}});
            !set)
          return set;
      std::cout << "The inter-broker throttle limit was set to " << *rate << " B/s\n";
    }
    if (directory_rate) {
      std::set<BrokerId> involved;
      for (const auto& [replica, directory] : plan.directories) involved.insert(replica.broker);
      for (const BrokerId broker : involved)
        if (Status set = set_throttle(ConfigOwner::of(broker),
                                      {{kDirectoryRate, std::to_string(*directory_rate)}});
            !set)
          return set;
      std::cout << "The replica-alter-dir throttle limit was set to " << *directory_rate
                << " B/s\n";
    }
    return {};
  }

  Status set_throttle(const ConfigOwner& owner, const ConfigValues& values) {
    const Result<bool> changed = throttles_.change(owner, values);
    if (!changed) return changed.error();
    if (!*changed)
      warn(owner.str() +
           " is not running, so it gets no throttle. If it returns during the "
           "reassignment, repeat this command with --additional");
    return {};
  }

  // A nullopt replica list cancels the partition's reassignment.
  Status reassign(const std::map<TopicPartition, std::optional<std::vector<BrokerId>>>& wanted,
                  const std::string& failure) {
    using Topic = AlterPartitionReassignmentsRequest::ReassignableTopic;
    std::vector<TopicPartition> names;
    for (const auto& [partition, replicas] : wanted) names.push_back(partition);
    ByTopic<Topic, Topic::ReassignablePartition> topics(
        names, &Topic::name, &Topic::partitions, [&](const TopicPartition& each) {
          const std::optional<std::vector<BrokerId>>& replicas = wanted.at(each);
          return Topic::ReassignablePartition{
              each.partition, replicas ? std::optional<Array<BrokerId>>(*replicas) : std::nullopt};
        });
    AlterPartitionReassignmentsRequest request;
    request.timeout_ms = client_.settings().request_timeout_ms();
    request.topics = topics.topics;
    request.allow_replication_factor_change = !options_.has("disallow-replication-factor-change");
    const auto answer = client_.call_controller<AlterPartitionReassignmentsResponse>(request);
    if (const Status done = outcome_of(answer, failure); !done) return done;
    std::string errors;
    for (const auto& topic : answer->message.responses)
      for (const auto& partition : topic.partitions)
        if (partition.error_code != ErrorCode::NONE)
          errors += "\n" + outcome_of(partition.error_code, partition.error_message,
                                      std::string(topic.name) + "-" +
                                          std::to_string(partition.partition_index.value))
                               .error()
                               .message;
    return errors.empty() ? Status() : invalid_request(failure + errors);
  }

  // A replica that is new to a broker cannot be moved until the broker has created it, so the
  // request is retried until the timeout.
  Status move_directories(std::map<Replica, std::string> waiting) {
    const MonoTime end =
        client_.now() + Duration::millis(options_.number("timeout").value_or(kMoveTimeoutMs));
    while (!waiting.empty()) {
      std::string problem;
      for (auto next = waiting.begin(); next != waiting.end();) {
        const auto& [replica, directory] = *next;
        const Status moved = move_directory(replica, directory);
        if (moved) {
          std::cout << "Successfully started moving log directory to " << directory
                    << " for replica " << replica.partition << " with broker "
                    << replica.broker.value << " \n";
          next = waiting.erase(next);
        } else {
          problem = replica.str() + ": " + moved.error().message;
          ++next;
        }
      }
      if (waiting.empty()) break;
      if (client_.now() >= end)
        return invalid_request("Timed out before log directory move" +
                               std::string(plural(waiting.size())) +
                               " could be started. The last problem: " + problem);
      client_.pause(kMoveRetry);
    }
    return {};
  }

  Status move_directory(const Replica& replica, const std::string& directory) {
    PartitionIndex index = replica.partition.partition;
    AlterReplicaLogDirsRequest::AlterReplicaLogDir::AlterReplicaLogDirTopic topic{
        replica.partition.topic, {&index, 1}};
    AlterReplicaLogDirsRequest::AlterReplicaLogDir wanted{directory, {&topic, 1}};
    AlterReplicaLogDirsRequest request;
    request.dirs = {&wanted, 1};
    const auto answer =
        client_.call<AlterReplicaLogDirsResponse>(client_.broker(replica.broker), request);
    if (!answer) return answer.error();
    return outcome_of(answer->message.results.front().partitions.front().error_code, std::nullopt,
                      "");
  }

  // Returns the current log directory of each replica, and the target of any move in progress.
  // The replicas of brokers that are not running are missing.
  Result<ReplicaDirectories> directories_of(const std::map<Replica, std::string>& replicas) {
    ReplicaDirectories found;
    if (replicas.empty()) return found;
    const Result<std::vector<BrokerRack>> live = brokers();
    if (!live) return live.error();
    std::set<BrokerId> asked;
    for (const auto& [replica, directory] : replicas)
      if (std::ranges::contains(*live, replica.broker, &BrokerRack::id))
        asked.insert(replica.broker);
    for (const BrokerId id : asked) {
      DescribeLogDirsRequest request;
      request.topics = std::nullopt;
      const auto answer = client_.call<DescribeLogDirsResponse>(client_.broker(id), request);
      if (!answer) return answer.error();
      for (const auto& directory : answer->message.results)
        for (const auto& topic : directory.topics)
          for (const auto& partition : topic.partitions) {
            Directories& of_replica =
                found[{id, {std::string(topic.name), partition.partition_index}}];
            (partition.is_future_key ? of_replica.future : of_replica.current) =
                std::string(directory.log_dir);
          }
    }
    return found;
  }

  Status verify(const ReassignmentPlan& plan) {
    const auto moves = ongoing();
    if (!moves) return moves.error();
    const Result<ReplicaAssignments> now = current(topics_of(plan.replicas), true);
    if (!now) return now.error();
    std::cout << "Status of partition reassignment:\n";
    for (const auto& [partition, replicas] : plan.replicas) {
      const auto there = now->find(partition);
      const std::vector<BrokerId> holding =
          there == now->end() ? std::vector<BrokerId>() : there->second;
      if (moves->contains(partition))
        std::cout << "Reassignment of partition " << partition << " is still in progress.\n";
      else if (holding == replicas)
        std::cout << "Reassignment of partition " << partition << " is completed.\n";
      else
        std::cout << "There is no active reassignment of partition " << partition
                  << ", but replica set is " << text(holding) << " rather than " << text(replicas)
                  << ".\n";
    }
    const Result<bool> moving = verify_directories(plan.directories);
    if (!moving) return moving.error();
    if (!moves->empty() || *moving || options_.has("preserve-throttles")) return {};
    std::cout << "\n";
    return clear_throttles(plan);
  }

  // Prints the state of each move, and returns whether any is still in progress.
  Result<bool> verify_directories(const std::map<Replica, std::string>& wanted) {
    const auto found = directories_of(wanted);
    if (!found) return found.error();
    bool is_moving = false;
    for (const auto& [replica, directory] : wanted) {
      const std::string place =
          replica.partition.str() + " on broker " + std::to_string(replica.broker.value);
      const auto at = found->find(replica);
      if (at == found->end()) {
        std::cout << "Partition " << replica.partition
                  << " cannot be found in any live log directory on broker " << replica.broker.value
                  << ".\n";
      } else if (at->second.future.empty()) {
        if (at->second.current == directory)
          std::cout << "Reassignment of replica " << replica.str() << " completed successfully.\n";
        else
          std::cout << "Partition " << place << " is not being moved from log dir "
                    << at->second.current << " to " << directory << ".\n";
      } else {
        is_moving = true;
        if (at->second.future == directory)
          std::cout << "Reassignment of replica " << replica.str() << " is still in progress.\n";
        else
          std::cout << "Partition " << place << " is being moved to log dir " << at->second.future
                    << " instead of " << directory << ".\n";
      }
    }
    return is_moving;
  }

  Status clear_throttles(const ReassignmentPlan& plan) {
    const Result<std::vector<BrokerRack>> there = brokers();
    if (!there) return there.error();
    std::set<BrokerId> ids;
    for (const BrokerRack& broker : *there) ids.insert(broker.id);
    std::cout << "Clearing broker-level throttles on broker" << plural(ids.size()) << " "
              << text(ids) << "\n";
    for (const BrokerId broker : ids)
      if (const Result<bool> cleared = change_own_configs(client_, ConfigOwner::of(broker),
                                                          {{kRates[0], std::nullopt},
                                                           {kRates[1], std::nullopt},
                                                           {kDirectoryRate, std::nullopt}});
          !cleared)
        return cleared.error();
    const std::set<std::string> topics = topics_of(plan.replicas);
    std::cout << "Clearing topic-level throttles on topic" << plural(topics.size()) << " "
              << joined(topics, ",") << "\n";
    for (const std::string& topic : topics) {
      const Result<bool> cleared =
          change_own_configs(client_, ConfigOwner::of(topic),
                             {{kLeaderReplicas, std::nullopt}, {kFollowerReplicas, std::nullopt}});
      if (!cleared && cleared.code() != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
        return cleared.error();  // a topic that was deleted in the meantime is not an error
    }
    return {};
  }

  Status cancel(const ReassignmentPlan& plan) {
    const auto moves = ongoing();
    if (!moves) return moves.error();
    std::map<TopicPartition, std::optional<std::vector<BrokerId>>> cancelled;
    std::vector<std::string> names;
    for (const auto& [partition, replicas] : plan.replicas) {
      if (!moves->contains(partition)) continue;
      cancelled[partition] = std::nullopt;
      names.push_back(partition.str());
    }
    if (cancelled.empty()) {
      std::cout << "None of the specified partition reassignments are active.\n";
    } else {
      if (const Status done = reassign(cancelled, "Error cancelling partition reassignments for:");
          !done)
        return done;
      std::cout << "Successfully cancelled partition reassignment" << plural(names.size())
                << " for: " << joined(names, ",") << "\n";
    }
    const auto found = directories_of(plan.directories);
    if (!found) return found.error();
    // Moving a replica to its current directory cancels the move in progress.
    std::map<Replica, std::string> back;
    for (const auto& [replica, directory] : plan.directories)
      if (const auto at = found->find(replica); at != found->end() && !at->second.future.empty())
        back[replica] = at->second.current;
    if (back.empty()) std::cout << "None of the specified partition moves are active.\n";
    if (const Status moved = move_directories(back); !moved) return moved;
    return options_.has("preserve-throttles") ? Status() : clear_throttles(plan);
  }

  const Options& options_;
  BlockingClient& client_;
  ReversibleConfigChanges throttles_{client_};
};

Status run(const Options& options, BlockingClient& client) {
  return ReassignTool(options, client).run();
}

}  // namespace
}  // namespace kafka_reassign_partitions_tool

int kafka_reassign_partitions(const std::vector<std::string>& arguments) {
  namespace tool = kafka_reassign_partitions_tool;
  return run_client_tool({tool::usage(), tool::mistake_in, tool::run}, arguments);
}

}  // namespace quokka
