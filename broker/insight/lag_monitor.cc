#include "broker/insight/lag_monitor.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/insight/group_placement.h"
#include "broker/insight/lag_metrics.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

constexpr Duration kGroupsKept = Duration::seconds(5);
constexpr Duration kScrapedWithin = Duration::seconds(180);
// The metrics are refreshed sooner after a change of the metadata or a coordinator's failure.
constexpr Duration kLagRefresh = Duration::seconds(15), kLagRefreshSoon = Duration::seconds(3);
constexpr Duration kLagOutdatedAfter = Duration::seconds(60);
// A standby reports the groups of a silent coordinator until ZooKeeper has noticed a crash. It
// stops after this time, because a coordinator that stays registered is probably reporting them
// itself.
constexpr Duration kSilentReplacedFor = Duration::seconds(60);

template <class Predicate>
GroupSurvey::Selection offsets_partitions_where(const ClusterView& view, Predicate is_wanted) {
  GroupSurvey::Selection selection;
  if (const TopicView* topic = view.topic(kGroupMetadataTopic))
    for (const PartitionView& each : topic->partitions)
      if (is_wanted(each)) selection.partitions.insert(each.index);
  return selection;
}

}  // namespace

LagMonitor::LagMonitor(NodeContext& context, BrokerClient& client)
    : self_(context.self()),
      patience_(client.settings().request_timeout),
      session_(context.services().get<ZookeeperSession>()),
      fetch_client_(context.loop(), context.streams(), context.view(), client.settings()),
      offset_fetch_client_(context.loop(), context.streams(), context.view(), client.settings()),
      share_offset_client_(context.loop(), context.streams(), context.view(), client.settings()),
      ports_{context.loop(),       client,         fetch_client_, offset_fetch_client_,
             share_offset_client_, context.view(), memory_},
      all_groups_(context.loop(), kGroupsKept, [this](Function<void(LagReport)> done) {
        const auto all = [](const PartitionView&) { return true; };
        report(offsets_partitions_where(*ports_.view.get(), all), std::move(done));
      }) {}

void LagMonitor::groups(Function<void(const LagReport&, Duration age)> done) {
  ports_.loop.post([this, done = std::move(done)]() mutable {
    all_groups_.ask(
        [this, done = std::move(done)](const Lookup<LagReport>::FoundPtr& found) mutable {
          done(found->value, ports_.loop.now() - found->at);
        });
  });
}

void LagMonitor::group(std::string name, GroupDone done) {
  ports_.loop.post([this, name = std::move(name), done = std::move(done)]() mutable {
    GroupSurvey::Selection selection;
    const ClusterViewPtr view = ports_.view.get();
    if (const PartitionView* partition = offsets_partition_of(*view, name))
      selection.partitions.insert(partition->index);
    selection.group = std::move(name);
    measure(std::move(selection), [done = std::move(done)](const std::vector<MeasuredGroup>& found,
                                                           const LagReport& rest) mutable {
      done(found.empty() ? nullptr : &found.front(), rest.incomplete_reason);
    });
  });
}

void LagMonitor::measure(GroupSurvey::Selection selection, Measured done) {
  selection.doubts_leaders = !session_.is_connected();
  auto find_unread = [this, done = std::move(done)](GroupSurvey::Findings findings) mutable {
    const ClusterViewPtr view = ports_.view.get();
    std::vector<MeasuredGroup> groups;
    std::vector<ReadPosition> wanted;
    for (GroupSnapshot& each : findings.groups) {
      const auto age_wanted = is_reporter_of(*view, each.group, {})
                                  ? ReadPosition::AgeWanted::first
                                  : ReadPosition::AgeWanted::second;
      std::ranges::move(positions_of(each, age_wanted), std::back_inserter(wanted));
      groups.push_back({std::move(each), {}});
    }
    auto distribute = [groups = std::move(groups),
                       rest = LagReport{{}, findings.incomplete_reason, findings.silent},
                       done = std::move(done)](std::vector<ReadPosition> positions) mutable {
      const auto name_of = [](const MeasuredGroup& group) -> const std::string& {
        return group.snapshot.group;
      };
      for (ReadPosition& each : positions) {
        const auto group = std::ranges::lower_bound(groups, each.group, {}, name_of);
        group->positions.push_back(std::move(each));
      }
      done(std::move(groups), std::move(rest));
    };
    UnreadRecords::look(ports_, std::move(wanted), patience_, std::move(findings.silent),
                        std::move(distribute));
  };
  GroupSurvey::look(ports_, std::move(selection), patience_, std::move(find_unread));
}

