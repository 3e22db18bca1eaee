// Gathers the findings of all subsystems on this broker and the others, on demand. It serves the
// pages /api/problems, /explain and /health/safe-to-stop, and `quokka explain`. It also owns
// LagMonitor and ClusterFigures, which share its connections.
//
// The node owns it. Results are cached for a few seconds, so that many callers cost as much as one.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/insight/broker_figures.h"
#include "broker/insight/disk_monitor.h"
#include "broker/insight/lag_monitor.h"
#include "broker/insight/last_endpoints.h"
#include "broker/insight/leftover_monitor.h"
#include "broker/insight/lookup.h"
#include "broker/insight/min_insync_lookup.h"
#include "broker/insight/own_causes.h"
#include "broker/peers/broker_client.h"
#include "broker/request/gathering.h"
#include "broker/subsystem/accused_holder.h"
#include "broker/subsystem/node_context.h"
#include "coord/causes/incidents.h"
#include "coord/causes/problem.h"
#include "coord/causes/stop_safety.h"

namespace quokka {

class Insight final : public Subsystem, public Explainer {
 public:
  // The timeout of requests to other brokers. It is short because a user is waiting.
  static constexpr Duration kPatience = Duration::millis(1500);

  // `subsystems` forwards a hook to all subsystems. `cleaner` is nullptr if log.cleaner.enable is
  // false.
  Insight(NodeContext& context, Subsystem& subsystems, const LogCleaner* cleaner);

  // --- These may be called on any thread. `done` runs on the loop.
  void explain(Question question, ExplainScope scope, Function<void(Problems)> done) override;
  LagMonitor& lags() { return lags_; }
  const LastEndpoints& last_endpoints() const { return last_endpoints_; }
  // Reports the metric samples since `after` of all brokers. For a broker that is down, it reports
  // the copies that other brokers keep.
  void figures(WallTime after, Function<void(const std::vector<BrokerFigures>&)> done);
  // Groups the result of explain() by root cause.
  std::vector<Incident> incidents(const Problems& problems) const;
  std::vector<EndangeredPartition> endangered_by_stop() const;
  void check_zookeeper(Function<void(bool is_connected)> done) const;
  std::shared_ptr<const AccusedBrokers> accused() const { return accused_.get(); }
  MinInsyncReplicasOf min_insync_replicas() const;
  WallTime wall_now() const { return loop_.wall_now(); }

  // --- These are called on the loop.
  void tick() override;
  // Reports the problems of this broker's disks, partitions, clients and topic deletions.
  void find_problems(const Question& question, Function<void(Problems)> done) override;

 private:
  using Gathered = std::shared_ptr<Problems>;

  // Finds all current problems, including groups that lag.
  void find_all_problems(Function<void(Problems)> done);
  // Collects the problems that the brokers report, and falls back on the cluster metadata for
  // brokers that report nothing.
  Async<Problems> explain_all(Question question);
  struct Answers {
    Gathered found;
    std::shared_ptr<std::set<BrokerId>> told;  // the brokers that have reported their problems
  };
  void ask_other(BrokerId broker, const Question& question, const Answers& answers,
                 Gathering& gathering);
  void add_from_view(const Question& question, const std::set<BrokerId>& told,
                     const Gathered& found, const std::shared_ptr<Gathering>& gathering);
  // Leaves out the unreachable suspects, which FailoverSubsystem reports.
  std::vector<BrokerId> brokers_to_ask() const;

  const BrokerId self_;
  Loop& loop_;
  const ViewHolder& view_;
  const AccusedHolder& accused_;
  ZookeeperSession& session_;
  Subsystem& subsystems_;
  BrokerClient client_;
  LagMonitor lags_;
  ClusterFigures figures_;
  DiskMonitor disks_;
  LeftoverMonitor leftovers_;
  OwnCauses own_;
  MinInsyncLookup min_insync_;
  LastEndpoints last_endpoints_;
  Lookup<Problems> problems_;
  Scope scope_{loop_};
};

}  // namespace quokka
