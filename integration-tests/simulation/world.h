// One run: a cluster, its clients, what goes wrong, and the end, when all faults are healed and the promises are counted. All of it from a seed.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "integration-tests/simulation/broker_machine.h"
#include "integration-tests/simulation/client.h"
#include "integration-tests/simulation/compacted_table.h"
#include "integration-tests/simulation/failover_faults.h"
#include "integration-tests/simulation/groups.h"
#include "integration-tests/simulation/loss_budget.h"
#include "integration-tests/simulation/observer.h"
#include "integration-tests/simulation/queues.h"
#include "integration-tests/simulation/simulated_store.h"
#include "integration-tests/simulation/transactions.h"
#include "protocol/base/invariants.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka::simulation {

enum class Fault {
  kill,                // kill -9 of one broker; it starts again some time later
  kill_all,            // of every broker at the same moment: the page cache survives
  power_loss,          // of one broker: unsynced writes are gone, or torn; with a durable topic at any time
  power_loss_all,      // of every broker at the same moment; with a durable topic only
  disk_loss,           // of one broker, which comes back empty
  last_in_sync_fails,  // the followers of a partition fail one after another, and then its leader loses its power or its disk
  graceful_stop,       // SIGTERM, controlled shutdown
  pause,               // of one broker, shorter or longer than its session
  session_expiry,
  zookeeper_cut,       // the broker loses its ZooKeeper connection for a while; writes under way were performed or not
  zookeeper_writes,    // single writes lose their connection
  one_way_cut,         // packets from one machine to another
  partition,           // a set of brokers from the others, both ways
  reset,               // of one connection
  late_reset,          // the side that connected gives up, the other still gets what was sent
  disk_write_fails,
  disk_sync_fails,
  disk_sync_drops,     // a sync fails, and what it should have written is gone
  clock_step,
  reassign,
  elect_preferred,
  change_topics,       // others than the one that is written to
  reads_hang,          // cold reads of one broker time out or are rejected
  command_balancer,    // balance, decommission, maintenance, pause, and their opposites
  disk_full,           // of one broker or of all: another program leaves few or no bytes and inodes for a while
  false_suspicion,     // of one broker or several: forged failure reports, or only its heartbeats fail
  connection_cut,      // the other brokers cannot connect to one broker while it reaches them and ZooKeeper, or the reverse
};
inline constexpr size_t kFaults = 27;
const char* name(Fault fault);

// True if the seed has no faults but graceful stops, preferred elections, reassignments and balancer commands. Most of its producers use acks=1, and no
// record of theirs may be lost either.
constexpr bool has_only_planned_changes(uint64_t seed) { return seed % 48 == 20; }

struct RunSettings {
  uint64_t seed = 1;
  Duration disturbed = Duration::seconds(60);  // faults happen for so long
  bool trace = false;                          // to standard output
  std::optional<Fault> only;                   // no other fault than this
  // The cluster has a spare broker, and a decommission is in progress when the faults begin.
  bool decommissions = false;
};

struct RunReport {
  uint64_t seed = 0;
  std::optional<std::string> violation;
  uint64_t events = 0;
  uint64_t fingerprint = 0;
  Duration simulated;
  uint64_t acknowledged = 0;              // records with acks=all
  uint64_t acknowledged_unpromised = 0;   // with acks=1
  uint64_t lost_unpromised = 0;
  uint64_t resent = 0;
  uint64_t late_requests = 0;             // that the network held until their sender had given up
  uint64_t balancer_moves = 0;
  uint64_t failure_reports = 0, deposed_controllers = 0;
  uint64_t remote_downloads = 0;
  int64_t leader_epochs = 0;              // elections
  uint64_t transactions_committed = 0, transactions_aborted = 0, transactions_unknown = 0;
  uint64_t group_generations = 0, group_commits = 0;
  QueueChecker::Counts queue;
  std::array<uint64_t, kFaults> faults{};
};

