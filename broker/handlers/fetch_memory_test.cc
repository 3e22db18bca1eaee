// Fetches without a session, on a connection that remembers them and on one that does not.
#include "broker/handlers/fetch_memory.h"

#include <gtest/gtest.h>

#include <random>

#include "broker/handlers/testing/broker_for_test.h"
#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace quokka::fetch_memory_test {
namespace {

constexpr int32_t kPartitions = 12;
constexpr std::array<std::string_view, 3> kTopics{"orders", "payments", "absent"};

class FetchMemoryTest : public testing::Test {
 protected:
  struct Named {
    size_t topic;
    FetchRequest::FetchTopic::FetchPartition entry;
  };

  FetchMemoryTest() {
    broker_.broker_epoch = cluster_.epoch(1).value;
    for (size_t topic = 0; topic < 2; ++topic) {
      ids_[topic] = broker_.create_topic(kTopics[topic], kPartitions);
      for (int32_t index = 0; index < kPartitions; ++index) {
        take_role(topic, index, BrokerId(1));
        name(topic, index);
      }
    }
    ids_[2] = TopicId{1, 2};
    request_.replica_id = BrokerId(-1);
    request_.min_bytes = 1;
  }
  void name(size_t topic, int32_t index) {
    named_.push_back({topic, {}});
    named_.back().entry.partition = PartitionIndex(index);
    named_.back().entry.partition_max_bytes = 1000;
  }
  void take_role(size_t topic, int32_t index, BrokerId leader) {
    ReplicaTable::RoleChange change;
    change.partition = {std::string(kTopics[topic]), PartitionIndex(index)};
    change.topic_id = ids_[topic];
    change.role.leader = leader;
    change.role.leader_epoch = LeaderEpoch(++last_epoch_);
    change.role.isr = isr_;
    change.role.replicas = {BrokerId(1), BrokerId(2)};
    ASSERT_EQ(broker_.replicas->become({change}), std::vector{ErrorCode::NONE});
  }
  PartitionPtr replica(size_t topic, int32_t index) {
    return broker_.replicas->find(kTopics[topic], PartitionIndex(index));
  }
  void append(size_t topic, int32_t index) {
    BatchBuilder builder({});
    builder.add(1, bytes_of("key"), bytes_of("value"));
    const PartitionPtr partition = replica(topic, index);
    (void)append_one(*partition, {BatchToAppend(builder.build(), 1), partition->leader_epoch()});
  }
  void deny(size_t topic, bool is_denied) {
    std::vector<AccessRule> rules;
    if (is_denied) rules.push_back({"User:ANONYMOUS", "*", Operation::read, Permission::deny});
    broker_.authorizer->change(
        {{{ResourceType::topic, PatternKind::literal, std::string(kTopics[topic])}, rules}});
  }

  CallUnderTest send(const std::shared_ptr<ConnectionForTest>& connection) {
    std::vector<FetchRequest::FetchTopic::FetchPartition> entries;
    entries.reserve(named_.size());
    std::vector<FetchRequest::FetchTopic> topics;
    for (const Named& each : named_) {
      entries.push_back(each.entry);
      if (topics.empty() || topics.back().topic != kTopics[each.topic])
        topics.push_back({kTopics[each.topic], ids_[each.topic], {&entries.back(), 0}});
      auto& partitions = topics.back().partitions;
      partitions = {partitions.begin(), partitions.size() + 1};
    }
    FetchRequest request = request_;
    request.topics = topics;
    CallUnderTest call(cluster_.loop, request, version_);
    call.outcome().connection = connection;
    handle_fetch(*broker_.services, call.take());
    cluster_.loop.run_ready();
    return call;
  }
  CallUnderTest poll() { return send(remembering_); }
  CallUnderTest poll_without_memory() {
    auto connection = std::make_shared<ConnectionForTest>();
    connection->fetch_memory =
        std::make_shared<FetchMemory>(std::make_shared<FetchMemoryBudget>(0), Duration());
    return send(connection);
  }
  void expect_the_same(const CallUnderTest& got) {
    const CallUnderTest wanted = poll_without_memory();
    ASSERT_TRUE(wanted.outcome().body);
    ASSERT_EQ(got.outcome().body, wanted.outcome().body);
    ASSERT_EQ(got.outcome().file_bytes, wanted.outcome().file_bytes);
    ASSERT_EQ(got.outcome().error_counts.none, wanted.outcome().error_counts.none);
    ASSERT_EQ(got.outcome().error_counts.errors.size(),
              wanted.outcome().error_counts.errors.size());
  }
  // The number of partitions that the next poll reads. Each of them parks one more waiter.
  size_t partitions_read() {
    const auto parked = [this] {
      size_t all = 0;
      for (const PartitionPtr& each : broker_.replicas->all()) all += each->state().parked_fetches;
      return all;
    };
    const size_t before = parked();
    request_.max_wait_ms = 100;
    const CallUnderTest call = poll();
    const size_t read = parked() - before;
    cluster_.loop.advance(Duration::millis(std::exchange(request_.max_wait_ms, 0)));
    EXPECT_TRUE(call.outcome().body);
    return read;
  }
  void change_at_random(std::mt19937& random);

