// Gathers what this broker and the others know about troubles and groups, when somebody looks: for
// the pages /api/problems, /api/groups, /explain and /health/safe-to-stop, for `quokka explain`,
// and for the lag of groups in the metrics. The reasons are found by coord/causes.
//
// The node owns it. Answers are kept for some seconds, so that many who look cost as much as one.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/insight/broker_figures.h"
#include "broker/insight/group_lags.h"
#include "broker/insight/lookup.h"
#include "broker/insight/own_causes.h"
#include "broker/metrics/registry.h"
#include "broker/peers/broker_link.h"
#include "broker/request/gathering.h"
#include "coord/causes/problem.h"
#include "coord/causes/stop_safety.h"
#include "protocol/base/mutex.h"

namespace quokka {

class TopicConfigs;
class ZookeeperSession;

class Insight final : public Explainer {
 public:
  static constexpr size_t kProblemsMax = 1000;  // that are told; the worst come first
  static constexpr Duration kPatience =
      Duration::millis(1500);  // with another broker, for somebody waits

  // The loop is that of the ZooKeeper session. All outlive this; the loop runs nothing any more
  // when it is destroyed.
  struct Ports {
    Loop& loop;
    Streams& streams;
    ViewHolder& view;
    ZookeeperSession& session;
    const TopicConfigs& topic_configs;
    Traffic& traffic;
  };
  Insight(BrokerId self, const LinkSettings& link, const Ports& ports, const OwnCauses::Ports& own);

  // --- Any thread. `done` runs on the loop.
  void explain(Question question, ExplainScope scope, Function<void(Problems)> done) override;
  // Of all groups of the cluster, with the time since they were looked at.
  void groups(Function<void(const std::vector<GroupLag>&, Duration age)> done);
  // Of all brokers that answer, since `after`.
  void figures(WallTime after, Function<void(const std::vector<BrokerFigures>&)> done);
  std::vector<EndangeredPartition> endangered_by_stop() const;
  WallTime wall_now() const { return ports_.loop.wall_now(); }
  // The lag of the groups that this broker coordinates, as found out last. It is found out again as
  // long as somebody scrapes the metrics.
  void collect(MetricSink& sink) EXCLUDES(mutex_);

  // Loop. Every second.
  void tick();

 private:
  using Gathered = std::shared_ptr<Problems>;

  // Whatever is wrong now, and which groups are late.
  void find_all_problems(Function<void(Problems)> done);
  // What all brokers know, and what the cluster's metadata say about those that do not tell.
  void explain_all(const Question& question, Function<void(Problems)> done);
  struct Answers {
    Gathered found;
    std::shared_ptr<std::set<BrokerId>> told;  // brokers that have told what they know
  };
  void ask_other(BrokerId broker, const Question& question, const Answers& answers,
                 Gathering& gathering);
  void add_from_view(const Question& question, const std::set<BrokerId>& told,
                     const Gathered& found, const std::shared_ptr<Gathering>& gathering);
  std::vector<BrokerId> live_brokers() const;

  const BrokerId self_;
  const Ports ports_;
  BrokerLinks links_;
  OwnCauses own_;
  Lookup<Problems> problems_;
  Lookup<std::vector<GroupLag>> groups_;

  std::atomic<int64_t> scraped_at_us_{-1};  // -1: never
  std::optional<MonoTime> own_groups_asked_at_;
  Mutex mutex_;
  std::vector<GroupLag> own_groups_ GUARDED_BY(mutex_);
};

}  // namespace quokka
