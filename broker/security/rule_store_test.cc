#include "broker/security/rule_store.h"

#include "broker/config/authorizer_config.h"

#include <gtest/gtest.h>

#include "broker/security/access_names.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

struct LoopPool final : public Pool {
  explicit LoopPool(Loop& on) : loop(on) {}
  void run(Task task) override { loop.post(std::move(task)); }
  Loop& loop;
};

// One broker with its session, ACLs and authorizer.
struct Broker {
  Broker(FakeZookeeper& server, ManualLoop& loop)
      : zk(server, loop), pool(loop), store(zk, paced, loop, pool, authorizer) {
    loop.run_ready();
    store.start([this](const Status& status) { started = status.ok(); });
    loop.run_ready();
  }
  bool allows(Operation operation, ResourceType type, std::string_view name) const {
    return authorizer.rules()->judge({"User:alice", "10.0.0.1"}, operation, type, name) ==
           Verdict::allowed;
  }

  FakeSession zk;
  PacedSession paced{zk};
  LoopPool pool;
  Authorizer authorizer{Authorizer::Settings{true, {}, false}};
  RuleStore store;
  bool started = false;
};

const AccessRule kRead{"User:alice", "*", Operation::read, Permission::allow};
const ResourcePattern kOrders{ResourceType::topic, PatternKind::literal, "orders"};
const ResourcePattern kPrefix{ResourceType::transactional_id, PatternKind::prefixed, "or"};

class RuleStoreTest : public ::testing::Test {
 protected:
  Status add(Broker& broker, const ResourcePattern& resource, const AccessRule& rule) {
    std::optional<Status> done;
    broker.store.change(
        resource,
        [rule](std::vector<AccessRule> now) {
          now.push_back(rule);
          return now;
        },
        [&done](Status status) { done = std::move(status); });
    loop.run_ready();
    return done.value_or(Status(Error{ErrorCode::UNKNOWN_SERVER_ERROR, "no answer"}));
  }

  ManualLoop loop;
  FakeZookeeper server{loop};
};

TEST_F(RuleStoreTest, ReadsWhatKafkaWrote) {
  server.put("/kafka-acl/Topic/orders",
             R"({"version":1,"acls":[{"principal":"User:alice",)"
             R"("permissionType":"Allow","operation":"Read","host":"*"}]})");
  server.put("/kafka-acl-extended/prefixed/TransactionalId/or",
             R"({"version":1,"acls":[{"principal":"User:*","permissionType":"Allow",)"
             R"("operation":"All","host":"10.0.0.1"}]})");
  Broker broker(server, loop);
  ASSERT_TRUE(broker.started);
  EXPECT_TRUE(broker.allows(Operation::read, ResourceType::topic, "orders"));
  EXPECT_FALSE(broker.allows(Operation::write, ResourceType::topic, "orders"));
  EXPECT_TRUE(broker.allows(Operation::write, ResourceType::transactional_id, "order-1"));
}

TEST_F(RuleStoreTest, AChangeReachesTheOtherBrokers) {
  Broker one(server, loop), other(server, loop);
  ASSERT_TRUE(add(one, kOrders, kRead));
  ASSERT_TRUE(add(one, kPrefix, {"User:alice", "*", Operation::write, Permission::allow}));
  EXPECT_EQ(server.data("/kafka-acl/Topic/orders"),
            R"({"acls":[{"principal":"User:alice","permissionType":"Allow",)"
            R"("host":"*","operation":"Read"}],"version":1})");
  EXPECT_EQ(server.data("/kafka-acl-changes/acl_changes_0000000000"), "TOPIC:orders");
  EXPECT_EQ(server.children("/kafka-acl-extended-changes").size(), 1u);
  for (const Broker* broker : {&one, &other}) {
    EXPECT_TRUE(broker->allows(Operation::read, ResourceType::topic, "orders"));
    EXPECT_TRUE(broker->allows(Operation::write, ResourceType::transactional_id, "order-1"));
  }
}