struct FailoverReport {
  std::optional<std::string> violation;
  uint64_t hung_reads_before = 0, hung_reads_after = 0;  // on the old and on the new leader
  // From the end of the leader's session until a new leader has committed new records.
  Duration duration;
};

class World {
 public:
  explicit World(RunSettings settings);
  ~World();

  RunReport run();
  // In place of run(): kills a leader while cold reads hang on all brokers, and no other fault occurs.
  FailoverReport fail_over_while_reads_hang();

 private:
  void choose_workloads();
  bool is_planned() const { return has_only_planned_changes(settings_.seed) && !settings_.only; }
  // Returns 0 for the default, and -1 if fast failover is off.
  int silence_ms() const;
  void add_broker(int id);
  void begin();
  // Runs events until `when`, or until something is violated. With a condition it ends when that holds; false if it never did.
  bool run_until(MonoTime when, const std::function<bool()>& condition = nullptr);
  void begin_decommission();
  void keep_three_brokers();
  void disturb_later();
  void disturb();
  // False if the fault finds nothing to act upon.
  bool cause(Fault fault);
  // False where more is at stake than is promised.
  bool may_lose_data(int broker);
  bool disturb_network(Fault fault);
  void operate(Fault fault);
  bool end_broker(Fault fault);
  bool is_safe_to_stop() const;
  bool disturb_broker(Fault fault);
  void cut_for(const std::vector<std::pair<std::string, std::string>>& ways, Duration span);
  bool lose_data(int broker, bool is_whole_disk);
  bool fail_last_in_sync();
  void fill_disks();
  // True if all topics have flush.messages=1, the internal ones too.
  bool is_all_durable() const { return shape_.durable && !transactions_ && !group_ && !table_; }
  void restart_later(int broker, Duration least, Duration most);
  void heal();
  void check_end();
  void check_balancer_rests();
  void check_failover_settles();
  void check_transactions(MonoTime deadline);
  void check_queue();
  void check_table();
  void check_remote_records();
  Reader& add_reader(int id);
  BrokerMachine& broker(int id) { return *brokers_[static_cast<size_t>(id - 1)]; }
  int any_broker();
  std::string any_host();
  void move_later();
  // The replica that leads in the leader epoch that ZooKeeper has, or nullptr.
  PartitionPtr leader_of(const TopicPartition& partition);
  void trace(const std::string& what);
  // What brokers logged in the last event, with simulated time.
  void trace_log();

  const InvariantChecks invariants_;
  const RunSettings settings_;
  std::unique_ptr<LogCapture> log_;  // while tracing
  Agenda agenda_;
  Network network_;
  Machine zookeeper_machine_;
  SimulatedLoop zookeeper_loop_;
  FakeZookeeper zookeeper_;
  History history_;
  ClusterShape shape_;
  std::optional<SimulatedStore> store_;  // in the runs with tiered topics
  std::vector<std::unique_ptr<BrokerMachine>> brokers_;
  Observer observer_;
  LossBudget losses_{observer_};
  FailoverFaults failover_faults_{{agenda_, network_, zookeeper_, [this](const std::string& what) { trace(what); }}, brokers_, shape_};
  std::unique_ptr<TopicMaker> topic_maker_;
  std::unique_ptr<Operator> operator_;
  std::vector<std::unique_ptr<Producer>> producers_;
  std::vector<std::unique_ptr<Reader>> readers_;
  std::unique_ptr<Transactions> transactions_;  // in some runs
  std::unique_ptr<Group> group_;                // in some runs
  std::unique_ptr<Queue> queue_;                // in some runs
  std::unique_ptr<CompactedTable> table_;       // in some runs
  std::array<uint64_t, kFaults> faults_{};
  std::vector<Fault> chosen_;  // those of this run
  const bool has_two_disks_;   // replicas move between them
  Duration pace_;              // the longest time between two
  bool disturbing_ = false;
};

RunReport run_seed(const RunSettings& settings);

}  // namespace quokka::simulation
