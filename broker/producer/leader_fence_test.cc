#include "broker/producer/leader_fence.h"

#include <gtest/gtest.h>

#include <string>

namespace quokka::leader_fence_test {
namespace {

class LeaderFenceTest : public testing::Test {
 protected:
  LeaderFenceTest() { fence_.on_leading(LeaderEpoch(0), false, tick()); }

  MonoTime tick() { return now_ = now_ + Duration::millis(1); }
  void back_off() { now_ = now_ + Duration::millis(100); }
  Sender connect(ClientLibrary library = ClientLibrary::librdkafka) {
    return {.connected_at = tick(),
            .retries = true,
            .library = library,
            .is_librdkafka_2 = library == ClientLibrary::librdkafka};
  }
  std::string abort(const Sender& sender, int64_t number = -1, int32_t leader_epoch = -1) {
    const TransactionMarker marker{ProducerId(7), ProducerEpoch(0), 0, true, Offset(now_.us)};
    const TransactionGuard guard{0, sender, number, LeaderEpoch(leader_epoch)};
    const auto stored = fence_.check(marker, guard, tick());
    if (!stored || *stored) return stored ? "duplicate" : "refused";
    fence_.on_appended(marker, guard, now_);
    producers_.apply(marker);
    return "appended";
  }
  void commit() {
    const TransactionMarker marker{ProducerId(7), ProducerEpoch(0), 0, false, Offset(tick().us)};
    fence_.on_appended(marker, {}, now_);
    producers_.apply(marker);
  }
  Sender connect_kafkajs() { return {tick(), false, ClientLibrary::other, true}; }
  ErrorCode produce(const Sender& sender, int32_t sequence,
                    AppendOrigin origin = AppendOrigin::CLIENT) {
    const Offset offset(tick().us);
    const ProducerBatch batch{ProducerId(7), ProducerEpoch(0), sequence, sequence,
                              offset,        offset,           0,        true};
    const ErrorCode error = fence_.admit(batch, origin, sender, producers_, now_);
    if (error == ErrorCode::NONE) producers_.apply(batch);
    return error;
  }
  ErrorCode commit_offsets(const Sender& sender) {
    return produce(sender, 0, AppendOrigin::COORDINATOR);
  }

