// WriteTxnMarkers (key 27), versions 0-1: the transaction coordinator ends transactions in the partitions that this broker leads. Answered when each marker
// is committed, or after request.timeout.ms.
//
// A marker in __consumer_offsets goes through the group's coordinator, which takes up or drops the offsets of the transaction where the marker lies in the
// log. A marker of an older epoch of the producer is INVALID_PRODUCER_EPOCH, of an older coordinator TRANSACTION_COORDINATOR_FENCED.
#include <atomic>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/config/configuration.h"
#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/replica/append_queue.h"
#include "broker/replica/replica_table.h"
#include "broker/request/gathering.h"
#include "broker/request/partition_answers.h"
#include "broker/request/producer_connections.h"
#include "protocol/base/mutex.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/write_txn_markers.h"
#include "protocol/records/control_record.h"

namespace quokka {

namespace write_txn_markers {
namespace {

struct Parts {
  const ConfigSnapshotPtr settings;
  ReplicaTable& replicas;
  GroupCoordinator& groups;
  ProducerConnections& connections;
};

using MarkerResult = WriteTxnMarkersResponse::WritableTxnMarkerResult;
using TopicResult = MarkerResult::WritableTxnMarkerTopicResult;
using PartitionResult = TopicResult::WritableTxnMarkerPartitionResult;

struct Target {
  size_t marker = 0;
  std::string_view topic;  // borrowed from the call
  PartitionIndex partition;
  LeaderEpoch leader_epoch;
  ErrorCode error = ErrorCode::UNKNOWN_SERVER_ERROR;
};

// Settles a marker that does not wait for replication, because it was refused or is committed already.
class MarkerAppend final : public AppendQueue::Requester {
 public:
  explicit MarkerAppend(Function<void(ErrorCode)> done) : done_(std::move(done)) {}
  void on_appended(size_t, const Partition::Append& append, Duration) override {
    if (append.result.code() == kTopicIsMirror) return settle(ErrorCode::NONE);
    if (!append.result || !append.result->waits) settle(append.result.code());
  }
  void on_leadership_ended(size_t) override { settle(ErrorCode::NOT_LEADER_OR_FOLLOWER); }
  // Any thread. The first result counts.
  void settle(ErrorCode error) {
    if (!is_settled_.exchange(true)) done_(error);
  }

 private:
  Function<void(ErrorCode)> done_;
  std::atomic<bool> is_settled_{false};
};

// The markers of one request until all are settled, on any thread.
class MarkersWriting : public std::enable_shared_from_this<MarkersWriting> {
 public:
  MarkersWriting(const Parts& parts, CallPtr call, Decoded<WriteTxnMarkersRequest> decoded, bool is_allowed)
      : parts_(parts), call_(std::move(call)), loop_(call_->loop()), decoded_(std::move(decoded)), is_allowed_(is_allowed) {}

  void run() {
    size_t index = 0;
    for (const auto& marker : decoded_.request.markers) {
      for (const auto& topic : marker.topics) {
        for (size_t i = 0; i < topic.partition_indexes.size(); ++i)
          targets_.push_back({index, topic.name, topic.partition_indexes[i], i < topic.leader_epochs.size() ? topic.leader_epochs[i] : LeaderEpoch()});
      }
      ++index;
    }
    const auto gathering = Gathering::begin(loop_, [self = shared_from_this()] { self->close_connections(); });
    for (size_t i = 0; i < targets_.size(); ++i)
      write(targets_[i], gathering->expect<ErrorCode>([self = shared_from_this(), i](ErrorCode error) { self->targets_[i].error = error; }));
    gathering->all_are_asked();
  }

