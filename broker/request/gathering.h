// Waits until all partitions, brokers or groups that a request asks have answered, and then runs `done` once. Who is asked keeps to the request's
// time-out and answers REQUEST_TIMED_OUT.
//
//   auto gathering = Gathering::begin(call->loop(), [...] { reply(...); });
//   for (...) groups.delete_group(name, gathering->expect<ErrorCode>([...](ErrorCode error) { errors[i] = error; }));
//   gathering->all_are_asked();
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "protocol/base/function.h"
#include "protocol/base/loop.h"

namespace quokka {

// Lives on one loop, on which `done` and what takes the answers run, so that these need no lock. Kept by the answers that are still to come.
class Gathering : public std::enable_shared_from_this<Gathering> {
 public:
  static std::shared_ptr<Gathering> begin(Loop& loop, Task done) { return std::make_shared<Gathering>(loop, std::move(done)); }
  Gathering(Loop& loop, Task done) : loop_(loop), done_(std::move(done)) {}

  // Loop. One more is asked; it answers by calling the result once, on any thread.
  template <class Answer>
  Function<void(Answer)> expect(Function<void(Answer)> take) {
    ++left_;
    return [self = shared_from_this(), take = std::move(take)](Answer answer) mutable {
      Loop& loop = self->loop_;
      loop.post([self = std::move(self), take = std::move(take), answer = std::move(answer)]() mutable {
        if (self->has_ended_) return;
        take(std::move(answer));
        self->settle();
      });
    };
  }
  Task expect(Task take = nullptr) {
    return [told = expect<bool>([take = std::move(take)](bool) mutable {
              if (take) take();
            })]() mutable { told(true); };
  }
  // Loop. Sets a time limit: `done` runs when it has passed, and later answers are dropped. Questions to ZooKeeper need it, since its session holds
  // them until it is connected again.
  void end_within(Duration patience) {
    timer_ = loop_.call_after(patience, [self = shared_from_this()] {
      self->timer_.reset();
      self->finish();
    });
  }
  // Loop. Nothing ends before this, unless it takes longer than end_within() allows.
  void all_are_asked() { settle(); }

 private:
  void settle() {
    if (--left_ == 0) finish();
  }
  void finish() {
    if (has_ended_) return;
    has_ended_ = true;
    if (timer_) loop_.cancel(*std::exchange(timer_, std::nullopt));
    done_();
  }

  Loop& loop_;
  Task done_;
  size_t left_ = 1;
  bool has_ended_ = false;
  std::optional<Loop::TimerId> timer_;
};

}  // namespace quokka
