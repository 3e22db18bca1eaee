// For tests: a broker with tiered replicas, on a disk and an object store in memory.
#pragma once

#include <gtest/gtest.h>

#include "broker/disk/cold_read_pool.h"
#include "broker/fetch/fetch_reader.h"
#include "broker/quota/replication_throttle.h"
#include "broker/remote/remote_timestamps.h"
#include "broker/replica/testing/partition_for_test.h"
#include "coord/remote/layout.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/objects/testing/memory_store.h"

namespace quokka::testing {

inline const StoreMarker kStoreMarker{{3, 4}, "cluster"};
inline const auto kBatchBytes = static_cast<int32_t>(batch_of({}).size());

// A topic that keeps all records, but no uploaded segment on the local disk.
inline LogConfig tiered_config(int batches_per_segment) {
  LogConfig config;
  config.remote_storage_enable = true;
  config.segment_bytes = batches_per_segment * kBatchBytes;
  config.retention_ms = -1;
  config.local_retention_bytes = 0;
  return config;
}

struct KeptFetch final : FetchRequester {
  bool may_read(std::string_view /*topic*/) const override { return true; }
  bool reserve_memory(size_t /*partitions*/) override { return true; }
  void on_fetched(const FetchResult& result) override {
    for (FetchedPartition& partition : result.partitions)
      reads.push_back(std::move(partition.read));
  }
  void on_failed(ErrorCode /*error*/) override { ADD_FAILURE(); }

  std::vector<PartitionRead> reads;  // empty until the fetch completes
};

inline Bytes bytes_in(const PartitionRead& read) {
  return {read.records.buffer.get(), static_cast<size_t>(read.records.bytes())};
}

// Stands in for probe_store(). It changes nothing, and fails on a store that takes no writes.
inline Status short_probe(ObjectStore& store) {
  for (const char* wrong_version : {"", "wrong"}) {
    const auto written = store.put_if(remote_layout::kMarkerKey,
                                      bytes_of(encode_store_marker(kStoreMarker)), wrong_version);
    if (!written) return written.error();
  }
  return {};
}

// The parts of one process. Every broker of a test believes that it is broker 1.
struct TieredParts {
  static constexpr int kPartitions = 3;

  TieredParts(ReplicasOnMemory& on, ObjectStore& store, Random& random)
      : identity(store, kStoreMarker.cluster_id, short_probe),
        context{{},
                store,
                identity,
                *on.directories,
                on.loop,
                random,
                {on.metrics, "Copy"},
                {on.metrics, "Fetch"},
                {on.metrics, "Delete"},
                [](const TopicId&) { return std::nullopt; }},
        sessions({}, on.random),
        cold_reads(on.pool),
        reader(kOne, *on.table, view, throttle, sessions, cold_reads),
        timestamps(store, disk_cache, downloads, lookup) {
    identity.expect(kStoreMarker);
    ClusterUpdate update;
    update.brokers = {BrokerView{kOne, {}, std::nullopt}};
    update.topics.push_back({kPartition.topic, on.topic_id, {}});
    for (int i = 0; i < kPartitions; ++i) {
      PartitionView partition;
      partition.index = PartitionIndex(i);
      update.topics[0].partitions.push_back(partition);
    }
    view.apply(update);
    config.quokka_remote_cache_memory_bytes = 256 << 20;
    config.remote_log_reader_max_pending_tasks = 100;
    config.remote_fetch_max_wait_ms = 500;
    config.remote_log_manager_fetch_max_bytes_per_second = INT64_MAX;
    config.remote_log_manager_fetch_quota_window_num = 1;
    config.remote_log_manager_fetch_quota_window_size_seconds = 1;
    auto remote = std::make_unique<RemoteSource>(context, config, downloads, disk_cache, lookup);
    source = remote.get();
    reader.add_source(std::make_unique<SegmentSource>());
    reader.add_source(std::move(remote));
    reader.timestamps().set_remote(std::bind_front(&RemoteTimestamps::search, &timestamps));
    on.loop.advance(Duration::millis(1));
  }

