#include "broker/fetch/timestamp_searcher.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "broker/disk/cold_read_pool.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

Result<TimestampMatch> find_timestamp(const TimestampQuery& query) {
  const Result<Partition::TimestampSearch> search = query.partition->plan_timestamp_search(
      query.current_leader_epoch, query.leader_only, query.timestamp);
  if (!search) return search.error();
  const Result<std::optional<TimestampedOffset>> found = search->plan.run();
  if (!found) return found.error();
  return TimestampMatch{search->view, *found};
}

// The searches of one request. Its timer and the pool's task share ownership. Only run() is called
// on the pool; the request's event loop calls everything else.
class TimestampBatch {
 public:
  TimestampBatch(Loop& loop, std::vector<TimestampQuery> queries,
                 Function<void(TimestampMatches)> done)
      : loop_(loop),
        queries_(std::move(queries)),
        matches_(queries_.size()),
        done_(std::move(done)) {}

  void set_timer(Loop::TimerId timer) { timer_ = timer; }

  void run(RunningReads& running) {
    for (size_t i = 0; i < queries_.size() && !is_complete_; finished_ = ++i) {
      const TimestampQuery& query = queries_[i];
      const MonoTime now = loop_.now();
      if (running.is_stalled(nullptr, *query.partition, now)) continue;
      matches_[i] = running.run(nullptr, *query.partition, now + TimestampSearcher::kTimeout,
                                [&query] { return find_timestamp(query); });
    }
  }

  // Only the first call counts. It releases the callback, so a hung search holds no request.
  void complete() {
    if (is_complete_.exchange(true)) return;
    if (timer_ != 0) loop_.cancel(timer_);
    TimestampMatches matches(queries_.size());
    std::copy_n(matches_.begin(), finished_.load(), matches.begin());
    std::exchange(done_, nullptr)(std::move(matches));
  }

 private:
  Loop& loop_;
  const std::vector<TimestampQuery> queries_;
  // The entries below `finished_` belong to the event loop, and the others to the pool.
  TimestampMatches matches_;
  std::atomic<size_t> finished_{0};
  std::atomic<bool> is_complete_{false};

  // Only the event loop uses these.
  Function<void(TimestampMatches)> done_;
  Loop::TimerId timer_ = 0;
};

}  // namespace

void TimestampSearcher::search(Loop& loop, std::vector<TimestampQuery> queries,
                               Function<void(TimestampMatches)> done) {
  if (remote_) {
    done = [this, &loop, queries, then = std::move(done)](TimestampMatches local) mutable {
      remote_(loop, queries, std::move(local), std::move(then));
    };
  }
  const auto batch = std::make_shared<TimestampBatch>(loop, std::move(queries), std::move(done));
  const bool is_accepted = cold_reads_.try_run([this, batch, &loop] {
    batch->run(running_);
    loop.post([batch] { batch->complete(); });
  });
  if (!is_accepted) return batch->complete();
  batch->set_timer(loop.call_after(kTimeout, [batch] {
    log_warn_every(Duration::seconds(10),
                   "A ListOffsets search by timestamp timed out after {} ms, and the client gets "
                   "a retriable error. Check the latency of the disks",
                   kTimeout.to_millis());
    batch->set_timer(0);
    batch->complete();
  }));
}

}  // namespace quokka
