// For tests: brokers as the handlers of administration see them, over an in-memory ZooKeeper with a real controller. They have no logs and no
// connections.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/config/configuration.h"
#include "broker/config/group_config.h"
#include "broker/config/topic_configs.h"
#include "broker/control/control_requests.h"
#include "broker/disk/cold_read_pool.h"
#include "broker/disk/testing/memory_disk.h"
#include "broker/fetch/fetch_reader.h"
#include "broker/fetch/segment_source.h"
#include "broker/group/group_coordinator.h"
#include "broker/handlers/handlers.h"
#include "broker/journal/partition_journal_log.h"
#include "broker/metrics/registry.h"
#include "broker/metrics/traffic.h"
#include "broker/peers/producer_ids.h"
#include "broker/quota/client_quotas.h"
#include "broker/quota/replication_throttle.h"
#include "broker/replica/replica_control.h"
#include "broker/replica/replica_table.h"
#include "broker/replica/testing/fake_restore_guard.h"
#include "broker/request/heavy_work.h"
#include "broker/request/producer_connections.h"
#include "broker/request/scratch_pool.h"
#include "broker/request/testing/call_for_test.h"
#include "broker/replica/partition_rates.h"
#include "broker/security/delegation_token_store.h"
#include "broker/security/rule_store.h"
#include "broker/security/security_settings.h"
#include "broker/queues/delivery/dead_letter_writer.h"
#include "broker/queues/delivery/share_delivery.h"
#include "broker/queues/state/share_state_router.h"
#include "broker/subsystem/services.h"
#include "broker/topics/topic_creation.h"
#include "broker/txn/transaction_verifier.h"
#include "coord/balance/balancer.h"
#include "coord/link/cluster_links.h"
#include "coord/causes/problem.h"
#include "coord/configs/config_store.h"
#include "coord/controller/runner/testing/runner_harness.h"
#include "coord/registration/tiering_gate.h"
#include "coord/remote/store_access_tracker.h"
#include "coord/remote/tiering_status.h"
#include "coord/session/paced_session.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/create_topics.h"

namespace quokka {

// Work of a pool that runs on a test's loop.
struct PoolOnLoop final : Pool {
  explicit PoolOnLoop(Loop& l) : loop(l) {}
  void run(Task work) override {
    ++tasks;
    if (hangs) return held.push_back(std::move(work));
    loop.post(std::move(work));
  }
  Loop& loop;
  size_t tasks = 0;
  bool hangs = false;  // new work goes to `held` and does not run
  std::vector<Task> held;
};

struct NoProposals final : IsrProposals {
  void propose(std::shared_ptr<Partition>, IsrProposal) override {}
};
struct NoFetchers final : Fetchers {
  void follow(PartitionPtr, BrokerId) override {}
  void unfollow(const TopicPartition&) override {}
};

struct NoDeadLetters final : DeadLetterWriter {
  void write(DeadLetters, Function<void(Status)>) override {}
};

struct NoStreams final : Streams {
  void connect(const std::string&, uint16_t, Duration, Function<void(Result<std::unique_ptr<Stream>>)>) override {}
};

// Answers each question with one problem whose subject is the question.
struct OneProblem final : Explainer {
  void explain(Question question, ExplainScope, Function<void(Problems)> done) override {
    done({{"trouble", Severity::warning, query_of(question), WallTime{7}, "cause", "advice"}});
  }
};

// Responds with the name of the method and its argument.
struct EchoingLinks final : ClusterLinks {
  void run(std::string command, Requester, Responded done) override { done("run " + command); }
  void report(std::string query, Responded done) override { done("report " + query); }
  void obey(std::string orders, Responded done) override { done("obey " + orders); }
};

// Records the last command, and reports that the balancer is paused.
struct PausedBalancer final : Balancer {
  void run(BalanceCommand command, Requester, Reported done) override {
    last_command = std::move(command);
    report(BalanceQuery::status, std::move(done));
  }
  void report(BalanceQuery, Reported done) override { done(BalanceReport{.controller = BrokerId(1), .state = BalanceState::paused}); }
  void ask_controller(BalanceQuery query, Reported done) override { report(query, std::move(done)); }
  std::set<BrokerId> decommissioned_brokers() const override { return decommissioned; }
  std::set<BrokerId> brokers_in_maintenance() const override { return {}; }

