#include "integration-tests/simulation/queue/queue_session.h"

#include <fmt/core.h>

#include <deque>
#include <set>

#include "protocol/messages/list_offsets.h"
#include "protocol/messages/share_acknowledge.h"
#include "protocol/messages/share_fetch.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace {

constexpr int64_t kPoisonEvery = 41;

// Owns the arrays of the topics of a ShareFetch or ShareAcknowledge request.
template <class Topic, class Partition>
class ShareTopics {
 public:
  Partition& add(Uuid topic_id, PartitionIndex index) {
    std::vector<Partition>& partitions = partitions_[topic_id];
    for (Partition& each : partitions) {
      if (each.partition_index == index) return each;
    }
    partitions.emplace_back().partition_index = index;
    return partitions.back();
  }

  // Consecutive offsets share a batch, which has one type if they all have the same.
  template <class Acks>
  void add_acks(const Acks& acks, const std::map<std::string, Uuid>& topic_ids) {
    for (const auto& [name, records] : acks) {
      std::vector<Batch>& batches = batches_.emplace_back();
      for (const auto& [offset, held] : records) {
        if (batches.empty() || batches.back().last_offset + 1 != offset) {
          batches.emplace_back().first_offset = offset;
          types_.emplace_back();
        }
        std::vector<int8_t>& types = types_.back();
        types.push_back(static_cast<int8_t>(held.ack));
        const bool is_uniform = std::equal(types.begin() + 1, types.end(), types.begin());
        batches.back().last_offset = offset;
        batches.back().acknowledge_types = {types.data(), is_uniform ? 1 : types.size()};
      }
      add(topic_ids.at(name.topic), name.partition).acknowledgement_batches = batches;
    }
  }

  Array<Topic> finish() {
    for (auto& [topic_id, partitions] : partitions_) topics_.push_back({topic_id, partitions});
    return topics_;
  }

 private:
  using Batch = typename Partition::AcknowledgementBatch;
  std::deque<std::vector<int8_t>> types_;
  std::deque<std::vector<Batch>> batches_;
  std::map<Uuid, std::vector<Partition>> partitions_;
  std::vector<Topic> topics_;
};

// The workloads do not compact, so every offset of a batch has a record.
std::set<Offset> record_offsets(Bytes records) {
  std::set<Offset> offsets;
  BatchCursor cursor(records);
  while (const auto batch = cursor.next()) {
    if (batch->is_control() || !batch->crc_is_valid()) continue;
    for (Offset at = batch->base_offset(); at < batch->next_offset(); at = at + 1) {
      offsets.insert(at);
    }
  }
  return offsets;
}

}  // namespace

QueueSession::QueueSession(QueueClient& client, std::string member, int broker)
    : client_(client),
      member_(std::move(member)),
      broker_(broker),
      connection_(client.loop, client.streams, client.brokers.at(broker)) {
  step_after({});
}

QueueSession::~QueueSession() { client_.loop.cancel(timer_); }

void QueueSession::stop(bool closes) {
  is_stopping_ = true;
  closes_ = closes;
}

void QueueSession::step_after(Duration pause) {
  timer_ = client_.loop.call_after(pause, [this] { step(); });
}

void QueueSession::step() {
  if (is_stopping_) {
    if (std::exchange(closes_, false) && epoch_ > 0) return acknowledge(-1);
    has_stopped_ = true;
    return;
  }
  const bool cannot_fetch = assigned_.empty();
  if (has_due_acks(true) || (has_due_acks(false) && (cannot_fetch || client_.between(0, 2) == 0))) {
    return acknowledge(epoch_);
  }
  if (cannot_fetch) return step_after(Duration::millis(400));
  if (probed_ != assigned_) return probe();
  fetch();
}

// Asks whether the broker is in the leader epochs that the metadata name. If it confirms an epoch
// before and after a fetch, the locks of that fetch belong to that epoch.
void QueueSession::probe() {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  std::map<std::string, std::vector<Topic::ListOffsetsPartition>> partitions;
  for (const auto& [name, assigned] : assigned_) {
    partitions[name.topic].push_back({name.partition, assigned.leader_epoch, -1, 1});
    topic_ids_[name.topic] = assigned.topic_id;
  }
  std::vector<Topic> topics;
  topics.reserve(partitions.size());
  for (const auto& [topic, each] : partitions) topics.push_back({topic, each});
  ListOffsetsRequest request;
  request.replica_id = BrokerId(-1);
  request.topics = topics;
  probed_ = assigned_;
  send<ListOffsetsResponse>(connection_, request, 7, scope_.bind([this](auto response) {
    const Partitions before = std::exchange(confirmed_, {});
    const auto deliveries = std::exchange(unprobed_, {});
    if (!response) {
      survives(response.code(), true);
      return;
    }
    for (const auto& topic : response->message.topics) {
      for (const auto& partition : topic.partitions) {
        const TopicPartition name{std::string(topic.name), partition.partition_index};
        if (partition.error_code == ErrorCode::NONE) confirmed_[name] = probed_.at(name);
      }
    }
    for (const auto& [name, delivery] : deliveries) {
      if (before.contains(name) && confirmed_.contains(name) && before.at(name) == confirmed_[name])
        client_.checker.on_leader_epoch_known(delivery, before.at(name).leader_epoch);
    }
    step_after(client_.up_to(client_.pause_max));
  }));
}

