#include "integration-tests/simulation/quiet_cluster.h"

#include <algorithm>
#include <utility>

namespace quokka::simulation {

QuietCluster::QuietCluster(uint64_t seed, int brokers, size_t min_insync_replicas) : agenda_(seed) {
  agenda_.has_long_delays = false;
  shape_.brokers = shape_.partitions = brokers;
  shape_.min_insync_replicas = min_insync_replicas;
  for (int id = 1; id <= brokers; ++id) {
    const auto count = [this, id](const Call& call, const Response&) {
      if (call.api_key() == static_cast<int16_t>(ApiKey::PEER_HEARTBEAT)) ++heartbeats_[id];
    };
    BrokerMachine::Surroundings around{agenda_,
                                       network_,
                                       zookeeper_,
                                       [](const std::string&) {},
                                       [](int, bool) { return false; },
                                       [](int) {},
                                       count};
    Properties properties{{"broker.id", std::to_string(id)},
                          {"zookeeper.connect", "zookeeper:2181"},
                          {"log.dirs", "/data"},
                          {"log.segment.bytes", "20000"},
                          {"quokka.log.dir.reserve.bytes", "40000"}};
    brokers_.push_back(
        std::make_unique<BrokerMachine>(std::move(around), id, std::move(properties)));
    brokers_.back()->start();
  }
  const auto is_up = [](const auto& each) { return each->state() == BrokerMachine::State::up; };
  if (!run_until(Duration::seconds(60), [&] { return std::ranges::all_of(brokers_, is_up); }))
    history_.violated("liveness: a healthy cluster does not start");
  // The brokers learn of each other, so that each of them gets a leadership.
  run_for(Duration::seconds(1));
  topic_maker_.start({{"min.insync.replicas", std::to_string(min_insync_replicas)}}, [] {});
  await_rest();
}

QuietCluster::~QuietCluster() {
  for (const auto& each : brokers_) each->kill();
}

bool QuietCluster::run_until(Duration limit, const std::function<bool()>& condition) {
  const MonoTime end = now() + limit;
  while (!condition()) {
    if (now() >= end || history_.violation() || !agenda_.run_next()) return false;
    observer_.look();
  }
  return true;
}

void QuietCluster::run_for(Duration span) {
  run_until(span, [] { return false; });
}

void QuietCluster::await_rest() {
  const auto unrest = [this] { return observer_.unrest(static_cast<size_t>(shape_.partitions)); };
  if (!run_until(Duration::seconds(60), [&] { return unrest().empty(); }))
    history_.violated("liveness: " + unrest());
}

void QuietCluster::finish() {
  for (WriteProbe& each : probes_) each.finish();
  run_for(Duration::seconds(1));
  await_rest();
  history_.check_promises();
}

int QuietCluster::partition_led_by(int id) const {
  for (const auto& [name, state] : observer_.states())
    if (state.leader.value == id) return name.partition.value;
  return -1;
}

std::map<int, int> QuietCluster::take_heartbeat_counts() { return std::exchange(heartbeats_, {}); }

}  // namespace quokka::simulation
