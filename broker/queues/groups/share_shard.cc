#include "broker/queues/groups/share_shard.h"

#include <algorithm>
#include <memory>

#include "broker/queues/groups/share_records.h"
#include "broker/queues/groups/shown_group_id.h"
#include "broker/queues/groups/state_calls.h"
#include "protocol/base/log.h"

namespace quokka {
namespace share_shard {
namespace {

// A batch ends after the record that reaches this size, which is far below message.max.bytes.
constexpr size_t kBatchBytes = 128 << 10;
// The pause before ZooKeeper is asked again about a topic that is missing from the metadata.
constexpr Duration kTopicCheckPause = Duration::seconds(5);

Error write_error(ErrorCode error) {
  const bool has_moved = error == ErrorCode::NOT_LEADER_OR_FOLLOWER ||
                         error == ErrorCode::KAFKA_STORAGE_ERROR ||
                         error == ErrorCode::FENCED_LEADER_EPOCH;
  return {has_moved ? ErrorCode::NOT_COORDINATOR : ErrorCode::COORDINATOR_NOT_AVAILABLE,
          "Failed to commit the change of the group to __consumer_offsets: " +
              std::string(name(error))};
}

Error rejected() {
  return {ErrorCode::COORDINATOR_NOT_AVAILABLE,
          "__consumer_offsets has rejected the change of the group. The broker's log has the "
          "cause."};
}

Error not_a_share_group(const std::string& group) {
  return {ErrorCode::GROUP_ID_NOT_FOUND,
          "Group " + shown_group_id(group) + " is not a share group."};
}

// Stores the partition's leader epoch after a reset, so that a later leader can detect a
// truncation. InitializeShareGroupState has no field for it, but ReadShareGroupState stores the
// reader's epoch.
void store_epoch_if_missing(ShareStateStore& store, const SharePartitionKey& key, LeaderEpoch epoch,
                            ShareStateStore::Done done) {
  store.summarize(
      key, [&store, key, epoch, done = std::move(done)](const Result<ShareState>& summary) mutable {
        if (!summary) return done(summary.error());
        if (summary->leader_epoch.value >= 0) return done(Status());
        store.read(key, epoch, [report = std::move(done)](const Result<ShareState>& read) mutable {
          // After FENCED_LEADER_EPOCH, a newer leader has stored its own epoch.
          report(read || read.code() == ErrorCode::FENCED_LEADER_EPOCH ? Status() : read.error());
        });
      });
}

void initialize(ShareStateStore& store, const SharePartitionKey& key, int32_t state_epoch,
                const ShareStateJob::Step& step, ShareStateStore::Done done) {
  auto store_epoch = [&store, key, epoch = step.leader_epoch,
                      done = std::move(done)](const Status& initialized) mutable {
    if (!initialized || epoch.value < 0) return done(initialized);
    store_epoch_if_missing(store, key, epoch, std::move(done));
  };
  store.initialize(key, state_epoch, *step.start, std::move(store_epoch));
}

}  // namespace
}  // namespace share_shard

ShareGroupShard::ShareGroupShard(ShareGroupSettings settings, Ports ports)
    : ports_(std::move(ports)), core_(std::move(settings), ports_.topics) {}

bool ShareGroupShard::has(const std::string& group) const {
  return core_.groups().contains(group) && !ports_.is_other_group(group);
}

// --- Requests

template <class T>
void ShareGroupShard::respond_when_committed(Result<T> result, Function<void(Result<T>)> done) {
  ports_.journal.when_committed(
      [response = std::move(result), respond = std::move(done)](ErrorCode error) mutable {
        if (error != ErrorCode::NONE) return respond(share_shard::write_error(error));
        respond(std::move(response));
      });
}

void ShareGroupShard::heartbeat(const ShareHeartbeat& beat,
                                Function<void(Result<ShareHeartbeatReply>)> done) {
  if (ports_.is_other_group(beat.group)) return done(share_shard::not_a_share_group(beat.group));
  Result<ShareGroupEffects> admitted = core_.on_heartbeat(beat, now());
  if (!admitted) return done(admitted.error());
  if (!perform(beat.group, *std::move(admitted)) || !advance(beat.group))
    return done(share_shard::rejected());
  ShareGroupEffects effects;
  ShareHeartbeatReply reply = core_.reply_to(beat, effects);
  if (!perform(beat.group, std::move(effects))) return done(share_shard::rejected());
  respond_when_committed<ShareHeartbeatReply>(std::move(reply), std::move(done));
}

void ShareGroupShard::describe(const std::string& group,
                               Function<void(Result<ShareGroupDescription>)> done) {
  if (group.empty()) return done(Error{ErrorCode::INVALID_GROUP_ID, "The group id is empty."});
  if (ports_.is_other_group(group)) return done(share_shard::not_a_share_group(group));
  const Result<const ShareGroup*> found = core_.find(group);
  if (!found) return respond_when_committed<ShareGroupDescription>(found.error(), std::move(done));
  respond_when_committed<ShareGroupDescription>((*found)->describe(), std::move(done));
}

void ShareGroupShard::describe_offsets(const ShareOffsetsQuery& query,
                                       Function<void(Result<ShareOffsets>)> done) {
  if (query.group.empty())
    return done(Error{ErrorCode::INVALID_GROUP_ID, "The group id is empty."});
  const ShareGroupState none;
  const Result<const ShareGroup*> found = core_.find(query.group);
  read_share_offsets(ports_.loop, ports_.broker, ports_.topics, found ? (*found)->state : none,
                     query, [this, respond = std::move(done)](ShareOffsets offsets) mutable {
                       respond_when_committed<ShareOffsets>(std::move(offsets), std::move(respond));
                     });
}

void ShareGroupShard::alter_offsets(const ShareOffsetsChange& change, Changed done) {
  if (ports_.is_other_group(change.group))
    return done(share_shard::not_a_share_group(change.group));
  perform_change(change.group, core_.on_alter_offsets(change, now()), std::move(done));
}

void ShareGroupShard::delete_offsets(const std::string& group,
                                     const std::vector<std::string>& topics, Changed done) {
  if (ports_.is_other_group(group)) return done(share_shard::not_a_share_group(group));
  perform_change(group, core_.on_delete_offsets(group, topics), std::move(done));
}

void ShareGroupShard::delete_group(const std::string& group, Changed done) {
  perform_change(group, core_.on_delete_group(group), std::move(done));
}

void ShareGroupShard::perform_change(const std::string& group,
                                     Result<ShareGroupCore::Change> change, Changed done) {
  if (!change) return done(change.error());
  if (!change->effects.job) return done(std::move(change->items));
  auto merge = [items = std::move(change->items), steps = change->effects.job->steps,
                respond = std::move(done)](Result<std::vector<Status>> results) mutable {
    if (!results) return respond(results.error());
    for (size_t i = 0; i < steps.size(); ++i) {
      if (!(*results)[i]) items[steps[i].item] = (*results)[i];
    }
    respond(std::move(items));
  };
  perform(group, std::move(change->effects), std::move(merge));
}

// --- Effects

bool ShareGroupShard::perform(const std::string& group, ShareGroupEffects effects, Changed done) {
  const bool is_appended = append(group, effects.records);
  if (is_appended) {
    for (const std::string& note : effects.notes) log_info("{} (share group {})", note, group);
  } else {
    core_.on_rejected(group, ports_.loop.now());
  }
  if (effects.job) {
    ports_.journal.when_committed([this, group, is_appended, load = scope_.ticket(),
                                   job = *std::move(effects.job),
                                   respond = std::move(done)](ErrorCode error) mutable {
      if (!load.is_valid()) {
        if (respond) respond(share_shard::write_error(ErrorCode::NOT_LEADER_OR_FOLLOWER));
        return;
      }
      Status announced;
      if (error != ErrorCode::NONE) announced = share_shard::write_error(error);
      if (!is_appended) announced = share_shard::rejected();
      run_job(group, std::move(job), std::move(announced), std::move(respond));
    });
  }
  arm_timer();
  return is_appended;
}

bool ShareGroupShard::append(const std::string& group,
                             const std::vector<ShareGroupRecord>& records) {
  for (size_t next = 0; next < records.size();) {
    std::vector<JournalEntry> batch;
    for (size_t bytes = 0; next < records.size() && bytes < share_shard::kBatchBytes; ++next) {
      const JournalEntry& entry =
          batch.emplace_back(encode_share_group_record(group, records[next]));
      bytes += entry.key.size() + (entry.value ? entry.value->size() : 0);
    }
    const uint64_t applied_before = applied_records_;
    ports_.journal.append(batch, {}, [group](ErrorCode error) {
      if (error == ErrorCode::NONE || error == ErrorCode::NOT_LEADER_OR_FOLLOWER) return;
      log_warn_every(Duration::seconds(10),
                     "Failed to write a change of share group {} to __consumer_offsets: {}", group,
                     error);
    });
    // The journal applies the records before it returns, unless the log rejects them.
    if (applied_records_ == applied_before) return false;
  }
  return true;
}

void ShareGroupShard::run_job(const std::string& group, ShareStateJob planned, Status announced,
                              Changed done) {
  const auto job = std::make_shared<const ShareStateJob>(std::move(planned));
  const Error unloaded = share_shard::write_error(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  auto start = [this, group, job, announced, unloaded, load = scope_.ticket()](
                   size_t index, ShareStateStore::Done report) {
    if (!load.is_valid()) return report(unloaded);
    if (!announced) return report(announced);
    const ShareStateJob::Step& step = job->steps[index];
    SharePartitionKey key{group, step.topic, step.partition};
    if (!step.start) return ports_.broker.store().erase(std::move(key), std::move(report));
    share_shard::initialize(ports_.broker.store(), key, job->state_epoch, step, std::move(report));
  };
  run_state_calls(ports_.loop, job->steps.size(), std::move(start),
                  [this, group, job, unloaded, load = scope_.ticket(),
                   respond = std::move(done)](std::vector<Status> results) mutable {
                    if (load.is_valid())
                      return finish_job(group, *job, std::move(results), std::move(respond));
                    if (respond) respond(unloaded);
                  });
}

void ShareGroupShard::finish_job(const std::string& group, const ShareStateJob& job,
                                 std::vector<Status> results, Changed done) {
  const auto failed =
      std::find_if(results.begin(), results.end(), [](const Status& each) { return !each; });
  if (failed != results.end()) {
    log_warn_every(Duration::seconds(10),
                   "Failed to initialize or delete the share state of group {}: {} ({})", group,
                   failed->error().message, failed->code());
  }
  const bool is_confirmed = perform(group, core_.on_job_done(group, job, results, now()));
  advance(group);
  if (!done) return;
  if (!is_confirmed) return done(share_shard::rejected());
  respond_when_committed<std::vector<Status>>(std::move(results), std::move(done));
}

void ShareGroupShard::arm_timer() {
  const std::optional<MonoTime> wanted = core_.wake_at();
  if (!wanted || (timer_.is_pending() && timer_at_ <= *wanted)) return;
  timer_at_ = *wanted;
  timer_.call_at(*wanted, [this] {
    for (const std::string& group : core_.take_due(ports_.loop.now())) {
      if (perform(group, core_.on_due(group, ports_.loop.now()))) advance(group);
    }
    arm_timer();
  });
}

// --- Deleted topics

// The metadata alone is no proof: it may be stale, and erased state would make the group skip or
// repeat records.
void ShareGroupShard::check_topics() {
  if (is_checking_topics_ || ports_.journal.phase() != Journal::Phase::active) return;
  std::map<TopicId, std::string> missing = core_.missing_topics();
  if (missing.empty()) return;
  is_checking_topics_ = true;
  ports_.find_deleted(std::move(missing),
                      [this, load = scope_.ticket()](std::set<TopicId> deleted) {
                        ports_.loop.post([this, load, ids = std::move(deleted)] {
                          if (load.is_valid()) on_topics_deleted(ids);
                        });
                      });
}

void ShareGroupShard::on_topics_deleted(const std::set<TopicId>& ids) {
  if (!ids.empty()) {
    for (const auto& [id, group] : core_.groups()) {
      if (perform(id, core_.on_topics_deleted(id, ids))) advance(id);
    }
  }
  is_checking_topics_ = !core_.missing_topics().empty();
  if (!is_checking_topics_) return;
  scope_.call_after(share_shard::kTopicCheckPause, [this] {
    is_checking_topics_ = false;
    check_topics();
  });
}

// --- The log

Status ShareGroupShard::apply(const JournalRecord& record) {
  const Result<DecodedShareGroupRecord> decoded = decode_share_group_record(record);
  if (!decoded) return decoded.error();
  ++applied_records_;
  core_.apply(decoded->group, decoded->record, ports_.loop.now());
  return {};
}

void ShareGroupShard::on_loaded() {
  core_.on_loaded(ports_.loop.now());
  arm_timer();
  check_topics();
}

void ShareGroupShard::end_session_at(const GroupMemberKey& member, MonoTime end) {
  core_.end_session_at(member, end);
  arm_timer();
}

void ShareGroupShard::on_unloaded() {
  scope_.restart();
  is_checking_topics_ = false;
  core_.on_unloaded();
}

}  // namespace quokka
