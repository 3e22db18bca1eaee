#include "broker/queues/delivery/share_partition.h"

#include <algorithm>

#include "broker/queues/delivery/epoch_history.h"
#include "broker/queues/delivery/offered_batches.h"
#include "broker/replica/current_leaders.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace {

constexpr Duration kStateRetry = Duration::millis(200);
constexpr Duration kDeadLetterRetry = Duration::seconds(1);
// Each check of the locks visits all of them, so locks that expire close together share one.
constexpr Duration kLockCheckSpacing = Duration::millis(50);
// A share partition without sessions stays loaded for this long, so that its metrics last.
constexpr Duration kUnusedMax = Duration::seconds(300);
constexpr int64_t kFirstReadBytes = 1 << 20, kReadBytesMin = 16 << 10;

// A dead letter of a record in the dead-letter topic itself would come back to the group forever.
DeliveryRules rules_of(const GroupConfig& config, const std::string& topic) {
  const std::string& dead_letter_topic = config.errors_deadletterqueue_topic_name;
  return {config.share_delivery_count_limit, config.share_partition_max_record_locks,
          config.share_renew_acknowledge_enable,
          !dead_letter_topic.empty() && dead_letter_topic != topic};
}

// After these errors, the state in memory is outdated.
bool ends_ownership(ErrorCode error) {
  return error == ErrorCode::FENCED_LEADER_EPOCH || error == ErrorCode::FENCED_STATE_EPOCH ||
         error == ErrorCode::GROUP_ID_NOT_FOUND;
}

}  // namespace

// Wakes the share partition when the log has more records, a download ends or this broker stops
// leading. It then clears `slot`, the field that holds it.
class SharePartition::Watch final : public FetchWaiter {
 public:
  using Slot = std::shared_ptr<FetchWaiter> SharePartition::*;

  Watch(SharePartition& owner, Slot slot)
      : loop_(owner.loop_), lifetime_(owner.lifetime_.ticket()), owner_(&owner), slot_(slot) {}
  void wake() override {
    loop_.post([lifetime = lifetime_, owner = owner_, slot = slot_] {
      if (!lifetime.is_valid()) return;
      (owner->*slot).reset();
      owner->work();
    });
  }

 private:
  Loop& loop_;
  const Scope::Ticket lifetime_;
  SharePartition* const owner_;
  const Slot slot_;
};

// Returns a callback for any thread that runs `step` on the loop, unless the generation has ended.
template <class T, class Step>
Function<void(Result<T>)> SharePartition::on_loop(Step step) {
  return [loop = &loop_, bound = generation_.bind(std::move(step))](Result<T> result) mutable {
    loop->post([bound = std::move(bound), result = std::move(result)]() mutable {
      bound(std::move(result));
    });
  };
}

Status SharePartition::refresh() {
  const ClusterViewPtr view = ports_.view.get();
  PartitionPtr replica = ports_.replicas.find(topic_, key_.partition);
  Result<Partition::OffsetView> offsets = Error{ErrorCode::UNKNOWN_TOPIC_ID, {}};
  if (view->topic(key_.topic_id) == nullptr) {
    replica.reset();
  } else if (!replica) {
    offsets = Error{missing_partition_error(ports_.replicas, *view, topic_, key_.partition), {}};
  } else if (!replica->topic_id().is_zero() && replica->topic_id() != key_.topic_id) {
    offsets = Error{ErrorCode::INCONSISTENT_TOPIC_ID, {}};
  } else {
    offsets = replica->offsets(LeaderEpoch(), true);
  }
  if (!offsets) {
    const Error error{offsets.code(), {}};
    unload(error);
    replica_.reset();
    return error;
  }
  if (replica != replica_ || offsets->leader_epoch != offsets_.leader_epoch) {
    LeaderEpochs epochs = epochs_of(*replica->log());
    // Locks survive a new epoch of the same leader, but not another leader in between, nor the
    // truncation of a mirror by its leader. The load then compares the state with the log.
    if (replica != replica_ || offsets->leader_epoch > offsets_.leader_epoch.next() ||
        end_of_shared_history(epoch_history_, epochs, offsets->log_end) < offsets_.log_end)
      unload({ErrorCode::NOT_LEADER_OR_FOLLOWER, {}});
    epoch_history_ = epoch_history_of(std::move(epochs));
  }
  replica_ = std::move(replica);
  offsets_ = *offsets;
  config_ = ports_.configs.of(key_.group);
  if (core_) {
    core_->set_rules(rules_of(*config_, topic_));
    core_->on_log_start(offsets_.log_start);
  } else if (!is_loading_ && loop_.now() >= retry_state_at_) {
    load();
  }
  return {};
}

