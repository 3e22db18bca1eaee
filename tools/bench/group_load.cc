// Makes all members of several consumer groups join at once.
#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <random>
#include <tuple>
#include <vector>

#include "tools/bench/load.h"
#include "tools/bench/load_run.h"
#include "tools/client/frame_connection.h"
#include "tools/client/group_member.h"

namespace quokka {
namespace {

constexpr Duration kTick = Duration::millis(5);
constexpr Duration kHeartbeatInterval = Duration::millis(100);

struct LoadedGroup {
  GroupMemberSettings member;
  std::set<std::string> topics;
  PartitionCounts partitions;
  HostPort coordinator;
  int16_t join_version = 0, sync_version = 0, heartbeat_version = 0, leave_version = 0;
};

// Carries the requests of one GroupMemberCore, which fetches no records. The run and the group
// outlive it. `on_assigned` is called after each rebalance.
class MemberConnection {
 public:
  MemberConnection(LoadRun& run, const LoadedGroup& group, std::unique_ptr<Stream> stream,
                   std::function<void()> on_assigned)
      : run_(run),
        group_(group),
        on_assigned_(std::move(on_assigned)),
        member_(group.member),
        connection_(
            std::move(stream), [this](Bytes response, MonoTime) { on_response(response); },
            [&run](const Error& error) { run.fail(error); }) {}

  void join() { send(member_.join(group_.topics), group_.join_version); }
  void leave() { send(member_.leave(group_.leave_version), group_.leave_version); }
  void on_tick(MonoTime now) {
    if (now < due_ || is_unanswered()) return;
    if (member_.state() == State::OUT) return join();
    if (member_.state() != State::MEMBER) return;
    due_ = now + kHeartbeatInterval;
    send(member_.heartbeat(), group_.heartbeat_version);
  }

  bool is_unanswered() const { return connection_.unanswered() > 0; }
  // -1 if the member has no partitions.
  int32_t assigned_generation() const {
    return member_.state() == State::MEMBER && has_partitions_ ? member_.generation() : -1;
  }

 private:
  using State = GroupMemberCore::State;

  template <class Request>
  void send(const Request& request, int16_t version) {
    auto frame = frame_of(request, version, run_.settings().client.client_id);
    if (!frame) return run_.fail(frame.error());
    connection_.send(*std::move(frame), run_.loop().now());
    connection_.flush();
  }

  void on_response(Bytes response) {
    run_.count_request();
    Arena arena = Arena::for_frame(response.size());
    if (member_.state() == State::JOINING) {
      const auto joined = message_in<JoinGroupResponse>(response, group_.join_version, arena);
      if (!joined) return run_.fail(joined.error());
      member_.on_joined(*joined);
      if (joined->error_code != ErrorCode::NONE) return on_error(joined->error_code);
      send(member_.sync(*joined, group_.partitions), group_.sync_version);
    } else if (member_.state() == State::SYNCING) {
      const auto synced = message_in<SyncGroupResponse>(response, group_.sync_version, arena);
      if (!synced) return run_.fail(synced.error());
      if (synced->error_code != ErrorCode::NONE) return on_error(synced->error_code);
      const auto assigned = member_.on_synced(synced->assignment);
      if (!assigned) return run_.fail(assigned.error());
      has_partitions_ = !assigned->empty();
      due_ = run_.loop().now() + kHeartbeatInterval;
      on_assigned_();
    } else if (member_.state() == State::MEMBER) {
      const auto beat = message_in<HeartbeatResponse>(response, group_.heartbeat_version, arena);
      if (!beat) return run_.fail(beat.error());
      if (beat->error_code != ErrorCode::NONE) on_error(beat->error_code);
    }
  }

  void on_error(ErrorCode code) {
    member_.on_error(code);
    if (code == ErrorCode::MEMBER_ID_REQUIRED || code == ErrorCode::REBALANCE_IN_PROGRESS ||
        code == ErrorCode::ILLEGAL_GENERATION || code == ErrorCode::UNKNOWN_MEMBER_ID)
      return join();
    // A retriable error means that the coordinator has not loaded the group yet.
    if (!is_retriable(code))
      return run_.fail({code, "group " + group_.member.group + ": " + std::string(name(code))});
    due_ = run_.loop().now() + kHeartbeatInterval;
  }

  LoadRun& run_;
  const LoadedGroup& group_;
  const std::function<void()> on_assigned_;
  GroupMemberCore member_;
  FrameConnection connection_;
  bool has_partitions_ = false;
  MonoTime due_{};  // Of the next heartbeat, or the next attempt to join.
};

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
      return std::ranges::any_of(group.members, &MemberConnection::is_unanswered);
    }))
      if (const Status waited = run_.wait(); !waited) return waited.error();
    return result;
  }

 private:
  struct Group {
    LoadedGroup shared;
    std::vector<std::unique_ptr<MemberConnection>> members;
    bool is_settled = false;
  };

  Status open() {
    const LoadSettings& settings = run_.settings();
    BlockingClient client(settings.client, [](const std::string&) {});
    const std::string prefix = "quokka-bench-" + std::to_string(std::random_device()()) + "-";
    for (int32_t number = 0; number < settings.groups; ++number) {
      Group& group = groups_.emplace_back();
      group.shared.member = {prefix + std::to_string(number),
                             std::nullopt,
                             Duration::seconds(30),
                             Duration::seconds(60),
                             {std::string(kRangeAssignor)}};
      group.shared.topics = {settings.topic};
      group.shared.partitions = {{settings.topic, settings.connections}};
      if (const Status found = find_coordinator(client, group.shared); !found) return found;
      for (int32_t i = 0; i < settings.connections; ++i) {
        Result<std::unique_ptr<Stream>> stream = run_.loop().connect(group.shared.coordinator);
        if (!stream) return stream.error();
        group.members.push_back(std::make_unique<MemberConnection>(
            run_, group.shared, std::move(*stream), [this, &group] { on_assigned(group); }));
      }
    }
    return {};
  }

  // The first group of a cluster has to wait until __consumer_offsets has been created.
  static Status find_coordinator(BlockingClient& client, LoadedGroup& group) {
    return client.persist([&]() -> Status {
      const auto coordinator = client.coordinator(group.member.group);
      if (!coordinator) return coordinator.error();
      group.coordinator = coordinator->address;
      const Result<BlockingConnection*> broker = client.coordinating_broker(group.member.group);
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
  std::deque<Group> groups_;  // a deque, because members keep references to their group
  size_t settled_ = 0;
  MonoTime next_tick_{};
};

}  // namespace

Result<LoadResult> group_load(const LoadSettings& settings) {
  return GroupsLoad(settings).measure();
}

}  // namespace quokka
