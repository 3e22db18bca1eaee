// Lets the listings of an event loop's connections run one at a time.
#pragma once

#include <cstdint>

#include "broker/net/event_loop.h"
#include "broker/net/turn_queue.h"
#include "protocol/base/function.h"

namespace quokka {

// A listing is a read-only request whose work runs outside of turns: on the coordinator shards, the
// coordination loop or a pool. Starting one is cheap, so turns alone would let hundreds of them
// queue up ahead of appends and heartbeats. Here they wait in fair shares, and each begins in a
// turn of the class `admin`, and that class pays for the time until the listing ends.
//
// A Lane owns it, and only that lane's loop calls it.
class ListingQueue {
 public:
  using Id = uint64_t;  // never 0

  // A listing that takes longer probably waits for a disk, a follower or ZooKeeper. It goes on, but
  // no longer holds up the next one.
  static constexpr Duration kExclusiveMax = Duration::millis(100);

  struct Listing {
    // It starts the work, after which end() must be called with the id.
    Function<void(Id)> begin;
    // It charges the client for the listing's turn. It charges for the rest of the duration only if
    // other listings are waiting, so that a tool that runs alone does not count as a heavy client.
    Function<void(Duration)> charge;
  };

  // The loop outlives it.
  explicit ListingQueue(EventLoop& loop) : loop_(loop) {}

  // A listing waits in proportion to `weight`, as a turn does to its cost.
  void add(int64_t weight, Listing listing);
  // Never call it from within `begin`. It has no effect on a listing that has exceeded
  // kExclusiveMax.
  void end(Id id);

 private:
  void request_turn();
  void begin(Listing listing);
  void release();

  EventLoop& loop_;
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
