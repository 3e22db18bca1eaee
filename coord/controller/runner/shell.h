// What of the runner lives on the loop: the candidate, and while this broker is the controller, the core with all that must be read, written and sent
// for it. Included by the runner alone.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coord/controller/runner/alter_partition_queue.h"
#include "coord/controller/runner/cluster_reader.h"
#include "coord/controller/core.h"
#include "coord/controller/runner/fenced_responses.h"
#include "coord/controller/runner/fenced_writes.h"
#include "coord/controller/runner.h"
#include "coord/controller/runner/log_prober.h"
#include "coord/controller/runner/metadata_deltas.h"
#include "coord/controller/runner/propagation_waits.h"
#include "coord/controller/runner/record_comparer.h"
#include "coord/controller/runner/topic_waits.h"
#include "coord/session/zookeeper_session.h"
#include "coord/state_change/state_change_log.h"
#include "coord/znodes/known_brokers.h"
#include "protocol/base/async.h"
#include "protocol/base/scope.h"

namespace quokka {

class ControllerRunner::Shell final : public ZookeeperListener, public std::enable_shared_from_this<ControllerRunner::Shell> {
 public:
  Shell(RunnerConfig config, RunnerDefaults defaults, Ports ports, std::shared_ptr<Published> published);
  ~Shell();

  void start();
  void stop();
  void stop_without_callbacks();
  void on_listeners_closing();
  void stand_for_election();
  void refuse_through(Function<void(std::string)> refused) { refused_ = std::move(refused); }
  void tell_times_through(Function<void(Duration)> told) { brokers_dealt_with_ = std::move(told); }
  void notify_events_through(Task task) { event_over_ = std::move(task); }
  std::optional<Term> term() const;
  void set_maintenance(std::set<BrokerId> brokers);
  void set_retired(std::set<BrokerId> brokers);
  void set_failover_hooks(FailoverHooks hooks) { failover_ = std::move(hooks); }
  void set_suspicions(Suspicions suspicions);
  Loop& loop() { return ports_.loop; }

  void alter_partition(AlterIsrRequest request, Function<void(AlterIsrAnswer)> answered);
  void controlled_shutdown(BrokerId broker, BrokerEpoch broker_epoch, Function<void(ShutdownAnswer)> answered);
  void alter_reassignments(std::vector<ReassignRequest> requests, Duration timeout,
                           Function<void(Result<PartitionOutcomes>)> answered);
  void list_reassignments(std::optional<std::vector<TopicPartition>> partitions, Duration timeout,
                          Function<void(Result<std::map<TopicPartition, Assignment>>)> answered);
  void elect_leaders(ElectionType type, std::vector<TopicPartition> partitions, Duration timeout, Function<void(Result<PartitionOutcomes>)> answered);
  void allocate_producer_ids(BrokerId broker, BrokerEpoch broker_epoch, Function<void(Result<ProducerIdRange>)> answered);
  void when_brokers_known(Function<void(ErrorCode)> done);
  void when_topic_led(std::string topic, size_t partitions, Duration timeout, Function<void(ErrorCode)> done);
  void when_topic_deleted(std::string topic, Duration timeout, Function<void(ErrorCode)> done);
  void unclean_election_enabled(std::optional<std::string> topic);
  void look_at_view() {
    waits_.look();
    if (failover_.on_view_changed) failover_.on_view_changed();
  }
  ControllerCounts counts();
  std::set<BrokerId> deletion_waits_for(const std::string& topic) const { return core_ ? core_->deletion_waits_for(topic) : std::set<BrokerId>(); }
  std::string deletion_blocked_by(const std::string& topic) const { return core_ ? core_->deletion_blocked_by(topic) : std::string(); }

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  static constexpr Duration kAuditInterval = Duration::seconds(5);
  static constexpr Duration kElectionPause = Duration::seconds(1);
  static constexpr Duration kRemovalCheckDelay = Duration::seconds(5);
  // A broker that has failed as the controller leaves a foreign one alone for this long.
  static constexpr Duration kReplacementPause = Duration::seconds(60);
  // After all in-sync replicas of a partition failed, the controller waits twice this long for those that are not back.
  static constexpr Duration kLogsAwaitedHalf = Duration::millis(2500);
  static constexpr Duration kHurriedPreparation = Duration::millis(200);
  static constexpr int64_t kBrokersWithoutPause = 3;
  static constexpr Duration kMetadataPausePerBroker = Duration::millis(3), kMetadataPauseMax = Duration::seconds(1);
  static constexpr size_t kPartitionsLoggedMax = 20;  // of one kind, in one event

  // What waits for its turn: an event for the core, or a request that the runner serves itself. `refuse` answers the caller if the controller
  // resigns.
  struct Waiting {
    Task run;
    Task refuse;
  };
  // What watches have marked to be read again.
  struct Marks {
    bool brokers = false;
    bool suspicions = false;
    bool postponed_metadata = false;
    bool topics = false;
    bool deletions = false;  // read_deletions() waits in line
    bool removals = false;   // the timer of check_removals_later() is running
    bool log_dirs = false;
    bool preferred = false;
    bool reassignments = false;
    std::set<std::string> changed_topics;
    std::set<TopicPartition> unreadable_states;  // of Picture::unreadable
    DeletionRequests new_deletions;              // the core gets them before they are read again
  };

