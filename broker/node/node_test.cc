#include "broker/node/node.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>

#include "broker/disk/cold_read_pool.h"
#include "broker/disk/testing/memory_disk.h"
#include "broker/insight/insight.h"
#include "broker/node/subsystem_list.h"
#include "broker/request/testing/call_for_test.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/config.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/base/testing/manual_loop.h"
#include "protocol/messages/update_metadata.h"
#include "protocol/security/password_encoder.h"

namespace quokka {
namespace {

struct PoolOnLoop final : Pool {
  explicit PoolOnLoop(Loop& l) : loop(l) {}
  void run(Task work) override { loop.post(std::move(work)); }
  Loop& loop;
};

struct CountedRandom final : Random {
  uint64_t next() override { return value += 0x9e3779b97f4a7c15; }
  uint64_t value = 1;
};

// Nobody can be reached.
struct NoStreams final : Streams {
  explicit NoStreams(Loop& l) : loop(l) {}
  void connect(const std::string& host, uint16_t, Duration, Function<void(Result<std::unique_ptr<Stream>>)> done) override {
    loop.post([host, d = std::move(done)]() mutable { d(Error{ErrorCode::NETWORK_EXCEPTION, host + " is not there"}); });
  }
  Loop& loop;
};

struct RecordedCalls final : CallSource {
  RecordedCalls(std::vector<std::string>& s, Loop& l) : steps(s), loop(l) {}
  Result<std::vector<ListenerEndpoint>> listen(const Listeners& listeners, CallHandler& takes_calls, Registry&) override {
    if (refused) return *refused;
    handler = &takes_calls;
    steps.push_back("listen");
    std::vector<ListenerEndpoint> told = listeners.advertised;
    for (ListenerEndpoint& each : told) each = {each.listener, each.protocol, "b1", 9092};
    return told;
  }
  Result<std::vector<ListenerEndpoint>> set_listeners(const Listeners& listeners) override {
    if (refused) return *refused;
    steps.push_back("set " + listeners.str());
    return listeners.advertised;
  }
  Status try_listeners(const Listeners& /*listeners*/, const ConfigSources& /*wanted*/) override { return refused ? Status(*refused) : Status(); }
  void close_removed_listeners() override { steps.push_back("close removed"); }
  void limit_connections_of(const std::optional<std::string>& address, std::optional<int32_t> per_second) override {
    ip_rates[address.value_or("")] = per_second;
  }
  void start() override {
    steps.push_back("start");
    if (has_controller) update_metadata({});
  }
  void admit_clients() override { steps.push_back("admit clients"); }
  void reconfigure(const BrokerConfig& config) override { connections_max = config.max_connections; }
  void stop(Task done) override {
    steps.push_back("stop");
    done();
  }
  // What a controller sends: this broker, and topics of one partition.
  void update_metadata(const std::vector<std::string>& topics) {
    std::vector<UpdateMetadataRequest::UpdateMetadataBroker> brokers(1);
    brokers[0].id = BrokerId(1);
    std::vector<UpdateMetadataRequest::UpdateMetadataPartitionState> partitions(1);
    partitions[0].leader = BrokerId(1);
    std::vector<UpdateMetadataRequest::UpdateMetadataTopicState> states(topics.size());
    for (size_t i = 0; i < topics.size(); ++i) {
      states[i].topic_name = topics[i];
      states[i].partition_states = partitions;
    }
    UpdateMetadataRequest request;
    request.controller_id = BrokerId(1);
    request.controller_epoch = ControllerEpoch(1);
    request.live_brokers = brokers;
    request.topic_states = states;
    handler->on_call(CallUnderTest(loop, request, 8).take());
  }
  std::vector<std::string>& steps;
  Loop& loop;
  CallHandler* handler = nullptr;
  bool has_controller = true;
  std::optional<Error> refused;
  int32_t connections_max = 0;
  std::map<std::string, std::optional<int32_t>> ip_rates;
};

struct NodeTest : testing::Test {
  LoadedConfig config(std::map<std::string, std::string> given = {}) {
    LoadedConfig loaded;
    loaded.sources.fixed = {{"broker.id", "1"}, {"zookeeper.connect", "zk:2181"}, {"log.dirs", "/data"}, {"zookeeper.connection.timeout.ms", "6000"},
                            {"controlled.shutdown.retry.backoff.ms", "5000"}};
    for (auto& [key, value] : given) loaded.sources.fixed[key] = value;
    Result<BrokerConfig> made = make_broker_config(loaded.sources);
    EXPECT_TRUE(made.ok()) << (made ? "" : made.error().message);
    loaded.config = *std::move(made);
    return loaded;
  }
  void make(LoadedConfig loaded) {
    const auto open = [this](const std::string& connect, const SessionFile&) {
      steps.push_back("session to " + connect);
      auto session = std::make_unique<FakeSession>(zookeeper, loop, 6000);
      if (mute) session->hold();
      return session;
    };
    node = std::make_unique<Node>(std::move(loaded), NodePorts{{{loop, streams}}, {loop, streams}, pool, cold_reads, disk, random, open, calls});
  }
  // The answer of the start, if it has come almost at once.
  std::optional<Status> start() {
    node->start([this](Status status) { answer = std::move(status); }, nullptr);
    loop.run_ready();
    loop.advance(Duration::millis(10));  // it looks now and then whether the controller has spoken
    return answer;
  }
  bool stop() {
    auto stopped = std::make_shared<bool>(false);
    node->stop([stopped] { *stopped = true; });
    loop.run_ready();
    for (int i = 0; i < 100 && !*stopped; ++i) loop.advance(Duration::millis(200));
    return *stopped;
  }
  bool is_clean() { return *disk.exists("/data/.kafka_cleanshutdown"); }
  // Starts, stops in order and is gone, so that another can be made.
  void run_once() {
    make(config());
    ASSERT_TRUE(start() && answer->ok()) << answer->error().message;
    ASSERT_TRUE(stop());
    loop.discard();
    node.reset();
    steps.clear();
    answer.reset();
  }

