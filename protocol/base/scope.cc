#include "protocol/base/scope.h"

namespace quokka {

void Scope::Timer::call_at(MonoTime when, Task task) {
  cancel();
  key_ = scope_.add_timer(when, std::move(task));
}

void Scope::Timer::call_after(Duration delay, Task task) {
  call_at(scope_.loop().now() + delay, std::move(task));
}

void Scope::Timer::cancel() {
  const auto pending = scope_.timers_.extract(key_);
  if (pending) scope_.loop().cancel(pending.mapped());
}

Loop& Scope::loop() const {
  QUOKKA_CHECK(loop_ != nullptr, "a scope without a loop cannot schedule tasks");
  return *loop_;
}

void Scope::post(Task task) const { loop().post(bind(std::move(task))); }

void Scope::own(std::shared_ptr<void> owned) {
  if (!is_closed()) owned_.push_back(std::move(owned));
}

void Scope::release(const void* owned) {
  std::erase_if(owned_, [owned](const auto& each) { return each.get() == owned; });
}

void Scope::restart() {
  if (!is_closed()) ++*round_;
  cancel_all();
}

void Scope::close() {
  *round_ = kClosed;
  cancel_all();
}

uint64_t Scope::add_timer(MonoTime when, Task task) {
  if (is_closed()) return 0;
  const uint64_t key = ++last_key_;
  timers_[key] = loop().call_at(when, bind([this, key, task = std::move(task)]() mutable {
                                  // A loop may be unable to cancel a timer that is already due.
                                  if (timers_.erase(key) > 0) task();
                                }));
  return key;
}

// The destructor of a cancelled task may use this scope, or release the last owner of it.
void Scope::cancel_all() {
  Loop* const owner = loop_;
  const auto ended = std::exchange(owned_, {});
  for (const auto& [key, timer] : std::exchange(timers_, {})) owner->cancel(timer);
}

}  // namespace quokka
