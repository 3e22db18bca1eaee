#include "broker/queues/delivery/core/delivery_core.h"

#include <gtest/gtest.h>

#include <random>

#include "broker/queues/state/state_batches.h"
#include "protocol/base/invariants.h"

namespace quokka {
namespace {

using Type = AcknowledgeType;

// The log has batches of ten records.
class DeliveryCoreTest : public ::testing::Test {
 protected:
  const InvariantChecks invariants_;

  // Returns the ranges as "first-last/delivery count".
  std::string fetch(const std::string& member, int64_t records, bool is_exact = false) {
    const std::optional<Offset> from = core_.next_offset();
    if (!from) return "full";
    std::vector<OfferedBatch> batches;
    for (int64_t first = from->value / 10 * 10; first < log_end_; first += 10)
      batches.push_back({Offset(first), Offset(first + 9)});
    return take(member, *from, batches, {records, is_exact});
  }
  std::string take(const std::string& member, Offset from, const std::vector<OfferedBatch>& batches,
                   AcquireLimit limit) {
    taken_ = core_.reserve(from, batches, limit);
    core_.lock(taken_, member, now_, now_ + Duration::seconds(30));
    std::string text;
    for (const AcquiredRange& range : taken_) {
      text += (text.empty() ? "" : " ") + std::to_string(range.first.value) + "-" +
              std::to_string(range.last.value) + "/" + std::to_string(range.delivery_count);
    }
    return text;
  }
  ErrorCode acknowledge(const std::string& member, int64_t first, int64_t last, Type type) {
    const Acknowledgement one{Offset(first), Offset(last), type};
    return core_.acknowledge(member, {&one, 1}, now_ + Duration::seconds(30)).code();
  }
  void pass(int64_t seconds) {
    now_ = now_ + Duration::seconds(seconds);
    if (core_.wake_at() && *core_.wake_at() <= now_) core_.expire_locks(now_);
  }
  void store() { merge_change(stored_, core_.take_change()); }
  void reload() { core_ = DeliveryCore(stored_, rules_); }

