#include "integration-tests/simulation/link/link_world.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <deque>

#include "coord/link/link_json.h"
#include "coord/link/link_znode.h"
#include "integration-tests/simulation/link/link_clients.h"
#include "integration-tests/simulation/link/link_faults.h"
#include "protocol/base/invariants.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka::simulation {
namespace {

using links::LinkAction;
using links::LinkCommand;
using links::MirrorState;

// Every step must be complete within this time after the faults were healed.
constexpr Duration kStepTimeMax = Duration::seconds(120);
constexpr Duration kConditionInterval = Duration::millis(20);

bool has_open_transaction(const LinkedCluster& cluster) {
  return std::ranges::any_of(cluster.partitions(), [&](const TopicPartition& partition) {
    return std::ranges::any_of(cluster.replicas(partition), [](const PartitionPtr& replica) {
      const auto ends = replica->offsets(LeaderEpoch(), true);
      return ends && ends->last_stable_offset < ends->high_watermark;
    });
  });
}

// After a violation, all methods return at once, so the steps need not check for one.
class LinkWorld {
 public:
  explicit LinkWorld(const LinkRunSettings& settings);
  ~LinkWorld();

  LinkRunReport run();

 private:
  LinkLoad& load(const LinkedCluster& cluster) { return loads_[cluster.index()]; }
  void trace(const std::string& what) const;
  bool run_until(Duration limit, const std::function<bool()>& condition);
  void run_for(Duration span);
  void await(const std::string& what, const std::function<bool()>& condition);
  // Causes faults for a drawn time, and heals them a little later.
  void disturb();
  void await_healing();

  void begin();
  void start_transactions(LinkedCluster& cluster);
  // Runs the command during faults, and again until it succeeds.
  void command(LinkedCluster& cluster, LinkCommand command);
  void mirror();
  void await_mirroring(LinkedCluster& source, LinkedCluster& destination);
  void switch_over(LinkedCluster& source, LinkedCluster& destination, bool is_failover);
  void await_writes(LinkedCluster& cluster);
  void restore(LinkedCluster& cluster, const std::vector<MirrorState>& states);
  void reverse();
  bool is_at_rest(const LinkedCluster& cluster) const;
  void stop_load(LinkedCluster& cluster);
  void check_end(bool has_failed_over);

