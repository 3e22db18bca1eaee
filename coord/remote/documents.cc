#include "coord/remote/documents.h"

#include <algorithm>
#include <boost/json/value.hpp>

#include <fmt/core.h>

#include "coord/remote/layout.h"
#include "coord/znodes/json.h"

namespace quokka {
namespace {

using znodes::JsonReader;
using znodes::JsonValue;
using znodes::JsonWriter;

constexpr int64_t kFormatVersion = 1;
constexpr int64_t kPageSegmentsMax = 10'000;

JsonWriter begin_document() {
  JsonWriter out;
  out.open().field("version", kFormatVersion);
  return out;
}

template <class Document>
Result<Document> parse_document(std::string_view where, std::string_view text,
                                Document (*read)(JsonReader&, const JsonValue&)) {
  JsonReader in(where, text, "object");
  const int64_t version = in.integer(in.root(), "version", 1, INT32_MAX);
  if (in.ok() && version > kFormatVersion) {
    return Error{ErrorCode::UNSUPPORTED_VERSION,
                 fmt::format("{} has format version {}, but this release reads only version {}. "
                             "Upgrade Quokka",
                             where, version, kFormatVersion)};
  }
  Document document = read(in, in.root());
  if (!in.ok()) return Error{ErrorCode::CORRUPT_MESSAGE, in.error().message};
  return document;
}

Offset read_offset(JsonReader& in, const JsonValue& object, std::string_view key) {
  return Offset(in.integer(object, key, 0, INT64_MAX));
}

Uuid read_id(JsonReader& in, const JsonValue& object, std::string_view key) {
  const std::optional<Uuid> id = Uuid::parse(in.string(object, key));
  if (!id) in.fail(key, "is not a UUID");
  return id.value_or(Uuid());
}

RemoteName read_name(JsonReader& in, const JsonValue& object) {
  const std::optional<RemoteName> name = remote_layout::parse_name(in.string(object, "name"));
  if (!name) in.fail("name", "is not the name of an object");
  return name.value_or(RemoteName());
}

void write_configs(JsonWriter& out, std::string_view key,
                   const std::map<std::string, std::string>& configs) {
  out.open(key);
  for (const auto& [name, value] : configs) out.field(name, value);
  out.close();
}

std::map<std::string, std::string> read_configs(JsonReader& in, std::string_view key) {
  std::map<std::string, std::string> configs;
  for (const auto& [name, value] : in.fields(in.root(), key)) {
    const auto* text = value.if_string();
    if (text == nullptr) in.fail(key, "has a value that is not a string");
    if (text != nullptr) configs[std::string(name)] = std::string(*text);
  }
  return configs;
}

void write_segments(JsonWriter& out, const RemoteSegments& segments) {
  out.open_array("segments");
  for (const RemoteSegment& segment : segments) {
    out.open().field("name", remote_layout::name_text(segment.name));
    out.field("end_offset", segment.end.value).field("bytes", segment.bytes);
    out.field("max_timestamp", segment.max_timestamp).field("modified_ms", segment.modified_ms);
    out.field("aborted_transactions", segment.aborted_transactions);
    const SegmentChecksums& sums = segment.checksums;
    out.field("log_crc", sums.log).field("index_crc", sums.index);
    out.field("timeindex_crc", sums.time_index).field("txnindex_crc", sums.txn_index);
    if (segment.last_batch_crc) out.field("last_batch_crc", *segment.last_batch_crc);
    if (segment.stable_offset) out.field("stable_offset", segment.stable_offset->value);
    out.close();
  }
  out.close_array();
}

RemoteSegments read_segments(JsonReader& in, const JsonValue& root) {
  RemoteSegments segments;
  for (const JsonValue& entry : in.array(root, "segments")) {
    const auto crc = [&](std::string_view key) {
      return static_cast<uint32_t>(in.integer(entry, key, 0, UINT32_MAX));
    };
    RemoteSegment segment{
        read_name(in, entry),
        read_offset(in, entry, "end_offset"),
        in.integer(entry, "bytes", 0, INT32_MAX),
        in.integer(entry, "max_timestamp", -1, INT64_MAX),
        in.integer(entry, "modified_ms", 0, INT64_MAX),
        static_cast<int32_t>(in.integer(entry, "aborted_transactions", 0, INT32_MAX)),
        {crc("log_crc"), crc("index_crc"), crc("timeindex_crc"), crc("txnindex_crc")}};
    if (in.find(entry, "last_batch_crc") != nullptr) segment.last_batch_crc = crc("last_batch_crc");
    if (in.find(entry, "stable_offset") != nullptr)
      segment.stable_offset = Offset(in.integer(entry, "stable_offset", 0, segment.name.end.value));
    if (segment.end <= segment.name.base || segment.end > segment.name.end)
      in.fail("end_offset", "lies outside its segment");
    if (!segments.empty() && segment.name.base != segments.back().end)
      in.fail("segments", "has a gap or an overlap");
    if (!in.ok()) break;
    segments.push_back(segment);
  }
  return segments;
}

// Replicas delete local segments below `end`, so it must be exactly what the entries cover.
void check_manifest(JsonReader& in, const Manifest& manifest) {
  Offset end;
  const auto follow = [&](Offset base, Offset next) {
    if (end.value < 0 ? base > manifest.start : base != end)
      in.fail("segments", "has a gap or an overlap");
    if (next <= manifest.start) in.fail("start_offset", "lies above an entry");
    end = next;
  };
  for (const RemotePage& page : manifest.pages) follow(page.name.base, page.name.end);
  for (const RemoteSegment& segment : manifest.segments) follow(segment.name.base, segment.end);
  if (manifest.end != (manifest.empty() ? manifest.start : end))
    in.fail("end_offset", "is not the end of the last segment");
  const auto is_unordered = [](const RemoteEpoch& a, const RemoteEpoch& b) {
    return a.epoch >= b.epoch || a.start >= b.start;
  };
  if (std::ranges::adjacent_find(manifest.epochs, is_unordered) != manifest.epochs.end())
    in.fail("epochs", "does not ascend");
}

Manifest read_manifest_fields(JsonReader& in, const JsonValue& root) {
  Manifest manifest;
  manifest.sequence = in.integer(root, "sequence", 0, INT64_MAX - 1);
  manifest.leader_epoch = LeaderEpoch(in.int32(root, "leader_epoch"));
  manifest.start = read_offset(in, root, "start_offset");
  manifest.end = read_offset(in, root, "end_offset");
  for (const JsonValue& entry : in.array(root, "epochs")) {
    manifest.epochs.push_back(
        {LeaderEpoch(in.int32(entry, "epoch")), read_offset(in, entry, "start_offset")});
  }
  for (const JsonValue& entry : in.array(root, "pages")) {
    manifest.pages.push_back({read_name(in, entry),
                              in.integer(entry, "segments", 1, kPageSegmentsMax),
                              in.integer(entry, "bytes", 0, kPageSegmentsMax * INT32_MAX),
                              in.integer(entry, "max_timestamp", -1, INT64_MAX)});
  }
  manifest.segments = read_segments(in, root);
  for (const JsonValue& entry : in.array(root, "superseded")) {
    const RemoteName name = read_name(in, entry);
    manifest.superseded.push_back(
        {name, read_offset(in, entry, "start_offset"),
         Offset(in.integer(entry, "kept_from_offset", 0, INT64_MAX, name.end.value)),
         in.integer(entry, "since_ms", 0, INT64_MAX, 0)});
  }
  for (const JsonValue& entry : in.array(root, "unlisted"))
    manifest.unlisted.push_back(
        {read_name(in, entry), in.integer(entry, "since_ms", 0, INT64_MAX)});
  manifest.retention = {
      in.integer(root, "config_changed_ms", 0, INT64_MAX, 0),
      in.integer(root, "retention_ms", -1, INT64_MAX, -1),
      in.integer(root, "retention_bytes", -1, INT64_MAX, -1),
      static_cast<int32_t>(in.integer(root, "config_generation", 0, INT32_MAX / 4, 0))};
  manifest.copied_from = in.string(root, "copied_from", "");
  manifest.truncated_in.value =
      static_cast<int32_t>(in.integer(root, "truncated_in_epoch", -1, INT32_MAX, -1));
  check_manifest(in, manifest);
  return manifest;
}

StoreMarker read_marker_fields(JsonReader& in, const JsonValue& root) {
  return {read_id(in, root, "store_id"), in.string(root, "cluster_id")};
}

RemoteTopic read_topic_fields(JsonReader& in, const JsonValue& root) {
  return {in.string(root, "topic"),
          read_id(in, root, "topic_id"),
          static_cast<int32_t>(in.integer(root, "partitions", 1, 1'000'000)),
          static_cast<int32_t>(in.integer(root, "replication_factor", 1, INT16_MAX)),
          read_configs(in, "configs"),
          read_configs(in, "inherited_configs")};
}

}  // namespace

std::string encode_store_marker(const StoreMarker& marker) {
  JsonWriter out = begin_document();
  out.field("store_id", marker.store_id.str()).field("cluster_id", marker.cluster_id);
  return out.close().take();
}

Result<StoreMarker> parse_store_marker(std::string_view where, std::string_view text) {
  return parse_document(where, text, &read_marker_fields);
}

std::string encode_remote_topic(const RemoteTopic& topic) {
  JsonWriter out = begin_document();
  out.field("topic", topic.name).field("topic_id", topic.id.str());
  out.field("partitions", topic.partitions).field("replication_factor", topic.replication_factor);
  write_configs(out, "configs", topic.configs);
  write_configs(out, "inherited_configs", topic.inherited_configs);
  return out.close().take();
}

Result<RemoteTopic> parse_remote_topic(std::string_view where, std::string_view text) {
  return parse_document(where, text, &read_topic_fields);
}

std::string encode_manifest(const Manifest& manifest) {
  JsonWriter out = begin_document();
  out.field("sequence", manifest.sequence).field("leader_epoch", manifest.leader_epoch.value);
  out.field("start_offset", manifest.start.value).field("end_offset", manifest.end.value);
  out.open_array("epochs");
  for (const RemoteEpoch& entry : manifest.epochs)
    out.open().field("epoch", entry.epoch.value).field("start_offset", entry.start.value).close();
  out.close_array().open_array("pages");
  for (const RemotePage& page : manifest.pages) {
    out.open().field("name", remote_layout::name_text(page.name)).field("segments", page.segments);
    out.field("bytes", page.bytes).field("max_timestamp", page.max_timestamp).close();
  }
  write_segments(out.close_array(), manifest.segments);
  out.open_array("superseded");
  for (const SupersededManifest& entry : manifest.superseded) {
    out.open().field("name", remote_layout::name_text(entry.name));
    out.field("start_offset", entry.start.value);
    if (entry.kept_from != entry.name.end) out.field("kept_from_offset", entry.kept_from.value);
    if (entry.since_ms != 0) out.field("since_ms", entry.since_ms);
    out.close();
  }
  out.close_array();
  if (!manifest.unlisted.empty()) {
    out.open_array("unlisted");
    for (const UnlistedUpload& entry : manifest.unlisted) {
      out.open().field("name", remote_layout::name_text(entry.name));
      out.field("since_ms", entry.since_ms).close();
    }
    out.close_array();
  }
  if (!manifest.copied_from.empty()) out.field("copied_from", manifest.copied_from);
  if (manifest.truncated_in.value >= 0)
    out.field("truncated_in_epoch", manifest.truncated_in.value);
  if (const RetentionRecord& retention = manifest.retention; retention != RetentionRecord()) {
    out.field("config_changed_ms", retention.changed_ms);
    out.field("retention_ms", std::max<int64_t>(-1, retention.ms));
    out.field("retention_bytes", std::max<int64_t>(-1, retention.bytes));
    if (retention.generation > 0) out.field("config_generation", retention.generation);
  }
  return out.close().take();
}

Result<Manifest> parse_manifest(std::string_view where, std::string_view text) {
  return parse_document(where, text, &read_manifest_fields);
}

std::string encode_manifest_page(const RemoteSegments& segments) {
  JsonWriter out = begin_document();
  write_segments(out, segments);
  return out.close().take();
}

Result<RemoteSegments> parse_manifest_page(std::string_view where, std::string_view text) {
  return parse_document(where, text, &read_segments);
}

}  // namespace quokka