 private:
  void write(const Target& target, Function<void(ErrorCode)> settle) {
    const auto& marker = decoded_.request.markers[target.marker];
    const std::string_view topic = target.topic;
    const PartitionIndex index = target.partition;
    if (!is_allowed_) return settle(ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
    if (marker.producer_id.value < 0 || marker.producer_epoch.value < 0) return settle(ErrorCode::UNKNOWN_SERVER_ERROR);
    const EndTransactionMarker end{marker.transaction_result ? ControlRecordType::COMMIT : ControlRecordType::ABORT, marker.coordinator_epoch};
    const PartitionPtr partition = parts_.replicas.find(topic, index);
    if (!partition) return settle(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    const TransactionGuard guard{0, {call_->peer().connected_at, true}, marker.transaction_number, target.leader_epoch};
    if (topic == kGroupMetadataTopic) return parts_.groups.write_marker(index, marker.producer_id, marker.producer_epoch, end, guard, std::move(settle));
    const Result<Partition::AppendPermit> permit = partition->permit_append(-1);
    // A mirror has rejected the records of this transaction, and a marker would take the offset of a source record.
    // A fenced topic returns the same error, but its open transactions must still end.
    if (permit.code() == kTopicIsMirror && partition->state().is_mirror) return settle(ErrorCode::NONE);
    if (!permit && permit.code() != kTopicIsMirror) return settle(permit.code());
    const LeaderEpoch leader_epoch = permit ? permit->leader_epoch : partition->leader_epoch();
    const int64_t now_ms = loop_.wall_now().ms;
    BatchToAppend batch(write_end_transaction_marker(marker.producer_id, marker.producer_epoch, end, now_ms), now_ms);
    const auto once = std::make_shared<MarkerAppend>(std::move(settle));
    const MonoTime give_up = loop_.now() + Duration::millis(parts_.settings->config.request_timeout_ms);
    Partition::Append append{std::move(batch), leader_epoch, AppendOrigin::COORDINATOR, [once](ErrorCode error) { once->settle(error); },
                             {give_up, Partition::AckWhen::committed}, guard};
    AppendQueue::in(call_->append_queue(), loop_).add(partition, std::move(append), once, 0);
  }

  void close_connections() {
    const auto gathering = Gathering::begin(loop_, [self = shared_from_this()] { self->answer(); });
    std::optional<size_t> previous;
    for (const Target& target : targets_) {
      if (target.error != ErrorCode::NONE || std::exchange(previous, target.marker) == target.marker) continue;
      const auto& marker = decoded_.request.markers[target.marker];
      if (!marker.transaction_result) parts_.connections.on_abort_marker({marker.producer_id, marker.producer_epoch}, gathering->expect());
    }
    gathering->all_are_asked();
  }

  // A producer has one entry, with the partitions of all its markers: who asks keeps the last entry of each. One without partitions has none.
  void answer() {
    if (std::ranges::count(targets_, kLateRequest, &Target::error) > 0) return call_->close(kRequestMayBeLate);
    std::map<ProducerId, PartitionAnswers<TopicResult, PartitionResult>> topics;
    for (const Target& each : targets_)
      topics[decoded_.request.markers[each.marker].producer_id].add(each.topic, {each.partition, each.error});
    std::vector<MarkerResult> results;
    for (auto& [producer, answers] : topics) results.push_back({producer, answers.array()});
    WriteTxnMarkersResponse response;
    response.markers = results;
    reply(std::move(call_), response);
  }

  const Parts parts_;
  CallPtr call_;
  Loop& loop_;
  Decoded<WriteTxnMarkersRequest> decoded_;
  const bool is_allowed_;
  std::vector<Target> targets_;
};

void handle(CallPtr call, Decoded<WriteTxnMarkersRequest> decoded, const Configuration& configuration, ReplicaTable& replicas,
            GroupCoordinator& groups, ProducerConnections& connections, const Access& access) {
  const Parts parts{configuration.get(), replicas, groups, connections};
  // kafka-transactions.sh ends what hangs with this request, as whoever may alter the cluster.
  const bool is_allowed = access.has_shortcut() || access.allows_cluster();
  std::make_shared<MarkersWriting>(parts, std::move(call), std::move(decoded), is_allowed)->run();
}

}  // namespace
}  // namespace write_txn_markers

void handle_write_txn_markers(Services& services, CallPtr call) { run_handler(&write_txn_markers::handle, services, std::move(call)); }

}  // namespace quokka
