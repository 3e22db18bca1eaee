#include "broker/log/log_files.h"

#include "protocol/base/guard.h"

namespace quokka {

Status LogFiles::refuse_if_fenced() const {
  if (health_->offline())
    return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                 "log directory " + health_->path() + " is offline: " + health_->reason()};
  if (fenced_)
    return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                 "the log of " + partition_.str() + " is closed for appends"};
  return {};
}

Error LogFiles::fail(const Error& error) {
  fenced_ = true;
  if (error.code == kOutOfDescriptors)
    health_->want_descriptors();
  else if (guard_on("H61 b"))
    health_->fail(error.message);
  return {ErrorCode::KAFKA_STORAGE_ERROR, error.message};
}

Error LogFiles::refuse(const Error& error) {
  if (!health_->note_shortage(error)) return fail(error);
  return {ErrorCode::KAFKA_STORAGE_ERROR, error.message};
}

}  // namespace quokka
