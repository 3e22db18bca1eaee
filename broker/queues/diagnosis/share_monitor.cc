#include "broker/queues/diagnosis/share_monitor.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/queues/diagnosis/share_figures.h"
#include "broker/queues/diagnosis/share_metrics.h"

namespace quokka {
namespace {

Problems share_figures_of(const ShareStatus& status, const std::string& group) {
  Problems notices;
  for (const SharePartitionStatus& each : status.partitions) {
    if (each.key.group != group) continue;
    const DeliveryCounts& counts = each.counts;
    notices.push_back(
        notice_of_figures({each.topic, each.key.partition},
                          {each.sessions, each.in_flight, counts.delivered, counts.redelivered,
                           counts.accepted, counts.released, counts.rejected, counts.lock_timeouts,
                           counts.exhausted, counts.dead_letters, each.skipped_at_start}));
  }
  return notices;
}

}  // namespace

ShareMonitor::ShareMonitor(BrokerId self, Loop& loop, ShareDelivery& source)
    : self_(self),
      loop_(loop),
      source_(source),
      status_(loop, Duration::millis(0),
              [this](Function<void(StatusPtr)> done) { read_status(std::move(done)); }) {}

void ShareMonitor::read_status(Function<void(StatusPtr)> done) {
  source_.status([this, done = std::move(done)](ShareStatus read) mutable {
    auto status = std::make_shared<const ShareStatus>(std::move(read));
    loop_.post([this, status = std::move(status), done = std::move(done)]() mutable {
      history_.update(*status, loop_.now(), loop_.wall_now());
      {
        MutexLock lock(mutex_);
        latest_ = status;
      }
      done(std::move(status));
    });
  });
}

void ShareMonitor::tick() {
  if (is_refreshing_ || !refresh_.is_due(loop_.now())) return;
  is_refreshing_ = true;
  status_.ask([this](const Lookup<StatusPtr>::FoundPtr&) { is_refreshing_ = false; });
}

void ShareMonitor::collect(MetricSink& sink) {
  const StatusPtr status = [this] {
    MutexLock lock(mutex_);
    return latest_;
  }();
  write_share_metrics(*status, sink);
}

void ShareMonitor::explain(Question question, Function<void(Problems)> done) {
  status_.ask([this, question = std::move(question),
               done = std::move(done)](const Lookup<StatusPtr>::FoundPtr& found) mutable {
    done(question.wants_figures ? share_figures_of(*found->value, *question.group)
                                : problems_in(*found->value, question));
  });
}

Problems ShareMonitor::problems_in(const ShareStatus& status, const Question& question) const {
  Problems problems;
  if (question.client) return problems;
  for (const SharePartitionStatus& each : status.partitions) {
    if (question.group && *question.group != each.key.group) continue;
    if (question.topic && !question.includes({each.topic, each.key.partition})) continue;
    std::ranges::move(explain_delivery(history_.facts_of(each), loop_.wall_now(),
                                       !question.is_about_everything()),
                      std::back_inserter(problems));
  }
  if (!question.topic)
    if (auto limit = explain_session_limit(self_, status.sessions, status.sessions_max))
      problems.push_back(*std::move(limit));
  return problems;
}

}  // namespace quokka
