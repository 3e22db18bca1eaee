#include "broker/fetch/fetch_reader.h"

#include <algorithm>
#include <atomic>
#include <iterator>
#include <vector>

#include "broker/disk/cold_read_pool.h"
#include "broker/fetch/cold_read_batch.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr int64_t kGatheredBytesMax = 64 << 10;

// One fetch from its first pass over the partitions to its result. It runs on one event loop. While
// it waits, only its timer owns it, so neither a partition nor a hung read keeps it alive.
class FetchOperation final : public PendingFetch,
                             public std::enable_shared_from_this<FetchOperation> {
 public:
  FetchOperation(Loop& loop, const PartitionReader& reader, ColdReadPool& cold_reads,
                 RunningReads& running_reads, FetchContext context, const FetchQuery& query)
      : loop_(loop),
        reader_(reader),
        cold_reads_(cold_reads),
        running_reads_(running_reads),
        context_(std::move(context)),
        query_(query) {}

  void start(std::shared_ptr<FetchRequester> requester);
  void expire() override;
  void cancel() override;

 private:
  // One round of waiting. It is parked at every partition, and only the first wake counts.
  class Round final : public FetchWaiter {
   public:
    Round(Loop& loop, std::weak_ptr<FetchOperation> fetch)
        : loop_(loop), fetch_(std::move(fetch)) {}
    void wake() override {
      if (is_woken_.exchange(true)) return;
      loop_.post([weak = fetch_] {
        if (const auto fetch = weak.lock()) fetch->on_woken();
      });
    }

   private:
    Loop& loop_;
    const std::weak_ptr<FetchOperation> fetch_;
    std::atomic<bool> is_woken_{false};
  };

  enum class Readiness { waiting, gathering, due };

  bool look_up_new_partitions();
  bool add_woken_partitions();
  void advance(ColdReadBatch* finished);
  Readiness read_all(MonoTime now, ColdReadBatch* finished);
  int64_t read_partition(size_t index, FetchPass& pass, ColdReadBatch* finished);
  int64_t apply_limit(const Partition::Read& request, SourceRecords& records) const;
  bool start_cold_reads();
  void extend_deadline(MonoTime now);
  void end_cold_reads();
  bool park();
  void wake_at(MonoTime when);
  void on_woken();
  void cancel_timer();
  void complete(MonoTime now);
  void update_session();
  bool is_idle(const FetchWish& wish, const FetchedPartition& partition) const;
  void rest(const FetchWish& wish, const FetchedPartition& partition);

  Loop& loop_;
  const PartitionReader& reader_;
  ColdReadPool& cold_reads_;
  RunningReads& running_reads_;
  FetchContext context_;
  FetchQuery query_;
  std::shared_ptr<FetchRequester> requester_;               // nullptr once the fetch has ended
  std::vector<FetchedPartition> partitions_;                // in the order of context_.wishes
  const size_t first_partitions_ = context_.wishes.size();  // the others were idle at first
  bool is_first_pass_ = true;
  bool may_extend_deadline_ = query_.waits_for_downloads;
  // Between passes it is set exactly while the fetch waits for the pool.
  std::shared_ptr<ColdReadBatch> cold_;
  // Partitions drop a waiter that only they refer to.
  FetchWaiterPtr round_;
  Loop::TimerId timer_ = 0;  // for the cold read timeout if cold_ is set, else for the deadline
};

void FetchOperation::start(std::shared_ptr<FetchRequester> requester) {
  requester_ = std::move(requester);
  if (!look_up_new_partitions()) return;
  if (!query_.has_valid_isolation &&
      (context_.quiet || !std::ranges::all_of(partitions_, &FetchedPartition::is_unknown)))
    return requester_->on_failed(ErrorCode::UNKNOWN_SERVER_ERROR);
  advance(nullptr);
}

void FetchOperation::expire() {
  query_.deadline = loop_.now();
  may_extend_deadline_ = false;
  on_woken();
}