Status SharePartition::load_error() const {
  if (state_status_.code() == ErrorCode::FENCED_LEADER_EPOCH)
    return Error{ErrorCode::NOT_LEADER_OR_FOLLOWER, {}};
  if (state_status_.code() != ErrorCode::GROUP_ID_NOT_FOUND) return {};
  // The Java client throws an exception of its own on any code that it does not expect here.
  return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
               "The share group has no state for this partition. Fetch only assigned partitions. "
               "If __share_group_state was deleted, reset or delete the group's offsets."};
}

void SharePartition::load() {
  is_loading_ = true;
  load_share_state(loop_, ports_, {key_, replica_, offsets_.leader_epoch, config_},
                   on_loop<LoadedShareState>(
                       [this](Result<LoadedShareState> loaded) { on_loaded(std::move(loaded)); }));
}

void SharePartition::on_loaded(Result<LoadedShareState> loaded) {
  is_loading_ = false;
  if (!loaded) {
    state_status_ = loaded.error();
    log_warn_every(Duration::seconds(10),
                   "Could not load the state of the share group {} for {}: {}",
                   escape_controls(key_.group), replica_->name().str(), loaded.error().message);
    return retry_later();
  }
  state_status_ = {};
  state_epoch_ = loaded->state.state_epoch;
  history_stored_in_ = {};
  skipped_at_start_ = loaded->skipped_at_start;
  core_.emplace(loaded->state, rules_of(*config_, topic_));
  // A write resumes pending dead letters. It also stores the epoch history if a reset dropped it.
  wants_write_ = !core_->is_at_rest() ||
                 (loaded->state.epoch_history.empty() && loaded->state.start_offset.value > 0);
  work();
}

void SharePartition::unload(const Error& why) {
  if (!core_ && !is_loading_) return;
  if (core_) earlier_counts_ += core_->counts();
  core_.reset();
  generation_.restart();
  is_loading_ = is_reading_ = is_writing_ = is_sending_dead_letters_ = wants_write_ = false;
  state_status_ = dead_letter_status_ = Status();
  retry_dead_letters_at_ = {};
  lock_timer_at_.reset();
  watch_.reset();
  download_watch_.reset();
  for (std::vector<Stored>* awaiting : {&awaiting_this_write_, &awaiting_next_write_}) {
    for (Stored& done : std::exchange(*awaiting, {}))
      loop_.post([done = std::move(done), why]() mutable { done(why); });
  }
  schedule_work();
}

Isolation SharePartition::isolation() const {
  return config_->share_reads_committed ? Isolation::read_committed : Isolation::read_uncommitted;
}

bool SharePartition::can_deliver() {
  if (!core_ || is_reading_ || !state_status_) return false;
  const std::optional<Offset> next = core_->next_offset();
  if (download_watch_ && next == downloading_from_) return false;
  return next && *next < offsets_.end(isolation());
}

std::optional<Offset> SharePartition::begin_read() {
  if (!can_deliver()) return std::nullopt;
  is_reading_ = true;
  return core_->next_offset();
}

// A read lists the headers of all its batches, so it should not be much longer than needed.
int64_t SharePartition::bytes_for(int64_t records) const {
  if (bytes_per_offset_ == 0) return kFirstReadBytes;
  records = std::min<int64_t>(records, config_->share_partition_max_record_locks);
  const double bytes = 1.25 * bytes_per_offset_ * static_cast<double>(records);
  return kReadBytesMin + static_cast<int64_t>(std::min<double>(bytes, INT32_MAX));
}

std::vector<AcquiredRange> SharePartition::end_read(Offset from, const SourceRecords& records,
                                                    AcquireLimit limit) {
  is_reading_ = false;
  if (records.awaited) watch_download(from, *records.awaited);
  if (records.batches.empty() || limit.records == 0) return {};
  const BatchBoundary& last = records.batches.back();
  bytes_per_offset_ = static_cast<double>(last.position + last.bytes) /
                      static_cast<double>(last.last_offset - records.batches[0].base_offset + 1);
  // Other fetches may have waited for this read, or it may only have archived records.
  schedule_work();
  return core_->reserve(from, offered_batches(from, records), limit);
}

