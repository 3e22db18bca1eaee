#include "protocol/base/check.h"

#include <fmt/format.h>

#include "protocol/base/crash_report.h"

namespace quokka {

void check_failed(const char* file, int line, const char* expression, const char* detail) {
  abort_with(fmt::format("{}:{}: assertion failed: {} ({})", file, line, expression, detail));
}

void check_failed(const char* file, int line, const char* expression, const std::string& detail) {
  check_failed(file, line, expression, detail.c_str());
}

}  // namespace quokka
