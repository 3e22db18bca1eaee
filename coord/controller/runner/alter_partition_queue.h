// Merges the AlterPartition requests that wait for the controller into one event.
#pragma once

#include <deque>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/picture.h"
#include "protocol/base/function.h"

namespace quokka {

// A broker that has restarted joins the ISRs of hundreds of leaders at once. With an event for each
// request, they would wait for as many ZooKeeper writes in a row. ControllerRunner owns the queue,
// and calls it on the controller's loop.
class AlterPartitionQueue {
 public:
  using Answered = Function<void(AlterIsrAnswer)>;

  // The requests of one event.
  class Batch {
   public:
    const AlterPartitionRequested& event() const { return event_; }
    // Gives each request its partitions of the event's response, or the top-level error.
    void respond(const AlterIsrAnswer& answer);

   private:
    friend class AlterPartitionQueue;
    AlterPartitionRequested event_;
    std::vector<Answered> callbacks_;  // for event_.request, and then for event_.merged
  };

  void add(AlterIsrRequest request, Answered answered) {
    waiting_.push_back({std::move(request), std::move(answered)});
  }
  bool empty() const { return waiting_.empty(); }
  // Removes the oldest request, which must exist, and those behind it that can share its event.
  Batch take(const Picture& picture);
  // Responds to the oldest request, if there is one, with NOT_CONTROLLER.
  void reject_oldest();
  // Drops the requests without a response.
  void clear() { waiting_.clear(); }

 private:
  struct Waiting {
    AlterIsrRequest request;
    Answered answered;
  };
  std::deque<Waiting> waiting_;
};

}  // namespace quokka
