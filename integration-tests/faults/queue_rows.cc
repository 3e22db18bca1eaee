#include "integration-tests/faults/queue_rows.h"

#include <fmt/format.h>

#include "broker/journal/coordinator_partition.h"
#include "integration-tests/faults/kill_rows.h"
#include "integration-tests/faults/queue_workers.h"

namespace quokka {
namespace {

void require_queue_progress(Scene& scene, const std::string& when) {
  const auto& workers = dynamic_cast<QueueWorkers&>(*scene.side_load());
  scene.require(workers.wait_for_progress(Scene::heal_timeout_ms),
                "the share group accepts no records " + when);
}

void kill_leader_under_queue(Scene& scene, const std::string& topic, int32_t partition) {
  const int killed = scene.leader_of(topic, partition);
  if (killed < 0) return;
  scene.cluster().kill_broker(killed);
  const bool has_moved = eventually(Scene::heal_timeout_ms, [&] {
    const int leader = scene.leader_of(topic, partition);
    return leader >= 0 && leader != killed;
  });
  const std::string role = fmt::format("broker {}, the leader of {}-{}", killed, topic, partition);
  scene.require(has_moved, "no broker has replaced " + role);
  if (has_moved) scene.took_effect("killed " + role);
  require_queue_progress(scene, "without " + role);
  scene.start_again(killed);
}

}  // namespace

void kill_queue_leader(Scene& scene) { kill_leader_under_queue(scene, scene.topic(), 0); }

void kill_share_coordinator(Scene& scene) {
  kill_leader_under_queue(scene, "__share_group_state", 0);
}

void kill_share_group_coordinator(Scene& scene) {
  const auto partition = coordinator_partition(QueueWorkers::group, coordinator_partitions);
  kill_leader_under_queue(scene, "__consumer_offsets", partition.value);
}

void restart_each_under_queue(Scene& scene) {
  restart_each_in_turn(scene);
  require_queue_progress(scene, "after the rolling restart");
}

}  // namespace quokka
