#include "broker/remote/tier_scheduler.h"

#include <algorithm>

#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

bool has_tier_work(Partition& partition) {
  return PartitionTier(partition).has_work() && !is_internal_topic(partition.name().topic);
}

}  // namespace

bool TierScheduler::is_obsolete(const Slot& slot) const {
  const PartitionPtr& partition = slot.tiered->partition();
  return replicas_.find(partition->name().topic, partition->name().partition) != partition ||
         !has_tier_work(*partition);
}

void TierScheduler::poll() {
  // Transfers come first, because a partition would lose its turn during its upkeep.
  start_transfers();
  for (const PartitionPtr& partition : replicas_.all()) {
    if (!has_tier_work(*partition) || slot_of(partition->name())) continue;
    auto slot = std::make_shared<Slot>(std::make_shared<TieredPartition>(context_, partition));
    const MutexLock lock(mutex_);
    slots_.emplace(partition->name(), std::move(slot));
  }
  for (const SlotPtr& slot : all_slots()) {
    // A slot stays until its task has ended, so that a partition never has two writers here.
    if (slot->is_running) continue;
    const Partition& partition = *slot->tiered->partition();
    if (is_obsolete(*slot)) {
      if (slot->queued_bytes) std::erase(transfer_queue_, slot);
      const MutexLock lock(mutex_);
      slots_.erase(partition.name());
    } else if (slot->due <= context_.loop.now() || slot->config != partition.config() ||
               slot->leader_epoch != partition.leader_epoch() ||
               slot->was_unconfirmed != context_.hold().awaits_confirmation() ||
               (!slot->had_store && monitor_.is_usable())) {
      start_upkeep(slot);
    }
  }
  update_throttle();
}

void TierScheduler::update_throttle() {
  const MonoTime now = context_.loop.now();
  if (now < throttle_due_) return;
  throttle_due_ = now + DirectorySpace::kProbeInterval;
  std::vector<PartitionTiering> uploading;
  for (const SlotPtr& slot : all_slots()) {
    // The status of every idle partition each second would be too expensive.
    const bool may_be_behind = slot->queued_bytes || slot->is_running ||
                               throttle_.has_quota(slot->tiered->partition()->name());
    if (may_be_behind && !is_obsolete(*slot)) uploading.push_back(slot->tiered->status());
  }
  throttle_.update(uploading, monitor_.is_usable(), now);
}

PartitionTiering TierScheduler::status_of(const Slot& slot) const {
  PartitionTiering status = slot.tiered->status();
  status.produce_quota = throttle_.enforced_quota(status.partition, context_.loop.now());
  return status;
}

void TierScheduler::start_upkeep(const SlotPtr& slot) {
  slot->leader_epoch = slot->tiered->partition()->leader_epoch();
  slot->config = slot->tiered->partition()->config();
  slot->was_unconfirmed = context_.hold().awaits_confirmation();
  slot->is_running = true;
  ++tasks_;
  ports_.upkeep.run([this, slot] {
    // This is read late, so that the tasks in the queue do not each wait for a store that is down.
    const bool has_store = monitor_.is_usable();
    const TieredPartition::Upkeep upkeep = slot->tiered->keep_up(has_store);
    if (upkeep.status.code() == ErrorCode::NETWORK_EXCEPTION) monitor_.suspect();
    context_.loop.post([this, slot, has_store, upkeep] {
      slot->had_store = has_store || slot->failures > 0;
      const bool has_succeeded = end_task(*slot, upkeep.status);
      if (!upkeep.transfer_bytes) {
        if (has_store && has_succeeded) slot->failures = 0;
      } else if (!std::exchange(slot->queued_bytes, upkeep.transfer_bytes)) {
        transfer_queue_.push_back(slot);
      }
      start_transfers();
    });
  });
}

