// Fast failover in simulated time, which does not depend on the load of the machine.
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "broker/replica/replica_table.h"
#include "integration-tests/simulation/cut_world.h"
#include "integration-tests/simulation/quiet_cluster.h"
#include "integration-tests/simulation/world.h"
#include "protocol/base/log.h"

namespace quokka::simulation::failover_test {
namespace {

struct SimulatedFailoverTest : testing::Test {
  SimulatedFailoverTest() { set_log_level(LogLevel::off); }
  ~SimulatedFailoverTest() override { set_log_level(LogLevel::warn); }
};

enum class Role { leader, follower, controller };
enum class Failure { killed, frozen, unreachable };

// This is longer than every target, and much shorter than the ZooKeeper session timeout.
constexpr Duration kFailureTime = Duration::seconds(5);

void fail(QuietCluster& cluster, int victim, Failure failure) {
  BrokerMachine& machine = cluster.broker(victim);
  if (failure == Failure::killed) return machine.kill();
  if (failure == Failure::frozen) return machine.pause(kFailureTime);
  for (int id = 1; id <= 3; ++id)
    if (id != victim)
      cluster.network().block(cluster.broker(id).host(), machine.host(), Network::Block::drop);
}

// Returns for how long a partition rejects writes. The controller also leads that partition if it
// is the broker that fails.
int64_t outage_ms(uint64_t seed, Role role, Failure failure) {
  QuietCluster cluster(seed, 3);
  const int controller = cluster.observer().controller();
  const int healthy = controller % 3 + 1;
  const int victim = role == Role::controller ? controller : healthy % 3 + 1;
  const int partition = cluster.partition_led_by(role == Role::follower ? healthy : victim);
  EXPECT_GE(partition, 0) << "seed " << seed;
  WriteProbe& probe = cluster.add_probe();
  probe.start(partition, healthy);
  // The seeds fail at different moments between two heartbeats.
  cluster.run_for(Duration::millis(1000 + 50 * static_cast<int64_t>(seed)));

  const MonoTime failed_at = cluster.now();
  fail(cluster, victim, failure);
  cluster.run_for(kFailureTime);
  const Duration outage = probe.longest_pause_since(failed_at);
  EXPECT_EQ(cluster.observer().controller() != controller, role == Role::controller) << seed;

  cluster.network().mend_all();
  cluster.broker(victim).start();
  cluster.finish();
  EXPECT_FALSE(cluster.violation()) << "seed " << seed << ": " << cluster.violation().value_or("");
  return outage.to_millis();
}

void expect_median_outage_below(int64_t target_ms, Role role, Failure failure) {
  std::vector<int64_t> outages;
  for (uint64_t seed = 1; seed <= 5; ++seed) outages.push_back(outage_ms(seed, role, failure));
  const std::string by_seed = testing::PrintToString(outages);
  std::ranges::sort(outages);
  EXPECT_LE(outages[2], target_ms) << by_seed;
  EXPECT_LT(outages.back(), kFailureTime.to_millis() - 500) << by_seed;
}

TEST_F(SimulatedFailoverTest, AKilledLeaderCostsHalfASecond) {
  expect_median_outage_below(500, Role::leader, Failure::killed);
}

TEST_F(SimulatedFailoverTest, AKilledFollowerCostsHalfASecond) {
  expect_median_outage_below(500, Role::follower, Failure::killed);
}

TEST_F(SimulatedFailoverTest, AKilledControllerCostsOneSecond) {
  expect_median_outage_below(1000, Role::controller, Failure::killed);
}

TEST_F(SimulatedFailoverTest, AFrozenLeaderCostsTwoSeconds) {
  expect_median_outage_below(2000, Role::leader, Failure::frozen);
}

TEST_F(SimulatedFailoverTest, AFrozenFollowerCostsTwoSeconds) {
  expect_median_outage_below(2000, Role::follower, Failure::frozen);
}

TEST_F(SimulatedFailoverTest, AFrozenControllerCostsThreeSeconds) {
  expect_median_outage_below(3000, Role::controller, Failure::frozen);
}

TEST_F(SimulatedFailoverTest, AnUnreachableLeaderCostsThreeSeconds) {
  expect_median_outage_below(3000, Role::leader, Failure::unreachable);
}

// The isolated broker reports cuts, and leaves the ISRs of the other leaders.
void expect_nobody_deposed_by_isolated_broker(int brokers, Network::Block how) {
  QuietCluster cluster(1, brokers);
  cluster.run_for(Duration::seconds(1));
  const int controller = cluster.observer().controller();
  // The controller is its successor on the ring.
  const int isolated = (controller + brokers - 2) % brokers + 1;
  const auto before = cluster.observer().states();
  for (int id = 1; id <= brokers; ++id)
    if (id != isolated)
      cluster.network().block(cluster.broker(isolated).host(), cluster.broker(id).host(), how);
  cluster.run_for(kFailureTime);

  EXPECT_EQ(cluster.observer().failover().deposed_controllers(), 0u);
  EXPECT_EQ(cluster.observer().controller(), controller);
  for (const auto& [name, state] : cluster.observer().states()) {
    EXPECT_EQ(state.leader, before.at(name).leader);
    EXPECT_EQ(std::ranges::contains(state.isr, BrokerId(isolated)), state.leader.value == isolated);
  }
  EXPECT_FALSE(cluster.violation()) << cluster.violation().value_or("");
}

TEST_F(SimulatedFailoverTest, ABrokerThatReachesNoOtherDeposesNobody) {
  for (const int brokers : {3, 6})
    for (const Network::Block how : {Network::Block::drop, Network::Block::reject})
      expect_nobody_deposed_by_isolated_broker(brokers, how);
}

TEST_F(SimulatedFailoverTest, OnlyThreeWitnessesSendFrequentHeartbeats) {
  for (const int brokers : {4, 12}) {
    QuietCluster cluster(1, brokers);
    cluster.take_heartbeat_counts();
    cluster.run_for(Duration::seconds(3));
    const std::map<int, int> counts = cluster.take_heartbeat_counts();
    EXPECT_EQ(std::ssize(counts), brokers);
    // Three witnesses send four heartbeats per second each, and the other brokers one.
    for (const auto& [id, count] : counts)
      EXPECT_NEAR(count, 36 + 3 * (brokers - 4), 6) << id << " of " << brokers;
  }
}

TEST_F(SimulatedFailoverTest, PartitionsTakeWritesWhicheverOtherLinksAreCut) {
  CutCounts counts;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    const CutReport report = run_cut_seed(seed);
    EXPECT_FALSE(report.violation)
        << "CUTS=1, seed " << seed << ": " << report.violation.value_or("");
    counts += report.counts;
  }
  EXPECT_GT(counts.promises, 40u);
  EXPECT_GT(counts.longest_outage, Duration::seconds(1));
}

TEST_F(SimulatedFailoverTest, AMajorityThatFailsAtOnceIsReplacedQuickly) {
  for (const Failure failure : {Failure::killed, Failure::frozen}) {
    QuietCluster cluster(1, 7);
    const int controller = cluster.observer().controller();
    const int partition = cluster.partition_led_by(controller);
    std::vector<BrokerId> survivors;
    for (const auto& [name, state] : cluster.observer().states())
      if (name.partition.value == partition) survivors = state.isr;
    std::erase(survivors, BrokerId(controller));
    WriteProbe& probe = cluster.add_probe();
    probe.start(partition, survivors.at(0).value);
    cluster.run_for(Duration::seconds(1));
    const MonoTime failed_at = cluster.now();
    for (int id = 1; id <= 7; ++id)
      if (!std::ranges::contains(survivors, BrokerId(id))) fail(cluster, id, failure);
    cluster.run_for(kFailureTime);
    EXPECT_LE(probe.longest_pause_since(failed_at).to_millis(),
              failure == Failure::killed ? 1000 : 4000);
    EXPECT_FALSE(cluster.violation()) << cluster.violation().value_or("");
  }
}

// The leader reaches neither ZooKeeper nor the controller, and a third broker in one direction.
TEST_F(SimulatedFailoverTest, AReplacedLeaderLearnsItFromAnyPeer) {
  for (const bool is_inbound : {false, true}) {
    QuietCluster cluster(1, 3);
    const int controller = cluster.observer().controller();
    const int peer = controller % 3 + 1, leader = peer % 3 + 1;
    const auto block = [&](int from, int to) {
      cluster.network().block(cluster.broker(from).host(), cluster.broker(to).host(),
                              Network::Block::drop);
    };
    // The probe asks only the old leader for metadata.
    WriteProbe& probe = cluster.add_probe();
    probe.start(cluster.partition_led_by(leader), leader);
    cluster.run_for(Duration::seconds(1));
    const MonoTime failed_at = cluster.now();
    cluster.broker(leader).hold_session(true);
    block(controller, leader);
    block(leader, controller);
    is_inbound ? block(leader, peer) : block(peer, leader);
    cluster.run_for(Duration::seconds(6));
    EXPECT_LE(probe.longest_pause_since(failed_at).to_millis(), 5000) << is_inbound;
    for (const PartitionPtr& each : cluster.broker(leader).node()->replicas()->all())
      EXPECT_FALSE(each->state().is_leader) << is_inbound;
  }
}

// The requests of a new controller wait until ZooKeeper has confirmed its epoch.
TEST_F(SimulatedFailoverTest, ALeaderStepsDownWhileItsControlRequestsWaitForZookeeper) {
  QuietCluster cluster(1, 5);
  const int controller = cluster.observer().controller();
  BrokerMachine& leader = cluster.broker(controller % 5 + 1);
  cluster.run_for(Duration::seconds(1));
  leader.hold_session(true);
  cluster.broker(controller).kill();
  cluster.run_for(kFailureTime);
  EXPECT_EQ(cluster.partition_led_by(leader.id()), -1);
  for (const PartitionPtr& each : leader.node()->replicas()->all())
    EXPECT_FALSE(each->state().is_leader);
}

// The two directions of a cut end separately, so a follower that is still cut off can take over.
// After ten seconds it has left the ISR, and acks=1 goes on without it.
TEST_F(SimulatedFailoverTest, TheEndOfALongCutLosesNoAcksOneRecord) {
  for (const int seconds : {1, 20}) {
    QuietCluster cluster(1, 3);
    const auto host = [&](int id) { return cluster.broker(id).host(); };
    cluster.run_for(Duration::seconds(1));
    for (const int from : {1, 2, 3})
      for (const int to : {1, 2, 3})
        if (from != to) cluster.network().block(host(from), host(to), Network::Block::drop);
    cluster.run_for(Duration::seconds(3));
    const auto [name, before] = *cluster.observer().states().begin();
    const MonoTime began = cluster.now();
    WriteProbe& probe = cluster.add_probe();
    probe.set_acks(1);
    probe.start(name.partition.value, before.leader.value, Duration::millis(500));
    cluster.run_for(Duration::seconds(seconds));
    EXPECT_LT(probe.longest_pause_since(began), Duration::seconds(12));
    for (const int to : {1, 2, 3}) cluster.network().unblock(host(before.leader.value), host(to));
    cluster.run_for(Duration::seconds(8));
    EXPECT_EQ(cluster.observer().states().at(name).leader == before.leader, seconds == 20);
    cluster.network().mend_all();
    cluster.finish();
    EXPECT_FALSE(cluster.violation()) << cluster.violation().value_or("");
  }
}

// The two isolated brokers still exchange heartbeats, so AckHold notices nothing.
TEST_F(SimulatedFailoverTest, AnIsolatedRackAcknowledgesNoRecordThatItLoses) {
  QuietCluster cluster(1, 4);
  cluster.run_for(Duration::seconds(1));
  const auto [name, state] = *cluster.observer().states().begin();
  std::vector<BrokerId> followers = state.isr;
  std::erase(followers, state.leader);
  for (int id = 1; id <= 4; ++id) {
    if (std::ranges::contains(followers, BrokerId(id))) continue;
    cluster.broker(id).hold_session(true);
    for (const BrokerId follower : followers) {
      const std::string inside = cluster.broker(id).host(),
                        outside = cluster.broker(follower.value).host();
      cluster.network().block(inside, outside, Network::Block::drop);
      cluster.network().block(outside, inside, Network::Block::drop);
    }
  }
  cluster.run_for(Duration::seconds(4));
  WriteProbe& probe = cluster.add_probe();
  probe.set_acks(1);
  probe.start(name.partition.value, state.leader.value, Duration::millis(500));
  cluster.run_for(Duration::seconds(25));
  EXPECT_NE(cluster.observer().states().at(name).leader, state.leader);
  cluster.network().mend_all();
  for (int id = 1; id <= 4; ++id) cluster.broker(id).hold_session(false);
  cluster.run_for(Duration::seconds(10));
  EXPECT_LT(probe.longest_pause_since(cluster.now() - Duration::seconds(2)), Duration::seconds(1));
  cluster.finish();
  EXPECT_FALSE(cluster.violation()) << cluster.violation().value_or("");
}

TEST_F(SimulatedFailoverTest, TheLastButOneBrokerFailsOverToo) {
  for (const Failure failure : {Failure::killed, Failure::frozen}) {
    QuietCluster cluster(1, 3, 1);
    cluster.broker(3).kill();
    cluster.run_for(Duration::seconds(25));
    const int victim = cluster.observer().controller();
    WriteProbe& probe = cluster.add_probe();
    probe.start(cluster.partition_led_by(victim), 3 - victim);
    const MonoTime failed_at = cluster.now();
    fail(cluster, victim, failure);
    cluster.run_for(kFailureTime);
    EXPECT_LE(probe.longest_pause_since(failed_at).to_millis(), 3500);
    EXPECT_FALSE(cluster.violation()) << cluster.violation().value_or("");
  }
}

TEST_F(SimulatedFailoverTest, BrokersThatLoseOnlyZookeeperKeepTheirWork) {
  for (const int count : {1, 3}) {
    QuietCluster cluster(1, 3);
    WriteProbe& probe = cluster.add_probe();
    probe.start(cluster.partition_led_by(1), 1);
    const MonoTime failed_at = cluster.now();
    for (int id = 1; id <= count; ++id)
      cluster.broker(id).disconnect_session(FakeSession::UnderWay::lost);
    cluster.run_for(kFailureTime);
    for (int id = 1; id <= count; ++id) cluster.broker(id).reconnect_session();
    cluster.run_for(Duration::seconds(2));
    EXPECT_LE(probe.longest_pause_since(failed_at).to_millis(), 500);
    EXPECT_EQ(cluster.observer().failover().reports(), 0u);
  }
}

TEST_F(SimulatedFailoverTest, FalseSuspicionsAreHarmlessAndEnd) {
  uint64_t reports = 0;
  for (const Fault fault : {Fault::false_suspicion, Fault::connection_cut}) {
    for (const uint64_t seed : {1u, 4u}) {
      const RunReport report = run_seed({seed, Duration::seconds(20), false, fault});
      EXPECT_FALSE(report.violation) << "SEEDS=" << seed << "-" << seed << " ONLY=" << name(fault)
                                     << " DISTURBED=20: " << report.violation.value_or("");
      reports += report.failure_reports;
    }
  }
  EXPECT_GT(reports, 10u);
}

// These seeds have only graceful stops, preferred elections, reassignments and balancer commands.
TEST_F(SimulatedFailoverTest, W4PlannedLeaderChangesLoseNoAcksOneRecord) {
  int64_t leader_epochs = 0;
  for (const uint64_t seed : {20u, 68u, 116u, 164u}) {
    ASSERT_TRUE(has_only_planned_changes(seed));
    const RunReport report = run_seed({seed, Duration::seconds(20), false, std::nullopt});
    EXPECT_FALSE(report.violation) << seed << ": " << report.violation.value_or("");
    EXPECT_GT(report.acknowledged_unpromised, 500u) << seed;
    EXPECT_EQ(report.lost_unpromised, 0u) << seed;
    leader_epochs += report.leader_epochs;
  }
  EXPECT_GT(leader_epochs, 20);
}

}  // namespace
}  // namespace quokka::simulation::failover_test
