// The subsystem that detects failed brokers long before their ZooKeeper sessions expire.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "broker/failover/control_plane_watch.h"
#include "broker/failover/failover_log.h"
#include "broker/failover/heartbeats.h"
#include "broker/failover/hung_disks.h"
#include "broker/failover/leader_change_client.h"
#include "broker/failover/postponed_work.h"
#include "broker/failover/replaced_leaders.h"
#include "broker/peers/heartbeat_responder.h"
#include "broker/subsystem/node_context.h"
#include "coord/failover/probation.h"
#include "coord/failover/report_board.h"

namespace quokka {

// Publishes this broker's failure reports: the brokers that do not respond to its heartbeats, and
// its own hung disks. It derives the suspects from the reports of all brokers, and passes them to
// ControllerRunner, which acts on them if this broker is or becomes the controller. The node owns
// it and calls it on the coordination loop.
class FailoverSubsystem final : public Subsystem {
 public:
  explicit FailoverSubsystem(NodeContext& context);

  void start() override;
  void tick() override;
  void reconfigure(const BrokerConfig& config) override;
  void find_problems(const Question& question, Function<void(Problems)> done) override;
  void draw_conclusions(const Question& question, const Problems& found,
                        Function<void(Problems)> done) override;
  void drain(Task done) override;

 private:
  Incarnation self() const;
  void update_routes();
  void check_control_plane();
  bool is_worth_reporting(const FailureReport& report) const;
  void publish_reports();
  void apply_reports();
  void plan_replica_tick();
  void depose_suspected_controller();

  NodeContext& context_;
  FailoverTiming timing_;
  bool is_running_ = false;
  HeartbeatResponder responder_;
  Heartbeats heartbeats_;
  std::optional<ControlPlaneWatch> control_plane_;
  HungDiskMonitor hung_disks_;
  PostponedWork postponed_work_;
  ReportBoard board_;
  std::vector<FailureReport> own_reports_;
  std::set<Incarnation> unreachable_;
  Accusations accusations_;
  Probation probation_;
  ReplacedLeaders replaced_leaders_;
  LeaderChangeClient leader_changes_;
  FailoverLog log_;
  bool is_deposing_ = false;
  MonoTime reports_changed_at_;
  Scope scope_;
  Scope::Timer grace_{scope_}, replica_tick_{scope_};
};

}  // namespace quokka
