#include "protocol/base/testing/log_capture.h"

#include <algorithm>
#include <utility>

namespace quokka {

LogCapture::LogCapture(LogLevel level) : before_(log_level()) {
  divert_log([this](std::string line) { take(std::move(line)); }, level);
}

LogCapture::~LogCapture() { divert_log(nullptr, before_); }

void LogCapture::take(std::string line) {
  MutexLock lock(mutex_);
  lines_.push_back(std::move(line));
}

std::vector<std::string> LogCapture::lines() const {
  MutexLock lock(mutex_);
  return lines_;
}

std::vector<std::string> LogCapture::drain() {
  MutexLock lock(mutex_);
  return std::exchange(lines_, {});
}

bool LogCapture::contains(std::string_view text) const {
  MutexLock lock(mutex_);
  return std::any_of(lines_.begin(), lines_.end(),
                     [&](const std::string& line) { return line.contains(text); });
}

}  // namespace quokka