void FetchOperation::cancel() {
  cancel_timer();
  if (cold_) std::exchange(cold_, nullptr)->abandon();
  requester_.reset();
}

// Returns false if the requester has no memory for them.
bool FetchOperation::look_up_new_partitions() {
  if (!requester_->reserve_memory(context_.wishes.size())) return false;
  const size_t known = partitions_.size();
  partitions_.resize(context_.wishes.size());
  reader_.look_up(query_, *requester_, std::span<FetchWish>(context_.wishes).subspan(known),
                  std::span<FetchedPartition>(partitions_).subspan(known));
  return true;
}

// Adds the idle partitions that have changed. Returns false as the function above.
bool FetchOperation::add_woken_partitions() {
  if (!context_.quiet) return true;
  std::vector<FetchWish> woken = context_.quiet->take_woken();
  if (woken.empty()) return true;
  std::move(woken.begin(), woken.end(), std::back_inserter(context_.wishes));
  return look_up_new_partitions();
}

// Reads all partitions, and then completes or waits. `finished` has the results of the cold reads
// that the previous pass started, if any.
void FetchOperation::advance(ColdReadBatch* finished) {
  do {
    if (!add_woken_partitions()) return cancel();
    const MonoTime now = loop_.now();
    const Readiness readiness = read_all(now, finished);
    if (cold_ && finished != nullptr) {
      // Some reads timed out or turned cold meanwhile. The next fetch gets their records.
      cold_.reset();
      return complete(now);
    }
    if (cold_ && start_cold_reads()) return;
    if (readiness == Readiness::due || now >= query_.deadline) return complete(now);
    if (readiness == Readiness::gathering) {
      if (finished != nullptr) return complete(now);
      cancel_timer();
      return wake_at(query_.gather_until);
    }
    finished = nullptr;
  } while (!park());
  if (timer_ == 0) wake_at(query_.deadline);
}

void FetchOperation::wake_at(MonoTime when) {
  timer_ = loop_.call_at(when, [self = shared_from_this()] {
    self->timer_ = 0;
    self->on_woken();
  });
}

// Reads that would block go to cold_.
FetchOperation::Readiness FetchOperation::read_all(MonoTime now, ColdReadBatch* finished) {
  FetchPass pass{now, query_.bytes_max, query_.guarantees_progress && query_.bytes_max > 0,
                 std::exchange(is_first_pass_, false)};
  int64_t bytes = 0;
  bool is_due = false, is_loading = false;
  bool can_wait = context_.quiet != nullptr;
  for (size_t i = 0; i < partitions_.size(); ++i) {
    FetchedPartition& partition = partitions_[i];
    PartitionRead& read = partition.read;
    read = {};
    if (!partition.replica) {
      read.error = partition.lookup_error;
      // An idle partition that has become unknown was deleted while this fetch waited. A
      // follower may know a new topic before its leader does, and must try again soon.
      is_due =
          is_due || !partition.is_unknown() || i >= first_partitions_ || query_.is_from_replica();
      continue;
    }
    can_wait = true;
    bytes += read_partition(i, pass, finished);
    is_due = is_due || read.error != ErrorCode::NONE || read.diverging || read.preferred_replica ||
             read.records.has_more;
    is_loading = is_loading || read.records.awaited;
  }
  if (is_due || !can_wait) return Readiness::due;
  if (is_loading && bytes == 0) {
    extend_deadline(now);
    return Readiness::waiting;
  }
  if (bytes < query_.bytes_min) return Readiness::waiting;
  const bool has_few = bytes > 0 && bytes < std::min(kGatheredBytesMax, query_.bytes_max / 2);
  return has_few && now < query_.gather_until ? Readiness::gathering : Readiness::due;
}

// A client that does not want to wait for new records must still get the old ones.
void FetchOperation::extend_deadline(MonoTime now) {
  if (!std::exchange(may_extend_deadline_, false)) return;
  for (const FetchedPartition& partition : partitions_)
    query_.deadline = std::max(query_.deadline, now + partition.read.records.await_min);
}

