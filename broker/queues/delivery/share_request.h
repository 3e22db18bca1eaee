// The input and output of ShareDelivery, in terms that are independent of any API version.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/fetch/record_source.h"
#include "broker/queues/delivery/core/delivery_values.h"
#include "protocol/base/function.h"
#include "protocol/base/uuid.h"

namespace quokka {

struct TopicIdPartition {
  TopicId topic_id;
  PartitionIndex partition;

  bool operator==(const TopicIdPartition&) const = default;
  auto operator<=>(const TopicIdPartition&) const = default;
};

// A ShareFetch or a ShareAcknowledge.
struct ShareRequest {
  static constexpr int32_t kOpeningEpoch = 0, kClosingEpoch = -1;
  struct Named {
    TopicIdPartition id;
    bool acknowledges = false;
    Status validity{};  // of the acknowledgements, which are ignored unless it is ok
    std::vector<Acknowledgement> acknowledgements{};
  };

  std::string group;
  std::string member;
  int32_t session_epoch = kOpeningEpoch;
  // Only a ShareFetch can open a session and change its partitions.
  bool is_fetch = false;
  std::vector<Named> partitions;
  std::vector<TopicIdPartition> forgotten;

  // Without room for records or bytes, the request acquires nothing.
  AcquireLimit limit;
  int64_t bytes_min = 0;
  int64_t bytes_max = 0;
  Duration wait_max;

  std::weak_ptr<const void> connection;  // the session ends when this expires
  Function<bool(std::string_view topic)> may_read;
};

struct ShareResponse {
  struct Part {
    TopicIdPartition id;
    std::string topic{};  // empty if the topic id is unknown
    Status fetched{};
    Status acknowledged{};
    // Whole batches, which may include records that are not acquired.
    SourceRecords records{};
    std::vector<AcquiredRange> acquired{};
  };

  Status status;  // of the session; after an error there are no partitions
  Duration lock_duration;
  std::vector<Part> partitions;  // sorted by id
};

using ShareResponded = Function<void(ShareResponse)>;

}  // namespace quokka
