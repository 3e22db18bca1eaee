#include "tools/client/share_consumer.h"

#include <algorithm>

#include "tools/cli/client_tool.h"
#include "tools/cli/tool_properties.h"
#include "tools/client/consumer_properties.h"
#include "tools/client/share_admin.h"

namespace quokka::share_client {
namespace {

constexpr Duration kLeadersAgeMax = Duration::seconds(30);
// The coordinator assigns a partition only after it has initialized its state, which is usually
// just after the first heartbeat. A member without partitions therefore asks early.
constexpr Duration kUnassignedHeartbeatInterval = Duration::millis(500);
// A fetch that holds a part of the last wanted records must not keep the other leaders waiting.
constexpr Duration kTurnWait = Duration::millis(100);
constexpr size_t kRememberedWarningsMax = 100;

Error unconfirmed(const Error& cause) {
  return {cause.code,
          "An acknowledgement was not confirmed, so its records may be delivered "
          "again: " +
              cause.message};
}

}  // namespace

Result<ConsumerConfig> ConsumerConfig::of(std::string group, std::string topic,
                                          const Properties& properties) {
  for (const auto& [key, group_key] : {std::pair{"auto.offset.reset", "share.auto.offset.reset"},
                                       std::pair{"isolation.level", "share.isolation.level"}})
    if (properties.contains(key))
      return invalid_config(std::string(key) + " cannot be set when using a share group. Set " +
                            group_key + " with kafka-configs.sh --entity-type groups instead.");
  // Kafka's share consumer rejects these too.
  for (const std::string key :
       {"enable.auto.commit", "group.instance.id", "group.protocol", "group.remote.assignor",
        "heartbeat.interval.ms", "interceptor.classes", "partition.assignment.strategy",
        "session.timeout.ms"})
    if (properties.contains(key))
      return invalid_config(key + " cannot be set when using a share group. Remove it.");
  if (group.empty()) return invalid_config("The share group id must not be empty.");
  const Result<ConsumerSettings> shared = consumer_settings(properties);
  if (!shared) return shared.error();
  int64_t records_max = FetchLimits().records_max;
  if (const Status set = set_number(properties, "max.poll.records", 1, records_max); !set)
    return set.error();
  std::string mode = "batch_optimized";
  set_text(properties, "share.acquire.mode", mode);
  if (mode != "batch_optimized" && mode != "record_limit")
    return invalid_config("Invalid value " + mode +
                          " for configuration share.acquire.mode: String must be one of: "
                          "batch_optimized, record_limit");
  const FetchLimits limits{shared->fetch_wait, shared->fetch_bytes_min, shared->fetch_bytes_max,
                           static_cast<int32_t>(std::min<int64_t>(records_max, INT32_MAX)),
                           mode == "record_limit"};
  return ConsumerConfig{std::move(group), std::move(topic), limits, shared->check_crcs,
                        shared->allow_auto_create_topics};
}

Consumer::Consumer(BlockingClient& client, ConsumerConfig config,
                   std::function<void(const std::string&)> warn)
    : client_(client),
      config_(std::move(config)),
      warn_(std::move(warn)),
      member_(config_.group, random_member_id(), config_.topic) {}

Status Consumer::poll(Duration wait, const OnRecord& on_record, std::optional<int64_t> wanted) {
  if (Status status = unless_retriable(heartbeat()); !status) return status;
  if (Status status = unless_retriable(find_leaders()); !status) return status;
  if (Status status = start_fetches(wanted); !status) return status;
  client_.wait([this] { return !responses_->empty(); }, wait);
  for (bool is_stopped = false; !is_stopped && !responses_->empty();) {
    const auto [id, fetched] = std::move(responses_->front());
    responses_->pop_front();
    if (const Status ended = end_fetch(leaders_.at(id), fetched); !ended)
      warn_(ended.error().message);
    if (Status status = deliver(id, fetched, on_record, is_stopped); !status) return status;
  }
  return {};
}

void Consumer::acknowledge(const Delivery& delivery, Acknowledgement type) {
  leaders_.at(delivery.leader)
      .session.acknowledge(delivery.partition, delivery.offset, delivery.offset, type);
}

// If the heartbeat fails, poll() sends it again and reports the error.
void Consumer::keep_alive() { static_cast<void>(heartbeat()); }

Status Consumer::heartbeat() {
  if (client_.now() < heartbeat_due_) return {};
  const std::set<PartitionId> before = member_.assignment();
  reached_ = [&]() -> Status {
    const Result<BlockingConnection*> coordinator = share_coordinator(client_, config_.group);
    if (!coordinator) return coordinator.error();
    const auto response =
        client_.call<ShareGroupHeartbeatResponse>(coordinator, member_.heartbeat());
    return response ? member_.on_response(response->message) : Status(response.error());
  }();
  Duration interval = member_.heartbeat_interval();
  if (member_.assignment().empty()) interval = std::min(interval, kUnassignedHeartbeatInterval);
  if (!reached_) {
    client_.lost_coordinator(config_.group, reached_.code());
    interval = client_.settings().retry_backoff;
  }
  heartbeat_due_ = client_.now() + interval;
  if (member_.assignment() != before) metadata_due_ = {};
  return reached_;
}

Status Consumer::find_leaders() {
  if (client_.now() < metadata_due_) return {};
  metadata_due_ = client_.now() + client_.settings().retry_backoff;
  const auto metadata =
      client_.metadata(std::vector{config_.topic}, config_.allow_auto_create_topics);
  if (!metadata) return metadata.error();
  for (auto& [id, leader] : leaders_) leader.partitions.clear();
  size_t led = 0;
  for (const auto& topic : metadata->message.topics) {
    if (topic.error_code != ErrorCode::NONE)
      return outcome_of(topic.error_code, std::nullopt, "Topic '" + config_.topic + "'");
    for (const auto& partition : topic.partitions) {
      const PartitionId id{topic.topic_id, partition.partition_index};
      if (partition.leader_id.value < 0 || !member_.assignment().contains(id)) continue;
      leaders_.try_emplace(partition.leader_id, Leader{Session(config_.group, member_.id())})
          .first->second.partitions.insert(id);
      ++led;
    }
  }
  if (led == member_.assignment().size()) metadata_due_ = client_.now() + kLeadersAgeMax;
  return {};
}

Status Consumer::start_fetches(std::optional<int64_t> wanted) {
  std::vector<BrokerId> ready;
  for (auto& [id, leader] : leaders_) {
    if (leader.is_fetching && wanted) *wanted -= leader.requested;
    if (leader.is_fetching || client_.now() < leader.retry_at) continue;
    if (!leader.partitions.empty())
      ready.push_back(id);
    else if (const Status closed = close_session(id, leader); !closed)
      warn_(closed.error().message);
  }
  // If fewer records are wanted than there are leaders, the leaders take turns.
  std::ranges::sort(ready, {}, [this](BrokerId id) { return leaders_.at(id).last_fetch; });
  for (size_t i = 0; i < ready.size() && wanted.value_or(1) > 0; ++i) {
    Leader& leader = leaders_.at(ready[i]);
    std::optional<int64_t> quota;
    if (wanted) {
      quota = (*wanted - 1) / static_cast<int64_t>(ready.size() - i) + 1;
      *wanted -= *quota;
    }
    leader.last_fetch = ++fetches_;
    if (const Status started = start_fetch(ready[i], leader, quota); !started) {
      if (leader.session.has_acknowledgements()) warn_(unconfirmed(started.error()).message);
      leader.session.reset();
      leader.retry_at = metadata_due_ = client_.now() + client_.settings().retry_backoff;
      if (Status status = unless_retriable(started); !status) return status;
    }
  }
  return {};
}

Status Consumer::start_fetch(BrokerId id, Leader& leader, std::optional<int64_t> quota) {
  const Result<BlockingConnection*> broker = client_.broker(id);
  if (!broker) return broker.error();
  if (!(*broker)->serves(ApiKey::SHARE_FETCH)) return lacks_share_groups(**broker);
  const Result<int16_t> version = (*broker)->version_of(
      ApiKey::SHARE_FETCH, config_.limits.is_record_limit ? 2 : 1, ShareFetchRequest::kVersionMax);
  if (!version) return version.error();
  FetchLimits limits = config_.limits;
  if (quota && *version >= 2) {
    limits.is_record_limit = true;
    if (*quota < limits.records_max) {
      limits.records_max = static_cast<int32_t>(*quota);
      limits.wait = std::min(limits.wait, kTurnWait);
    }
  }
  leader.requested = limits.records_max;
  leader.is_fetching = true;
  leader.sent_acknowledgements = leader.session.has_acknowledgements();
  (*broker)->start<ShareFetchResponse>(leader.session.fetch(leader.partitions, limits), *version,
                                       client_.settings().request_timeout + limits.wait,
                                       [responses = responses_, id](Fetched fetched) {
                                         responses->emplace_back(id, std::move(fetched));
                                       });
  return {};
}

Status Consumer::end_fetch(Leader& leader, const Fetched& fetched) {
  leader.is_fetching = false;
  if (const Status status = outcome_of(fetched, "ShareFetch"); !status) {
    leader.session.reset();
    return leader.sent_acknowledgements ? unconfirmed(status.error()) : Status();
  }
  for (const auto& topic : fetched->message.responses)
    for (const FetchedPartition& partition : topic.partitions)
      if (partition.acknowledge_error_code != ErrorCode::NONE)
        return unconfirmed(outcome_of(partition.acknowledge_error_code,
                                      partition.acknowledge_error_message,
                                      name_of(partition.partition_index))
                               .error());
  return {};
}

Status Consumer::deliver(BrokerId id, const Fetched& fetched, const OnRecord& on_record,
                         bool& is_stopped) {
  Leader& leader = leaders_.at(id);
  const auto back_off = [&](const Status& failure) {
    leader.retry_at = metadata_due_ = client_.now() + client_.settings().retry_backoff;
    return unless_retriable(failure);
  };
  if (const Status status = outcome_of(fetched, "ShareFetch"); !status) return back_off(status);
  for (const auto& topic : fetched->message.responses) {
    for (const FetchedPartition& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::NONE) {
        const Status failure = outcome_of(partition.error_code, partition.error_message,
                                          name_of(partition.partition_index));
        if (Status status = back_off(failure); !status) return status;
        continue;
      }
      const PartitionId partition_id{topic.topic_id, partition.partition_index};
      const Status visited = visit_acquired(
          partition, config_.check_crcs, scratch_,
          {[&](const FetchedRecord& record, int16_t count) {
             is_stopped = !on_record({id, partition_id, record.record.offset, count}, record);
             return !is_stopped;
           },
           [&](Offset first, Offset last) {
             leader.session.acknowledge(partition_id, first, last, Acknowledgement::gap);
           }});
      if (!visited)
        return Error{visited.code(),
                     name_of(partition.partition_index) + ": " + visited.error().message};
      if (!partition.acquired_records.empty()) warnings_.clear();
      if (is_stopped) return {};
    }
  }
  return {};
}

