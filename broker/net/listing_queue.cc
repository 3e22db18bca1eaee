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
  timer_ = loop_.call_after(exclusive_max_, [this] { release(); });
  const MonoTime began = loop_.now();
  listing.begin(running_);
  turn_ended_ = loop_.now();
  charge_(turn_ended_ - began);
}

void ListingQueue::end(Id id) {
  if (id != running_) return;
  loop_.cancel(timer_);
  if (!waiting_.empty()) charge_(std::min(loop_.now() - turn_ended_, kWorkMax));
  release();
}

void ListingQueue::release() {
  // The listing's work is spread over tasks and threads, so its duration stands for its cost.
  loop_.turns().charge(WorkClass::admin, loop_.now() - turn_ended_);
  running_ = 0;
  is_busy_ = false;
  request_turn();
}

}  // namespace quokka
