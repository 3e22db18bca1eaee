// Plays an operator who puts ZooKeeper, the manifest and the log directories back to earlier
// states, each independently, and who changes configs, repairs and recalls in any order.
#include <set>

#include "broker/remote/testing/tiered_broker.h"
#include "coord/remote/manifest_repair.h"
#include "protocol/base/log.h"

namespace quokka::testing {
namespace {

constexpr Duration kTestGrace = Duration::seconds(4 * 3600);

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

class OperatorSchedule : private TieredCluster {
 public:
  explicit OperatorSchedule(uint64_t seed) : draw_(seed) {}

  void run() {
    // The oldest backup of ZooKeeper has a retention that would delete every record.
    zookeeper_.config.retention_ms = 1000;
    zookeeper_.config.remote_storage_enable = draw_.below(2) == 0;
    zookeeper_.config.quokka_remote_leader_wait_ms = 3000;
    zookeeper_backup_ = zookeeper_;
    alter([](LogConfig& config) {
      config.remote_storage_enable = true;
      config.retention_ms = -1;
    });
    produce_records();
    work();
    back_up_logs();
    for (int round = 0; round < 3 && !::testing::Test::HasFailure(); ++round) {
      for (int i = 0; i < 14 && !::testing::Test::HasFailure(); ++i) step();
      follow_the_manual();
      check_readable();
    }
    if (::testing::Test::HasFailure())
      for (const std::string& line : log.lines()) fmt::print("{}\n", line);
  }

 private:
  struct Zookeeper {
    LogConfig config = tiered_config(4);
    int epoch = 0;
  };

  TieredBroker& follower() { return leader_ == &a ? b : a; }
  bool leads() const { return leader_->facts().role == TierFacts::Role::leader; }

  RecordIds existing() {
    RecordIds ids;
    for (const DiskFiles& files : {files_of(a), files_of(b), store.objects()})
      for (const auto& [path, content] : files)
        if (path.ends_with(".log")) add_record_ids(content, ids);
    return ids;
  }

  void step() {
    const uint64_t action = draw_.below(24);
    log_info("The operator takes action {}", action);
    if (action < 7) return produce_records();
    if (action < 11) return work();
    if (action == 11) return work_with_faults();
    if (action == 12) zookeeper_backup_ = zookeeper_;
    if (action == 13 && store.objects().contains(key_)) manifest_backup_ = store.objects().at(key_);
    if (action == 14) back_up_logs();
    if (action == 15 || action == 16) go_back();
    if (action == 17) put_manifest_back();
    if (action == 18) repair(draw_.below(2) == 0);
    if (action == 19 && a.on.log_end() == b.on.log_end()) elect(follower());
    if (action == 20) alter([](LogConfig& config) { config.max_message_bytes += 1; });
    if (action == 21)
      alter([](LogConfig& config) {
        config.remote_log_copy_disable ^= config.remote_storage_enable;
      });
    if (action > 21) recall();
  }

  // Nothing that the brokers or the tools do may destroy a record.
  void destroys_nothing(const std::function<void()>& action) {
    const RecordIds before = existing();
    action();
    const RecordIds after = existing();
    for (const int64_t id : before)
      ASSERT_TRUE(after.contains(id)) << "record " << id - kNow.ms << " is gone";
  }

  void produce_records() {
    if (!leads()) return;
    for (uint64_t i = 1 + draw_.below(9); i > 0; --i)
      leader_->produce(1, {.timestamp = ++last_id_});
    if (is_blind_) has_diverged_ = true;
    destroys_nothing([this] { replicate(); });
  }

  void replicate() {
    if (leads() && (follower().facts().config->remote_storage_enable ||
                    leader_->facts().local_start <= follower().on.log_end()))
      follower().replicate(*leader_);
  }

  void work() {
    destroys_nothing([this] {
      for (TieredBroker* broker : {leader_, &follower()}) {
        broker->parts->context.settings.grace = kTestGrace;
        // This stands in for the controller.
        for (int attempt = 0; attempt < 99; ++attempt) {
          if (broker->work().code() != ErrorCode::UNKNOWN_LEADER_EPOCH) break;
          elect(*leader_);
        }
        replicate();
        broker->on.loop.advance(Duration::seconds(60));
        broker->on.directories->upkeep().apply_retention(broker->on.loop.wall_now());
      }
    });
  }

  void work_with_faults() {
    store.set_fault([this](std::string_view, const std::string&) {
      return draw_.below(6) == 0 ? static_cast<Fault>(draw_.below(3)) : Fault::none;
    });
    work();
    heal();
  }

  LogConfigPtr config_of(const TieredBroker& broker) const {
    LogConfig config = zookeeper_.config;
    config.segment_bytes = (&broker == &a ? 4 : 3) * kBatchBytes;
    return std::make_shared<LogConfig>(config);
  }

  void alter(const std::function<void(LogConfig&)>& change) {
    change(zookeeper_.config);
    zookeeper_.config.changed_ms = ++changed_ms_;
    for (TieredBroker* broker : {&a, &b}) broker->on.set_config(*config_of(*broker));
    // A log that has not seen the old config cannot tell this one from a wish for that retention.
    if (zookeeper_.config.retention_ms >= 0) back_up_logs();
  }

  void elect(TieredBroker& leader) {
    leader_ = &leader;
    leader_->lead(++zookeeper_.epoch);
    follower().follow(zookeeper_.epoch);
  }

