// The planner's time and memory for 300 brokers with 200,000 partitions. The memory is the peak of
// the process and includes the input.
#include <benchmark/benchmark.h>
#include <malloc.h>

#include <fstream>
#include <string>

#include "coord/balance/planner/testing/model_cluster.h"

namespace quokka::planning {
namespace {

constexpr int kBrokers = 300, kPartitions = 200'000;

struct Scenario {
  int topics = 1000;
  int factor = 3;
  int wanted_factor = 0;
  int racks = 0;
  int new_brokers = 0;
  int decommissioned = 0;
  double skew = 1.5;
};

double peak_megabytes() {
  std::ifstream status("/proc/self/status");
  for (std::string word; status >> word;)
    if (word == "VmHWM:" && status >> word) return std::stod(word) * 1024 / 1e6;
  return 0;
}

void plan(benchmark::State& state, Scenario scenario) {
  malloc_trim(0);
  std::ofstream("/proc/self/clear_refs") << "5";  // resets the peak
  std::mt19937 random(1);
  ModelCluster cluster(kBrokers, scenario.racks);
  cluster.partitions.reserve(kPartitions);
  for (int topic = 0; topic < scenario.topics; ++topic) {
    cluster.add_spread_topic(kPartitions / scenario.topics, scenario.factor,
                             kBrokers - scenario.new_brokers, 100 * kMiB, scenario.skew, random);
    cluster.topics.back().wanted_replication_factor = scenario.wanted_factor;
  }
  for (PartitionLoad& partition : cluster.partitions) {
    partition.bytes_in = partition.bytes / static_cast<int64_t>(2000 + random() % 20000);
    partition.bytes_out = partition.bytes_in * static_cast<int64_t>(random() % 4);
  }
  for (BrokerLoad& broker : cluster.brokers) {
    broker.is_decommissioned = broker.id.value < scenario.decommissioned;
    broker.dirs.push_back({"/data", 100'000'000 * kMiB, 60'000'000 * kMiB});
  }
  for ([[maybe_unused]] auto iteration : state) {
    const BalancePlan planned =
        plan_moves(cluster, {.repair_racks = true, .relieve_disks = true, .even_out = true});
    state.counters["moves"] = static_cast<double>(planned.moves.size());
    state.counters["peak_MB"] = peak_megabytes();
    state.PauseTiming();
    cluster.apply(planned);
    state.counters["next_moves"] =
        static_cast<double>(plan_moves(cluster, {.even_out = true}).moves.size());
    state.ResumeTiming();
  }
}

#define SCENARIO(name, ...) \
  BENCHMARK_CAPTURE(plan, name, Scenario{__VA_ARGS__})->Unit(benchmark::kMillisecond)->Iterations(1)

SCENARIO(balanced, .skew = 0);
SCENARIO(very_skewed, .skew = 2.5);
SCENARIO(100_new, .new_brokers = 100);
SCENARIO(100_new_1_topic, .topics = 1, .new_brokers = 100);
SCENARIO(100_new_50000_topics_3_racks, .topics = 50'000, .racks = 3, .new_brokers = 100);
SCENARIO(100_new_2_racks, .racks = 2, .new_brokers = 100);
SCENARIO(30_decommissioned_5_racks, .racks = 5, .decommissioned = 30);
SCENARIO(factor_1_to_3_3_racks, .factor = 1, .wanted_factor = 3, .racks = 3);

}  // namespace
}  // namespace quokka::planning
