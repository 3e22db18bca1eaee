// An aborted transaction in the answer to a fetch: a consumer that reads committed records skips
// those of the producer from `first_offset` up to the next marker.
#pragma once

#include "protocol/base/ids.h"

namespace quokka {

struct AbortedTransaction {
  ProducerId producer_id;
  Offset first_offset;

  bool operator==(const AbortedTransaction&) const = default;
};

}  // namespace quokka
