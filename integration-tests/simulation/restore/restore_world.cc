#include "integration-tests/simulation/restore/restore_world.h"

#include <fmt/core.h>

#include "broker/log/log_names.h"
#include "broker/recovery/stored_logs.h"
#include "broker/replica/partition.h"
#include "coord/recovery/generation.h"
#include "coord/znodes/broker.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "integration-tests/simulation/link/linked_cluster.h"
#include "integration-tests/simulation/restore/restore_clients.h"
#include "protocol/base/invariants.h"

namespace quokka::simulation {
namespace {

constexpr Duration kRestLimit = Duration::seconds(60), kRestInterval = Duration::millis(250);
constexpr Duration kRecordPauseMax = Duration::millis(400);
constexpr Duration kRetentionRound =
    Duration::millis(1500);  // Every broker applies retention once.

std::string retention_text(bool is_limited) { return is_limited ? "3600000" : "-1"; }

// The operator's script. It runs outside the simulated loops, and lets time pass between its steps.
class RestoreWorld {
 public:
  explicit RestoreWorld(const RestoreRunSettings& settings)
      : restores_(settings.seed % 5 != 0),
        fails_in_failover_(settings.seed % 10 == 7),
        has_stale_start_(settings.seed % 10 == 3 || fails_in_failover_),
        cluster_(settings.seed, settings.trace) {}

  RestoreRunReport run();

 private:
  using State = BrokerMachine::State;

  void begin();
  void let_stale_broker_lead();
  void cut_zookeeper_after_failover();
  void operate(bool takes_backup);
  void change_topic(const std::string& topic);
  void disturb_broker();
  void lose_power_during_catch_up();
  void fail_zookeeper();
  void run_tool();
  Status run_tool_on(BrokerMachine& broker);
  void resolve_topic_conflicts(BrokerMachine& broker);
  void bring_back(size_t count);
  void settle_and_check(const std::string& when);
  void elect_diverged();
  void go_on_without_one_broker();
  void confirm();
  void check_retention_works();

  Properties configs_of(const std::string& topic) const;
  void insist_on_config(const std::string& topic, const std::string& key, const std::string& value);
  void set_record_pause(Duration pause_max);
  void start(BrokerMachine& broker);
  Status await_command(const std::function<void(Function<void(Status)>)>& command);

