// Adds to ZooKeeper what the logs of one broker prove, after ZooKeeper was restored from a backup
// or has lost its data.
#pragma once

#include <functional>
#include <ostream>

#include "coord/remote/documents.h"
#include "coord/znodes/config.h"
#include "coord/znodes/topic.h"
#include "tools/commands/recover/blocking_znodes.h"
#include "tools/commands/recover/local_logs.h"

namespace quokka {

// It only adds: the cluster id, topics, partitions, and this broker as a replica. It elects no
// leader, because the controller does that by comparing the logs. Every step can be repeated, so a
// second run completes an interrupted one. The command owns it, and no broker may be running.
class MetadataRecovery {
 public:
  // Returns the topic's description in remote storage, or nullopt if it has none.
  using FindTiered = std::function<Result<std::optional<RemoteTopic>>(const LocalLogs::Topic&)>;

  // Unless `executes` is set, it only prints the changes.
  MetadataRecovery(BlockingZnodes& zookeeper, FindTiered find_tiered, bool executes,
                   std::ostream& out)
      : zookeeper_(zookeeper),
        find_tiered_(std::move(find_tiered)),
        executes_(executes),
        out_(out) {}

  // A topic whose name has another id in ZooKeeper is skipped, and fails the run at its end.
  Status run(const LocalLogs& logs, WallTime now);

 private:
  Status recover_cluster_id(const std::string& cluster_id);
  Status skip_lost_producer_ids(WallTime now);
  Status skip_lost_epochs(WallTime now);
  // Returns false if ZooKeeper has another topic of this name.
  Result<bool> recover_topic(BrokerId broker, const LocalLogs::Topic& topic,
                             const std::set<PartitionIndex>& partitions);
  Status check_no_deletion(const std::string& topic);
  Status recover_configs(const LocalLogs::Topic& topic);
  Status recover_state(BrokerId broker, const TopicPartition& partition);
  Status write(const BlockingZnodes::Znode& znode, const std::string& content);

  BlockingZnodes& zookeeper_;
  const FindTiered find_tiered_;
  const bool executes_;
  std::ostream& out_;
};

}  // namespace quokka