  RunnerCluster cluster_;
  BrokerForTest broker_{
      cluster_, cluster_.start(1),
      Properties{{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                 {"allow.everyone.if.no.acl.found", "true"}}};
  std::array<TopicId, 3> ids_;
  int32_t last_epoch_ = 0;
  std::vector<BrokerId> isr_{BrokerId(1)};
  std::vector<Named> named_;
  FetchRequest request_;
  int16_t version_ = 11;
  std::shared_ptr<ConnectionForTest> remembering_ = std::make_shared<ConnectionForTest>();
};

void FetchMemoryTest::change_at_random(std::mt19937& random) {
  const size_t topic = random() % 2;
  const auto index = static_cast<int32_t>(random() % kPartitions);
  Named& some = named_[random() % named_.size()];
  const auto action = random() % 40;
  if (action < 8) append(topic, index);
  if (action >= 8 && action < 20) {
    for (Named& each : named_)
      if (const PartitionPtr partition = replica(each.topic, each.entry.partition.value))
        each.entry.fetch_offset = partition->state().high_watermark;
  }
  if (action >= 20 && action < 26) std::rotate(named_.begin(), named_.begin() + 1, named_.end());
  if (action == 26) std::shuffle(named_.begin(), named_.end(), random);
  if (action == 27 && named_.size() > 1) named_.pop_back();
  if (action == 28) name(random() % 3, index + static_cast<int32_t>(random() % 2));
  if (action == 29) take_role(topic, index, BrokerId(random() % 3 == 0 ? 2 : 1));
  if (action == 30) deny(topic, random() % 3 == 0);
  if (action == 31) some.entry.fetch_offset = Offset(static_cast<int64_t>(random() % 4));
  if (action == 32) some.entry.current_leader_epoch = LeaderEpoch(random() % 2 == 0 ? -1 : index);
  if (action == 33) request_.max_bytes = random() % 2 == 0 ? 100 : INT32_MAX;
  if (action == 34) request_.isolation_level = static_cast<int8_t>(random() % 2);
  if (action == 35) (void)replica(topic, index)->delete_records(Offset(-1));
  if (action == 36) {
    std::set<std::pair<size_t, int32_t>> seen;
    std::erase_if(named_, [&](const Named& each) {
      return !seen.emplace(each.topic, each.entry.partition.value).second;
    });
  }
}

TEST_F(FetchMemoryTest, EveryVersionGetsTheSameBytesAsWithoutTheMemory) {
  const std::vector<Named> all = named_;
  for (version_ = FetchRequestLayout::kVersionMin; version_ <= FetchRequest::kVersionMax;
       ++version_) {
    std::mt19937 random(static_cast<uint32_t>(version_));
    named_ = all;
    for (int step = 0; step < 120; ++step) {
      SCOPED_TRACE("version " + std::to_string(version_) + ", step " + std::to_string(step));
      change_at_random(random);
      ASSERT_NO_FATAL_FAILURE(expect_the_same(poll()));
    }
  }
}

TEST_F(FetchMemoryTest, APollReadsOnlyThePartitionsThatHaveChanged) {
  EXPECT_EQ(partitions_read(), named_.size());
  std::rotate(named_.begin(), named_.begin() + 1, named_.end());
  EXPECT_EQ(partitions_read(), 0U);
  named_[3].entry.partition_max_bytes = 2000;
  EXPECT_EQ(partitions_read(), 1U);
  broker_.create_topic("another", 1);
  EXPECT_EQ(partitions_read(), named_.size()) << "the metadata has changed";
  cluster_.loop.advance(broker_.fetch_reader->idle_max());
  EXPECT_EQ(partitions_read(), named_.size());
}

TEST_F(FetchMemoryTest, RecordsAndLeaderChangesOfIdlePartitionsEndAWaitingPoll) {
  for (const bool loses_leader : {false, true}) {
    named_[5].entry.fetch_offset = replica(0, 5)->state().log_end;
    (void)poll();
    request_.max_wait_ms = 60'000;
    const CallUnderTest call = poll();
    request_.max_wait_ms = 0;
    ASSERT_FALSE(call.outcome().is_done());
    loses_leader ? take_role(1, 7, BrokerId(2)) : append(0, 5);
    if (loses_leader) replica(1, 7)->control().stop(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    cluster_.loop.run_ready();
    expect_the_same(call);
  }
}

TEST_F(FetchMemoryTest, DeletingAnIdleTopicEndsAWaitingPoll) {
  (void)poll();
  request_.max_wait_ms = 60'000;
  const CallUnderTest call = poll();
  ClusterUpdate without_topics;
  without_topics.topics = {*broker_.node.view.get()->topic(kTopics[0])};
  auto& deleted = without_topics.topics[0].partitions;
  for (size_t i = 0; i < deleted.size(); ++i) deleted.edit(i).leader = kLeaderDuringDelete;
  without_topics.brokers = {{BrokerId(1), {}, {}}};
  broker_.node.view.apply(without_topics);
  replica(0, 0)->control().stop(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  cluster_.loop.run_ready();
  const auto answer = call.answer<FetchResponse>();
  const auto& topics = answer->response.responses;
  ASSERT_EQ(topics.size(), 3U) << "the unknown partition comes behind all others";
  EXPECT_EQ(topics[2].partitions[0].error_code, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

TEST_F(FetchMemoryTest, AWidePollGathersFewRecordsButDelaysNoErrorAndNoPollThatHasWaited) {
  constexpr int32_t kWide = 300;
  ids_[2] = broker_.create_topic(kTopics[2], kWide);
  for (int32_t index = 0; index < kWide; ++index) {
    take_role(2, index, BrokerId(1));
    name(2, index);
  }
  (void)poll();
  request_.max_wait_ms = 500;
  const CallUnderTest waited = poll();
  cluster_.loop.advance(Duration::millis(1));
  append(0, 0);
  cluster_.loop.run_ready();
  const size_t one_batch = waited.outcome().file_bytes;
  ASSERT_GT(one_batch, 0U);

  const CallUnderTest gathering = poll();
  EXPECT_FALSE(gathering.outcome().is_done());
  append(0, 1);
  cluster_.loop.advance(Duration::millis(1));
  EXPECT_EQ(gathering.outcome().file_bytes, 2 * one_batch);

  named_[5].entry.fetch_offset = Offset(99);
  EXPECT_TRUE(poll().outcome().is_done());
}

TEST_F(FetchMemoryTest, ANewAclAppliesToTheNextPoll) {
  (void)poll();
  deny(1, true);
  const auto response = poll().answer<FetchResponse>();
  EXPECT_EQ(response->response.responses[0].partitions[0].error_code, ErrorCode::NONE);
  for (const auto& entry : response->response.responses[1].partitions)
    EXPECT_EQ(entry.error_code, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
}

TEST_F(FetchMemoryTest, AFollowerWithoutASessionStillCommitsRecords) {
  isr_ = {BrokerId(1), BrokerId(2)};
  for (const Named& each : named_) take_role(each.topic, each.entry.partition.value, BrokerId(1));
  request_.replica_id = BrokerId(2);
  (void)poll();
  EXPECT_EQ(partitions_read(), 0U);
  append(0, 0);
  EXPECT_GT(poll().outcome().file_bytes, 0U);
  named_[0].entry.fetch_offset = Offset(1);
  (void)poll();
  EXPECT_EQ(replica(0, 0)->state().high_watermark, Offset(1));
  expect_the_same(poll());
}

TEST_F(FetchMemoryTest, IdlePartitionsCountInTheMetersOfTheirTopics) {
  for (int i = 0; i < 3; ++i) (void)poll();
  EXPECT_EQ(broker_.traffic.of("orders")->requests_fetch->count(), 3U * kPartitions);
}

TEST_F(FetchMemoryTest, TheBudgetIsReturnedWithTheConnectionAndForPartitionsLeftOut) {
  const FetchMemoryBudget& budget = *broker_.fetch_reader->memory_budget();
  const std::vector<Named> known = named_;
  constexpr size_t kPerTopic = 3;
  for (int32_t index = 0; index < 200; ++index) {
    named_ = known;
    name(2, index);
    (void)poll();
    EXPECT_GE(budget.used(), named_.size() + 3 * kPerTopic);
    EXPECT_LE(budget.used(), 4 * named_.size() + 1 + 3 * kPerTopic);
  }
  for (int32_t index = 0; index < 100; ++index) name(2, index);
  (void)poll();
  EXPECT_EQ(budget.used(), 0U) << "most partitions are unknown";
  named_ = known;
  (void)poll();
  EXPECT_EQ(budget.used(), named_.size() + 2 * kPerTopic);
  named_.resize(1);
  (void)poll();
  EXPECT_EQ(budget.used(), 0U) << "the fetch is too small for the memory";
  named_ = known;
  (void)poll();
  remembering_.reset();
  EXPECT_EQ(budget.used(), 0U);
}

TEST(FetchRequestLayoutTest, RejectsEveryRequestThatIsCutShortOrHasTaggedEntries) {
  std::vector<FetchRequest::FetchTopic::FetchPartition> entries(3);
  const std::vector<FetchRequest::FetchTopic> topics{{"orders", {1, 2}, entries}};
  FetchRequest request;
  request.topics = topics;
  for (int16_t version = 4; version <= FetchRequest::kVersionMax; ++version) {
    const std::string body = flatten(*encode(request, version));
    for (size_t size = 0; size <= body.size(); ++size) {
      FetchRequestLayout layout;
      Arena arena(1 << 10);
      const bool is_taken = layout.scan(bytes_of(body).first(size), version) &&
                            layout.decode_without_topics(arena).has_value();
      EXPECT_EQ(is_taken, size == body.size()) << "version " << version << ", size " << size;
    }
  }
  entries[1].replica_directory_id = {3, 4};
  EXPECT_FALSE(FetchRequestLayout().scan(bytes_of(flatten(*encode(request, 17))), 17));
}

}  // namespace
}  // namespace quokka::fetch_memory_test
