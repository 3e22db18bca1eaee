// Tracks the tombstones and transaction markers that compaction has removed ("purged") from a log.
//
// Every other record that compaction removes has a successor that makes up for it. A purged record
// has none: a replica that has not copied it keeps a deleted key or an open transaction for good.
// LogCompaction owns this object, and the partition lock protects it.
#pragma once

#include <algorithm>
#include <cstdint>

#include "protocol/base/ids.h"

namespace quokka {

class PurgedRecords {
 public:
  static constexpr Offset kNoLimit{INT64_MAX};

  // All purged records were below this offset, whether this replica removed them or a leader from
  // which it copied. LogUpkeep::record_purge makes it durable before the log changes.
  Offset end() const { return end_; }
  void raise_end(Offset offset) { end_ = std::max(end_, offset); }
  // Offsets from `log_end` on will get new records.
  void limit_to(Offset log_end) { end_ = std::min(end_, log_end); }

  // The generation changes whenever readers stop seeing a purged record. It is not stored.
  uint64_t generation() const { return generation_; }
  void on_purged() { ++generation_; }

  // The cleaner purges only below this offset, so that followers can finish catching up.
  Offset limit() const { return limit_; }
  void set_limit(Offset offset) { limit_ = offset; }

 private:
  Offset end_{0};
  uint64_t generation_ = 0;
  Offset limit_ = kNoLimit;
};

}  // namespace quokka
