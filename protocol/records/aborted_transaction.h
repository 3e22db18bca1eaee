// An aborted transaction in a fetch response. A read_committed consumer skips the producer's
// records from `first_offset` up to the producer's next marker.
#pragma once

#include "protocol/base/ids.h"

namespace quokka {

struct AbortedTransaction {
  ProducerId producer_id;
  Offset first_offset;

  bool operator==(const AbortedTransaction&) const = default;
};

}  // namespace quokka
