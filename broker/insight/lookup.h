// Caches a value that is expensive to compute. It is computed on demand when the cached value is
// too old, and all callers that arrive in the meantime share the result.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "protocol/base/function.h"
#include "protocol/base/loop.h"
#include "protocol/base/time.h"

namespace quokka {

// This class is used only on the thread of its loop.
template <class T>
class Lookup {
 public:
  struct Found {
    T value{};
    MonoTime at;
  };
  using FoundPtr = std::shared_ptr<const Found>;
  // Computes the value and passes it to its argument, once and on the loop.
  using FindOut = Function<void(Function<void(T)>)>;

  Lookup(Loop& loop, Duration kept, FindOut find_out)
      : loop_(loop), kept_(kept), find_out_(std::move(find_out)) {}

  void ask(Function<void(FoundPtr)> done) {
    if (is_fresh()) return done(found_);
    asking_.push_back(std::move(done));
    if (asking_.size() > 1) return;
    find_out_([this](T value) {
      found_ = std::make_shared<const Found>(Found{std::move(value), loop_.now()});
      std::vector<Function<void(FoundPtr)>> told;
      told.swap(asking_);
      for (Function<void(FoundPtr)>& each : told) each(found_);
    });
  }

 private:
  bool is_fresh() const { return found_ && loop_.now() - found_->at < kept_; }

  Loop& loop_;
  const Duration kept_;
  FindOut find_out_;
  FoundPtr found_;
  std::vector<Function<void(FoundPtr)>> asking_;
};

}  // namespace quokka
