#include "broker/recovery/recovery_subsystem.h"

#include "broker/control/control_requests.h"
#include "broker/log/log_directories.h"
#include "broker/recovery/pending_deletions.h"
#include "broker/recovery/stored_logs.h"
#include "broker/replica/replica_control.h"
#include "broker/replica/replica_table.h"
#include "coord/recovery/generation.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// The pause grows with the cluster, so that all brokers together stamp at most 100 times a second.
constexpr Duration kStampPauseMin = Duration::millis(100),
                   kStampPausePerBroker = Duration::millis(10);
constexpr Duration kRecoveryRetry = Duration::seconds(1), kLastStampTimeout = Duration::seconds(1);

class PostingWaiter final : public FetchWaiter {
 public:
  PostingWaiter(Loop& loop, std::function<void()> task) : loop_(loop), task_(std::move(task)) {}
  void wake() override { loop_.post(task_); }

 private:
  Loop& loop_;
  const std::function<void()> task_;
};

std::string advice_for_awaited(const znodes::Generation& generation, const ClusterView& view) {
  std::vector<BrokerId> stopped, unscanned;
  for (const BrokerId id : generation.awaited()) {
    if (!view.is_live(id)) stopped.push_back(id);
    if (!generation.scanned.contains(id)) unscanned.push_back(id);
  }
  std::vector<std::string> steps;
  if (!unscanned.empty())
    steps.push_back(
        "Kafka and releases up to 0.4.0 cannot report their logs. If that applies to " +
        brokers_text(unscanned) +
        ", stop all brokers of the cluster, beginning with those. Run `quokka recover-metadata "
        "--config FILE --execute` on each of those, and start them last.");
  steps.emplace_back(
      "Repeat the lost config changes before you start Kafka or a release up to 0.4.0.");
  if (!stopped.empty()) steps.push_back("Start " + brokers_text(stopped) + ".");
  // The election would pass over the logs of a broker that is not lost.
  if (!stopped.empty() && std::ranges::includes(stopped, unscanned))
    steps.emplace_back(
        "To go on without a broker that is lost, run kafka-leader-election.sh --bootstrap-server "
        "HOST:PORT --election-type unclean --all-topic-partitions once, and add --force when you "
        "run `quokka confirm-restore --execute`.");
  return joined(steps, " ");
}

}  // namespace

RecoverySubsystem::RecoverySubsystem(NodeContext& context)
    : context_(context), hold_(context.services().get<LogDirectories>().deletion_hold()) {
  context.services().provide(guard_);
  context.metrics().gauge("kafka_server_KafkaServer", "UnconfirmedRestore", {},
                          [this] { return hold_.awaits_confirmation() ? 1.0 : 0.0; });
}

RecoverySubsystem::~RecoverySubsystem() {
  if (session_ != nullptr) session_->remove_listener(*this);
}

// No broker can notice a restore while only those run that were down since the backup. Each of
// them has to start first, so a start moves the cluster away from the ids that may have been lost.
// A new or wiped broker has no stamp to compare, so it skips producer ids too.
void RecoverySubsystem::check_at_start(const MetadataStamp& on_disk, StepDone done) {
  stamp_ = on_disk;
  // The disk was cloned or reused, or another program has run on it since.
  if (stamp_.owner != context_.self() || stamp_.peers.empty())
    stamp_ = {
        .count = on_disk.count, .owner = context_.self(), .foreign_count = on_disk.foreign_count};
  session_ = &context_.services().get<ZookeeperSession>();
  auto check = scope_.bind([this, done = std::move(done)](const Status& status) mutable {
    if (!status) return done(status);
    started_ = std::move(done);
    session_->add_listener(*this);
    begin_round();
  });
  pause_.begin(stamp_.peers);
  guard_.prepare_producer_ids(std::move(check));
}

void RecoverySubsystem::start() {
  waiter_ = std::make_shared<PostingWaiter>(context_.loop(),
                                            scope_.bind([this] { watch_control_requests(); }));
  watch_control_requests();
}

