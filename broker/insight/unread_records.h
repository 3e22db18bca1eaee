// Measures the unread records after given offsets: it finds the start and end offsets of the
// partitions, and the age of the first unread record. It uses the Kafka protocol, so it also works
// with Apache Kafka brokers. If a leader reports no end offset, it falls back on the replicas and
// then on the last known figures.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/insight/lag_memory.h"
#include "broker/peers/broker_client.h"
#include "broker/request/gathering.h"
#include "protocol/base/function.h"

namespace quokka {

// Finds out how many records of each given partition a group has not read, and how old they are.
// Each object does this once and keeps itself alive until it has called `done`. It is used on the
// thread of its loop only.
class UnreadRecords : public std::enable_shared_from_this<UnreadRecords> {
 public:
  // The age is looked up for at most this many partitions, and stays unknown for the others.
  static constexpr size_t kRecordsReadMax = 2000;

  // All ports must outlive the lookup.
  struct Ports {
    Loop& loop;
    BrokerClient& client;
    // A Fetch can be throttled or wait for a disk, and an OffsetFetch waits for the replication of
    // pending commits. On `client` they would delay other requests, and a healthy broker would look
    // silent.
    BrokerClient& fetch_client;
    BrokerClient& offset_fetch_client;
    BrokerClient& share_offset_client;  // DescribeShareGroupOffsets waits for share coordinators
    const ViewHolder& view;
    LagMemory& memory;
  };
  // `done` gets the positions sorted by partition, without those of deleted partitions. `patience`
  // is the timeout of each request. The `silent` brokers have just failed to respond, and are not
  // asked.
  using Done = Function<void(std::vector<ReadPosition>)>;
  static void look(Ports ports, std::vector<ReadPosition> positions, Duration patience,
                   std::set<BrokerId> silent, Done done);

  UnreadRecords(Ports ports, std::vector<ReadPosition> positions, Duration patience,
                std::set<BrokerId> silent, Done done)
      : ports_(ports),
        view_(ports.view.get()),
        patience_(patience),
        positions_(std::move(positions)),
        silent_(std::move(silent)),
        done_(std::move(done)) {}

 private:
  // The indexes of positions, in ascending order, by the broker to ask.
  using ByBroker = std::map<BrokerId, std::vector<size_t>>;

  void ask_leaders();
  void ask_replicas();
  // `replica_id` is that of ListOffsets. `next` runs when all brokers have responded or timed out.
  void ask_bounds(const ByBroker& wanted, BrokerId replica_id, void (UnreadRecords::*next)());
  void ask_offsets(BrokerId broker, const std::vector<size_t>& positions, BrokerId replica_id,
                   int64_t timestamp, Gathering& gathering);
  void find_ages();
  void read_record(size_t position, Offset offset, int tries,
                   const std::shared_ptr<Gathering>& gathering);
  void finish();

  const Ports ports_;
  const ClusterViewPtr view_;
  const Duration patience_;
  std::vector<ReadPosition> positions_;
  std::set<BrokerId> silent_;
  std::set<std::string> denied_topics_;
  Done done_;
};

}  // namespace quokka
