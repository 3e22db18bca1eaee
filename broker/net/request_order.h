// Decides when a request of a connection may be passed to its handler, and when its answer may be sent. Performs nothing. Connection owns it.
//
// Requests are passed on in the order of arrival. A request that overlaps (is_pipelined) does not wait for requests before it that overlap too, unless one
// of them holds it back. Any other request waits until all before it are finished. Answers are sent in the order of arrival.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "protocol/base/check.h"

namespace quokka {

class RequestOrder {
 public:
  using Place = uint64_t;

  Place on_arrived(bool overlaps) {
    slots_.push_back({overlaps, false, false});
    return first_ + slots_.size() - 1;
  }

  bool can_deliver() const {
    return waiting() > 0 && (unfinished_ == 0 || (slots_[next_ - first_].overlaps && exclusive_unfinished_ == 0 && holding_ == 0));
  }
  // The request to pass to its handler now, if there is one. It counts as handed over.
  std::optional<Place> next_delivery() {
    if (!can_deliver()) return std::nullopt;
    ++unfinished_;
    if (!at(next_).overlaps) ++exclusive_unfinished_;
    return next_++;
  }

  // Holds the following requests back, although they overlap.
  void on_hold(Place place) {
    if (!at(place).holds) ++holding_;
    at(place).holds = true;
  }
  void on_allow(Place place) {
    if (place < first_ || !at(place).holds) return;  // finished meanwhile
    at(place).holds = false;
    --holding_;
  }

  // The handler has finished the request.
  void on_finished(Place place) {
    on_allow(place);
    Slot& slot = at(place);
    QUOKKA_CHECK(!slot.finished && place < next_, "a request finishes once, after it was handed over");
    slot.finished = true;
    --unfinished_;
    if (!slot.overlaps) --exclusive_unfinished_;
  }

  // The request whose answer is to be sent now, if there is one. It is forgotten.
  std::optional<Place> next_departure() {
    if (slots_.empty() || !slots_.front().finished) return std::nullopt;
    slots_.pop_front();
    return first_++;
  }

  // Forgets the requests that have not been handed over.
  void drop_waiting() { slots_.resize(next_ - first_); }

  size_t size() const { return slots_.size(); }
  size_t waiting() const { return first_ + slots_.size() - next_; }
  // The request that will be handed over next; nullopt if none waits.
  std::optional<Place> first_waiting() const { return waiting() > 0 ? std::optional(next_) : std::nullopt; }
  Place first() const { return first_; }

 private:
  struct Slot {
    bool overlaps = false;
    bool holds = false;
    bool finished = false;
  };
  Slot& at(Place place) { return slots_[place - first_]; }

  std::deque<Slot> slots_;
  Place first_ = 0;  // of slots_
  Place next_ = 0;   // to hand over
  size_t unfinished_ = 0;  // handed over and not finished
  size_t exclusive_unfinished_ = 0;
  size_t holding_ = 0;
};

}  // namespace quokka
