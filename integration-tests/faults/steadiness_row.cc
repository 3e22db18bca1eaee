#include "integration-tests/faults/steadiness_row.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <stdexcept>

#include "integration-tests/faults/preload_path.h"
#include "integration-tests/faults/reassignment.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr const char* kSlowSyncs = "slow_syncs";
constexpr const char* kSaturatedTopic = "saturated";
constexpr int32_t kSaturatedPartitions = 12;
constexpr const char* kSuspectsMetric =
    R"(kafka_server_Failover_Value{name="SuspectedBrokerCount"})";

int64_t steady_seconds() {
  const char* const given = std::getenv("QUOKKA_STEADY_SECONDS");
  if (given == nullptr) return 60;
  const std::optional<int64_t> seconds = number_in(given);
  if (!seconds || *seconds < 1 || *seconds > 80'000)
    throw std::runtime_error(fmt::format("STEADY_SECONDS={}: it must be from 1 to 80000", given));
  return *seconds;
}

std::string slow_syncs_flag(Scene& scene, int broker) {
  return fmt::format("{}/slow-{}", scene.cluster().directory(), broker);
}

// Single records take the most CPU time for their size, so the load does not fill the disk.
void start_saturating_load(Scene& scene, Child& load) {
  const std::string bootstrap = scene.cluster().bootstrap();
  KafkaAdmin(bootstrap).create_topic_and_wait(kSaturatedTopic, kSaturatedPartitions, 3,
                                              {{"segment.bytes", "8000000"},
                                               {"retention.bytes", "8000000"},
                                               {"file.delete.delay.ms", "0"}});
  load.start(
      {built_programs_directory() + "/quokka-tools", "bench", "--bootstrap-server", bootstrap,
       "--workloads", "produce-single", "--topic", kSaturatedTopic, "--connections",
       std::to_string(kSaturatedPartitions), "--in-flight", "8", "--seconds", "86400"},
      scene.cluster().directory() + "/saturating-load.log");
}

// Returns the epochs that a failover would change, by their descriptions.
std::map<std::string, int64_t> cluster_epochs(Scene& scene) {
  ClusterZnodes& tree = scene.znodes();
  std::map<std::string, int64_t> epochs;
  epochs["the controller epoch"] = std::stoll(tree.text("/controller_epoch").value());
  for (const int id : scene.cluster().broker_ids())
    epochs[fmt::format("the epoch of broker {}", id)] =
        tree.registration(id).value_or(ZnodeStat()).czxid;
  for (const std::string& name : {scene.topic(), std::string(kSaturatedTopic)})
    for (const auto& [index, replicas] : replicas_of(tree, name))
      epochs[fmt::format("the leader epoch of {}-{}", name, index)] =
          tree.partition_state(name, index).value().leader_epoch.value;
  return epochs;
}

std::vector<std::string> broker_log_lines_with(Scene& scene, std::string_view text) {
  std::vector<std::string> found;
  for (const int id : scene.cluster().broker_ids()) {
    std::istringstream log(scene.cluster().broker(id).output());
    for (std::string line; std::getline(log, line);)
      if (line.contains(text)) found.push_back(line);
  }
  return found;
}

}  // namespace

std::string NoFalseFailover::missing() { return missing_preload(kSlowSyncs); }

void NoFalseFailover::prepare(SceneOptions& options) {
  options.cluster.zookeepers = 3;
  options.cluster.tick_ms = 2000;
  options.cluster.session_timeout_ms = 18'000;
  options.cluster.keys.erase("replica.lag.time.max.ms");
  options.cluster.keys["log.retention.check.interval.ms"] = "5000";
  options.records_per_s = 25;  // The checker keeps every record in memory.
  proxies_.prepare(options);
}

void NoFalseFailover::delay_traffic(Scene& scene, int delay_ms) {
  for (const int id : scene.cluster().broker_ids())
    proxies_.of(id).behave({.delay_ms_min = delay_ms, .delay_ms_max = delay_ms});
}

// Each broker has slow fsyncs in every third round.
void NoFalseFailover::disturb(Scene& scene, int round) {
  LocalCluster& cluster = scene.cluster();
  const int number = round % 3 + 1;
  std::ofstream(slow_syncs_flag(scene, number)).close();
  for (const int id : cluster.broker_ids()) {
    scene.run_on(2000 + scene.below(2000));
    const int64_t paused_ns = monotonic_ns();
    cluster.broker(id).pause();
    scene.run_on(1000);
    cluster.broker(id).resume();
    longest_pause_ms_ = std::max(longest_pause_ms_, (monotonic_ns() - paused_ns) / 1'000'000);
  }
  cluster.zookeeper(number).terminate();
  if (cluster.zookeeper(number).wait(Scene::heal_timeout_ms) < 0) cluster.zookeeper(number).kill();
  cluster.start_zookeeper(number);
  for (int server = 1; server <= 3; ++server) cluster.wait_for_zookeeper(server);
  std::filesystem::remove(slow_syncs_flag(scene, number));
}

void NoFalseFailover::run(Scene& scene) {
  const int64_t seconds = steady_seconds();
  for (const int id : scene.cluster().broker_ids())
    scene.restart_with(
        id, {{"LD_PRELOAD", preload_path(kSlowSyncs)}, {"SLOW_SYNCS", slow_syncs_flag(scene, id)}});
  // Otherwise the controller would elect the preferred leaders during the run.
  scene.elect_first_replicas(replicas_of(scene.znodes(), scene.topic()));
  Child load;
  start_saturating_load(scene, load);
  const std::map<std::string, int64_t> before = cluster_epochs(scene);

  delay_traffic(scene, 100);
  const int64_t end_ns = monotonic_ns() + seconds * 1'000'000'000;
  int rounds = 0;
  while (rounds < 3 || monotonic_ns() < end_ns) disturb(scene, rounds++);
  scene.require(load.runs(), "the saturating load has ended early: " + load.last_lines(500));
  load.kill();
  delay_traffic(scene, 0);

  for (const auto& [what, epoch] : cluster_epochs(scene))
    scene.require(epoch == before.at(what),
                  fmt::format("{} has changed from {} to {}", what, before.at(what), epoch));
  // The metric counts the current suspicions, and the log has those that have ended.
  for (const int id : scene.cluster().broker_ids()) {
    scene.require(scene.cluster().metric(id, kSuspectsMetric) == 0.0,
                  fmt::format("broker {} suspects a broker, or does not report that metric", id));
    scene.require(std::filesystem::exists(slow_syncs_flag(scene, id) + ".delayed"),
                  fmt::format("broker {} had no slow fsync", id));
  }
  for (const std::string& line : broker_log_lines_with(scene, "The suspicion of broker"))
    scene.require(false, line);
  scene.took_effect(fmt::format(
      "{} restarts of ZooKeeper servers, {} pauses of up to {} ms, {} reports of single witnesses",
      rounds, 3 * rounds, longest_pause_ms_,
      broker_log_lines_with(scene, "Reporting broker").size()));
}

}  // namespace quokka
