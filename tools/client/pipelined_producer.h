// Sends records without waiting for each answer, as an application's producer does. For tools that
// measure.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/client/blocking_client.h"
#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace quokka {

struct PipelinedProducerSettings {
  int16_t acks = -1;
  Compression compression{};
  size_t batch_bytes = 16384;      // batch.size
  size_t buffer_bytes = 32 << 20;  // buffer.memory: add() waits while so much is not answered
  int32_t requests_in_flight = 5;  // max.in.flight.requests.per.connection, to each broker
  Duration linger{};               // linger.ms
  Duration delivery_timeout = Duration::seconds(120);
  bool retries = true;  // false: a batch that a broker may have written already is not sent again
};

// Used on one thread.
class PipelinedProducer {
 public:
  struct SentRecord {
    int64_t number;  // of the calls of add(), from 0
    PartitionIndex partition;
    Offset offset;  // -1 if the broker did not tell it
    Duration took;  // since add()
    size_t bytes;   // of the value
  };
  // Called once for each record, when it is acknowledged or has failed.
  using OnDone = std::function<void(const Status& status, const SentRecord& record)>;

  PipelinedProducer(BlockingClient& client, std::string topic, PipelinedProducerSettings settings,
                    OnDone on_done)
      : client_(client),
        topic_(std::move(topic)),
        settings_(settings),
        on_done_(std::move(on_done)) {}

  // Finds the leaders of the topic's partitions.
  Status open();
  // Records with a key go to the partition that Kafka's producers choose for it. Without `created`,
  // the record was created now.
  void add(Bytes value, std::optional<Bytes> key = std::nullopt,
           std::optional<WallTime> created = std::nullopt);
  // Sends and receives for this time; with 0, only what is possible without waiting.
  void work(Duration duration);
  // Waits until every record is acknowledged or has failed.
  void flush();

 private:
  struct Record {
    int64_t number;
    MonoTime added;
    size_t bytes;
  };
  struct Batch {
    PartitionIndex partition;
    std::vector<uint8_t> bytes;
    std::vector<Record> records;
  };
  struct OpenBatch {
    PartitionIndex partition;
    BatchBuilder builder;
    std::vector<Record> records;
  };

  void close_batch();
  // Sends waiting batches to all leaders that have fewer than requests_in_flight unanswered
  // requests.
  void start_requests();
  void start(BrokerId leader, std::shared_ptr<Batch> batch);
  // Sends the batch again later if that can help and is allowed.
  void fail(const std::shared_ptr<Batch>& batch, const Status& status, bool may_be_written);
  void finish(const std::shared_ptr<Batch>& batch, const Status& status, Offset first);

  BlockingClient& client_;
  const std::string topic_;
  const PipelinedProducerSettings settings_;
  const OnDone on_done_;
  std::vector<BrokerId> leaders_;  // by partition; negative: none
  std::optional<OpenBatch> open_;  // records with keys for different partitions get a batch each
  std::deque<std::shared_ptr<Batch>> waiting_;
  std::map<BrokerId, int32_t> in_flight_;
  int64_t unanswered_ = 0;     // requests
  size_t buffered_bytes_ = 0;  // of records that are neither acknowledged nor failed
  int64_t added_ = 0;          // records
  size_t next_partition_ = 0;
  MonoTime refreshed_{};
  bool is_stale_ = false;  // the leaders have changed
};

}  // namespace quokka
