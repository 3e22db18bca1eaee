// Plays an operator who puts ZooKeeper, the manifest and the log directories back to earlier
// states, each independently. Restores, repairs, recalls and config changes come in any order,
// interrupted and twice.
#include <set>
#include <sstream>

#include "integration-tests/operator/memory_cluster.h"
#include "protocol/base/invariants.h"
#include "protocol/base/log.h"
#include "tools/commands/remote/store_repair.h"
#include "tools/commands/remote/topic_recall.h"
#include "tools/commands/remote/topic_restore.h"

namespace quokka::testing {
namespace {

constexpr Duration kCommandTimeout = Duration::seconds(6);

using DiskFiles = std::map<std::string, std::string>;
// Each record has a timestamp of its own, which identifies it.
using RecordIds = std::set<int64_t>;

void collect_files(Disk& disk, const std::string& directory, DiskFiles& files) {
  const auto entries = disk.list(directory);
  for (const DirectoryEntry& entry : *entries) {
    const std::string path = directory + "/" + entry.name;
    if (entry.is_directory) {
      collect_files(disk, path, files);
    } else {
      files[path] = disk.read_file(path)->value();
    }
  }
}

DiskFiles files_of(TieredBroker& broker) {
  DiskFiles files;
  for (const char* directory : {"/data", "/other"}) collect_files(broker.on.disk, directory, files);
  return files;
}

void add_record_ids(const std::string& batches, RecordIds& ids) {
  for (BatchCursor cursor(bytes_of(batches)); const auto batch = cursor.next();)
    if (!batch->is_control()) ids.insert(batch->max_timestamp_ms());
}

class OperatorSchedule : private MemoryCluster {
 public:
  explicit OperatorSchedule(uint64_t seed) : draw_(seed) {}

  void run() {
    // The oldest backup of ZooKeeper lacks the topic, or has a retention that deletes every record.
    zookeeper.configs = {{"retention.ms", "1000"}};
    if (draw_.below(2) == 0) zookeeper.configs["remote.storage.enable"] = "true";
    zookeeper_backup_ = zookeeper;
    zookeeper_backup_.has_topic = draw_.below(2) == 0;
    enable_tiering();
    produce_records();
    work();
    back_up_logs();
    for (int round = 0; round < 3 && !::testing::Test::HasFailure(); ++round) {
      for (int i = 0; i < 14 && !::testing::Test::HasFailure(); ++i) step();
      follow_the_manual();
      check_readable(a);
      check_readable(b);
    }
    if (::testing::Test::HasFailure())
      for (const std::string& line : log.lines()) fmt::print("{}\n", line);
  }

 private:
  struct Interruption {};

  RecordIds existing() {
    RecordIds ids;
    for (const DiskFiles& files : {files_of(a), files_of(b), store.objects()})
      for (const auto& [path, content] : files)
        if (path.ends_with(".log")) add_record_ids(content, ids);
    return ids;
  }

  void step() {
    const uint64_t action = draw_.below(25);
    log_info("The operator takes action {}", action);
    if (action < 7 && leads()) produce_records();
    if (action >= 7 && action < 11) work();
    if (action == 11) with_faults([this] { run_brokers(); });
    if (action == 12) zookeeper_backup_ = zookeeper;
    if (action == 13 && store.objects().contains(key_)) manifest_backup_ = store.objects().at(key_);
    if (action == 14) back_up_logs();
    if (action == 15 || action == 16) go_back();
    if (action == 17) put_manifest_back();
    if (action == 18) with_faults([this] { repair(); });
    if (action == 19 || (action < 3 && !zookeeper.has_topic)) with_faults([this] { restore(); });
    if (!zookeeper.has_topic) return;
    if (action == 20 && a.on.log_end() == b.on.log_end()) elect(follower());
    if (action == 21) alter({{"max.message.bytes", std::to_string(last_id_)}});
    if (action == 22 && is_set("remote.storage.enable"))
      alter({{"remote.log.copy.disable", is_set("remote.log.copy.disable") ? "false" : "true"}});
    if (action > 22) recall();
  }

