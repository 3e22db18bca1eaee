// A store with one topic for the tests of quokka remote.
#pragma once

#include <gtest/gtest.h>

#include "coord/remote/layout.h"
#include "coord/remote/segment_scan.h"
#include "protocol/base/crc32c.h"
#include "protocol/objects/testing/memory_store.h"
#include "protocol/records/batch_builder.h"

namespace quokka {

// Partition 0 of the topic has the offsets 0 to 3 in one segment each. A page lists the first two.
// Partition 1 has no objects.
struct SampleStore {
  static constexpr int64_t kTimestamp = 1'000'000;

  SampleStore() {
    put(remote_layout::kMarkerKey, encode_store_marker({Uuid{1, 1}, "old"}));
    put_topic(topic);
    manifest.leader_epoch = LeaderEpoch(7);
    manifest.epochs = {{LeaderEpoch(7), Offset(0)}};
    append(batch());
    append(batch());
    const RemoteName name{Offset(0), Offset(2), LeaderEpoch(7), 1};
    manifest.pages.push_back({name, 2, manifest.bytes(), kTimestamp});
    put(remote_layout::object_key(folder, name, remote_layout::kPage),
        encode_manifest_page(std::exchange(manifest.segments, {})));
    append(batch());
    append(batch());
  }

  void put(const std::string& key, const std::string& content) {
    EXPECT_TRUE(store.put(key, body_of(bytes_of(content))).ok());
  }
  void put_topic(const RemoteTopic& each) {
    put(remote_layout::topic_key(each.name, each.id), encode_remote_topic(each));
  }
  void remove(const std::string& key) { EXPECT_TRUE(store.remove({&key, 1}).ok()); }
  void commit() {
    ++manifest.sequence;
    put(remote_layout::manifest_key(folder), encode_manifest(manifest));
  }
  static RemoteName name_at(int64_t offset) {
    return {Offset(offset), Offset(offset + 1), LeaderEpoch(7), 1};
  }
  std::string key_at(int64_t offset, std::string_view suffix = remote_layout::kLog) const {
    return remote_layout::object_key(folder, name_at(offset), suffix);
  }

  // Returns a batch for the next offset.
  std::string batch(size_t value_bytes = 10) const {
    BatchBuilder builder({.base_offset = manifest.end, .leader_epoch = LeaderEpoch(7)});
    builder.add(kTimestamp, std::nullopt, bytes_of(std::string(value_bytes, 'v')));
    return std::string(text_of(builder.build()));
  }
  // Writes the objects of a segment, but no manifest.
  RemoteSegment upload(const RemoteName& name, const std::string& log,
                       const std::vector<AbortedEntry>& aborted = {}) {
    SegmentDescriber describer(name);
    for (BatchCursor cursor(bytes_of(log)); const auto each = cursor.next();)
      describer.add(*each, std::ssize(each->bytes()));
    const SegmentContent content = describer.finish(crc32c(bytes_of(log)));
    RemoteSegment segment = content.scanned.segment;
    segment.bytes = std::ssize(log);
    segment.modified_ms = 1;
    segment.aborted_transactions = static_cast<int32_t>(aborted.size());
    segment.checksums.txn_index = crc32c(bytes_of(encode_txn_index(aborted)));
    const auto key = [&](std::string_view suffix) {
      return remote_layout::object_key(folder, name, suffix);
    };
    put(key(remote_layout::kLog), log);
    put(key(remote_layout::kIndex), content.index);
    put(key(remote_layout::kTimeIndex), content.time_index);
    if (!aborted.empty()) put(key(remote_layout::kTxnIndex), encode_txn_index(aborted));
    return segment;
  }
  void append(const std::string& log) {
    const Offset offset = std::exchange(manifest.end, manifest.end.next());
    manifest.segments.push_back(
        upload(name_at(offset.value), log, {{ProducerId(1), offset, manifest.end, offset}}));
    commit();
  }
  // Deletes the page and its segments as retention does, and uploads another segment.
  void expire_and_upload() {
    const RemoteName page = manifest.pages.front().name;
    manifest.pages.clear();
    manifest.start = manifest.epochs.front().start = page.end;
    commit();
    remove(key_at(0));
    remove(key_at(1));
    remove(remote_layout::object_key(folder, page, remote_layout::kPage));
    append(batch());
  }
  // Runs `action` before the store's call with that number, counted from 0.
  void before_call(int number, const std::function<void()>& action) {
    store.set_fault([number, action](std::string_view, const std::string&) mutable {
      if (number-- == 0) action();
      return MemoryObjectStore::Fault::none;
    });
  }

  MemoryObjectStore store;
  RemoteTopic topic{
      "t", Uuid{2, 2}, 2, 3, {{"remote.storage.enable", "true"}}, {{"retention.ms", "5000"}}};
  const std::string folder = remote_layout::partition_folder({"t", PartitionIndex(0)}, topic.id);
  Manifest manifest;
};

}  // namespace quokka
