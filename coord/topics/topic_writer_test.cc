#include "coord/topics/topic_writer.h"

#include <gtest/gtest.h>

#include "coord/remote/documents.h"
#include "coord/remote/layout.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/controller.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

znodes::ReplicaLists lists(int32_t first, int32_t count) {
  znodes::ReplicaLists all;
  for (int32_t i = first; i < first + count; ++i) all[PartitionIndex(i)] = {BrokerId(1), BrokerId(2)};
  return all;
}

NewTopic topic(const std::string& name) { return {name, Uuid{1, 2}, {{"retention.ms", "5"}}, lists(0, 2)}; }

class TopicWriter : public ::testing::Test {
 protected:
  void SetUp() override {
    loop.run_ready();
    server.put("/brokers/topics", std::nullopt);
    server.put("/admin/delete_topics", std::nullopt);
    server.put("/config/topics", std::nullopt);
    server.put("/controller", znodes::encode(znodes::Controller{BrokerId(1), {1}, -1}));
    server.forget_writes();
  }
  template <class Start>
  Status run(Start start) {
    std::optional<Status> done;
    start([&](Status status) { done = std::move(status); });
    EXPECT_FALSE(done) << "answered inside the call";
    loop.run_ready();
    EXPECT_TRUE(done);
    return done.value_or(Status(Error{}));
  }
  Status create(const NewTopic& wanted) {
    return run([&](Function<void(Status)> done) { create_topic(zk, wanted, std::move(done)); });
  }
  Status check(const NewTopic& wanted) {
    return run([&](Function<void(Status)> done) { check_new_topic(zk, wanted, std::move(done)); });
  }
  Status add(const std::string& name, znodes::ReplicaLists added) {
    return run([&](Function<void(Status)> done) { add_partitions(zk, name, Uuid{1, 2}, added, std::move(done)); });
  }
  Status remove(const std::string& name) {
    return run([&](Function<void(Status)> done) { request_topic_deletion(zk, name, Uuid{1, 2}, std::move(done)); });
  }

  ManualLoop loop;
  FakeZookeeper server{loop};
  FakeSession zk{server, loop};
};

TEST_F(TopicWriter, TheTopicAndItsConfigurationAreWrittenTogether) {
  ASSERT_TRUE(create(topic("t")).ok());
  ASSERT_EQ(server.writes().size(), 3u);
  EXPECT_EQ(server.writes()[0].op.path, "/controller");
  EXPECT_EQ(server.writes()[1].op.path, "/config/topics/t");
  EXPECT_EQ(server.writes()[1].op.data, R"({"version":1,"config":{"retention.ms":"5"}})");
  EXPECT_EQ(server.writes()[1].zxid, server.writes()[2].zxid);
  EXPECT_EQ(server.writes()[2].op.path, "/brokers/topics/t");
  EXPECT_EQ(server.writes()[2].op.data,
            R"({"partitions":{"0":[1,2],"1":[1,2]},"topic_id":"AAAAAAAAAAEAAAAAAAAAAg","adding_replicas":{},"removing_replicas":{},"version":3})");
  EXPECT_TRUE(server.children("/config/changes").empty());
}

