#include "broker/log/replica_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "protocol/base/crc32c.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr int32_t kReplicaRecordsVersion = 1;
constexpr ptrdiff_t kPromotedMirrorsMax = 200'000;

// Takes the fields off one line, and remembers whether all of them were valid.
struct RecordFields {
  std::string_view word() {
    const std::string_view first = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(rest.size(), first.size() + 1));
    return first;
  }
  template <class Value>
  Value checked(std::optional<Value> value) {
    is_valid = is_valid && value;
    return value.value_or(Value());
  }
  int32_t int32() { return checked(number_in<int32_t>(word())); }
  int64_t int64() { return checked(number_in<int64_t>(word())); }
  Uuid uuid() { return checked(Uuid::parse(word())); }

  std::string_view rest;
  bool is_valid = true;
};

bool decode_record_line(std::string_view line, ReplicaRecords& records) {
  RecordFields in{line};
  DirectoryHeader& header = records.header;
  const std::string_view kind = in.word();
  if (kind == "replica") {
    const ReplicaKey key{{std::string(in.word()), PartitionIndex(in.int32())}, in.uuid()};
    records.replicas[key] = {static_cast<LogIntegrity>(in.int32()), Offset(in.int64()),
                             Offset(in.int64())};
    if (!in.rest.empty()) records.replicas[key].ack_epoch = LeaderEpoch(in.int32());
  } else if (kind == "promoted") {
    header.promoted_mirrors.push_back(in.uuid());
  } else if (kind == "mirror") {
    const TopicId topic = in.uuid();
    header.mirrors[topic] = {in.int32(), in.int32() != 0, std::string(in.word())};
  } else if (kind == "stamp") {
    header.stamp = {in.int64(), in.int32(), ControllerEpoch(in.int32()), in.int64()};
    header.stamp.owner = BrokerId(in.int32());
    header.stamp.term = {in.int64(), in.int64()};
    while (!in.rest.empty()) header.stamp.peers.emplace(in.int32());
  } else if (kind == "foreign") {
    header.stamp.foreign_count = in.int64();
  } else if (kind == "start") {
    header.start_count = in.int32();
  } else if (kind == "damaged") {
    header.was_damaged = true;
  } else {
    return false;
  }
  return in.is_valid && in.rest.empty();
}

std::string checksum_line(std::string_view text) {
  return fmt::format("crc {}\n", crc32c(bytes_of(text)));
}

}  // namespace

void add_promoted_mirrors(std::vector<Uuid>& promoted, const std::vector<Uuid>& ids) {
  std::set<Uuid> known(promoted.begin(), promoted.end());
  for (const Uuid& id : ids)
    if (known.insert(id).second) promoted.push_back(id);
  if (std::ssize(promoted) > kPromotedMirrorsMax)
    promoted.erase(promoted.begin(), promoted.end() - kPromotedMirrorsMax);
}

std::string encode_replica_records(const ReplicaRecords& records) {
  const DirectoryHeader& header = records.header;
  const MetadataStamp& stamp = header.stamp;
  std::string text =
      fmt::format("version {}\nstart {}\nstamp {} {} {} {} {} {} {}", kReplicaRecordsVersion,
                  header.start_count, stamp.count, stamp.generation, stamp.controller_epoch.value,
                  stamp.producer_id_max, stamp.owner.value, stamp.term.term, stamp.term.count);
  for (const BrokerId peer : stamp.peers) text += fmt::format(" {}", peer.value);
  if (stamp.foreign_count > 0) text += fmt::format("\nforeign {}", stamp.foreign_count);
  text += header.was_damaged ? "\ndamaged\n" : "\n";
  for (const Uuid& id : header.promoted_mirrors) text += "promoted " + id.str() + "\n";
  for (const auto& [topic, mirror] : header.mirrors)
    text += fmt::format("mirror {} {} {:d} {}\n", topic.str(), mirror.generation, mirror.is_listed,
                        mirror.link);
  for (const auto& [key, record] : records.replicas) {
    text +=
        fmt::format("replica {} {} {} {} {} {}", key.partition.topic, key.partition.partition.value,
                    key.topic_id.str(), static_cast<int>(record.integrity), record.purged_end.value,
                    record.closed_end.value);
    text += record.ack_epoch.value < 0 ? "\n" : fmt::format(" {}\n", record.ack_epoch.value);
  }
  return text + checksum_line(text);
}

Result<ReplicaRecords> decode_replica_records(std::string_view text) {
  std::string_view lines = text.substr(0, text.rfind("crc "));
  const bool is_whole = text.substr(lines.size()) == checksum_line(lines);
  RecordFields first{next_line(lines).value_or("")};
  const int32_t version = first.word() == "version" ? first.int32() : 0;
  // Every later format must keep the first line and the checksum line.
  if (is_whole && version > kReplicaRecordsVersion)
    return Error{ErrorCode::UNSUPPORTED_VERSION, fmt::format("it has format version {}", version)};
  if (!is_whole || version != kReplicaRecordsVersion)
    return Error{ErrorCode::CORRUPT_MESSAGE, "its checksum or its first line is wrong"};
  ReplicaRecords records;
  while (const auto line = next_line(lines))
    if (!decode_record_line(*line, records))
      return Error{ErrorCode::CORRUPT_MESSAGE, fmt::format("the line '{}' is invalid", *line)};
  return records;
}

}  // namespace quokka