  // ---- Election (shell_election.cc). A step whose term is over does nothing.
  template <class F>
  auto in_term(F f) {
    return term_.bind([this, f = std::move(f)](auto&&... args) mutable { f(*shared_from_this(), std::forward<decltype(args)>(args)...); });
  }
  bool is_active() const { return published_->active.load(std::memory_order_relaxed); }
  void publish_controller(BrokerId id) { published_->controller_id.store(id.value, std::memory_order_release); }
  void look_at_controller();
  void on_controller_read(ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat);
  void replace_controller_znode(const Error& problem, const ZnodeStat& stat);
  bool is_unreachable() const;
  void begin_election();
  void check_migration();
  void read_epoch();
  void seize(ControllerEpoch epoch, int32_t epoch_version);
  void recognise(ControllerEpoch epoch);
  void elected(ControllerEpoch epoch, int32_t epoch_version);
  // Brokers know a later controller than ZooKeeper does, and listen to no earlier one: an election above that epoch follows.
  void raise_epoch(ControllerEpoch known);
  void check_successor(const ZnodeStat& controller);
  void resign(const char* why);
  void give_up(const std::string& why, ZkOutcome outcome = ZkOutcome::failed);
  void refuse(const std::string& reason);
  void audit();

  // ---- The first reading of an elected controller (shell_reading.cc)
  void begin_reading();
  // term_ owns these coroutines, so they must not resign. A failed read of reader_ never completes, and the end of the term cancels them.
  Async<ZkOutcome> set_up_feature();
  Async<ControllerElected> read_everything();
  Async<ClusterReader::States> read_states(const ControllerElected& elected);
  bool has_seen_replicas_start(const LeaderAndIsr& state, const std::vector<LiveBroker>& live) const;
  void begin_core(ControllerElected elected);
  // Adds what the core may choose from for topics without id.
  void offer_ids(std::vector<TopicAssignment>& topics);
  void add_unhandled_restarts(ControllerElected& elected) const;
  void add_what_metadata_has(ControllerElected& elected, const std::set<std::string>& names) const;
  // The last state in this broker's metadata.
  std::optional<LeaderAndIsr> remembered_state(const TopicId& topic_id, const TopicPartition& tp) const;
  // The same for a state whose znode is gone. Partition epoch -1: to be written.
  std::optional<LeaderAndIsr> missing_state(const TopicId& topic_id, const TopicPartition& tp) const;
  void remove_notifications(std::string_view parent, const std::vector<std::string>& names);

  // ---- Events (shell_events.cc)
  // Appends to the queue. If this broker is not the controller, the event is dropped, and `refuse` is called at once.
  void post(ControllerEvent event);
  void post(Task run, Task refuse);
  void pump();
  void take_event();
  void event_over();
  void read_brokers();
  void queue_deletions();
  void check_removals_later();
  void read_deletions();
  void read_topics();
  void decide_deletions();
  void reconsider_deletion(const std::string& topic);
  void read_topic(const std::string& name);
  void read_repaired_states();
  void watch_unreadable_states();
  void read_log_dir_events();
  void read_preferred_election();
  void read_reassignment_request();
  // Hands the event to the core. perform() must follow.
  Effects decide(const ControllerEvent& event);
  void perform(Effects effects);
  void hurry_preparation();
  void end_preparation();
  void write(const Effects& effects);
  void send(const Send& what);
  void send_requests(const Send& what, MetadataDeltas::Expected expected);
  void on_answer(BrokerId from, BrokerEpoch from_epoch, int16_t api_key, const MetadataDeltas::Expected& expected, Bytes body);
  void set_timer(MonoTime when);
  void end_inquiries_later();
  void release_postponed_metadata();
  // All registered brokers: some start in the second half of the event only, and their queues are new.
  void set_peers(const std::vector<LiveBroker>& brokers);
  bool on_writes_end(WritesEnd how);
  void log_effects(const Effects& effects);
  void log_election_by_logs(const StateWrite& write, const ReplicaLogs& logs) const;
  // Logs the creation of a topic or of more partitions, if the core does not know them yet.
  void audit_new_partitions(const TopicAssignment& topic) const;
  void log_removed_topic(const std::string& name) const;
  void log_inquiries();
  void log_waiting_deletions();
  void log_brokers(const std::vector<LiveBroker>& brokers) const;

  // ---- The record of known registrations (known_brokers.cc)
  bool has_recorded_brokers() const;
  void record_brokers_and_write(const Effects& effects);
  static void add_unrecorded_restarts(ControllerElected& elected, const ZnodeData& record);

  // ---- Controllers of Kafka and earlier releases (foreign_controller.cc)
  void replace_if_foreign(const ZnodeStat& controller);

