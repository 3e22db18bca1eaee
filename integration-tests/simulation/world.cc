#include "integration-tests/simulation/world.h"

#include <fmt/core.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "broker/replica/replica_table.h"
#include "coord/failover/probation.h"

namespace quokka::simulation {

namespace {

constexpr Duration kSettle = Duration::seconds(180);  // healed, everything is well within this
// It is short enough that faults often make the balancer rebuild a broker's replicas.
constexpr Duration kFailureTimeout = Duration::seconds(4);

constexpr int kDefaultSilenceMs = 1500;
// The values of quokka.failover.silence.ms by seed. Short ones are rare, because their heartbeats take most of the time of a run.
constexpr std::array kSilencesMs{0, 0, 1000, 0, 600, -1, 300, 0, 0, 1000, -1};

const std::vector<std::string> kDirectories{"/data", "/data-2"};

Properties properties_of(int id, bool has_two_disks, bool is_automatic) {
  return {
      {"broker.id", std::to_string(id)},
      {"zookeeper.connect", "zookeeper:2181"},
      {"zookeeper.session.timeout.ms", "6000"},
      {"log.dirs", has_two_disks ? kDirectories[0] + "," + kDirectories[1] : kDirectories[0]},
      {"default.replication.factor", "3"},
      {"min.insync.replicas", "2"},
      {"auto.create.topics.enable", "false"},
      {"log.segment.bytes", "20000"},
      {"replica.lag.time.max.ms", "4000"},
      {"replica.socket.timeout.ms", "6000"},
      {"replica.high.watermark.checkpoint.interval.ms", "2000"},
      {"controller.socket.timeout.ms", "6000"},
      {"request.timeout.ms", "6000"},
      {"controlled.shutdown.retry.backoff.ms", "2000"},
      {"leader.imbalance.check.interval.seconds", "20"},
      {"log.retention.ms", "-1"},
      {"quokka.log.dir.reserve.bytes", "40000"},
      {"transaction.state.log.num.partitions", "2"},
      {"offsets.topic.num.partitions", "2"},
      {"group.initial.rebalance.delay.ms", "500"},
      {"quokka.balance.mode", is_automatic ? "auto" : "manual"},
      {"quokka.balance.broker.failure.timeout.ms", std::to_string(kFailureTimeout.to_millis())},
      {"quokka.balance.check.interval.ms", "3000"},
      {"quokka.balance.throttle.bytes.per.second", "30000"},
  };
}

void delay_requests(Network& network) {
  using enum ApiKey;
  for (const ApiKey api : {INIT_PRODUCER_ID, END_TXN}) network.delay_requests(api, 15);
  for (const ApiKey api : {ADD_PARTITIONS_TO_TXN, WRITE_TXN_MARKERS, OFFSET_COMMIT}) network.delay_requests(api, 60);
  for (const ApiKey api : {PRODUCE, LEADER_AND_ISR, STOP_REPLICA, UPDATE_METADATA, ALTER_PARTITION}) network.delay_requests(api, 150);
}

}  // namespace

const char* name(Fault fault) {
  switch (fault) {
    case Fault::kill: return "kill";
    case Fault::kill_all: return "kill_all";
    case Fault::power_loss: return "power_loss";
    case Fault::power_loss_all: return "power_loss_all";
    case Fault::disk_loss: return "disk_loss";
    case Fault::last_in_sync_fails: return "last_in_sync_fails";
    case Fault::graceful_stop: return "graceful_stop";
    case Fault::pause: return "pause";
    case Fault::session_expiry: return "session_expiry";
    case Fault::zookeeper_cut: return "zookeeper_cut";
    case Fault::zookeeper_writes: return "zookeeper_writes";
    case Fault::one_way_cut: return "one_way_cut";
    case Fault::partition: return "partition";
    case Fault::reset: return "reset";
    case Fault::late_reset: return "late_reset";
    case Fault::disk_write_fails: return "disk_write_fails";
    case Fault::disk_sync_fails: return "disk_sync_fails";
    case Fault::disk_sync_drops: return "disk_sync_drops";
    case Fault::clock_step: return "clock_step";
    case Fault::reassign: return "reassign";
    case Fault::elect_preferred: return "elect_preferred";
    case Fault::change_topics: return "change_topics";
    case Fault::reads_hang: return "reads_hang";
    case Fault::command_balancer: return "command_balancer";
    case Fault::disk_full: return "disk_full";
    case Fault::false_suspicion: return "false_suspicion";
    case Fault::connection_cut: return "connection_cut";
  }
  return "";
}

World::World(RunSettings settings)
    : settings_(std::move(settings)),
      agenda_(settings_.seed),
      network_(agenda_),
      zookeeper_machine_(agenda_, "zookeeper", 2000),
      zookeeper_loop_(zookeeper_machine_),
      zookeeper_(zookeeper_loop_),
      history_(agenda_),
      observer_(agenda_, zookeeper_, brokers_, history_, shape_,
                settings_.trace ? [this](const std::string& what) { trace(what); } : std::function<void(const std::string&)>()),
      has_two_disks_(settings_.seed % 8 == 7) {
  if (settings_.trace) log_ = std::make_unique<LogCapture>(LogLevel::info);
  shape_.brokers = agenda_.draw.one_in(3) || settings_.decommissions || is_planned() ? 4 : 3;
  // It takes six brokers for two suspects at a time.
  if (settings_.seed % 13 == 12) shape_.brokers = settings_.seed % 2 == 0 ? 6 : 5;
  shape_.partitions = static_cast<int>(agenda_.draw.between(1, 3));
  shape_.durable = agenda_.draw.one_in(3);
  // Each run has its own mix: what happens rarely beside everything else happens often without it.
  // The faults of fast failover have their own random numbers, so that they do not change the workloads of the seeds that tests name.
  Draw failover_draw(~settings_.seed);
  for (size_t i = 0; i < kFaults; ++i) {
    Draw& draw = static_cast<Fault>(i) >= Fault::false_suspicion ? failover_draw : agenda_.draw;
    const bool is_by_seed = static_cast<Fault>(i) == Fault::reads_hang;
    if (is_by_seed ? settings_.seed % 4 == 1 : draw.one_in(2)) chosen_.push_back(static_cast<Fault>(i));
  }
  if (settings_.only) chosen_ = {*settings_.only};
  if (is_planned()) chosen_ = {Fault::graceful_stop, Fault::elect_preferred, Fault::reassign, Fault::command_balancer};
  choose_workloads();
  if (has_two_disks_) {
    // With the other disk a broker lives on, and its replicas stay offline until somebody restarts it.
    std::erase_if(chosen_,
                  [](Fault fault) { return fault == Fault::disk_write_fails || fault == Fault::disk_sync_fails || fault == Fault::disk_sync_drops; });
  }
  if (chosen_.empty()) chosen_ = {Fault::kill};
  pace_ = is_planned() ? Duration::seconds(1) : agenda_.draw.span(Duration::seconds(1), Duration::seconds(8));
  if (settings_.seed % 3 == 0)
    store_.emplace(agenda_, [this](Duration span) { broker(any_broker()).delay_store_requests(span); }, [this](const std::string& what) { trace(what); });
  for (int id = 1; id <= shape_.brokers; ++id) add_broker(id);
}

void World::choose_workloads() {
  if (agenda_.draw.one_in(3)) {
    transactions_ = std::make_unique<Transactions>(agenda_, network_, shape_.brokers, history_);
  }
  // Eight consecutive seeds cover the variants that the seed selects.
  if (settings_.seed / 8 % 4 == 1) {
    std::vector<std::string> topics{shape_.topic};
    if (transactions_) topics.push_back(transactions_->topic());
    queue_ = std::make_unique<Queue>(agenda_, network_, shape_, std::move(topics));
  } else if (agenda_.draw.one_in(3)) {
    group_ = std::make_unique<Group>(agenda_, network_, shape_, history_);
  }
  if (settings_.seed % 4 == 2) table_ = std::make_unique<CompactedTable>(agenda_, network_, shape_.brokers, history_);
}

// With a short silence, the long delays of the network alone cause suspicions, and so leader changes that are not planned.
int World::silence_ms() const { return is_planned() ? 0 : kSilencesMs[settings_.seed % kSilencesMs.size()]; }

void World::add_broker(int id) {
  Properties properties = properties_of(id, has_two_disks_, settings_.seed % 5 != 0);
  if (silence_ms() != 0) properties["quokka.failover.silence.ms"] = std::to_string(silence_ms());
  if (store_) properties.merge(SimulatedStore::broker_configs());
  if (table_) properties["log.cleaner.backoff.ms"] = "300";
  if (queue_) {
    for (const auto& [key, value] : queue_->broker_properties()) properties[key] = value;
    // The group's internal topics must survive a power loss if its records do.
    if (shape_.durable) properties["log.flush.interval.messages"] = "1";
  }
  const auto on_response = [this](const Call& call, const Response& response) {
    if (queue_ && call.api_key() == static_cast<int16_t>(ApiKey::SHARE_FETCH)) queue_->on_share_fetch_answered(response, call.version());
  };
  brokers_.push_back(std::make_unique<BrokerMachine>(
      BrokerMachine::Surroundings{agenda_, network_, zookeeper_, [this](const std::string& what) { trace(what); },
                                  [this](int broker, bool drops) { return !drops || may_lose_data(broker); },
                                  [this](int broker) { observer_.on_data_lost(broker); }, on_response, store_ ? &store_->objects() : nullptr},
      id, std::move(properties)));
}

World::~World() {
  // What the loops of one machine hold may refer to its own parts only; sessions go before the server they are connected to.
  transactions_.reset();
  group_.reset();
  queue_.reset();
  table_.reset();
  readers_.clear();
  producers_.clear();
  topic_maker_.reset();
  operator_.reset();
  for (auto& each : brokers_) each->kill();
}

void World::trace(const std::string& what) {
  if (settings_.trace) std::printf("%12.6f  %s\n", static_cast<double>(agenda_.now().us) / 1e6, what.c_str());
}

void World::trace_log() {
  if (!log_) return;
  const std::string host = agenda_.touched == 0 ? "" : agenda_.touched > 1000 ? "c" + std::to_string(agenda_.touched - 1000) : "b" + std::to_string(agenda_.touched);
  for (const std::string& line : log_->drain()) trace("    " + host + " " + line);
}

void World::begin() {
  for (auto& each : brokers_) each->start();
  topic_maker_ = std::make_unique<TopicMaker>(agenda_, network_, shape_, 90);
  operator_ = std::make_unique<Operator>(agenda_, network_, shape_, 91);
  std::map<std::string, std::string> configs{{"min.insync.replicas", "2"}};
  if (shape_.durable) configs["flush.messages"] = "1";
  // A power failure is most dangerous between a roll and the next flush.
  const auto loses_power = [](Fault fault) { return fault == Fault::power_loss || fault == Fault::power_loss_all; };
  if (std::any_of(chosen_.begin(), chosen_.end(), loses_power)) configs["segment.ms"] = "1500";
  if (store_) configs.merge(SimulatedStore::topic_configs());
  topic_maker_->start(configs, [this] {
    int id = 1;
    // A queue takes the place of some of the other load.
    const auto producers = queue_ ? 2 : agenda_.draw.between(2, 4);
    for (int64_t i = 0; i < producers; ++i, ++id) {
      Producer::Settings settings;
      settings.idempotent = i == 0 || !agenda_.draw.one_in(4);
      settings.in_flight_max = static_cast<size_t>(agenda_.draw.between(1, 5));
      settings.overtakes = settings.idempotent && settings.in_flight_max > 1 && (settings_.seed / 2 + static_cast<uint64_t>(i)) % 2 == 0;
      settings.pause_max = agenda_.draw.span(Duration::millis(40), Duration::millis(600));
      if (is_planned() && i > 0) {
        settings.idempotent = false;
        settings.pause_max = Duration::millis(50);
      }
      settings.leads = [this](const TopicPartition& name, int broker_id) { return observer_.leads(name, broker_id); };
      producers_.push_back(std::make_unique<Producer>(agenda_, network_, shape_, id, settings, history_));
      producers_.back()->start();
    }
    for (int i = 0; i < (queue_ ? 0 : 2); ++i, ++id) add_reader(id);
    // Readers that start late get their records from the store.
    const Duration delay = store_ ? agenda_.draw.span({}, settings_.disturbed) : Duration();
    if (store_) agenda_.after(delay, [this] { add_reader(80); });
    if (transactions_) transactions_->start(store_ ? SimulatedStore::topic_configs() : Properties(), delay);
    if (group_) group_->start();
    if (queue_) queue_->start();
    if (table_) table_->start();
    if (has_two_disks_) move_later();
  });
}

Reader& World::add_reader(int id) {
  Reader& reader = *readers_.emplace_back(std::make_unique<Reader>(agenda_, network_, shape_, id, history_));
  reader.start();
  return reader;
}

void World::move_later() {
  agenda_.after(agenda_.draw.span(Duration::millis(50), Duration::seconds(3)), [this] {
    operator_->move(kDirectories);
    move_later();
  });
}

bool World::run_until(MonoTime when, const std::function<bool()>& condition) {
  while (agenda_.now() < when && !history_.violation()) {
    if (condition && condition()) return true;
    if (!agenda_.run_next()) break;
    trace_log();
    observer_.look();
  }
  return condition && condition();
}

int World::any_broker() {
  // The controller is as interesting as all the others together.
  if (const int controller = observer_.controller(); controller != 0 && agenda_.draw.one_in(4)) return controller;
  return static_cast<int>(agenda_.draw.between(1, shape_.brokers));
}

std::string World::any_host() {
  const int64_t which = agenda_.draw.between(1, shape_.brokers + 2);
  if (which <= shape_.brokers) return "b" + std::to_string(which);
  if (transactions_ && agenda_.draw.one_in(2)) return agenda_.draw.one_of(transactions_->writers())->host();
  if (group_ && agenda_.draw.one_in(2)) return agenda_.draw.one_of(group_->members())->host();
  if (queue_ && agenda_.draw.one_in(2)) return queue_->any_host();
  return "c" + std::to_string(which - shape_.brokers);
}

// A leader always has a replica to give away.
void World::begin_decommission() {
  operator_->decommission(observer_.states().begin()->second.leader, observer_.controller());
  if (!run_until(agenda_.now() + kSettle, [this] { return observer_.balancer().moves() > 0; }))
    history_.violated("liveness: a decommission in a healthy cluster moves no replica: " + observer_.balancer().describe());
}

void World::disturb_later() {
  agenda_.after(agenda_.draw.span(Duration::millis(100), pace_), [this] {
    if (!disturbing_) return;
    disturb();
    disturb_later();
  });
}

void World::disturb() {
  const Fault fault = agenda_.draw.one_of(chosen_);
  if (cause(fault)) ++faults_[static_cast<size_t>(fault)];
}

bool World::may_lose_data(int id) { return is_all_durable() || losses_.spend_on(broker(id)); }

bool World::lose_data(int id, bool is_whole_disk) {
  BrokerMachine& target = broker(id);
  if (target.state() == BrokerMachine::State::down || !(is_whole_disk ? losses_.spend_on(target) : may_lose_data(id))) return false;
  if (!is_whole_disk) return target.lose_power(), true;
  target.lose_disks(kDirectories);
  observer_.on_data_lost(id, true);
  return true;
}

// All of it happens before the leader's next fsync, so its tail has acknowledged records.
bool World::fail_last_in_sync() {
  const auto state = observer_.states().begin();
  if (state == observer_.states().end() || state->second.leader.value < 0 || !agenda_.draw.one_in(2)) return false;
  const int leader = state->second.leader.value;
  for (const BrokerId member : state->second.isr) {
    if (member.value == leader) continue;
    agenda_.after(agenda_.draw.span({}, Duration::millis(300)), [this, id = member.value] {
      if (agenda_.draw.one_in(2)) return broker(id).stop();
      broker(id).expire_session();
      broker(id).kill();
    });
    restart_later(member.value, Duration::seconds(1), Duration::seconds(12));
  }
  agenda_.after(Duration::millis(500), [this, leader] {
    if (disturbing_) lose_data(leader, agenda_.draw.one_in(3));
  });
  restart_later(leader, Duration::seconds(1), Duration::seconds(12));
  return true;
}

void World::fill_disks() {
  Draw& draw = agenda_.draw;
  const bool fills_all = draw.one_in(4);
  const int one = any_broker();
  for (const auto& each : brokers_) {
    if (!fills_all && each->id() != one) continue;
    const std::string& directory = kDirectories[has_two_disks_ && draw.one_in(2) ? 1 : 0];
    const int64_t bytes = draw.one_in(3) ? 0 : draw.between(0, 60'000);
    const int64_t files = draw.one_in(3) ? draw.between(0, 4) : 1'000'000;
    trace(fmt::format("{} of {} has room for {} bytes and {} files", directory, each->host(), bytes, files));
    each->set_room(directory, bytes, files);
    agenda_.after(draw.span(Duration::millis(200), Duration::seconds(20)), [this, id = each->id(), directory] {
      trace(directory + " of " + broker(id).host() + " has room again");
      broker(id).set_room(directory, -1, 0);
    });
  }
}

void World::restart_later(int id, Duration least, Duration most) {
  agenda_.after(agenda_.draw.span(least, most), [this, id] { broker(id).start(); });
}

bool World::cause(Fault fault) {
  switch (fault) {
    case Fault::one_way_cut:
    case Fault::partition:
    case Fault::reset:
    case Fault::late_reset: return disturb_network(fault);
    case Fault::kill:
    case Fault::kill_all:
    case Fault::power_loss:
    case Fault::power_loss_all:
    case Fault::disk_loss:
    case Fault::graceful_stop: return end_broker(fault);
    case Fault::last_in_sync_fails: return fail_last_in_sync();
    case Fault::disk_full: return fill_disks(), true;
    case Fault::false_suspicion: return failover_faults_.accuse(any_broker()), true;
    case Fault::connection_cut: return failover_faults_.cut_connections(any_broker()), true;
    case Fault::reassign:
    case Fault::elect_preferred:
    case Fault::command_balancer:
    case Fault::change_topics: return operate(fault), true;
    default: return disturb_broker(fault);
  }
}

// Some time after, all that was cut here is mended.
void World::cut_for(const std::vector<std::pair<std::string, std::string>>& ways, Duration span) {
  for (const auto& [from, to] : ways) network_.cut(from, to);
  agenda_.after(span, [this, ways] {
    for (const auto& [from, to] : ways) network_.mend(from, to);
  });
}

bool World::disturb_network(Fault fault) {
  Draw& draw = agenda_.draw;
  const Duration span = draw.span(Duration::millis(200), draw.one_in(2) ? Duration::seconds(3) : Duration::seconds(15));
  if (fault == Fault::partition) {
    std::vector<std::pair<std::string, std::string>> ways;
    std::vector<std::string> in, out;
    for (const auto& each : brokers_) (draw.one_in(2) ? in : out).push_back(each->host());
    for (int i = 1; i <= 2; ++i) (draw.one_in(2) ? in : out).push_back("c" + std::to_string(i));
    if (queue_) (draw.one_in(2) ? in : out).push_back(queue_->any_host());
    for (const std::string& a : in) {
      for (const std::string& b : out) {
        ways.emplace_back(a, b);
        ways.emplace_back(b, a);
      }
    }
    if (ways.empty()) return false;
    trace(fmt::format("{} are cut off from the others for {} ms", fmt::join(in, " "), span.to_millis()));
    cut_for(ways, span);
    return true;
  }
  const std::string from = any_host(), to = any_host();
  if (from == to) return false;
  if (fault == Fault::one_way_cut) {
    trace(fmt::format("nothing gets from {} to {} for {} ms", from, to, span.to_millis()));
    cut_for({{from, to}}, span);
    return true;
  }
  const bool late = fault == Fault::late_reset;
  if (!network_.reset_one(from, to, late)) return false;
  trace(fmt::format("a connection between {} and {} is reset{}", from, to, late ? ", at one end only" : ""));
  return true;
}

void World::operate(Fault fault) {
  trace(name(fault));
  if (fault == Fault::reassign) return operator_->reassign();
  if (fault == Fault::elect_preferred) return operator_->elect_preferred();
  if (fault == Fault::command_balancer) return operator_->command_balancer(observer_.controller());
  if (group_) group_->history().on_topics_changed();
  operator_->change_topics();
}

// Records with acks=1 may be lost if the last in-sync replica stops.
bool World::is_safe_to_stop() const {
  return std::ranges::all_of(brokers_, [](const auto& each) { return each->state() == BrokerMachine::State::up; }) &&
         std::ranges::all_of(observer_.states(), [](const auto& each) { return each.second.isr.size() >= 3; });
}

bool World::end_broker(Fault fault) {
  Draw& draw = agenda_.draw;
  const int id = any_broker();
  BrokerMachine& target = broker(id);
  const bool is_up = target.state() == BrokerMachine::State::up;
  const Duration back_within = draw.one_in(3) ? Duration::seconds(15) : Duration::seconds(2);
  switch (fault) {
    case Fault::kill:
      if (target.state() == BrokerMachine::State::down) return false;
      target.kill();
      break;
    case Fault::kill_all:
    case Fault::power_loss_all:
      if (!draw.one_in(3) || (fault == Fault::power_loss_all && !is_all_durable())) return false;
      for (auto& each : brokers_) {
        if (fault == Fault::kill_all) each->kill();
        else each->lose_power();
        restart_later(each->id(), Duration::millis(10), Duration::seconds(8));
      }
      return true;
    case Fault::power_loss:
    case Fault::disk_loss:
      if (!lose_data(id, fault == Fault::disk_loss)) return false;
      break;
    default:
      if (!is_up || (is_planned() && !is_safe_to_stop())) return false;
      target.stop();
      if (is_planned()) restart_later(id, Duration::seconds(3), Duration::seconds(6));
      restart_later(id, Duration::seconds(10), Duration::seconds(40));
      return true;
  }
  restart_later(id, Duration::millis(10), back_within);
  return true;
}

bool World::disturb_broker(Fault fault) {
  Draw& draw = agenda_.draw;
  const int id = any_broker();
  BrokerMachine& target = broker(id);
  const bool is_up = target.state() == BrokerMachine::State::up;
  switch (fault) {
    case Fault::pause: {
      if (!is_up || target.is_paused()) return false;
      const Duration span = draw.span(Duration::millis(50), draw.one_in(2) ? Duration::seconds(3) : Duration::seconds(14));
      trace(fmt::format("{} stands still for {} ms", target.host(), span.to_millis()));
      target.pause(span);
      return true;
    }
    case Fault::session_expiry:
      if (!is_up) return false;
      trace("the session of " + target.host() + " expires");
      target.expire_session();
      return true;
    case Fault::zookeeper_cut: {
      if (!is_up) return false;
      trace(target.host() + " loses ZooKeeper");
      target.disconnect_session(static_cast<FakeSession::UnderWay>(draw.between(0, 2)));
      agenda_.after(draw.span(Duration::millis(50), draw.one_in(2) ? Duration::seconds(3) : Duration::seconds(12)), [this, id] {
        trace(broker(id).host() + " has ZooKeeper again");
        broker(id).reconnect_session();
      });
      return true;
    }
    case Fault::zookeeper_writes: {
      if (!is_up) return false;
      const int64_t count = draw.between(1, 3);
      const bool performed = draw.one_in(2);
      trace(fmt::format("{} loses {} writes to ZooKeeper, {}", target.host(), count, performed ? "performed" : "not performed"));
      target.lose_zookeeper_writes(static_cast<size_t>(count), performed);
      return true;
    }
    case Fault::disk_write_fails:
    case Fault::disk_sync_fails:
    case Fault::disk_sync_drops: {
      if (!is_up) return false;
      const bool writes = fault == Fault::disk_write_fails;
      target.fail_disk(writes ? "write" : "sync", draw.between(0, writes ? 200 : 40), fault == Fault::disk_sync_drops);
      restart_later(id, Duration::seconds(15), Duration::seconds(40));
      return true;
    }
    case Fault::reads_hang: {
      if (!is_up) return false;
      const Duration span = draw.span(Duration::millis(100), Duration::seconds(15));
      trace(fmt::format("cold reads of {} hang for {} ms", target.host(), span.to_millis()));
      target.hang_reads(span);
      return true;
    }
    case Fault::clock_step: {
      const int64_t by_ms = draw.between(-3600, 3600) * 1000;
      trace(fmt::format("the clock of {} steps by {} s", target.host(), by_ms / 1000));
      target.step_clock(by_ms);
      return true;
    }
    default: return false;
  }
}

void World::heal() {
  disturbing_ = false;
  trace("all faults are healed");
  agenda_.has_long_delays = false;
  network_.mend_all();
  failover_faults_.heal();
  if (store_) store_->heal();
  for (auto& each : brokers_) {
    each->heal_disk();
    for (const std::string& directory : kDirectories) each->set_room(directory, -1, 0);
    each->lose_zookeeper_writes(0, false);
    each->reconnect_session();
  }
}

void World::check_end() {
  // Again and again: a write that failed just before all was healed may end its broker after it.
  const auto all_up = [this] {
    for (auto& each : brokers_) {
      if (each->state() == BrokerMachine::State::down) each->start();
    }
    return std::all_of(brokers_.begin(), brokers_.end(), [](const auto& each) { return each->state() == BrokerMachine::State::up; });
  };
  MonoTime deadline = agenda_.now() + kSettle;
  if (!run_until(deadline, all_up)) return history_.violated("liveness: not every broker is up after all faults were healed");
  const uint64_t before = history_.acknowledged();
  if (!run_until(deadline, [&] { return history_.acknowledged() > before; }))
    return history_.violated("liveness: nothing is acknowledged after all faults were healed");
  for (auto& each : producers_) each->finish();
  const auto done = [&] { return all_up() && std::all_of(producers_.begin(), producers_.end(), [](const auto& each) { return each->is_done(); }); };
  if (!run_until(deadline, done)) return history_.violated("liveness: records wait for an acknowledgement long after all faults were healed");
  check_balancer_rests();
  keep_three_brokers();
  if (!history_.violation()) check_failover_settles();
  if (history_.violation()) return;
  deadline = std::max(deadline, agenda_.now() + Duration::seconds(60));  // the balancer may have waited long
  const auto at_rest = [&] { return all_up() && observer_.unrest(static_cast<size_t>(shape_.partitions)).empty(); };
  if (!run_until(deadline, at_rest)) return history_.violated("liveness: " + observer_.unrest(static_cast<size_t>(shape_.partitions)));
  history_.check_promises();
  if (is_planned() && history_.lost_unpromised() > 0)
    history_.violated(fmt::format("planned leader changes have lost {} records with acks=1", history_.lost_unpromised()));
  if (transactions_ && !history_.violation()) check_transactions(deadline);
  if (queue_ && !history_.violation()) check_queue();
  if (table_ && !history_.violation()) check_table();
  if (!group_ || history_.violation()) return;
  group_->settle();
  if (!run_until(deadline + Duration::seconds(90), [this] { return group_->is_done(); }))
    history_.violated("liveness: the group does not get to the end: " + group_->progress());
}

// Topics that do not exist yet, such as the internal ones, need three brokers that are not decommissioned.
void World::keep_three_brokers() {
  const std::set<BrokerId>& decommissioned = observer_.balancer().decommissioned();
  const auto has_enough = [&] { return shape_.brokers - std::ssize(decommissioned) >= 3; };
  if (history_.violation() || has_enough()) return;
  const MonoTime deadline = agenda_.now() + Duration::seconds(60);
  // The replicas must converge before a decommission is undone, because the moves that follow could hide a stale replica.
  const auto unrest = [this] { return observer_.unrest(static_cast<size_t>(shape_.partitions)); };
  if (!run_until(deadline, [&] { return unrest().empty(); })) return history_.violated("liveness: " + unrest());
  while (!history_.violation() && !has_enough()) {
    if (agenda_.now() >= deadline) return history_.violated("liveness: a decommission cannot be undone: " + observer_.balancer().describe());
    operator_->decommission(*decommissioned.begin(), observer_.controller(), true);
    run_until(agenda_.now() + Duration::seconds(1));
  }
  if (!history_.violation()) check_balancer_rests();
}

// The quiet time exceeds every delay after which the mode `auto` acts.
void World::check_balancer_rests() {
  const Duration quiet = kFailureTimeout + kFailureTimeout;
  // The balancer may wait for the end of a broker's probation.
  const Duration probation_max = Duration::millis(Probation::kWaitMax * (silence_ms() == 0 ? kDefaultSilenceMs : std::max(silence_ms(), 0)));
  const MonoTime deadline = agenda_.now() + Duration::seconds(100) + probation_max;
  MonoTime busy_at = agenda_.now();
  uint64_t moves = observer_.balancer().moves();
  const auto rests = [&] {
    for (auto& each : brokers_) {
      if (each->state() == BrokerMachine::State::down) each->start();
    }
    if (observer_.balancer().is_busy() || moves != observer_.balancer().moves()) busy_at = agenda_.now();
    moves = observer_.balancer().moves();
    return agenda_.now() - busy_at >= quiet;
  };
  if (!run_until(deadline, rests)) history_.violated("liveness: the balancer does not come to rest: " + observer_.balancer().describe());
}

// This usually takes no time, because the cluster has been quiet while the balancer rested.
void World::check_failover_settles() {
  const auto has_settled = [this] {
    for (auto& each : brokers_) {
      if (each->state() == BrokerMachine::State::down) each->start();
      if (each->state() != BrokerMachine::State::up || each->is_paused() || !each->is_registered()) return false;
    }
    return observer_.failover().is_quiet_for(Duration::millis(4 * kDefaultSilenceMs)) && observer_.controller() != 0;
  };
  if (!run_until(agenda_.now() + Duration::seconds(60), has_settled))
    return history_.violated("liveness: leadership does not settle: " + observer_.failover().describe_unrest());
  observer_.failover().expect_no_change();
}

void World::check_transactions(MonoTime deadline) {
  transactions_->finish();
  if (!run_until(deadline, [this] { return transactions_->is_done(); }))
    return history_.violated("liveness: a transaction does not end long after all faults were healed");
  // A leader that was just elected learns what is committed from its followers.
  run_until(agenda_.now() + Duration::seconds(15));
  transactions_->reader().look_for_end();
  if (!run_until(deadline + Duration::seconds(60), [this] { return transactions_->reader().has_seen_end(); }))
    return history_.violated("liveness: an open transaction holds a reader up: " + transactions_->reader().position());
  transactions_->history().check_end();
}

void World::check_table() {
  table_->finish();
  if (!run_until(agenda_.now() + kSettle, [this] { return table_->is_at_rest(brokers_); }))
    return history_.violated("liveness: the compacted topic has an open transaction, or a replica that is not in sync");
  table_->check(brokers_);
}

// The other checks have found every acknowledged record in the logs. Late Produce requests can still add duplicates to them.
void World::check_queue() {
  QueueChecker& checker = queue_->checker();
  const auto is_drained = [&] {
    for (int index = 0; index < shape_.partitions; ++index) {
      const TopicPartition partition{shape_.topic, PartitionIndex(index)};
      for (int64_t offset = 0; offset < history_.committed_end(partition).value; ++offset) checker.on_committed({partition, Offset(offset)});
    }
    return checker.is_drained();
  };
  if (transactions_) {
    for (const auto& [partition, offsets] : transactions_->reader().offsets()) {
      for (const Offset offset : offsets) checker.on_committed({partition, offset});
    }
  }
  queue_->drain();
  const MonoTime deadline = agenda_.now() + kSettle;
  while (!is_drained() && agenda_.now() < deadline && !history_.violation()) run_until(agenda_.now() + Duration::millis(500));
  const std::vector<QueueViolation> violations = checker.violations();
  for (const QueueViolation& each : violations) trace("queue: " + each.text);
  if (violations.empty()) return;
  const bool is_stuck = violations[0].kind == QueueViolation::Kind::lost;
  history_.violated(fmt::format("queue, first of {}: {}{}", violations.size(), violations[0].text, is_stuck ? queue_->last_errors() : ""));
}

// The uploads catch up, and a new reader then gets every committed batch.
void World::check_remote_records() {
  const auto await_all = [this](const char* what, const std::function<bool(const TopicPartition&)>& holds) {
    for (int index = 0; index < shape_.partitions; ++index) {
      const TopicPartition partition{shape_.topic, PartitionIndex(index)};
      if (!run_until(agenda_.now() + kSettle, [&] { return holds(partition); })) history_.violated("liveness: " + partition.str() + what);
    }
  };
  await_all(" keeps more than its local retention", [this](const TopicPartition& partition) {
    const PartitionPtr leader = leader_of(partition);
    return leader && leader->state().bytes <= leader->config()->local_retention_bytes + leader->config()->segment_bytes;
  });
  const Reader& reader = add_reader(81);
  await_all(" cannot be read from its start", [&](const TopicPartition& partition) {
    return reader.position(partition.partition.value) == history_.committed_end(partition);
  });
}

RunReport World::run() {
  begin();
  // Healthy first, so that there is something to lose.
  run_until(agenda_.now() + Duration::seconds(60), [this] { return history_.acknowledged() > 10 && (!queue_ || queue_->has_started()); });
  if (queue_ && !queue_->has_started()) history_.violated("liveness: a healthy cluster does not apply group configs");
  if (!history_.violation() && history_.acknowledged() <= 10) history_.violated("liveness: a healthy cluster acknowledges nothing");
  if (settings_.decommissions && !history_.violation()) begin_decommission();
  disturbing_ = true;
  network_.back_off_retransmissions();
  if (std::ranges::count(chosen_, Fault::late_reset) > 0) delay_requests(network_);
  if (store_) store_->disturb();
  disturb_later();
  const MonoTime began = agenda_.now();
  run_until(began + settings_.disturbed);
  if (!history_.violation()) {
    heal();
    check_end();
    if (store_ && !history_.violation()) check_remote_records();
  }
  RunReport report;
  report.seed = settings_.seed;
  report.violation = history_.violation();
  report.events = agenda_.events();
  report.fingerprint = agenda_.fingerprint();
  report.simulated = agenda_.now() - MonoTime{1000000};
  report.acknowledged = history_.acknowledged();
  report.acknowledged_unpromised = history_.acknowledged_unpromised();
  report.lost_unpromised = history_.lost_unpromised();
  for (const auto& each : producers_) {
    report.resent += each->resent();
  }
  report.late_requests = network_.late_requests();
  for (const auto& [partition, state] : observer_.states()) report.leader_epochs += state.leader_epoch.value;
  if (transactions_) {
    using Outcome = TransactionHistory::Outcome;
    report.transactions_committed = transactions_->history().count(Outcome::COMMITTED);
    report.transactions_aborted = transactions_->history().count(Outcome::ABORTED);
    report.transactions_unknown = transactions_->history().count(Outcome::UNKNOWN);
  }
  if (group_) {
    report.group_generations = group_->history().generations();
    report.group_commits = group_->history().commits();
  }
  if (queue_) report.queue = queue_->checker().counts();
  report.faults = faults_;
  if (store_) report.remote_downloads = store_->downloads();
  report.balancer_moves = observer_.balancer().moves();
  report.failure_reports = observer_.failover().reports();
  report.deposed_controllers = observer_.failover().deposed_controllers();
  if (report.violation) trace("VIOLATED " + *report.violation);
  return report;
}

PartitionPtr World::leader_of(const TopicPartition& partition) {
  for (const auto& each : brokers_) {
    const LeaderEpoch epoch = observer_.leads(partition, each->id());
    if (epoch.value < 0 || each->state() != BrokerMachine::State::up) continue;
    PartitionPtr replica = each->node()->replicas()->find(partition.topic, partition.partition);
    if (replica && replica->leader_epoch() == epoch) return replica;
  }
  return nullptr;
}

FailoverReport World::fail_over_while_reads_hang() {
  const Duration limit = Duration::seconds(120);
  const TopicPartition partition{shape_.topic, PartitionIndex(0)};
  begin();
  // The first segment is sealed then, so a read from offset 0 needs the disk.
  const auto has_rolled = [&] {
    const PartitionPtr leader = leader_of(partition);
    return leader && leader->state().bytes > 21000;
  };
  FailoverReport report;
  const auto await = [&](const std::string& what, const std::function<bool()>& condition) {
    if (run_until(agenda_.now() + limit, condition)) return true;
    report.violation = history_.violation().value_or("liveness: no " + what);
    return false;
  };
  if (!await("second segment", has_rolled)) return report;
  for (auto& each : brokers_) each->hang_reads(limit);
  for (int id = 50; id < 55; ++id) add_reader(id);
  BrokerMachine& old_leader = broker(leader_of(partition)->state().leader.value);
  run_until(agenda_.now() + Duration::seconds(3));
  report.hung_reads_before = old_leader.hung_reads();

  const MonoTime failed = agenda_.now();
  old_leader.expire_session();
  old_leader.kill();
  if (!await("new leader", [&] { return leader_of(partition) != nullptr; })) return report;
  const PartitionPtr leader = leader_of(partition);
  const Offset end = leader->state().log_end;
  if (!await("new commit", [&] { return leader->state().high_watermark > end; })) return report;
  report.duration = agenda_.now() - failed;

  run_until(agenda_.now() + Duration::seconds(3));
  report.hung_reads_after = broker(leader->state().leader.value).hung_reads();
  report.violation = history_.violation();
  return report;
}

RunReport run_seed(const RunSettings& settings) { return World(settings).run(); }

}  // namespace quokka::simulation
