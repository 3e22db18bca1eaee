// Asks a Kafka broker about its logs, which it does not describe in its LeaderAndIsr response.
#pragma once

#include <map>
#include <set>

#include "coord/controller/peers.h"
#include "coord/controller/runner/log_probe.h"
#include "protocol/base/result.h"
#include "protocol/base/scope.h"

namespace quokka {

// Kafka serves this replica id on followers too, and ListOffsets ignores the high watermark for it.
inline constexpr BrokerId kDebuggingReplica{-2};
// Every Kafka release that can share a cluster with Quokka has these versions.
inline constexpr int16_t kProbeListOffsetsVersion = 5, kProbeFetchVersion = 12;
inline constexpr int64_t kProbeLatestOffset = -1, kProbeEarliestOffset = -2;

// Each request serves a batch of partitions, and travels in the queue of control
// requests. The controller's shell owns one for each registration of a Kafka broker, and calls it
// on its loop.
class LogProber {
 public:
  using Logs = std::map<TopicPartition, ReplicaLog>;
  struct Callbacks {
    // Returns the partition's state if an election waits for this broker's log, or else null.
    Function<const LeaderAndIsr*(const TopicPartition&)> awaiting_state;
    // A log that could not be read has the end -1, and is probed again while it is awaited.
    Function<void(Logs)> on_logs;
  };

  LogProber(Loop& loop, Peers& peers, BrokerId broker, Callbacks callbacks);

  // Does nothing unless the log is awaited.
  void probe(const TopicPartition& tp);

 private:
  static constexpr Duration kRetryPause = Duration::seconds(2);
  // Kafka counts the responses against a consumer quota, so they must stay small.
  static constexpr size_t kBatchMax = 500;
  static constexpr int kThrottledMax = 10;

  void retry_later();
  void begin_batch();
  void send_next();
  ControlRequest list_offsets(int64_t timestamp) const;
  ControlRequest fetch() const;
  void on_list_offsets(Bytes body);
  void on_fetch(Bytes body);
  // Returns the probe that a successful response entry belongs to, or null.
  LogProbe* take_asked(const TopicPartition& tp, ErrorCode error);
  void finish_round();

  Peers& peers_;
  const BrokerId broker_;
  Callbacks callbacks_;
  std::set<TopicPartition> requested_;         // Their probes begin with a later batch.
  std::map<TopicPartition, LogProbe> probes_;  // All are at the same step.
  // The partitions of the request in flight. Those that remain after its response have failed.
  std::map<TopicPartition, ErrorCode> asked_;
  std::set<TopicPartition> failed_;
  int throttled_ = 0;  // responses in a row
  bool is_busy_ = false;
  Scope scope_;
  Scope::Timer retry_{scope_};
};

}  // namespace quokka