  // ---- Reading the logs of replicas (probed_logs.cc)
  void compare_records(const TopicPartition& tp);
  const LeaderAndIsr* state_awaiting_log(BrokerId broker, const TopicPartition& tp) const;
  void probe_unreported_logs(BrokerId broker, BrokerEpoch epoch, ReplicaAnswers& answers);

  // ---- The stamp of this term (term_stamps.cc)
  bool needs_term_stamp(const Effects& effects) const;
  void raise_term_stamp(Task then);
  // By then, the registrations that a backup has brought back have expired.
  Duration doubt_duration() const;
  void doubt_registrations();

  // ---- Requests (shell_requests.cc)
  template <class Answer, class Told>
  void ask(ControllerEvent event, std::optional<Answer> Effects::*where, Function<void(Told)> answered, Told refusal);
  // Answers the caller of the event that is being handled, if the answer is there.
  void answer(Effects& effects);
  // Waits until this broker's view has the change, and then for the other brokers. Only the first wait can end with REQUEST_TIMED_OUT.
  void await_change(Duration timeout, Function<bool()> is_in_view, Function<void(ErrorCode)> done);
  // Returns a callback that passes a successful result on to `answered` once the brokers have applied the controller's requests.
  template <class T>
  Function<void(Result<T>)> after_propagation(Duration timeout, Function<void(Result<T>)> answered);
  void await_leaders(PartitionOutcomes outcomes, Duration timeout, Function<void(Result<PartitionOutcomes>)> answered);
  void allocate(BrokerId broker, BrokerEpoch broker_epoch, std::shared_ptr<Function<void(Result<ProducerIdRange>)>> answered);

  const RunnerConfig config_;
  RunnerDefaults defaults_;
  const Ports ports_;
  const std::shared_ptr<Published> published_;
  Function<void(std::string)> refused_;
  Function<void(Duration)> brokers_dealt_with_;
  Task event_over_;
  std::set<BrokerId> maintenance_;
  std::set<BrokerId> retired_;
  FailoverHooks failover_;
  Suspicions suspicions_;
  MovedWorkCounter moved_;  // in the current event
  std::optional<Effects> prepared_;  // writes that wait for PrepareLeaderChange responses
  Scope preparation_{ports_.loop};
  bool running_ = false;
  bool is_view_final_ = false;  // The listeners are closed, so no UpdateMetadata request can arrive.
  bool registered_ = false;  // in this session: may stand for election

  // A term ends with every expiry, resignation and new election; what was begun in one before is ignored.
  Scope term_{ports_.loop};
  bool electing_ = false;
  ControllerEpoch epoch_;
  int32_t epoch_version_ = -1;
  TermStamp term_stamp_;      // as written last
  uint64_t view_when_connected_ = ports_.view.get()->revision();
  MonoTime connected_at_ = ports_.loop.now();
  bool has_reconnected_ = false;  // since the stamp was last checked
  ZnodeData controller_run_;  // as read before the latest attempt to win; nullopt if the znode is missing
  int64_t own_election_zxid_ = -1;  // of the latest controller that is known not to be foreign
  // The version of /controller_epoch in which the next attempt to win also removes /controller.
  std::optional<int32_t> foreign_epoch_version_;
  MonoTime next_replacement_at_;
  std::optional<int32_t> generation_to_apply_;  // until the first event of the term is over
  bool must_check_successor_ = false;  // from an election until another controller is known to have another epoch
  std::shared_ptr<ClusterReader> reader_;
  std::unique_ptr<ControllerCore> core_;  // null until everything is read
  std::optional<MetadataDeltas> deltas_;  // exists while core_ does
  std::map<std::pair<BrokerId, BrokerEpoch>, LogProber> probers_;  // empty without core_
  std::optional<RecordComparer> comparer_;  // from the first query of a term on
  std::optional<ControllerCounts> counts_;  // as counted since the last event ended
  size_t unclean_leader_elections_ = 0;     // of earlier terms
  znodes::KnownBrokers recorded_brokers_;
  Marks marks_;
  std::deque<Waiting> waiting_;
  AlterPartitionQueue alter_partitions_;  // waiting_ has at least one entry for each of its requests
  std::string inquiries_logged_;
  std::set<std::string> deletions_logged_;   // whose waiting is in the log
  std::set<TopicPartition> watched_states_;  // that cannot be parsed
  bool busy_ = false;  // an event is being performed
  std::optional<MonoTime> brokers_since_;  // it began then, and is about brokers
  Task refuse_current_;
  Function<bool(Effects&)> answer_current_;  // true: given
  Scope::Timer tick_timer_{term_}, inquiry_timer_{term_}, metadata_timer_{term_}, doubt_timer_{term_};
  MonoTime next_metadata_at_;  // postponed metadata waits until then
  Scope audits_{ports_.loop};
  TopicWaits waits_;
  PropagationWaits propagation_;
  FencedResponses fenced_responses_;
  StateChangeLog state_changes_{ports_.loop};
};

}  // namespace quokka
