#include "broker/net/listing_queue.h"

#include <algorithm>
#include <utility>

namespace quokka {

void ListingQueue::add(int64_t weight, Listing listing) {
  waiting_.add(WorkClass::admin, Duration::millis(weight),
               [this, listing = std::move(listing)]() mutable { begin(std::move(listing)); });
  request_turn();
}

void ListingQueue::request_turn() {
  if (is_busy_ || waiting_.empty()) return;
  is_busy_ = true;
  // All listings together compete with the other admin requests like one connection.
  loop_.turns().add(WorkClass::admin, Duration::millis(1), [this] { waiting_.take()(); });
}

void ListingQueue::begin(Listing listing) {
  running_ = ++last_id_;
  charge_ = std::move(listing.charge);
  task_time_before_ = loop_.task_time();
  timer_ = loop_.call_after(kExclusiveMax, [this, id = running_] {
    // Within a timer, task_time() still counts the sleep before it.
    loop_.post([this, id] { end(id); });
  });
  const MonoTime began = loop_.now();
  listing.begin(running_);
  charge_(loop_.now() - began);
}

void ListingQueue::end(Id id) {
  if (id != running_) return;
  running_ = 0;
  loop_.cancel(timer_);
  // This includes the tasks of other requests in the meantime, so it is an upper bound.
  const Duration used = std::max(Duration(), loop_.task_time() - task_time_before_);
  loop_.turns().charge(WorkClass::admin, used);
  if (!waiting_.empty()) charge_(used);
  is_busy_ = false;
  request_turn();
}

}  // namespace quokka
