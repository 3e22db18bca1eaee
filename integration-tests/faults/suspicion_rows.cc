#include "integration-tests/faults/suspicion_rows.h"

#include <fmt/format.h>

#include <algorithm>

#include "integration-tests/faults/hanging_writes.h"
#include "integration-tests/faults/preload_path.h"
#include "integration-tests/faults/reassignment.h"

namespace quokka {
namespace {

HangingWrites hanging_writes(Scene& scene) { return HangingWrites(scene.cluster().directory()); }

bool has_left_all_isrs(Scene& scene, int broker) {
  for (int32_t partition = 0; partition < Scene::partitions; ++partition)
    if (std::ranges::contains(scene.in_sync(partition), broker)) return false;
  return true;
}

}  // namespace

std::string SuspectedBroker::missing() {
  return failure_ == Failure::disk_hangs ? missing_preload(HangingWrites::kPreload) : "";
}

void SuspectedBroker::prepare(SceneOptions& options) {
  options.cluster.tick_ms = 3000;
  options.cluster.session_timeout_ms = 60'000;
  options.cluster.keys["replica.lag.time.max.ms"] = "60000";
  options.cluster.keys["quokka.failover.silence.ms"] = "1500";
  if (failure_ == Failure::unreachable) proxies_.prepare(options);
}

int SuspectedBroker::choose_victim(Scene& scene) const {
  const int victim =
      role_ == Role::controller ? scene.znodes().controller() : scene.not_controller();
  if (failure_ == Failure::disk_hangs)
    scene.restart_with(victim, hanging_writes(scene).variables());
  ReplicaPlan plan = replicas_of(scene.znodes(), scene.topic());
  if (role_ == Role::follower)
    for (auto& [partition, replicas] : plan)
      if (replicas.front() == victim) std::swap(replicas.front(), replicas.back());
  scene.elect_first_replicas(plan);
  return victim;
}

void SuspectedBroker::fail(Scene& scene, int victim) {
  switch (failure_) {
    case Failure::killed:
      return scene.cluster().kill_broker(victim);
    case Failure::frozen:
      return scene.cluster().broker(victim).pause();
    case Failure::unreachable:
      return proxies_.of(victim).behave({.clogged = true});
    case Failure::disk_hangs:
      hanging_writes(scene).begin(scene.cluster().data_directory(victim));
  }
}

void SuspectedBroker::repair(Scene& scene, int victim) {
  switch (failure_) {
    case Failure::killed:
      return scene.start_again(victim);
    case Failure::frozen:
      return scene.cluster().broker(victim).resume();
    case Failure::unreachable:
      return proxies_.of(victim).behave({});
    case Failure::disk_hangs:
      hanging_writes(scene).end();
  }
}

void SuspectedBroker::run(Scene& scene) {
  const int victim = choose_victim(scene);
  const int controller = scene.znodes().controller();
  const int64_t registration = scene.znodes().registration(victim).value().czxid;
  scene.run_on(1000 + scene.below(250));

  const int64_t failed_ns = monotonic_ns();
  const auto elapsed_ms = [failed_ns] { return (monotonic_ns() - failed_ns) / 1'000'000; };
  fail(scene, victim);
  const bool has_moved = eventually(kOutageMsMax, [&] { return has_left_all_isrs(scene, victim); });
  const int64_t moved_ms = elapsed_ms();
  const bool has_resumed = scene.workload().wait_for_every_partition(kOutageMsMax);
  scene.require(has_moved, fmt::format("broker {} is still in an ISR", victim));
  scene.require(has_resumed, fmt::format("writes do not resume without broker {}", victim));
  if (has_moved && has_resumed)
    scene.took_effect(
        fmt::format("broker {} had left all ISRs after {} ms; writes resumed by {} ms", victim,
                    moved_ms, elapsed_ms()));

  const auto current = scene.znodes().registration(victim);
  scene.require(current && current->czxid == registration,
                "the ZooKeeper session has ended, so the row says nothing about fast failover");
  const int successor = scene.znodes().controller();
  scene.require((successor != controller) == (role_ == Role::controller),
                fmt::format("the controller was broker {}, and is {}", controller, successor));
  repair(scene, victim);
}

}  // namespace quokka