  const InvariantChecks invariants_;
  const bool restores_, fails_in_failover_, has_stale_start_;
  RestoredCluster cluster_;
  Draw& draw_ = cluster_.agenda.draw;
  RestoreChecker checker_{cluster_};
  RestoreAdmin admin_{cluster_};
  std::vector<std::unique_ptr<ShortLivedProducers>> producers_;
  const std::vector<std::string> topics_{"a", "b", "c"};
  std::map<std::string, std::string> min_insync_replicas_;
  std::string cluster_id_;
  FakeZookeeper::Backup backup_;
  const BrokerMachine* kept_down_ = nullptr;
  bool has_lost_power_ = false;
  RestoreCounts counts_;
};

RestoreRunReport RestoreWorld::run() {
  const MonoTime began = cluster_.agenda.now();
  begin();
  if (has_stale_start_) {
    let_stale_broker_lead();
  } else {
    operate(!draw_.one_in(6));
    fail_zookeeper();
  }
  if (draw_.one_in(8)) {
    bring_back(static_cast<size_t>(draw_.between(1, cluster_.shape.brokers)));
    fail_zookeeper();
  } else if (draw_.one_in(7)) {
    bring_back(cluster_.brokers.size());
    settle_and_check("after the first restore");
    if (draw_.one_in(2)) confirm();
    operate(draw_.one_in(2));
    fail_zookeeper();
  } else if (draw_.one_in(6)) {
    go_on_without_one_broker();
  }
  bring_back(cluster_.brokers.size());
  settle_and_check("before the confirmation");
  confirm();
  settle_and_check("after the confirmation");
  check_retention_works();
  counts_.acknowledged = checker_.acknowledged();
  const Agenda& agenda = cluster_.agenda;
  return {cluster_.violation(), agenda.events(), agenda.fingerprint(), agenda.now() - began,
          counts_};
}

void RestoreWorld::begin() {
  for (const auto& each : cluster_.brokers) each->start();
  if (!cluster_.run_until(kRestLimit, [this] { return checker_.unrest().empty(); }, kRestInterval))
    cluster_.violated("liveness at the start: " + checker_.unrest());
  if (const auto id = znodes::parse_cluster_id(cluster_.znode(znodes::kClusterId)))
    cluster_id_ = *id;
  for (const std::string& topic : topics_) {
    min_insync_replicas_[topic] = draw_.one_in(2) ? "1" : "2";
    checker_.on_retention_set(topic, draw_.one_in(2));
    if (topic != topics_.back()) admin_.create_topic(topic, configs_of(topic));
  }
  // One recent record protects all later ones from retention, so some seeds have none.
  const int64_t old_percent = draw_.one_in(3) ? 100 : draw_.between(0, 80);
  for (int id = 1; id <= 2; ++id)
    producers_.push_back(
        std::make_unique<ShortLivedProducers>(cluster_, checker_, id, old_percent));
}

// The broker sees nothing after the backup, so it cannot notice the restore when it starts first.
void RestoreWorld::let_stale_broker_lead() {
  BrokerMachine& stale = *draw_.one_of(cluster_.brokers);
  set_record_pause(kRecordPauseMax);
  cluster_.run_for(Duration::seconds(1));
  stale.disconnect_session(FakeSession::UnderWay::lost);
  cluster_.note("a backup is taken");
  backup_ = cluster_.zookeeper.backup();
  stale.stop();
  if (fails_in_failover_) cut_zookeeper_after_failover();
  cluster_.run_for(Duration::seconds(1));
  stale.kill();
  kept_down_ = &stale;
  if (!fails_in_failover_) operate(false);
  fail_zookeeper();
  kept_down_ = nullptr;
  cluster_.run_for(draw_.span({}, Duration::seconds(4)));
  start(stale);
  cluster_.run_for(draw_.span(Duration::seconds(5), Duration::seconds(15)));
}

// The leaders commit records with a smaller ISR, but have had no time to raise their own stamps.
void RestoreWorld::cut_zookeeper_after_failover() {
  const auto has_smaller_isr = [this, partitions = cluster_.partitions()] {
    for (const auto& broker : cluster_.brokers)
      for (const TopicPartition& tp : partitions)
        if (const PartitionPtr replica = replica_on(*broker, tp))
          if (!replica->state().absent.empty()) return true;
    return false;
  };
  cluster_.run_until(Duration::millis(300), has_smaller_isr, Duration::micros(50));
  cluster_.note("ZooKeeper is cut off");
  for (const auto& each : cluster_.brokers) each->disconnect_session(FakeSession::UnderWay::lost);
}

void RestoreWorld::operate(bool takes_backup) {
  set_record_pause(kRecordPauseMax);
  const int64_t steps = draw_.between(4, 14), backup_step = draw_.between(0, steps - 1);
  for (int64_t step = 0; step < steps; ++step) {
    const Duration pause = draw_.span(Duration::millis(40), Duration::millis(900));
    // A short delay puts the backup into the middle of the step's changes.
    if (takes_backup && step == backup_step)
      cluster_.agenda.after(draw_.span({}, draw_.one_in(2) ? Duration::millis(40) : pause), [this] {
        cluster_.note("a backup is taken");
        backup_ = cluster_.zookeeper.backup();
      });
    if (!has_lost_power_ && draw_.one_in(20)) lose_power_during_catch_up();
    draw_.one_in(3) ? disturb_broker() : change_topic(draw_.one_of(topics_));
    cluster_.run_for(pause);
  }
}

void RestoreWorld::change_topic(const std::string& topic) {
  const znodes::Topic stored = cluster_.topic(topic);
  if (stored.partitions.empty()) return admin_.create_topic(topic, configs_of(topic));
  const int64_t choice = draw_.between(0, 8);
  if (choice == 0) {
    checker_.on_topic_deleted(stored.id);
    admin_.delete_topic(topic);
    if (!draw_.one_in(4)) admin_.create_topic(topic, configs_of(topic));
  } else if (choice == 1) {
    admin_.add_partition(topic);
  } else if (choice <= 3) {
    const int64_t index = draw_.between(0, std::ssize(stored.partitions) - 1);
    admin_.reassign({topic, PartitionIndex(static_cast<int32_t>(index))});
  } else if (choice <= 5) {
    std::string& value = min_insync_replicas_[topic];
    value = value == "1" ? "2" : "1";
    admin_.set_config(topic, "min.insync.replicas", value);
  } else {
    // A request with an unknown outcome permits deletions, but does not end them.
    const bool limits = !checker_.has_limited_retention(topic) && draw_.one_in(2);
    if (admin_.set_config(topic, "retention.ms", retention_text(limits)) || limits)
      checker_.on_retention_set(topic, limits);
  }
}

void RestoreWorld::disturb_broker() {
  BrokerMachine& broker = *draw_.one_of(cluster_.brokers);
  if (broker.state() == State::down) return start(broker);
  if (!has_lost_power_ && draw_.one_in(3)) {
    has_lost_power_ = true;
    checker_.lose_power(broker);
  } else {
    draw_.one_in(2) ? broker.stop() : broker.kill();
  }
}

// A follower outside the ISR may then have the only copy of records that the leader committed
// alone.
void RestoreWorld::lose_power_during_catch_up() {
  const std::vector<TopicPartition> partitions = cluster_.partitions();
  if (partitions.empty()) return;
  const TopicPartition tp = draw_.one_of(partitions);
  znodes::PartitionState state = cluster_.state(tp);
  if (std::erase(state.isr, state.leader) == 0 || state.isr.empty()) return;
  min_insync_replicas_[tp.topic] = "1";
  admin_.set_config(tp.topic, "min.insync.replicas", "1");
  for (const BrokerId id : state.isr) {
    cluster_.broker(id).stop();
    cluster_.run_for(Duration::seconds(2));
  }
  BrokerMachine& follower = cluster_.broker(draw_.one_of(state.isr));
  const RecordsOnDisk written = records_on(cluster_.broker(state.leader), tp.str());
  if (written.empty()) return;
  start(follower);
  cluster_.run_until(
      Duration::seconds(1),
      [&] { return records_on(follower, tp.str()).contains(written.rbegin()->first); },
      Duration::millis(1));
  follower.kill();
  has_lost_power_ = true;
  checker_.lose_power(cluster_.broker(state.leader));
  start(cluster_.broker(state.leader));
  cluster_.run_for(Duration::seconds(12));
}

void RestoreWorld::fail_zookeeper() {
  cluster_.note("ZooKeeper fails");
  for (const auto& each : cluster_.brokers)
    each->disconnect_session(static_cast<FakeSession::UnderWay>(draw_.between(0, 2)));
  cluster_.run_for(draw_.span({}, Duration::millis(500)));
  const bool ends_all = draw_.one_in(2);
  for (const auto& each : cluster_.brokers)
    if (ends_all || draw_.one_in(2)) draw_.one_in(2) ? each->stop() : each->kill();
  const auto is_stopping = [](const auto& each) { return each->state() == State::stopping; };
  cluster_.run_until(
      Duration::seconds(ends_all ? 15 : 1),
      [&] { return std::ranges::none_of(cluster_.brokers, is_stopping); }, kRestInterval);
  for (const auto& each : cluster_.brokers)
    if (is_stopping(each)) each->kill();
  if (!restores_) return;
  const bool is_empty = backup_.zxid == 0, has_next_epoch = draw_.one_in(2);
  cluster_.note(fmt::format("ZooKeeper is restored to zxid {}{}", backup_.zxid,
                            has_next_epoch ? ", and begins the next epoch" : ""));
  cluster_.zookeeper.restore(
      backup_, has_next_epoch ? FakeZookeeper::Zxids::next_epoch : FakeZookeeper::Zxids::continued);
  ++counts_.restores;
  if (is_empty || draw_.one_in(3)) run_tool();
}

void RestoreWorld::run_tool() {
  // The command rejects a ZooKeeper in which brokers are registered.
  cluster_.run_until(
      Duration::seconds(3),
      [this] { return cluster_.zookeeper.children(std::string(znodes::kBrokerIds)).empty(); },
      kRestInterval);
  const std::vector<BrokerId> order = cluster_.shuffled_brokers();
  cluster_.broker(order.front()).kill();
  for (const BrokerId id : order) {
    BrokerMachine& broker = cluster_.broker(id);
    if (broker.state() != State::down || (id != order.front() && draw_.one_in(2))) continue;
    Status status = run_tool_on(broker);
    if (status.code() == ErrorCode::INCONSISTENT_TOPIC_ID) {
      resolve_topic_conflicts(broker);
      status = run_tool_on(broker);
    }
    if (!status) cluster_.violated("the tool fails: " + status.error().message);
  }
}

Status RestoreWorld::run_tool_on(BrokerMachine& broker) {
  cluster_.note("the tool runs on " + broker.host());
  ++counts_.tool_runs;
  Result<LocalLogs> logs =
      list_stored_logs(broker.disk(), {std::make_shared<DirectoryHealth>(kRestoredLogDir)});
  if (!logs) return logs.error();
  logs->cluster_id = cluster_id_;
  logs->broker = BrokerId(broker.id());
  FakeSession session(cluster_.zookeeper, cluster_.zookeeper_loop);
  MetadataRecovery recovery(session, *std::move(logs),
                            {.random = draw_.next(), .report = [this](const std::string& change) {
                               cluster_.note("  " + change);
                             }});
  return await_command([&](auto done) { recovery.run(std::move(done)); });
}

// Follows the instructions in the error message. It removes only logs of deleted topics.
void RestoreWorld::resolve_topic_conflicts(BrokerMachine& broker) {
  ++counts_.topic_conflicts;
  for (const std::string& log : log_names_on(broker)) {
    const DirectoryName parsed = *parse_directory_name(log);
    if (parsed.kind != DirectoryName::Kind::partition) continue;
    const std::string& topic = parsed.partition.topic;
    const TopicId local = topic_id_on(broker, log), stored = cluster_.topic(topic).id;
    if (local.is_zero() || stored.is_zero() || local == stored) continue;
    if (checker_.is_deleted(local)) {
      cluster_.note("the operator removes " + log + " from " + broker.host());
      (void)broker.disk().remove_tree(kRestoredLogDir + "/" + log);
      (void)broker.disk().sync_directory(kRestoredLogDir);
    } else {
      cluster_.note("the operator removes the znodes of " + topic);
      cluster_.zookeeper.erase(znodes::topic_path(topic));
    }
  }
}

// Running brokers reconnect soon. Of the others, those among `count` random brokers start.
void RestoreWorld::bring_back(size_t count) {
  for (const BrokerId id : cluster_.shuffled_brokers()) {
    if (cluster_.broker(id).state() == State::down) continue;
    cluster_.agenda.after(draw_.span({}, Duration::millis(800)), [this, id] {
      cluster_.note(cluster_.broker(id).host() + " reaches ZooKeeper");
      cluster_.broker(id).reconnect_session();
    });
  }
  const MonoTime reconnected = cluster_.agenda.now() + Duration::millis(801);
  std::vector<BrokerId> order = cluster_.shuffled_brokers();
  order.resize(count);
  std::erase_if(order, [this](BrokerId id) { return cluster_.broker(id).state() != State::down; });
  for (const BrokerId id : order) {
    start(cluster_.broker(id));
    cluster_.run_for(draw_.span({}, Duration::millis(draw_.one_in(3) ? 4000 : 300)));
    if (id == order.back() || !draw_.one_in(8)) continue;
    set_record_pause(Duration::seconds(4));
    cluster_.run_for(
        draw_.span(Duration::seconds(10), Duration::seconds(draw_.one_in(4) ? 180 : 20)));
    set_record_pause(kRecordPauseMax);
  }
  cluster_.run_for(reconnected - cluster_.agenda.now());
}

void RestoreWorld::settle_and_check(const std::string& when) {
  set_record_pause(kRecordPauseMax);
  MonoTime complete_since = cluster_.agenda.now();
  const auto is_at_rest = [&] {
    for (const auto& each : cluster_.brokers) start(*each);
    if (!checker_.broker_unrest().empty()) complete_since = cluster_.agenda.now();
    if (restores_ && cluster_.agenda.now() - complete_since > Duration::seconds(4)) {
      elect_diverged();
      complete_since = cluster_.agenda.now();
    }
    return checker_.unrest().empty();
  };
  if (cluster_.run_until(kRestLimit, is_at_rest, kRestInterval)) {
    cluster_.run_for(kRetentionRound);
    set_record_pause({});
    cluster_.run_until(kRestLimit, is_at_rest, kRestInterval);
  }
  if (const std::string obstacle = checker_.unrest(); !obstacle.empty())
    cluster_.violated("liveness " + when + ": " + obstacle);
  if (cluster_.zookeeper.has(std::string(znodes::kGeneration))) {
    counts_.noticed = 1;
    if (!restores_) cluster_.violated("false alarm: a generation has begun without a restore");
  }
  checker_.check_records(when);
}

void RestoreWorld::elect_diverged() {
  for (const TopicPartition& tp : cluster_.partitions()) {
    if (cluster_.state(tp).leader.value >= 0 || !checker_.has_diverged(tp)) continue;
    counts_.diverged = 1;
    checker_.on_unclean_election(tp);
    admin_.elect_unclean(tp);
  }
}

// The operator takes a broker for lost, which then returns. Its records must at least be set aside.
void RestoreWorld::go_on_without_one_broker() {
  BrokerMachine& lost = *draw_.one_of(cluster_.brokers);
  lost.kill();
  kept_down_ = &lost;
  bring_back(cluster_.brokers.size());
  cluster_.run_for(Duration::seconds(3));
  for (const auto& each : cluster_.brokers) start(*each);  // A conflict may have stopped it.
  cluster_.run_for(Duration::seconds(3));
  for (const TopicPartition& tp : cluster_.partitions()) {
    if (cluster_.state(tp).leader.value >= 0) continue;
    checker_.on_unclean_election(tp);
    admin_.elect_unclean(tp);
  }
  if (draw_.one_in(2)) confirm();
  cluster_.run_for(Duration::seconds(2));
  kept_down_ = nullptr;
}

void RestoreWorld::confirm() {
  for (const std::string& topic : topics_)
    for (const auto& [key, value] : configs_of(topic)) insist_on_config(topic, key, value);
  const znodes::Generation generation = cluster_.generation();
  if (generation.is_confirmed) return;
  cluster_.note(fmt::format("the operator confirms generation {}", generation.number));
  FakeSession session(cluster_.zookeeper, cluster_.zookeeper_loop);
  const Status status = await_command(
      [&](auto done) { confirm_restore(session, generation.number, std::move(done)); });
  if (!status) cluster_.violated("the confirmation fails: " + status.error().message);
}

void RestoreWorld::check_retention_works() {
  for (const std::string& topic : topics_) insist_on_config(topic, "retention.ms", "1");
  for (const TopicPartition& tp : cluster_.partitions())
    if (!cluster_.run_until(
            kRestLimit, [&] { return checker_.leader_records(tp).empty(); }, kRestInterval))
      cluster_.violated("liveness: retention does not delete the records of " + tp.str());
}

Properties RestoreWorld::configs_of(const std::string& topic) const {
  return {{"min.insync.replicas", min_insync_replicas_.at(topic)},
          {"retention.ms", retention_text(checker_.has_limited_retention(topic))}};
}

void RestoreWorld::insist_on_config(const std::string& topic, const std::string& key,
                                    const std::string& value) {
  const auto is_done = [&] {
    return !cluster_.zookeeper.has(znodes::topic_path(topic)) ||
           cluster_.zookeeper.has(znodes::delete_topic_path(topic)) ||
           admin_.set_config(topic, key, value);
  };
  if (!cluster_.run_until(Duration::seconds(10), is_done, Duration::seconds(1)))
    cluster_.violated("liveness: " + key + " of " + topic + " cannot be set");
}

void RestoreWorld::set_record_pause(Duration pause_max) {
  for (const auto& each : producers_) each->set_pause_max(pause_max);
}

void RestoreWorld::start(BrokerMachine& broker) {
  if (broker.state() != State::down || &broker == kept_down_ || cluster_.violation()) return;
  if (cluster_.take_topic_conflict(BrokerId(broker.id()))) resolve_topic_conflicts(broker);
  broker.start();
}

// The tasks may borrow from this frame, because no task runs after a violation.
Status RestoreWorld::await_command(const std::function<void(Function<void(Status)>)>& command) {
  std::optional<Status> result;
  cluster_.zookeeper_loop.post([&] { command([&](const Status& status) { result = status; }); });
  if (!cluster_.run_until(kRestLimit, [&] { return result.has_value(); }))
    cluster_.violated("liveness: a command does not end");
  return result.value_or(Status());
}

}  // namespace

RestoreCounts& RestoreCounts::operator+=(const RestoreCounts& other) {
  acknowledged += other.acknowledged;
  restores += other.restores;
  tool_runs += other.tool_runs;
  topic_conflicts += other.topic_conflicts;
  noticed += other.noticed;
  diverged += other.diverged;
  return *this;
}

std::string RestoreCounts::str() const {
  return fmt::format(
      "{} records acknowledged, {} restores, {} runs of the tool, {} conflicts of topic ids; {} "
      "seeds noticed a restore, {} had diverged logs",
      acknowledged, restores, tool_runs, topic_conflicts, noticed, diverged);
}

RestoreRunReport run_restore_seed(const RestoreRunSettings& settings) {
  return RestoreWorld(settings).run();
}

}  // namespace quokka::simulation
