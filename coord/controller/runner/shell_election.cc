// Standing for election at /controller, winning it, losing it.
#include <algorithm>

#include "coord/controller/runner/shell.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {

ControllerRunner::Shell::Shell(RunnerConfig config, RunnerDefaults defaults, Ports ports, std::shared_ptr<Published> published)
    : config_(std::move(config)),
      defaults_(std::move(defaults)),
      ports_(ports),
      published_(std::move(published)),
      waits_(ports.loop),
      propagation_(ports.loop) {}

ControllerRunner::Shell::~Shell() {
  if (running_) ports_.session.remove_listener(*this);
}

void ControllerRunner::Shell::start() {
  running_ = true;
  ports_.session.add_listener(*this);
  audits_.call_after(kAuditInterval, [this] { audit(); });
}

void ControllerRunner::Shell::stop() {
  if (!running_) return;
  running_ = false;
  registered_ = false;
  ports_.session.remove_listener(*this);
  audits_.restart();
  resign("the broker stops");
  waits_.end_all(ErrorCode::NOT_CONTROLLER);
}

void ControllerRunner::Shell::stop_without_callbacks() {
  refuse_current_ = nullptr;
  waiting_.clear();
  alter_partitions_.clear();
  waits_.drop_all();
  propagation_.drop_all();
  stop();
}

void ControllerRunner::Shell::stand_for_election() {
  if (!running_) return;
  registered_ = true;
  look_at_controller();
}

void ControllerRunner::Shell::on_session(SessionEvent event) {
  view_when_connected_ = ports_.view.get()->revision();
  connected_at_ = ports_.loop.now();
  if (core_) doubt_registrations();
  switch (event) {
    case SessionEvent::expired:
      // /controller went with the session; somebody else may be elected already.
      if (guard_on("H29 d")) registered_ = false;
      if (guard_on("H29 c")) resign("the ZooKeeper session expired");
      publish_controller(kNoLeader);
      break;
    case SessionEvent::established:  // registration comes first: stand_for_election
    case SessionEvent::disconnected: break;
    case SessionEvent::reconnected: has_reconnected_ = is_active(); break;
  }
}

// Watches are re-armed by reading: whatever happened, the truth is read once more.
void ControllerRunner::Shell::look_at_controller() {
  if (!registered_ || electing_) return;
  const std::string path(znodes::kController);
  ports_.session.exists(path, Watch::yes, [](ZkOutcome, const ZnodeStat&) {});
  ports_.session.get(path, Watch::yes, in_term([](Shell& self, ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
                       self.on_controller_read(outcome, data, stat);
                     }));
}

void ControllerRunner::Shell::on_controller_read(ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) {
  if (electing_) return;
  if (outcome == ZkOutcome::no_node) {
    publish_controller(kNoLeader);
    if (is_active()) resign("/controller was deleted");
    return begin_election();
  }
  if (outcome != ZkOutcome::ok) {
    if (outcome != ZkOutcome::session_expired) log_error("Cannot read /controller in ZooKeeper: {}. The broker tries again", outcome);
    return;  // the audit reads it again
  }
  auto parsed = znodes::parse_controller(data ? *data : std::string());
  if (!parsed) return replace_controller_znode(parsed.error(), stat);
  if (parsed->kraft_epoch >= 0) {
    resign("a KRaft controller holds the cluster");
    return refuse("/controller names a KRaft controller: the cluster is being migrated to KRaft, which this broker does not support");
  }
  publish_controller(parsed->broker);
  const bool ours = stat.ephemeral_owner == ports_.session.session_id() && parsed->broker == config_.controller.id;
  if (ours && !is_active()) {
    // Ours without acting on it would leave the cluster without a controller: give it up, and stand again when it is gone.
    log_warn("Deleting /controller: it names this broker, which does not act as controller");
    ports_.session.remove(std::string(znodes::kController), kAnyVersion, [](ZkOutcome) {});
  } else if (!ours && is_active()) {
    resign("another broker is the controller");
  }
  if (must_check_successor_ && parsed->broker != config_.controller.id) check_successor(stat);
  if (!ours) replace_if_foreign(stat);
}