void TierScheduler::start_transfers() {
  while (!is_stopping_ && monitor_.is_usable() && transfers_ < ports_.transfers_max &&
         !copy_quota_.is_exhausted(context_.loop.now())) {
    const auto next = std::ranges::find(transfer_queue_, false, &Slot::is_running);
    if (next == transfer_queue_.end()) return;
    const SlotPtr slot = std::move(*next);
    transfer_queue_.erase(next);
    copy_quota_.spend(std::exchange(slot->queued_bytes, std::nullopt).value_or(0));
    slot->is_running = true;
    ++tasks_;
    ++transfers_;
    ports_.transfers.run([this, slot] {
      context_.loop.post([this, slot, status = slot->tiered->transfer()] {
        --transfers_;
        if (end_task(*slot, status)) {
          slot->failures = 0;
          start_upkeep(slot);
        }
        start_transfers();
      });
    });
  }
}

bool TierScheduler::end_task(Slot& slot, const Status& status) {
  slot.is_running = false;
  if (--tasks_ == 0 && on_stopped_) context_.loop.post(std::exchange(on_stopped_, nullptr));
  if (is_stopping_) return false;
  if (!status) {
    ++slot.failures;
    log_warn_every(Duration::seconds(10), "Tiered storage of {} failed, and will retry: {}",
                   slot.tiered->partition()->name(), status.error().message);
  }
  const TierSettings& settings = context_.settings;
  slot.due = context_.loop.now() + (slot.failures == 0
                                        ? settings.interval
                                        : settings.delay_after(slot.failures, context_.random));
  return status.ok();
}

void TierScheduler::stop(Task done) {
  is_stopping_ = true;
  if (tasks_ == 0) return done();
  on_stopped_ = std::move(done);
}

TierScheduler::SlotPtr TierScheduler::slot_of(const TopicPartition& partition) const {
  const MutexLock lock(mutex_);
  const auto found = slots_.find(partition);
  return found == slots_.end() ? nullptr : found->second;
}

std::vector<TierScheduler::SlotPtr> TierScheduler::all_slots() const {
  const MutexLock lock(mutex_);
  std::vector<SlotPtr> all;
  all.reserve(slots_.size());
  for (const auto& [name, slot] : slots_) all.push_back(slot);
  return all;
}

std::vector<PartitionPtr> TierScheduler::overdue_leaders() const {
  std::vector<PartitionPtr> overdue;
  for (const SlotPtr& slot : all_slots()) {
    const PartitionPtr& partition = slot->tiered->partition();
    if (PartitionTier(*partition).is_overdue()) overdue.push_back(partition);
  }
  return overdue;
}

std::set<std::string> TierScheduler::uncounted_topics() const {
  std::set<std::string> topics;
  for (const PartitionPtr& partition : replicas_.all()) {
    if (!has_tier_work(*partition) || !partition->state().is_leader) continue;
    const SlotPtr slot = slot_of(partition->name());
    if (!slot || !slot->tiered->has_counted_held_records()) topics.insert(partition->name().topic);
  }
  return topics;
}

std::map<std::string, ExpiredRecords> TierScheduler::held_records() const {
  std::map<std::string, ExpiredRecords> topics;
  for (const SlotPtr& slot : all_slots())
    topics[slot->tiered->partition()->name().topic].add(slot->tiered->held_records());
  return topics;
}

std::optional<Error> TierScheduler::topic_deletion_error() const {
  const MutexLock lock(mutex_);
  return topic_deletion_error_;
}

void TierScheduler::set_topic_deletion_error(std::optional<Error> error) {
  const MutexLock lock(mutex_);
  topic_deletion_error_ = std::move(error);
}

TieredPartitionPtr TierScheduler::tiered(const Partition& partition) const {
  const SlotPtr slot = slot_of(partition.name());
  return slot && slot->tiered->partition().get() == &partition ? slot->tiered : nullptr;
}

std::optional<PartitionTiering> TierScheduler::find(const TopicPartition& partition) const {
  const SlotPtr slot = slot_of(partition);
  if (!slot || is_obsolete(*slot)) return std::nullopt;
  return status_of(*slot);
}

std::vector<PartitionTiering> TierScheduler::partitions() const {
  std::vector<PartitionTiering> all;
  for (const SlotPtr& slot : all_slots())
    if (!is_obsolete(*slot)) all.push_back(status_of(*slot));
  return all;
}

}  // namespace quokka
