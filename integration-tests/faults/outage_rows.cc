#include "integration-tests/faults/outage_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <stdexcept>

#include "broker/journal/coordinator_partition.h"
#include "integration-tests/faults/network.h"
#include "integration-tests/faults/reassignment.h"
#include "integration-tests/faults/write_probe.h"
#include "protocol/client/host_port.h"

namespace quokka {
namespace {

enum class Damage { kill, freeze, power_off, cut, cut_outgoing, cut_zookeeper };

struct OutageRow {
  const char* name;
  const char* fault;
  Damage damage;
  std::vector<int> victims;
  std::vector<int> peers;  // the other side of a cut
  int probe_gap_ms_max;
  Load load = Load::W7;
};

// The racks are {1, 2}, {3, 4} and {5}. Broker 1 is the controller. The first victim coordinates
// both groups and a transactional producer.
const std::vector<OutageRow> kOutageRows = {
    {"F51", "a broker is killed", Damage::kill, {3}, {}, 500},
    {"F52", "a broker freezes", Damage::freeze, {3}, {}, 2600},
    {"F53", "a broker is powered off", Damage::power_off, {3}, {}, 2600},
    {"F54", "the controller's rack is killed", Damage::kill, {1, 2}, {}, 1000},
    {"F55", "the controller's rack is powered off", Damage::power_off, {1, 2}, {}, 4000},
    {"F56", "the link between two brokers is down", Damage::cut, {3}, {2}, 8000},
    {"F57", "a broker cannot connect to others", Damage::cut_outgoing, {3}, {1, 2, 4, 5}, 8000},
    {"F58", "two racks are cut from each other", Damage::cut, {3, 4}, {1, 2}, 10'000},
    {"F59", "a broker is cut from the controller", Damage::cut, {3}, {1}, 10'000},
    {"F60", "a leader loses only ZooKeeper", Damage::cut_zookeeper, {3}, {}, 300},
    {"F60", "a leader loses only ZooKeeper", Damage::cut_zookeeper, {3}, {}, 300, Load::W2},
};

// Every placement with one replica in each rack, with each replica as the leader.
constexpr size_t kProbePartitions = 12;
constexpr const char* kProbeAssignment = R"({"version":1,"partitions":{
    "0":[1,3,5], "1":[3,5,1], "2":[5,1,3], "3":[1,5,4], "4":[4,1,5], "5":[5,4,1],
    "6":[2,5,3], "7":[3,2,5], "8":[5,3,2], "9":[2,4,5], "10":[4,5,2], "11":[5,2,4]}})";

// The targets apply to the median of the runs, but no single run may exceed this gap.
constexpr int kPromisedGapMsMax = 10'000;
constexpr int kClientDelayMsMax = 2000;
// A fault outlasts the ZooKeeper session, and then goes on until all clients have resumed.
constexpr int kFaultMsMin = 25'000, kFaultMsMax = 50'000;

// librdkafka's defaults, which the loads of other rows shorten. A transactional producer needs a
// socket timeout below its transaction timeout.
const ClientKeys kDefaultClientTimeouts = {
    {"socket.timeout.ms", "59900"},     {"transaction.timeout.ms", "60000"},
    {"session.timeout.ms", "45000"},    {"heartbeat.interval.ms", "3000"},
    {"max.poll.interval.ms", "300000"}, {"topic.metadata.refresh.fast.interval.ms", "250"},
    {"reconnect.backoff.ms", "100"},    {"reconnect.backoff.max.ms", "10000"},
    {"retry.backoff.ms", "100"}};
// From docs/guides/failover.md.
const ClientKeys kAdvisedClientTimeouts = {{"socket.timeout.ms", "2000"},
                                           {"request.timeout.ms", "1500"},
                                           {"socket.connection.setup.timeout.ms", "2000"},
                                           {"enable.sparse.connections", "false"},
                                           {"coordinator.query.interval.ms", "1000"}};

// Finds the longest time in which a client made no progress on one of its partitions.
struct GapMeter {
  std::string client;
  std::function<std::vector<int64_t>()> progress;
  std::vector<int64_t> positions = progress();
  std::vector<int64_t> advanced_ns = std::vector<int64_t>(positions.size(), monotonic_ns());
  int64_t gap_ms = 0;

