#include "broker/log/log_place.h"

#include "protocol/base/guard.h"

namespace quokka {

void LogPlace::on_read_error(const Error& error) const {
  DirectoryHealthPtr health;
  {
    MutexLock lock(mutex_);
    // The files of a deleted or stray log may be removed while a reader still holds its segments.
    if (directory_.ends_with("-delete") || directory_.ends_with("-stray")) return;
    health = health_;
  }
  if (!health) return;
  if (error.code == kOutOfDescriptors) health->want_descriptors();
  if (error.code == ErrorCode::KAFKA_STORAGE_ERROR && guard_on("H73")) health->fail(error.message);
}

}  // namespace quokka
