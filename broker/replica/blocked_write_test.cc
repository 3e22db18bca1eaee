// What a partition does while a write to its log is blocked.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <thread>

#include "broker/disk/testing/holding_loop.h"
#include "broker/replica/append_queue.h"
#include "broker/replica/testing/partition_for_test.h"
#include "protocol/records/control_record.h"

namespace quokka::testing {
namespace {

class BlockedWriteTest : public ::testing::Test {
 protected:
  // Runs `meanwhile` on another thread, in the middle of the next disk operation of this name.
  void during(const std::string& operation, std::function<void()> meanwhile) {
    broker_.disk.set_fault([=, this](const MemoryDisk::Operation& each) {
      if (each.name != operation || other_thread_.valid()) return false;
      other_thread_ = std::async(std::launch::async, meanwhile);
      has_run_ = other_thread_.wait_for(std::chrono::seconds(20)) == std::future_status::ready;
      return false;
    });
  }

  ReplicasOnMemory broker_;
  std::future<void> other_thread_;
  bool has_run_ = false;
};

TEST_F(BlockedWriteTest, ReadersSeeTheLogAsItWasBeforeTheWrite) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne, kTwo}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker_.produce());
  const PartitionPtr partition = broker_.partition();
  during("write", [&] {
    EXPECT_EQ(partition->state().log_end, Offset(1));
    EXPECT_TRUE(partition->permit_append(-1));
    EXPECT_EQ(broker_.fetch_as(kTwo, 1)->end, Offset(1));
    EXPECT_EQ(partition->offsets({}, true)->high_watermark, Offset(1));
    partition->control().on_tick();
    partition->control().on_live_brokers({kOne, kTwo});
  });
  ASSERT_TRUE(broker_.produce());
  EXPECT_TRUE(has_run_);
  EXPECT_EQ(broker_.acks, std::vector{ErrorCode::NONE});
  EXPECT_EQ(partition->state().log_end, Offset(2));
}

TEST_F(BlockedWriteTest, ReadersGoOnWhileASegmentIsCreated) {
  LogConfig small;
  small.segment_bytes = 100;
  broker_.set_config(small);
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker_.produce());
  during("remove", [&] { EXPECT_EQ(broker_.partition()->state().log_end, Offset(1)); });
  ASSERT_TRUE(broker_.produce());
  EXPECT_TRUE(has_run_);
}

TEST_F(BlockedWriteTest, ALeaderThatIsStoppedMeanwhileAcknowledgesNothing) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  during("write", [&] { broker_.partition()->control().stop(ErrorCode::KAFKA_STORAGE_ERROR); });
  EXPECT_EQ(broker_.produce().code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_TRUE(has_run_);
}

TEST_F(BlockedWriteTest, AFollowerThatIsStoppedMeanwhileKeepsItsHighWatermark) {
  ASSERT_EQ(broker_.become(kTwo, 0, {kTwo}, true), ErrorCode::NONE);
  const PartitionPtr partition = broker_.partition();
  during("write", [&] { partition->control().stop(ErrorCode::KAFKA_STORAGE_ERROR); });
  const Status appended = partition->follower().append_fetched(
      LeaderEpoch(0), leader_batches(0, 1, 0), Offset(1), Offset(0));
  EXPECT_EQ(appended.code(), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_TRUE(has_run_);
  EXPECT_EQ(partition->state().high_watermark, Offset(0));
}

TEST_F(BlockedWriteTest, ARoleIsPostponedAndClientsLearnTheNewLeaderAtOnce) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne, kTwo}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker_.produce());
  during("write", [&] {
    EXPECT_EQ(broker_.become(kThree, 1, {kTwo, kThree}), ErrorCode::NONE);
    EXPECT_EQ(broker_.become(kTwo, 3, {kTwo}), ErrorCode::NONE);
    EXPECT_EQ(broker_.become(kOne, 2, {kOne}), ErrorCode::STALE_CONTROLLER_EPOCH);
    EXPECT_EQ(broker_.table->stop(kPartition, LeaderEpoch(2), false),
              ErrorCode::FENCED_LEADER_EPOCH);
    EXPECT_TRUE(broker_.table->apply_postponed_roles().empty());
    EXPECT_EQ(broker_.partition()->state().leader, kTwo);
    EXPECT_EQ(broker_.acks, std::vector{ErrorCode::NOT_LEADER_OR_FOLLOWER});
  });
  EXPECT_EQ(broker_.produce().code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_TRUE(has_run_);
  EXPECT_TRUE(broker_.fetchers.following.empty());
  EXPECT_EQ(broker_.table->apply_postponed_roles().size(), 1U);
  EXPECT_FALSE(broker_.table->has_postponed_roles());
  EXPECT_EQ(broker_.fetchers.following.at(kPartition), kTwo);
  EXPECT_EQ(broker_.partition()->leader_epoch(), LeaderEpoch(3));
}

