// A tiered topic under load, with kills of brokers and outages of the store.
#include <gtest/gtest.h>

#include <filesystem>
#include <future>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/tiering/s3_server.h"

namespace quokka::tiered_load {
namespace {

constexpr int kTimeoutMs = 90'000;
constexpr int64_t kLocalBytes = 1 << 20, kSegmentBytes = 256 << 10;
constexpr int kRecordBytes = 1000, kRecordsPerTransaction = 200;
const std::string kTopic = "ledger";

class Scenario {
 public:
  Scenario(BrokerKeys store, std::function<void(bool)> set_outage)
      : cluster_({.keys = with_tiering(std::move(store))}), set_outage_(std::move(set_outage)) {}

  void run() {
    ASSERT_TRUE(eventually_slowly(kTimeoutMs, [this] {
      return admin_.create_topic(kTopic, 1, 3,
                                 {{"remote.storage.enable", "true"},
                                  {"local.retention.bytes", std::to_string(kLocalBytes)},
                                  {"segment.bytes", std::to_string(kSegmentBytes)},
                                  {"min.insync.replicas", "2"}}) == RdKafka::ERR_NO_ERROR;
    }));
    await_full_isr();
    writer_.emplace(cluster_.bootstrap(), "writer", ClientKeys{{"batch.size", "50000"}});
    write_and_kill_leader();
    await_local_retention();

    set_outage_(true);
    const int64_t tail = await_stable_end();
    const size_t before = committed_.size();
    write_and_kill_leader();
    expect_records_from(tail, before);
    EXPECT_GT(local_bytes(leader()), 5 * kLocalBytes);
    set_outage_(false);

    write_and_kill_leader();
    await_local_retention();
    ASSERT_GE(std::ssize(committed_) * kRecordBytes, 20 * kLocalBytes);
    replace_a_disk();
    const std::vector<KafkaRecord> all = expect_records_from(0, 0);
    const KafkaRecord& middle = all.at(all.size() / 2);
    const int64_t found =
        KafkaAdmin(cluster_.bootstrap()).offset_at(kTopic, 0, middle.timestamp_ms);
    EXPECT_LE(found, middle.offset);
    EXPECT_GT(found, middle.offset - int64_t{10} * kRecordsPerTransaction);
  }

 private:
  static BrokerKeys with_tiering(BrokerKeys keys) {
    keys.insert({{"remote.log.storage.system.enable", "true"},
                 {"remote.log.manager.task.interval.ms", "200"},
                 {"transaction.state.log.num.partitions", "1"}});
    return keys;
  }

  std::pair<int, size_t> leader_and_isr_size() {
    const auto metadata = admin_.metadata();
    for (const RdKafka::TopicMetadata* topic : *metadata->topics()) {
      if (topic->topic() != kTopic || topic->partitions()->empty()) continue;
      return {topic->partitions()->front()->leader(), topic->partitions()->front()->isrs()->size()};
    }
    return {-1, 0};
  }
  int leader() {
    int id = -1;
    EXPECT_TRUE(eventually(kTimeoutMs, [&] { return (id = leader_and_isr_size().first) > 0; }));
    return id;
  }
  void await_full_isr() {
    ASSERT_TRUE(
        eventually_slowly(kTimeoutMs, [this] { return leader_and_isr_size().second == 3; }));
  }

  int64_t local_bytes(int broker) const {
    int64_t bytes = 0;
    std::error_code gone;
    for (const auto& file : std::filesystem::directory_iterator(
             cluster_.data_directory(broker) + "/" + kTopic + "-0", gone)) {
      const auto size = static_cast<int64_t>(file.file_size(gone));
      if (!gone && file.path().extension() == ".log") bytes += size;
    }
    return bytes;
  }
  void await_local_retention() {
    for (const int id : cluster_.broker_ids())
      ASSERT_TRUE(eventually_slowly(
          kTimeoutMs, [&] { return local_bytes(id) <= kLocalBytes + kSegmentBytes; }));
  }

  // Every fourth transaction is aborted. Many of them span two segments.
  void write(int transactions) {
    for (int i = 0; i < transactions; ++i) {
      const int number = transactions_++;
      std::vector<std::string> values;
      writer_->begin();
      for (int record = 0; record < kRecordsPerTransaction; ++record) {
        values.push_back(std::to_string(number) + "/" + std::to_string(record));
        values.back().resize(kRecordBytes, ' ');
        writer_->send(kTopic, 0, values.back());
      }
      writer_->flush();
      if (number % 4 != 1 && writer_->try_commit() == RdKafka::ERR_NO_ERROR) {
        committed_.insert(committed_.end(), values.begin(), values.end());
      } else {
        writer_->abort();
      }
    }
  }

