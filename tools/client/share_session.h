// The client's side of a share session with one broker (KIP-932).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "protocol/base/uuid.h"
#include "protocol/messages/share_acknowledge.h"
#include "protocol/messages/share_fetch.h"

namespace quokka::share_client {

struct PartitionId {
  TopicId topic;
  PartitionIndex index;

  auto operator<=>(const PartitionId&) const = default;
};

// The values are those on the wire. A gap is an acquired offset without a record.
enum class Acknowledgement : int8_t { gap = 0, accept = 1, release = 2, reject = 3 };

// The defaults are those of Kafka's Java client.
struct FetchLimits {
  Duration wait = Duration::millis(500);  // fetch.max.wait.ms
  int32_t bytes_min = 1;                  // fetch.min.bytes
  int32_t bytes_max = 50 << 20;           // fetch.max.bytes
  int32_t records_max = 500;              // max.poll.records
  bool is_record_limit = false;           // share.acquire.mode=record_limit; needs version 2
};

// Counts the session's epoch, remembers its partitions, and collects acknowledgements until a
// request carries them. It performs nothing: its owner sends one request at a time, on one thread.
// A request borrows from the session, so encode it at once.
class Session {
 public:
  Session(std::string group, std::string member_id)
      : group_(std::move(group)), member_id_(std::move(member_id)) {}

  // Queues an acknowledgement of the offsets from `first` to `last`, both included. Each offset
  // may be acknowledged once, in any order. A session that is not open has no records and ignores
  // the call.
  void acknowledge(const PartitionId& partition, Offset first, Offset last, Acknowledgement type);
  // Opens or continues the session, with all queued acknowledgements.
  ShareFetchRequest fetch(const std::set<PartitionId>& partitions, const FetchLimits& limits);
  // Closes the session, with all queued acknowledgements. The broker releases the other records.
  ShareAcknowledgeRequest close();
  // Call this if a request failed as a whole. The next fetch opens a new session, which cannot
  // acknowledge the records of this one.
  void reset();

  bool is_open() const { return next_epoch_ > 0; }
  bool has_acknowledgements() const { return !queued_.empty(); }

 private:
  struct Range {
    Offset first, last;
    Acknowledgement type;
  };
  // The storage of a request's topics. Both APIs have the same fields in different types.
  template <class Topic, class Partition>
  struct Topics {
    std::vector<Topic> topics;
    std::vector<Partition> partitions;
    std::vector<typename Partition::AcknowledgementBatch> batches;
  };
  using FetchTopic = ShareFetchRequest::FetchTopic;
  using AcknowledgeTopic = ShareAcknowledgeRequest::AcknowledgeTopic;

  template <class Topic, class Partition>
  Array<Topic> take_queued(Topics<Topic, Partition>& into);
  Array<ShareFetchRequest::ForgottenTopic> forget_all_but(const std::set<PartitionId>& partitions);

  const std::string group_, member_id_;
  int32_t next_epoch_ = 0;
  std::set<PartitionId> partitions_;
  std::map<PartitionId, std::vector<Range>> queued_;

  // The last request borrows these.
  Topics<FetchTopic, FetchTopic::FetchPartition> fetched_;
  Topics<AcknowledgeTopic, AcknowledgeTopic::AcknowledgePartition> closed_;
  std::vector<ShareFetchRequest::ForgottenTopic> forgotten_topics_;
  std::vector<PartitionIndex> forgotten_indexes_;
};

}  // namespace quokka::share_client
