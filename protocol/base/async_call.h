// Lets a coroutine await a function whose last parameter is a callback.
#pragma once

#include <functional>
#include <utility>

#include "protocol/base/async.h"

namespace quokka {

// Calls the function at once, as std::invoke() does. The callback's arguments construct the T,
// which must own its contents.
template <class T = Status, class... Call>
Async<T> async_call(Loop& loop, Call&&... call) {
  Awaited<T> result(loop);
  std::invoke(std::forward<Call>(call)..., result.callback());
  co_return co_await result;
}

}  // namespace quokka
