// Remembers one value for each sender, for as long as its requests can be late. PURE.
#pragma once

#include <cstddef>
#include <map>
#include <utility>

#include "protocol/base/sender.h"

namespace quokka {

// A value stays for at least kRequestDelayMax after its last update, unless kSendersMax other
// senders are updated first. The owner serializes the calls.
template <class Key, class Value>
class RecentSenders {
 public:
  static constexpr size_t kSendersMax = 100'000;

  const Value* find(const Key& key) const {
    for (const auto* values : {&newer_, &older_})
      if (const auto found = values->find(key); found != values->end()) return &found->second;
    return nullptr;
  }

  Value& update(const Key& key, MonoTime now) {
    if (const auto found = newer_.find(key); found != newer_.end()) return found->second;
    auto known = older_.extract(key);
    if (newer_.size() >= kSendersMax || now - newer_since_ > kRequestDelayMax) {
      older_ = std::exchange(newer_, {});
      newer_since_ = now;
    }
    return known ? newer_.insert(std::move(known)).position->second : newer_[key];
  }

  // Removes the value, and returns it or a default one.
  Value take(const Key& key) {
    for (auto* values : {&newer_, &older_})
      if (auto found = values->extract(key)) return std::move(found.mapped());
    return Value();
  }

 private:
  std::map<Key, Value> newer_, older_;
  MonoTime newer_since_{};
};

}  // namespace quokka
