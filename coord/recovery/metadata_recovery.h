// Adds to ZooKeeper what the logs of one broker prove, after ZooKeeper was restored from a backup
// or has lost its data.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>

#include "coord/recovery/znode_transaction.h"
#include "coord/remote/documents.h"
#include "coord/znodes/recovery.h"
#include "coord/znodes/topic.h"
#include "protocol/base/metadata_stamp.h"
#include "protocol/base/scope.h"

namespace quokka {

struct LocalLogs {
  struct Topic {
    std::string name;
    TopicId id;  // zero if the logs are older than topic ids
    auto operator<=>(const Topic&) const = default;
  };
  struct Logs {
    std::set<PartitionIndex> partitions;
    int64_t topic_created = -1;  // the zxid that created the topic's znode, if it is known
    bool is_tiered = false;
    bool may_have_records = true;
  };

  std::string cluster_id;
  BrokerId broker;
  std::map<Topic, Logs> topics;
};

// Moves the cluster to producer ids above `used_max` that no lost history is likely to have used.
// The records of a new producer with such an id could be dropped as duplicates. The gap depends on
// `random`, so that two restores of one backup continue with different ids.
void skip_lost_producer_ids(ZookeeperSession& session, int64_t used_max, uint64_t random,
                            Function<void(Status)> done);

// Begins or joins a generation, and adds topics, partitions and this broker as their replica. It
// elects no leader: it ends the controller's term, and the next controller compares the logs.
// Other brokers may do the same meanwhile, and a second run completes an interrupted one. A broker
// or `quokka recover-metadata` owns it, and uses it on the session's loop.
class MetadataRecovery {
 public:
  struct Settings {
    // A running broker gives its stamp, and ends the cluster's wait for it. Without a stamp, the
    // broker remains awaited until it starts, and an empty ZooKeeper gets the cluster id.
    std::optional<MetadataStamp> stamp{};
    // False if ZooKeeper has the broker's latest stamp, and another broker has noticed the restore.
    bool is_ahead = true;
    int64_t common_zxid = -1;  // of the broker's stamp in ZooKeeper, which both histories share
    uint64_t random = 0;
    bool executes = true;   // Otherwise the changes are only reported.
    bool is_mixed = false;  // The caller has evidence for Generation::is_mixed.
    // Returns the topic's description in remote storage, or nullopt if it has none.
    std::function<Result<std::optional<RemoteTopic>>(const LocalLogs::Topic&)> find_tiered{};
    std::function<void(const std::string&)> report = [](const std::string&) {};
    // Runs when no controller can act without knowing of the restore. Another election follows.
    std::function<void()> on_joined = [] {};
  };

  MetadataRecovery(ZookeeperSession& session, LocalLogs logs, Settings settings)
      : session_(session), logs_(std::move(logs)), settings_(std::move(settings)) {}

  // Call it once. INCONSISTENT_CLUSTER_ID and INCONSISTENT_TOPIC_ID need an operator.
  void run(Function<void(Status)> done);
  // Returns the epoch of the last controller that may not know of this broker's logs.
  ControllerEpoch ended_term() const { return ended_term_; }

 private:
  using Ops = Result<std::vector<ZkOp>>;
  // A topic that was deleted and created again after the backup: `logs` belong to `topic`, and
  // ZooKeeper still has the deleted one, `earlier`, under the same name.
  struct Replacement {
    LocalLogs::Topic topic;
    LocalLogs::Logs logs;
    znodes::Topic earlier;
    int64_t earlier_created = -1;  // a zxid
  };

  // Returns a callback that runs `next` after a success, and otherwise ends the recovery.
  Function<void(Status)> then(void (MetadataRecovery::*next)());
  void edit(std::vector<std::string> paths, ZnodesEdit change, Function<void(Status)> done);
  void edit_generation(Function<void(znodes::Generation&)> change, Function<void(Status)> done);

  // The steps, in this order.
  void recover_cluster_id();
  void create_paths();
  void join_generation();
  void skip_producer_ids();
  void recover_next_topic();
  void finish();

  Ops recover_topic(const LocalLogs::Topic& topic, const LocalLogs::Logs& logs,
                    const StoredZnodes& now);
  void resolve_other_id(const Replacement& candidate);
  void add_conflict(const Replacement& candidate);
  void replace_topic(const Replacement& replacement);
  Ops remove_earlier_topic(const Replacement& replacement, const StoredZnodes& now);
  bool may_have_had_leader(const Replacement& replacement,
                           std::span<const StoredZnode> states) const;
  Ops recover_configs(const LocalLogs::Topic& topic, bool is_tiered, const StoredZnode& znode);

  ZookeeperSession& session_;
  LocalLogs logs_;  // the topics that remain
  const Settings settings_;
  Function<void(Status)> done_;
  znodes::Generation generation_;
  ControllerEpoch ended_term_{0};
  // The topic whose earlier znodes are removed next, before the rest of logs_ is recovered.
  std::optional<Replacement> replacement_;
  std::set<std::string> conflicts_;
  Scope scope_;
};

}  // namespace quokka
