#include "broker/log/shared_sync.h"

#include <utility>

#include "protocol/base/log.h"

namespace quokka {

Status SharedSync::open(Disk& disk, const std::string& directory) {
  auto opened = disk.open_file_system(directory);
  if (!opened) return opened.error();
  file_system_ = *std::move(opened);
  MutexLock lock(mutex_);
  state_ = State::untried;
  return {};
}

bool SharedSync::is_favored() {
  {
    MutexLock lock(mutex_);
    if (state_ != State::untried)
      return state_ == State::usable && costs_.favors_sharing(scheduler_.now());
    state_ = State::on_trial;
  }
  pool_.run([this] { run_trial(); });
  return false;
}

// The first sync may report an error from before the broker started, which must not take the
// directory offline. No log relies on it. If it fails, it may also have consumed the error of a
// log, which only the fsync of that log still reports, so syncs are never shared afterwards.
void SharedSync::run_trial() {
  const Status status = file_system_->sync();
  if (!status)
    log_warn("Syncing each log with fdatasync until the next start: {}. Check the kernel's log",
             status.error().message);
  MutexLock lock(mutex_);
  state_ = status ? State::usable : State::unusable;
}

bool SharedSync::needs_sample() const {
  MutexLock lock(mutex_);
  return costs_.needs_sample(scheduler_.now());
}

void SharedSync::on_separate_sync(Duration took) {
  MutexLock lock(mutex_);
  costs_.on_separate_sync(took, scheduler_.now());
}

Status SharedSync::sync(size_t logs) {
  const MonoTime began = scheduler_.now();
  Status status = file_system_->sync();
  const MonoTime now = scheduler_.now();
  MutexLock lock(mutex_);
  costs_.on_shared_sync(logs, now - began, now);
  if (!status) state_ = State::unusable;
  return status;
}

}  // namespace quokka
