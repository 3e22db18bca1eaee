// Puts load on a topic over several connections, and checks the brokers' responses.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "protocol/client/blocking_client.h"
#include "protocol/records/record_batch.h"
#include "tools/bench/latencies.h"

namespace quokka {

struct LoadResult {
  int64_t requests = 0;  // completed requests
  int64_t polls = 0;     // the Fetch requests among them; only keyed_events_load() counts these
  int64_t records = 0;
  int64_t bytes = 0;  // the size of the record batches
  Duration took;
  // Measured from a request to its response. A load with a fixed rate measures from the time at
  // which a record was due to its arrival.
  Latencies latencies;
  // For a load with a fixed rate: from the time at which a record was due to the produce response.
  Latencies acknowledgements;
  Duration broker_processor, own_processor;
};

struct LoadSettings {
  BlockingClientSettings client;
  std::string topic;  // needs one partition per connection, and no other producers
  int32_t connections = 4;
  int32_t in_flight = 5;  // requests in flight per connection
  Duration duration = Duration::seconds(5);

  int32_t record_bytes = 100;
  int32_t batch_bytes = 16384;
  int16_t acks = 1;
  CompressionCodec codec = CompressionCodec::NONE;  // of write_load()
  // write_load() and read_load() end at the latest after this many bytes.
  int64_t bytes_max = INT64_MAX;

  int32_t fetch_bytes = 1 << 20;  // the maximum size of one fetch response
  bool reads_once = false;        // if true, read_load() ends after one pass

  int32_t rate = 10000;  // for loads with a fixed rate: records per second over all connections

  int32_t groups = 1;  // for group_load(); each group has `connections` members

  std::vector<int32_t> broker_pids;  // local brokers whose CPU time is measured
  std::function<void(const LoadResult& so_far, Duration since_start)> on_progress = {};
};

// Sends one batch per request, as fast as the brokers respond. It checks that the offsets are
// consecutive, and reads the last batches back.
Result<LoadResult> write_load(const LoadSettings& settings);
// Writes one record to each partition, and waits until it can be read. Kafka's followers may begin
// to fetch a new topic a second late, which a measurement must not include.
Status await_followers(LoadSettings settings);
// Reads each partition repeatedly, or once with `reads_once`. It checks that the offsets are
// consecutive, and verifies the checksum of one batch in each response.
Result<LoadResult> read_load(const LoadSettings& settings);
// Sends single records on schedule, whether or not the brokers keep up, and consumes them at the
// same time. Each record must arrive exactly once.
Result<LoadResult> end_to_end_load(const LoadSettings& settings);
// Sends the requests of a librdkafka application with an idempotent producer and one consumer.
// Records go on schedule to random partitions, of which there are `connections`. Each produce
// request has one partition, and each poll names all partitions of its broker. Each record must
// arrive exactly once.
Result<LoadResult> keyed_events_load(const LoadSettings& settings);
// Four producers send on schedule, with a linger of 1 ms and batches of up to `batch_bytes`, to
// `connections` partitions in rotation. One consumer reads all of them. Each record must arrive
// exactly once. The load ends early if the backlog reaches a second.
Result<LoadResult> offered_load(const LoadSettings& settings);
// Each connection asks the first bootstrap server for the metadata of all topics, without a pause.
Result<LoadResult> metadata_storm(const LoadSettings& settings);
// Each connection asks that server for a list of its groups, without a pause.
Result<LoadResult> listing_storm(const LoadSettings& settings);
// Each of `connections` clients connects to that server, sends ApiVersions, and starts again.
Result<LoadResult> reconnect_storm(const LoadSettings& settings);
// Opens connections, `in_flight` at a time. Each sends one ApiVersions request and stays open. The
// result has one latency and one request for each connection.
Result<LoadResult> connection_load(const LoadSettings& settings);
// Makes all members of all groups join at once, and ends when each has partitions. The result has
// one latency for each group, and one request for each member.
Result<LoadResult> group_load(const LoadSettings& settings);
// Lets `connections` share consumers accept the records that the topic's only partition has. Each
// record must be delivered and accepted exactly once. The result has one request and one latency
// for each fetch that returned records.
Result<LoadResult> queue_load(const LoadSettings& settings);

}  // namespace quokka
