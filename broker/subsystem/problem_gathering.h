// Collects problems from several sources that respond later.
#pragma once

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "broker/request/gathering.h"
#include "coord/causes/problem.h"

namespace quokka {

// A Gathering and the list that its callbacks add to. It is used on its loop, where `done` gets the
// list when the gathering ends.
struct ProblemGathering {
  ProblemGathering(Loop& loop, Function<void(Problems)> done)
      : found(std::make_shared<Problems>()),
        gathering(Gathering::begin(
            loop, [all = found, done = std::move(done)]() mutable { done(std::move(*all)); })) {}

  // The result must be called once, on any thread.
  Function<void(Problems)> expect() const {
    return gathering->expect<Problems>(
        [all = found](Problems some) { std::ranges::move(some, std::back_inserter(*all)); });
  }

  std::shared_ptr<Problems> found;
  std::shared_ptr<Gathering> gathering;
};

}  // namespace quokka
