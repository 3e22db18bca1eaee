#include "coord/controller/runner/topic_waits.h"

namespace quokka {

void TopicWaits::wait(Duration timeout, Function<bool()> is_so, Function<void(ErrorCode)> done) {
  if (is_so()) return done(ErrorCode::NONE);
  if (timeout.us <= 0) return done(ErrorCode::REQUEST_TIMED_OUT);
  const auto wait = waits_.emplace(waits_.end(), loop_);
  wait->is_so = std::move(is_so);
  wait->done = std::move(done);
  wait->timeout.call_after(timeout, [this, wait] {
    std::list<Wait> ended;
    ended.splice(ended.end(), waits_, wait);
    ended.front().done(ended.front().is_so() ? ErrorCode::NONE : ErrorCode::REQUEST_TIMED_OUT);
  });
}

void TopicWaits::look() {
  std::list<Wait> ended;
  for (auto at = waits_.begin(); at != waits_.end();) {
    auto next = std::next(at);
    if (at->is_so()) ended.splice(ended.end(), waits_, at);
    at = next;
  }
  for (Wait& wait : ended) wait.done(ErrorCode::NONE);
}

void TopicWaits::end_all(ErrorCode code) {
  std::list<Wait> ended;
  ended.swap(waits_);
  for (Wait& wait : ended) wait.done(code);
}

}  // namespace quokka