  BrokerConfig config;
  StoreIdentity identity;
  TierContext context;
  std::map<const Partition*, TieredPartitionPtr> tiered;
  const TieredLookup lookup = [this](const Partition& each) { return tiered.at(&each); };
  ViewHolder view;
  TopicConfigs topic_configs{ConfigSources()};
  ReplicationThrottle throttle{{ReplicaSide::leader, kOne}, topic_configs};
  FetchSessions sessions;
  ColdReadPool cold_reads;
  FetchReader reader;
  DiskCache disk_cache;
  ManualPool downloads;
  RemoteTimestamps timestamps;
  RemoteSource* source = nullptr;
};

class TieredBroker {
 public:
  TieredBroker(ObjectStore& store, Random& random, const LogConfig& config)
      : on(config, {"/data", "/other"}), store_(store), random_(random) {
    parts.emplace(on, store_, random_);
    query.bytes_min = 1;
    query.bytes_max = 1 << 20;
    query.into_memory = true;
    query.leader_only = false;
  }

  void restart() {
    parts.reset();
    on.restart(true);
    parts.emplace(on, store_, random_);
  }
  // A leader is alone in the ISR, so its records are committed at once.
  void lead(int epoch, int index = 0) { take_role(kOne, epoch, index); }
  void follow(int epoch) { take_role(kTwo, epoch, 0); }
  template <class Value>
  void configure(Value LogConfig::* key, std::type_identity_t<Value> value) {
    LogConfig config = *on.config;
    config.*key = value;
    on.set_config(config);
  }

  TieredPartition& tiered(int index = 0) { return *parts->tiered.at(on.partition(index).get()); }
  TierFacts facts() const { return PartitionTier(*on.partition()).facts(); }

  Result<Partition::Appended> append(BatchToAppend batch, int index = 0) const {
    Partition::Append append{std::move(batch), on.partition(index)->leader_epoch()};
    append.guard = TransactionGuard::trusted();
    return append_one(*on.partition(index), std::move(append));
  }
  void produce(int batches, const BatchSpec& spec = {}, int index = 0) const {
    for (int i = 0; i < batches; ++i) ASSERT_TRUE(append(to_append(batch_of(spec)), index));
  }

  // Runs the background work until it fails or has nothing left to do.
  Status work(int index = 0) {
    while (true) {
      (void)on.directories->upkeep().flush(on.partition(index)->log());
      const TieredPartition::Upkeep upkeep = tiered(index).keep_up(true);
      if (!upkeep.transfer_bytes) return upkeep.status;
      if (Status status = tiered(index).transfer(); !status) return status;
    }
  }
  void settle(int index = 0) {
    const Status status = work(index);
    ASSERT_TRUE(status) << status.error().message;
  }