TEST_F(BlockedWriteTest, ALeaderThatStaysKeepsItsAcksAndItsOldIsrUntilTheRoleIsApplied) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne, kTwo, kThree}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker_.produce());
  during("write", [&] {
    EXPECT_EQ(broker_.become(kOne, 1, {kOne, kTwo}), ErrorCode::NONE);
    EXPECT_EQ(broker_.become(kOne, 2, {kOne}), ErrorCode::NONE);
    EXPECT_TRUE(broker_.table->apply_postponed_roles().empty());
    EXPECT_TRUE(broker_.partition()->state().is_leader);
  });
  EXPECT_TRUE(broker_.produce());
  EXPECT_TRUE(has_run_);
  ASSERT_TRUE(broker_.fetch_as(kTwo, 2));
  EXPECT_TRUE(broker_.acks.empty()) << "broker 3 may be eligible, and lacks the records";
  EXPECT_EQ(broker_.table->apply_postponed_roles().size(), 1U);
  EXPECT_EQ(broker_.acks, std::vector(2, ErrorCode::NONE));
}

TEST_F(BlockedWriteTest, APostponedRoleIsDiscardedWhenALaterLeaderIsKnown) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne, kTwo, kThree}, true), ErrorCode::NONE);
  during("write", [&] {
    EXPECT_EQ(broker_.become(kOne, 1, {kOne, kTwo}), ErrorCode::NONE);
    EXPECT_TRUE(broker_.partition()->control().step_down(kTwo, LeaderEpoch(2)));
  });
  EXPECT_FALSE(broker_.produce());
  EXPECT_TRUE(broker_.table->apply_postponed_roles().empty());
  EXPECT_FALSE(broker_.partition()->state().is_leader);
}

TEST(RoleLockTest, ItIsGrantedBeforeTheNextWrite) {
  PartitionMutex mutex;
  std::atomic<int> begun{0};
  std::atomic<bool> is_done{false};
  std::thread writer([&] {
    while (!is_done) {
      const MutexLock lock(mutex);
      mutex.while_blocking([&] {
        ++begun;
        // The write takes a while, and the next one follows at once.
        const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(2);
        while (std::chrono::steady_clock::now() < end) std::this_thread::yield();
        return true;
      });
    }
  });
  int overtaken = 0;
  for (int i = 0; i < 20; ++i) {
    for (const int last = begun; begun == last;) std::this_thread::yield();
    const int before = begun;
    const RoleLock lock(mutex, Duration::seconds(1));
    if (begun != before) ++overtaken;
  }
  is_done = true;
  writer.join();
  // A write can also begin while this thread is preempted just before it asks for the lock.
  EXPECT_LE(overtaken, 5);
}

TEST_F(BlockedWriteTest, AStopReplicaDiscardsThePostponedRole) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  during("write", [&] { EXPECT_EQ(broker_.become(kOne, 2, {kOne}), ErrorCode::NONE); });
  EXPECT_FALSE(broker_.produce());
  ASSERT_TRUE(broker_.table->has_postponed_roles());
  EXPECT_EQ(broker_.table->stop(kPartition, LeaderEpoch(2), false), ErrorCode::NONE);
  EXPECT_TRUE(broker_.table->apply_postponed_roles().empty());
  EXPECT_FALSE(broker_.partition()->state().is_leader);
}

