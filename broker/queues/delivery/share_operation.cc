#include "broker/queues/delivery/share_operation.h"

#include <algorithm>

#include "broker/fetch/fetch_reader.h"
#include "broker/queues/delivery/offered_batches.h"
#include "protocol/base/guard.h"

namespace quokka {
namespace {

// Translates the failure of a write for the client whose acknowledgements it carried.
Error unconfirmed(const Error& error) {
  switch (error.code) {
    case ErrorCode::FENCED_LEADER_EPOCH:
    case ErrorCode::FENCED_STATE_EPOCH:
      return {ErrorCode::NOT_LEADER_OR_FOLLOWER, error.message};
    case ErrorCode::NOT_COORDINATOR:
    case ErrorCode::COORDINATOR_LOAD_IN_PROGRESS:
      return {ErrorCode::COORDINATOR_NOT_AVAILABLE, error.message};
    default:
      return error;
  }
}

}  // namespace

// Receives the result of reading one slot. The shard has already authorized the topic.
class ShareOperation::Read final : public FetchRequester {
 public:
  Read(std::weak_ptr<ShareOperation> owner, size_t index, Offset from)
      : owner_(std::move(owner)), index_(index), from_(from) {}

  bool may_read(std::string_view) const override { return true; }
  bool reserve_memory(size_t) override { return true; }
  void on_fetched(const FetchResult& result) override { report(&result.partitions[0].read); }
  void on_failed(ErrorCode) override { report(nullptr); }

 private:
  void report(PartitionRead* read) {
    if (const auto owner = owner_.lock()) owner->on_read(index_, from_, read);
  }

  const std::weak_ptr<ShareOperation> owner_;
  const size_t index_;
  const Offset from_;
};

void ShareOperation::start(std::vector<ShareSlot> slots, size_t first, Done done) {
  slots_ = std::move(slots);
  progress_.resize(slots_.size());
  first_ = first;
  done_ = std::move(done);
  deadline_ = loop_.now() + request_.wait_max;
  for (size_t i = 0; i < slots_.size(); ++i) acknowledge(i);
  if (request_.limit.records > 0 && request_.bytes_max > 0) return begin_pass(nullptr);
  if (pending_writes_ == 0) respond();
}

void ShareOperation::acknowledge(size_t index) {
  ShareSlot& slot = slots_[index];
  if (slot.named == nullptr || !slot.named->acknowledges) return;
  Status& status = slot.part.acknowledged;
  if (status) status = slot.named->validity;
  if (!status) return;
  status = slot.partition->refresh();
  if (status) status = slot.partition->acknowledge(request_.member, slot.named->acknowledgements);
  if (!status || !guard_on("Q16")) return;
  ++pending_writes_;
  slot.partition->store([weak = weak_from_this(), index](const Status& stored) {
    const auto self = weak.lock();
    if (!self) return;
    if (!stored) self->slots_[index].part.acknowledged = unconfirmed(stored.error());
    self->on_stored();
  });
}

void ShareOperation::abandon() {
  is_abandoned_ = true;
  if (phase_ != Phase::waiting) return;
  stop_waiting();
  end_pass();
}

void ShareOperation::on_deliverable(size_t slot) {
  const auto keep_alive = shared_from_this();
  stop_waiting();
  begin_pass(slots_[slot].partition.get());
}

void ShareOperation::begin_pass(const SharePartition* woken_by) {
  phase_ = Phase::collecting;
  pass_ = Pass();
  pass_.woken_by = woken_by;
  pass_.only_measures = request_.bytes_min > 1 && loop_.now() < deadline_;
  continue_pass();
}

void ShareOperation::continue_pass() {
  const int64_t bytes_max = pass_.only_measures ? request_.bytes_min : request_.bytes_max;
  pass_.is_in_loop = true;
  // Reserved records wait for at most one read from the disk.
  while (pass_.visited < slots_.size() && !is_abandoned_ && pass_.bytes < bytes_max &&
         pass_.records < request_.limit.records && !(pass_.has_blocked && pass_.records > 0)) {
    read((first_ + pass_.visited++) % slots_.size());
    if (pass_.is_reading) {
      pass_.is_in_loop = false;
      pass_.has_blocked = true;
      return;
    }
  }
  if (!pass_.only_measures || pass_.bytes < bytes_max) return end_pass();
  pass_.only_measures = false;
  pass_.visited = 0;
  pass_.bytes = 0;
  continue_pass();
}

void ShareOperation::read(size_t index) {
  ShareSlot& slot = slots_[index];
  if (!slot.is_fetched || !slot.part.fetched) return;
  SharePartition& partition = *slot.partition;
  slot.part.fetched = partition.refresh();
  if (!slot.part.fetched) return;
  // Members take turns. Otherwise those that acknowledge would get all the room that they free.
  if (partition.has_waiters() && &partition != pass_.woken_by && loop_.now() < deadline_) {
    if (pass_.woken_by == nullptr) partition.schedule_work();
    return;
  }
  const std::optional<Offset> from = partition.begin_read();
  if (!from) return;

  FetchQuery query;
  query.isolation = partition.isolation();
  query.uses_topic_ids = true;
  query.lists_batches = true;
  // The slots are read one after another, so waiting here would delay all other partitions.
  query.waits_for_downloads = false;
  query.deadline = query.gather_until = loop_.now();
  query.bytes_max = pass_.only_measures
                        ? request_.bytes_min - pass_.bytes
                        : std::min(request_.bytes_max - pass_.bytes,
                                   partition.bytes_for(request_.limit.records - pass_.records));
  FetchContext context;
  FetchWish& wish = context.wishes.emplace_back();
  wish.topic_id = slot.part.id.topic_id;
  wish.partition = slot.part.id.partition;
  wish.fetch_offset = *from;
  wish.partition_bytes_max = INT32_MAX;
  progress_[index].generation = partition.generation();
  pass_.is_reading = true;
  reader_.fetch(loop_, std::move(context), query,
                std::make_shared<Read>(weak_from_this(), index, *from));
}

void ShareOperation::on_read(size_t index, Offset from, PartitionRead* result) {
  pass_.is_reading = false;
  ShareSlot& slot = slots_[index];
  // If retention has overtaken the read, the next one begins at the new log start offset.
  if (result != nullptr && result->error != ErrorCode::NONE &&
      result->error != ErrorCode::OFFSET_OUT_OF_RANGE)
    slot.part.fetched = Error{result->error, {}};
  SourceRecords none;
  if (progress_[index].generation->is_valid())
    take(index, from, result != nullptr ? result->records : none);
  if (!pass_.is_in_loop) continue_pass();
}

void ShareOperation::take(size_t index, Offset from, SourceRecords& records) {
  ShareSlot& slot = slots_[index];
  // Only the first batch of a response may exceed the limit of bytes (KIP-74).
  const bool fits =
      pass_.bytes == 0 || records.first_batch_bytes <= request_.bytes_max - pass_.bytes;
  const bool takes = fits && !pass_.only_measures && !is_abandoned_;
  const AcquireLimit limit{takes ? request_.limit.records - pass_.records : 0,
                           request_.limit.is_exact};
  slot.part.acquired = slot.partition->end_read(from, records, limit);
  if (pass_.only_measures) pass_.bytes += records.has_more ? request_.bytes_min : records.bytes();
  if (slot.part.acquired.empty()) return;

  keep_batches(records, slot.part.acquired.front().first, slot.part.acquired.back().last);
  pass_.bytes += records.bytes();
  for (const AcquiredRange& range : slot.part.acquired) pass_.records += range.size();
  slot.part.records = std::move(records);
  progress_[index].is_confirmed = true;
  if (!guard_on("Q17")) return;
  ++pending_writes_;
  slot.partition->store([weak = weak_from_this(), index](const Status& stored) {
    const auto self = weak.lock();
    if (!self) return;
    self->progress_[index].is_confirmed = stored.ok();
    self->on_stored();
  });
}

void ShareOperation::end_pass() {
  if (pass_.records == 0 && !is_abandoned_ && loop_.now() < deadline_ && !has_new_error())
    return wait();
  phase_ = Phase::storing;
  if (pending_writes_ == 0) respond();
}

// An error that the member knows already does not end the wait, so that it does not spin.
bool ShareOperation::has_new_error() const {
  return std::ranges::any_of(slots_, [](const ShareSlot& slot) {
    return slot.is_fetched && !slot.part.fetched && slot.known_error != slot.part.fetched.code();
  });
}

void ShareOperation::wait() {
  phase_ = Phase::waiting;
  for (size_t i = 0; i < slots_.size(); ++i) {
    if (slots_[i].is_fetched && slots_[i].part.fetched)
      progress_[i].place = slots_[i].partition->enqueue({this, i});
  }
  if (timer_ != 0) return;
  timer_ = loop_.call_at(deadline_, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->timer_ = 0;
    if (self->phase_ != Phase::waiting) return;
    self->stop_waiting();
    self->begin_pass(nullptr);
  });
}