  void sample() {
    const std::vector<int64_t> previous = std::exchange(positions, progress());
    const int64_t now_ns = monotonic_ns();
    for (size_t i = 0; i < positions.size(); ++i) {
      gap_ms = std::max(gap_ms, (now_ns - advanced_ns[i]) / 1'000'000);
      if (positions[i] != previous[i]) advanced_ns[i] = now_ns;
    }
  }
};

// Samples for `ms_min`, and then until every partition of every client has advanced once more.
// Returns false if that has not happened after `ms_max`.
bool sample_gaps(std::vector<GapMeter>& meters, int ms_min, int ms_max) {
  const int64_t end_ns = monotonic_ns() + int64_t{ms_min} * 1'000'000;
  return eventually(ms_max, [&] {
    for (GapMeter& meter : meters) meter.sample();
    return std::ranges::all_of(meters, [&](const GapMeter& meter) {
      return std::ranges::min(meter.advanced_ns) > end_ns;
    });
  });
}

class OutageFault final : public Fault {
 public:
  explicit OutageFault(OutageRow row) : row_(std::move(row)) {}

  std::string missing() override { return Network::missing(); }

  void prepare(SceneOptions& options) override {
    network_.emplace();
    ClusterOptions& cluster = options.cluster;
    cluster.brokers = 5;
    cluster.place = [this](const std::string& machine) { return network_->place(machine); };
    cluster.keys_of = [](int id, int) {
      return BrokerKeys{{"broker.rack", fmt::format("rack-{}", (id + 1) / 2)}};
    };
    cluster.session_timeout_ms = 18'000;
    cluster.keys.erase("replica.lag.time.max.ms");
    cluster.keys["group.initial.rebalance.delay.ms"] = "3000";
    cluster.keys["min.insync.replicas"] = "2";
    if (!has_fast_failover()) cluster.keys["quokka.failover.silence.ms"] = "-1";
    // With several producers, the first to resume would hide the gaps of the others.
    options.producers = 1;
    options.records_per_s = 200;
    if (is_silent()) options.client_keys = kAdvisedClientTimeouts;
    options.client_keys.insert(kDefaultClientTimeouts.begin(), kDefaultClientTimeouts.end());
  }

  void run(Scene& scene) override {
    assign_roles(scene);
    scene.znodes().write("/brokers/topics/probe", kProbeAssignment);
    const WriteProbe probe(scene.cluster(), "probe", kProbePartitions);
    std::vector<GapMeter> meters = make_meters(scene, probe);
    if (!sample_gaps(meters, 3000 + scene.below(500), Scene::heal_timeout_ms))
      throw std::runtime_error("a client makes no progress before the fault");

    meters = make_meters(scene, probe);
    inflict(scene.cluster());
    const bool have_resumed = sample_gaps(meters, kFaultMsMin, kFaultMsMax);
    if (has_fast_failover())
      scene.require(have_resumed, "a client does not resume while the fault lasts");
    report(scene, probe, meters);

    network_->heal();
    for (int victim : row_.victims) {
      if (row_.damage == Damage::freeze) scene.cluster().broker(victim).resume();
    }
    scene.cluster().start_all_brokers();
  }

 private:
  static bool has_fast_failover() {
    const char* value = std::getenv("QUOKKA_FAST_FAILOVER");
    return value == nullptr || std::string_view(value) != "0";
  }
  static std::string machine_of(int broker) { return fmt::format("broker-{}", broker); }

  // The clients of a silent broker can only wait for their own timeouts.
  bool is_silent() const {
    return row_.damage == Damage::freeze || row_.damage == Damage::power_off;
  }