bool QueueSession::has_due_acks(bool renewals_only) const {
  for (const auto& [name, records] : held_) {
    for (const auto& [offset, held] : records) {
      if (held.due > client_.loop.now()) continue;
      if (!renewals_only || held.ack == QueueAck::renew) return true;
    }
  }
  return false;
}

bool QueueSession::send_due_acks() {
  bool renews = false;
  for (auto& [name, records] : held_) {
    for (auto it = records.begin(); it != records.end();) {
      const Held& held = it->second;
      if (held.due > requested_ || (is_stopping_ && held.ack == QueueAck::renew)) {
        ++it;
        continue;
      }
      renews = renews || held.ack == QueueAck::renew;
      if (held.delivery) client_.checker.on_ack_sent(*held.delivery, held.ack, requested_);
      sent_[name].insert(*it);
      it = records.erase(it);
    }
  }
  return renews;
}

void QueueSession::fetch() {
  requested_ = client_.loop.now();
  if (epoch_ == 0) session_ = client_.checker.on_session_opened(member_, broker_);
  ShareFetchRequest request;
  // A real clock can make a renewal due after step() has looked. Such a fetch acquires nothing.
  request.is_renew_ack = send_due_acks();
  ShareTopics<ShareFetchRequest::FetchTopic, ShareFetchRequest::FetchTopic::FetchPartition> topics;
  topics.add_acks(sent_, topic_ids_);
  for (const auto& [name, assigned] : assigned_) {
    if (!fetched_.contains(name)) topics.add(assigned.topic_id, name.partition);
  }
  for (const auto& [name, records] : sent_) fetched_[name].topic_id = topic_ids_.at(name.topic);
  std::map<Uuid, std::vector<PartitionIndex>> dropped;
  for (const auto& [name, assigned] : std::exchange(fetched_, assigned_)) {
    if (!assigned_.contains(name)) dropped[assigned.topic_id].push_back(name.partition);
  }
  std::vector<ShareFetchRequest::ForgottenTopic> forgotten;
  forgotten.reserve(dropped.size());
  for (const auto& [topic_id, indexes] : dropped) forgotten.push_back({topic_id, indexes});
  request.group_id = client_.group;
  request.member_id = member_;
  request.share_session_epoch = epoch_;
  request.topics = topics.finish();
  request.forgotten_topics_data = forgotten;
  request.max_bytes = 0;
  if (!request.is_renew_ack) {
    request.max_wait_ms = 500;
    request.min_bytes = 1;
    request.max_bytes = client_.between(0, 7) == 0 ? 300 : 1 << 20;
    request.max_records = static_cast<int32_t>(client_.between(1, 60));
    request.batch_size = static_cast<int32_t>(client_.between(1, request.max_records));
    request.share_acquire_mode = static_cast<int8_t>(client_.between(0, 1));
  }
  send<ShareFetchResponse>(connection_, request, 2,
                           scope_.bind([this](auto got) { on_fetched(got); }));
}

void QueueSession::on_fetched(const Result<Answer<ShareFetchResponse>>& response) {
  if (!response && !client_.are_responses_observed) {
    for (const auto& [name, assigned] : fetched_) client_.checker.on_response_lost(name);
  }
  const bool is_comparable = epoch_ > 0 || !has_lost_opening_;
  if (!survives(response ? response->message.error_code : response.code(), response.ok())) return;
  bool has_failed = false;
  for (const auto& topic : response->message.responses) {
    for (const auto& partition : topic.partitions) {
      const TopicPartition name = name_of(topic.topic_id, partition.partition_index);
      on_ack_result(name, partition.acknowledge_error_code);
      note_error("ShareFetch", partition.error_code);
      has_failed = has_failed || partition.error_code != ErrorCode::NONE;
      const std::set<Offset> offsets = record_offsets(partition.records.bytes.value_or(Bytes()));
      for (const auto& range : partition.acquired_records) {
        for (Offset at = range.first_offset; at <= range.last_offset; at = at + 1) {
          hold(name, at, range.delivery_count, !offsets.contains(at));
        }
      }
    }
  }
  sent_.clear();
  if (!is_comparable) unprobed_.clear();
  if (!unprobed_.empty()) return probe();
  step_after(client_.up_to(client_.pause_max) + Duration::millis(has_failed ? 200 : 0));
}

