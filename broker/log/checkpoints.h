// The small text files of a log directory, in Kafka's format. Pure: bytes in, bytes out.
//   offset checkpoint  := "0\n" count "\n" (topic " " partition " " offset "\n")*        an empty file has no entries
//   meta.properties    := Java properties: version=0 broker.id cluster.id [directory.id]
//   partition.metadata := "version: 0\ntopic_id: " uuid ["\ntopic_created: " czxid]        Kafka ignores the last line
//   .kafka_cleanshutdown := {"version":0,"brokerEpoch":-1}
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/base/uuid.h"

namespace quokka {

using OffsetCheckpoint = std::map<TopicPartition, Offset>;

std::string encode_offset_checkpoint(const OffsetCheckpoint& offsets);
// Whether a text that encode_offset_checkpoint() made has an offset of this partition. A binary search.
bool has_offset_of(std::string_view encoded, const TopicPartition& partition);
// CORRUPT_MESSAGE and the line for anything else.
Result<OffsetCheckpoint> decode_offset_checkpoint(std::string_view text);

struct MetaProperties {
  int32_t version = 0;
  std::optional<BrokerId> broker_id;
  std::optional<std::string> cluster_id;
  std::optional<std::string> directory_id;  // kept if present
};

std::string encode_meta_properties(const MetaProperties& properties, WallTime now);
Result<MetaProperties> decode_meta_properties(std::string_view text);

// The topic that a log belongs to. A topic's id may get lost in ZooKeeper and be replaced; the transaction that created its znode stays the same
// until the topic is deleted, and a topic created later under the same name has another.
struct PartitionMetadata {
  PartitionMetadata(TopicId id, int64_t created = -1) : topic_id(id), topic_created(created) {}

  TopicId topic_id;
  int64_t topic_created;  // czxid of /brokers/topics/<topic>; -1 unknown: written by Kafka, or under a controller that does not tell it

  bool operator==(const PartitionMetadata&) const = default;
};

std::string encode_partition_metadata(const PartitionMetadata& metadata);
Result<PartitionMetadata> decode_partition_metadata(std::string_view text);

inline constexpr char kCleanShutdownMark[] = ".kafka_cleanshutdown";

}  // namespace quokka