  // Nothing that the brokers or the tools do may destroy a record.
  void destroys_nothing(const std::function<void()>& action) {
    const RecordIds before = existing();
    action();
    const RecordIds after = existing();
    for (const int64_t id : before)
      ASSERT_TRUE(after.contains(id)) << "record " << id - kNow.ms << " is gone";
  }

  // In half of the cases, requests to the store fail, and a command may be interrupted.
  void with_faults(const std::function<void()>& action) {
    if (draw_.below(2) == 0) {
      store.set_fault([this](std::string_view, const std::string&) {
        return draw_.below(12) == 0 ? static_cast<Fault>(draw_.below(3)) : Fault::none;
      });
      before_step = [this] {
        if (draw_.below(4) == 0) throw Interruption();
      };
    }
    destroys_nothing([&] {
      try {
        action();
      } catch (const Interruption&) {
        log_info("The command is interrupted");
      }
    });
    heal();
    before_step = [] {};
  }

  void work() {
    destroys_nothing([this] { run_brokers(); });
  }

  void produce_records() {
    for (uint64_t i = 1 + draw_.below(9); i > 0; --i) leader->produce(1, {.timestamp = ++last_id_});
    destroys_nothing([this] { replicate(); });
  }

  void alter(const ConfigEdits& edits) {
    ASSERT_TRUE(alter_topic(kPartition.topic, edits));
    // A log that has not seen the old config cannot tell this one from a wish for that retention.
    if (zookeeper.configs.at("retention.ms") != "-1") back_up_logs();
  }

  void enable_tiering() {
    alter({{"remote.storage.enable", "true"},
           {"retention.ms", "-1"},
           {"remote.log.copy.disable", std::nullopt},
           {"quokka.remote.recall", std::nullopt}});
  }

  void repair() {
    std::ostringstream out;
    (void)repair_store(store, {.topics = {{kPartition.topic}}, .executes = true, .partition = 0},
                       wall_now(), out);
    log_info("The repair prints: {}", out.str());
  }

  void restore() {
    std::ostringstream out;
    const bool was_missing = !zookeeper.has_topic;
    const Status status = restore_topics(*this, store, store, {.timeout = kCommandTimeout}, out);
    log_info("The restore prints: {}{}", out.str(), status ? "" : status.error().message);
    heal();
    if (status && was_missing) {
      run_brokers();
      check_readable(*leader);
    }
  }

  void recall() {
    // Log directories from before a purge would lack the records that the store has given up. And
    // an untiered log follows any retention, as in Kafka.
    const auto forget_older_backups = [this] {
      back_up_logs();
      zookeeper_backup_.has_topic = true;
      zookeeper_backup_.configs["retention.ms"] = "-1";
    };
    if (zookeeper.configs.at("retention.ms") != "-1" || is_blind_ || is_held() || !leads()) return;
    if (!is_set("remote.storage.enable") && draw_.below(2) == 0) return enable_tiering();
    with_faults([this] {
      std::ostringstream out;
      const Status status = recall_topic(*this, kPartition.topic, kCommandTimeout, out);
      log_info("The recall prints: {}{}", out.str(), status ? "" : status.error().message);
      if (!status) return;
      disturb("", "");
      check_readable(a);
      check_readable(b);
    });
    if (is_set("remote.storage.enable")) return;
    work();
    forget_older_backups();
  }

  void back_up_logs() {
    for (TieredBroker* broker : {&a, &b}) {
      flush(*broker);
      broker->on.directories->upkeep().write_checkpoints(Checkpoint::log_start);
      log_backups_[broker] = files_of(*broker);
    }
  }

  static void flush(TieredBroker& broker) {
    LogDirectories& directories = *broker.on.directories;
    ASSERT_TRUE(directories.upkeep().flush(directories.logs().find(kPartition)));
  }

