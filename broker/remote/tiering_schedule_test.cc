// Random schedules of unclean elections, former leaders that go on, and faults of the store.
#include "broker/remote/testing/tiered_broker.h"
#include "protocol/base/invariants.h"

namespace quokka::testing {
namespace {

class TieringSchedule : private TieredCluster {
 public:
  explicit TieringSchedule(uint64_t seed) : draw_(seed) { c_.follow(0); }

  void run() {
    for (int round = 0; round < 4 && !::testing::Test::HasFailure(); ++round) {
      store.set_fault([this](std::string_view, const std::string&) {
        // Other brokers act between any two requests.
        if (draw_.below(8) == 0) step();
        return draw_.below(15) == 0 ? static_cast<Fault>(draw_.below(4)) : Fault::none;
      });
      for (int i = 0; i < 25; ++i) step();
      heal();
      check();
    }
  }

 private:
  // `history` has the timestamps that identify the records of the replica's log, by offset.
  struct Replica {
    TieredBroker* broker;
    std::map<int64_t, int64_t> history{};
    bool is_busy = false;
  };

  void step() {
    Replica& replica = replicas_[draw_.below(replicas_.size())];
    TieredBroker& broker = *replica.broker;
    const bool leads = broker.facts().role == TierFacts::Role::leader;
    const uint64_t action = draw_.below(20);
    if (action < 6 && leads) {
      for (uint64_t i = draw_.below(9); i > 0; --i) {
        replica.history[broker.on.log_end().value] = ++timestamp_;
        broker.produce(1, {.timestamp = timestamp_});
      }
    } else if (action < 8) {
      catch_up(replica);
    } else if (action < 10 && !replica.history.empty()) {
      broker.lead(++epoch_);
      leader_ = &replica;
    } else if (action == 10 && leads) {
      const Offset start(broker.on.log_end().value / 3);
      deleted_below_ = std::max(deleted_below_, start);
      ASSERT_TRUE(broker.on.partition()->delete_records(start));
    } else if (action == 11) {
      store.apply_delayed();
    } else if (action == 12) {
      broker.configure(&LogConfig::quokka_remote_recall, draw_.below(3) == 0);
    } else if (!std::exchange(replica.is_busy, true)) {
      (void)broker.work();
      replica.is_busy = false;
    }
  }

  void catch_up(Replica& replica) {
    if (&replica == leader_ || leader_->broker->facts().role != TierFacts::Role::leader) return;
    if (replica.broker->facts().leader_epoch.value < epoch_) replica.broker->follow(epoch_);
    replica.broker->replicate(*leader_->broker);
    replica.history = leader_->history;
  }

  void check() {
    (void)leader_->broker->work();
    leader_->broker->settle();
    for (Replica& replica : replicas_) {
      if (&replica != leader_ && draw_.below(2) == 0) continue;
      catch_up(replica);
      std::map<int64_t, int64_t> read;
      for (const auto& [offset, batch] : replica.broker->consume())
        read[offset] = BatchView(bytes_of(batch)).max_timestamp_ms();
      for (const auto& [offset, timestamp] : replica.history) {
        if (offset < deleted_below_.value && !read.contains(offset)) continue;
        ASSERT_EQ(read[offset], timestamp)
            << "offset " << offset << " of replica " << &replica - replicas_.data() << ", "
            << encode_manifest(manifest());
      }
    }
  }

  SeededRandom draw_;
  TieredBroker c_{store, random, tiered_config(5)};
  std::vector<Replica> replicas_{{&a}, {&b}, {&c_}};
  Replica* leader_ = replicas_.data();
  int epoch_ = 0;
  int64_t timestamp_ = BatchSpec().timestamp;
  Offset deleted_below_{0};
};

TEST(TieringSchedules, EveryReplicaServesTheHistoryOfItsLeader) {
  const InvariantChecks invariants;
  for (uint64_t seed = 1; seed <= 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    TieringSchedule(seed).run();
  }
}

}  // namespace
}  // namespace quokka::testing
