// Measures the unread records after given offsets: it finds the start and end offsets of the
// partitions, and the age of the first unread record. It queries the leaders over the Kafka
// protocol, so it also works with Apache Kafka brokers.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/peers/broker_link.h"
#include "broker/request/gathering.h"
#include "protocol/base/function.h"

namespace quokka {

// The position of a group in one partition.
struct ReadPosition {
  std::string group;
  TopicPartition partition;
  // The offset of the first unread record. -1 if none is committed, so that all records are unread.
  Offset committed{-1};
  std::optional<Offset> start, end;  // the log's offsets; nullopt if the leader reported none
  // The age of the first unread record. 0 if there is none, and nullopt if it is unknown.
  std::optional<double> seconds;
};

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
    BrokerLinks& links;
    const ViewHolder& view;
  };
  // `done` gets the positions sorted by partition, without those of deleted partitions. Leaders
  // that do not respond within `patience` are left out.
  using Done = Function<void(std::vector<ReadPosition>)>;
  static void look(Ports ports, std::vector<ReadPosition> positions, Duration patience, Done done);

  UnreadRecords(Ports ports, std::vector<ReadPosition> positions, Duration patience, Done done)
      : ports_(ports),
        patience_(patience),
        positions_(std::move(positions)),
        done_(std::move(done)) {}

 private:
  void find_bounds();
  // Fills in the field `bound` of the given positions, whose partitions are led by `leader`.
  void ask_offsets(BrokerId leader, const std::vector<size_t>& positions, int64_t timestamp,
                   std::optional<Offset> ReadPosition::*bound, Gathering& gathering);
  void find_ages();
  void read_record(size_t position, Offset offset, int tries,
                   const std::shared_ptr<Gathering>& gathering);
  BrokerId leader_of(const TopicPartition& partition) const;

  const Ports ports_;
  const Duration patience_;
  std::vector<ReadPosition> positions_;
  Done done_;
};

}  // namespace quokka
