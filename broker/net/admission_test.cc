// Requests that wait because the broker does not know its cluster yet (Server::start).
#include <gtest/gtest.h>

#include "broker/net/testing/test_peer.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka {
namespace {

using namespace test;

constexpr int16_t kMetadata = 3, kStartsAtOnce = 7, kApiVersions = 18, kEndTxn = 26;
const ServedKeys kFirst{kStartsAtOnce, kApiVersions};

TEST(Admission, OthersWaitWhileTheFirstAreAnswered) {
  TestServer server({}, nullptr, 2, kFirst);
  RawClient client(server.port), broker(server.port);
  client.send(request(kApiVersions, 0, 1, "versions") + request(kMetadata, 4, 2, "topics") + request(kApiVersions, 0, 3, "again"));
  EXPECT_EQ(client.receive_frame()->substr(4), "versions");
  broker.send(request(kStartsAtOnce, 1, 1, "cluster"));
  EXPECT_EQ(broker.receive_frame()->substr(4), "cluster");
  EXPECT_EQ(server.handler.delivered, 2);
  server.server.admit_all();
  EXPECT_EQ(client.receive_frame()->substr(4), "topics");
  EXPECT_EQ(client.receive_frame()->substr(4), "again") << "answers keep their order";
  RawClient later(server.port);
  later.send(request(kMetadata, 4, 1, "later"));
  EXPECT_EQ(later.receive_frame()->substr(4), "later");
}

TEST(Admission, AConnectionThatWaitsIsNotIdleAndNothingMoreIsRead) {
  constexpr int kRequests = 200;
  const std::string produce = request(0, 3, 0, std::string(100'000, 'p'));
  std::string all;
  for (int i = 0; i < kRequests; ++i) all += produce;
  ServerSettings settings;
  settings.connections_max_idle = Duration::seconds(1);
  TestServer server(settings, nullptr, 2, kFirst);
  RawClient client(server.port);
  size_t sent = 0;
  const auto begin = std::chrono::steady_clock::now();
  ASSERT_TRUE(eventually([&] {
    sent += client.send_some(std::string_view(all).substr(sent));
    return std::chrono::steady_clock::now() - begin > std::chrono::seconds(2);
  }));
  ASSERT_EQ(server.server.connections(), 1u);
  EXPECT_LT(server.server.queued_request_bytes(), 300'000) << "of " << sent << " bytes sent";
  server.server.admit_all();
  std::thread rest([&] { client.send(std::string_view(all).substr(sent)); });
  int answered = 0;
  while (answered < kRequests && client.receive_frame()) ++answered;
  rest.join();
  EXPECT_EQ(answered, kRequests);
}

TEST(Admission, TheWaitHasALimitWhichSendsTheClientToAnotherBroker) {
  LogCapture log;
  ServerSettings settings;
  settings.admission_wait_max = Duration::millis(200);
  TestServer server(settings, nullptr, 2, kFirst);
  RawClient client(server.port), idle(server.port);
  client.send(request(kMetadata, 4, 1, ""));
  EXPECT_TRUE(client.is_closed_by_peer());
  EXPECT_TRUE(log.contains("no controller has told this broker about the cluster"));
  EXPECT_EQ(server.handler.delivered, 0);
  idle.send(request(kApiVersions, 0, 1, "x"));
  EXPECT_TRUE(idle.receive_frame().has_value()) << "only requests that wait have the limit";
}

TEST(Admission, AStopDropsWhatWaits) {
  TestServer server({}, nullptr, 2, kFirst);
  RawClient client(server.port), behind(server.port);
  client.send(request(kMetadata, 4, 1, ""));
  behind.send(request(kApiVersions, 0, 1, "x") + request(0, 3, 2, "p") + request(0, 3, 3, "p"));
  EXPECT_TRUE(behind.receive_frame().has_value());
  ASSERT_TRUE(eventually([&] { return server.server.connections() == 2 && server.server.queued_request_bytes() > 0; }));
  std::promise<void> done;
  server.server.stop(Duration::seconds(3600), [&] { done.set_value(); });
  EXPECT_EQ(done.get_future().wait_for(std::chrono::seconds(20)), std::future_status::ready);
  EXPECT_TRUE(client.is_closed_by_peer());
  EXPECT_EQ(server.handler.delivered, 1);
  EXPECT_TRUE(eventually([&] { return server.server.queued_request_bytes() == 0; }));
}

TEST(Admission, A10ATransactionalRequestIsNotBegunForAClientThatLeftWhileItWaited) {
  TestServer server({}, nullptr, 2, kFirst);
  {
    RawClient client(server.port);
    client.send(request(kEndTxn, 0, 1, "commit"));
    ASSERT_TRUE(eventually([&] { return server.server.queued_request_bytes() > 0; }));
  }
  server.server.admit_all();
  EXPECT_TRUE(eventually([&] { return server.server.connections() == 0; }));
  EXPECT_EQ(server.handler.delivered, 0);
}

}  // namespace
}  // namespace quokka
