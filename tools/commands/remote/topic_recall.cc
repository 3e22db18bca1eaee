#include "tools/commands/remote/topic_recall.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "protocol/base/text_parts.h"
#include "tools/commands/remote/cluster_wait.h"

namespace quokka {
namespace recall {
namespace {

constexpr const char* kEnable = "remote.storage.enable";
constexpr const char* kRecall = "quokka.remote.recall";
constexpr const char* kDeleteOnDisable = "remote.log.delete.on.disable";

bool is_set(const Properties& configs, const char* key) {
  return configs.contains(key) && boolean_in(configs.at(key)).value_or(false);
}

bool is_tiering_key(std::string_view key) {
  return key.starts_with("remote.") || key.starts_with("local.retention.") ||
         key.starts_with("quokka.remote.");
}

std::string replica_text(const TieredReplica& replica, std::string_view state) {
  return fmt::format("partition {} on broker {} {}", replica.partition.value, replica.broker.value,
                     state);
}

// Returns what keeps the replica from finishing, apart from its download, or "".
std::string obstacle_of(const TieredReplica& replica) {
  if (!replica.is_reported) return "is offline: start that broker, or decommission it";
  if (replica.remote_only_offsets != 0 && !replica.error.empty())
    return "reports: " + replica.error;
  if (replica.is_moving) return "is being moved";
  // An empty replica has no remote-only offsets either.
  if (!replica.is_in_sync) return "is not in the ISR";
  // Until a broker has applied the config, it may delete more local segments.
  if (!replica.is_recalling || replica.remote_only_offsets < 0) return "has not begun the recall";
  return {};
}

Status check_leaders(const ReplicaSurvey& replicas) {
  std::set<PartitionIndex> led;
  for (const TieredReplica& replica : replicas)
    if (replica.is_leader) led.insert(replica.partition);
  if (replicas.empty() || std::ssize(led) <= replicas.back().partition.value)
    return not_yet("a partition has no leader");
  return {};
}

Status check_downloaded(const ReplicaSurvey& replicas) {
  size_t complete = 0;
  int64_t offsets = 0;
  std::string first_obstacle;
  for (const TieredReplica& replica : replicas) {
    const std::string obstacle = obstacle_of(replica);
    offsets += std::max<int64_t>(0, replica.remote_only_offsets);
    if (obstacle.empty() && replica.remote_only_offsets == 0) ++complete;
    if (!obstacle.empty() && first_obstacle.empty())
      first_obstacle = "; " + replica_text(replica, obstacle);
  }
  if (complete == replicas.size()) return check_leaders(replicas);
  return not_yet(fmt::format("{} of {} replicas are complete, and {} offsets remain to download{}",
                             complete, replicas.size(), offsets, first_obstacle));
}

// A leader that has finished reports a remote size of 0, or no longer reports the partition as
// tiered.
Status check_purged(const ReplicaSurvey& replicas) {
  for (const TieredReplica& replica : replicas) {
    if (!replica.is_leader) continue;
    if (!replica.is_reported) return not_yet(replica_text(replica, "is offline"));
    const bool is_tiered = replica.remote_size >= 0 || replica.remote_only_offsets >= 0;
    if (!replica.is_recalling && (replica.remote_size == 0 || !is_tiered)) continue;
    return not_yet(replica_text(replica, replica.error.empty() ? "is deleting its remote segments"
                                                               : "reports: " + replica.error));
  }
  return check_leaders(replicas);
}

class Recall {
 public:
  Recall(TieredCluster& cluster, std::string topic, TopicId id, std::ostream& out)
      : cluster_(cluster), topic_(std::move(topic)), id_(id), out_(out) {}

  // Takes the next step if it is due. Succeeds when there is none left.
  Status advance() {
    const ReplicaSurvey previous = std::exchange(passed_, {});
    const auto id = cluster_.topic_id(topic_);
    if (!id) return id.error();
    if (*id != id_) return invalid_request("Topic " + topic_ + " was deleted during the recall");
    const Result<Properties> configs = cluster_.topic_overrides(topic_);
    if (!configs) return configs.error();
    if (is_set(*configs, kEnable)) {
      if (!is_set(*configs, kRecall)) return begin();
      has_begun_ = true;
      if (Status status = confirm(&check_downloaded, previous); !status) return status;
      return alter({{kEnable, "false"}, {kDeleteOnDisable, "true"}, {kRecall, std::nullopt}},
                   "Every replica has all records. The leaders are deleting the remote segments.");
    }
    if (is_set(*configs, kDeleteOnDisable)) {
      if (Status status = confirm(&check_purged, previous); !status) return status;
    }
    ConfigEdits removals;
    for (const auto& [key, value] : *configs)
      if (is_tiering_key(key)) removals[key] = std::nullopt;
    return removals.empty() ? Status() : cluster_.alter_topic(topic_, removals);
  }

 private:
  Status begin() {
    if (has_begun_)
      return invalid_request(fmt::format("The recall was cancelled: {} is no longer set", kRecall));
    return alter({{kRecall, "true"}},
                 "The replicas are downloading their remote records. They continue if you "
                 "interrupt this command; run it again to finish the recall.");
  }

  // A survey is not atomic, so two in a row must pass, with the same replicas and leader epochs.
  Status confirm(Status (*check)(const ReplicaSurvey&), const ReplicaSurvey& previous) {
    Result<ReplicaSurvey> replicas = cluster_.survey(topic_);
    if (!replicas) return replicas.error();
    if (Status status = check(*replicas); !status) return status;
    const auto is_same = [](const TieredReplica& a, const TieredReplica& b) {
      return a.partition == b.partition && a.broker == b.broker && a.leader_epoch == b.leader_epoch;
    };
    if (std::ranges::equal(*replicas, previous, is_same)) return {};
    passed_ = *std::move(replicas);
    return not_yet("the replicas are being checked a second time");
  }

  Status alter(const ConfigEdits& edits, std::string_view announcement) {
    if (Status status = cluster_.alter_topic(topic_, edits); !status) return status;
    out_ << announcement << std::endl;
    return not_yet("the brokers are applying the configs");
  }

  TieredCluster& cluster_;
  const std::string topic_;
  const TopicId id_;
  std::ostream& out_;
  bool has_begun_ = false;
  ReplicaSurvey passed_;  // the survey of the last call, if it passed its check
};

}  // namespace
}  // namespace recall

Status recall_topic(TieredCluster& cluster, const std::string& topic,
                    std::optional<Duration> timeout, std::ostream& out) {
  const auto id = cluster.topic_id(topic);
  if (!id) return id.error();
  if (!*id) return invalid_request("Topic " + topic + " does not exist");
  recall::Recall steps(cluster, topic, **id, out);
  Status status = await_cluster(cluster, timeout, out, [&] { return steps.advance(); });
  if (status) out << "Topic " << topic << " is not tiered, and has no tiering configs.\n";
  return status;
}

}  // namespace quokka
