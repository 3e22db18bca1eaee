#include "broker/balance/kafka_throttles.h"

#include <gtest/gtest.h>

#include "broker/balance/balance_store.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/controller.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

using znodes::ConfigMap;

constexpr const char* kRateKey = "follower.replication.throttled.rate";
constexpr const char* kReplicasKey = "follower.replication.throttled.replicas";

class BalancerZnodes : public ::testing::Test, public ConfigListener {
 protected:
  BalancerZnodes() {
    loop_.run_ready();
    for (const char* path : {"/config/changes", "/cluster", "/brokers/topics/t"})
      server_.put(path, std::nullopt);
    server_.put("/controller_epoch", "1");
    server_.put("/controller", znodes::encode(znodes::Controller{BrokerId(1), {1}, -1}));
  }
  void on_config(const znodes::ConfigEntity&, const ConfigMap&) override {}

  void put(const std::string& entity, const ConfigMap& config) {
    server_.put(znodes::config_path(entity), znodes::encode_config(config));
  }
  ConfigMap get(const std::string& entity) {
    const std::string path = znodes::config_path(entity);
    return *znodes::parse_config(path, server_.has(path) ? server_.data(path).value_or("") : "");
  }
  // For a move of t-0 to the Kafka brokers 2 and 3.
  std::set<KafkaThrottle> needed() {
    configs_.start(*this, [](const Status&) {});
    loop_.run_ready();
    StoredMove move{{"t", PartitionIndex(0)}};
    move.kafka_brokers = {BrokerId(2), BrokerId(3)};
    return needed_kafka_throttles({move}, 5000, {}, configs_);
  }
  void change(const std::set<KafkaThrottle>& throttles, bool is_removal) {
    std::set<KafkaThrottle> changed;
    change_kafka_throttles(session_, loop_, throttles, is_removal,
                           [&](std::set<KafkaThrottle> done) { changed = std::move(done); });
    loop_.run_ready();
    EXPECT_TRUE(changed == throttles);
  }
  template <class Operation>
  Status await(Operation operation) {
    Status result = Error{};
    operation([&](Status status) { result = std::move(status); });
    loop_.run_ready();
    return result;
  }

  ManualLoop loop_;
  FakeZookeeper server_{loop_};
  FakeSession session_{server_, loop_};
  ConfigStore configs_{session_, loop_};
};

TEST_F(BalancerZnodes, B3TheOperatorsThrottlesStayAsTheyAre) {
  put("brokers/2", {{kRateKey, "77"}});
  put("topics/t", {{kReplicasKey, "0:2,5:1"}});
  const std::set<KafkaThrottle> owned = needed();
  change(owned, false);
  EXPECT_EQ(get("brokers/2"), (ConfigMap{{kRateKey, "77"}}));
  EXPECT_EQ(get("brokers/3"), (ConfigMap{{kRateKey, "5000"}}));
  EXPECT_EQ(get("topics/t"), (ConfigMap{{kReplicasKey, "0:2,5:1,0:3"}}));
  change(owned, true);
  EXPECT_EQ(get("brokers/2"), (ConfigMap{{kRateKey, "77"}}));
  EXPECT_EQ(get("brokers/3"), ConfigMap());
  EXPECT_EQ(get("topics/t"), (ConfigMap{{kReplicasKey, "0:2,5:1"}}));
}

// Kafka before 3.9 ignores the default entity's rate.
TEST_F(BalancerZnodes, B3TheOperatorsDefaultRateIsCopiedToKafkaBrokers) {
  put("brokers/<default>", {{kRateKey, "66"}});
  put("brokers/2", {{kRateKey, "77"}});
  put("topics/t", {});
  const std::set<KafkaThrottle> owned = needed();
  change(owned, false);
  EXPECT_EQ(get("brokers/2"), (ConfigMap{{kRateKey, "77"}}));
  EXPECT_EQ(get("brokers/3"), (ConfigMap{{kRateKey, "66"}}));
  change(owned, true);
  EXPECT_EQ(get("brokers/3"), ConfigMap());
}

TEST_F(BalancerZnodes, B3WhatTheOperatorChangesMeanwhileStays) {
  put("topics/t", {});
  const std::set<KafkaThrottle> owned = needed();
  change(owned, false);
  put("brokers/3", {{kRateKey, "88"}});
  put("topics/t", {{kReplicasKey, "*"}});
  change(owned, true);
  EXPECT_EQ(get("brokers/2"), ConfigMap());
  EXPECT_EQ(get("brokers/3"), (ConfigMap{{kRateKey, "88"}}));
  EXPECT_EQ(get("topics/t"), (ConfigMap{{kReplicasKey, "*"}}));
}

TEST_F(BalancerZnodes, AReplacedControllerCannotWrite) {
  BalanceStore store(session_);
  BalanceIntentions intentions;
  const int32_t version = server_.stat("/controller_epoch").version;
  const auto write = [&](auto done) { store.write(intentions, {}, version, std::move(done)); };
  const auto load = [&](auto done) { store.load(std::move(done)); };
  ASSERT_TRUE(await(load).ok());
  for (const int32_t id : {1, 2}) {
    intentions.maintenance = {BrokerId(id)};
    ASSERT_TRUE(await(write).ok());
  }
  server_.put("/controller_epoch", "2");
  intentions.maintenance.clear();
  EXPECT_FALSE(await(write).ok());
  ASSERT_TRUE(await(load).ok());
  EXPECT_EQ(store.intentions().maintenance, std::set{BrokerId(2)});
  server_.put(std::string(kBalanceIntentionsPath), "{broken");
  EXPECT_EQ(await(load).code(), ErrorCode::INVALID_CONFIG);
}

}  // namespace
}  // namespace quokka
