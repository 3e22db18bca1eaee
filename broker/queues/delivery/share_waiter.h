// A fetch that waits for records, as the queue of a share partition sees it.
#pragma once

#include <cstddef>
#include <list>

namespace quokka {

class ShareWaiter {
 public:
  // An entry in the queue of one partition. `slot` is the waiter's own number for that partition.
  struct Entry {
    ShareWaiter* waiter;
    size_t slot;
  };
  using Queue = std::list<Entry>;

  // The waiter must leave the partition's queue. It may enter it again, at the end.
  virtual void on_deliverable(size_t slot) = 0;

 protected:
  ~ShareWaiter() = default;
};

}  // namespace quokka