  std::optional<BalanceCommand> last_command;
  std::set<BrokerId> decommissioned;
};

// One broker of a RunnerCluster: what its handlers need besides the controller's runner.
struct BrokerForTest {
  BrokerForTest(RunnerCluster& cluster, RunnerCluster::Node& n, Properties properties) : node(n), pool(cluster.loop), read_threads(cluster.loop), random(cluster.random) {
    properties.try_emplace("zookeeper.connect", "localhost:2181");
    set_properties(std::move(properties));
    LogDirectories::Settings settings;
    settings.log_dirs = {"/data"};
    Loop& loop = cluster.loop;
    directories = std::make_unique<LogDirectories>(disk, pool, loop, random, settings);
    EXPECT_TRUE(directories->open().ok());
    replicas = std::make_unique<ReplicaTable>(n.id_, Duration::seconds(30), ReplicaTable::Ports{*directories, proposals, fetchers, loop, metrics},
                                              [](const std::string&) { return std::make_shared<const LogConfig>(); });
    producer_ids = std::make_unique<ProducerIds>(
        [this](Function<void(Result<ProducerIdBlock>)> done) {
          node.runner.allocate_producer_ids(node.id_, BrokerEpoch(broker_epoch.load()), [d = std::move(done)](Result<ProducerIdRange> range) mutable {
            if (range) d(ProducerIdBlock{range->first, range->count});
            else d(range.error());
          });
        },
        loop);
    journal_logs = std::make_unique<PartitionJournalLogs>(*replicas, loop);
    const CoordinatorTopic::Read read = coordinator_topic_reader(*n.session, loop);
    group_topic = std::make_unique<CoordinatorTopic>(kGroupMetadataTopic, n.view, read);
    transaction_topic = std::make_unique<CoordinatorTopic>(kTransactionStateTopic, n.view, read);
    share_topic = std::make_unique<CoordinatorTopic>(kShareGroupStateTopic, n.view, read);
    shares = std::make_unique<ShareCoordinator>(ShareCoordinator::Settings{}, ShareCoordinator::Ports{{&loop}, pool, *journal_logs, *share_topic});
    const auto create_share_topic = [this] { topic_creator->create_for_coordinator(kShareGroupStateTopic, {}); };
    share_states = std::make_unique<ShareStateRouter>(
        ShareStateRouter::Settings{n.id_, {}}, ShareStateRouter::Ports{{{loop, streams}}, n.view, *shares, kafka4_offered, nullptr, create_share_topic});
    groups = std::make_unique<GroupCoordinator>(GroupCoordinator::Settings{},
                                                GroupCoordinator::Ports{{&loop}, pool, *journal_logs, n.view, *group_topic, random,
                                                                        topic_znode_reader(*n.session, loop), share_group_ports(),
                                                                        directories->deletion_hold()});
    marker_sender = std::make_unique<MarkerSender>(loop, streams, n.view, MarkerSender::Settings{});
    transactions = std::make_unique<TransactionCoordinator>(
        TransactionCoordinator::Settings{}, TransactionCoordinator::Ports{{&loop}, pool, *journal_logs, *transaction_topic, {*producer_ids, *marker_sender}});
    verifier = std::make_unique<TransactionVerifier>(TransactionVerifier::Settings{n.id_, true, {}},
                                                     TransactionVerifier::Ports{loop, streams, n.view, *transactions});
    configs = std::make_unique<ConfigStore>(*n.session, loop);
    control_requests = std::make_unique<ControlRequests>(ControlRequests::Ports{control, pool, loop, *n.session, broker_epoch, restore_guard});
    topic_creator = std::make_unique<TopicCreator>(
        TopicCreator::Ports{loop, *n.session, paced_session, configuration, n.view, random, balancer, kafka4_offered});
    authorizer = std::make_unique<Authorizer>(authorizer_settings(configuration.get()->config));
    rules = std::make_unique<RuleStore>(*n.session, paced_session, loop, pool, *authorizer);
    token_store = std::make_unique<DelegationTokenStore>(delegation_token_settings(configuration.get()->config),
                                                         DelegationTokenStore::Ports{*n.session, loop, random, tokens});
    fetch_reader = std::make_unique<FetchReader>(n.id_, *replicas, n.view, leader_throttle, fetch_sessions, cold_reads);
    fetch_reader->add_source(std::make_unique<SegmentSource>());
    share_delivery = std::make_unique<ShareDelivery>(std::vector<Loop*>{&loop},
                                                     SharePorts{*replicas, n.view, *fetch_reader, group_configs, *share_states, dead_letters}, 10);
    services = std::make_unique<Services>();
    services->provide(loop, pool, configuration, topic_configs, n.view, *directories);
    services->provide(*n.session, paced_session, identity, features, consumer_protocol, *configs);
    services->provide(kafka4_features, group_configs);
    services->provide(*authorizer, *rules, *token_store, quotas);
    services->provide(*replicas, leader_throttle, *control_requests, n.runner);
    services->provide(*shares, *share_states, *share_delivery);
    services->provide(*groups, *transactions, *verifier, *producer_ids, producer_connections);
    services->provide(*fetch_reader, *topic_creator, traffic, scratches, std::as_const(heavy_work), explainer);
    services->provide(balancer, links, partition_rates, tiering, tiering_gate, store_access);
    tiering_gate.on_registrations({});
    topic_creator->placer().set_tiering_gate(tiering_gate);
  }