void QueueSession::hold(const TopicPartition& partition, Offset offset, int16_t count,
                        bool is_gap) {
  const MonoTime now = client_.loop.now();
  if (is_gap) {
    held_[partition][offset] = {std::nullopt, QueueAck::gap, now};
    return;
  }
  const auto delivery =
      client_.checker.on_delivered({{partition, offset}, session_, count, requested_, now});
  unprobed_.emplace_back(partition, delivery);
  held_[partition][offset] = decide(offset, delivery);
}

QueueSession::Held QueueSession::decide(Offset offset, QueueChecker::DeliveryId delivery) const {
  const MonoTime now = client_.loop.now();
  const Duration lock = client_.checker.lock_duration();
  if (client_.is_draining) return {delivery, QueueAck::accept, now};
  if (offset.value % kPoisonEvery == 7) return {delivery, QueueAck::release, now};
  const int64_t percent = client_.between(0, 99);
  if (percent < 8) return {delivery, QueueAck::release, now};
  if (percent < 12) return {delivery, QueueAck::reject, now};
  if (percent < 18) return {delivery, QueueAck::renew, now + client_.up_to({lock.us * 3 / 4})};
  // The lock expires. One acceptance comes too late, or just in time, and the others never.
  if (percent < 19) return {delivery, QueueAck::accept, now + client_.up_to(lock + lock)};
  if (percent < 21) return {delivery, QueueAck::accept, MonoTime{INT64_MAX}};
  if (percent < 30) return {delivery, QueueAck::accept, now + client_.up_to({lock.us / 2})};
  return {delivery, QueueAck::accept, now};
}

void QueueSession::acknowledge(int32_t epoch) {
  using Topic = ShareAcknowledgeRequest::AcknowledgeTopic;
  requested_ = client_.loop.now();
  ShareAcknowledgeRequest request;
  request.is_renew_ack = send_due_acks();
  ShareTopics<Topic, Topic::AcknowledgePartition> topics;
  topics.add_acks(sent_, topic_ids_);
  request.group_id = client_.group;
  request.member_id = member_;
  request.share_session_epoch = epoch;
  request.topics = topics.finish();
  send<ShareAcknowledgeResponse>(connection_, request, 2,
                                 scope_.bind([this](auto response) { on_acknowledged(response); }));
}

void QueueSession::on_acknowledged(const Result<Answer<ShareAcknowledgeResponse>>& response) {
  if (!survives(response ? response->message.error_code : response.code(), response.ok())) return;
  for (const auto& topic : response->message.responses) {
    for (const auto& partition : topic.partitions) {
      on_ack_result(name_of(topic.topic_id, partition.partition_index), partition.error_code);
    }
  }
  sent_.clear();
  step_after({});
}

void QueueSession::on_ack_result(const TopicPartition& partition, ErrorCode error) {
  note_error("an acknowledgement", error);
  const MonoTime now = client_.loop.now();
  const bool is_refused = error == ErrorCode::INVALID_RECORD_STATE ||
                          error == ErrorCode::SHARE_SESSION_NOT_FOUND ||
                          error == ErrorCode::INVALID_SHARE_SESSION_EPOCH;
  for (const auto& [offset, held] : sent_[partition]) {
    if (!held.delivery) continue;
    if (is_refused) client_.checker.on_ack_refused(*held.delivery);
    if (error != ErrorCode::NONE) continue;
    client_.checker.on_ack_confirmed(*held.delivery, now);
    if (held.ack != QueueAck::renew) continue;
    // The next decision often comes after the lock would have expired without the renewal.
    Held next = decide(offset, *held.delivery);
    if (next.due == now) next.due = now + client_.up_to(client_.checker.lock_duration());
    held_[partition][offset] = next;
  }
}

bool QueueSession::survives(ErrorCode error, bool is_answered) {
  if (error == ErrorCode::NONE) {
    client_.checker.on_session_alive(session_, requested_);
    ++epoch_;
    return true;
  }
  note_error("a request", error);
  for (const auto& [name, records] : sent_) on_ack_result(name, error);
  if (epoch_ == 0 && !is_answered) has_lost_opening_ = true;
  epoch_ = 0;
  held_.clear();
  sent_.clear();
  fetched_.clear();
  probed_.clear();
  step_after(Duration::millis(client_.between(50, 500)));
  return false;
}

TopicPartition QueueSession::name_of(Uuid topic_id, PartitionIndex index) const {
  for (const auto& [topic, id] : topic_ids_) {
    if (id == topic_id) return {topic, index};
  }
  return {topic_id.str(), index};
}

void QueueSession::note_error(const char* request, ErrorCode error) {
  if (error == ErrorCode::NONE) return;
  client_.last_error =
      fmt::format("{} of {} to broker {} failed with {}", request, member_, broker_, name(error));
}

}  // namespace quokka
