// Measures the lag of consumer groups and share groups for /api/groups, /api/group and the metrics.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/insight/group_lags.h"
#include "broker/insight/group_survey.h"
#include "broker/insight/lag_memory.h"
#include "broker/insight/lookup.h"
#include "broker/metrics/registry.h"
#include "broker/subsystem/node_context.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Insight owns it. It sends requests only while a page or the metrics are being read.
class LagMonitor {
 public:
  // The arguments must outlive this object. All requests have the settings and the timeout of
  // `client`.
  LagMonitor(NodeContext& context, BrokerClient& client);

  // --- These may be called on any thread. `done` runs on the loop.
  // Reports the lag of all groups in the cluster, and the age of that result.
  void groups(Function<void(const LagReport&, Duration age)> done);
  // `group` is nullptr if it was not found. It may still exist if there is an `incomplete_reason`.
  using GroupDone =
      Function<void(const MeasuredGroup* group, const std::string& incomplete_reason)>;
  void group(std::string name, GroupDone done);
  // Writes the most recently measured lag of the groups that this broker reports, and has it
  // refreshed for as long as the metrics are being scraped.
  void collect(MetricSink& sink) EXCLUDES(mutex_);

  // --- These are called on the loop.
  // Called once a second.
  void tick();
  const UnreadRecords::Ports& lookup_ports() const { return ports_; }

 private:
  struct Scraped {
    LagReport report;
    MonoTime at;
    bool was_cut_off = false;
    std::set<BrokerId> replaced;  // silent coordinators, whose groups a standby reports
  };
  // The LagReport says only what is missing. Its `groups` are empty, and the callback adds them.
  using Measured = Function<void(std::vector<MeasuredGroup>, LagReport)>;

  void measure(GroupSurvey::Selection selection, Measured done);
  void report(GroupSurvey::Selection selection, Function<void(LagReport)> done);
  bool is_refresh_urgent(const ClusterView& view, const GroupSurvey::Selection& selection);
  void refresh_metrics();
  void publish(LagReport report, bool was_cut_off) EXCLUDES(mutex_);
  bool is_reporter_of(const ClusterView& view, const std::string& group,
                      const std::set<BrokerId>& replaced) const;

  const BrokerId self_;
  const Duration patience_;
  const ZookeeperSession& session_;
  LagMemory memory_;  // only the loop accesses it
  BrokerClient fetch_client_, offset_fetch_client_, share_offset_client_;
  const UnreadRecords::Ports ports_;

  // Only the loop accesses these fields.
  Lookup<LagReport> all_groups_;
  TickInterval forgetting_{Duration::seconds(60)};
  struct Refresh {
    MonoTime began;
    uint64_t view_revision = 0;
    bool has_ended = false;
    bool lacked_coordinator = false;
  };
  std::optional<Refresh> last_refresh_;
  std::map<BrokerId, MonoTime> silent_since_;

  std::atomic<int64_t> scraped_at_us_{-1};  // -1 before the first scrape
  Mutex mutex_;
  std::shared_ptr<const Scraped> scraped_ GUARDED_BY(mutex_);
};

}  // namespace quokka