  ~NodeTest() override { loop.discard(); }

  ManualLoop zookeeper_loop;
  ManualLoop loop;
  PoolOnLoop pool{loop};
  ColdReadPool cold_reads{pool};
  NoStreams streams{loop};
  MemoryDisk disk;
  CountedRandom random;
  FakeZookeeper zookeeper{zookeeper_loop};
  std::vector<std::string> steps;
  RecordedCalls calls{steps, loop};
  bool mute = false;
  std::optional<Status> answer;
  std::unique_ptr<Node> node;
};

TEST_F(NodeTest, StartsAndStopsInOrder) {
  make(config());
  ASSERT_TRUE(start() && answer->ok()) << (answer ? answer->error().message : "no answer");
  EXPECT_EQ(steps, (std::vector<std::string>{"session to zk:2181", "listen", "start", "admit clients"}));
  EXPECT_TRUE(zookeeper.has("/brokers/ids/1"));
  EXPECT_GT(node->broker_epoch(), 0);
  EXPECT_NE(zookeeper.data("/brokers/ids/1")->find("b1"), std::string::npos);
  EXPECT_FALSE(is_clean());

  EXPECT_TRUE(stop());
  EXPECT_EQ(steps.back(), "stop");
  EXPECT_FALSE(zookeeper.has("/brokers/ids/1"));
  EXPECT_TRUE(is_clean());
  EXPECT_NE(*disk.lock("/data/.lock"), nullptr);
}

TEST_F(NodeTest, ShowsMetricsOfTheClusterItControlsAndOfItsOwnReplicas) {
  zookeeper.put("/brokers/topics/t", R"({"version":2,"partitions":{"0":[2]},"adding_replicas":{},"removing_replicas":{}})");
  zookeeper.put("/brokers/topics/t/partitions/0/state", R"({"controller_epoch":1,"leader":2,"version":1,"leader_epoch":3,"isr":[2]})");
  make(config());
  ASSERT_TRUE(start() && answer->ok());
  loop.advance(Duration::seconds(3));
  const std::string page = node->metrics().render();
  for (const char* line : {"kafka_controller_KafkaController_Value{name=\"ActiveControllerCount\"} 1", "kafka_controller_KafkaController_Value{name=\"GlobalTopicCount\"} 1",
                           "kafka_controller_KafkaController_Value{name=\"OfflinePartitionsCount\"} 1",
                           "kafka_controller_ControllerStats_Count{name=\"UncleanLeaderElectionsPerSec\"} 0", "kafka_server_ReplicaManager_Value{name=\"PartitionCount\"} 0",
                           "kafka_server_ReplicaManager_Count{name=\"IsrShrinksPerSec\"} 0", "kafka_log_LogManager_Value{name=\"OfflineLogDirectoryCount\"} 0",
                           "kafka_log_LogManager_Value{name=\"LogDirectoryOffline\",logDirectory=\"/data\"} 0"}) {
    EXPECT_NE(page.find("\n" + std::string(line) + "\n"), std::string::npos) << line << page;
  }
  // Each type has its sentence.
  for (size_t at = page.find("# TYPE "); at != std::string::npos; at = page.find("# TYPE ", at + 1)) {
    const std::string metric = page.substr(at + 7, page.find(' ', at + 7) - at - 7);
    EXPECT_NE(page.find("# HELP " + metric + " "), std::string::npos) << "call Registry::describe for the family of " << metric;
  }
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, ACrashClosesNothing) {
  make(config());
  ASSERT_TRUE(start() && answer->ok());
  loop.discard();
  node.reset();
  loop.run_ready();
  EXPECT_TRUE(zookeeper.has("/brokers/ids/1"));
  EXPECT_FALSE(is_clean());
  zookeeper_loop.advance(Duration::seconds(7));
  EXPECT_FALSE(zookeeper.has("/brokers/ids/1"));
}

TEST_F(NodeTest, ASilentZooKeeperEndsTheStartInTime) {
  mute = true;
  make(config());
  EXPECT_FALSE(start());
  loop.advance(Duration::millis(5980));
  EXPECT_FALSE(answer);
  loop.advance(Duration::millis(30));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->error().message,
            "Timed out waiting for connection: no ZooKeeper server of zk:2181 answered within zookeeper.connection.timeout.ms (6000): "
            "is the ensemble running?");
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, IsStoppedInTheMiddleOfItsStart) {
  mute = true;
  make(config());
  EXPECT_FALSE(start());
  EXPECT_TRUE(stop());
  loop.advance(Duration::seconds(60));
  EXPECT_FALSE(answer);
  EXPECT_NE(*disk.lock("/data/.lock"), nullptr);
}

TEST_F(NodeTest, ClientsAreAdmittedWhenTheControllerHasSpoken) {
  calls.has_controller = false;
  make(config());
  EXPECT_FALSE(start());
  LogCapture log;
  loop.advance(Duration::seconds(60));
  EXPECT_FALSE(answer);
  EXPECT_EQ(steps.back(), "start") << "clients wait, for as long as there is no controller";
  EXPECT_TRUE(log.contains("no controller has told this broker about the cluster yet"));
  calls.update_metadata({});
  loop.advance(Duration::millis(10));
  EXPECT_EQ(steps.back(), "admit clients");
  EXPECT_TRUE(answer && answer->ok());
  calls.update_metadata({});
  loop.advance(Duration::seconds(60));
  EXPECT_EQ(std::count(steps.begin(), steps.end(), "admit clients"), 1);
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, ABrokerWithLogsWaitsForItsTopicsToo) {
  ASSERT_TRUE(disk.make_directories("/data/t-0").ok());
  make(config());
  EXPECT_FALSE(start()) << "the controller has told of the brokers only";
  EXPECT_EQ(steps.back(), "start");
  calls.update_metadata({"t"});
  loop.advance(Duration::millis(10));
  EXPECT_EQ(steps.back(), "admit clients");
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, LogsOfTopicsThatAreGoneDelayClientsForAShortTimeOnly) {
  ASSERT_TRUE(disk.make_directories("/data/t-0").ok());
  make(config());
  EXPECT_FALSE(start());
  loop.advance(Duration::seconds(4));
  EXPECT_EQ(steps.back(), "admit clients");
  EXPECT_TRUE(answer && answer->ok());
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, AStopEndsAStartThatWaitsForTheController) {
  calls.has_controller = false;
  make(config());
  EXPECT_FALSE(start());
  EXPECT_TRUE(stop());
  EXPECT_FALSE(answer);
  EXPECT_TRUE(is_clean());
}

TEST_F(NodeTest, TheChrootIsMadeOnASessionAboveIt) {
  make(config({{"zookeeper.connect", "zk:2181/kafka"}}));
  ASSERT_TRUE(start() && answer->ok());
  EXPECT_EQ(steps, (std::vector<std::string>{"session to zk:2181", "session to zk:2181/kafka", "listen", "start", "admit clients"}));
  EXPECT_TRUE(zookeeper.has("/kafka"));
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, StoredSettingsAreInForceBeforeAnythingIsBuilt) {
  zookeeper.put("/config/brokers/<default>", R"({"version":1,"config":{"log.cleaner.threads":"2","num.replica.fetchers":"many"}})");
  zookeeper.put("/config/brokers/1", R"({"version":1,"config":{"listeners":"PLAINTEXT://:9095","message.max.bytes":"20000"}})");
  make(config());
  ASSERT_TRUE(start() && answer->ok()) << (answer ? answer->error().message : "no answer");
  EXPECT_EQ(node->config().log_cleaner_threads, 2);
  EXPECT_EQ(node->config().num_replica_fetchers, 1) << "a value that cannot be used keeps no broker from starting";
  EXPECT_EQ(node->config().listeners.bound[0].port, 9095);
  EXPECT_EQ(node->config().broker_id, BrokerId(1));
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, StoredPasswordsAreEncodedAnewWhenTheSecretChanges) {
  const std::string key = "listener.name.clients.ssl.key.password";
  zookeeper.put("/config/brokers/1", znodes::encode_config({{key, *encode_password({.secret = "old"}, "pw")}}));
  make(config({{"password.encoder.secret", "new"}, {"password.encoder.old.secret", "old"}}));
  ASSERT_TRUE(start() && answer->ok());
  loop.advance(Duration::seconds(1));
  const auto stored = znodes::parse_config("", *zookeeper.data("/config/brokers/1"));
  ASSERT_TRUE(stored.ok());
  const Result<std::string> password = decode_password("new", stored->at(key));
  EXPECT_TRUE(password.ok() && *password == "pw");
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, APropertiesFileThatIsReadAgainCountsAtOnce) {
  make(config());
  ASSERT_TRUE(start() && answer->ok());
  Properties file = config().sources.fixed;
  file["max.connections"] = "77";
  node->reread(file);
  loop.run_ready();
  EXPECT_EQ(calls.connections_max, 77);
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, APropertiesFileThatIsReadAgainWhileLogsLoadIsNotLost) {
  make(config());
  node->start([this](Status status) { answer = std::move(status); }, nullptr);
  // The dynamic configs are published just before the logs are loaded.
  while (calls.connections_max == 0) ASSERT_TRUE(loop.run_one());
  Properties file = config().sources.fixed;
  file["max.connections"] = "77";
  file["advertised.listeners"] = "PLAINTEXT://reloaded:1";
  node->reread(file);
  loop.advance(Duration::millis(10));
  ASSERT_TRUE(answer && answer->ok());
  EXPECT_EQ(node->current_config()->config.max_connections, 77);
  EXPECT_EQ(calls.connections_max, 77);
  EXPECT_NE(zookeeper.data("/brokers/ids/1")->find("reloaded:1"), std::string::npos);
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, ListenersFollowTheSettingsInTheSameRegistration) {
  make(config());
  ASSERT_TRUE(start() && answer->ok());
  const int64_t epoch = node->broker_epoch();
  steps.clear();
  Properties file = config().sources.fixed;
  file["listeners"] = "PLAINTEXT://h:9092,NEW://h:9093";
  file["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,NEW:PLAINTEXT";
  calls.refused = Error{ErrorCode::INVALID_CONFIG, "the port is taken"};
  node->reread(file);
  loop.run_ready();
  EXPECT_EQ(zookeeper.data("/brokers/ids/1")->find("NEW"), std::string::npos);
  EXPECT_TRUE(steps.empty());

  calls.refused.reset();
  node->reread(file);
  loop.run_ready();
  EXPECT_EQ(steps, (std::vector<std::string>{"set PLAINTEXT://h:9092,NEW://h:9093, advertised as PLAINTEXT://h:9092,NEW://h:9093", "close removed"}));
  EXPECT_NE(zookeeper.data("/brokers/ids/1")->find("NEW://h:9093"), std::string::npos) << *zookeeper.data("/brokers/ids/1");
  EXPECT_EQ(node->broker_epoch(), epoch);
  EXPECT_EQ(zookeeper.stat("/brokers/ids/1").czxid, epoch);

  // Two changes, one after the other.
  steps.clear();
  file["advertised.listeners"] = "PLAINTEXT://a:1";
  node->reread(file);
  file["advertised.listeners"] = "PLAINTEXT://b:2";
  node->reread(file);
  loop.run_ready();
  ASSERT_EQ(steps.size(), 4u);
  EXPECT_EQ(steps[2], "set PLAINTEXT://h:9092,NEW://h:9093, advertised as PLAINTEXT://b:2");
  EXPECT_NE(zookeeper.data("/brokers/ids/1")->find("PLAINTEXT://b:2"), std::string::npos) << *zookeeper.data("/brokers/ids/1");
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, QuotasOfAddressesReachTheListeners) {
  zookeeper.put("/config/ips/<default>", R"({"version":1,"config":{"connection_creation_rate":"5"}})");
  zookeeper.put("/config/ips/10.0.0.1", R"({"version":1,"config":{"connection_creation_rate":"7"}})");
  make(config());
  ASSERT_TRUE(start() && answer->ok());
  EXPECT_EQ(calls.ip_rates, (std::map<std::string, std::optional<int32_t>>{{"", 5}, {"10.0.0.1", 7}}));
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, AClusterThatCannotBeJoinedEndsTheStartBeforeRegistration) {
  zookeeper.put("/migration", R"({"version":0,"kraft_controller_id":3000,"kraft_controller_epoch":1})");
  make(config());
  ASSERT_TRUE(start() && !answer->ok());
  EXPECT_NE(answer->error().message.find("migrated to KRaft"), std::string::npos) << answer->error().message;
  EXPECT_FALSE(zookeeper.has("/brokers/ids/1"));
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, AListenerThatCannotBeOpenedEndsTheStartBeforeRegistration) {
  calls.refused = Error{ErrorCode::INVALID_CONFIG, "the port is taken"};
  make(config());
  ASSERT_TRUE(start());
  EXPECT_EQ(answer->error().message, "the port is taken");
  EXPECT_FALSE(zookeeper.has("/brokers/ids/1"));
  EXPECT_TRUE(stop());
  EXPECT_TRUE(is_clean());
}

TEST_F(NodeTest, DirectoriesOfAnotherBrokerAreRefusedBeforeZooKeeperIsAsked) {
  run_once();
  make(config({{"broker.id", "2"}}));
  ASSERT_TRUE(start());
  EXPECT_EQ(answer->error().message, "broker.id is 2, but log.dirs store broker.id 1 in meta.properties: correct broker.id or log.dirs");
  EXPECT_TRUE(steps.empty());
  EXPECT_TRUE(stop());
}

// H33: recovery truncates and deletes.
TEST_F(NodeTest, AnIdOfAnotherBrokerEndsTheStartBeforeALogIsTouched) {
  run_once();
  zookeeper.put("/brokers/ids/1", "of another");
  make(config());
  EXPECT_FALSE(start());
  loop.advance(Duration::seconds(11));
  ASSERT_TRUE(answer && !answer->ok());
  EXPECT_EQ(answer->error().code, ErrorCode::DUPLICATE_BROKER_REGISTRATION);
  EXPECT_TRUE(is_clean()) << "loading takes the mark away";
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, LogsOfAClusterThatZooKeeperDoesNotKnowBeginNoOther) {
  run_once();
  zookeeper.erase("/cluster/id");
  make(config());
  ASSERT_TRUE(start() && !answer->ok());
  EXPECT_NE(answer->error().message.find("zk:2181 has no cluster"), std::string::npos) << answer->error().message;
  EXPECT_FALSE(zookeeper.has("/cluster/id"));
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, LogsWithoutAnOwnerGetNoNewBrokerId) {
  run_once();
  ASSERT_TRUE(disk.make_directories("/data/t-0").ok());
  ASSERT_TRUE(disk.remove("/data/meta.properties").ok());
  make(config({{"broker.id", "-1"}}));
  ASSERT_TRUE(start() && !answer->ok());
  EXPECT_NE(answer->error().message.find("set broker.id"), std::string::npos) << answer->error().message;
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, AnEmptyDirectoryWhereOnlyRecordsWereEndsTheStart) {
  run_once();
  zookeeper.put("/brokers/topics/t", R"({"version":2,"partitions":{"0":[1]},"adding_replicas":{},"removing_replicas":{}})");
  zookeeper.put("/brokers/topics/t/partitions/0/state", R"({"controller_epoch":1,"leader":-1,"version":1,"leader_epoch":3,"isr":[1]})");
  ASSERT_TRUE(disk.remove_tree("/data").ok());
  make(config());
  ASSERT_TRUE(start() && !answer->ok());
  EXPECT_NE(answer->error().message.find("t-0"), std::string::npos) << answer->error().message;
  EXPECT_FALSE(zookeeper.has("/brokers/ids/1"));
  EXPECT_TRUE(stop());
}

TEST_F(NodeTest, WhileAnotherBrokerHasItsIdItHasNoEpoch) {
  make(config());
  ASSERT_TRUE(start() && answer->ok());
  const int64_t first = node->broker_epoch();
  zookeeper.erase("/brokers/ids/1");
  zookeeper.put("/brokers/ids/1", "of another");
  loop.run_ready();
  EXPECT_EQ(node->broker_epoch(), -1);
  zookeeper.erase("/brokers/ids/1");
  loop.run_ready();
  EXPECT_GT(node->broker_epoch(), first);
  EXPECT_TRUE(stop());
}

// Ends its asynchronous hooks in a later turn of the loop.
struct RecordedSubsystem final : Subsystem {
  RecordedSubsystem(NodeContext& context, std::string label, std::vector<std::string>& all)
      : loop(context.loop()), id(std::move(label)), events(all) {}
  ~RecordedSubsystem() override { events.push_back("destroy " + id); }
  void prepare(StepDone done) override {
    events.push_back("prepare " + id);
    loop.post([done = std::move(done)]() mutable { done({}); });
  }
  void stop(Task done) override {
    events.push_back("stop " + id);
    loop.post([this, done = std::move(done)]() mutable {
      events.push_back("stopped " + id);
      done();
    });
  }
  Loop& loop;
  const std::string id;
  std::vector<std::string>& events;
};

TEST_F(NodeTest, AStopEndsThePreparationAndSubsystemsAreDestroyedInReverse) {
  NodeContext context(config(), {{{loop, streams}}, {loop, streams}, pool, cold_reads, disk, random, {}, calls});
  auto subsystems = std::make_unique<SubsystemList>(context);
  subsystems->add<RecordedSubsystem>("a", steps);
  subsystems->add<RecordedSubsystem>("b", steps);
  subsystems->prepare([this](const Status&) { steps.push_back("prepared"); });
  context.begin_stop();
  subsystems->stop([this] { steps.push_back("all stopped"); });
  loop.run_ready();
  subsystems.reset();
  EXPECT_EQ(steps, (std::vector<std::string>{"prepare a", "stop a", "stopped a", "stop b", "stopped b",
                                             "all stopped", "destroy b", "destroy a"}));
}

// Reports one finding late, and counts the findings that it is shown.
struct FindingSubsystem final : Subsystem {
  explicit FindingSubsystem(NodeContext& context) : loop(context.loop()) {}
  static Problems notice(std::string kind, std::string subject) {
    return {Problem{std::move(kind), Severity::notice, std::move(subject), std::nullopt, "", ""}};
  }
  void find_problems(const Question& question, Function<void(Problems)> done) override {
    loop.call_after(Duration::millis(100), [topic = *question.topic, done = std::move(done)]() mutable { done(notice("found", topic)); });
  }
  void draw_conclusions(const Question&, const Problems& found, Function<void(Problems)> done) override {
    done(notice("concluded", std::to_string(found.size())));
  }
  Loop& loop;
};

TEST_F(NodeTest, AnExplanationHasTheFindingsAndConclusionsOfAllSubsystems) {
  make(config());
  ASSERT_TRUE(start() && answer->ok());
  NodeContext& context = node->context();
  SubsystemList subsystems(context);
  subsystems.add<FindingSubsystem>();
  Insight& insight = subsystems.add<Insight>(subsystems, nullptr);
  subsystems.add<FindingSubsystem>();
  const auto explain = [&](ExplainScope scope) {
    const auto text = std::make_shared<std::string>();
    insight.explain(*parse_question("topic=orders"), scope, [text](const Problems& found) {
      for (const Problem& each : found) *text += each.kind + " " + each.subject + ";";
    });
    for (int i = 0; i < 10; ++i) loop.advance(Duration::millis(100));
    return *text;
  };
  // Equal findings are merged.
  EXPECT_EQ(explain(ExplainScope::broker), "found orders;");
  EXPECT_EQ(explain(ExplainScope::cluster), "concluded 1;found orders;");
}

}  // namespace
}  // namespace quokka