TEST_F(BlockedWriteTest, APostponedLeaderWhoseRegistrationWasLostAwaitsConfirmation) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  during("write", [&] { EXPECT_EQ(broker_.become(kOne, 2, {kOne}), ErrorCode::NONE); });
  EXPECT_FALSE(broker_.produce());
  broker_.table->on_registration_lost(broker_.registration);
  EXPECT_EQ(broker_.table->apply_postponed_roles().size(), 1U);
  EXPECT_EQ(broker_.produce().code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  broker_.registration = BrokerEpoch(2);
  EXPECT_EQ(broker_.become(kOne, 2, {kOne}), ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_TRUE(broker_.produce());
}

TEST_F(BlockedWriteTest, AnAppendCountsAsPendingUntilItsWriteEnds) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  PendingOperations& appends = broker_.partition()->log()->health()->activity().simple;
  during("write", [&] {
    for (int64_t age = 0; age < 3; ++age) EXPECT_EQ(appends.sample(), age);
  });
  ASSERT_TRUE(broker_.produce());
  EXPECT_TRUE(has_run_);
  EXPECT_EQ(appends.sample(), 0);
}

TEST_F(BlockedWriteTest, AnAppendThatIsLateForTheShutdownIsRefused) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  broker_.directories->close();
  EXPECT_EQ(broker_.append(LeaderEpoch(0)).code(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(broker_.partition()->state().log_end, Offset(0));
}

TEST_F(BlockedWriteTest, AMarkerThatItsRetryHasOvertakenIsNotAppended) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  const PartitionPtr partition = broker_.partition();
  const auto append_marker = [&](ProducerId producer, int64_t number) {
    Partition::Append append{
        BatchToAppend(write_end_transaction_marker(producer, ProducerEpoch(0),
                                                   {ControlRecordType::COMMIT, 0}, 1),
                      1),
        LeaderEpoch(0), AppendOrigin::COORDINATOR};
    append.guard.transaction_number = number;
    return append_one(*partition, std::move(append)).code();
  };
  const ProducerId producer(7);
  const ProducerId other(8);
  for (const int64_t number : {5, 5, 6})
    EXPECT_EQ(append_marker(producer, number), ErrorCode::NONE);
  EXPECT_EQ(append_marker(producer, 5), kLateRequest);
  EXPECT_EQ(append_marker(other, 5), ErrorCode::NONE);
  EXPECT_EQ(partition->state().log_end, Offset(3));
}

struct RecordedOffsets final : AppendQueue::Requester {
  void on_appended(size_t index, const Partition::Append& append, Duration /*took*/) override {
    of_index[index] = append.result->result.base_offset.value;
  }
  std::map<size_t, int64_t> of_index;
};

struct RecordedReports final : AppendQueue::Requester {
  void on_appended(size_t index, const Partition::Append& append, Duration /*took*/) override {
    all.push_back(std::to_string(index) + (append.result ? " appended" : " rejected"));
  }
  void on_leadership_ended(size_t index) override {
    all.push_back(std::to_string(index) + " ended");
  }
  std::vector<std::string> all;
};

// Leaves the disk work to the test, so that the loop can run in the middle of it.
struct LoopWithoutDiskWork final : ForwardingLoop {
  using ForwardingLoop::ForwardingLoop;
  void post(Task task) override { loop_.post(std::move(task)); }
  void run_disk_work(const void* /*disk*/, Task work) override { disk_work = std::move(work); }
  Task disk_work;
};

