#include "broker/txn/marker_sender.h"

#include <utility>

#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {

namespace {

constexpr int16_t kMarkerVersion = 1;
using Marker = WriteTxnMarkersRequest::WritableTxnMarker;

}  // namespace

void MarkerSender::send(MarkerOrder order, LeaderEpoch coordinator_epoch, Scope::Ticket coordinating, OnWritten on_written) {
  auto job = std::make_shared<Job>(Job{std::move(order), coordinator_epoch, std::move(coordinating), std::move(on_written)});
  scope_.post([this, job] {
    for (const TopicPartition& partition : job->order.partitions) route({job, partition, std::nullopt});
  });
}

void MarkerSender::route(Entry entry) {
  if (!entry.job->coordinating.is_valid()) return;
  const ClusterViewPtr view = client_.view();
  const PartitionView* partition = view->partition(entry.partition);
  if (partition == nullptr) {
    if (!entry.unknown_since) entry.unknown_since = scope_.loop().now();
    if (view->brokers().empty() || scope_.loop().now() - *entry.unknown_since < settings_.unknown_max) return try_later(std::move(entry));
    log_info("Skipping the transaction marker of transactional id {} for {}: the partition was deleted", entry.job->order.id, entry.partition);
    return entry.job->on_written(entry.partition);
  }
  entry.unknown_since.reset();
  if (view->endpoint(partition->leader, settings_.link.listener) == nullptr) return try_later(std::move(entry));
  const BrokerId leader = partition->leader;
  queues_[leader].waiting.push_back(std::move(entry));
  // What is routed in this turn of the loop goes in one request.
  scope_.post([this, leader] { advance(leader); });
}

void MarkerSender::advance(BrokerId broker) {
  Queue& queue = queues_[broker];
  if (queue.busy || queue.waiting.empty()) return;
  const bool has_route = client_.has_route(broker);
  const ClusterViewPtr view = client_.view();
  std::vector<Entry> sent, moved;
  while (!queue.waiting.empty() && sent.size() < settings_.request_markers_max) {
    Entry entry = std::move(queue.waiting.front());
    queue.waiting.pop_front();
    if (!entry.job->coordinating.is_valid()) continue;
    const PartitionView* partition = view->partition(entry.partition);
    if (partition == nullptr || partition->leader != broker) {
      moved.push_back(std::move(entry));
    } else if (!has_route) {
      try_later(std::move(entry));
    } else {
      entry.leader_epoch = partition->leader_epoch;
      sent.push_back(std::move(entry));
    }
  }
  // Their leader has changed while they waited for the previous request.
  for (Entry& entry : moved) route(std::move(entry));
  if (!sent.empty()) send_request(broker, std::move(sent));
}

void MarkerSender::send_request(BrokerId broker, std::vector<Entry> sent) {
  // Entries of a job come side by side, and its partitions sorted by topic; if not, the same marker is named twice, which does no harm.
  std::deque<std::deque<std::vector<PartitionIndex>>> indexes;
  std::deque<std::vector<LeaderEpoch>> epochs;
  std::deque<std::vector<Marker::WritableTxnMarkerTopic>> topics;
  std::vector<Marker> markers;
  std::vector<TopicPartition> partitions;
  const Job* last = nullptr;
  for (const Entry& entry : sent) {
    partitions.push_back(entry.partition);
    if (entry.job.get() != last) {
      last = entry.job.get();
      Marker& marker = markers.emplace_back();
      marker.producer_id = last->order.producer.id;
      marker.producer_epoch = last->order.producer.epoch;
      marker.transaction_result = last->order.commit;
      marker.coordinator_epoch = last->coordinator_epoch.value;
      marker.transaction_number = last->order.transaction_number;
      topics.emplace_back();
      indexes.emplace_back();
    }
    if (topics.back().empty() || topics.back().back().name != entry.partition.topic) {
      topics.back().push_back({entry.partition.topic, {}});
      indexes.back().emplace_back();
      epochs.emplace_back();
    }
    epochs.back().push_back(entry.leader_epoch);
    topics.back().back().leader_epochs = epochs.back();
    indexes.back().back().push_back(entry.partition.partition);
  }
  for (size_t i = 0; i < markers.size(); ++i) {
    for (size_t t = 0; t < topics[i].size(); ++t) topics[i][t].partition_indexes = indexes[i][t];
    markers[i].topics = topics[i];
  }
  WriteTxnMarkersRequest request;
  request.markers = markers;
  queues_[broker].busy = true;
  const Recipient leader = Recipient::leading(broker, std::move(partitions));
  client_.send<WriteTxnMarkersResponse>(leader, request, {kMarkerVersion}, [this, broker, sent = std::move(sent)](auto answer) mutable {
    queues_[broker].busy = false;
    if (answer) {
      settle(std::move(sent), answer->message.markers);
    } else {
      log_warn_every(Duration::seconds(5), "Failed to send transaction markers (WriteTxnMarkers) to broker {}. Retrying. Cause: {}", broker,
                     answer.error().message);
      for (Entry& entry : sent)
        if (guard_on("markers lost")) try_later(std::move(entry));
    }
    advance(broker);
  });
}

void MarkerSender::settle(std::vector<Entry> sent, const Array<WriteTxnMarkersResponse::WritableTxnMarkerResult>& results) {
  std::map<std::pair<ProducerId, TopicPartition>, ErrorCode> errors;
  for (const auto& marker : results) {
    for (const auto& topic : marker.topics) {
      for (const auto& partition : topic.partitions)
        errors[{marker.producer_id, {std::string(topic.name), partition.partition_index}}] = partition.error_code;
    }
  }
  for (Entry& entry : sent) {
    const auto found = errors.find({entry.job->order.producer.id, entry.partition});
    settle(std::move(entry), found == errors.end() ? ErrorCode::UNKNOWN_SERVER_ERROR : found->second);
  }
}

void MarkerSender::settle(Entry entry, ErrorCode error) {
  const MarkerOrder& order = entry.job->order;
  if (!entry.job->coordinating.is_valid()) return;
  switch (error) {
    case ErrorCode::NONE: return entry.job->on_written(entry.partition);
    case ErrorCode::INVALID_PRODUCER_EPOCH:
      // A later epoch has written there, so this transaction has nothing open: better than Kafka, whose transaction never completes then.
      log_error(
          "Transaction marker of transactional id {} for {} was rejected: the partition has records of a newer producer "
          "epoch than {}",
          order.id, entry.partition, order.producer.epoch);
      return entry.job->on_written(entry.partition);
    case ErrorCode::UNSUPPORTED_FOR_MESSAGE_FORMAT:
    case ErrorCode::UNSUPPORTED_VERSION:
      log_warn("Transaction marker of transactional id {} for {} was rejected: the partition does not support transactions ({})", order.id,
               entry.partition, error);
      return entry.job->on_written(entry.partition);
    case ErrorCode::TRANSACTION_COORDINATOR_FENCED:
      // Another broker coordinates the transaction; word of it is on its way here.
      log_warn("Cancelling the transaction marker of transactional id {} for {}: another broker is the transaction coordinator now", order.id,
               entry.partition);
      return;
    default:
      log_debug("Retrying the transaction marker of transactional id {} for {}: {}", order.id, entry.partition, error);
      return try_later(std::move(entry));
  }
}

void MarkerSender::try_later(Entry entry) {
  later_.push_back(std::move(entry));
  if (timer_.is_pending()) return;
  timer_.call_after(settings_.retry_pause, [this] {
    std::vector<Entry> again;
    again.swap(later_);
    for (Entry& each : again) route(std::move(each));
  });
}

}  // namespace quokka