// In a restored ZooKeeper, a broker that has just started can win the epoch that this one still held. Brokers have then obeyed both, and may take this
// one for the controller for good. Only a new election corrects their metadata.
void ControllerRunner::Shell::check_successor(const ZnodeStat& controller) {
  const std::string path(znodes::kControllerEpoch);
  ports_.session.get(path, Watch::no, in_term([path, controller](Shell& self, ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) {
                       if (outcome != ZkOutcome::ok || stat.mzxid != controller.czxid) return;
                       const auto epoch = znodes::parse_controller_epoch(data.value_or(""));
                       self.must_check_successor_ = epoch && *epoch == self.epoch_;
                       if (!self.must_check_successor_) return;
                       log_error(
                           "Deleting /controller, because another broker has won controller epoch {}, which this one held: ZooKeeper's data is older, as "
                           "after a backup was restored. A controller with a newer epoch is elected",
                           self.epoch_);
                       std::vector<ZkOp> ops;
                       ops.push_back(ZkOp::check(path, stat.version));
                       ops.push_back(ZkOp::remove(std::string(znodes::kController), kAnyVersion));
                       self.ports_.session.multi(std::move(ops), [](MultiResult) {});
                     }));
}

// Somebody wrote into it. Its owner gives it up, so that a controller is elected anew; one without owner was created by hand and would stay for ever.
void ControllerRunner::Shell::replace_controller_znode(const Error& problem, const ZnodeStat& stat) {
  if (stat.ephemeral_owner != 0 && stat.ephemeral_owner != ports_.session.session_id())
    return log_error("Cannot parse /controller, which another broker has to replace. If it does not, delete the znode: {}", problem.message);
  log_error("Deleting /controller, so that a controller is elected anew, because it cannot be parsed: {}", problem.message);
  ports_.session.remove(std::string(znodes::kController), stat.version, [](ZkOutcome) {});
}

bool ControllerRunner::Shell::is_unreachable() const {
  const auto own = suspicions_.suspects.find(config_.controller.id);
  return own != suspicions_.suspects.end() && own->second.is_unreachable;
}

void ControllerRunner::Shell::begin_election() {
  if (is_unreachable()) return;
  electing_ = true;
  check_migration();
}

void ControllerRunner::Shell::check_migration() {
  ports_.session.get(std::string(znodes::kMigration), Watch::no, in_term([](Shell& self, ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) {
                       if (outcome == ZkOutcome::ok && znodes::is_migrating(data.value_or("")))
                         return self.refuse("/migration says that the cluster is being migrated to KRaft, which this broker does not support");
                       if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node) return self.give_up("/migration cannot be read", outcome);
                       self.read_epoch();
                     }));
}

void ControllerRunner::Shell::read_epoch() {
  const std::string path(znodes::kControllerEpoch);
  ports_.session.get(std::string(znodes::kControllerRun), Watch::no, in_term([](Shell& self, ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) {
                       self.controller_run_ = outcome == ZkOutcome::no_node ? ZnodeData() : data.value_or("");
                     }));
  ports_.session.get(path, Watch::no, in_term([path](Shell& self, ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
                       if (outcome == ZkOutcome::no_node) {
                         // Somebody else may create it first: read again in any case.
                         auto read = self.in_term([](Shell& again, ZkOutcome created, const std::string&) {
                           const bool exists = created == ZkOutcome::ok || created == ZkOutcome::node_exists || created == ZkOutcome::connection_loss;
                           if (exists) return again.read_epoch();
                           again.give_up("/controller_epoch cannot be created", created);
                         });
                         return self.ports_.session.create(path, znodes::encode_controller_epoch(ControllerEpoch(0)), CreateMode::persistent, std::move(read));
                       }
                       if (outcome != ZkOutcome::ok) return self.give_up("/controller_epoch cannot be read", outcome);
                       // Brokers refuse a lower epoch than they know, so that one which was removed or written over must not begin anew.
                       ControllerEpoch last = self.ports_.view.get()->controller_epoch();
                       const auto epoch = znodes::parse_controller_epoch(data ? *data : std::string());
                       if (!epoch)
                         log_error("Using the last known controller epoch, {1}, because /controller_epoch cannot be parsed: {0}",
                                   epoch.error().message, last);
                       last = std::max({last, epoch ? *epoch : ControllerEpoch(), ControllerEpoch(0)});
                       if (last.value == INT32_MAX) return self.give_up(path + " cannot be raised: set it to a lower number");
                       self.seize(last, stat.version);
                     }));
}