  ShareGroupPorts share_group_ports() {
    return {[this]() -> ShareStateStore& { return services->get<ShareStateStore>(); },
            [this](const std::vector<TopicPartition>&, Function<void(EndOffsets)> done) { done(end_offsets); }};
  }

  void set_properties(Properties properties) {
    ConfigSources sources;
    sources.fixed = std::move(properties);
    Result<BrokerConfig> made = make_broker_config(sources);
    ASSERT_TRUE(made.ok()) << made.error().message;
    topic_configs.set_broker(sources);
    group_configs.set_defaults(default_group_config(*made));
    configuration.set({std::move(sources), *std::move(made)});
  }

  // What the handler answers once everything that it set off has come to rest. Time stands still.
  template <class M, class Q>
  std::unique_ptr<Answered<M>> ask(void (*handle)(Services&, CallPtr), const Q& request, int16_t version) {
    auto& loop = static_cast<ManualLoop&>(services->get<Loop>());
    CallUnderTest call(loop, request, version);
    handle(*services, call.take());
    loop.run_ready();
    return call.answer<M>();
  }

  // With one replica a partition. Who leads it here is the caller's to say.
  TopicId create_topic(std::string_view name, int32_t partitions) {
    std::vector<CreateTopicsRequest::CreatableTopic> topics(1);
    topics[0].name = name;
    topics[0].num_partitions = partitions;
    topics[0].replication_factor = 1;
    CreateTopicsRequest request;
    request.topics = topics;
    request.timeout_ms = 10000;
    return ask<CreateTopicsResponse>(handle_create_topics, request, 7)->response.topics[0].topic_id;
  }

  RunnerCluster::Node& node;
  MemoryDisk disk;
  PoolOnLoop pool, read_threads;
  ColdReadPool cold_reads{read_threads, 2};
  Random& random;
  NoProposals proposals;
  NoFetchers fetchers;
  FakeRestoreGuard restore_guard;
  Configuration configuration{ConfigSnapshot()};
  TopicConfigs topic_configs{ConfigSources()};
  GroupConfigs group_configs;
  Serial control{pool};
  FetchSessions fetch_sessions{{}, random};
  Registry metrics;
  Traffic traffic{metrics};
  ReplicationThrottle leader_throttle{{ReplicaSide::leader, BrokerId(1)}, topic_configs};
  ClientQuotas quotas;
  ScratchPool scratches;
  HeavyWork heavy_work;
  PacedSession paced_session{*node.session};
  std::atomic<int64_t> features_epoch{0}, broker_epoch{-1};
  std::atomic<bool> consumer_protocol_offered{true}, kafka4_offered{true};
  std::unique_ptr<LogDirectories> directories;
  std::unique_ptr<ReplicaTable> replicas;
  std::unique_ptr<ProducerIds> producer_ids;
  std::unique_ptr<PartitionJournalLogs> journal_logs;
  std::unique_ptr<CoordinatorTopic> group_topic, transaction_topic;
  EndOffsets end_offsets;  // what leaders report for the lag of share groups
  NoStreams streams;
  std::unique_ptr<CoordinatorTopic> share_topic;
  std::unique_ptr<ShareCoordinator> shares;
  std::unique_ptr<ShareStateRouter> share_states;
  std::unique_ptr<GroupCoordinator> groups;
  std::unique_ptr<MarkerSender> marker_sender;
  std::unique_ptr<TransactionCoordinator> transactions;
  std::unique_ptr<TransactionVerifier> verifier;
  ProducerConnections producer_connections;
  std::unique_ptr<ConfigStore> configs;
  BrokerIdentity identity{node.id_, "cluster-id"};
  FinalizedFeatures features{features_epoch};
  ConsumerProtocol consumer_protocol{consumer_protocol_offered};
  Kafka4Features kafka4_features{kafka4_offered};
  std::unique_ptr<ControlRequests> control_requests;
  std::unique_ptr<Authorizer> authorizer;
  std::unique_ptr<RuleStore> rules;
  DelegationTokens tokens;
  std::unique_ptr<DelegationTokenStore> token_store;
  std::unique_ptr<TopicCreator> topic_creator;
  std::unique_ptr<FetchReader> fetch_reader;
  NoDeadLetters dead_letters;
  std::unique_ptr<ShareDelivery> share_delivery;
  OneProblem explainer;
  PausedBalancer balancer;
  EchoingLinks links;
  PartitionRates partition_rates{traffic};
  NoTiering tiering;
  StoreAccessTracker store_access{Duration::seconds(30)};
  TieringGate tiering_gate{[this] { return services->get<const TieringStatus>().store(); }};
  std::unique_ptr<Services> services;
};

}  // namespace quokka