  const InvariantChecks invariants_;
  const LinkRunSettings settings_;
  const std::unique_ptr<LogCapture> log_;  // while tracing
  const Trace trace_ = [this](const std::string& what) { trace(what); };
  Agenda agenda_{settings_.seed};
  Network network_{agenda_};
  History history_{agenda_};
  LinkedCluster west_{agenda_, network_, 0, trace_}, east_{agenda_, network_, 1, trace_};
  LinkObserver observer_{agenda_, {&west_, &east_}, history_, trace_};
  LinkFaults faults_{agenda_, network_, {&west_, &east_}, trace_};
  // One for each time that a cluster was writable, and the same by the producer of its records.
  std::deque<TransactionHistory> transactions_;
  std::map<uint32_t, TransactionHistory*> transactions_by_producer_;
  const LinkPorts ports_{agenda_, network_, history_, observer_};
  std::array<LinkLoad, 2> loads_{LinkLoad(ports_, west_, 10), LinkLoad(ports_, east_, 30)};
  std::optional<MonoTime> heals_at_;
  int next_client_ = 100;
  LinkCounts counts_;
};

LinkWorld::LinkWorld(const LinkRunSettings& settings)
    : settings_(settings),
      log_(settings.trace ? std::make_unique<LogCapture>(LogLevel::info) : nullptr) {
  agenda_.has_long_delays = false;
}

LinkWorld::~LinkWorld() {
  for (const LinkedCluster* cluster : {&west_, &east_})
    for (const auto& broker : cluster->brokers()) broker->kill();
}

void LinkWorld::trace(const std::string& what) const {
  if (settings_.trace)
    std::printf("%12.6f  %s\n", static_cast<double>(agenda_.now().us) / 1e6, what.c_str());
}

bool LinkWorld::run_until(Duration limit, const std::function<bool()>& condition) {
  const MonoTime end = agenda_.now() + limit;
  while (!history_.violation() && agenda_.now() < end) {
    if (heals_at_ && agenda_.now() >= *heals_at_) {
      heals_at_.reset();
      faults_.heal();
    }
    if (!heals_at_)
      for (LinkedCluster* cluster : {&west_, &east_}) cluster->start_brokers();
    if (condition()) return true;
    const MonoTime next_check = agenda_.now() + kConditionInterval;
    while (agenda_.now() < next_check && !history_.violation() && agenda_.run_next()) {
      if (log_)
        for (const std::string& line : log_->drain())
          trace(fmt::format("    b{} {}", agenda_.touched, line));
      if (LinkedCluster* changed = observer_.look()) faults_.on_link_stored(*changed);
    }
  }
  return false;
}

void LinkWorld::run_for(Duration span) {
  run_until(span, [] { return false; });
}

void LinkWorld::await(const std::string& what, const std::function<bool()>& condition) {
  if (!run_until(kStepTimeMax, condition))
    history_.violated("liveness: waited in vain for " + what);
}

void LinkWorld::disturb() {
  if (!settings_.has_faults) return;
  const Duration span = agenda_.draw.span(Duration::millis(500), Duration::seconds(8));
  faults_.disturb_for(span);
  heals_at_ = agenda_.now() + span + agenda_.draw.span({}, Duration::seconds(8));
}

void LinkWorld::await_healing() {
  await("all brokers to be up",
        [this] { return !heals_at_ && west_.start_brokers() && east_.start_brokers(); });
}

void LinkWorld::begin() {
  await_healing();
  for (const ClusterShape* topic : {&west_.events(), &west_.ledger(), &west_.table()}) {
    std::map<std::string, std::string> configs;
    if (topic->compacted)
      configs = {{"cleanup.policy", "compact"},
                 {"min.cleanable.dirty.ratio", "0.01"},
                 {"segment.ms", "4000"}};
    bool exists = false;
    TopicMaker maker(agenda_, network_, *topic, next_client_++);
    maker.start(configs, [&exists] { exists = true; });
    await("topic " + topic->topic, [&exists] { return exists; });
  }
  start_transactions(west_);
  load(west_).start_producers();
  load(west_).committer().set_active(true);
  await_writes(west_);
}

void LinkWorld::start_transactions(LinkedCluster& cluster) {
  TransactionHistory& recorded = transactions_.emplace_back(history_);
  transactions_by_producer_[load(cluster).start_transactions(recorded)] = &recorded;
}

void LinkWorld::command(LinkedCluster& cluster, LinkCommand command) {
  command.name = kLinkName;
  command.is_executed = true;
  const std::string text = fmt::format("`{}` in {}", name(command.action), cluster.name());
  disturb();
  const MonoTime deadline = heals_at_.value_or(agenda_.now()) + kStepTimeMax;
  std::string obstacle;
  while (!history_.violation() && agenda_.now() < deadline) {
    trace("OPERATOR runs " + text);
    const bool interrupts = settings_.has_faults && agenda_.draw.one_in(3);
    const Duration limit_max = Duration::millis(agenda_.draw.one_in(2) ? 200 : 5000);
    const Duration limit = interrupts ? agenda_.draw.span({}, limit_max) : deadline - agenda_.now();
    {
      LinkTool tool(agenda_, network_, cluster.events(), next_client_++);
      tool.run(command);
      const bool has_ended = run_until(limit, [&] {
        if (!tool.waits_for().empty() && tool.waits_for() != obstacle) {
          obstacle = tool.waits_for();
          trace("OPERATOR waits: " + obstacle);
        }
        return tool.result().has_value();
      });
      if (has_ended && tool.result()->ok()) return trace("OPERATOR has completed " + text);
      if (has_ended) obstacle = tool.result()->error().message;
      trace(has_ended ? "OPERATOR gets the error: " + obstacle : "OPERATOR interrupts " + text);
      ++(has_ended ? counts_.failed_commands : counts_.interrupted_commands);
    }
    run_for(agenda_.draw.span(Duration::millis(100), Duration::seconds(3)));
  }
  history_.violated(fmt::format("liveness: {} does not succeed: {}", text, obstacle));
}

void LinkWorld::mirror() {
  load(east_).start_producers();
  LinkCommand create{LinkAction::create};
  create.changes.source_servers = west_.bootstrap_servers();
  create.changes.topics = {{"events", "ledger"}};
  create.changes.sync_interval_ms = 2000;
  command(east_, create);
  LinkCommand pause{LinkAction::pause};
  if (agenda_.draw.one_in(2)) pause.selected_topics = {"ledger"};
  command(east_, pause);
  run_for(agenda_.draw.span({}, Duration::seconds(3)));
  command(east_, {LinkAction::resume});
  LinkCommand alter{LinkAction::alter};
  alter.changes.topics = {{".*"}};
  alter.changes.connections = static_cast<int32_t>(agenda_.draw.between(1, 2));
  command(east_, alter);
  await_mirroring(west_, east_);
}

// No command helps the mirrors here.
void LinkWorld::await_mirroring(LinkedCluster& source, LinkedCluster& destination) {
  await_healing();
  for (const TopicPartition& partition : source.partitions()) {
    const Offset end = observer_.committed_end(source, partition);
    await(fmt::format("the mirror {} to reach offset {}", partition.str(), end.value),
          [&] { return observer_.committed_end(destination, partition) >= end; });
  }
  std::optional<LinkTool> tool;
  await("`status` to show all topics as mirroring", [&] {
    if (tool && !tool->result()) return false;
    const auto is_mirroring = [](const auto& each) { return each.state == "mirroring"; };
    if (tool && tool->result()->ok() &&
        std::ranges::count_if((*tool->result())->links.at(0).mirrors, is_mirroring) == 3)
      return true;
    tool.emplace(agenda_, network_, destination.events(), next_client_++).show_status();
    return false;
  });
}

void LinkWorld::switch_over(LinkedCluster& source, LinkedCluster& destination, bool is_failover) {
  disturb();
  if (is_failover && (!settings_.has_faults || !agenda_.draw.one_in(3))) {
    run_until(Duration::seconds(5), [&] { return has_open_transaction(destination); });
    faults_.separate_clusters(Duration::seconds(10));
  }
  run_for(agenda_.draw.span({}, Duration::seconds(3)));
  if (!is_failover) stop_load(source);
  // Their first transactions meet a mirror.
  start_transactions(destination);
  command(destination, {is_failover ? LinkAction::failover : LinkAction::promote});
  load(destination).expect_writable(true);
  if (!is_failover) {
    observer_.check_nothing_is_missing(destination);
    await("the last offsets of the group in " + destination.name(), [&] {
      return load(destination).committer().fetched() == load(source).committer().committed();
    });
  }
  load(destination).committer().set_active(true);
  await_writes(destination);
}

void LinkWorld::await_writes(LinkedCluster& cluster) {
  const uint64_t wanted = load(cluster).acknowledged() + 5;
  await("acknowledgements in " + cluster.name(),
        [&] { return load(cluster).acknowledged() >= wanted; });
}

void LinkWorld::restore(LinkedCluster& cluster, const std::vector<MirrorState>& states) {
  if (!settings_.restores) return;
  const std::string path = links::link_path(kLinkName);
  const auto is_corrected = [&] {
    const auto link = links::decode_link(kLinkName, cluster.zookeeper().data(path).value_or(""));
    return link && std::ranges::all_of(link->mirrors, [](const auto& each) {
             return each.second.state == MirrorState::promoted;
           });
  };
  await_healing();
  // A broker that has missed the promotion needs a moment to read it and to write its file.
  run_for(Duration::seconds(3));
  for (const MirrorState state : states) {
    for (const bool restarts : {false, true}) {
      if (history_.violation()) return;
      trace("OPERATOR restores the link's znode in " + cluster.name());
      if (restarts)
        for (const auto& broker : cluster.brokers()) broker->kill();
      cluster.zookeeper().put(path, observer_.znode_with(cluster, state));
      ++counts_.restores;
      await_writes(cluster);
      await("the controller to correct the restored znode", is_corrected);
    }
  }
}

void LinkWorld::reverse() {
  // The former source has producers that were forgotten, and go on during the command.
  if (agenda_.draw.one_in(2)) load(west_).start_producers();
  run_for(agenda_.draw.span({}, Duration::seconds(3)));
  load(west_).finish_transactions();
  load(west_).committer().set_active(false);
  load(west_).expect_writable(false);
  await("the last commit in west", [this] { return load(west_).committer().is_idle(); });
  LinkCommand reversal{LinkAction::reverse};
  reversal.changes.source_servers = east_.bootstrap_servers();
  command(west_, reversal);
  load(west_).start_producers();
  await_mirroring(east_, west_);
  await("the transactions in west", [this] { return load(west_).have_transactions_ended(); });
  stop_load(east_);
  await("both clusters to have the same ends", [this] {
    return is_at_rest(west_) && is_at_rest(east_) &&
           std::ranges::all_of(west_.partitions(), [this](const TopicPartition& each) {
             return observer_.committed_end(west_, each) == observer_.committed_end(east_, each);
           });
  });
  if (history_.violation()) return;
  observer_.check_replicas(west_);
  observer_.check_replicas(east_);
  observer_.check_consumers_see_the_same();
  counts_.stray_batches = observer_.check_strays(west_);
}

// True if no transaction is open, and all replicas know that their whole log is committed.
bool LinkWorld::is_at_rest(const LinkedCluster& cluster) const {
  return std::ranges::all_of(cluster.partitions(), [&](const TopicPartition& partition) {
    const std::vector<PartitionPtr> replicas = cluster.replicas(partition);
    const auto leader =
        std::ranges::find_if(replicas, [](const auto& each) { return each->state().is_leader; });
    if (leader == replicas.end()) return false;
    const auto ends = (*leader)->offsets(LeaderEpoch(), true);
    const auto is_complete = [&](const PartitionPtr& each) {
      const Partition::State state = each->state();
      return state.high_watermark == ends->log_end && state.log_end == ends->log_end;
    };
    return ends && ends->last_stable_offset == ends->log_end &&
           std::ranges::count_if(replicas, is_complete) == LinkedCluster::kBrokers;
  });
}

void LinkWorld::stop_load(LinkedCluster& cluster) {
  load(cluster).stop();
  await("the clients of " + cluster.name() + " to end", [&] { return load(cluster).is_idle(); });
}

void LinkWorld::check_end(bool has_failed_over) {
  await_healing();
  stop_load(west_);
  await("west to come to rest", [this] { return is_at_rest(west_); });
  if (history_.violation()) return;
  observer_.check_replicas(west_);
  for (int index = 0; index < west_.ledger().partitions; ++index) {
    const TopicPartition partition{west_.ledger().topic, PartitionIndex(index)};
    const Status read = visit_committed(*west_.replicas(partition).at(0), [&](const auto& record) {
      const RecordId id = decode_value(record.value.value_or(Bytes())).value_or(RecordId());
      transactions_by_producer_.at(id.producer)
          ->on_read(partition, {id.producer, id.number / kTransactionRecordsMax},
                    id.number % kTransactionRecordsMax);
    });
    if (!read) history_.violated(partition.str() + ": " + read.error().message);
  }
  for (TransactionHistory& each : transactions_) {
    counts_.committed_transactions += each.count(TransactionHistory::Outcome::COMMITTED);
    // A failover may lose or tear the source's last transactions, but exposes no aborted record.
    if (!has_failed_over || &each != &transactions_.front()) each.check_end();
  }
}

LinkRunReport LinkWorld::run() {
  const MonoTime began = agenda_.now();
  const bool is_failover = settings_.seed % 2 == 1;
  begin();
  load(west_).expect_writable(true);
  mirror();
  switch_over(west_, east_, is_failover);
  restore(east_, {MirrorState::mirroring, MirrorState::promoting});
  reverse();
  switch_over(east_, west_, false);
  restore(west_, {MirrorState::reversing});
  check_end(is_failover);
  if (history_.violation()) trace("VIOLATED " + *history_.violation());
  counts_.faults = faults_.count();
  counts_.acknowledged = load(west_).acknowledged() + load(east_).acknowledged();
  counts_.rejected_by_mirrors = load(west_).rejected() + load(east_).rejected();
  counts_.mirrored_batches = observer_.mirrored_batches();
  counts_.forced_aborts = observer_.forced_aborts();
  return {history_.violation(), agenda_.events(), agenda_.fingerprint(), agenda_.now() - began,
          counts_};
}

}  // namespace

