#include "broker/request/client_redirection.h"

#include <gtest/gtest.h>

namespace quokka::client_redirection_test {
namespace {

Peer client(const char* software) {
  Peer peer;
  peer.software_name = software;
  return peer;
}

MonoTime second(int64_t count) { return MonoTime{0} + Duration::seconds(count); }

TEST(ClientRedirection, DisconnectsOnlyEarlierConnectionsOfLibrdkafkaForALimitedTime) {
  ClientRedirection redirection;
  const Peer peer = client("librdkafka");
  EXPECT_FALSE(redirection.take_disconnect(peer, second(1), second(2)));
  redirection.begin_disconnects(second(10));
  EXPECT_FALSE(redirection.take_disconnect(peer, second(1), second(9)));
  EXPECT_TRUE(redirection.take_disconnect(peer, second(1), second(10)));
  EXPECT_TRUE(redirection.take_disconnect(client("confluent-kafka-go"), second(1), second(10)));
  EXPECT_FALSE(redirection.take_disconnect(client("apache-kafka-java"), second(1), second(10)));
  EXPECT_FALSE(redirection.take_disconnect(peer, second(10), second(11))) << "it has reconnected";
  EXPECT_FALSE(redirection.take_disconnect(peer, second(1), second(40)));
  EXPECT_FALSE(redirection.is_disconnecting());
}

TEST(ClientRedirection, LimitsTheRateOfDisconnects) {
  ClientRedirection redirection;
  const Peer peer = client("librdkafka");
  redirection.begin_disconnects(second(10));
  for (const MonoTime now : {second(10), second(11)}) {
    int disconnects = 0;
    for (int i = 0; i < 10'000; ++i)
      if (redirection.take_disconnect(peer, second(1), now)) ++disconnects;
    EXPECT_EQ(disconnects, ClientRedirection::kDisconnectsPerSecondMax);
  }
}

TEST(ClientRedirection, UnlistsBrokersOnlyForClientsThatDropThem) {
  ClientRedirection redirection;
  redirection.set_unlisted({BrokerId(2)});
  EXPECT_TRUE(redirection.unlisted_for(client("librdkafka"), 13).contains(BrokerId(2)));
  EXPECT_TRUE(redirection.unlisted_for(client("librdkafka"), 12).empty());
  EXPECT_TRUE(redirection.unlisted_for(client("apache-kafka-java"), 13).empty());
}

}  // namespace
}  // namespace quokka::client_redirection_test
