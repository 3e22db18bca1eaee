#include "protocol/base/result.h"

namespace quokka {

void fail_without_value(const Error& error) {
  QUOKKA_CHECK(false, "the value of a failed result was taken: " + error.message);
}

}  // namespace quokka