Status Consumer::close_session(BrokerId id, Leader& leader) {
  if (!leader.session.is_open()) return {};
  const bool has_acknowledgements = leader.session.has_acknowledgements();
  const ShareAcknowledgeRequest request = leader.session.close();
  const auto response = client_.call<ShareAcknowledgeResponse>(client_.broker(id), request);
  // Without acknowledgements a failure costs nothing, because the locks expire.
  if (!has_acknowledgements) return {};
  if (const Status closed = outcome_of(response, "ShareAcknowledge"); !closed)
    return unconfirmed(closed.error());
  for (const auto& topic : response->message.responses)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != ErrorCode::NONE)
        return unconfirmed(outcome_of(partition.error_code, partition.error_message,
                                      name_of(partition.partition_index))
                               .error());
  return {};
}

Status Consumer::close() {
  Status first_failure;
  const auto note = [&first_failure](Status status) {
    if (first_failure) first_failure = std::move(status);
  };
  const auto close_idle_sessions = [&] {
    for (auto& [id, leader] : leaders_)
      if (!leader.is_fetching) note(close_session(id, leader));
  };
  close_idle_sessions();
  while (std::ranges::any_of(leaders_, [](const auto& each) { return each.second.is_fetching; })) {
    client_.wait([this] { return !responses_->empty(); });
    note(end_fetch(leaders_.at(responses_->front().first), responses_->front().second));
    responses_->pop_front();
    close_idle_sessions();
  }
  if (!member_.has_joined()) return first_failure;
  const Result<BlockingConnection*> coordinator = client_.coordinating_broker(config_.group);
  const auto left = coordinator
                        ? client_.call<ShareGroupHeartbeatResponse>(coordinator, member_.leave())
                        : coordinator.error();
  if (!left)
    warn_("The consumer stays in share group '" + config_.group +
          "' until its session times out: " + left.error().message);
  return first_failure;
}

Status Consumer::unless_retriable(const Status& status) {
  if (status || !is_retriable(status.code())) return status;
  if (warnings_.size() >= kRememberedWarningsMax) warnings_.clear();
  const std::string& message = status.error().message;
  if (warnings_.insert(message).second)
    warn_(message + (message.ends_with('.') ? " Trying again." : "; trying again"));
  return {};
}

std::string Consumer::name_of(PartitionIndex index) const {
  return TopicPartition{config_.topic, index}.str();
}

}  // namespace quokka::share_client