  MonoTime now_{};
  ProducerStates producers_;
  LeaderFence fence_;
};

TEST_F(LeaderFenceTest, A10ANumberedMarkerIsAppendedOnceWhateverItsConnection) {
  const Sender old = connect();
  EXPECT_EQ(abort(connect(), 5, 0), "appended");
  EXPECT_EQ(abort(connect(), 5, 0), "duplicate");
  EXPECT_EQ(abort(old, 6, 0), "appended");
  fence_.on_leading(LeaderEpoch(1), true, tick());
  EXPECT_EQ(abort(connect(), 5, 0), "refused");
  fence_.on_leading(LeaderEpoch(3), false, tick());
  EXPECT_EQ(abort(connect(), 7, 1), "refused");
  EXPECT_EQ(abort(old, 8, 3), "appended");
}

TEST_F(LeaderFenceTest, A10KafkasMarkersAreOrderedByTheirConnections) {
  const Sender old = connect(), current = connect();
  EXPECT_EQ(abort(current), "appended");
  EXPECT_EQ(abort(old), "refused");
  EXPECT_EQ(abort(current), "appended");
  fence_.on_leading(LeaderEpoch(2), false, tick());
  EXPECT_EQ(abort(current), "refused");
  EXPECT_EQ(abort(connect()), "appended");
}

TEST_F(LeaderFenceTest, A10ConnectionsMatterForBatchesOnlyAfterAnAbort) {
  const Sender old = connect(), current = connect();
  EXPECT_EQ(produce(current, 0), ErrorCode::NONE);
  EXPECT_EQ(produce(old, 1), ErrorCode::NONE);
  abort(connect());
  EXPECT_EQ(produce(current, 2), ErrorCode::NONE);
  EXPECT_EQ(produce(old, 3), kLateRequest);
  EXPECT_EQ(produce(connect(), 3), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, A10ATransactionThatLateBatchesMayHaveOpenedMustAbort) {
  const Sender old = connect();
  abort(connect());
  fence_.on_leading(LeaderEpoch(2), false, tick());
  for (const int32_t sequence : {0, 1}) ASSERT_EQ(produce(old, sequence), ErrorCode::NONE);
  EXPECT_EQ(produce(connect(), 0), ErrorCode::UNKNOWN_PRODUCER_ID);
  EXPECT_EQ(produce(connect(ClientLibrary::other), 2), ErrorCode::UNKNOWN_PRODUCER_ID);
  fence_.on_leading(LeaderEpoch(4), false, tick());
  EXPECT_EQ(produce(connect(), 0), ErrorCode::UNKNOWN_PRODUCER_ID);
  EXPECT_EQ(produce(connect(ClientLibrary::other), 2), ErrorCode::UNKNOWN_PRODUCER_ID);
  EXPECT_EQ(produce(connect(), 2), ErrorCode::NONE) << "librdkafka would have started again";
}

TEST_F(LeaderFenceTest, A10JavaRetriesItsFirstAppendableBatchAfterAnAbort) {
  const Sender java = connect(ClientLibrary::java);
  ASSERT_EQ(produce(java, 0), ErrorCode::NONE);
  abort(connect());
  EXPECT_EQ(produce(java, 0), ErrorCode::NONE) << "the log rejects this one";
  EXPECT_EQ(produce(java, 1), kRetryAfterAbort);
  for (const int32_t sequence : {1, 2}) EXPECT_EQ(produce(java, sequence), ErrorCode::NONE);
  abort(connect());
  EXPECT_EQ(produce(java, 3), kRetryAfterAbort);
  EXPECT_EQ(produce(connect(ClientLibrary::java), 3), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, A10OnlyACommitOfRecordsEndsTheEffectOfAnAbort) {
  const Sender java = connect(ClientLibrary::java);
  abort(connect());
  fence_.on_leading(LeaderEpoch(2), false, tick());
  commit();
  EXPECT_EQ(produce(java, 0), kRetryAfterAbort);
  EXPECT_EQ(produce(java, 0), ErrorCode::NONE);
  commit();
  fence_.on_leading(LeaderEpoch(4), false, tick());
  EXPECT_EQ(produce(java, 1), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, AiokafkaContinuesAtANewLeaderAfterAnAbort) {
  abort(connect());
  ASSERT_EQ(produce(connect_kafkajs(), 0), ErrorCode::NONE);
  fence_.on_leading(LeaderEpoch(2), false, tick());
  EXPECT_EQ(produce(connect_kafkajs(), 1), ErrorCode::NONE);
  fence_.on_leading(LeaderEpoch(4), false, tick());
  EXPECT_EQ(commit_offsets(connect(ClientLibrary::other)), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, A10ABatchThatAiokafkaGaveUpWithoutALeaderIsRejected) {
  const Sender old{tick(), true, ClientLibrary::other, true};
  fence_.on_leading(LeaderEpoch(2), false, tick());
  abort(connect());
  EXPECT_EQ(produce(old, 0), kLateRequest);
}

TEST_F(LeaderFenceTest, A10ADiscardedBatchIsRejectedAfterACommitAtAnotherLeader) {
  const Sender old = connect(ClientLibrary::franz_go),
               kafkajs{tick(), true, ClientLibrary::other, true};
  abort(connect());
  ASSERT_EQ(produce(connect(), 0), ErrorCode::NONE);
  commit();
  fence_.on_leading(LeaderEpoch(2), false, tick());
  EXPECT_EQ(produce(old, 1), kLateRequest);
  EXPECT_EQ(produce(kafkajs, 1), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, A10RepeatedCopiesOnAnOldConnectionDoNotPassANewLeader) {
  const Sender old = connect();
  abort(connect());
  ASSERT_EQ(produce(connect(), 0), ErrorCode::NONE);
  commit();
  fence_.on_leading(LeaderEpoch(2), false, tick());
  for (int copy = 0; copy < 3; ++copy) {
    EXPECT_EQ(produce(old, 1), kLateRequest);
    EXPECT_EQ(commit_offsets(old), kLateRequest);
    back_off();
  }
  EXPECT_EQ(produce(connect(), 1), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, A10HarmlessOffsetsDoNotVouchForTheirConnection) {
  const Sender old = connect();
  Sender harmless = old;
  harmless.has_harmless_offsets = true;
  fence_.on_leading(LeaderEpoch(2), false, tick());
  EXPECT_EQ(commit_offsets(harmless), ErrorCode::NONE);
  EXPECT_EQ(commit_offsets(old), kLateRequest);
  abort(connect());
  EXPECT_EQ(commit_offsets(harmless), kLateRequest);
}

TEST_F(LeaderFenceTest, ANewLeaderKeepsTheConnectionOfAProducerThatHasNotAborted) {
  const Sender old = connect();
  fence_.on_leading(LeaderEpoch(2), false, tick());
  EXPECT_EQ(produce(old, 0), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, A10KafkajsSendsBatchesOnANewConnectionAfterAnAbort) {
  Sender old = connect_kafkajs();
  abort(connect());
  old.aborted_at = tick();
  abort(connect());
  EXPECT_EQ(produce(old, 0), ErrorCode::INVALID_TXN_STATE);
  old.may_be_aiokafka = true;
  EXPECT_EQ(produce(old, 0), kLateRequest);
  EXPECT_EQ(produce(connect_kafkajs(), 0), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, A10KafkajsMayStartAgainOnTheSameConnection) {
  Sender kafkajs = connect_kafkajs();
  abort(connect());
  kafkajs.aborted_at = tick();
  for (const int32_t sequence : {0, 1}) ASSERT_EQ(produce(kafkajs, sequence), ErrorCode::NONE);
  EXPECT_EQ(produce(kafkajs, 0), ErrorCode::UNKNOWN_PRODUCER_ID);
}

TEST_F(LeaderFenceTest, A10ATransactionThatLateOffsetsMayHaveOpenedMustAbort) {
  const Sender old = connect(ClientLibrary::franz_go);
  abort(connect());
  for (int i = 0; i < 2; ++i) EXPECT_EQ(commit_offsets(old), ErrorCode::NONE);
  EXPECT_EQ(commit_offsets(connect(ClientLibrary::franz_go)), ErrorCode::ILLEGAL_GENERATION);
  fence_.on_leading(LeaderEpoch(2), false, tick());
  const Sender current = connect(ClientLibrary::franz_go);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(commit_offsets(current), ErrorCode::ILLEGAL_GENERATION);
  abort(connect());
  EXPECT_EQ(commit_offsets(current), ErrorCode::NONE);
  commit();
  EXPECT_EQ(commit_offsets(current), ErrorCode::NONE);
  EXPECT_EQ(commit_offsets(connect(ClientLibrary::franz_go)), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, A10LibrdkafkaSendsOffsetsOnANewConnectionUnlessItBumpsItsEpoch) {
  const Sender old = connect();
  abort(connect());
  for (int i = 0; i < 2; ++i) EXPECT_EQ(commit_offsets(old), kLateRequest);
  EXPECT_EQ(commit_offsets(connect()), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, A10KafkajsSendsOffsetsOnANewConnectionAfterAnAbort) {
  const Sender old = connect_kafkajs();
  abort(connect());
  for (int i = 0; i < 2; ++i) EXPECT_EQ(commit_offsets(old), kLateRequest);
  const Sender current = connect_kafkajs();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(commit_offsets(current), ErrorCode::NONE);
  commit();
  fence_.on_leading(LeaderEpoch(2), false, tick());
  EXPECT_EQ(commit_offsets(current), kLateRequest);
  EXPECT_EQ(commit_offsets(connect_kafkajs()), ErrorCode::NONE);
}

TEST_F(LeaderFenceTest, A10JavaRetriesItsFirstOffsetsAfterAnAbort) {
  const Sender old = connect(ClientLibrary::java), current = connect(ClientLibrary::java);
  EXPECT_EQ(commit_offsets(current), ErrorCode::NONE);
  EXPECT_EQ(commit_offsets(old), kLateRequest);
  abort(connect());
  EXPECT_EQ(commit_offsets(current), kRetryAfterAbort);
  EXPECT_EQ(commit_offsets(current), ErrorCode::NONE);
  fence_.on_leading(LeaderEpoch(2), false, tick());
  EXPECT_EQ(commit_offsets(current), kLateRequest);
}

}  // namespace
}  // namespace quokka::leader_fence_test
