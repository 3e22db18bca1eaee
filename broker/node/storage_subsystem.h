// The subsystem that keeps logs on disk.
#pragma once

#include <memory>
#include <string>

#include "broker/cleaner/log_cleaner.h"
#include "broker/log/log_directories.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Owns the log directories and the log cleaner. When a directory fails, it notifies the other
// subsystems and the controller. The controller also learns when a directory is full. The node owns
// it and calls it on the coordination loop.
class StorageSubsystem final : public Subsystem {
 public:
  // `all` receives on_replicas_offline().
  StorageSubsystem(NodeContext& context, Subsystem& all);

  // The steps of the start, in this order.
  // Locks the directories and reads meta.properties.
  Async<Status> open();
  // Needs the ZooKeeper session. An empty directory may be the mount point of a missing disk, so it
  // goes offline if partitions that only this broker holds are in no other directory.
  Async<Status> detect_missing_disks();
  // Writes meta.properties where it is missing.
  Async<Status> bind_identity(const std::string& cluster_id);
  // Counts this start in ZooKeeper, which reveals a disk that was restored from a snapshot.
  Async<Status> count_start();
  // Needs the topic configs. Loads and recovers all logs, and creates the cleaner. It takes a
  // callback, because close() has to know if the load has ended during the stop.
  void load(StepDone done);

  // Valid after open().
  const LogDirectories::Identity& identity() const { return identity_; }
  // nullptr before load() has ended, or if log.cleaner.enable is false.
  const LogCleaner* cleaner() const { return cleaner_.get(); }

  // Has the controller ask for the state of this broker's replicas, and move leaderships by it.
  void notify_controller();

  void start() override;
  void tick() override;
  void reconfigure(const BrokerConfig& config) override;
  void stop(Task done) override;
  // Called after all subsystems have stopped. Flushes the logs and marks the shutdown as clean.
  void close(Task done);

 private:
  void on_loaded(const LogDirectories::LoadReport& report);
  void collect(MetricSink& sink);
  void on_directory_offline(const LogDirectories::Failed& failed);

  NodeContext& context_;
  Subsystem& all_;
  LogDirectories directories_;
  LogDirectories::Identity identity_;
  std::unique_ptr<LogCleaner> cleaner_;
  bool is_loading_ = false;
  // The state of the last notification of the controller, see tick().
  uint64_t space_changes_ = 0;
  size_t logs_on_full_disks_ = 0;
};

}  // namespace quokka
