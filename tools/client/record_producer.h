// The producer of all tools. It batches records by partition, pipelines requests to the leaders,
// retries, and can number its batches so that a retry is not written twice (idempotence).
//
// It is used on one thread. Requests make progress, and `on_done` runs, only during calls of the
// producer or of its client, which must outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "protocol/client/blocking_client.h"
#include "protocol/records/batch_builder.h"
#include "tools/client/producer_metadata.h"

namespace quokka {

// The defaults are those of kafka-console-producer.
struct ProducerSettings {
  int16_t acks = -1;
  bool idempotent = true;  // Limits each partition to one batch in flight.
  Compression compression{};
  size_t batch_bytes = 16384;          // batch.size
  size_t request_bytes_max = 1048576;  // max.request.size: add() rejects a larger record.
  size_t buffer_bytes = 0;  // buffer.memory. With 0, add() waits for each batch that it fills.
  int32_t requests_in_flight = 5;  // max.in.flight.requests.per.connection
  size_t batches_per_request_max = SIZE_MAX;
  Duration linger = Duration::seconds(1);  // linger.ms: when work() sends a batch that is not full.
  Duration request_timeout = Duration::millis(1500);
  Duration delivery_timeout = Duration::seconds(120);  // Of a batch, with all its retries.
  Duration max_block = Duration::seconds(60);          // For metadata and a producer id.
  int64_t retries = INT64_MAX;  // An attempt that reaches no leader does not count.
  Duration retry_backoff = Duration::millis(100);
  Duration retry_backoff_max = Duration::seconds(1);
  Duration warn_interval = Duration::seconds(10);
  std::optional<PartitionIndex> partition{};  // If set, it gets all records, whatever their keys.
};

// The wait after a batch has failed `failures` times (KIP-580). It doubles from retry_backoff, is
// multiplied by `jitter`, and never exceeds retry_backoff_max.
Duration retry_delay(const ProducerSettings& settings, int64_t failures, double jitter);

struct ProducedRecord {
  int64_t number;  // Counts the records that add() accepted, from 0.
  MonoTime added;
  size_t value_bytes;
};

struct ProducedBatch {
  PartitionIndex partition;
  Result<Offset> base_offset;  // -1 if the batch was written, but its offset is unknown.
  std::span<const ProducedRecord> records;
};

class RecordProducer {
 public:
  // Called once for each batch, when it is acknowledged or has failed for good.
  using OnDone = std::function<void(const ProducedBatch&)>;

  // `warn` gets a line for each cause of a retry, the same one at most every warn_interval.
  RecordProducer(BlockingClient& client, std::string topic, const ProducerSettings& settings,
                 OnDone on_done, std::function<void(const std::string&)> warn);

  // Waits at most `timeout` for the topic's metadata, and gets a producer id. Call it first.
  Status open(Duration timeout);
  // A key selects the partition as in Kafka's producer. Records without a key stay with one
  // partition until its batch is closed. Blocks while the buffer is full. An error concerns this
  // record only.
  Status add(int64_t timestamp_ms, std::optional<Bytes> key, std::optional<Bytes> value,
             std::span<const HeaderView> headers = {});
  // Sends and receives for this long. With 0, it only starts the requests that can start.
  void work(Duration duration);
  // Waits until every record is acknowledged or has failed.
  void flush();
  bool has_records() const { return buffered_bytes_ > 0; }

 private:
  struct OpenBatch {
    BatchBuilder builder;
    std::vector<ProducedRecord> records;
  };
  struct ClosedBatch {
    PartitionIndex partition;
    std::vector<uint8_t> bytes;
    std::vector<ProducedRecord> records;
    MonoTime deadline;
    int64_t attempts = 0;
    bool has_sequence = false;
    BrokerId sent_to{};
  };
  using Batches = std::list<ClosedBatch>;
  struct Retry {
    MonoTime at;
    BrokerId leader;
    Error cause;
  };
  struct PartitionState {
    BrokerId leader;  // Negative if unknown. The partition's batches then wait for a refresh.
    int32_t next_sequence = 0;
    int32_t batches_in_flight = 0;
    // Set from a failed request until a batch succeeds or the leader changes. Meanwhile the
    // partition has at most one batch in flight.
    std::optional<Retry> retry;
  };

  PartitionState& state_of(PartitionIndex index) {
    return partitions_[static_cast<size_t>(index.value)];
  }
  PartitionIndex choose_partition(std::optional<Bytes> key);
  void close_batch(PartitionIndex partition);
  void close_lingering_batches();

  Status refresh_leaders(Duration timeout);
  Status renew_identity();
  // Refreshes the leaders and the producer id if that is due. If it fails, so do waiting batches.
  void recover();

  // Starts all requests that can start, then waits at most `timeout` for the result of a batch.
  void send_and_wait(Duration timeout);
  bool has_room(BrokerId leader) const;
  // Removes the batches of the next request from the queue. Empty if no request can start.
  Batches take_request(MonoTime now);
  void send(Batches batches);
  void assign_sequence(ClosedBatch& batch);
  void on_result(ClosedBatch batch, Result<Offset> result, bool was_sent);
  void back_off(PartitionState& partition, BrokerId leader, int64_t failures, const Error& cause);
  void put_back(ClosedBatch batch);
  void finish(const ClosedBatch& batch, Result<Offset> result);

  BlockingClient& client_;
  const std::string topic_;
  const ProducerSettings settings_;
  const OnDone on_done_;
  ThrottledWarnings warnings_;
  ProducerMetadata metadata_;

  std::vector<PartitionState> partitions_;
  std::optional<MonoTime> refresh_at_;        // Set while any leader is unknown.
  std::optional<ProducerIdentity> identity_;  // nullopt without idempotence.
  bool needs_identity_ = false;
  std::set<MonoTime> retry_times_;
  std::minstd_rand jitter_{std::random_device()()};

  std::map<PartitionIndex, OpenBatch> open_;
  PartitionIndex sticky_{-1};  // The partition of records without a key.
  Batches waiting_;            // Oldest first. A batch in flight belongs to its request.
  std::map<BrokerId, int32_t> requests_in_flight_;  // Has an entry for each leader.
  size_t buffered_bytes_ = 0;                       // Of all records that are not done.
  int64_t closed_batches_ = 0;                      // Waiting or in flight.
  int64_t records_added_ = 0, results_seen_ = 0;
};

}  // namespace quokka
