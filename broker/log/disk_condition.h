// Whether the disk of a log directory responds. PURE.
#pragma once

#include <cstdint>

namespace quokka {

enum class DiskCondition : uint8_t {
  responsive,
  // An operation is taking long, and it is not known yet whether the disk hangs.
  slow,
  // New work must stay away from the disk, because it would block its thread.
  hanging,
};

}  // namespace quokka
