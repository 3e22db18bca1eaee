#include "coord/remote/documents.h"

#include <gtest/gtest.h>

#include <random>

#include "coord/remote/layout.h"

namespace quokka {
namespace {

// Documents of format version 1. Every later release must read them.
constexpr std::string_view kStoredManifest =
    R"({"version":1,"sequence":9,"leader_epoch":4,"start_offset":5,"end_offset":25,)"
    R"("epochs":[{"epoch":1,"start_offset":5},{"epoch":3,"start_offset":12}],)"
    R"("pages":[{"name":"00000000000000000000-00000000000000000020-3-00000000000000ab",)"
    R"("segments":2,"bytes":700,"max_timestamp":1000}],)"
    R"("segments":[{"name":"00000000000000000020-00000000000000000030-3-ffffffffffffffff",)"
    R"("end_offset":25,"bytes":300,"max_timestamp":-1,"modified_ms":2000,"aborted_transactions":1,)"
    R"("log_crc":4294967295,"index_crc":2,"timeindex_crc":3,"txnindex_crc":4}],)"
    R"("superseded":[{"name":"00000000000000000000-00000000000000000030-4-0000000000000001",)"
    R"("start_offset":5}]})";
constexpr std::string_view kStoredMarker =
    R"({"version":1,"store_id":"AAAAAAAAAAEAAAAAAAAAAg","cluster_id":"c"})";
constexpr std::string_view kStoredTopic =
    R"({"version":1,"topic":"t","topic_id":"AAAAAAAAAAEAAAAAAAAAAg","partitions":6,)"
    R"("replication_factor":3,"configs":{"a":"b"},"inherited_configs":{"retention.ms":"-1"}})";

Result<Manifest> parse_changed(std::string_view from, std::string_view to) {
  std::string text(kStoredManifest);
  return parse_manifest("m", text.replace(text.find(from), from.size(), to));
}

TEST(RemoteDocuments, Version1IsReadAndWrittenUnchanged) {
  const Manifest manifest = *parse_manifest("m", kStoredManifest);
  EXPECT_EQ(manifest.bytes(), 1000);
  EXPECT_EQ(manifest.segment_count(), 3);
  EXPECT_EQ(encode_manifest(manifest), kStoredManifest);
  EXPECT_EQ(encode_store_marker(*parse_store_marker("m", kStoredMarker)), kStoredMarker);
  EXPECT_EQ(encode_remote_topic(*parse_remote_topic("m", kStoredTopic)), kStoredTopic);
  EXPECT_EQ(
      remote_layout::object_key(remote_layout::partition_folder({"t", PartitionIndex(2)}, {1, 2}),
                                manifest.pages[0].name, remote_layout::kPage),
      "topics/t/AAAAAAAAAAEAAAAAAAAAAg/2/segments/"
      "00000000000000000000-00000000000000000020-3-00000000000000ab.page.json");
}

TEST(RemoteDocuments, TheOptionalFieldsSurviveARoundTrip) {
  Manifest manifest = *parse_manifest("m", kStoredManifest);
  manifest.segments[0].last_batch_crc = 0;
  manifest.segments[0].stable_offset = manifest.segments[0].name.base;
  manifest.superseded[0].kept_from = Offset(7);
  manifest.superseded[0].since_ms = 8;
  manifest.unlisted = {{manifest.pages[0].name, 9}};
  manifest.retention = {10, 11, -1};
  EXPECT_EQ(*parse_manifest("m", encode_manifest(manifest)), manifest);
}

TEST(RemoteDocuments, ALaterVersionAndContradictionsAreRejected) {
  EXPECT_EQ(parse_changed(R"("version":1)", R"("version":2)").code(),
            ErrorCode::UNSUPPORTED_VERSION);
  for (const auto& [from, to] : {std::pair(R"("end_offset":25)", R"("end_offset":26)"),
                                 {R"("start_offset":5)", R"("start_offset":20)"},
                                 {R"("epoch":3)", R"("epoch":1)"},
                                 {R"("bytes":300)", R"("bytes":-1)"},
                                 {"20-3-", "21-3-"},
                                 {"20-3-", "19-3-"}})
    EXPECT_EQ(parse_changed(from, to).code(), ErrorCode::CORRUPT_MESSAGE) << to;
}

TEST(RemoteDocuments, ADamagedManifestIsRejectedOrConsistent) {
  std::mt19937 random(1);
  for (int i = 0; i < 2000; ++i) {
    std::string text(kStoredManifest);
    const size_t position = random() % text.size();
    text[position] = text[random() % text.size()];
    const Result<Manifest> manifest = parse_manifest("m", text);
    EXPECT_TRUE(!manifest || *parse_manifest("m", encode_manifest(*manifest)) == *manifest);
  }
}

TEST(RemoteLayout, ForeignObjectsHaveNoName) {
  for (const char* key : {"", "notes.txt", "a/", "00000000000000000000.log", "0-1-0-0.log"})
    EXPECT_FALSE(remote_layout::parse_name(key)) << key;
}

}  // namespace
}  // namespace quokka
