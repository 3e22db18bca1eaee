#include "broker/queues/groups/state_calls.h"

#include <memory>

namespace quokka {
namespace state_calls {
namespace {

struct Run {
  Loop& loop;
  StartStateCall start;
  Function<void(std::vector<Status>)> done;
  std::vector<Status> results;
  size_t started = 0;
  size_t in_flight = 0;
  Status failure{};
};

void proceed(const std::shared_ptr<Run>& run) {
  while (run->started < run->results.size() && run->in_flight < kStateCallsInFlightMax) {
    const size_t index = run->started++;
    if (!run->failure) {
      run->results[index] = run->failure;
      continue;
    }
    ++run->in_flight;
    run->start(index, [run, index](Status status) {
      run->loop.post([run, index, result = std::move(status)] {
        --run->in_flight;
        run->results[index] = result;
        if (!result) run->failure = result;
        proceed(run);
      });
    });
  }
  if (run->in_flight == 0) run->done(std::move(run->results));
}

}  // namespace
}  // namespace state_calls

void run_state_calls(Loop& loop, size_t count, StartStateCall start,
                     Function<void(std::vector<Status>)> done) {
  auto run = std::make_shared<state_calls::Run>(
      state_calls::Run{loop, std::move(start), std::move(done), std::vector<Status>(count)});
  loop.post([run] { state_calls::proceed(run); });
}

}  // namespace quokka
