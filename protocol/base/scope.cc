#include "protocol/base/scope.h"

namespace quokka {

void Scope::Timer::call_at(MonoTime when, Task task) {
  cancel();
  key_ = scope_.add_timer(when, std::move(task));
}

void Scope::Timer::call_after(Duration delay, Task task) {
  call_at(scope_.loop_.now() + delay, std::move(task));
}

void Scope::Timer::cancel() {
  const auto pending = scope_.timers_.extract(key_);
  if (pending) scope_.loop_.cancel(pending.mapped());
}

Scope::Scope(Loop& loop) : loop_(loop), round_(std::make_shared<std::atomic<uint64_t>>(1)) {}

void Scope::post(Task task) const { loop_.post(bind(std::move(task))); }

void Scope::restart() {
  if (!is_closed()) ++*round_;
  cancel_timers();
}

void Scope::close() {
  *round_ = kClosed;
  cancel_timers();
}

uint64_t Scope::add_timer(MonoTime when, Task task) {
  if (is_closed()) return 0;
  const uint64_t key = ++last_key_;
  timers_[key] = loop_.call_at(when, bind([this, key, task = std::move(task)]() mutable {
                                 timers_.erase(key);
                                 task();
                               }));
  return key;
}

// The destructor of a cancelled task may use this scope, or release the last owner of it.
void Scope::cancel_timers() {
  Loop& loop = loop_;
  for (const auto& [key, timer] : std::exchange(timers_, {})) loop.cancel(timer);
}

}  // namespace quokka
