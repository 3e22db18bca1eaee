#include "broker/queues/delivery/share_shard.h"

#include <algorithm>

#include "broker/replica/current_leaders.h"

namespace quokka {
namespace {

// Each share partition stores the group id, so a long one takes more of the budget.
int64_t weight_of_partition(const std::string& group) {
  return 1 + static_cast<int64_t>(group.size() / 256);
}

bool is_same_connection(const std::weak_ptr<const void>& a, const std::weak_ptr<const void>& b) {
  return !a.owner_before(b) && !b.owner_before(a);
}

}  // namespace

void ShareShard::handle(ShareRequest request, ShareResponded done) {
  const Result<Sessions::iterator> found = session_of(request);
  const Status status = found ? update_partitions(*found, request) : found.error();
  if (!status) {
    // Clients retry at once after the session limit, so the response waits as an empty fetch does.
    const bool waits = status.code() == ErrorCode::SHARE_SESSION_LIMIT_REACHED;
    loop_.call_after(waits ? std::min(request.wait_max, Duration::seconds(5)) : Duration(),
                     [status, done = std::move(done)]() mutable { done({status, {}, {}}); });
    return;
  }
  Session& session = (*found)->second;
  // A client sends one request at a time, so it has given up on an earlier one.
  if (const auto earlier = session.operation.lock()) earlier->abandon();
  session.connection = request.connection;
  const bool closes = request.session_epoch == ShareRequest::kClosingEpoch;
  if (closes) request.limit = {};

  const auto operation = std::make_shared<ShareOperation>(loop_, ports_.reader, std::move(request));
  operations_.emplace(operation.get(), operation);
  session.operation = operation;
  std::vector<ShareSlot> slots = slots_of(operation->request(), session);
  // Each fetch begins at another partition, so that a busy one does not starve the others.
  const size_t first = static_cast<size_t>(session.next_epoch) % std::max<size_t>(1, slots.size());
  operation->start(
      std::move(slots), first,
      [this, raw = operation.get(), done = std::move(done)](std::vector<ShareSlot> ended) mutable {
        respond(raw->request(), std::move(ended), std::move(done));
        operations_.erase(raw);
      });
  if (closes) close(*found, true);
}

Result<ShareShard::Sessions::iterator> ShareShard::session_of(const ShareRequest& request) {
  const Sessions::key_type key(request.group, request.member);
  const auto session = sessions_.find(key);
  if (request.session_epoch == ShareRequest::kOpeningEpoch) {
    if (!request.is_fetch)
      return Error{ErrorCode::INVALID_SHARE_SESSION_EPOCH, "Only ShareFetch can open a session."};
    if (std::ranges::any_of(request.partitions, &ShareRequest::Named::acknowledges))
      return invalid_request("A request that opens a share session cannot acknowledge records.");
    // As in Kafka, the member keeps its locks.
    if (session != sessions_.end()) close(session, false);
    if (++budget_.sessions <= budget_.sessions_max) return sessions_.try_emplace(key).first;
    --budget_.sessions;
    return Error{ErrorCode::SHARE_SESSION_LIMIT_REACHED,
                 "The broker has " + std::to_string(budget_.sessions_max) +
                     " share sessions. Raise group.share.max.share.sessions."};
  }
  if (session == sessions_.end()) return Error{ErrorCode::SHARE_SESSION_NOT_FOUND, {}};
  if (request.session_epoch == ShareRequest::kClosingEpoch) return session;
  int32_t& next_epoch = session->second.next_epoch;
  if (request.session_epoch != next_epoch) return Error{ErrorCode::INVALID_SHARE_SESSION_EPOCH, {}};
  next_epoch = next_epoch == INT32_MAX ? 1 : next_epoch + 1;
  return session;
}

Status ShareShard::update_partitions(Sessions::iterator session, const ShareRequest& request) {
  if (!request.is_fetch || request.session_epoch == ShareRequest::kClosingEpoch) return {};
  const int64_t weight = weight_of_partition(request.group);
  for (const ShareRequest::Named& named : request.partitions) {
    if (!session->second.partitions.try_emplace(named.id).second) continue;
    if ((budget_.partitions += weight) <= budget_.partitions_max) continue;
    close(session, true);
    return Error{ErrorCode::SHARE_SESSION_LIMIT_REACHED,
                 "The share sessions of this broker have " +
                     std::to_string(budget_.partitions_max) + " partitions, which is the limit."};
  }
  for (const TopicIdPartition& id : request.forgotten) forget(session, id);
  return {};
}

void ShareShard::forget(Sessions::iterator session, const TopicIdPartition& id) {
  const auto entry = session->second.partitions.find(id);
  if (entry == session->second.partitions.end()) return;
  if (entry->second.partition) entry->second.partition->remove_session();
  session->second.partitions.erase(entry);
  budget_.partitions -= weight_of_partition(session->first.first);
}

void ShareShard::close(Sessions::iterator session, bool releases_locks) {
  if (const auto operation = session->second.operation.lock()) operation->abandon();
  auto& entries = session->second.partitions;
  while (!entries.empty()) {
    const PartitionPointer& partition = entries.begin()->second.partition;
    if (releases_locks && partition) partition->release_all(session->first.second);
    forget(session, entries.begin()->first);
  }
  sessions_.erase(session);
  --budget_.sessions;
}

// Returns the partitions that the request names or fetches, sorted by id.
std::vector<ShareSlot> ShareShard::slots_of(ShareRequest& request, Session& session) {
  const bool fetches = request.is_fetch && request.session_epoch != ShareRequest::kClosingEpoch;
  std::vector<ShareSlot> slots;
  auto named = request.partitions.cbegin();
  auto entry = fetches ? session.partitions.begin() : session.partitions.end();
  const ClusterViewPtr view = ports_.view.get();
  const TopicView* topic = nullptr;
  bool may_read = false;
  while (named != request.partitions.cend() || entry != session.partitions.end()) {
    const bool is_fetched = entry != session.partitions.end() &&
                            (named == request.partitions.cend() || entry->first <= named->id);
    ShareSlot slot{{is_fetched ? entry->first : named->id}};
    const TopicIdPartition& id = slot.part.id;
    if (named != request.partitions.cend() && named->id == id) slot.named = &*named++;
    if (slots.empty() || slots.back().part.id.topic_id != id.topic_id) {
      topic = view->topic(id.topic_id);
      may_read = topic != nullptr && request.may_read(topic->name);
    }
    Session::Entry* kept = is_fetched ? &entry++->second : nullptr;
    if (kept != nullptr) slot.partition = kept->partition;

    Status found;
    if (may_read) {
      found = look_up(request.group, *topic, slot);
    } else if (topic != nullptr) {
      found = Error{ErrorCode::TOPIC_AUTHORIZATION_FAILED, "The client needs Read on the topic."};
    } else {
      found = Error{
          view->brokers().empty() ? ErrorCode::NOT_LEADER_OR_FOLLOWER : ErrorCode::UNKNOWN_TOPIC_ID,
          {}};
    }
    if (slot.named != nullptr && slot.named->acknowledges) slot.part.acknowledged = found;
    if (kept != nullptr) {
      slot.is_fetched = true;
      slot.known_error = kept->known_error;
      slot.part.fetched = found;
      if (!kept->partition && slot.partition) (kept->partition = slot.partition)->add_session();
    }
    slots.push_back(std::move(slot));
  }
  return slots;
}

// Share partitions are created only for replicas of this broker, which bounds their number.
Status ShareShard::look_up(const std::string& group, const TopicView& topic, ShareSlot& slot) {
  slot.part.topic = topic.name;
  if (slot.partition) return {};
  const PartitionIndex index = slot.part.id.partition;
  if (!ports_.replicas.find(topic.name, index))
    return Error{missing_partition_error(ports_.replicas, *ports_.view.get(), topic.name, index),
                 {}};
  const SharePartitionKey key{group, topic.id, index};
  PartitionPointer& partition = partitions_[key];
  if (!partition) partition = std::make_shared<SharePartition>(loop_, ports_, key, topic.name);
  slot.partition = partition;
  return {};
}

// As in Kafka, the response omits the partitions of the session that have nothing new.
void ShareShard::respond(const ShareRequest& request, std::vector<ShareSlot> slots,
                         ShareResponded done) {
  ShareResponse response;
  response.lock_duration =
      Duration::millis(ports_.configs.of(request.group)->share_record_lock_duration_ms);
  const auto session = sessions_.find({request.group, request.member});
  for (ShareSlot& slot : slots) {
    const ErrorCode error = slot.part.fetched.code();
    const bool has_changed = slot.is_fetched && slot.known_error != error;
    if (has_changed && session != sessions_.end()) {
      const auto entry = session->second.partitions.find(slot.part.id);
      if (entry != session->second.partitions.end()) entry->second.known_error = error;
    }
    if (has_changed || error != ErrorCode::NONE || !slot.part.acquired.empty() ||
        (slot.named != nullptr && slot.named->acknowledges))
      response.partitions.push_back(std::move(slot.part));
  }
  done(std::move(response));
}

void ShareShard::on_departure(const std::string& group, const std::string& member,
                              const std::weak_ptr<const void>& connection) {
  const auto session = sessions_.find({group, member});
  if (session != sessions_.end() && is_same_connection(session->second.connection, connection))
    close(session, true);
}

void ShareShard::on_tick() {
  for (auto session = sessions_.begin(); session != sessions_.end();) {
    const auto current = session++;
    if (current->second.connection.expired()) close(current, true);
  }
  for (auto each = partitions_.begin(); each != partitions_.end();) {
    // Sessions and running operations hold further references.
    if (each->second->on_tick() && each->second.use_count() == 1) {
      dropped_counts_ += each->second->counts();
      each = partitions_.erase(each);
    } else {
      ++each;
    }
  }
}

void ShareShard::add_status(ShareStatus& status) const {
  status.counts += dropped_counts_;
  for (const auto& [key, partition] : partitions_) {
    status.counts += partition->counts();
    if (partition->is_led_here()) status.partitions.push_back(partition->status());
  }
}

}  // namespace quokka
