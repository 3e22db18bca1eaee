// The parts of a broker that the background work of tiered storage uses.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>

#include "broker/log/log_directories.h"
#include "broker/metrics/registry.h"
#include "broker/remote/store_identity.h"
#include "protocol/base/backoff.h"

namespace quokka {

// False while a topic is paused. It then uploads nothing and keeps all local segments.
inline bool is_copying(const LogConfig& config) {
  return config.remote_storage_enable && !config.remote_log_copy_disable &&
         !config.quokka_remote_recall;
}

struct TierSettings {
  Duration interval = Duration::seconds(30);  // remote.log.manager.task.interval.ms
  Duration backoff = Duration::millis(500), backoff_max = Duration::seconds(30);
  double jitter = 0.2;
  int64_t segment_ms = 3'600'000;               // quokka.remote.segment.ms
  Duration grace = Duration::seconds(604'800);  // quokka.remote.grace.period.ms

  // The delay after `failures` failures in a row. It is never longer than the interval.
  Duration delay_after(int failures, Random& random) const {
    return Backoff{backoff,     std::min(backoff_max, interval), jitter, random.next(), {},
                   failures - 1}
        .next_delay();
  }
};

// Kafka's meters for one kind of work on the store: "Copy", "Fetch" or "Delete".
struct TierMeters {
  static constexpr const char* kFamily = "kafka_server_BrokerTopicMetrics";

  TierMeters(Registry& metrics, const std::string& kind)
      : requests(metrics.meter(kFamily, "Remote" + kind + "RequestsPerSec")),
        errors(metrics.meter(kFamily, "Remote" + kind + "ErrorsPerSec")),
        bytes(metrics.meter(kFamily, "Remote" + kind + "BytesPerSec")) {}

  void count(bool is_ok, int64_t size) const {
    requests.mark(1);
    (is_ok ? bytes : errors).mark(is_ok ? static_cast<uint64_t>(size) : 1);
  }

  Meter &requests, &errors, &bytes;
};

// TieringSubsystem owns it. Any thread may use it.
struct TierContext {
  TierSettings settings;
  ObjectStore& store;
  StoreIdentity& identity;
  LogDirectories& directories;
  Loop& loop;  // the coordination loop
  Random& random;
  TierMeters copies, fetches, deletions;
  // Returns nullopt while the topic's partitions or configs are not known.
  std::function<std::optional<RemoteTopic>(const TopicId&)> describe_topic;
  // Asks the controller for a leader epoch above `above`, if this broker still leads in `current`.
  // It does not wait, and is called again at every retry. It may be empty.
  std::function<void(const TopicPartition&, LeaderEpoch current, LeaderEpoch above)>
      request_leader_epoch{};
  // Starts report_if_config_is_lost(), and does not wait for it. It may be empty.
  std::function<void(const std::string& topic, const RetentionRecord&)> look_for_config{};

  const DeletionHold& hold() const { return directories.deletion_hold(); }
};

}  // namespace quokka
