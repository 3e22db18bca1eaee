// One broker between its ports: everything that decides and keeps data, put together, started and stopped in order. It knows no sockets, threads or
// files, so that production (broker.cc) and a simulator run the same one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "broker/config/configuration.h"
#include "broker/subsystem/ports.h"
#include "protocol/base/async.h"
#include "protocol/base/function.h"
#include "protocol/base/result.h"

namespace quokka {

class ConfigSubsystem;
class ControllerSubsystem;
class CoordinationSubsystem;
class Credentials;
class Dispatch;
class Insight;
class ListenerSubsystem;
class NodeContext;
class Refusals;
class ReplicaTable;
class ProtocolVersionSubsystem;
class RecoverySubsystem;
class SecuritySubsystem;
class StorageSubsystem;
class SubsystemList;
class Traffic;
class ViewHolder;

// Only orders its subsystems (broker/subsystem/subsystem.h), which own all parts.
class Node {
 public:
  // The ports outlive it. Its loops run neither while it is constructed nor while it is destroyed. Destroying it without stop() is what a crash does:
  // nothing is written, sent or closed in order.
  Node(LoadedConfig config, NodePorts ports);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Once, any thread. `started` runs on the coordination loop when this broker serves clients, or with an error that says in one line why it cannot.
  // `failed` is called at most once, on any thread, if the broker finds out later that it must not go on; stop() is the caller's then.
  void start(Function<void(Status)> started, Function<void(std::string why)> failed);
  // Once, any thread, after start(), also before `started` has run, which then never does. Moves leaderships away (controlled.shutdown.enable), answers
  // what is under way, closes logs and session. `stopped` runs on the coordination loop. Errors are logged.
  void stop(Task stopped);

  // Any thread, after start(). server.properties was read again: what may change counts now, and the log names what needs a restart.
  void reread(Properties file);

  // Any thread.
  Registry& metrics();
  // The epoch of the registration in ZooKeeper; -1 while there is none.
  int64_t broker_epoch() const;

  // Complete, and constant, once started.
  const BrokerConfig& config() const;
  const std::string& cluster_id() const;
  // Any thread. The settings in force, with those that are stored in ZooKeeper once these are known.
  ConfigSnapshotPtr current_config() const;
  // Of users, followed in ZooKeeper. They guard themselves.
  const Credentials& credentials() const;

  // Any thread. What this broker knows of the cluster.
  const ViewHolder& view() const;

  // For whoever looks on. nullptr until the start has come so far; they guard themselves.
  const ReplicaTable* replicas() const;
  Insight* insight() { return insight_; }
  // The parts that the subsystems provide are there once the listeners open.
  NodeContext& context() { return *context_; }
  Refusals& refusals();
  Traffic* traffic();

 private:
  void add_serving_subsystems();
  Async<Status> run_start();
  void tick();
  void stop_serving(Task done);
  void stop_and_close(Task done);

  const std::unique_ptr<NodeContext> context_;
  const std::unique_ptr<SubsystemList> subsystems_;
  // The subsystems that have steps of their own in the start or the stop.
  StorageSubsystem& storage_;
  CoordinationSubsystem& coordination_;
  RecoverySubsystem& recovery_;
  ListenerSubsystem& listeners_;
  ConfigSubsystem& configs_;
  ProtocolVersionSubsystem& protocol_version_;
  SecuritySubsystem& security_;
  ControllerSubsystem* controller_ = nullptr;

  Insight* insight_ = nullptr;
  std::unique_ptr<Dispatch> dispatch_;
};

}  // namespace quokka