TEST_F(BlockedWriteTest, OnlyUnwrittenBatchesOfPartitionsThatHaveMovedAreAbandoned) {
  LoopWithoutDiskWork loop(broker_.loop);
  const auto queue = std::make_shared<AppendQueue>(loop);
  const auto reports = std::make_shared<RecordedReports>();
  for (const int32_t index : {0, 1, 2, 3}) {
    ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true, index), ErrorCode::NONE);
    queue->add(broker_.partition(index), {to_append(batch_of({})), LeaderEpoch(0)}, reports,
               static_cast<size_t>(index));
  }
  broker_.run();
  broker_.disk.set_fault([&](const MemoryDisk::Operation& each) {
    const bool is_second = each.path.contains(kPartition.topic + "-1/");
    if (each.name != "write" || !is_second || std::exchange(has_run_, true)) return false;
    for (const int32_t index : {0, 3})
      broker_.partition(index)->control().step_down(kTwo, LeaderEpoch(1));
    EXPECT_EQ(broker_.become(kOne, 1, {kOne}, false, 2), ErrorCode::NONE);
    broker_.loop.advance(AppendQueue::kCheckInterval);
    EXPECT_EQ(reports->all, (std::vector<std::string>{"0 appended", "3 ended"}));
    return false;
  });
  loop.disk_work();
  broker_.disk.set_fault([](const MemoryDisk::Operation&) { return false; });
  broker_.run();
  EXPECT_EQ(reports->all, (std::vector<std::string>{"0 appended", "3 ended", "1 appended",
                                                    "2 rejected", "3 rejected"}));
}

class AppendQueueTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const int32_t index : {0, 1})
      ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true, index), ErrorCode::NONE);
    ASSERT_NE(broker_.partition(0)->log()->health(), broker_.partition(1)->log()->health());
    loop_.block(broker_.partition(0)->log()->health().get());
  }
  void add(int32_t partition) {
    queue_->add(broker_.partition(partition), {to_append(batch_of({})), LeaderEpoch(0)}, offsets_,
                added_++);
  }

  ReplicasOnMemory broker_{{}, {"/a", "/b"}};
  HoldingLoop loop_{broker_.loop};
  const std::shared_ptr<AppendQueue> queue_ = std::make_shared<AppendQueue>(loop_);
  const std::shared_ptr<RecordedOffsets> offsets_ = std::make_shared<RecordedOffsets>();
  size_t added_ = 0;
};

TEST_F(AppendQueueTest, ABlockedDiskDelaysOnlyItsOwnPartitions) {
  for (const int32_t partition : {0, 1, 0, 1}) add(partition);
  broker_.run();
  EXPECT_EQ(offsets_->of_index, (std::map<size_t, int64_t>{{1, 0}, {3, 1}}));
  loop_.unblock();
  broker_.run();
  EXPECT_EQ(offsets_->of_index, (std::map<size_t, int64_t>{{0, 0}, {1, 0}, {2, 1}, {3, 1}}));
}

TEST_F(AppendQueueTest, BatchesKeepTheirOrderWhenTheLogMovesOffTheBlockedDisk) {
  add(0);
  broker_.run();
  const DirectoryHealthPtr other = broker_.partition(1)->log()->health();
  ASSERT_EQ(broker_.table->move(broker_.partition(0)->name(), other->path(), true),
            ErrorCode::NONE);
  broker_.run();
  ASSERT_EQ(broker_.partition(0)->log()->health(), other);
  add(0);
  broker_.run();
  loop_.unblock();
  broker_.run();
  EXPECT_EQ(offsets_->of_index, (std::map<size_t, int64_t>{{0, 0}, {1, 1}}));
}

TEST_F(AppendQueueTest, ADiskIsBackloggedWhenMuchHasWaitedForLong) {
  add(0);
  broker_.loop.advance(Duration::millis(AppendQueue::kBacklogAge.to_millis() - 1));
  for (size_t i = 0; i < AppendQueue::kBacklogBytes / 2000; ++i) add(0);
  broker_.run();
  EXPECT_FALSE(queue_->is_backlogged(*broker_.partition(0)));
  broker_.loop.advance(Duration::millis(1));
  EXPECT_TRUE(queue_->is_backlogged(*broker_.partition(0)));
  EXPECT_FALSE(queue_->is_backlogged(*broker_.partition(1)));
  EXPECT_EQ(broker_.partition(0)->permit_append(1, {}, true).code(),
            ErrorCode::KAFKA_STORAGE_ERROR);
  loop_.unblock();
  broker_.run();
  EXPECT_FALSE(queue_->is_backlogged(*broker_.partition(0)));
}

}  // namespace
}  // namespace quokka::testing
