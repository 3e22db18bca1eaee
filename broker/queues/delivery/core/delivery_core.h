// The rules of one share partition (KIP-932): which record goes to which member, and what becomes
// of it. PURE.
//
//   available --reserve--> reserved --lock--> acquired --accept------------------> acknowledged
//       ^                     |                  |  \----reject----> [archiving] -> archived
//       +------unreserve------+                  |                        ^
//       +-----release, lock timeout, session end-+--at the delivery limit-+
//
// The core tracks the window from the start offset to the end of what it has seen, as ranges of
// offsets. Its cost therefore depends on the number of ranges, and not of records.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/queues/delivery/core/delivery_values.h"
#include "broker/queues/delivery/dead_letter_writer.h"
#include "broker/queues/delivery/share_status.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// SharePartition owns it and calls it on one loop. Each change takes effect in memory at once. The
// owner stores take_change(), and confirms nothing to a client before that write has succeeded.
class DeliveryCore {
 public:
  // The start offset of `stored` must not be negative.
  DeliveryCore(const ShareState& stored, DeliveryRules rules);
  void set_rules(DeliveryRules rules) { rules_ = rules; }

  // The offset from which the log must be read for the next delivery. Returns nullopt if no record
  // waits for a redelivery and the window is full.
  std::optional<Offset> next_offset();
  // Takes available records out of `batches`, which are all batches that a read from `from` has
  // returned. Offsets without a deliverable record are archived. The caller passes the result to
  // lock() or unreserve(). Until then, the records count as not delivered.
  std::vector<AcquiredRange> reserve(Offset from, std::span<const OfferedBatch> batches,
                                     AcquireLimit limit);
  void lock(std::span<const AcquiredRange> reserved, const std::string& member, MonoTime now,
            MonoTime until);
  void unreserve(std::span<const AcquiredRange> reserved);

  // Applies all acknowledgements or none. They must be sorted. Renewed locks last until `until`.
  Status acknowledge(std::string_view member, std::span<const Acknowledgement> acknowledgements,
                     MonoTime until);
  void release_all(std::string_view member);
  // No lock expires before this time.
  std::optional<MonoTime> wake_at() const { return wake_at_; }
  void expire_locks(MonoTime now);
  // Gives up the available records that retention has deleted.
  void on_log_start(Offset log_start);

  // Returns the ranges that wait for the dead-letter topic.
  std::vector<DeadLetters::Range> dead_letters() const;
  void archive(std::span<const DeadLetters::Range> ranges);

  bool has_change() const { return !changed_.empty(); }
  // Returns the start offset and the ranges that have changed since the last call. The epochs are
  // the caller's to set.
  ShareState take_change();
  // Makes the next change include the whole window, because a write has failed.
  void repeat_changes() { changed_.assign(1, {start_, end_}); }

  // True if no record is reserved, locked or waiting for the dead-letter topic.
  bool is_at_rest() const;
  Offset start_offset() const { return start_; }
  const DeliveryCounts& counts() const { return counts_; }
  // Fills the fields that describe records. It needs `status.high_watermark`.
  void describe(SharePartitionStatus& status, MonoTime now) const;

  // See protocol/base/invariants.h.
  void check_invariants() const;

 private:
  enum class Phase : uint8_t { available, reserved, acquired, archiving, acknowledged, archived };
  struct Range {
    Offset end;  // exclusive
    Phase phase = Phase::available;
    int16_t deliveries = 0;
    DeadLetters::Cause cause = DeadLetters::Cause::unknown;
    // These describe the lock of an acquired range.
    std::string member{};
    MonoTime since{}, until{};
  };
  using Ranges = std::map<Offset, Range>;
  struct Reservation;

  int64_t offsets_in(Phase phase) const { return offsets_[static_cast<size_t>(phase)]; }
  void append(Offset end, Phase phase, int16_t deliveries);
  Ranges::iterator split_at(Offset offset);
  template <class Visit>
  void for_each(Offset first, Offset end, Visit visit);
  void move_to(Ranges::iterator range, Phase phase);
  void finish(Ranges::iterator range, Phase phase);
  void give_up(Ranges::iterator range, DeadLetters::Cause cause);
  void release(Ranges::iterator range);
  void archive_available(Offset first, Offset end);
  void advance_start();

  void reserve_from_batch(const OfferedBatch& batch, Reservation& reservation);
  int64_t share_of(Ranges::const_iterator range, const OfferedBatch& batch,
                   Reservation& reservation) const;
  Status check(std::string_view member, const Acknowledgement& acknowledgement) const;
  void apply(Ranges::iterator range, AcknowledgeType type, MonoTime until);
  void wake_by(MonoTime when);

  DeliveryRules rules_;
  Offset start_, end_;  // `ranges_` covers exactly the offsets in between
  Ranges ranges_;
  int64_t offsets_[6] = {};  // in the window, by phase
  Offset available_from_;    // no lower offset is available
  std::optional<MonoTime> wake_at_;
  std::vector<std::pair<Offset, Offset>> changed_;  // first and end; they may overlap
  DeliveryCounts counts_;
};

}  // namespace quokka
