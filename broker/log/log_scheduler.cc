#include "broker/log/log_scheduler.h"

#include "protocol/base/timer_grid.h"

namespace quokka {

void LogScheduler::run_after(Duration delay, Task work) {
  post([this, delay, work = std::move(work)]() mutable {
    scope_.call_after(delay,
                      [this, work = std::move(work)]() mutable { pool_.run(std::move(work)); });
  });
}

void LogScheduler::run_every(Pool& pool, Duration initial_delay, Duration interval, Task work,
                             Schedule schedule) {
  const MonoTime first =
      schedule == Schedule::exact ? now() + initial_delay : on_grid(now(), initial_delay);
  scope_.call_at(first, [this, &pool, interval, schedule, work = std::move(work)]() mutable {
    pool.run([this, &pool, interval, schedule, work = std::move(work)]() mutable {
      work();
      post([this, &pool, interval, schedule, work = std::move(work)]() mutable {
        if (interval.us > 0) run_every(pool, interval, interval, std::move(work), schedule);
      });
    });
  });
}

}  // namespace quokka
