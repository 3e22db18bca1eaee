// Lets a thread give up on system calls that cannot be interrupted, such as those on a hard NFS
// mount whose server is gone.
#pragma once

#include <functional>
#include <memory>

#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// Runs each piece of work on a thread of its own, while the caller waits. Work that makes no
// progress is abandoned: the caller gets an error, and the thread stays until its system call
// returns. FileObjectStore owns it, and any thread may call it.
class WatchedCalls {
 public:
  // With this many abandoned threads, further calls fail at once.
  static constexpr int kAbandonedMax = 32;

  // Runs `step`, if there is one, while the caller is sure to wait, and counts that as progress.
  // After an abandonment or close(), it only returns an error, and the work must end.
  using WithCaller = std::function<Status(const std::function<Status()>& step)>;
  // The work may outlive its caller and this object, so it uses references only inside a step.
  using Work = std::function<Status(const WithCaller& with_caller)>;

  WatchedCalls();

  // Returns the work's result, or NETWORK_EXCEPTION if it has made no progress for `timeout`.
  Status run(Duration timeout, Work work);
  // Fails all later calls and steps, and shortens the timeouts of the calls in progress.
  void close();

 private:
  struct Shared;
  struct Call;

  const std::shared_ptr<Shared> shared_;
};

}  // namespace quokka