  // The brokers are stopped meanwhile.
  void go_back() {
    if (draw_.below(2) == 0) zookeeper = zookeeper_backup_;
    if (draw_.below(3) == 0) put_manifest_back();
    const bool of_leader = draw_.below(3) == 0, of_follower = draw_.below(2) == 0;
    log_info("Going back: topic {}, config {}, the leader's log {}, the follower's log {}",
             zookeeper.has_topic, zookeeper.changed_ms, of_leader, of_follower);
    for (TieredBroker* broker : {&a, &b}) {
      flush(*broker);
      broker->on.loop.advance(Duration::seconds(60));  // past file.delete.delay.ms
      broker->run();
      broker->on.config = std::make_shared<LogConfig>(config_of(*broker));
      if (broker == leader ? of_leader : of_follower) put_files_back(*broker);
      broker->restart();
    }
    update_holds();
    if (!zookeeper.has_topic) return;
    elect_longest();
    for (TieredBroker* broker : {&a, &b}) (void)broker->tiered().keep_up(false);
    // The store may be away for so long that the leader takes writes without a look at it.
    if (draw_.below(4) == 0) {
      leader->on.loop.advance(Duration::seconds(3));
      PartitionTier(*leader->on.partition()).lead_if_overdue();
    }
    for (const std::string& key : keys(".log"))
      is_blind_ |= leads() && remote_layout::parse_name(key)->end > leader->on.log_end();
  }

  void put_files_back(TieredBroker& broker) {
    MemoryDisk& disk = broker.on.disk;
    for (const auto& [path, content] : files_of(broker)) ASSERT_TRUE(disk.remove(path));
    for (const auto& [path, content] : log_backups_.at(&broker))
      ASSERT_TRUE(disk.replace_file(path, bytes_of(content)));
  }

  void put_manifest_back() {
    const uint64_t kind = draw_.below(5);
    log_info("Replacing the manifest in way {}", kind);
    if (kind == 0 || manifest_backup_.empty()) return remove(key_);
    put(key_, kind == 1 ? "damaged" : manifest_backup_);
  }

  // It takes the steps that the conflicts name, and then lets the grace period pass.
  void follow_the_manual() {
    log_info("Following the manual");
    if (!zookeeper.has_topic) destroys_nothing([this] { restore(); });
    ASSERT_TRUE(zookeeper.has_topic);
    work();
    enable_tiering();
    zookeeper.confirmed_generation = zookeeper.generation;
    update_holds();
    elect(*leader);
    work();
    if (leader->tiered().status().conflict) destroys_nothing([this] { repair(); });
    work();
    for (TieredBroker* broker : {&a, &b}) {
      const PartitionTiering status = broker->tiered().status();
      ASSERT_FALSE(status.conflict) << status.conflict->message;
      ASSERT_FALSE(status.error) << status.error->message;
      if (!is_blind_) broker->on.loop.advance(kTestGrace);
    }
    work();
  }

  // If a leader has begun without the latest remote records, those are set aside instead.
  void check_readable(TieredBroker& broker) {
    if (is_blind_ || ::testing::Test::HasFailure()) return;
    RecordIds read;
    for (const auto& [offset, batch] : broker.consume()) add_record_ids(batch, read);
    ASSERT_EQ(read, existing());
  }

  SeededRandom draw_;
  const std::string key_ = remote_layout::manifest_key(folder);
  ZookeeperState zookeeper_backup_;
  std::string manifest_backup_;
  std::map<const TieredBroker*, DiskFiles> log_backups_;
  int64_t last_id_ = kNow.ms;
  bool is_blind_ = false;
};

TEST(OperatorSchedules, NoRecordIsDestroyedAndTheManualMakesThemReadable) {
  const InvariantChecks invariants;
  // --gtest_random_seed=N selects other schedules.
  const uint64_t first = static_cast<uint64_t>(GTEST_FLAG_GET(random_seed)) + 1;
  for (uint64_t seed = first; seed < first + 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    OperatorSchedule(seed).run();
  }
}

}  // namespace
}  // namespace quokka::testing
