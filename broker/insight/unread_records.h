// Finds out how much is left to read behind given offsets: where the partitions begin and end, and
// how old the first unread record is. The leaders are asked over Kafka's protocol, so that brokers
// of Apache Kafka answer too.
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

// How far a group has read a partition.
struct ReadPosition {
  std::string group;
  TopicPartition partition;
  Offset committed{
      -1};  // the first record that is not read; -1: none is committed, so all are unread
  std::optional<Offset> start, end;  // of the log; nullopt: the leader did not tell
  std::optional<double>
      seconds;  // age of the first unread record; 0 if there is none; nullopt: not known
};

// Finds out how many records of each given partition a group has not read, and how old they are.
// Each object does this once and keeps itself alive until it has called `done`. It is used on the
// thread of its loop only.
class UnreadRecords : public std::enable_shared_from_this<UnreadRecords> {
 public:
  static constexpr size_t kRecordsReadMax =
      2000;  // partitions for which the age is looked up; that of others is not known

  // All outlive the look. Leaders that do not answer within `patience` are left out.
  struct Ports {
    Loop& loop;
    BrokerLinks& links;
    const ViewHolder& view;
  };
  // `done` gets the positions by partition, without those of partitions that were deleted.
  using Done = Function<void(std::vector<ReadPosition>)>;
  static void look(Ports ports, std::vector<ReadPosition> positions, Duration patience, Done done);

  UnreadRecords(Ports ports, std::vector<ReadPosition> positions, Duration patience, Done done)
      : ports_(ports),
        patience_(patience),
        positions_(std::move(positions)),
        done_(std::move(done)) {}

 private:
  void find_bounds();
  // Fills in `bound` of the positions whose partitions the broker leads.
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
