#include "tools/commands/remote/topic_recall.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "coord/remote/recall_room.h"
#include "coord/remote/tiering_configs.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/unit_text.h"
#include "protocol/base/untrusted_text.h"
#include "tools/commands/remote/cluster_wait.h"

namespace quokka {
namespace recall {
namespace {

constexpr const char* kEnable = "remote.storage.enable";
constexpr const char* kRecall = "quokka.remote.recall";
constexpr const char* kDeleteOnDisable = "remote.log.delete.on.disable";
// A replica may report an error for this long while no replica makes progress.
constexpr Duration kStallMax = Duration::seconds(300);
constexpr int kBeginningsMax = 3;
constexpr Duration kUndoTimeout = Duration::seconds(30);

bool is_set(const Properties& configs, const char* key) {
  return configs.contains(key) && boolean_in(configs.at(key)).value_or(false);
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

// A replica's need is the leader's closed segments less its own log, so it is a lower bound. The
// brokers check the exact sizes, and the room for producers, which depends on their configs.
Status check_room(const ReplicaSurvey& replicas) {
  if (Status led = check_leaders(replicas); !led) return led;
  std::map<PartitionIndex, int64_t> sizes;
  for (const TieredReplica& replica : replicas) {
    if (!replica.is_reported) return not_yet(replica_text(replica, obstacle_of(replica)));
    if (!replica.is_leader) continue;
    if (replica.remote_size < 0 && replica.remote_only_offsets != 0)
      return not_yet(replica_text(replica, "has not read its manifest. " + replica.error));
    sizes[replica.partition] = replica.remote_size + replica.upload_lag_bytes;
  }
  std::map<std::pair<BrokerId, std::string>, int64_t> needs;
  for (const TieredReplica& replica : replicas) {
    if (replica.remote_only_offsets == 0 || replica.free_bytes < 0) continue;
    int64_t& need = needs[{replica.broker, replica.log_directory}];
    need += std::max<int64_t>(0, sizes[replica.partition] - replica.local_size);
    if (replica.free_bytes >= need) continue;
    return invalid_request(fmt::format(
        "The recall does not fit: {} on broker {} needs at least {} more, but has {} free. "
        "Add disk space, move replicas, or lower the topic's retention",
        replica.log_directory, replica.broker.value, size_text(need, SizeForm::decimal),
        size_text(replica.free_bytes, SizeForm::decimal)));
  }
  return {};
}

// A replica no longer reports the partition as tiered when it has applied the config and has all
// records, and a leader when it has also deleted the remote segments.
Status check_purged(const ReplicaSurvey& replicas) {
  for (const TieredReplica& replica : replicas) {
    if (!replica.is_reported) return not_yet(replica_text(replica, obstacle_of(replica)));
    if (!replica.is_in_sync) return not_yet(replica_text(replica, "is not in the ISR"));
    if (replica.remote_size < 0 && replica.remote_only_offsets < 0) continue;
    if (!replica.error.empty()) return not_yet(replica_text(replica, "reports: " + replica.error));
    return not_yet(replica_text(replica, replica.is_leader && replica.remote_only_offsets == 0
                                             ? "is deleting its remote segments"
                                             : "is still tiered"));
  }
  return check_leaders(replicas);
}

// For a topic whose configs say that it is not tiered, which an old ZooKeeper may do wrongly.
Status check_local(const ReplicaSurvey& replicas) {
  for (const TieredReplica& replica : replicas) {
    if (!replica.is_reported) return not_yet(replica_text(replica, obstacle_of(replica)));
    if (replica.remote_only_offsets <= 0) continue;
    return invalid_request(replica_text(
        replica,
        "has records that are only in the store, although the topic is not tiered. Set "
        "remote.storage.enable=true, and run the command again"));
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
      // While the recall key is set, a leader that lacks records deletes nothing.
      return alter({{kEnable, "false"}, {kDeleteOnDisable, "true"}, {kRecall, "true"}},
                   "Every replica has all records. The leaders are deleting the remote segments.");
    }
    const auto check = is_set(*configs, kDeleteOnDisable) ? &check_purged : &check_local;
    if (Status status = confirm(check, previous); !status) return status;
    ConfigEdits removals;
    for (const auto& [key, value] : *configs)
      if (is_tiering_key(key)) removals[key] = std::nullopt;
    return removals.empty() ? Status() : cluster_.alter_topic(topic_, removals);
  }

  // Turns tiering on again, unless every replica has all records and it is off already. Succeeds
  // when the configs show that.
  Status undo() {
    const auto id = cluster_.topic_id(topic_);
    if (!id) return id.error();
    if (*id != id_) return {};
    const Result<Properties> configs = cluster_.topic_overrides(topic_);
    if (!configs) return configs.error();
    if (!is_set(*configs, kRecall)) return {};
    ConfigEdits edits{{kRecall, std::nullopt}};
    if (!is_set(*configs, kEnable)) {
      if (remaining_ <= 0) return {};
      edits.insert({{kEnable, "true"}, {kDeleteOnDisable, std::nullopt}});
    }
    return alter(edits, "The recall is cancelled. Uploads and local retention continue.");
  }

 private:
  Status begin() {
    // A broker can cancel the recall before the next look at the configs.
    if (has_begun_ || beginnings_ == kBeginningsMax) {
      return invalid_request(
          fmt::format("The recall was cancelled: {} is no longer set. If a broker lacks disk space "
                      "for it, its log has the reason",
                      kRecall));
    }
    const Result<ReplicaSurvey> replicas = cluster_.survey(topic_);
    if (!replicas) return replicas.error();
    if (Status room = check_room(*replicas); !room) return room;
    Status status = alter({{kRecall, "true"}},
                          "The replicas are downloading their remote records. They continue if you "
                          "interrupt this command; run it again to finish the recall.");
    beginnings_ += status.code() == ErrorCode::REQUEST_TIMED_OUT ? 1 : 0;
    return status;
  }

  // A survey is not atomic, so two in a row must pass, with the same replicas and leader epochs.
  Status confirm(Status (*check)(const ReplicaSurvey&), const ReplicaSurvey& previous) {
    Result<ReplicaSurvey> replicas = cluster_.survey(topic_);
    if (!replicas) return replicas.error();
    const Status progress = check_progress(*replicas);
    if (Status status = check(*replicas); !status) return progress ? status : progress;
    const auto is_same = [](const TieredReplica& a, const TieredReplica& b) {
      return a.partition == b.partition && a.broker == b.broker && a.leader_epoch == b.leader_epoch;
    };
    if (std::ranges::equal(*replicas, previous, is_same)) return {};
    passed_ = *std::move(replicas);
    return not_yet("the replicas are being checked a second time");
  }

  // Uploads pause during a recall, so one that cannot finish must not wait until a disk is full.
  Status check_progress(const ReplicaSurvey& replicas) {
    int64_t remaining = 0;
    const TieredReplica* failing = nullptr;
    for (const TieredReplica& replica : replicas) {
      remaining += std::max<int64_t>(0, replica.remote_only_offsets);
      if (replica.is_recalling && replica.remote_only_offsets != 0 && !replica.error.empty() &&
          (failing == nullptr || replica.error.starts_with(kRecallDoesNotFit)))
        failing = &replica;
    }
    if (std::exchange(remaining_, remaining) != remaining || failing == nullptr)
      progressed_at_ = cluster_.now();
    if (failing != nullptr && (failing->error.starts_with(kRecallDoesNotFit) ||
                               cluster_.now() - progressed_at_ >= kStallMax))
      return invalid_request(replica_text(*failing, "reports: " + failing->error));
    return {};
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
  int beginnings_ = 0;
  int64_t remaining_ = -1;  // the offsets that the replicas lacked in the last survey
  MonoTime progressed_at_{};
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
  if (status) {
    out << "Topic " << topic << " is not tiered, and has no tiering configs.\n";
    return status;
  }
  const Status undone =
      await_cluster(cluster, recall::kUndoTimeout, out, [&] { return steps.undo(); });
  if (!undone) {
    out << "The recall may still be in progress, and then uploads are paused. Run the command "
           "again, or delete the topic config quokka.remote.recall. The cancellation failed: "
        << escape_controls(undone.error().message) << "\n";
  }
  return status;
}

}  // namespace quokka