void ShareOperation::stop_waiting() {
  for (size_t i = 0; i < slots_.size(); ++i) {
    if (progress_[i].place) slots_[i].partition->dequeue(*std::exchange(progress_[i].place, {}));
  }
}

void ShareOperation::on_stored() {
  if (--pending_writes_ == 0 && phase_ == Phase::storing) respond();
}

// Locks begin only now, so that the wait for the coordinator neither shortens them nor counts as a
// delivery. Returns true if the response has records.
bool ShareOperation::lock_reservations() {
  bool has_records = false;
  for (size_t i = 0; i < slots_.size(); ++i) {
    ShareSlot& slot = slots_[i];
    if (slot.part.acquired.empty()) continue;
    const bool is_reserved = progress_[i].generation->is_valid();
    if (is_reserved && progress_[i].is_confirmed && !is_abandoned_) {
      slot.partition->lock(slot.part.acquired, request_.member);
      has_records = true;
      continue;
    }
    if (is_reserved) slot.partition->unreserve(slot.part.acquired);
    slot.part.acquired.clear();
    slot.part.records = SourceRecords();
  }
  return has_records;
}

void ShareOperation::respond() {
  const bool has_records = lock_reservations();
  if (!has_records && pass_.records > 0 && !is_abandoned_ && loop_.now() < deadline_)
    return begin_pass(nullptr);
  if (timer_ != 0) loop_.cancel(std::exchange(timer_, 0));
  for (ShareSlot& slot : slots_) {
    if (slot.is_fetched && slot.part.fetched) slot.part.fetched = slot.partition->load_error();
  }
  std::exchange(done_, nullptr)(std::move(slots_));
}

}  // namespace quokka