TEST_F(RuleStoreTest, TheLastRuleTakesTheZnodeWithIt) {
  Broker broker(server, loop);
  ASSERT_TRUE(add(broker, kOrders, kRead));
  std::optional<Status> done;
  broker.store.change(
      kOrders, [](const std::vector<AccessRule>&) { return std::vector<AccessRule>(); },
      [&done](Status status) { done = std::move(status); });
  loop.run_ready();
  EXPECT_TRUE(done && done->ok());
  EXPECT_FALSE(server.has("/kafka-acl/Topic/orders"));
  EXPECT_FALSE(broker.allows(Operation::read, ResourceType::topic, "orders"));
}

TEST_F(RuleStoreTest, ChangesAtTheSameTimeAreBothKept) {
  Broker one(server, loop), other(server, loop);
  int done = 0;
  const auto add_later = [&](Broker& broker, Operation operation) {
    broker.store.change(
        kOrders,
        [operation](std::vector<AccessRule> now) {
          now.push_back({"User:alice", "*", operation, Permission::allow});
          return now;
        },
        [&done](const Status& status) { done += status.ok() ? 1 : 0; });
  };
  add_later(one, Operation::read);
  add_later(other, Operation::write);
  loop.run_ready();
  EXPECT_EQ(done, 2);
  for (const Broker* broker : {&one, &other}) {
    EXPECT_TRUE(broker->allows(Operation::read, ResourceType::topic, "orders"));
    EXPECT_TRUE(broker->allows(Operation::write, ResourceType::topic, "orders"));
  }
}

TEST_F(RuleStoreTest, TheOthersLearnOfAWriteWhoseAnswerWasLost) {
  Broker one(server, loop), other(server, loop);
  one.zk.lose_writes(1, true);
  ASSERT_TRUE(add(one, kOrders, kRead).ok());
  EXPECT_TRUE(other.allows(Operation::read, ResourceType::topic, "orders"));
}

TEST_F(RuleStoreTest, ManyChangesOfOneResourceAllSucceed) {
  constexpr size_t kChanges = 600;
  Broker one(server, loop), other(server, loop);
  size_t succeeded = 0;
  for (size_t i = 0; i < kChanges; ++i) {
    const auto add_user = [i](std::vector<AccessRule> now) {
      now.push_back({"User:" + std::to_string(i), "*", Operation::read, Permission::allow});
      return now;
    };
    (i % 2 == 0 ? one : other).store.change(kOrders, add_user, [&](const Status& status) {
      succeeded += status.ok() ? 1u : 0u;
    });
  }
  loop.run_ready();
  EXPECT_EQ(succeeded, kChanges);
  for (const Broker* broker : {&one, &other})
    EXPECT_EQ(broker->authorizer.rules()->of(kOrders).size(), kChanges);
}

TEST_F(RuleStoreTest, AChangeWhoseNotificationCannotBeWrittenFails) {
  LogCapture log;
  Broker broker(server, loop);
  server.erase("/kafka-acl-changes");
  // An ephemeral znode cannot have children.
  broker.zk.create("/kafka-acl-changes", std::nullopt, CreateMode::ephemeral,
                   [](ZkOutcome, const std::string&) {});
  EXPECT_FALSE(add(broker, kOrders, kRead).ok());
  EXPECT_FALSE(server.has("/kafka-acl/Topic/orders"));
  EXPECT_FALSE(broker.allows(Operation::read, ResourceType::topic, "orders"));
  server.erase("/kafka-acl-changes");
  server.erase("/kafka-acl");
  EXPECT_TRUE(add(broker, kOrders, kRead).ok()) << "missing parents are created";
}

TEST_F(RuleStoreTest, AnAclThatWasStoredWithoutANotificationReachesTheOthersWhenItIsAddedAgain) {
  Broker one(server, loop), other(server, loop);
  server.put("/kafka-acl/Topic/orders", znodes::encode_acls({entry_of(kRead)}));
  ASSERT_TRUE(add(one, kOrders, kRead));
  EXPECT_TRUE(other.allows(Operation::read, ResourceType::topic, "orders"));
}