void SharePartition::lock(const std::vector<AcquiredRange>& reserved, const std::string& member) {
  const MonoTime now = loop_.now();
  core_->lock(reserved, member, now,
              now + Duration::millis(config_->share_record_lock_duration_ms));
  arm_lock_timer();
}

void SharePartition::unreserve(const std::vector<AcquiredRange>& reserved) {
  core_->unreserve(reserved);
  schedule_work();
}

SharePartition::Place SharePartition::enqueue(ShareWaiter::Entry entry) {
  const Place place = waiters_.insert(waiters_.end(), entry);
  watch_log();
  return place;
}

Status SharePartition::acknowledge(const std::string& member,
                                   const std::vector<Acknowledgement>& all) {
  if (!core_) {
    return Error{ErrorCode::INVALID_RECORD_STATE,
                 "The locks of these records have ended with a change of the partition's leader "
                 "or of the group's offsets."};
  }
  return core_->acknowledge(member, all,
                            loop_.now() + Duration::millis(config_->share_record_lock_duration_ms));
}

void SharePartition::store(Stored done) {
  awaiting_next_write_.push_back(std::move(done));
  wants_write_ = true;
  schedule_work();
}

// The offsets of an empty group can be reset without notice to the leaders. A write finds out,
// because its state epoch is then fenced.
void SharePartition::add_session() {
  ++sessions_;
  if (!core_) return;
  wants_write_ = true;
  schedule_work();
}

void SharePartition::remove_session() {
  if (--sessions_ == 0) unused_since_ = loop_.now();
}

void SharePartition::release_all(const std::string& member) {
  if (!core_) return;
  core_->release_all(member);
  schedule_work();
}

// The work runs in a task of its own, so that one write covers all requests that are queued.
void SharePartition::schedule_work() {
  if (std::exchange(is_work_scheduled_, true)) return;
  loop_.post(lifetime_.bind([this] {
    is_work_scheduled_ = false;
    work();
  }));
}

// Waiters come before the write, so that it also confirms their reservations.
void SharePartition::work() {
  if (!core_ && waiters_.empty()) return;
  serve_waiters();
  if (!core_) return;
  arm_lock_timer();
  watch_log();
  if (!is_writing_ && (wants_write_ || core_->has_change()) && loop_.now() >= retry_state_at_)
    write();
}

void SharePartition::serve_waiters() {
  const bool is_leader = refresh().ok();
  // A waiter that takes nothing returns to the end of the queue, and is not asked again.
  for (size_t left = waiters_.size(); left > 0 && !waiters_.empty(); --left) {
    if (is_leader && !can_deliver()) return;
    const ShareWaiter::Entry next = waiters_.front();
    next.waiter->on_deliverable(next.slot);
  }
}

// While the window is full, new records in the log change nothing.
void SharePartition::watch_log() {
  if (watch_ || waiters_.empty() || !core_ || !core_->next_offset()) return;
  watch_ = std::make_shared<Watch>(*this, &SharePartition::watch_);
  if (replica_->park(watch_, isolation(), offsets_.end(isolation()), offsets_.leader_epoch)) return;
  watch_.reset();
  schedule_work();
}

void SharePartition::watch_download(Offset from, AwaitedRecords& download) {
  downloading_from_ = from;
  download_watch_ = std::make_shared<Watch>(*this, &SharePartition::download_watch_);
  if (download.park(download_watch_)) return;
  download_watch_.reset();
  schedule_work();
}

void SharePartition::arm_lock_timer() {
  if (!core_->wake_at()) return;
  const MonoTime when = std::max(*core_->wake_at(), loop_.now() + kLockCheckSpacing);
  if (lock_timer_at_ && *lock_timer_at_ <= when) return;
  lock_timer_at_ = when;
  const auto expire_locks = [this, when] {
    if (lock_timer_at_ != when) return;
    lock_timer_at_.reset();
    core_->expire_locks(loop_.now());
    work();
  };
  loop_.call_at(when, generation_.bind(expire_locks));
}