void ControllerRunner::Shell::seize(ControllerEpoch epoch, int32_t epoch_version) {
  if (is_unreachable()) {
    electing_ = false;
    return look_at_controller();
  }
  const ControllerEpoch next = epoch.next();
  znodes::Controller content;
  content.broker = config_.controller.id;
  content.timestamp = ports_.loop.wall_now();
  std::vector<ZkOp> ops;
  if (std::exchange(foreign_epoch_version_, std::nullopt) == epoch_version)
    ops.push_back(ZkOp::remove(std::string(znodes::kController), kAnyVersion));
  ops.push_back(ZkOp::create(std::string(znodes::kController), znodes::encode(content), CreateMode::ephemeral));
  ops.push_back(ZkOp::set(std::string(znodes::kControllerEpoch), znodes::encode_controller_epoch(next), epoch_version));
  const std::string run_path(znodes::kControllerRun), run = znodes::encode(znodes::extend_controller_run(controller_run_.value_or(""), next));
  ops.push_back(controller_run_ ? ZkOp::set(run_path, run, kAnyVersion) : ZkOp::create(run_path, run));
  ports_.session.multi(std::move(ops), in_term([next, epoch_version](Shell& self, MultiResult result) {
                         switch (result.outcome) {
                           case ZkOutcome::ok: return self.elected(next, epoch_version + 1);
                           // Somebody was faster; or this broker was, and lost the answer (H30).
                           case ZkOutcome::node_exists:
                           case ZkOutcome::bad_version:
                           case ZkOutcome::connection_loss: return self.recognise(next);
                           case ZkOutcome::no_node:
                             self.ports_.session.create("/cluster", std::nullopt, CreateMode::persistent, [](ZkOutcome, const std::string&) {});
                             return self.recognise(next);
                           default: return self.give_up("/controller cannot be created", result.outcome);
                         }
                       }));
}

// Whose is /controller? If it was created in this session by the same transaction that set the epoch this broker proposed, the election was won.
void ControllerRunner::Shell::recognise(ControllerEpoch epoch) {
  struct Found {
    ZnodeStat controller;
    bool ours = false;
  };
  auto found = std::make_shared<Found>();
  ports_.session.get(std::string(znodes::kController), Watch::no, in_term([found](Shell& self, ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
                       auto parsed = znodes::parse_controller(outcome == ZkOutcome::ok && data ? *data : std::string());
                       found->controller = stat;
                       found->ours = outcome == ZkOutcome::ok && parsed && parsed->broker == self.config_.controller.id && guard_on("H30") &&
                                     stat.ephemeral_owner == self.ports_.session.session_id();
                     }));
  ports_.session.get(std::string(znodes::kControllerEpoch), Watch::no,
                     in_term([found, epoch](Shell& self, ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
                       if (outcome == ZkOutcome::ok && found->ours && stat.mzxid == found->controller.czxid) {
                         auto parsed = znodes::parse_controller_epoch(data ? *data : std::string());
                         if (parsed && *parsed == epoch) return self.elected(epoch, stat.version);
                       }
                       self.electing_ = false;
                       self.look_at_controller();
                     }));
}

void ControllerRunner::Shell::elected(ControllerEpoch epoch, int32_t epoch_version) {
  term_.restart();
  electing_ = false;
  epoch_ = epoch;
  epoch_version_ = epoch_version;
  term_stamp_ = TermStamp::begin(epoch, ports_.random.next());
  must_check_successor_ = true;
  marks_ = Marks();
  published_->elected_us.store(ports_.loop.now().us);
  published_->active.store(true, std::memory_order_release);
  publish_controller(config_.controller.id);
  log_info("broker {} is the controller, epoch {}", config_.controller.id, epoch);
  look_at_controller();  // from now on somebody may take it away
  reader_ = ClusterReader::make(ports_.session, in_term([](Shell& self, ZkOutcome outcome, std::string path) {
                                  self.give_up(path + " cannot be read", outcome);
                                }));
  begin_reading();
}