  // It may be interrupted after its first step, and it may run again.
  void recall() {
    if (!zookeeper_.config.remote_storage_enable) {
      if (zookeeper_.config.retention_ms < 0) enable_tiering();
      return;
    }
    alter([](LogConfig& config) { config.quokka_remote_recall = true; });
    work();
    const auto is_complete = [this](const TieredBroker& broker) {
      const TierFacts facts = broker.facts();
      return facts.local_start == facts.log_start && facts.log_end == leader_->on.log_end();
    };
    if (!leads() || !is_complete(a) || !is_complete(b) || has_diverged_ || is_blind_ ||
        draw_.below(3) == 0)
      return;
    alter([](LogConfig& config) {
      config.remote_storage_enable = false;
      config.remote_log_delete_on_disable = true;
    });
    work();
    // Older log directories would lack the records that the store has given up. And an untiered
    // log follows any retention, as in Kafka.
    back_up_logs();
    zookeeper_backup_.config.retention_ms = -1;
  }

  void enable_tiering() {
    alter([](LogConfig& config) {
      config.remote_storage_enable = true;
      config.remote_log_copy_disable = config.quokka_remote_recall = false;
      config.retention_ms = -1;
    });
  }

  void back_up_logs() {
    for (TieredBroker* broker : {&a, &b}) {
      (void)broker->on.directories->upkeep().flush(broker->on.partition()->log());
      broker->on.directories->upkeep().write_checkpoints(Checkpoint::log_start);
      log_backups_[broker] = files_of(*broker);
    }
  }

  // The brokers are stopped meanwhile.
  void go_back() {
    if (draw_.below(2) == 0) zookeeper_ = zookeeper_backup_;
    if (draw_.below(3) == 0) put_manifest_back();
    const bool of_leader = draw_.below(3) == 0, of_follower = draw_.below(2) == 0;
    log_info("Going back: config {}, the leader's log {}, the follower's log {}",
             zookeeper_.config.changed_ms, of_leader, of_follower);
    for (TieredBroker* broker : {&a, &b}) {
      (void)broker->on.directories->upkeep().flush(broker->on.partition()->log());
      broker->on.loop.advance(Duration::seconds(60));  // past file.delete.delay.ms
      broker->run();
      broker->on.config = config_of(*broker);
      if (broker == leader_ ? of_leader : of_follower) put_files_back(*broker);
      broker->restart();
    }
    // The controller elects the longest log, in an epoch that no log has.
    const auto state_of = [](TieredBroker& broker) {
      const Log& log = *broker.on.directories->logs().find(kPartition)->log;
      return std::pair(log.log_end(), log.epochs().latest());
    };
    zookeeper_.epoch =
        std::max({zookeeper_.epoch, state_of(a).second.value, state_of(b).second.value});
    const Offset end = std::max(state_of(a).first, state_of(b).first);
    elect(state_of(a).first == end ? a : b);
    // The store may be away for so long that the leader takes writes without a look at it.
    if (draw_.below(4) == 0) {
      leader_->on.loop.advance(Duration::seconds(3));
      PartitionTier(*leader_->on.partition()).lead_if_overdue();
    }
    for (const std::string& key : keys(".log"))
      is_blind_ |= leads() && remote_layout::parse_name(key)->end > end;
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

  void repair(bool is_interrupted) {
    destroys_nothing([&] {
      ManifestRepair tool(store, folder, {});
      const Result<RepairPlan> plan = tool.plan(leader_->on.loop.wall_now());
      ASSERT_TRUE(plan) << plan.error().message;
      if (!plan->new_gaps.empty() || !plan->is_needed()) return;
      if (is_interrupted) disturb("put_if", "", static_cast<Fault>(draw_.below(3)));
      (void)tool.apply(*plan, store);
      heal();
    });
  }

  // It takes the steps that the conflicts name, and then lets the grace period pass.
  void follow_the_manual() {
    log_info("Following the manual");
    work();
    enable_tiering();
    elect(*leader_);
    work();
    if (leader_->tiered().status().conflict) repair(false);
    work();
    for (TieredBroker* broker : {&a, &b}) {
      const PartitionTiering status = broker->tiered().status();
      ASSERT_FALSE(status.conflict) << status.conflict->message;
      ASSERT_FALSE(status.error) << status.error->message;
      if (!has_diverged_) broker->on.loop.advance(kTestGrace);
    }
    work();
  }

  // After writes to a log that was too short, the others are set aside instead.
  void check_readable() {
    if (has_diverged_ || is_blind_ || ::testing::Test::HasFailure()) return;
    for (TieredBroker* broker : {&a, &b}) {
      RecordIds read;
      for (const auto& [offset, batch] : broker->consume()) add_record_ids(batch, read);
      ASSERT_EQ(read, existing());
    }
  }

  SeededRandom draw_;
  const std::string key_ = remote_layout::manifest_key(folder);
  TieredBroker* leader_ = &a;
  Zookeeper zookeeper_, zookeeper_backup_;
  std::string manifest_backup_;
  std::map<const TieredBroker*, DiskFiles> log_backups_;
  int64_t changed_ms_ = 0, last_id_ = kNow.ms;
  // A leader has begun without the latest remote records, and it has reused their offsets.
  bool is_blind_ = false, has_diverged_ = false;
};

TEST(OperatorSchedules, NoRecordIsDestroyedAndTheManualMakesThemReadable) {
  // --gtest_random_seed=N selects other schedules.
  const uint64_t first = static_cast<uint64_t>(GTEST_FLAG_GET(random_seed)) + 1;
  for (uint64_t seed = first; seed < first + 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    OperatorSchedule(seed).run();
  }
}

}  // namespace
}  // namespace quokka::testing
