#include "broker/net/turn_queue.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "protocol/base/check.h"

namespace quokka {
namespace {

constexpr auto kIsDueLater = [](const auto& a, const auto& b) {
  return std::tie(a.due, a.number) > std::tie(b.due, b.number);
};

}  // namespace

void TurnQueue::add(WorkClass kind, Duration cost, Task turn) {
  Class& to = classes_[static_cast<size_t>(kind)];
  // Turns without a cost would not advance the time, and could starve the others.
  push(to, to.now + std::max<int64_t>(cost.us, 1), std::move(turn));
}

void TurnQueue::add_last(WorkClass kind, Task turn) {
  Class& to = classes_[static_cast<size_t>(kind)];
  push(to, to.last_due, std::move(turn));
}

void TurnQueue::push(Class& to, int64_t due, Task turn) {
  // An idle class earns no credit that it could later use to exclude the others.
  if (to.heap.empty()) to.used = std::max(to.used, least_used_);
  to.last_due = std::max(to.last_due, due);
  to.heap.push_back({due, next_number_++, std::move(turn)});
  std::push_heap(to.heap.begin(), to.heap.end(), kIsDueLater);
  ++waiting_;
}

Task TurnQueue::take() {
  QUOKKA_CHECK(!empty(), "no turn is waiting");
  running_ = classes_.size();
  for (size_t i = 0; i < classes_.size(); ++i) {
    if (classes_[i].heap.empty()) continue;
    if (running_ == classes_.size() || classes_[i].used < classes_[running_].used) running_ = i;
  }
  Class& from = classes_[running_];
  std::pop_heap(from.heap.begin(), from.heap.end(), kIsDueLater);
  Task turn = std::move(from.heap.back().turn);
  from.now = from.heap.back().due;
  from.heap.pop_back();
  least_used_ = from.used;
  --waiting_;
  return turn;
}

void TurnQueue::on_ended(Duration took) { charge(static_cast<WorkClass>(running_), took); }

void TurnQueue::charge(WorkClass kind, Duration took) {
  // A longer turn was stalled, and its class must not wait many times as long for that.
  took = std::min(took, Duration::millis(20));
  const auto index = static_cast<size_t>(kind);
  Class& payer = classes_[index];
  if (payer.heap.empty()) payer.used = std::max(payer.used, least_used_);
  payer.used += std::max<int64_t>(took.us, 1) << index;
}

}  // namespace quokka
