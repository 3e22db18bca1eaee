#include "broker/queues/state/share_state_router.h"

#include <algorithm>
#include <utility>

#include "broker/peers/peer_router.h"
#include "broker/queues/state/share_state_requests.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace share_state_router {
namespace {

using Kind = ShareStateOperation::Kind;

// With more partitions than the default, some share a connection.
constexpr size_t kLanes = 50;
constexpr size_t kRelayLanes = 4;
constexpr Duration kBackoffMin = Duration::millis(5), kBackoffMax = Duration::millis(200);
constexpr Duration kBackoffNotOffered = Duration::seconds(2);

ShareStateStore::Read without_state(ShareStateStore::Done done) {
  return [done = std::move(done)](const Result<ShareState>& result) mutable {
    done(result ? Status() : result.error());
  };
}

Error unavailable(std::string message) {
  return {ErrorCode::COORDINATOR_NOT_AVAILABLE, std::move(message)};
}

bool is_transient(ErrorCode error) {
  return error == ErrorCode::NOT_COORDINATOR || error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS ||
         error == ErrorCode::COORDINATOR_NOT_AVAILABLE || error == ErrorCode::REQUEST_TIMED_OUT;
}

int32_t count_completed(const ShareState& state) {
  if (state.start_offset.value < 0) return -1;
  int64_t count = 0;
  for (const StateBatch& batch : state.batches) {
    if (batch.state == DeliveryState::acknowledged || batch.state == DeliveryState::archived)
      count += std::min<int64_t>(batch.last - batch.first + 1, INT32_MAX);
  }
  return static_cast<int32_t>(std::min<int64_t>(count, INT32_MAX));
}

}  // namespace
}  // namespace share_state_router

ShareStateRouter::ShareStateRouter(Settings settings, Ports ports)
    : settings_(std::move(settings)), ports_(std::move(ports)) {
  for (size_t i = 0; i < share_state_router::kLanes; ++i) {
    const Network& network = ports_.networks[i % ports_.networks.size()];
    lanes_.emplace_back(network.loop, network.streams, ports_.view, settings_.link);
  }
  for (size_t i = 0; ports_.peers != nullptr && i < share_state_router::kRelayLanes; ++i)
    relay_lanes_.emplace_back(ports_.peers->loop(), ports_.peers->inter_broker(), ports_.view,
                              settings_.link);
}

void ShareStateRouter::initialize(SharePartitionKey key, int32_t state_epoch, Offset start,
                                  Done done) {
  begin({share_state_router::Kind::initialize, std::move(key), {state_epoch, {}, start, -1, {}}},
        share_state_router::without_state(std::move(done)));
}

// ReadShareGroupState returns neither the leader epoch nor the count of completed deliveries.
void ShareStateRouter::read(SharePartitionKey key, LeaderEpoch leader_epoch, Read done) {
  begin({share_state_router::Kind::read, std::move(key), {0, leader_epoch, {}, -1, {}}},
        [leader_epoch, done = std::move(done)](Result<ShareState> result) mutable {
          if (result) {
            result->leader_epoch = leader_epoch;
            result->delivery_complete_count = share_state_router::count_completed(*result);
          }
          done(std::move(result));
        });
}

void ShareStateRouter::summarize(SharePartitionKey key, Read done) {
  begin({share_state_router::Kind::summarize, std::move(key), {}}, std::move(done));
}

void ShareStateRouter::write(SharePartitionKey key, ShareState change, Done done) {
  begin({share_state_router::Kind::write, std::move(key), std::move(change)},
        share_state_router::without_state(std::move(done)));
}

void ShareStateRouter::erase(SharePartitionKey key, Done done) {
  begin({share_state_router::Kind::erase, std::move(key), {}},
        share_state_router::without_state(std::move(done)));
}

void ShareStateRouter::begin(ShareStateOperation operation, Read done) {
  Status accepted = validate(operation);
  if (++pending_ > settings_.pending_max)
    accepted = share_state_router::unavailable("Too many operations wait for share coordinators.");
  Pending pending{std::make_shared<const ShareStateOperation>(std::move(operation)),
                  std::move(done),
                  {share_state_router::kBackoffMin, share_state_router::kBackoffMax}};
  pending.backoff.deadline = timer_loop().now() + settings_.retry_time_max;
  if (accepted) return attempt(std::move(pending));
  timer_loop().post([this, accepted, pending = std::move(pending)]() mutable {
    finish(std::move(pending), accepted.error());
  });
}

