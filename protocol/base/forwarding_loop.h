// A base for test loops that only change how tasks are posted. Everything else goes to another
// loop, which outlives this one.
#pragma once

#include <utility>

#include "protocol/base/loop.h"

namespace quokka {

class ForwardingLoop : public Loop {
 public:
  explicit ForwardingLoop(Loop& loop) : loop_(loop) {}

  bool in_loop() const override { return loop_.in_loop(); }
  MonoTime now() const override { return loop_.now(); }
  WallTime wall_now() const override { return loop_.wall_now(); }
  TimerId call_at(MonoTime when, Task task) override {
    return loop_.call_at(when, std::move(task));
  }
  void cancel(TimerId timer) override { loop_.cancel(timer); }

 protected:
  Loop& loop_;
};

}  // namespace quokka