void RecoverySubsystem::watch_control_requests() {
  ControlNews& news = context_.services().get<ReplicaTable>().control_news();
  while (!news.park(waiter_, news.revision())) {
  }
  on_change();
}

void RecoverySubsystem::tick() {
  if (session_ == nullptr) return;
  pause_.tick(generation_.number);
  if (waiter_) reload_.advance();
  if (hold_.has_unconfirmed_report() && !hold_.awaits_confirmation() && session_->is_connected())
    hold_deletions(*session_, hold_.reported_generation(), [](const Status& status) {
      if (!status)
        log_error_every(Duration::seconds(30), "Cannot record the restore of ZooKeeper: {}",
                        status.error().message);
    });
  if (context_.view().get()->revision() != stamped_view_) on_change();
}

void RecoverySubsystem::on_change() {
  has_changes_ = true;
  if (!is_round_active_ && session_ != nullptr && session_->is_connected()) begin_round();
}

// The other listeners act only when their reads have completed, so the hold precedes them.
void RecoverySubsystem::on_session(SessionEvent event) {
  if (event != SessionEvent::established && event != SessionEvent::reconnected)
    return guard_.on_disconnected();
  guard_.on_reconnected(Duration::millis(session_->session_timeout_ms()));
  if (!hold_.is_active()) hold_.set(DeletionHold::State::checking);
  must_compare_ = true;
  begin_round();
}

void RecoverySubsystem::on_watch(WatchEvent, const std::string& path) {
  if (path == znodes::kProducerIdBlock) watch_producer_ids();
  if (path == znodes::kGeneration) compare_soon();
}

void RecoverySubsystem::compare_soon() {
  must_compare_ = true;
  on_change();
}

void RecoverySubsystem::watch_producer_ids() {
  session_->get(std::string(znodes::kProducerIdBlock), Watch::yes,
                scope_.bind([this](ZkOutcome, const ZnodeData& data, const ZnodeStat&) {
                  const auto block = znodes::parse_producer_id_block(data.value_or(""));
                  if (!block || block->last <= stamp_.producer_id_max) return;
                  stamp_.producer_id_max = block->last;
                  on_change();
                }));
}

void RecoverySubsystem::begin_round() {
  round_.restart();
  recovery_.reset();
  is_round_active_ = true;
  has_changes_ = false;
  if (!std::exchange(must_compare_, false)) return raise_stamp();
  // A write passes through the ensemble's leader even if it fails, so a lagging server cannot look
  // like a restored one to the reads that follow. It may still lack a term stamp that arrives
  // later.
  session_->create(std::string(znodes::kStamps), std::nullopt, CreateMode::persistent,
                   [](ZkOutcome, const std::string&) {});
  session_->exists(
      std::string(znodes::kGeneration), Watch::yes,
      round_.bind([this, term = stamp_.term](ZkOutcome, const ZnodeStat&) { read(term, false); }));
}

void RecoverySubsystem::read(const TermStamp& term, bool has_recovered) {
  read_znodes(*session_,
              {znodes::stamp_path(context_.self()), std::string(znodes::kGeneration),
               znodes::term_stamp_path(term), std::string(znodes::kStamps),
               std::string(znodes::kControllerEpoch), std::string(znodes::kControllerRun),
               std::string(znodes::kGeneration)},
              round_.bind([this, term, has_recovered](const Result<StoredZnodes>& now) {
                now ? compare(*now, term, has_recovered) : end_round(now.error());
              }));
}