void ControllerRunner::Shell::raise_epoch(ControllerEpoch known) {
  std::vector<ZkOp> ops;
  ops.push_back(ZkOp::set(std::string(znodes::kControllerEpoch), znodes::encode_controller_epoch(known), epoch_version_));
  // Without this write, brokers would take the new epoch for that of a foreign controller.
  ops.push_back(ZkOp::set(std::string(znodes::kControllerRun), znodes::encode(znodes::extend_controller_run(controller_run_.value_or(""), epoch_)), kAnyVersion));
  ops.push_back(ZkOp::remove(std::string(znodes::kController), kAnyVersion));
  ports_.session.multi(
      std::move(ops), in_term([known](Shell& self, MultiResult result) {
        if (result.outcome == ZkOutcome::ok)
          log_error(
              "The epoch in {} was {}, and brokers know a controller of epoch {}: ZooKeeper's data is older, as after a backup was restored. "
              "A controller with a newer epoch is elected",
              znodes::kControllerEpoch, self.epoch_, known);
        self.look_at_controller();
      }));
}

void ControllerRunner::Shell::resign(const char* why) {
  term_.restart();
  electing_ = false;
  busy_ = false;
  if (reader_) reader_->stop();
  reader_.reset();
  if (published_->active.exchange(false)) {
    log_info("Broker {} has resigned as the controller of epoch {}: {}", config_.controller.id, epoch_, why);
    ports_.peers.set_brokers({});
  }
  if (core_) unclean_leader_elections_ += core_->counts().unclean_leader_elections;
  core_.reset();
  deltas_.reset();
  probers_.clear();
  comparer_.reset();
  counts_.reset();
  brokers_since_.reset();
  moved_ = {};
  recorded_brokers_ = {};
  prepared_.reset();
  preparation_.restart();
  inquiries_logged_.clear();
  deletions_logged_.clear();
  watched_states_.clear();
  answer_current_ = nullptr;
  Task current = std::move(refuse_current_);
  refuse_current_ = nullptr;
  std::deque<Waiting> waiting = std::move(waiting_);
  waiting_.clear();
  if (guard_on("H34 a") && current) current();
  for (Waiting& each : waiting)
    if (guard_on("H34 b") && each.refuse) each.refuse();
  propagation_.set_brokers({});
  waits_.look();
}

// An election or a reading that cannot be finished: let others try, and try again after a pause.
void ControllerRunner::Shell::give_up(const std::string& why, ZkOutcome outcome) {
  if (outcome == ZkOutcome::session_expired) return;  // the session's event follows
  log_error("Broker {} cannot be the controller now, and stands for election again: {}", config_.controller.id, why);
  const bool was_active = is_active();
  resign("it gives up");
  if (was_active) next_replacement_at_ = ports_.loop.now() + kReplacementPause;
  if (was_active) ports_.session.remove(std::string(znodes::kController), kAnyVersion, [](ZkOutcome) {});
  electing_ = true;  // until the pause is over
  term_.call_after(kElectionPause, in_term([](Shell& self) {
                     if (guard_on("H35 a")) self.electing_ = false;
                     self.look_at_controller();
                   }));
}

void ControllerRunner::Shell::refuse(const std::string& reason) {
  log_error("Stopping broker {}: {}", config_.controller.id, reason);
  electing_ = false;
  registered_ = false;
  if (refused_) refused_(reason);
}

// A watch that was lost must not leave the cluster without controller, or with one that does not know that it is not.
void ControllerRunner::Shell::audit() {
  audits_.call_after(kAuditInterval, [this] { audit(); });
  if (ports_.session.is_connected()) look_at_controller();
}

}  // namespace quokka
