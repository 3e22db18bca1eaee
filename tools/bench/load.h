// Loads a topic over several connections and checks what the brokers answer.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "protocol/client/blocking_client.h"
#include "tools/bench/latencies.h"

namespace quokka {

struct LoadResult {
  int64_t requests = 0;  // answered
  int64_t records = 0;
  int64_t bytes = 0;  // of record batches
  Duration took;
  Latencies latencies;  // from a request to its answer; of end_to_end_load() from the time at which
                        // a record was due to its arrival
  Duration broker_processor, own_processor;
};

struct LoadSettings {
  BlockingClientSettings client;
  std::string topic;  // with a partition for each connection, which nobody else writes to
  int32_t connections = 4;
  int32_t in_flight = 5;  // requests that wait for an answer, on each connection
  Duration duration = Duration::seconds(5);

  int32_t record_bytes = 100;
  int32_t batch_bytes = 16384;
  int16_t acks = 1;
  int64_t bytes_max = INT64_MAX;  // write_load() and read_load() end when so much is written or
                                  // read, if not earlier

  int32_t fetch_bytes = 1 << 20;  // of one answer, at most
  bool reads_once = false;        // read_load() ends when it has read everything once

  int32_t rate = 10000;  // records a second, all connections together, of end_to_end_load()

  int32_t groups = 1;  // of group_load(), each with as many members as there are connections

  std::vector<int32_t> broker_pids;  // brokers on this machine whose processor time is measured
  std::function<void(const LoadResult& so_far, Duration since_start)> on_progress = {};
};

// Sends one batch in each request, as fast as the brokers answer. Offsets must follow one another.
// What was written last is read again.
Result<LoadResult> write_load(const LoadSettings& settings);
// Reads each partition, again and again unless told otherwise. Offsets must follow one another, and
// the checksum of one batch in each answer is checked.
Result<LoadResult> read_load(const LoadSettings& settings);
// Sends single records when they are due, whether or not the brokers keep up, and reads them at the
// same time. Each record must arrive once.
Result<LoadResult> end_to_end_load(const LoadSettings& settings);
// Opens connections, `in_flight` at a time, each of which asks for the broker's API versions once
// and stays. A latency is that of one connection, and the requests are the connections.
Result<LoadResult> connection_load(const LoadSettings& settings);
// Has all members of all groups join at once, and ends when each has partitions. A latency is that
// of one group, and the requests are the members.
Result<LoadResult> group_load(const LoadSettings& settings);

}  // namespace quokka