// Returns the bytes that count towards bytes_min. The partition is checked in every pass, even if a
// cold read has its records, because its leader may have changed in the meantime.
int64_t FetchOperation::read_partition(size_t index, FetchPass& pass, ColdReadBatch* finished) {
  const FetchWish& wish = context_.wishes[index];
  const PartitionPtr& replica = partitions_[index].replica;
  PartitionRead& result = partitions_[index].read;
  std::optional<SourceRead> read = reader_.plan(query_, pass, wish, *replica, result);
  if (!read) return 0;

  RecordSource& source = reader_.source_of(*read);
  std::optional<Result<SourceRecords>> records;
  if (finished != nullptr) records = finished->take(index, result.end);
  if (!records) records = source.try_read(*read);
  if (!records) {
    if (read->request.bytes_max == 0 && !read->request.min_one_message) return 0;
    if (running_reads_.is_stalled(&source, *replica, pass.now)) return 0;
    if (!cold_) cold_ = std::make_shared<ColdReadBatch>();
    cold_->add(index, replica, source, *std::move(read));
    return 0;
  }
  result.error = records->code();
  if (result.error != ErrorCode::NONE) return 0;

  SourceRecords& found = **records;
  const int64_t withheld = apply_limit(read->request, found);
  result.error = requester_->convert(wish, *replica, found);
  if (result.error != ErrorCode::NONE) return 0;
  const int64_t bytes = found.bytes();
  result.records = std::move(found);
  if (bytes > 0) pass.min_one_message = false;
  pass.bytes_left -= bytes;
  return bytes + withheld;
}

// Truncates the records to the limit of this pass, which can be lower than the limit that a cold
// read had. Returns the number of bytes that fit but are withheld, because they are no whole batch.
int64_t FetchOperation::apply_limit(const Partition::Read& request, SourceRecords& records) const {
  const int64_t limit = request.min_one_message
                            ? std::max(request.bytes_max, records.first_batch_bytes)
                            : request.bytes_max;
  const int64_t bytes = std::min(records.bytes(), limit);
  const bool is_useless = query_.guarantees_progress && bytes < records.first_batch_bytes;
  records.truncate(is_useless ? 0 : bytes);
  return is_useless ? bytes : 0;
}

// Returns false if the pool is full. The fetch then goes on as if the cold partitions had no
// records, so that the client does not retry before its deadline.
bool FetchOperation::start_cold_reads() {
  const MonoTime deadline = loop_.now() + query_.cold_read_timeout;
  const bool is_accepted =
      cold_reads_.try_run([batch = cold_, bytes_max = query_.bytes_max, deadline,
                           running = &running_reads_, loop = &loop_, weak = weak_from_this()] {
        batch->run(*running, bytes_max, deadline);
        loop->post([batch, weak] {
          const auto self = weak.lock();
          if (self && self->cold_ == batch) self->end_cold_reads();
        });
      });
  if (!is_accepted) {
    log_warn_every(Duration::seconds(10),
                   "Postponing a fetch of records that are not in the page cache: too many such "
                   "reads are pending. Check the latency of the disks");
    cold_.reset();
    return false;
  }
  cancel_timer();
  timer_ = loop_.call_at(deadline, [self = shared_from_this()] {
    log_warn_every(Duration::seconds(10),
                   "A fetch of records that are not in the page cache timed out after {} ms, and "
                   "the client will repeat it. Check the latency of the disks",
                   self->query_.cold_read_timeout.to_millis());
    self->timer_ = 0;
    self->end_cold_reads();
  });
  return true;
}

void FetchOperation::end_cold_reads() {
  cancel_timer();
  const std::shared_ptr<ColdReadBatch> finished = std::exchange(cold_, nullptr);
  finished->abandon();
  advance(finished.get());
}