LinkCounts& LinkCounts::operator+=(const LinkCounts& other) {
  for (const auto field :
       {&LinkCounts::faults, &LinkCounts::interrupted_commands, &LinkCounts::failed_commands,
        &LinkCounts::restores, &LinkCounts::acknowledged, &LinkCounts::rejected_by_mirrors,
        &LinkCounts::committed_transactions, &LinkCounts::mirrored_batches,
        &LinkCounts::forced_aborts, &LinkCounts::stray_batches})
    this->*field += other.*field;
  for (const auto& [what, count] : other.of_sites) of_sites[what] += count;
  return *this;
}

std::string LinkCounts::str() const {
  std::string text = fmt::format(
      "scripted seeds: {} faults, {} restored znodes; commands: {} interrupted, {} failed\n"
      "writes: {} acknowledged, {} rejected by mirrors; transactions: {} committed, {} aborted by "
      "promotions\nbatches: {} mirrored, {} set aside",
      faults, restores, interrupted_commands, failed_commands, acknowledged, rejected_by_mirrors,
      committed_transactions, forced_aborts, mirrored_batches, stray_batches);
  for (const auto& [what, count] : of_sites) text += fmt::format("\n{:9} {}", count, what);
  return text;
}

LinkRunReport run_link_seed(const LinkRunSettings& settings) { return LinkWorld(settings).run(); }

}  // namespace quokka::simulation