TEST_F(RuleStoreTest, RulesThatCannotBeReadAllowNothing) {
  LogCapture log;
  server.put("/kafka-acl/Topic/*",
             R"({"version":1,"acls":[{"principal":"User:*","permissionType":"Allow",)"
             R"("operation":"All","host":"*"}]})");
  server.put("/kafka-acl/Topic/orders",
             R"({"version":1,"acls":[{"principal":"User:*","permissionType":"Forbid",)"
             R"("operation":"All","host":"*"}]})");
  Broker broker(server, loop);
  EXPECT_FALSE(broker.allows(Operation::read, ResourceType::topic, "orders"));
  EXPECT_TRUE(broker.allows(Operation::read, ResourceType::topic, "other"));
  EXPECT_TRUE(log.contains("/kafka-acl/Topic/orders"));
}

TEST_F(RuleStoreTest, AfterAnExpiredSessionAllIsReadAgain) {
  Broker broker(server, loop);
  server.put("/kafka-acl/Topic/orders",
             R"({"version":1,"acls":[{"principal":"User:alice",)"
             R"("permissionType":"Allow","operation":"Read","host":"*"}]})");
  loop.run_ready();
  EXPECT_FALSE(broker.allows(Operation::read, ResourceType::topic, "orders"))
      << "nobody has notified of it";
  server.expire(broker.zk.session_id());
  loop.run_ready();
  loop.advance(Duration::seconds(1));
  EXPECT_TRUE(broker.allows(Operation::read, ResourceType::topic, "orders"));
}

TEST_F(RuleStoreTest, LogsChangedAclsButNotThoseThatItFindsAtTheStart) {
  const auto store = [&](const std::string& operation) {
    server.put("/kafka-acl/Topic/orders",
               R"({"version":1,"acls":[{"principal":"User:alice","permissionType":"Allow",)"
               R"("host":"*","operation":")" +
                   operation + R"("}]})");
  };
  LogCapture log;
  store("Read");
  Broker broker(server, loop);
  EXPECT_FALSE(log.contains("[audit]"));
  store("Write");
  server.expire(broker.zk.session_id());
  loop.run_ready();
  loop.advance(Duration::seconds(1));
  EXPECT_TRUE(log.contains(R"(ACL removed: Allow Read for "User:alice")"));
  EXPECT_TRUE(log.contains(R"(ACL added: Allow Write for "User:alice")"));
}

TEST_F(RuleStoreTest, TheStartOutlivesAnExpiredSession) {
  FakeSession zk(server, loop);
  loop.run_ready();
  LoopPool pool(loop);
  Authorizer authorizer{Authorizer::Settings{true, {}, false}};
  PacedSession paced(zk);
  RuleStore store(zk, paced, loop, pool, authorizer);
  std::optional<Status> started;
  zk.hold();
  store.start([&](Status status) { started = std::move(status); });
  loop.run_ready();
  server.expire(zk.session_id());
  zk.release();
  loop.run_ready();
  loop.advance(Duration::seconds(1));
  ASSERT_TRUE(started.has_value());
  EXPECT_TRUE(started->ok()) << started->error().message;
}

TEST_F(RuleStoreTest, ASlashCannotBeStored) {
  Broker broker(server, loop);
  EXPECT_EQ(add(broker, {ResourceType::group, PatternKind::literal, "a/b"}, kRead).code(),
            ErrorCode::INVALID_REQUEST);
}

TEST(AccessNames, ThereAndBack) {
  for (int i = 2; i < 8; ++i)
    EXPECT_EQ(parse_resource_type(name(static_cast<ResourceType>(i))),
              static_cast<ResourceType>(i));
  for (int i = 2; i < 15; ++i)
    EXPECT_EQ(parse_operation(name(static_cast<Operation>(i))), static_cast<Operation>(i));
  EXPECT_EQ(parse_resource_type("TRANSACTIONAL_ID"), ResourceType::transactional_id);
  EXPECT_FALSE(parse_operation("Any"));
}

TEST(Authorizer, SuperUsers) {
  EXPECT_EQ(parse_super_users(" User:admin ; User:CN=broker,O=Example;")->size(), 2u);
  EXPECT_EQ(parse_super_users("admin").code(), ErrorCode::INVALID_CONFIG);
  EXPECT_EQ(parse_super_users("User:broker,User:admin").code(), ErrorCode::INVALID_CONFIG)
      << "one user, by Kafka's rules";
}

}  // namespace
}  // namespace quokka
