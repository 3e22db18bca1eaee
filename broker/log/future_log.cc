#include "broker/log/future_log.h"

namespace quokka {

std::optional<Offset> checkpointed_offset(const Log& log, Checkpoint which) {
  switch (which) {
    case Checkpoint::recovery_point:
      return log.local().recovery_point();
    case Checkpoint::high_watermark:
      return log.high_watermark();
    case Checkpoint::log_start:
      if (log.config()->remote_storage_enable) return log.log_start();
      // No entry is needed if the base offset of the first segment implies the log start offset.
      return log.log_start() > log.local().segments()->front()->base_offset()
                 ? std::optional(log.log_start())
                 : std::nullopt;
    case Checkpoint::first_dirty:
      return log.compaction().first_dirty();
  }
  return std::nullopt;
}

FutureLog::FutureLog(std::shared_ptr<Log> copy)
    : partition(copy->files().partition()), health(copy->files().health()), log_(std::move(copy)) {
  update_view();
}

void FutureLog::update_view() {
  View view;
  view.bytes = log_->local().size_bytes();
  view.log_end = log_->log_end();
  for (const Checkpoint which : kRunningCheckpoints)
    view.checkpointed[static_cast<size_t>(which)] = checkpointed_offset(*log_, which);
  MutexLock lock(mutex_);
  view_ = view;
}

bool FutureLog::begin_work() {
  MutexLock lock(mutex_);
  if (working_ || stopped_ || given_up_) return false;
  working_ = true;
  return true;
}

bool FutureLog::end_work() {
  if (log_) update_view();
  MutexLock lock(mutex_);
  working_ = false;
  work_ended_.notify_all();
  return given_up_ && log_;
}

void FutureLog::stop_work() {
  MutexLock lock(mutex_);
  stopped_ = true;
  while (working_) work_ended_.wait(mutex_);
}

bool FutureLog::give_up() {
  MutexLock lock(mutex_);
  const bool was_given_up = std::exchange(given_up_, true);
  return !working_ && !was_given_up;
}

bool FutureLog::is_given_up() const {
  MutexLock lock(mutex_);
  return given_up_;
}

FutureLog::View FutureLog::view() const {
  MutexLock lock(mutex_);
  return view_;
}

}  // namespace quokka
