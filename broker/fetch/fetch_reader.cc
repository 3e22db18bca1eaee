#include "broker/fetch/fetch_reader.h"

#include <algorithm>
#include <atomic>
#include <iterator>
#include <vector>

#include "broker/disk/cold_read_pool.h"
#include "broker/fetch/cold_read_batch.h"
#include "broker/replica/control_news.h"
#include "protocol/base/log.h"
#include "protocol/base/timer_grid.h"

namespace quokka {
namespace {

constexpr int64_t kGatheredBytesMax = 64 << 10;
// After this time the follower gets its error, so that it can warn of a lasting disagreement.
constexpr Duration kRoleWaitMax = Duration::seconds(2);

// True for the errors that end when the controller has notified both the leader and the follower.
bool is_role_mismatch(ErrorCode error) {
  return error == ErrorCode::UNKNOWN_TOPIC_ID || error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION ||
         error == ErrorCode::NOT_LEADER_OR_FOLLOWER || error == ErrorCode::UNKNOWN_LEADER_EPOCH ||
         error == ErrorCode::FENCED_LEADER_EPOCH;
}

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
  bool park(bool is_resting);
  void wake_at(MonoTime when);
  void on_woken();
  void cancel_timer();
  void complete(MonoTime now);
  void update_session();
  bool is_idle(const FetchWish& wish, const FetchedPartition& partition) const;
  bool rest(const FetchWish& wish, const FetchedPartition& partition);
  bool has_news_for_follower(const FetchedPartition& partition) const;
  bool rest_all(MonoTime now);
  bool can_report_late(const FetchWish& wish, const FetchedPartition& partition) const;
  bool awaits_role(const FetchedPartition& partition) const {
    return query_.waits_for_roles && is_role_mismatch(partition.read.error);
  }
  void look_up_awaited_partitions();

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
  MonoTime idle_deadline_ = on_grid(std::min(query_.idle_deadline, context_.idle_until));
  std::optional<MonoTime> role_deadline_;  // set when a partition first awaits a role
  MonoTime resting_until_;                 // the earlier of the two that applies
  uint64_t news_revision_ = reader_.control_news().revision();  // before the last lookups
  bool may_extend_deadline_ = query_.waits_for_downloads;
  // Between passes it is set exactly while the fetch waits for the pool.
  std::shared_ptr<ColdReadBatch> cold_;
  // Partitions drop a waiter that only they refer to.
  FetchWaiterPtr round_;
  Loop::TimerId timer_ = 0;  // for the cold read timeout if cold_ is set, else for the deadline
  MonoTime timer_at_;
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
  query_.deadline = idle_deadline_ = loop_.now();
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

void FetchOperation::look_up_awaited_partitions() {
  const uint64_t revision = reader_.control_news().revision();
  if (std::exchange(news_revision_, revision) == revision) return;
  for (size_t i = 0; i < partitions_.size(); ++i) {
    if (!awaits_role(partitions_[i])) continue;
    partitions_[i].replica.reset();  // the controller may have had it replaced
    reader_.look_up(query_, *requester_, std::span<FetchWish>(context_.wishes).subspan(i, 1),
                    std::span<FetchedPartition>(partitions_).subspan(i, 1));
  }
}

// Reads all partitions, and then completes or waits. `finished` has the results of the cold reads
// that the previous pass started, if any.
void FetchOperation::advance(ColdReadBatch* finished) {
  bool is_resting = false;
  do {
    if (query_.waits_for_roles) look_up_awaited_partitions();
    if (!add_woken_partitions()) return cancel();
    const MonoTime now = loop_.now();
    const Readiness readiness = read_all(now, finished);
    if (cold_ && finished != nullptr) {
      // Some reads timed out or turned cold meanwhile. The next fetch gets their records.
      cold_.reset();
      return complete(now);
    }
    if (cold_ && start_cold_reads()) return;
    is_resting = readiness == Readiness::waiting && finished == nullptr && rest_all(now);
    if (readiness == Readiness::due || (now >= query_.deadline && !is_resting))
      return complete(now);
    if (readiness == Readiness::gathering) {
      if (finished != nullptr) return complete(now);
      cancel_timer();
      return wake_at(query_.gather_until);
    }
    finished = nullptr;
  } while (!park(is_resting));
  const MonoTime deadline = is_resting ? resting_until_ : query_.deadline;
  if (timer_ != 0 && timer_at_ != deadline) cancel_timer();
  if (timer_ == 0) wake_at(deadline);
}

// Returns true if the fetch has nothing urgent to report, and may wait until its idle deadline. The
// partitions with nothing at all then leave it, so that one record does not make it read them.
bool FetchOperation::rest_all(MonoTime now) {
  const bool awaits_any =
      std::ranges::any_of(partitions_, [this](const auto& each) { return awaits_role(each); });
  if (awaits_any && !role_deadline_) role_deadline_ = on_grid(now, kRoleWaitMax);
  resting_until_ = awaits_any ? std::min(idle_deadline_, *role_deadline_) : idle_deadline_;
  if (!context_.incremental || resting_until_ <= std::max(now, query_.deadline)) return false;
  std::vector<bool> is_reported(partitions_.size());
  for (size_t i = 0; i < partitions_.size(); ++i) {
    const FetchWish& wish = context_.wishes[i];
    const FetchedPartition& each = partitions_[i];
    if (awaits_role(each)) continue;
    if (!is_idle(wish, each)) return false;
    is_reported[i] =
        context_.session->has_reported(wish, each.read.high_watermark, each.read.log_start);
    if (!is_reported[i] && !can_report_late(wish, each)) return false;
  }
  context_.quiet = context_.session;
  std::vector<FetchWish> wishes;
  std::vector<FetchedPartition> partitions;
  for (size_t i = 0; i < partitions_.size(); ++i) {
    if (is_reported[i] && rest(context_.wishes[i], partitions_[i])) continue;
    wishes.push_back(std::move(context_.wishes[i]));
    partitions.push_back(std::move(partitions_[i]));
  }
  context_.wishes = std::move(wishes);
  partitions_ = std::move(partitions);
  return true;
}

// Returns true if the follower can do without the first response for this partition, because the
// partition has never had a record. A tiered partition is excluded: its follower learns from that
// response that it has caught up, and could not become the leader at once without it.
bool FetchOperation::can_report_late(const FetchWish& wish,
                                     const FetchedPartition& partition) const {
  return wish.fetch_offset == Offset(0) && !partition.replica->config()->remote_storage_enable;
}

void FetchOperation::wake_at(MonoTime when) {
  timer_at_ = when;
  timer_ = loop_.call_at(when, [self = shared_from_this()] {
    self->timer_ = 0;
    self->on_woken();
  });
}

// Reads that would block go to cold_.
FetchOperation::Readiness FetchOperation::read_all(MonoTime now, ColdReadBatch* finished) {
  FetchPass pass{now, query_.bytes_max, query_.guarantees_progress && query_.bytes_max > 0, false,
                 context_.quiet_for};
  const bool is_first_pass = std::exchange(is_first_pass_, false);
  int64_t bytes = 0;
  bool is_due = false, is_loading = false;
  bool can_wait = context_.quiet != nullptr;
  for (size_t i = 0; i < partitions_.size(); ++i) {
    FetchedPartition& partition = partitions_[i];
    PartitionRead& read = partition.read;
    // The leader has not taken note of a fetch offset that it has rejected.
    pass.is_first = is_first_pass || awaits_role(partition);
    read = {};
    if (!partition.replica) {
      read.error = partition.lookup_error;
      can_wait = can_wait || awaits_role(partition);
      if (awaits_role(partition)) continue;
      // An idle partition that has become unknown was deleted while this fetch waited. A
      // follower may know a new topic before its leader does, and must try again soon.
      is_due =
          is_due || !partition.is_unknown() || i >= first_partitions_ || query_.is_from_replica();
      continue;
    }
    can_wait = true;
    bytes += read_partition(i, pass, finished);
    if (awaits_role(partition)) continue;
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
  result.error = requester_->check_format(wish, *replica, found);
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
bool FetchOperation::park(bool is_resting) {
  round_ = std::make_shared<Round>(loop_, weak_from_this());
  bool awaits_news = false;
  for (size_t i = 0; i < partitions_.size(); ++i) {
    const FetchedPartition& partition = partitions_[i];
    awaits_news = awaits_news || awaits_role(partition);
    if (awaits_role(partition)) continue;
    if (partition.replica && !partition.replica->park(round_, query_.isolation, partition.read.end,
                                                      context_.wishes[i].current_leader_epoch))
      return false;
    if (is_resting && has_news_for_follower(partition)) return false;
    const std::shared_ptr<AwaitedRecords>& awaited = partition.read.records.awaited;
    if (awaited && !awaited->park(round_)) return false;
  }
  if (awaits_news && !reader_.control_news().park(round_, news_revision_)) return false;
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

// A partition is never idle for a replica that needs its fetches to be proposed for the ISR, or
// for a consumer that may be redirected to its rack at any time.
bool FetchOperation::is_idle(const FetchWish& wish, const FetchedPartition& partition) const {
  const PartitionRead& read = partition.read;
  if (read.error != ErrorCode::NONE || read.diverging || read.preferred_replica) return false;
  if (read.records.bytes() > 0 || wish.fetch_offset != read.end) return false;
  if (read.high_watermark != read.end || query_.redirects_to_rack) return false;
  return !query_.is_from_replica() || partition.replica->standing(query_.replica).is_in_maximal_isr;
}

// These changes wake the parked fetches, but Partition::park does not look for them.
bool FetchOperation::has_news_for_follower(const FetchedPartition& partition) const {
  const Result<Partition::OffsetView> offsets = partition.replica->offsets(LeaderEpoch(), true);
  return !offsets || offsets->log_start != partition.read.log_start ||
         !partition.replica->standing(query_.replica).is_in_maximal_isr;
}

// Returns false if the partition has changed since it was read.
bool FetchOperation::rest(const FetchWish& wish, const FetchedPartition& partition) {
  const PartitionRead& read = partition.read;
  auto watch = context_.session->parked_watch(wish);
  if (!watch) {
    watch = context_.session->make_watch(wish);
    if (!partition.replica->park(watch, query_.isolation, read.end, wish.current_leader_epoch))
      return false;
    if (query_.is_from_replica() && has_news_for_follower(partition)) return false;
  }
  return context_.session->rest(wish, std::move(watch));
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
