#include "broker/journal/journal.h"

#include <algorithm>
#include <utility>

#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/legacy.h"
#include "protocol/records/record_batch.h"

namespace quokka {

namespace {

bool was_not_written(ErrorCode error) {
  return error == ErrorCode::NOT_COORDINATOR || error == ErrorCode::NOT_ENOUGH_REPLICAS || error == ErrorCode::MESSAGE_TOO_LARGE ||
         error == ErrorCode::RECORD_LIST_TOO_LARGE || error == ErrorCode::INVALID_RECORD || error == ErrorCode::INVALID_TIMESTAMP ||
         error == ErrorCode::FENCED_LEADER_EPOCH || error == ErrorCode::INVALID_PRODUCER_EPOCH ||
         error == ErrorCode::TRANSACTION_COORDINATOR_FENCED || error == ErrorCode::INVALID_TXN_STATE || error == kLateRequest ||
         error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS || error == ErrorCode::ILLEGAL_GENERATION;
}

bool is_committed(ErrorCode error) { return error == ErrorCode::NONE || error == ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND; }

}  // namespace

std::vector<HeaderView> JournalEntry::header_views() const {
  std::vector<HeaderView> views;
  for (const Header& header : headers) views.push_back({header.key, Bytes(header.value)});
  return views;
}

Journal::Journal(Settings settings, Ports ports, JournalState& state) : settings_(std::move(settings)), ports_(ports), state_(state) {}

template <class F>
auto Journal::bound(F f) {
  return [&loop = ports_.loop, f = load_.bind(std::move(f))](auto value) mutable {
    loop.post([f = std::move(f), value = std::move(value)]() mutable { f(std::move(value)); });
  };
}

// --- Leadership

void Journal::lead(LeaderEpoch epoch) {
  if (epoch < epoch_) return;
  epoch_ = epoch;
  if (phase_ == Phase::idle) begin_load();
}

void Journal::resign(std::optional<LeaderEpoch> epoch) {
  if (epoch && *epoch < epoch_) return;
  epoch_ = epoch.value_or(LeaderEpoch());
  if (phase_ == Phase::idle) {
    load_.restart();  // a load that is to be tried again
    return;
  }
  log_debug("Resigned as the coordinator for {}", settings_.partition);
  unload();
}

void Journal::unload() {
  phase_ = Phase::idle;
  load_.restart();
  log_.reset();
  std::map<uint64_t, Waiting> waiting;
  waiting.swap(waiting_);
  for (auto& [number, each] : waiting) {
    if (each.done) ports_.loop.post([done = std::move(each.done)]() mutable { done(ErrorCode::NOT_LEADER_OR_FOLLOWER); });
  }
  state_.on_unloaded();
}

void Journal::on_doubt(ErrorCode error) {
  log_warn("Reloading {}: the result of the last write is unknown ({})", settings_.partition, error);
  if (!guard_on("H55 a")) return;
  unload();
  begin_load();
}

// --- Loading

void Journal::begin_load() {
  phase_ = Phase::loading;
  load_.restart();
  load_began_ = ports_.loop.now();
  records_loaded_ = 0;
  gapless_from_ = gapless_end_ = Offset(0);
  log_ = ports_.logs.find(settings_.partition);
  if (!log_) return unload();  // it went meanwhile
  read_on(std::nullopt);
}

void Journal::read_on(std::optional<Offset> from) {
  ports_.pool.run([log = log_, epoch = epoch_, from, bytes = settings_.load_bytes_max,
                   then = bound([this](Result<JournalLog::Chunk> chunk) { on_chunk(std::move(chunk)); })]() mutable {
    then(log->read(epoch, from, bytes));
  });
}

void Journal::on_chunk(Result<JournalLog::Chunk> chunk) {
  if (!chunk) return retry_load(chunk.error());
  Offset position = chunk->from;
  BatchCursor cursor(chunk->batches);
  while (const std::optional<BatchView> batch = cursor.next()) {
    if (batch->next_offset() <= position) continue;
    apply_batch(batch->bytes(), position);
    position = batch->next_offset();
  }
  if (cursor.position() == 0 && !chunk->batches.empty())
    return retry_load({ErrorCode::CORRUPT_MESSAGE, "its records at offset " + std::to_string(position.value) + " cannot be read"});
  // Nothing at all: what was below the log end is gone.
  if (position >= chunk->log_end || chunk->batches.empty()) return finish_load(chunk->log_end, chunk->high_watermark);
  read_on(position);
}

// The records from `from` on. One that has no key, or a batch that cannot be read, is passed over: the rest of the partition must not be lost with it.
void Journal::apply_batch(Bytes bytes, Offset from) {
  const BatchView batch(bytes);
  if (batch.is_control()) {
    const auto marker = read_end_transaction_marker(batch);
    if (!marker) return;
    note_loaded(batch.base_offset());
    state_.apply_marker(batch.producer_id(), marker->type == ControlRecordType::COMMIT);
    return;
  }
  std::vector<uint8_t> plain;
  DecompressionScratch scratch;
  if (!batch.is_v2()) {
    // Of a cluster of Kafka that once had an old log.message.format.version. Compaction does not change the format.
    LegacyCursor messages(batch, {}, scratch, plain);
    LegacyMessage message;
    while (messages.next(message)) {
      if (message.offset < from) continue;
      ++records_loaded_;
      note_loaded(message.offset);
      if (message.key) state_.apply({*message.key, message.value, message.offset, ProducerId(), {}, {message.timestamp_ms}, gapless_from_});
    }
    if (messages.error())
      log_error("Ignoring corrupt messages of {}: the entry at offset {} is damaged: {}", settings_.partition, batch.base_offset(),
                messages.error()->message);
    return;
  }
  if (batch.is_compressed()) {
    if (const Status read = decompress(batch.codec(), batch.payload(), batch.magic(), {}, scratch, plain); !read)
      return log_error("Ignoring records of {}: the batch at offset {} cannot be decompressed: {}", settings_.partition, batch.base_offset(),
                       read.error().message);
  }
  RecordCursor records(batch, batch.is_compressed() ? Bytes(plain) : batch.payload());
  RecordView record;
  std::optional<Offset> batch_offset;
  std::vector<HeaderView> headers;
  while (records.next(record)) {
    if (!batch_offset) batch_offset = record.offset;
    if (record.offset < from) continue;
    ++records_loaded_;
    note_loaded(record.offset);
    if (!record.key) continue;
    headers.clear();
    for (HeaderCursor cursor = record.headers(); const std::optional<HeaderView> header = cursor.next();) headers.push_back(*header);
    state_.apply({*record.key, record.value, *batch_offset, batch.is_transactional() ? batch.producer_id() : ProducerId(), headers,
                  {record.timestamp_ms}, gapless_from_});
  }
  if (!records.ok())
    log_error("Ignoring corrupt records of {}: the batch at offset {} is damaged: {}", settings_.partition, batch.base_offset(), records.error());
}

void Journal::note_loaded(Offset record) {
  if (record != gapless_end_) gapless_from_ = record;
  gapless_end_ = record.next();
}

void Journal::finish_load(Offset log_end, Offset high_watermark) {
  phase_ = Phase::active;
  applied_end_ = log_end;
  committed_end_ = guard_on("A8") ? std::min(high_watermark, log_end) : log_end;
  load_ended_ = ports_.loop.now();
  const Duration took = load_ended_ - load_began_;
  if (records_loaded_ > 0)
    log_info("Finished loading {} as its coordinator: {} records in {} milliseconds for epoch {}", settings_.partition, records_loaded_,
             took.to_millis(), epoch_);
  if (committed_end_ < applied_end_) {
    // What an earlier leader wrote is there to stay once this leadership has committed it; until then reads wait.
    log_->await_high_watermark(epoch_, log_end, bound([this, log_end](ErrorCode error) {
      if (error == ErrorCode::NONE) on_committed_up_to(log_end);
    }));
  }
  state_.on_loaded();
}

std::optional<Duration> Journal::recent_load() const {
  if (phase_ != Phase::active || ports_.loop.now() - load_ended_ > CoordinatorLoads::kRecent) return std::nullopt;
  return load_ended_ - load_began_;
}

void Journal::retry_load(const Error& error) {
  Duration pause = settings_.load_retry;
  if (error.code == ErrorCode::FENCED_LEADER_EPOCH) {
    // The next epoch is on its way, and it may be this broker's.
    state_.on_unloaded();
    load_.restart();
    pause = Duration::millis(20);
  } else {
    unload();
    if (error.code == ErrorCode::NOT_LEADER_OR_FOLLOWER || error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return;  // word of it is on its way
    log_error_every(Duration::seconds(10), "Error loading coordinator state: {} cannot be loaded. Retrying. Cause: {}", settings_.partition,
                    error.message);
  }
  load_.call_after(pause, [this] { begin_load(); });
}

// --- Writes and reads

void Journal::append(const std::vector<JournalEntry>& entries, const Terms& terms, Done done) {
  QUOKKA_CHECK(!entries.empty(), "a write without records");
  BatchFields fields;
  fields.compression = settings_.compression;
  fields.base_sequence = terms.base_sequence;
  fields.producer_id = terms.transaction;
  fields.producer_epoch = terms.producer_epoch;
  fields.is_transactional = terms.transaction.value >= 0;
  BatchBuilder builder(fields);
  const auto value_of = [](const JournalEntry& entry) { return entry.value ? std::optional<Bytes>(*entry.value) : std::nullopt; };
  const int64_t now_ms = ports_.loop.wall_now().ms;
  for (const JournalEntry& entry : entries) builder.add(now_ms, Bytes(entry.key), value_of(entry), entry.header_views());
  write(builder.build(), terms.guard,
        [&](Offset base) {
          for (const JournalEntry& entry : entries)
            state_.apply({Bytes(entry.key), value_of(entry), base, terms.transaction, entry.header_views(), {now_ms}, gapless_from_});
        },
        std::move(done));
}

void Journal::append_marker(ProducerId producer, ProducerEpoch producer_epoch, EndTransactionMarker marker, Done done, TransactionGuard guard) {
  write(write_end_transaction_marker(producer, producer_epoch, marker, ports_.loop.wall_now().ms), guard,
        [&](Offset) { state_.apply_marker(producer, marker.type == ControlRecordType::COMMIT); }, std::move(done));
}

void Journal::write(std::vector<uint8_t> batch, TransactionGuard guard, Function<void(Offset)> apply, Done done) {
  if (phase_ != Phase::active) {
    return ports_.loop.post([done = std::move(done)]() mutable { done(ErrorCode::NOT_LEADER_OR_FOLLOWER); });
  }
  const uint64_t number = next_number_++;
  const size_t bytes = batch.size();
  // Its end is known when append returns, which is before this runs.
  auto end = std::make_shared<Offset>();
  Result<JournalLog::Appended> appended =
      log_->append(epoch_, std::move(batch), guard, bound([this, number, end](ErrorCode error) { on_settled(number, *end, error); }));
  if (!appended) {
    if (appended.code() == ErrorCode::MESSAGE_TOO_LARGE ||
        appended.code() == ErrorCode::RECORD_LIST_TOO_LARGE)
      log_warn_every(Duration::seconds(10),
                     "A coordinator's write of {} bytes is too large for {}, so the request fails. "
                     "Raise max.message.bytes of that topic, and segment.bytes if it is lower",
                     bytes, settings_.partition);
    if (!was_not_written(appended.code())) bound([this](ErrorCode error) { on_doubt(error); })(appended.code());
    return ports_.loop.post([done = std::move(done), error = appended.code()]() mutable { done(error); });
  }
  *end = appended->end;
  applied_end_ = std::max(applied_end_, appended->end);
  if (!guard_on("H55 b") || !settings_.answer_when_committed)
    ports_.loop.post([answer_now = std::exchange(done, nullptr)]() mutable { answer_now(ErrorCode::NONE); });
  wait(number, {appended->end, {}, false, std::move(done)});
  if (!appended->is_duplicate) apply(appended->base_offset);
}

void Journal::when_committed(Done done) {
  if (phase_ != Phase::active) return done(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  if (committed_end_ >= applied_end_) return done(ErrorCode::NONE);
  wait(next_number_++, {applied_end_, {}, true, std::move(done)});
}

bool Journal::is_stalled() const { return phase_ == Phase::active && committed_end_ < applied_end_ && log_->is_under_min_isr(); }

Status Journal::delete_before(Offset end) {
  if (phase_ != Phase::active) return Error{ErrorCode::NOT_LEADER_OR_FOLLOWER, "the partition is not loaded"};
  return log_->delete_before(end);
}

void Journal::on_settled(uint64_t number, Offset end, ErrorCode error) {
  if (!is_committed(error)) {
    answer(number, error);
    return on_doubt(error);
  }
  answer(number, error);
  on_committed_up_to(end);
}

void Journal::on_committed_up_to(Offset end) {
  if (end <= committed_end_) return;
  committed_end_ = end;
  std::vector<Done> ready;
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    if (at->second.is_read && at->second.end <= end) {
      ready.push_back(std::move(at->second.done));
      at = waiting_.erase(at);
    } else {
      ++at;
    }
  }
  for (Done& done : ready) done(ErrorCode::NONE);
}

void Journal::wait(uint64_t number, Waiting waiting) {
  waiting.until = ports_.loop.now() + settings_.write_timeout;
  waiting_.emplace(number, std::move(waiting));
  arm_timer();
}

void Journal::answer(uint64_t number, ErrorCode error) {
  const auto found = waiting_.find(number);
  if (found == waiting_.end()) return;  // it timed out
  Done done = std::move(found->second.done);
  waiting_.erase(found);
  if (done) done(error);
}

void Journal::arm_timer() {
  if (!timer_.is_pending() && !waiting_.empty()) timer_.call_at(waiting_.begin()->second.until, [this] { on_timer(); });
}

void Journal::on_timer() {
  const MonoTime now = ports_.loop.now();
  while (!waiting_.empty() && waiting_.begin()->second.until <= now) answer(waiting_.begin()->first, ErrorCode::REQUEST_TIMED_OUT);
  arm_timer();
}

}  // namespace quokka
