#include "broker/request/producer_connections.h"

#include <gtest/gtest.h>

#include "broker/request/testing/call_for_test.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka::producer_connections_test {
namespace {

class ProducerConnectionsTest : public testing::Test {
 protected:
  ProducerConnectionsTest() {
    call_.peer().connected_at = MonoTime() + Duration::seconds(1);
    connections_.on_write(producer_, call_);
  }
  bool is_closed_by_marker() {
    std::optional<bool> is_closed;
    connections_.on_abort_marker(producer_, [&] { is_closed = outcome_->closed.has_value(); });
    loop_.advance({});
    return is_closed.value();
  }

  const ProducerConnections::Producer producer_{ProducerId(7), ProducerEpoch(0)};
  ManualLoop loop_;
  const std::shared_ptr<CallOutcome> outcome_ = std::make_shared<CallOutcome>();
  CallForTest call_{loop_, 0, 7, "", outcome_};
  ProducerConnections connections_;
};

TEST_F(ProducerConnectionsTest, AnAbortOnAnotherConnectionClosesThatOfTheBatches) {
  CallForTest other(loop_, 26, 1, "", std::make_shared<CallOutcome>());
  connections_.on_abort_request(producer_, other);
  EXPECT_TRUE(is_closed_by_marker());
}

TEST_F(ProducerConnectionsTest, TheConnectionOfTheAbortStaysOpen) {
  connections_.on_abort_request(producer_, call_);
  EXPECT_FALSE(is_closed_by_marker());
}

}  // namespace
}  // namespace quokka::producer_connections_test
