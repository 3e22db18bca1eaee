// Lets the listings of an event loop's connections run one at a time.
#pragma once

#include <cstdint>

#include "broker/net/event_loop.h"
#include "broker/net/turn_queue.h"
#include "protocol/base/function.h"

namespace quokka {

// A listing is a read-only request whose work runs outside of turns: on the coordinator shards, the
// coordination loop or a pool. Starting one is cheap, so turns alone would let hundreds of them
// queue up ahead of appends and heartbeats. Here they wait in fair shares. Each begins in a turn of
// the class `admin`, and that class pays for the time until the listing ends.
//
// A Lane owns it, and only that lane's loop calls it.
class ListingQueue {
 public:
  using Id = uint64_t;  // never 0

  // A longer listing probably waits for a disk or a server, so its client pays at most this much.
  static constexpr Duration kWorkMax = Duration::millis(100);

  struct Listing {
    // It starts the work, after which end() must be called with the id.
    Function<void(Id)> begin;
    // It charges the client for the listing's turn. It charges for the rest of the duration only if
    // other listings are waiting, so that a tool that runs alone does not count as a heavy client.
    Function<void(Duration)> charge;
  };

  // The loop outlives it. After `exclusive_max` a listing goes on, but the next one begins too.
  ListingQueue(EventLoop& loop, Duration exclusive_max)
      : loop_(loop), exclusive_max_(exclusive_max) {}

  // A listing waits in proportion to `weight`, as a turn does to its cost.
  void add(int64_t weight, Listing listing);
  // Never call it from within `begin`. It has no effect after `exclusive_max`.
  void end(Id id);

 private:
  void request_turn();
  void begin(Listing listing);
  void release();

  EventLoop& loop_;
  const Duration exclusive_max_;
  TurnQueue waiting_;
  bool is_busy_ = false;  // A listing runs, or waits for its turn.
  Id last_id_ = 0;

  // These describe the running listing.
  Id running_ = 0;
  Function<void(Duration)> charge_;
  MonoTime turn_ended_;
  Loop::TimerId timer_ = 0;
};

}  // namespace quokka
