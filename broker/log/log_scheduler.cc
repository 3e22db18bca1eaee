#include "broker/log/log_scheduler.h"

namespace quokka {

void LogScheduler::post(Task task) {
  loop_.post([running = running_, task = std::move(task)]() mutable {
    if (*running) task();
  });
}

void LogScheduler::run_after(Duration delay, Task work) {
  post([this, delay, work = std::move(work)]() mutable {
    loop_.call_after(delay, [this, running = running_, work = std::move(work)]() mutable {
      if (*running) pool_.run(std::move(work));
    });
  });
}

void LogScheduler::run_every(Pool& pool, Duration initial_delay, Duration interval, Task work) {
  loop_.call_after(initial_delay,
                   [this, &pool, running = running_, interval, work = std::move(work)]() mutable {
                     if (!*running) return;
                     pool.run([this, &pool, interval, work = std::move(work)]() mutable {
                       work();
                       post([this, &pool, interval, work = std::move(work)]() mutable {
                         if (interval.us > 0) run_every(pool, interval, interval, std::move(work));
                       });
                     });
                   });
}

}  // namespace quokka
