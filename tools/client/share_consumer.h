// The share consumer of the tools (KIP-932).
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "protocol/base/properties.h"
#include "protocol/client/blocking_client.h"
#include "tools/client/acquired_records.h"
#include "tools/client/share_member.h"
#include "tools/client/share_session.h"

namespace quokka::share_client {

struct ConsumerConfig {
  std::string group, topic;
  FetchLimits limits;
  bool check_crcs = true;
  bool allow_auto_create_topics = true;

  // Reads the client configs of Kafka's share consumer. Fails with INVALID_CONFIG.
  static Result<ConsumerConfig> of(std::string group, std::string topic,
                                   const Properties& properties);
};

// Identifies a record that the consumer holds.
struct Delivery {
  BrokerId leader;
  PartitionId partition;
  Offset offset;
  int16_t count = 0;  // 1 for the first delivery
};

// Joins a share group, and keeps one fetch in flight at each leader of its partitions. It retries
// after a failover. A tool owns it and uses it on one thread, and the client must outlive it. It
// does not renew locks: if one expires, the consumer warns, and the record is delivered again.
class Consumer {
 public:
  // Returns false to end the poll. The response's other records stay locked until close().
  using OnRecord = std::function<bool(const Delivery&, const FetchedRecord&)>;

  Consumer(BlockingClient& client, ConsumerConfig config,
           std::function<void(const std::string&)> warn);

  // Sends the queued acknowledgements with the next fetches, and passes on the records that arrive
  // within `wait`. An error is final. All fetches in flight together acquire at most `wanted`
  // records, because a record that is released unseen has still used up one of its deliveries.
  Status poll(Duration wait, const OnRecord& on_record,
              std::optional<int64_t> wanted = std::nullopt);
  // Queues an acknowledgement. Call it before the next poll().
  void acknowledge(const Delivery& delivery, Acknowledgement type);
  // Sends a heartbeat if one is due. Call it during a long pause between polls.
  void keep_alive();
  // Sends the queued acknowledgements, releases all other records, and leaves the group. Fails if
  // a broker did not confirm one of these last acknowledgements.
  Status close();

  // The error of the last heartbeat, if it failed.
  const Status& reached() const { return reached_; }

 private:
  struct Leader {
    Session session;
    std::set<PartitionId> partitions = {};
    bool is_fetching = false;            // until the response is handled
    bool sent_acknowledgements = false;  // in the last fetch
    MonoTime retry_at = {};
    int32_t requested = 0;    // the maximum number of records of the last fetch
    uint64_t last_fetch = 0;  // the value of fetches_ at that time
  };
  using Fetched = Result<Answer<ShareFetchResponse>>;
  using Responses = std::deque<std::pair<BrokerId, Fetched>>;

  Status heartbeat();
  Status find_leaders();
  Status start_fetches(std::optional<int64_t> wanted);
  Status start_fetch(BrokerId id, Leader& leader, std::optional<int64_t> quota);
  // Returns the first acknowledgement that failed, and resets the session if the fetch failed.
  Status end_fetch(Leader& leader, const Fetched& fetched);
  Status deliver(BrokerId id, const Fetched& fetched, const OnRecord& on_record, bool& is_stopped);
  Status close_session(BrokerId id, Leader& leader);
  // Returns `status` if it is final, and otherwise warns.
  Status unless_retriable(const Status& status);
  std::string name_of(PartitionIndex index) const;

  BlockingClient& client_;
  const ConsumerConfig config_;
  const std::function<void(const std::string&)> warn_;
  Member member_;
  MonoTime heartbeat_due_{}, metadata_due_{};
  Status reached_;
  std::map<BrokerId, Leader> leaders_;
  uint64_t fetches_ = 0;
  // Fetches in flight share the queue, because they may outlive the consumer.
  const std::shared_ptr<Responses> responses_ = std::make_shared<Responses>();
  std::set<std::string> warnings_;  // since the last records arrived
  DecompressionScratch scratch_;
};

}  // namespace quokka::share_client
