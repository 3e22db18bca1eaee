// Fetches the partition leaders and the producer id for a RecordProducer, which owns this object.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/client/blocking_client.h"

namespace quokka {

struct ProducerIdentity {
  ProducerId id;
  ProducerEpoch epoch;
};

// Passes each distinct warning on at most once per interval, with the number that it suppressed.
// While a broker is down, every retry fails in the same way, ten times a second. It is used on one
// thread.
class ThrottledWarnings {
 public:
  ThrottledWarnings(Duration interval, std::function<void(const std::string&)> warn)
      : interval_(interval), warn_(std::move(warn)) {}

  void add(MonoTime now, const std::string& text);

 private:
  struct LastWarning {
    MonoTime at;
    int64_t suppressed = 0;
  };

  const Duration interval_;
  const std::function<void(const std::string&)> warn_;
  std::map<std::string, LastWarning> last_;
};

// This class is used on the producer's thread. Each call blocks, and retries retriable errors until
// its timeout.
class ProducerMetadata {
 public:
  // `client` and `warnings` outlive this object.
  ProducerMetadata(BlockingClient& client, ThrottledWarnings& warnings, Duration retry_backoff)
      : client_(client), warnings_(warnings), retry_backoff_(retry_backoff) {}

  // Indexed by partition, and never empty. A negative id means that there is no leader.
  Result<std::vector<BrokerId>> leaders(const std::string& topic, Duration timeout);
  // nullopt if the broker does not support InitProducerId.
  Result<std::optional<ProducerIdentity>> new_identity(Duration timeout);

 private:
  Result<std::vector<BrokerId>> request_leaders(const std::string& topic);
  Result<std::optional<ProducerIdentity>> request_identity(Duration timeout);

  BlockingClient& client_;
  ThrottledWarnings& warnings_;
  const Duration retry_backoff_;
};

}  // namespace quokka