void RecoverySubsystem::compare(const StoredZnodes& now, const TermStamp& term,
                                bool has_recovered) {
  const std::string text = now[0].data.value_or("");
  const int64_t count = number_in<int64_t>(text.substr(0, text.find(' '))).value_or(0);
  const bool has_stamp = !stamp_.peers.empty();
  const BrokerId self = context_.self();
  const Result<znodes::Generation> generation = znodes::parse_generation(now[1].data.value_or(""));
  // A recovery repairs the count, but cannot repair the term stamp.
  const bool has_just_reported = generation && generation->number > stamp_.generation &&
                                 generation->reported.contains(self) &&
                                 generation->ahead.contains(self);
  const bool is_term_lost =
      !has_just_reported && znodes::lacks_term_stamp(now[2].data.value_or(""), term);
  const bool is_stamp_lost = has_stamp && (count < stamp_.count || is_term_lost);
  if (!must_compare_ && (has_recovered || !is_stamp_lost)) guard_.on_compared();
  if (!generation) return end_round(generation.error());
  generation_ = *generation;
  // No other broker knew of this one, or one of its disks was offline when it reported.
  const bool collects_logs = !generation_.is_confirmed && !generation_.members.empty();
  bool was_overlooked = generation_.reported.contains(self) ? has_stamp : collects_logs;
  if (generation_.awaits(self)) was_overlooked = generation_.ahead.contains(self);
  was_overlooked = was_overlooked && started_ && generation_.number > stamp_.generation;
  const bool is_ahead = !has_recovered && (was_overlooked || is_stamp_lost);
  const bool is_held = must_hold(is_ahead);
  if (is_held && !hold_.awaits_confirmation())
    log_error(
        "ZooKeeper was restored from a backup, or has lost data. Nothing is deleted until you "
        "have checked the configs and run `quokka confirm-restore --bootstrap-server HOST:PORT`");
  if (!is_held && hold_.awaits_confirmation()) {
    log_info("The restore of ZooKeeper is confirmed, so deletions resume");
    pause_.end();
  }
  hold_.set_confirmed_generation(generation_.number - (generation_.is_confirmed ? 0 : 1));
  hold_.set(is_held ? DeletionHold::State::unconfirmed : DeletionHold::State::released);
  const bool is_mixed = has_foreign_history(now, count);
  // This also applies after the confirmation, because absent replicas still await their verdict.
  if (is_mixed && generation_.number > 0 && !generation_.is_mixed)
    return mark_generation_mixed(*session_, generation_.number,
                                 round_.bind([this, term, has_recovered](const Status& status) {
                                   // INVALID_REQUEST means that a peer has begun another
                                   // generation.
                                   const bool goes_on =
                                       status || status.code() == ErrorCode::INVALID_REQUEST;
                                   goes_on ? read(term, has_recovered) : end_round(status);
                                 }));
  if (is_ahead || generation_.awaits(self))
    return recover(is_ahead, is_mixed, is_stamp_lost ? now[0].stat.mzxid : -1);

  stamp_.count = std::max(stamp_.count, std::min(count, INT64_MAX / 2));
  stamp_znode_ = now[0];
  watch_producer_ids();
  raise_stamp();
}

// A broker that is just starting needs no reload, because it has yet to read the configs.
bool RecoverySubsystem::must_hold(bool is_ahead) {
  if (is_ahead || !generation_.is_confirmed) {
    reload_.reset();
    return true;
  }
  if (!hold_.awaits_confirmation() || started_ || reload_.is_done()) return false;
  reload_.request();
  if (waiter_) reload_.advance();
  return true;
}

// Returns true if Kafka or an earlier release has run since the stamp that ZooKeeper has of this
// broker. After a restore, that stamp is from the backup.
bool RecoverySubsystem::has_foreign_history(const StoredZnodes& now, int64_t stored_count) {
  const StoredZnode &own = now[0], &all = now[3], &epoch = now[4], &run = now[5],
                    &generation = now[6];
  if (is_latest_controller_foreign(epoch, run, generation))
    stamp_.foreign_count = MetadataStamp::kNextCount;
  return stamp_.foreign_count > stored_count ||
         (!stamp_.peers.empty() && all.stat.version > 0 && all.stat.mzxid >= own.stat.mzxid);
}