void LagMonitor::report(GroupSurvey::Selection selection, Function<void(LagReport)> done) {
  measure(std::move(selection), [done = std::move(done)](const std::vector<MeasuredGroup>& groups,
                                                         LagReport made) mutable {
    for (const MeasuredGroup& each : groups) made.groups.push_back(sum_up_lag(each));
    done(std::move(made));
  });
}

// --- Metrics

bool LagMonitor::is_reporter_of(const ClusterView& view, const std::string& group,
                                const std::set<BrokerId>& replaced) const {
  const PartitionView* partition = offsets_partition_of(view, group);
  if (partition == nullptr) return false;
  for (const BrokerId each : lag_reporters(view, *partition))
    if (each == self_ || !replaced.contains(each)) return each == self_;
  return false;
}

void LagMonitor::tick() {
  if (forgetting_.is_due(ports_.loop.now())) memory_.forget_unused(ports_.loop.now());
  refresh_metrics();
}

bool LagMonitor::is_refresh_urgent(const ClusterView& view,
                                   const GroupSurvey::Selection& selection) {
  if (last_refresh_->lacked_coordinator || last_refresh_->view_revision != view.revision())
    return true;
  // A closed connection is the first sign of a coordinator's crash.
  return std::ranges::any_of(selection.partitions, [&](PartitionIndex index) {
    const BrokerId leader = view.partition(kGroupMetadataTopic, index)->leader;
    return ports_.client.has_route(leader) && !ports_.client.is_connected(leader);
  });
}

void LagMonitor::refresh_metrics() {
  const MonoTime now = ports_.loop.now();
  const int64_t scraped_at_us = scraped_at_us_.load(std::memory_order_relaxed);
  if (scraped_at_us < 0 || now - MonoTime{scraped_at_us} >= kScrapedWithin) return;
  const ClusterViewPtr view = ports_.view.get();
  if (last_refresh_ && (!last_refresh_->has_ended || now - last_refresh_->began < kLagRefreshSoon))
    return;
  GroupSurvey::Selection selection =
      offsets_partitions_where(*view, [&](const PartitionView& partition) {
        return std::ranges::contains(lag_reporters(*view, partition), self_);
      });
  if (last_refresh_ && now - last_refresh_->began < kLagRefresh &&
      !is_refresh_urgent(*view, selection))
    return;
  last_refresh_ = Refresh{now, view->revision()};
  report(std::move(selection), [this, was_cut_off = !session_.is_connected()](LagReport made) {
    publish(std::move(made), was_cut_off);
  });
}

void LagMonitor::publish(LagReport report, bool was_cut_off) {
  const MonoTime now = ports_.loop.now();
  last_refresh_->has_ended = true;
  last_refresh_->lacked_coordinator = std::ranges::any_of(report.groups, &GroupLag::is_stale);
  std::erase_if(silent_since_,
                [&](const auto& each) { return !report.silent.contains(each.first); });
  std::set<BrokerId> replaced;
  for (const BrokerId each : report.silent)
    if (now - silent_since_.try_emplace(each, now).first->second < kSilentReplacedFor)
      replaced.insert(each);
  auto scraped = std::make_shared<const Scraped>(
      Scraped{std::move(report), now, was_cut_off, std::move(replaced)});
  MutexLock lock(mutex_);
  scraped_ = std::move(scraped);
}

void LagMonitor::collect(MetricSink& sink) {
  const MonoTime now = ports_.loop.now();
  scraped_at_us_.store(now.us, std::memory_order_relaxed);
  const std::shared_ptr<const Scraped> scraped = [this] {
    MutexLock lock(mutex_);
    return scraped_;
  }();
  // The current metadata decides, so a group's series move as soon as its coordinator does. A
  // broker without ZooKeeper gets no new metadata, and yields the groups that another one lists.
  const ClusterViewPtr view = ports_.view.get();
  const auto is_reported = [&](const GroupLag& group) {
    const bool has_moved =
        scraped->was_cut_off && group.coordinator != self_ && view->is_live(group.coordinator);
    return !has_moved && is_reporter_of(*view, group.group, scraped->replaced);
  };
  if (!scraped) return write_lag_metrics({}, true, is_reported, sink);
  write_lag_metrics(scraped->report, now - scraped->at > kLagOutdatedAfter, is_reported, sink);
}

}  // namespace quokka
