// The input and output of FetchReader, in terms that are independent of any API version.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "broker/fetch/fetch_sessions.h"
#include "broker/fetch/record_source.h"

namespace quokka {

// The terms that apply to all partitions of a fetch. The strings must live as long as the
// FetchRequester.
struct FetchQuery {
  Isolation isolation = Isolation::read_uncommitted;
  // If false, the fetch fails with UNKNOWN_SERVER_ERROR unless all its partitions are unknown, as
  // in Kafka.
  bool has_valid_isolation = true;
  bool uses_topic_ids = false;

  int64_t bytes_min = 0;
  int64_t bytes_max = 0;
  // The first batch of the fetch is returned whole even if it exceeds the limits, and a partition
  // never returns just a part of its first batch (KIP-74).
  bool guarantees_progress = true;
  bool into_memory = false;  // return buffers instead of file slices
  // Fill SourceRecords::batches. The batch headers are then read, so a read is cold unless all its
  // records are in the page cache. The boundaries describe the records before any conversion.
  bool lists_batches = false;

  // The fetch waits for `bytes_min` until then.
  MonoTime deadline;
  // An incremental fetch may wait until then instead, while all its partitions are idle and the
  // client knows their offsets. Any change of a partition brings `deadline` back.
  MonoTime idle_deadline;
  // A partition whose leader or leader epoch the follower and this broker disagree about does not
  // end the wait, because the controller is about to notify one of them. It counts as idle for
  // the first two seconds.
  bool waits_for_roles = false;
  // Before this time, a fetch that has only a few records waits for more, even if it has
  // `bytes_min`. It is not after the deadline.
  MonoTime gather_until;
  // How long the fetch waits for its cold reads. This is separate from the deadline, because a
  // client that does not want to wait for new records must still get the old ones.
  Duration cold_read_timeout = Duration::seconds(2);
  // If false, SourceRecords::await_min does not extend the deadline. The caller then waits for
  // SourceRecords::awaited itself.
  bool waits_for_downloads = true;

  BrokerId replica{-1};  // not negative if a follower fetches
  BrokerEpoch replica_epoch;
  // The follower has sent the request after this time, when it connected or sent the previous one.
  MonoTime sent_after{};
  bool knows_diverging_epochs = false;
  bool leader_only = true;
  bool is_inspection = false;  // A replica without a role responds too.

  std::string_view rack;           // the consumer's client.rack
  bool redirects_to_rack = false;  // prefer a replica in that rack (KIP-392)
  std::string_view listener;       // on which the consumer must be able to reach that replica

  bool is_from_replica() const { return replica.value >= 0; }
};

// The result of reading one partition. After an error, there are no records and the offsets are
// meaningless.
struct PartitionRead {
  ErrorCode error = ErrorCode::NONE;
  Offset high_watermark, last_stable_offset, log_start;
  Offset end;  // of the offsets that this read was allowed to return
  // With either of these there are no records.
  std::optional<EpochEnd> diverging;
  std::optional<BrokerId> preferred_replica;
  SourceRecords records;
  // A reassignment adds the follower that fetches. It is set only while there is a throttle.
  bool is_for_new_replica = false;
  Offset purged_end{0};  // see Partition::ReadAnswer
};

struct FetchedPartition {
  PartitionPtr replica;                      // nullptr if the lookup failed
  ErrorCode lookup_error = ErrorCode::NONE;  // the reason for that, which is also in `read`
  PartitionRead read;
  bool is_reported = true;  // false if the client's fetch session knows all of this already
  // The client has all records and knows that they are committed, so the partition need not be read
  // again until it changes.
  bool is_idle = false;

  // The cluster has no such partition. This error alone does not end a consumer's wait.
  bool is_unknown() const {
    return lookup_error == ErrorCode::UNKNOWN_TOPIC_ID ||
           lookup_error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
  }
};

// Valid during FetchRequester::on_fetched, which may move the records out.
struct FetchResult {
  int32_t session_id = 0;  // 0 without a session
  // Both have the same order. They leave out the partitions that have stayed idle.
  std::span<const FetchWish> wishes;
  std::span<FetchedPartition> partitions;
};

// The request handler's side of one fetch. All calls come on the fetch's event loop. A fetch ends
// with one call of on_fetched or on_failed, unless it is cancelled or reserve_memory fails.
class FetchRequester {
 public:
  virtual ~FetchRequester() = default;

  virtual bool may_read(std::string_view topic) const = 0;
  // The fetch now holds state for this many partitions, which with a session can be far more than
  // the request names. Returning false ends the fetch without another call.
  virtual bool reserve_memory(size_t partitions) = 0;
  // Returns the error for a partition whose records the client cannot read. It may also drop
  // records that are of no use to the client, so that the fetch waits for others.
  virtual ErrorCode check_format(const FetchWish& /*wish*/, const Partition& /*partition*/,
                                 SourceRecords& /*records*/) {
    return ErrorCode::NONE;
  }

  virtual void on_fetched(const FetchResult& result) = 0;
  // The fetch failed as a whole: its session is invalid, or its isolation level.
  virtual void on_failed(ErrorCode error) = 0;
};

}  // namespace quokka