  // Does what the replica fetcher does, until this follower has the leader's log.
  void replicate(TieredBroker& leader) const {
    for (int step = 0; step < 10'000; ++step)
      if (!replicate_once(leader)) return;
    FAIL() << "the follower does not catch up";
  }

  std::shared_ptr<KeptFetch> begin_fetch(const std::vector<int64_t>& offsets) {
    FetchContext wanted;
    for (const int64_t offset : offsets) {
      FetchWish& wish = wanted.wishes.emplace_back();
      wish.topic = std::make_shared<const std::string>(kPartition.topic);
      wish.partition = PartitionIndex(static_cast<int32_t>(wanted.wishes.size()) - 1);
      wish.fetch_offset = Offset(offset);
      wish.partition_bytes_max = 1 << 20;
    }
    auto fetch = std::make_shared<KeptFetch>();
    query.deadline = on.loop.now();
    parts->reader.fetch(on.loop, std::move(wanted), query, fetch);
    return fetch;
  }
  void run() {
    for (on.run(); parts->downloads.run_one();) on.run();
  }
  PartitionRead fetch(int64_t offset) {
    const auto fetch = begin_fetch({offset});
    run();
    if (fetch->reads.empty()) on.loop.advance(Duration::millis(500));
    run();
    return std::move(fetch->reads.at(0));
  }
  // The batches that a consumer gets from the log start offset on, by their offsets.
  std::map<int64_t, std::string> consume() {
    std::map<int64_t, std::string> batches;
    int64_t offset = facts().log_start.value;
    for (int empty = 0; offset < on.high_watermark().value && empty < 3; ++empty) {
      const PartitionRead read = fetch(offset);
      if (read.records.bytes() == 0) on.loop.advance(DownloadCache::kRetryDelay);
      BatchCursor cursor(bytes_in(read));
      for (; const auto batch = cursor.next(); empty = 0) {
        batches[batch->base_offset().value] = text_of(batch->bytes());
        offset = batch->next_offset().value;
      }
    }
    return batches;
  }

  ReplicasOnMemory on;
  std::optional<TieredParts> parts;
  FetchQuery query;

 private:
  void take_role(BrokerId leader, int epoch, int index) {
    ASSERT_EQ(on.become(leader, epoch, {leader}, true, index), ErrorCode::NONE);
    TieredPartitionPtr& known = parts->tiered[on.partition(index).get()];
    if (!known) known = std::make_shared<TieredPartition>(parts->context, on.partition(index));
  }

  bool replicate_once(TieredBroker& leader) const {
    PartitionFollower& follower = on.partition()->follower();
    const FetchFrom from = follower.fetch_from().value();
    const auto read = leader.on.partition()->read(
        {from.offset, 1 << 20, true, Isolation::log_end, {}, from.last_fetched_epoch, true, {}});
    const Log& log = *leader.on.partition()->log()->log;
    if (!read) {
      EXPECT_EQ(read.code(), ErrorCode::OFFSET_OUT_OF_RANGE);
      return follower.truncate_out_of_range(from.leader_epoch, log.log_start(), log.log_end()).ok();
    }
    if (read->diverging)
      return follower.truncate_diverging(from.leader_epoch, *read->diverging).ok();
    if (from.offset < read->local_log_start) {
      RemotePrefix prefix = remote_prefix_of(log);
      EXPECT_TRUE(add_active_producers(prefix, *log.local().list().front()));
      return follower.restart_after(from.leader_epoch, prefix).ok();
    }
    const std::string batches = content(*read->plan.run());
    EXPECT_TRUE(follower.append_fetched(from.leader_epoch, bytes_of(batches), read->high_watermark,
                                        read->log_start));
    return !batches.empty();
  }

  ObjectStore& store_;
  Random& random_;
};

// Two brokers that roll at different offsets. `a` leads in epoch 0, and `b` follows.
struct TieredCluster {
  using Fault = MemoryObjectStore::Fault;

  TieredCluster() {
    put(remote_layout::kMarkerKey, encode_store_marker(kStoreMarker));
    a.lead(0);
    b.follow(0);
  }

  void put(const std::string& key, const std::string& content) {
    ASSERT_TRUE(store.put(key, body_of(bytes_of(content))));
  }
  void remove(const std::string& key) { ASSERT_TRUE(store.remove({&key, 1})); }
  std::vector<std::string> keys(std::string_view suffix) const {
    std::vector<std::string> found;
    for (const auto& [key, content] : store.objects())
      if (key.ends_with(suffix)) found.push_back(key);
    return found;
  }
  Manifest manifest() const {
    return *parse_manifest("", store.objects().at(remote_layout::manifest_key(folder)));
  }
  // The fault applies to the keys with that suffix. An empty operation stands for all.
  void disturb(const std::string& operation, const std::string& suffix, Fault fault = Fault::fail) {
    store.set_fault([=](std::string_view called, const std::string& key) {
      return (operation.empty() || called == operation) && key.ends_with(suffix) ? fault
                                                                                 : Fault::none;
    });
  }
  void heal() { disturb("", "", Fault::none); }
  void produce(int batches) {
    a.produce(batches);
    b.replicate(a);
  }

  LogCapture log;
  MemoryObjectStore store;
  SeededRandom random{1};
  TieredBroker a{store, random, tiered_config(4)}, b{store, random, tiered_config(3)};
  const std::string folder = remote_layout::partition_folder(kPartition, a.on.topic_id);
};

}  // namespace quokka::testing