void RecoverySubsystem::recover(bool is_ahead, bool is_mixed, int64_t common_zxid) {
  auto run = [this, is_ahead, is_mixed, common_zxid](Result<LocalLogs> logs) {
    if (!logs) return end_round(logs.error());
    logs->cluster_id = context_.services().get<const BrokerIdentity>().cluster_id;
    logs->broker = context_.self();
    MetadataRecovery::Settings settings{stamp_, is_ahead, common_zxid,
                                        context_.ports().random.next()};
    settings.is_mixed = is_mixed;
    settings.report = [](const std::string& change) {
      log_info("Recovering the metadata: {}", change);
    };
    // A leader with a newer epoch than ZooKeeper's rejects the leaderless role, and must not extend
    // its log while the controller compares it. The next controller confirms the valid roles.
    settings.on_joined = [&services = context_.services()] {
      if (ReplicaTable* replicas = services.find<ReplicaTable>())
        services.get<ControlRequests>().run([replicas] {
          for (const PartitionPtr& partition : replicas->all()) partition->control().suspend_role();
        });
    };
    recovery_ =
        std::make_unique<MetadataRecovery>(*session_, *std::move(logs), std::move(settings));
    recovery_->run([this](const Status& status) {
      if (!status) return end_round(status);
      guard_.on_recovered(recovery_->ended_term());
      read({}, true);
    });
  };
  round_.on_pool(
      context_.pool(),
      [&disk = context_.ports().disk,
       directories = context_.services().get<LogDirectories>().directories()] {
        return list_stored_logs(disk, directories);
      },
      std::move(run));
}

// The disk is written second, so that a crash cannot leave it ahead of ZooKeeper. The next round
// does not wait for the disk, which may hang.
void RecoverySubsystem::raise_stamp() {
  const ClusterViewPtr view = context_.view().get();
  stamped_view_ = view->revision();
  stamp_.controller_epoch = std::max(stamp_.controller_epoch, view->controller_epoch());
  // The first metadata from a controller has only the brokers.
  if (view->partition_count() > 0 && generation_.is_confirmed) stamp_.peers = {context_.self()};
  for (const auto& [id, replicas] : view->replica_counts()) stamp_.peers.insert(id);
  for (const BrokerView& broker : view->brokers()) stamp_.peers.insert(broker.id);
  const bool is_foreign = stamp_.foreign_count == MetadataStamp::kNextCount;
  auto written = [this, is_foreign, term = stamp_.term](const MultiResult& result) {
    if (result.outcome != ZkOutcome::ok)
      return end_round(
          zookeeper_error("write", znodes::stamp_path(context_.self()), result.outcome));
    stamp_znode_.stat.version = stamp_znode_.exists ? stamp_znode_.stat.version + 1 : 0;
    stamp_znode_.exists = true;
    ++stamp_.count;
    if (is_foreign) stamp_.foreign_count = stamp_.count;
    if (stamp_.term == term && !must_compare_) stamp_.term = {};
    stamp_.peers.insert(context_.self());
    stamp_.generation = std::max(stamp_.generation, generation_.number);
    context_.services().get<LogDirectories>().store_stamp(
        stamp_, scope_.bind([this, count = stamp_.count](const Status& status) {
          if (!status) stamped_view_ = UINT64_MAX;  // The next tick tries again.
          if (stopped_ && count == stamp_.count) std::exchange(stopped_, nullptr)({});
        }));
    end_round({});
  };
  std::vector ops{stamp_znode_.put(std::to_string(stamp_.count + 1).append(pause_.stamp_suffix()))};
  if (is_foreign) ops.push_back(ZkOp::set(std::string(znodes::kStamps), "", kAnyVersion));
  // The first stamp after a recovery must not hide a second restore of the same backup.
  if (generation_.number > 0)
    ops.push_back(ZkOp::check(std::string(znodes::kGeneration), kAnyVersion));
  session_->multi(std::move(ops), round_.bind(std::move(written)));
}