// Returns false if a partition has changed since it was read.
bool FetchOperation::park() {
  round_ = std::make_shared<Round>(loop_, weak_from_this());
  for (size_t i = 0; i < partitions_.size(); ++i) {
    const FetchedPartition& partition = partitions_[i];
    if (partition.replica && !partition.replica->park(round_, query_.isolation, partition.read.end,
                                                      context_.wishes[i].current_leader_epoch))
      return false;
    const std::shared_ptr<AwaitedRecords>& awaited = partition.read.records.awaited;
    if (awaited && !awaited->park(round_)) return false;
  }
  return !context_.quiet || context_.quiet->wait(round_);
}

void FetchOperation::on_woken() {
  if (requester_ && !cold_) advance(nullptr);
}

void FetchOperation::cancel_timer() {
  if (timer_ != 0) loop_.cancel(std::exchange(timer_, 0));
}

void FetchOperation::complete(MonoTime now) {
  cancel_timer();
  for (size_t i = 0; i < partitions_.size(); ++i)
    partitions_[i].is_idle = is_idle(context_.wishes[i], partitions_[i]);
  if (context_.session) update_session();
  for (size_t i = 0; query_.is_from_replica() && i < partitions_.size(); ++i) {
    if (partitions_[i].is_reported)
      reader_.on_replicated(context_.wishes[i], partitions_[i].read, now);
  }
  const int32_t session_id = context_.session ? context_.session->id() : 0;
  std::exchange(requester_, nullptr)->on_fetched({session_id, context_.wishes, partitions_});
}

void FetchOperation::update_session() {
  std::vector<FetchNews> news;
  news.reserve(partitions_.size());
  for (const FetchedPartition& partition : partitions_) {
    const PartitionRead& read = partition.read;
    const bool is_ok = read.error == ErrorCode::NONE;
    news.push_back({read.error, is_ok ? read.high_watermark : Offset(),
                    is_ok ? read.log_start : Offset(), read.records.bytes() > 0,
                    read.diverging || read.preferred_replica});
  }
  const std::vector<bool> is_reported =
      context_.session->note(context_.wishes, news, context_.incremental);
  for (size_t i = 0; i < partitions_.size(); ++i) {
    partitions_[i].is_reported = is_reported[i];
    if (partitions_[i].is_idle) rest(context_.wishes[i], partitions_[i]);
  }
}

// A partition is never idle for a replica outside the ISR, which needs its fetches to rejoin, or
// for a consumer that may be redirected to its rack at any time.
bool FetchOperation::is_idle(const FetchWish& wish, const FetchedPartition& partition) const {
  const PartitionRead& read = partition.read;
  if (read.error != ErrorCode::NONE || read.diverging || read.preferred_replica) return false;
  if (read.records.bytes() > 0 || wish.fetch_offset != read.end) return false;
  if (read.high_watermark != read.end || query_.redirects_to_rack) return false;
  return !query_.is_from_replica() || partition.replica->standing(query_.replica).is_in_sync;
}

void FetchOperation::rest(const FetchWish& wish, const FetchedPartition& partition) {
  const PartitionRead& read = partition.read;
  auto watch = context_.session->parked_watch(wish);
  if (!watch) {
    watch = context_.session->make_watch(wish);
    if (!partition.replica->park(watch, query_.isolation, read.end, wish.current_leader_epoch))
      return;
  }
  context_.session->rest(wish, std::move(watch));
}

}  // namespace

std::weak_ptr<PendingFetch> FetchReader::fetch(Loop& loop, FetchSessions::Request wanted,
                                               const FetchQuery& query,
                                               std::shared_ptr<FetchRequester> requester) {
  FetchContext context = sessions_.open(std::move(wanted), loop.now());
  if (context.error != ErrorCode::NONE) {
    requester->on_failed(context.error);
    return {};
  }
  return fetch(loop, std::move(context), query, std::move(requester));
}

std::weak_ptr<PendingFetch> FetchReader::fetch(Loop& loop, FetchContext context,
                                               const FetchQuery& query,
                                               std::shared_ptr<FetchRequester> requester) {
  const auto operation = std::make_shared<FetchOperation>(
      loop, partition_reader_, cold_reads_, running_reads_, std::move(context), query);
  operation->start(std::move(requester));
  return operation;
}

}  // namespace quokka