  void assign_roles(Scene& scene) const {
    scene.move_controller(1);
    const int victim = row_.victims.front(), in_other_rack = victim <= 2 ? 3 : 1;
    const int follower = row_.peers.empty() ? in_other_rack : row_.peers.front();
    const auto lead = [&](const std::string& topic, PartitionIndex partition) {
      if (!move_leader(scene.znodes(), scene.cluster().bootstrap(), {topic, partition},
                       {victim, follower, 5}, Scene::heal_timeout_ms))
        throw std::runtime_error(fmt::format("broker {} does not lead {}", victim, topic));
    };
    lead(scene.topic(), PartitionIndex(0));
    if (row_.load != Load::W7) return;
    for (const std::string& group : {Readers::group, Copiers::group})
      lead("__consumer_offsets", coordinator_partition(group, coordinator_partitions));
    lead("__transaction_state",
         coordinator_partition(Copiers::transactional_id(0), coordinator_partitions));
  }

  // The probe's meter is the first.
  std::vector<GapMeter> make_meters(Scene& scene, const WriteProbe& probe) const {
    std::vector<GapMeter> meters = {
        {"probe", [&] { return probe.acknowledged(); }},
        {"producer", [&] { return scene.workload().acknowledgements().last_ns(); }}};
    if (row_.load != Load::W7) return meters;
    meters.push_back({"group", [&] { return scene.readers().offsets(); }});
    meters.push_back({"transactions", [&] { return scene.copiers().offsets(); }});
    return meters;
  }

  void inflict(LocalCluster& cluster) {
    // Changing the network takes time, and the machines of a rack must fall silent together.
    if (is_silent())
      for (int victim : row_.victims) cluster.broker(victim).pause();
    for (int victim : row_.victims) {
      const std::string machine = machine_of(victim);
      switch (row_.damage) {
        case Damage::freeze:
          break;
        case Damage::power_off:
          network_->isolate(machine);
          [[fallthrough]];
        case Damage::kill:
          cluster.kill_broker(victim);
          break;
        case Damage::cut:
          for (int peer : row_.peers) network_->cut(machine, machine_of(peer));
          break;
        case Damage::cut_outgoing:
          for (int peer : row_.peers)
            network_->cut_port(machine, machine_of(peer),
                               parse_servers(cluster.address(peer))->front().port);
          break;
        case Damage::cut_zookeeper:
          network_->cut(machine, "zookeeper-1");
      }
    }
  }

  void report(Scene& scene, const WriteProbe& probe, const std::vector<GapMeter>& meters) const {
    const auto target = [](int ms) { return has_fast_failover() ? ms : 0; };
    const int64_t probe_ms = meters.front().gap_ms;
    int64_t slowest_ms = probe_ms;
    scene.measure({"probe", probe_ms, target(row_.probe_gap_ms_max)});
    for (const GapMeter& meter : std::span(meters).subspan(1)) {
      scene.measure({meter.client, meter.gap_ms});
      slowest_ms = std::max(slowest_ms, meter.gap_ms);
    }
    if (!is_silent())
      scene.measure({"clients after probe", slowest_ms - probe_ms, target(kClientDelayMsMax)});
    scene.measure({"stale leader", probe.stale_leader_ms(), target(kClientDelayMsMax)});
    if (has_fast_failover())
      scene.require(probe_ms <= kPromisedGapMsMax,
                    fmt::format("a partition took no writes for {} ms", probe_ms));
    if (const int64_t dropped = network_->dropped(); dropped > 0 || probe.leader_changes() > 0)
      scene.took_effect(fmt::format("dropped packets: {}; most leader changes of a partition: {}",
                                    dropped, probe.leader_changes()));
  }

  const OutageRow row_;
  std::optional<Network> network_;
};

}  // namespace

std::vector<FaultRow> with_outage_rows(std::vector<FaultRow> rows) {
  for (const OutageRow& row : kOutageRows)
    rows.push_back({row.name, fmt::format("three racks: {}", row.fault), row.load,
                    fault_of<OutageFault>(row),
                    row.load == Load::W2 ? acks_one_losses : std::set<Anomaly>()});
  return rows;
}

}  // namespace quokka