  void write_and_kill_leader() {
    const int victim = leader(), kill_at = transactions_ + 25;
    auto writing = std::async(std::launch::async, [this] { write(52); });
    EXPECT_TRUE(eventually(kTimeoutMs, [&] { return transactions_ >= kill_at; }));
    cluster_.kill_broker(victim);
    cluster_.start_broker(victim);
    cluster_.wait_until_ready(victim);
    writing.get();
    await_full_isr();
  }

  // The store is down meanwhile, so the new replica cannot delete anything that it has copied. It
  // is the leader afterwards.
  void replace_a_disk() {
    const int replaced = leader() % 3 + 1;
    set_outage_(true);
    cluster_.stop_broker(replaced);
    std::filesystem::remove_all(cluster_.data_directory(replaced));
    cluster_.start_broker(replaced);
    cluster_.wait_until_ready(replaced);
    await_full_isr();
    EXPECT_LE(local_bytes(replaced), kLocalBytes + kSegmentBytes);
    set_outage_(false);
    write(1);
    await_stable_end();
    for (const int id : cluster_.broker_ids())
      if (id != replaced) cluster_.stop_broker(id);
    ASSERT_TRUE(eventually(kTimeoutMs, [&] { return leader() == replaced; }));
    // Below min.insync.replicas, a new leader cannot advance its high watermark.
    cluster_.start_broker(replaced % 3 + 1);
    cluster_.wait_until_ready(replaced % 3 + 1);
  }

  // Returns -1 while the leader is changing.
  int64_t end_offset(const char* isolation) const {
    KafkaAdmin client(cluster_.bootstrap(), {{"isolation.level", isolation}});
    int64_t start = -1, end = -1;
    const auto error = client.handle().query_watermark_offsets(kTopic, 0, &start, &end, 10'000);
    return error == RdKafka::ERR_NO_ERROR ? end : -1;
  }
  // A commit returns before its marker is written.
  int64_t await_stable_end() const {
    int64_t end = -1;
    EXPECT_TRUE(eventually_slowly(kTimeoutMs, [&] {
      end = end_offset("read_committed");
      return end >= 0 && end == end_offset("read_uncommitted");
    }));
    return end;
  }

  std::vector<KafkaRecord> expect_records_from(int64_t offset, size_t skipped) {
    await_stable_end();
    std::vector<KafkaRecord> read =
        records_of(cluster_.bootstrap(), kTopic, 1, offset,
                   {{"isolation.level", "read_committed"}, {"check.crcs", "true"}});
    EXPECT_EQ(read.size(), committed_.size() - skipped);
    EXPECT_TRUE(std::ranges::equal(
        read, std::span(committed_).subspan(skipped),
        [](const KafkaRecord& record, const std::string& value) { return record.value == value; }));
    return read;
  }

  LocalCluster cluster_;
  const std::function<void(bool)> set_outage_;
  KafkaAdmin admin_{cluster_.bootstrap()};
  std::optional<TransactionalClient> writer_;
  std::atomic<int> transactions_{0};
  std::vector<std::string> committed_;
};

TEST(TieredLoadOnS3, TheTopicIsReadBackWhole) {
  if (!S3Server::is_installed()) GTEST_SKIP() << S3Server::kMissing;
  S3Server s3;
  Scenario(s3.configs("load"), [&s3](bool is_down) { is_down ? s3.pause() : s3.resume(); }).run();
}

// A missing mount leaves an empty directory.
TEST(TieredLoadOnADirectory, TheTopicIsReadBackWhole) {
  namespace fs = std::filesystem;
  const ConfigFiles files;
  const std::string mount = files.expanded("@/mount"), unmounted = files.expanded("@/unmounted");
  fs::create_directory(mount);
  Scenario({{kStoreUrlKey, "file://" + mount}}, [&](bool is_down) {
    if (is_down) {
      fs::rename(mount, unmounted);
      fs::create_directory(mount);
    } else {
      fs::remove_all(mount);
      fs::rename(unmounted, mount);
    }
  }).run();
}

}  // namespace
}  // namespace quokka::tiered_load