void RecoverySubsystem::end_round(const Status& status) {
  const bool is_connected = session_->is_connected();
  last_round_ = is_connected ? status : Status();
  if (!status) {
    has_changes_ = true;
    must_compare_ = true;
  }
  const auto brokers = std::ssize(context_.view().get()->brokers());
  const Duration pause = std::max(kStampPauseMin, Duration{kStampPausePerBroker.us * brokers});
  round_.call_after(status ? pause : kRecoveryRetry, [this] {
    is_round_active_ = false;
    if (has_changes_) on_change();
  });
  if (!status && !is_connected) return;
  if (started_) return std::exchange(started_, nullptr)(status);
  if (status.code() == ErrorCode::INCONSISTENT_CLUSTER_ID ||
      status.code() == ErrorCode::INCONSISTENT_TOPIC_ID)
    return context_.fail(status.error().message);
  if (!status)
    log_error_every(Duration::seconds(30),
                    "Cannot compare the logs with ZooKeeper, and trying again: {}",
                    status.error().message);
}

// The last stamp covers the changes of the controlled shutdown.
void RecoverySubsystem::stop(Task done) {
  StepDone close = [this, done = std::move(done)](const Status&) mutable {
    scope_.close();
    round_.close();
    reload_.reset();
    guard_.stop();
    pause_.stop();
    recovery_.reset();
    if (session_ != nullptr) std::exchange(session_, nullptr)->remove_listener(*this);
    done();
  };
  if (!waiter_ || !session_->is_connected()) return close({});
  stopped_ = context_.with_timeout(kLastStampTimeout, {}, std::move(close));
  must_compare_ = true;  // The round that this one replaces may have a write in flight.
  begin_round();
}

Problems RecoverySubsystem::restore_problems() const {
  const std::string subject = "metadata generation " + std::to_string(generation_.number);
  Problems found{
      {"restore-unconfirmed", Severity::warning, subject, std::nullopt,
       "ZooKeeper was restored from a backup, or has lost data. Its configs may be outdated, so "
       "retention and compaction are paused, and no replicas, offsets or share state are deleted.",
       "Repeat the changes of configs, ACLs, quotas and credentials that the backup lacks. Then "
       "run `quokka confirm-restore --bootstrap-server HOST:PORT`, which shows what would be "
       "deleted."}};
  if (const std::vector<BrokerId> awaited = generation_.awaited(); !awaited.empty())
    found.push_back(
        {"restore-awaits-brokers", Severity::error, subject, std::nullopt,
         "Since ZooKeeper was restored, the logs of " + brokers_text(awaited) +
             " have not been reported. They may have topics and records that no other broker has.",
         advice_for_awaited(generation_, *context_.view().get())});
  return found;
}

void RecoverySubsystem::find_problems(const Question& question, Function<void(Problems)> done) {
  if (question.group || question.client) return done({});
  if (!hold_.is_active()) return done(pause_.problems());
  if (!last_round_)
    return done(
        {{"restore-awaits-brokers", Severity::error,
          "broker " + std::to_string(context_.self().value), std::nullopt,
          "The broker cannot compare its logs with ZooKeeper, and deletes nothing meanwhile: " +
              last_round_.error().message,
          "Correct the cause. The broker tries again every second."}});
  if (!hold_.awaits_confirmation()) return done({});
  if (question.topic) return done(restore_problems());
  Problems known = restore_problems();
  if (question.plan_id != 0) {
    const std::string self = brokers_text({context_.self()});
    // A stopping broker has unloaded its groups, so its plan would lack their offsets.
    const bool can_plan =
        waiter_ && !context_.is_stopping() && session_ != nullptr && session_->is_connected();
    const std::optional<Status> configs =
        can_plan ? reload_.poll_plan(question.plan_id) : std::nullopt;
    if (!configs) {
      known.push_back({"restore-plan-pending", Severity::warning, self, std::nullopt,
                       "The broker is stopping, or has not reloaded the configs yet.",
                       "Try again in a minute."});
      return done(std::move(known));
    }
    if (!*configs)
      known.push_back({"restore-config-unreadable", Severity::error, self, std::nullopt,
                       configs->error().message, "Correct the cause, and check the plan again."});
  }
  context_.pool().run(
      [&context = context_, found = std::move(known), done = std::move(done)]() mutable {
        for (Problem& each : pending_log_deletions(context.services().get<LogDirectories>(),
                                                   context.self(), context.loop().wall_now()))
          found.push_back(std::move(each));
        done(std::move(found));
      });
}

}  // namespace quokka