void SharePartition::write() {
  is_writing_ = true;
  wants_write_ = false;
  awaiting_this_write_ = std::exchange(awaiting_next_write_, {});
  ShareState change = core_->take_change();
  change.state_epoch = state_epoch_;
  change.leader_epoch = offsets_.leader_epoch;
  if (std::exchange(history_stored_in_, change.leader_epoch) != change.leader_epoch)
    change.epoch_history = epoch_history_;
  // A record gets its dead letter only after it is durably given up. Otherwise a later leader
  // could still deliver it.
  std::vector<DeadLetters::Range> letters;
  if (!is_sending_dead_letters_ && loop_.now() >= retry_dead_letters_at_)
    letters = core_->dead_letters();
  ports_.store.write(
      key_, std::move(change),
      on_loop<void>([this, letters = std::move(letters)](const Status& status) mutable {
        on_written(status, std::move(letters));
      }));
}

void SharePartition::on_written(const Status& status, std::vector<DeadLetters::Range> letters) {
  if (ends_ownership(status.code())) return unload(status.error());
  is_writing_ = false;
  state_status_ = status;
  std::vector<Stored> awaiting = std::exchange(awaiting_this_write_, {});
  if (!status) {
    log_warn_every(Duration::seconds(10),
                   "Could not store the state of the share group {} for {}, so it gets no records "
                   "for now: {}",
                   escape_controls(key_.group), replica_->name().str(), status.error().message);
    if (guard_on("Q15")) core_->repeat_changes();
    history_stored_in_ = {};
    for (Stored& done : std::exchange(awaiting_next_write_, {}))
      awaiting.push_back(std::move(done));
    retry_later();
  } else if (!letters.empty()) {
    send_dead_letters(std::move(letters));
  }
  for (Stored& done : awaiting) done(status);
  work();
}

void SharePartition::send_dead_letters(std::vector<DeadLetters::Range> letters) {
  if (!rules_of(*config_, topic_).keeps_dead_letters) {
    dead_letter_status_ = {};
    return core_->archive(letters);
  }
  is_sending_dead_letters_ = true;
  DeadLetters request{key_, topic_, config_->errors_deadletterqueue_topic_name,
                      config_->errors_deadletterqueue_copy_record_enable, letters};
  auto done = [this, letters = std::move(letters)](const Status& status) {
    is_sending_dead_letters_ = false;
    dead_letter_status_ = status;
    if (status) {
      core_->archive(letters);
      return work();
    }
    retry_dead_letters_at_ = loop_.now() + kDeadLetterRetry;
    log_warn_every(Duration::seconds(10),
                   "Could not write the dead letters of the share group {} for {}: {}",
                   escape_controls(key_.group), replica_->name().str(), status.error().message);
  };
  ports_.dead_letters.write(std::move(request), on_loop<void>(std::move(done)));
}

void SharePartition::retry_later() {
  retry_state_at_ = loop_.now() + kStateRetry;
  loop_.call_at(retry_state_at_, lifetime_.bind([this] { work(); }));
}

void SharePartition::log_discarded_records() {
  const int64_t exhausted = counts().exhausted;
  const int64_t added = exhausted - std::exchange(exhausted_at_last_tick_, exhausted);
  if (added == 0 || rules_of(*config_, topic_).keeps_dead_letters) return;
  log_warn_every(
      Duration::seconds(10),
      "The share group {} has given up {} of the records of {}-{} at share.delivery.count.limit. "
      "To keep such records, set errors.deadletterqueue.topic.name for the group",
      escape_controls(key_.group), added, topic_, key_.partition.value);
}

bool SharePartition::on_tick() {
  log_discarded_records();
  if (!dead_letter_status_ && !is_sending_dead_letters_) wants_write_ = true;
  work();
  if (sessions_ > 0) return false;
  if (!core_) return !is_loading_;
  return core_->is_at_rest() && !core_->has_change() && !is_writing_ &&
         loop_.now() - unused_since_ > kUnusedMax;
}

SharePartitionStatus SharePartition::status() const {
  SharePartitionStatus status;
  status.key = key_;
  status.topic = topic_;
  status.is_loaded = is_loaded();
  status.high_watermark = offsets_.high_watermark;
  status.last_stable_offset = offsets_.last_stable_offset;
  status.reads_committed = config_ && config_->share_reads_committed;
  status.sessions = sessions_;
  status.skipped_at_start = skipped_at_start_;
  if (!state_status_) status.state_error = state_status_.error().message;
  if (!dead_letter_status_) status.dead_letter_error = dead_letter_status_.error().message;
  if (core_) core_->describe(status, loop_.now());
  status.counts = counts();
  return status;
}

DeliveryCounts SharePartition::counts() const {
  DeliveryCounts all = earlier_counts_;
  if (core_) all += core_->counts();
  return all;
}

}  // namespace quokka
