// The programs of the archive use the machine's libstdc++, which is that of GCC 11 on RHEL 9.
#include <pthread.h>

#include <condition_variable>

// GCC 12 gave this function a new symbol version.
void std::condition_variable::wait(std::unique_lock<std::mutex>& lock) {
  ::pthread_cond_wait(native_handle(), lock.mutex()->native_handle());
}