void ShareStateRouter::attempt(Pending pending) {
  using share_state_router::unavailable;
  const ClusterViewPtr view = ports_.view.get();
  const TopicView* topic = view->topic(kShareGroupStateTopic);
  const std::optional<PartitionIndex> index =
      ports_.coordinator.partition_of(pending.operation->key);
  const PartitionView* partition = topic != nullptr && index ? topic->partition(*index) : nullptr;
  if (partition != nullptr && partition->leader == settings_.self) {
    ShareCoordinator::Operation operation = pending.operation;
    return ports_.coordinator.run(
        *index, std::move(operation),
        [this, pending = std::move(pending)](Result<ShareState> result) mutable {
          on_result(std::move(pending), std::move(result));
        });
  }
  // One broker without share groups must not stop the running groups of all others. If it is the
  // coordinator, it closes the connection.
  if (partition != nullptr && partition->leader.value >= 0)
    return send_to(partition->leader, *index, std::move(pending));
  if (topic == nullptr && !ports_.is_offered)
    return retry(std::move(pending), unavailable(why_not_offered("share groups", ports_.gate)));
  // A view without brokers has not been filled yet, so it does not show that the topic is missing.
  if (topic == nullptr && !view->brokers().empty() && !is_stopped_) ports_.create_topic();
  const std::string name(kShareGroupStateTopic);
  retry(std::move(pending),
        unavailable(
            index ? TopicPartition{name, *index}.str() + " has no leader."
                  : name + " has not been created yet. Its creation needs as many brokers "
                           "as share.coordinator.state.topic.replication.factor, which defaults to "
                           "offsets.topic.replication.factor."));
}

void ShareStateRouter::send_to(BrokerId coordinator, PartitionIndex partition, Pending pending) {
  auto& lanes =
      ports_.peers != nullptr && ports_.peers->is_relayed(coordinator) ? relay_lanes_ : lanes_;
  BrokerClient& lane = lanes[static_cast<size_t>(partition.value) % lanes.size()];
  Task send_now = [this, &lane, coordinator, partition, pending = std::move(pending)]() mutable {
    if (!lane.has_route(coordinator))
      return retry(std::move(pending), share_state_router::unavailable(
                                           "The share coordinator, broker " +
                                           std::to_string(coordinator.value) + ", is not alive."));
    const ShareCoordinator::Operation operation = pending.operation;
    const TopicPartition state_partition{std::string(kShareGroupStateTopic), partition};
    send_share_state_request(
        lane, Recipient::leading(coordinator, {state_partition}), *operation,
        [this, pending = std::move(pending)](Result<ShareState> result) mutable {
          on_result(std::move(pending), std::move(result));
        });
  };
  if (lane.loop().in_loop()) return send_now();
  lane.loop().post(std::move(send_now));
}

void ShareStateRouter::on_result(Pending pending, Result<ShareState> result) {
  if (!share_state_router::is_transient(result.code()))
    return finish(std::move(pending), std::move(result));
  if (ports_.is_offered || result.code() != ErrorCode::COORDINATOR_NOT_AVAILABLE)
    return retry(std::move(pending), result.error());
  // The coordinator is probably the broker that lacks share groups, and logs each request as an
  // error.
  pending.backoff.first = pending.backoff.cap = share_state_router::kBackoffNotOffered;
  retry(std::move(pending),
        share_state_router::unavailable("The share coordinator is not available. " +
                                        why_not_offered("share groups", ports_.gate)));
}

void ShareStateRouter::retry(Pending pending, Error cause) {
  timer_loop().post([this, pending = std::move(pending), cause = std::move(cause)]() mutable {
    const std::optional<MonoTime> next = pending.backoff.next_attempt(timer_loop().now());
    if (!next || is_stopped_)
      return finish(std::move(pending), share_state_router::unavailable(std::move(cause.message)));
    pending.backoff.cap = share_state_router::kBackoffMax;  // a longer pause applies only once
    timer_loop().call_at(
        *next, [this, pending = std::move(pending)]() mutable { attempt(std::move(pending)); });
  });
}

void ShareStateRouter::finish(Pending pending, Result<ShareState> result) {
  --pending_;
  pending.done(std::move(result));
}

}  // namespace quokka