  DeliveryRules rules_{5, 100, true, false};
  ShareState stored_{0, LeaderEpoch(0), Offset(0), 0, {}};
  DeliveryCore core_{stored_, rules_};
  int64_t log_end_ = 1000;
  MonoTime now_;
  std::vector<AcquiredRange> taken_;
};

TEST_F(DeliveryCoreTest, MembersGetDifferentRecordsInWholeBatchesOrExactly) {
  EXPECT_EQ(fetch("a", 15), "0-19/1");
  EXPECT_EQ(fetch("b", 3, true), "20-22/1");
  EXPECT_EQ(fetch("c", 1), "23-29/1");
}

TEST_F(DeliveryCoreTest, TheOldestUnfinishedRecordBoundsTheWindow) {
  EXPECT_EQ(fetch("a", 500), "0-99/1");
  EXPECT_EQ(acknowledge("a", 1, 99, Type::accept), ErrorCode::NONE);
  EXPECT_EQ(fetch("b", 500), "full");
  EXPECT_EQ(acknowledge("a", 0, 0, Type::release), ErrorCode::NONE);
  EXPECT_EQ(fetch("b", 500), "0-0/2");
  EXPECT_EQ(acknowledge("b", 0, 0, Type::reject), ErrorCode::NONE);
  EXPECT_EQ(core_.start_offset(), Offset(100));
  EXPECT_EQ(take("b", Offset(100), {{Offset(100), Offset(9999)}}, {500, false}), "100-299/1");
}

TEST_F(DeliveryCoreTest, OnlyTheHolderCanAcknowledgeAndAFailureChangesNothing) {
  fetch("a", 10);
  fetch("b", 10);
  EXPECT_EQ(acknowledge("a", 5, 14, Type::accept), ErrorCode::INVALID_RECORD_STATE);
  EXPECT_EQ(acknowledge("b", 15, 20, Type::accept), ErrorCode::INVALID_REQUEST);
  const Acknowledgement twice[] = {{Offset(0), Offset(3)}, {Offset(3), Offset(4)}};
  EXPECT_EQ(core_.acknowledge("a", twice, now_).code(), ErrorCode::INVALID_RECORD_STATE);
  EXPECT_FALSE(core_.has_change());
}

TEST_F(DeliveryCoreTest, ALockExpiresUnlessItIsRenewed) {
  fetch("a", 10);
  pass(20);
  EXPECT_EQ(acknowledge("a", 0, 4, Type::renew), ErrorCode::NONE);
  pass(20);
  EXPECT_EQ(acknowledge("a", 5, 9, Type::accept), ErrorCode::INVALID_RECORD_STATE);
  EXPECT_EQ(fetch("b", 5), "5-9/2");
  pass(10);
  EXPECT_EQ(fetch("b", 5), "0-4/2");
  EXPECT_EQ(acknowledge("b", 0, 9, Type::accept), ErrorCode::NONE);
  EXPECT_EQ(acknowledge("a", 0, 4, Type::renew), ErrorCode::INVALID_RECORD_STATE);
}

TEST_F(DeliveryCoreTest, ARecordThatCrashesConsumersIsIsolatedAndGivenUpAlone) {
  log_end_ = 10;
  std::string deliveries;
  while (core_.start_offset() < Offset(10)) {
    deliveries += fetch("a", 500) + ", ";
    if (taken_[0].first == Offset(0))
      core_.release_all("a");
    else
      ASSERT_EQ(acknowledge("a", taken_[0].first.value, taken_.back().last.value, Type::accept),
                ErrorCode::NONE);
  }
  EXPECT_EQ(deliveries, "0-9/1, 0-9/2, 0-9/3, 0-4/4, 0-0/5, 1-1/5, 2-2/5, 3-3/5, 4-4/5, 5-9/4, ");
  EXPECT_EQ(core_.counts().exhausted, 1);
  EXPECT_EQ(core_.counts().accepted, 9);
}

TEST_F(DeliveryCoreTest, OffsetsWithoutADeliverableRecordAreArchived) {
  const std::vector<OfferedBatch> batches = {{Offset(5000), Offset(5001)},
                                             {Offset(5002), Offset(5009), false},
                                             {Offset(5020), Offset(5021)}};
  EXPECT_EQ(take("a", Offset(0), batches, {500, false}), "5000-5001/1 5020-5021/1");
  EXPECT_EQ(acknowledge("a", 5000, 5001, Type::accept), ErrorCode::NONE);
  EXPECT_EQ(core_.start_offset(), Offset(5020));
}

TEST_F(DeliveryCoreTest, RetentionGivesUpAvailableRecordsButNotLockedOnes) {
  fetch("a", 10);
  core_.on_log_start(Offset(50));
  EXPECT_EQ(fetch("b", 10), "50-59/1");
  EXPECT_EQ(acknowledge("a", 0, 9, Type::accept), ErrorCode::NONE);
  EXPECT_EQ(core_.start_offset(), Offset(50));
}

TEST_F(DeliveryCoreTest, AnUnsentReservationIsNoDelivery) {
  const OfferedBatch batch{Offset(0), Offset(9)};
  core_.unreserve(core_.reserve(Offset(0), {&batch, 1}, {10, false}));
  EXPECT_EQ(fetch("a", 10), "0-9/1");
}

TEST_F(DeliveryCoreTest, ANewLeaderDeliversTheGapsOfTheStoredState) {
  fetch("a", 30);
  acknowledge("a", 10, 19, Type::accept);
  acknowledge("a", 20, 24, Type::release);
  store();
  reload();
  EXPECT_EQ(fetch("b", 20), "0-9/1 20-24/2 25-29/1");
}

TEST_F(DeliveryCoreTest, ADeadLetterHoldsTheStartOffsetAcrossLeaders) {
  rules_.keeps_dead_letters = true;
  reload();
  fetch("a", 10);
  acknowledge("a", 0, 1, Type::reject);
  acknowledge("a", 2, 9, Type::accept);
  EXPECT_EQ(core_.dead_letters().at(0).cause, DeadLetters::Cause::rejected);
  store();
  reload();
  EXPECT_EQ(core_.start_offset(), Offset(0));
  EXPECT_EQ(core_.next_offset(), Offset(10));
  core_.archive(core_.dead_letters());
  EXPECT_EQ(core_.start_offset(), Offset(10));
  EXPECT_EQ(core_.counts().dead_letters, 2);
}

// The model knows each record's holder, and whether its end is stored.
TEST_F(DeliveryCoreTest, RandomSchedulesDeliverEachRecordUntilItEndsAndNeverAfterwards) {
  struct Record {
    std::string holder;
    bool has_ended = false, is_stored = false;
  };
  rules_.delivery_count_limit = 1000;
  log_end_ = 300;
  for (uint32_t seed = 1; seed <= 30; ++seed) {
    std::mt19937 random(seed);
    stored_ = {0, LeaderEpoch(0), Offset(0), 0, {}};
    reload();
    std::vector<Record> records(300);
    for (int step = 0; stored_.start_offset < Offset(log_end_); ++step) {
      ASSERT_LT(step, 20000) << "seed " << seed;
      const std::string member(1, static_cast<char>('a' + random() % 3));
      const auto action = random() % 100;
      if (action < 35) {
        if (fetch(member, static_cast<int64_t>(1 + random() % 25), random() % 2 == 0) == "full")
          continue;
        for (const AcquiredRange& range : taken_) {
          for (int64_t offset = range.first.value; offset <= range.last.value; ++offset) {
            Record& record = records.at(static_cast<size_t>(offset));
            ASSERT_TRUE(record.holder.empty() && !record.has_ended) << "seed " << seed;
            record.holder = member;
          }
        }
      } else if (action < 75) {
        for (size_t offset = 0; offset < records.size(); ++offset) {
          if (records[offset].holder != member || random() % 3 == 0) continue;
          const auto type = static_cast<Type>(random() % 5);
          const auto at = static_cast<int64_t>(offset);
          ASSERT_EQ(acknowledge(member, at, at, type), ErrorCode::NONE) << "seed " << seed;
          if (type != Type::renew) records[offset] = {"", type != Type::release};
        }
      } else if (action < 90) {
        store();
        for (Record& record : records) record.is_stored = record.has_ended;
      } else if (action < 94) {
        (void)core_.take_change();
        core_.repeat_changes();
      } else {
        action < 97 ? pass(30) : reload();
        for (Record& record : records)
          record = {"", action < 97 ? record.has_ended : record.is_stored, record.is_stored};
      }
    }
    for (const Record& record : records) ASSERT_TRUE(record.is_stored) << "seed " << seed;
  }
}

}  // namespace
}  // namespace quokka
