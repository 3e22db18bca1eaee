// Groups whose members all come at once.
#include <algorithm>
#include <deque>
#include <memory>
#include <random>
#include <tuple>
#include <vector>

#include "protocol/messages/heartbeat.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/sync_group.h"
#include "tools/bench/load.h"
#include "tools/bench/scripted_member.h"

namespace quokka {
namespace {

constexpr Duration kTick = Duration::millis(5);

class GroupsLoad {
 public:
  explicit GroupsLoad(const LoadSettings& settings) : run_(settings) {}

  Result<LoadResult> measure() {
    if (const Status opened = open(); !opened) return opened.error();
    if (const Status begun = run_.begin(); !begun) return begun.error();
    for (Group& group : groups_)
      for (const auto& member : group.members) member->join();
    while (settled_ < groups_.size())
      if (const Status waited = wait(); !waited) return waited.error();
    Result<LoadResult> result = run_.finish();
    if (!result) return result;
    result->requests = static_cast<int64_t>(groups_.size()) * run_.settings().connections;
    for (Group& group : groups_)
      for (const auto& member : group.members) member->leave();
    while (std::ranges::any_of(groups_, [](const Group& group) {
      return std::ranges::any_of(group.members, &ScriptedMember::is_unanswered);
    }))
      if (const Status waited = run_.wait(); !waited) return waited.error();
    return result;
  }

 private:
  struct Group {
    ScriptedGroup shared;
    std::vector<std::unique_ptr<ScriptedMember>> members;
    bool is_settled = false;
  };

  Status open() {
    const LoadSettings& settings = run_.settings();
    BlockingClient client(settings.client, [](const std::string&) {});
    const std::string prefix = "quokka-bench-" + std::to_string(std::random_device()()) + "-";
    for (int32_t number = 0; number < settings.groups; ++number) {
      Group& group = groups_.emplace_back();
      group.shared.name = prefix + std::to_string(number);
      group.shared.topic = settings.topic;
      group.shared.partitions = settings.connections;
      if (const Status found = find_coordinator(client, group.shared); !found) return found;
      for (int32_t i = 0; i < settings.connections; ++i) {
        Result<std::unique_ptr<ScriptedMember>> member =
            ScriptedMember::open(run_, group.shared, [this, &group] { on_assigned(group); });
        if (!member) return member.error();
        group.members.push_back(std::move(*member));
      }
    }
    return {};
  }

  // The first group of a cluster has to wait until the topic of the coordinators is there.
  static Status find_coordinator(BlockingClient& client, ScriptedGroup& group) {
    return client.persist([&]() -> Status {
      const auto coordinator = client.coordinator(group.name);
      if (!coordinator) return coordinator.error();
      group.coordinator = coordinator->address;
      const Result<BlockingConnection*> broker = client.coordinating_broker(group.name);
      if (!broker) return broker.error();
      for (const auto& [key, version_min, version_max, version] :
           {std::tuple{ApiKey::JOIN_GROUP, int16_t{2}, JoinGroupRequest::kVersionMax,
                       &group.join_version},
            std::tuple{ApiKey::SYNC_GROUP, int16_t{1}, SyncGroupRequest::kVersionMax,
                       &group.sync_version},
            std::tuple{ApiKey::HEARTBEAT, int16_t{1}, HeartbeatRequest::kVersionMax,
                       &group.heartbeat_version},
            std::tuple{ApiKey::LEAVE_GROUP, int16_t{1}, LeaveGroupRequest::kVersionMax,
                       &group.leave_version}}) {
        const Result<int16_t> served = (*broker)->version_of(key, version_min, version_max);
        if (!served) return served.error();
        *version = *served;
      }
      return {};
    });
  }

  // A group is settled when all its members have partitions of one generation.
  void on_assigned(Group& group) {
    const int32_t generation = group.members.front()->assigned_generation();
    const bool is_complete =
        generation >= 0 && std::ranges::all_of(group.members, [generation](const auto& member) {
          return member->assigned_generation() == generation;
        });
    if (group.is_settled || !is_complete) return;
    group.is_settled = true;
    ++settled_;
    run_.count_latency(run_.loop().now() - run_.began());
  }

  Status wait() {
    const Status waited = run_.wait(next_tick_);
    const MonoTime now = run_.loop().now();
    if (now < next_tick_) return waited;
    next_tick_ = now + kTick;
    for (Group& group : groups_)
      for (const auto& member : group.members) member->on_tick(now);
    return waited;
  }

  LoadRun run_;
  std::deque<Group> groups_;  // members refer to theirs
  size_t settled_ = 0;
  MonoTime next_tick_{};
};

}  // namespace

Result<LoadResult> group_load(const LoadSettings& settings) {
  return GroupsLoad(settings).measure();
}

}  // namespace quokka
