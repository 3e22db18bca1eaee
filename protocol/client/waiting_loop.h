// A Loop for programs that do one thing at a time: their own thread runs it while it waits for something.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <thread>

#include "protocol/base/loop.h"

namespace boost::asio {
class io_context;
}  // namespace boost::asio

namespace quokka {

// Belongs to the thread that makes it.
class WaitingLoop final : public Loop {
 public:
  WaitingLoop();
  // Destroys what has not run.
  ~WaitingLoop() override;
  WaitingLoop(const WaitingLoop&) = delete;
  WaitingLoop& operator=(const WaitingLoop&) = delete;

  void post(Task task) override;
  bool in_loop() const override { return std::this_thread::get_id() == thread_; }
  MonoTime now() const override;
  WallTime wall_now() const override;
  TimerId call_at(MonoTime when, Task task) override;
  void cancel(TimerId timer) override;

  // Runs what comes until `condition` holds, which is asked again after every task.
  void run_until(const std::function<bool()>& condition) { run_until_or(condition, MonoTime{INT64_MAX}); }
  // The same; false when `patience` ended first.
  bool run_until(const std::function<bool()>& condition, Duration patience) { return run_until_or(condition, now() + limited(patience)); }
  // Runs what is there, without waiting.
  void run_ready();

  // The deadline shortens every later wait that has a timeout. The loop's users apply it to the
  // timeouts of their operations.
  void set_deadline(MonoTime deadline) { deadline_ = deadline; }
  bool is_past_deadline() const { return now() >= deadline_; }
  // Returns nullopt without a deadline.
  std::optional<Duration> time_left() const {
    if (deadline_ == MonoTime{INT64_MAX}) return std::nullopt;
    return std::max(deadline_ - now(), Duration{});
  }
  Duration limited(Duration timeout) const {
    return std::min(timeout, std::max(deadline_ - now(), Duration{}));
  }

  // For sockets of this loop.
  boost::asio::io_context& io_context();

 private:
  bool run_until_or(const std::function<bool()>& condition, MonoTime end);

  const std::thread::id thread_ = std::this_thread::get_id();
  MonoTime deadline_{INT64_MAX};
  struct Core;  // hides Asio, which takes the compiler seconds to read
  const std::unique_ptr<Core> core_;
};

}  // namespace quokka
