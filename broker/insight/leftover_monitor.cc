#include "broker/insight/leftover_monitor.h"

#include <algorithm>
#include <utility>

#include "broker/log/log_directories.h"
#include "broker/request/gathering.h"

namespace quokka {

void LeftoverMonitor::tick() {
  const MonoTime now = context_.loop().now();
  if (context_.is_stopping() || is_comparing_ || !comparisons_.is_due(now)) return;
  const ClusterViewPtr view = context_.view().get();
  const auto logs = context_.services().get<LogDirectories>().logs().all();
  if (view->revision() == compared_revision_ && logs == compared_logs_.lock()) return;
  compared_revision_ = view->revision();
  compared_logs_ = logs;
  is_comparing_ = true;
  context_.on_pool(
      [view, logs, now, self = context_.self()] {
        UnassignedLogs found;
        for (const PartitionLogPtr& log : *logs)
          if (is_log_unassigned(*view, self, log->partition) && !log->health()->offline())
            found[log->partition] = {log->health()->path(), now};
        return found;
      },
      [this](UnassignedLogs found) {
        for (auto& [partition, log] : found)
          if (const auto known = unassigned_.find(partition); known != unassigned_.end())
            log.since = known->second.since;
        unassigned_ = std::move(found);
        is_comparing_ = false;
      });
}

void LeftoverMonitor::explain(const Question& question, Function<void(Problems)> done) {
  if (question.group || question.client || context_.is_stopping()) return done({});
  const auto gathering = Gathering::begin(
      context_.loop(),
      [this, question, done = std::move(done)]() mutable { done(findings(question)); });
  gathering->end_within(kListingTimeout);
  for (const DirectoryHealthPtr& each : context_.services().get<LogDirectories>().directories())
    if (!each->offline() && !each->hangs()) refresh(each->path(), gathering->expect());
  gathering->all_are_asked();
}

void LeftoverMonitor::refresh(const std::string& path, Task done) {
  const MonoTime now = context_.loop().now();
  Directory& directory = directories_[path];
  const bool is_refreshing = !directory.waiters.empty();
  // A disk may hang without being reported, and must not collect waiters then.
  if (is_refreshing && now - directory.refresh_began > kListingTimeout) return done();
  directory.waiters.push_back(std::move(done));
  if (is_refreshing) return;
  directory.refresh_began = now;
  context_.on_pool([&disk = context_.ports().disk, path, known = directory.listing,
                    now]() mutable { return refresh_strays(disk, path, std::move(known), now); },
                   [&directory](StrayListing listing) {
                     directory.listing = std::move(listing);
                     for (Task& waiter : std::exchange(directory.waiters, {})) waiter();
                   });
}

Problems LeftoverMonitor::findings(const Question& question) const {
  std::vector<const StrayFacts*> strays;
  for (const auto& [path, directory] : directories_)
    for (const StrayFacts& each : directory.listing.strays)
      if (!question.topic || question.includes(each.partition)) strays.push_back(&each);
  Problems problems =
      explain_unassigned_logs(context_.self(), unassigned_, question, context_.loop().now());
  std::ranges::move(explain_strays(context_.self(), std::move(strays)),
                    std::back_inserter(problems));
  return problems;
}

}  // namespace quokka
