// Watches the share partitions that this broker leads, for the metrics and for explanations.
#pragma once

#include <memory>
#include <string>

#include "broker/insight/lookup.h"
#include "broker/metrics/registry.h"
#include "broker/queues/delivery/share_delivery.h"
#include "broker/queues/diagnosis/delivery_history.h"
#include "broker/subsystem/subsystem.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Reads the status of ShareDelivery every two seconds, and again for each question. ShareSubsystem
// owns it. It sends no requests; QueueInspector does that for a whole group.
class ShareMonitor {
 public:
  // `loop` and `source` must outlive this object.
  ShareMonitor(BrokerId self, Loop& loop, ShareDelivery& source);

  // May be called on any thread.
  void collect(MetricSink& sink) EXCLUDES(mutex_);

  // --- These are called on the loop, and `done` runs there.
  // Called once a second.
  void tick();
  // Reports the problems that match the question, or the figures if it wants those.
  void explain(Question question, Function<void(Problems)> done);

 private:
  using StatusPtr = std::shared_ptr<const ShareStatus>;

  void read_status(Function<void(StatusPtr)> done) EXCLUDES(mutex_);
  Problems problems_in(const ShareStatus& status, const Question& question) const;

  const BrokerId self_;
  Loop& loop_;
  ShareDelivery& source_;

  // Only the loop accesses these fields.
  Lookup<StatusPtr> status_;  // caches nothing, but allows only one read at a time
  bool is_refreshing_ = false;
  TickInterval refresh_{Duration::seconds(2)};
  DeliveryHistory history_;

  Mutex mutex_;
  StatusPtr latest_ GUARDED_BY(mutex_) = std::make_shared<const ShareStatus>();
};

}  // namespace quokka
