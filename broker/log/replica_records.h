// The content of quokka-replicas: the facts about a log directory and its replicas that Kafka's
// files have no place for. PURE.
//
//   file     := "version 1\n" start stamp [foreign] ["damaged\n"] promoted* mirror* replica*
//               "crc " crc32c "\n"
//   start    := "start " start_count "\n"
//   stamp    := "stamp " count generation controller_epoch producer_id_max owner term term_count
//               peer* "\n"
//   foreign  := "foreign " foreign_count "\n"
//   promoted := "promoted " mirror_id "\n"
//   mirror   := "mirror " topic_id generation is_listed link "\n"
//   replica  := "replica " topic partition topic_id integrity purged_end closed_end
//               [ack_epoch] "\n"
//
// Blanks separate the fields, and numbers are decimal. The CRC covers all lines before its own.
// `quokka recover-metadata` has its own parser for the mirror lines.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/log_integrity.h"
#include "protocol/base/metadata_stamp.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace quokka {

struct ReplicaKey {
  TopicPartition partition;
  TopicId topic_id;  // zero if it is not known

  auto operator<=>(const ReplicaKey&) const = default;
};

// It stands for the latest epoch of a log whose record was damaged.
inline constexpr LeaderEpoch kAnyAckEpoch{INT32_MAX};

struct ReplicaRecord {
  LogIntegrity integrity = LogIntegrity::unverified;  // Only a clean shutdown stores `intact`.
  Offset purged_end{0};                               // see PurgedRecords
  Offset closed_end{-1};    // the log end offset at a clean shutdown, or -1 while the broker runs
  LeaderEpoch ack_epoch{};  // see UnreplicatedAcks

  bool operator==(const ReplicaRecord&) const = default;
};

// A topic of the cluster that is a mirror, or was one when ZooKeeper lost its link.
struct MirrorRecord {
  int32_t generation = 0;  // the last MetadataStamp::generation in which a link listed the topic
  bool is_listed = true;   // at the latest reading of the links
  std::string link;

  bool operator==(const MirrorRecord&) const = default;
};

struct DirectoryHeader {
  int32_t start_count = -1;  // ZooKeeper's count of the broker's starts, at the last clean shutdown
  MetadataStamp stamp;
  // An earlier file was damaged, and the logs have not been given cautious records yet.
  bool was_damaged = false;
  // Oldest first. A backup of ZooKeeper may have these topics as mirrors, which would reject writes
  // and follow the deletions of their old source.
  std::vector<Uuid> promoted_mirrors;
  std::map<TopicId, MirrorRecord> mirrors;

  bool operator==(const DirectoryHeader&) const = default;
};

struct ReplicaRecords {
  DirectoryHeader header;
  std::map<ReplicaKey, ReplicaRecord> replicas;  // without default records
};

// Appends the ids that `promoted` lacks, and drops the oldest ones beyond a limit.
void add_promoted_mirrors(std::vector<Uuid>& promoted, const std::vector<Uuid>& ids);

std::string encode_replica_records(const ReplicaRecords& records);
// Errors: UNSUPPORTED_VERSION for a newer format, and CORRUPT_MESSAGE.
Result<ReplicaRecords> decode_replica_records(std::string_view text);

}  // namespace quokka
