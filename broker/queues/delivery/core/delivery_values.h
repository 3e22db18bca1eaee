// The arguments and results of DeliveryCore. PURE.
#pragma once

#include <cstdint>
#include <vector>

#include "protocol/base/ids.h"

namespace quokka {

// The numbers are those of ShareFetch and ShareAcknowledge.
enum class AcknowledgeType : int8_t { gap = 0, accept = 1, release = 2, reject = 3, renew = 4 };

// In all ranges of this file, `last` is inclusive.
struct Acknowledgement {
  Offset first, last;
  AcknowledgeType type = AcknowledgeType::accept;
};

struct AcquiredRange {
  Offset first, last;
  int16_t delivery_count = 0;  // includes this delivery

  int64_t size() const { return last - first + 1; }
  bool operator==(const AcquiredRange&) const = default;
};

// One record batch of the log, or a part of one in which compaction has left gaps.
struct OfferedBatch {
  Offset first, last;
  bool is_deliverable = true;  // false for a transaction marker, an aborted batch or a gap
  int64_t batch_records = 0;   // for a part, the records of the whole batch
};

struct AcquireLimit {
  int64_t records = 0;
  // If false, the limit is exceeded to complete a record batch (share.acquire.mode).
  bool is_exact = false;
};

// The configs of a group that the rules depend on.
struct DeliveryRules {
  int32_t delivery_count_limit = 5;
  int32_t record_locks_max = 2000;
  bool allows_renewal = true;
  bool keeps_dead_letters = false;
};

}  // namespace quokka
