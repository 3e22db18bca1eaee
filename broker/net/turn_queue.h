// Decides which connection an event loop serves next.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "broker/request/work_class.h"
#include "protocol/base/function.h"
#include "protocol/base/time.h"

namespace quokka {

// A turn is a short piece of work for one connection. Classes that all have turns waiting share the
// time as 8:4:2:1. A class that uses less than its share goes first, so none starves. Within a
// class, turns wait in proportion to their cost (self-clocked fair queueing, Golestani 1994).
//
// An EventLoop owns it, and only that loop's thread calls it.
class TurnQueue {
 public:
  void add(WorkClass kind, Duration cost, Task turn);
  // Queues a turn behind all turns that wait in its class now, to measure or share their delay.
  void add_last(WorkClass kind, Task turn);
  bool empty() const { return waiting_ == 0; }

  // The queue must not be empty. The caller runs the turn, and then calls on_ended().
  Task take();
  void on_ended(Duration took);
  // Counts time that a class has used outside of its turns.
  void charge(WorkClass kind, Duration took);

 private:
  struct Waiting {
    int64_t due = 0;  // in the virtual time of its class
    uint64_t number = 0;
    Task turn;
  };
  struct Class {
    std::vector<Waiting> heap;
    int64_t now = 0;       // the `due` of the turn that was taken last
    int64_t last_due = 0;  // the highest so far
    int64_t used = 0;      // its time, divided by its share
  };

  void push(Class& to, int64_t due, Task turn);

  std::array<Class, kWorkClasses> classes_;
  size_t running_ = 0;        // the class of the turn that was taken last
  int64_t least_used_ = 0;    // the `used` of that class at that time
  uint64_t next_number_ = 0;  // It keeps turns with the same `due` in order.
  size_t waiting_ = 0;
};

}  // namespace quokka