TEST_F(TopicWriter, ARestoredTopicNeedsItsStoreAndNoDeletionRecord) {
  NewTopic wanted = topic("t");
  wanted.restored = RestoredTopic{Uuid{7, 7}, wanted.id, LeaderEpoch(40)};
  EXPECT_EQ(create(wanted).code(), kClusterHasNoStore);
  const std::string store(remote_layout::kStoreZnode);
  server.put(store, encode_store_marker({Uuid{8, 8}, "cluster"}));
  EXPECT_EQ(create(wanted).code(), kClusterHasOtherStore);
  server.put(store, encode_store_marker({Uuid{7, 7}, "cluster"}));
  const auto record = std::string(remote_layout::kDeletedTopicsZnode) + "/" + wanted.id.str();
  server.put(record, "t");
  EXPECT_EQ(check(wanted).code(), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(create(wanted).code(), ErrorCode::INVALID_REQUEST);
  server.erase(record);

  const std::string block(znodes::kProducerIdBlock);
  server.put(block, "");
  ASSERT_TRUE(create(wanted).ok());
  const auto next = znodes::next_producer_id_block(*server.data(block), BrokerId(1));
  EXPECT_GT(next->first, int64_t{1} << 40);
  server.put(block, znodes::encode(*next));
  NewTopic second = wanted;
  second.name = "second";
  ASSERT_TRUE(create(second).ok());
  EXPECT_EQ(server.data(block), znodes::encode(*next)) << "no producer id is assigned twice";
  ASSERT_TRUE(add("t", lists(2, 1)).ok());
  const auto stored = znodes::parse_topic("t", *server.data("/brokers/topics/t"));
  EXPECT_EQ(stored->id, wanted.id);
  EXPECT_EQ(stored->first_leader_epoch, LeaderEpoch(40));
}

TEST(RestoreConfig, OnlyWellFormedValuesAreAccepted) {
  const RestoredTopic good{Uuid{1, 2}, Uuid{3, 4}, LeaderEpoch(5)};
  EXPECT_EQ(*parse_restored_topic(encode_restored_topic(good)), good);
  for (const char* value : {"", ":", "::", "a:b:1", "true"})
    EXPECT_FALSE(parse_restored_topic(value).ok()) << value;
  for (const RestoredTopic& bad : {RestoredTopic{good.store_id, Uuid(), LeaderEpoch(5)},
                                   RestoredTopic{good.store_id, good.id, LeaderEpoch(0)},
                                   RestoredTopic{good.store_id, good.id, LeaderEpoch(INT32_MAX)}})
    EXPECT_FALSE(parse_restored_topic(encode_restored_topic(bad)).ok());
}

TEST_F(TopicWriter, ACheckWritesNothing) {
  EXPECT_TRUE(check(topic("t")).ok());
  EXPECT_TRUE(server.writes().empty());
}

TEST_F(TopicWriter, Refusals) {
  server.put("/brokers/topics/there", "x");
  server.put("/brokers/topics/a.b", "x");
  server.put("/admin/delete_topics/dying", std::nullopt);
  server.forget_writes();
  EXPECT_EQ(create(topic("there")).error().message, "Topic 'there' already exists.");
  EXPECT_EQ(create(topic("dying")).error().message, "Topic 'dying' is marked for deletion.");
  EXPECT_EQ(create(topic("a_b")).error().message, "Topic 'a_b' collides with existing topics: a.b");
  EXPECT_EQ(create(topic("a_b")).code(), ErrorCode::INVALID_TOPIC_EXCEPTION);
  EXPECT_EQ(create(topic("a/b")).code(), ErrorCode::INVALID_TOPIC_EXCEPTION);
  NewTopic bad = topic("t");
  bad.assignment.erase(PartitionIndex(0));
  EXPECT_EQ(create(bad).code(), ErrorCode::INVALID_REPLICA_ASSIGNMENT);
  EXPECT_TRUE(server.writes().empty());
}

TEST_F(TopicWriter, ALostCreationIsFoundAgain) {
  for (const bool has_config : {false, true}) {
    for (const bool performed : {false, true}) {
      const std::string name = std::string(has_config ? "old" : "new") + (performed ? "-performed" : "-lost");
      if (has_config) server.put("/config/topics/" + name, "of an earlier topic");
      zk.lose_writes(has_config ? 2 : 1, performed);
      ASSERT_TRUE(create(topic(name)).ok());
      EXPECT_TRUE(server.has("/brokers/topics/" + name));
      EXPECT_EQ(server.data("/config/topics/" + name), R"({"version":1,"config":{"retention.ms":"5"}})");
    }
  }
}

TEST_F(TopicWriter, WithoutAControllerNothingIsCreated) {
  server.erase("/controller");
  EXPECT_EQ(create(topic("t")).code(), ErrorCode::STALE_CONTROLLER_EPOCH);
  server.put("/controller", znodes::encode(znodes::Controller{BrokerId(1), {1}, 5}));
  EXPECT_EQ(create(topic("t")).code(), ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_FALSE(server.has("/config/topics/t"));
}

TEST_F(TopicWriter, MissingParentsAreCreated) {
  server.erase("/config/topics");
  server.erase("/brokers/topics");
  ASSERT_TRUE(create(topic("t")).ok());
  EXPECT_TRUE(server.has("/config/topics/t"));
}

TEST_F(TopicWriter, SomebodyElsesTopicIsNotOursAndKeepsItsSettings) {
  for (const bool is_lost : {false, true}) {
    const std::string name = is_lost ? "lost" : "late";
    std::optional<Status> done;
    zk.hold();
    create_topic(zk, topic(name), [&](Status status) { done = std::move(status); });
    // One operation at a time, until it is known that the topic is not there.
    for (int checks = 0; checks < 3; ++checks) {
      zk.release();
      zk.hold();
      loop.run_ready();
    }
    server.put("/config/topics/" + name, "theirs");
    server.put("/brokers/topics/" + name, R"({"partitions":{"0":[9]},"topic_id":"AAAAAAAAAAEAAAAAAAAAAw","version":3})");
    if (is_lost) zk.lose_writes(1, false);
    zk.release();
    loop.run_ready();
    ASSERT_TRUE(done);
    EXPECT_EQ(done->code(), ErrorCode::TOPIC_ALREADY_EXISTS);
    EXPECT_EQ(server.data("/config/topics/" + name), "theirs");
  }
}

TEST_F(TopicWriter, PartitionsAreAddedAtTheEnd) {
  ASSERT_TRUE(create(topic("t")).ok());
  ASSERT_TRUE(add("t", lists(2, 2)).ok());
  auto stored = znodes::parse_topic("t", *server.data("/brokers/topics/t"));
  EXPECT_EQ(stored->partitions, lists(0, 4));
  EXPECT_EQ(stored->id, (Uuid{1, 2})) << "the rest stays";
  EXPECT_EQ(add("t", lists(2, 2)).code(), ErrorCode::INVALID_PARTITIONS);
  EXPECT_EQ(add("none", lists(2, 2)).code(), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(add("a/b", lists(2, 2)).code(), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  for (bool performed : {true, false}) {
    zk.lose_writes(1, performed);
    EXPECT_TRUE(add("t", lists(performed ? 4 : 5, 1)).ok());
  }
  EXPECT_EQ(znodes::parse_topic("t", *server.data("/brokers/topics/t"))->partitions.size(), 6u);
}

TEST_F(TopicWriter, PartitionsAddedByTwoAtATimeAreNotMixed) {
  ASSERT_TRUE(create(topic("t")).ok());
  std::optional<Status> done;
  add_partitions(zk, "t", Uuid{1, 2}, lists(2, 2), [&](Status status) { done = std::move(status); });
  while (zk.waiting() > 0) loop.run_one();  // it has read the topic
  zk.hold();
  loop.run_ready();
  znodes::Topic other;
  other.id = Uuid{1, 2};
  other.partitions = lists(0, 3);
  server.put("/brokers/topics/t", znodes::encode(other));
  zk.release();
  loop.run_ready();
  ASSERT_TRUE(done);
  EXPECT_EQ(done->code(), ErrorCode::INVALID_PARTITIONS);
  EXPECT_EQ(znodes::parse_topic("t", *server.data("/brokers/topics/t"))->partitions.size(), 3u);
}

TEST_F(TopicWriter, NoPartitionsAreAddedDuringAReassignment) {
  server.put("/brokers/topics/t", R"({"partitions":{"0":[1,2]},"adding_replicas":{"0":[2]},"removing_replicas":{},"version":3})");
  EXPECT_EQ(add("t", lists(1, 1)).code(), ErrorCode::REASSIGNMENT_IN_PROGRESS);
}

TEST_F(TopicWriter, DeletionIsRequested) {
  ASSERT_TRUE(create(topic("t")).ok());
  EXPECT_TRUE(remove("t").ok());
  EXPECT_TRUE(remove("t").ok()) << "again";
  EXPECT_TRUE(server.has("/admin/delete_topics/t"));
  EXPECT_EQ(server.data("/admin/delete_topics/t"), std::nullopt);
  server.put("/brokers/topics/damaged", "not JSON");
  EXPECT_TRUE(remove("damaged").ok());
  EXPECT_EQ(remove("none").code(), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(remove("..").code(), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  server.erase("/admin/delete_topics");
  zk.lose_writes(2, true);
  EXPECT_TRUE(remove("t").ok());
  EXPECT_TRUE(server.has("/admin/delete_topics/t"));
}

TEST_F(TopicWriter, TopicsAreListed) {
  server.put("/brokers/topics/b", "x");
  server.put("/brokers/topics/a", "x");
  server.put("/brokers/topics/not legal", "x");
  std::optional<Result<std::vector<std::string>>> listed;
  list_topics(zk, [&](Result<std::vector<std::string>> topics) { listed = std::move(topics); });
  loop.run_ready();
  EXPECT_EQ(listed->value(), (std::vector<std::string>{"a", "b"}));
}

}  // namespace
}  // namespace quokka
