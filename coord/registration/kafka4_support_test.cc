#include "coord/registration/kafka4_support.h"

#include <gtest/gtest.h>

#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka::kafka4_support_test {
namespace {

class Kafka4SupportTest : public ::testing::Test {
 protected:
  enum class Software { kafka, older_quokka, quokka };

  Kafka4SupportTest() {
    server_.put("/cluster", std::nullopt);
    put(1, Software::quokka);
    restart();
  }
  void restart() {
    watch_.emplace(session_, [this](const Registrations& all) { support_->on_registrations(all); });
    support_.emplace(session_, view_, [this](std::string now) { obstacle_ = std::move(now); });
    watch_->start();
  }
  void put(int32_t id, Software software) {
    znodes::Broker broker;
    broker.is_quokka = software != Software::kafka;
    broker.has_kafka4_features = software == Software::quokka;
    server_.put(znodes::broker_path(BrokerId(id)), encode(broker));
    loop_.run_ready();
  }
  void stop(int32_t id) {
    server_.erase(znodes::broker_path(BrokerId(id)));
    loop_.run_ready();
  }
  void place_replicas(std::vector<BrokerId> replicas) {
    PartitionView partition;
    partition.index = PartitionIndex(0);
    partition.replicas = std::move(replicas);
    ClusterUpdate update;
    update.topics.push_back({"t", TopicId{1, 1}, {partition}});
    view_.apply(update);
  }
  std::string obstacle() {
    loop_.run_ready();
    support_->tick();
    return obstacle_;
  }

  ManualLoop loop_;
  FakeZookeeper server_{loop_};
  FakeSession session_{server_, loop_, 6000};
  ViewHolder view_;
  std::string obstacle_ = "unknown";
  std::optional<Kafka4Support> support_;
  std::optional<RegistrationWatch> watch_;
};

TEST_F(Kafka4SupportTest, NamesARegisteredBrokerThatLacksTheFeatures) {
  EXPECT_EQ(obstacle(), "");
  put(2, Software::kafka);
  EXPECT_EQ(obstacle(), "broker 2 runs Apache Kafka");
  stop(2);
  EXPECT_EQ(obstacle(), "") << "it holds no replicas";
  put(2, Software::older_quokka);
  EXPECT_TRUE(obstacle().starts_with("broker 2 has a protocol version below 3.9"));
}

TEST_F(Kafka4SupportTest, JudgesAStoppedBrokerByItsLastRegistrationEvenAfterARestart) {
  put(2, Software::quokka);
  place_replicas({BrokerId(1), BrokerId(2)});
  stop(2);
  EXPECT_EQ(obstacle(), "");
  restart();
  EXPECT_EQ(obstacle(), "");

  put(2, Software::kafka);
  stop(2);
  EXPECT_TRUE(obstacle().starts_with("broker 2 is down, holds replicas"));
  restart();
  EXPECT_TRUE(obstacle().starts_with("broker 2 is down, holds replicas"));
  place_replicas({BrokerId(1)});
  EXPECT_EQ(obstacle(), "");
}

TEST_F(Kafka4SupportTest, TheLastBrokerOfARollbackLeavesNoRecordBehind) {
  put(2, Software::quokka);
  place_replicas({BrokerId(1), BrokerId(2)});
  stop(1);
  put(1, Software::kafka);
  // No Quokka broker is left to see that broker 2 runs Kafka too.
  watch_.reset();
  support_.reset();
  stop(2);
  stop(1);
  put(1, Software::quokka);
  restart();
  EXPECT_TRUE(obstacle().starts_with("broker 2 is down, holds replicas"));
  put(2, Software::quokka);
  EXPECT_EQ(obstacle(), "");
}

}  // namespace
}  // namespace quokka::kafka4_support_test
