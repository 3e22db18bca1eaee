#include "broker/link/mirrored_partition.h"

#include <algorithm>

#include "protocol/base/log.h"

namespace quokka::links {
namespace {

constexpr int64_t kUnreplicatedBytesMax = 64 << 20;
// A leader change in the source causes errors for a moment.
constexpr Duration kTransientFor = Duration::seconds(2);
// With a tiny delete.retention.ms, no reader could keep up.
constexpr Duration kOutdatedAfterMin = Duration::seconds(60);

MirrorCursor::History history_of(const Mirror& mirror, const Partition& replica) {
  const auto index = static_cast<size_t>(replica.name().partition.value);
  MirrorCursor::History history{.is_adopted = mirror.is_adopted};
  if (mirror.state == MirrorState::reversing)
    history.fork = Offset(index < mirror.fork_offsets.size() ? mirror.fork_offsets[index] : -1);
  if (index < mirror.source_epochs.size())
    history.source_epoch = LeaderEpoch(mirror.source_epochs[index]);
  if (index < mirror.source_epoch_ends.size())
    history.source_epoch_end = Offset(mirror.source_epoch_ends[index]);
  if (index < std::min(mirror.past_forks.size(), mirror.past_epochs.size()))
    if (const int32_t last = replica.state().last_epoch.value;
        last >= 0 && last < mirror.past_epochs[index])
      history.fork = Offset(mirror.past_forks[index]);
  return history;
}

bool detaches(const Error& error) {
  return error.code == kSourceReplaced || error.code == kSourceTopicGone ||
         error.code == ErrorCode::OFFSET_OUT_OF_RANGE;
}

// Estimates how long ago the log had all of the source's records, in case it lacks some now. A
// compacted one must not underestimate that, even if it was copying old records a moment ago.
Duration estimated_lag(const MirrorFacts& facts, const Mirror& mirror, WallTime now) {
  if (facts.log_end == Offset(0) || facts.modified.ms <= 0) return {};
  int64_t complete_ms = facts.modified.ms;
  if (facts.config->cleanup_compact && facts.largest_timestamp >= 0)
    complete_ms = std::min(complete_ms, std::max(facts.largest_timestamp, mirror.since_ms));
  return Duration::millis(std::max<int64_t>(0, now.ms - complete_ms));
}

}  // namespace

MirroredPartition::MirroredPartition(MirrorLog of, const Mirror& mirror, const MirrorFacts& facts,
                                     Loop& loop)
    : log(std::move(of)),
      mirror_id(mirror.id),
      attempt(mirror.attempt),
      source{mirror.source_topic, log.replica()->name().partition},
      source_topic_id(mirror.source_topic_id),
      cursor(history_of(mirror, *log.replica())),
      lag(loop.now(), estimated_lag(facts, mirror, loop.wall_now())),
      log_end(facts.log_end),
      followed_start(facts.log_start),
      high_watermark_(facts.high_watermark) {}

void MirroredPartition::restart() {
  ++round;
  cursor.check_again();
}

void MirroredPartition::fail(const Error& error, MonoTime now) {
  restart();
  route.reset();
  retry_at = now + backoff_.next_delay();
  on_problem(error, now);
}

void MirroredPartition::on_problem(const Error& error, MonoTime now) {
  if (!problem_) failing_since_ = now;
  const bool is_lasting = now - failing_since_ > kTransientFor;
  // A source that falls silent does not disprove that it has lost the records.
  const bool is_silent =
      error.code == ErrorCode::NETWORK_EXCEPTION || error.code == ErrorCode::REQUEST_TIMED_OUT;
  if (!is_lasting || !is_silent || !problem_ || !detaches(*problem_)) problem_ = error;
  if (is_lasting)
    log_warn_every(Duration::seconds(30), "Cannot mirror {}, and retrying: {}",
                   log.replica()->name(), error.message);
}

void MirroredPartition::on_progress() {
  problem_.reset();
  backoff_.reset();
}

void MirroredPartition::on_source_offsets(Offset start, Offset end, MonoTime now) {
  if (start.value >= 0) source_start = start;
  lag.on_source_end(end, position(), now);
}

void MirroredPartition::on_appended(const MirrorFacts& facts, int64_t bytes) {
  log_end = facts.log_end;
  high_watermark_ = facts.high_watermark;
  lag.on_position(position());
  if (facts.high_watermark >= awaited_end_) {
    awaited_end_ = log_end;
    unreplicated_bytes_ = 0;
  }
  unreplicated_bytes_ += bytes;
}

void MirroredPartition::follow_high_watermark() {
  if (high_watermark_ >= log_end) return;
  high_watermark_ = facts_of(*log.replica()).high_watermark;
  lag.on_position(position());
}

bool MirroredPartition::awaits_deletion() const {
  return cursor.may_append() && cursor.offset() > log_end && follows_deletions &&
         followed_start < log_end;
}

bool MirroredPartition::must_check_start(MonoTime now) const {
  if (!is_wanted || !cursor.may_append() || !checked_config) return false;
  const MirrorFacts facts = facts_of(*log.replica());
  return facts.log_start > source_start &&
         (*facts.config != *checked_config || (recheck_at && now > *recheck_at));
}

bool MirroredPartition::is_sealed(const MirrorFacts& facts) const {
  return seal && !seal->needs_era && facts.is_replicated;
}

bool MirroredPartition::awaits_followers() {
  if (unreplicated_bytes_ > kUnreplicatedBytesMax) on_appended(facts_of(*log.replica()), 0);
  return unreplicated_bytes_ > kUnreplicatedBytesMax;
}

bool MirroredPartition::is_outdated(const LogConfig& config, MonoTime now) const {
  const Duration limit = std::max(kOutdatedAfterMin, Duration::millis(config.delete_retention_ms));
  return config.cleanup_compact && log_end > Offset(0) && lag.behind(now) > limit;
}

PartitionProgress MirroredPartition::progress(MonoTime now) {
  using Step = MirrorCursor::Step;
  PartitionProgress told{source.partition.value, log.epoch().value};
  follow_high_watermark();
  const MirrorFacts facts = facts_of(*log.replica());
  told.high_watermark = facts.high_watermark.value;
  told.source_epoch = cursor.source_epoch().value;
  // Each new value rewrites the link's znode. It is reported only while the log does not grow, and
  // a later leader may be unable to compare the last record.
  const bool is_lasting = problem_ && now - failing_since_ > kTransientFor;
  const bool has_no_local_record = facts.log_end > Offset(0) && facts.local_start == facts.log_end;
  if (has_no_local_record || !is_wanted || (facts.config->cleanup_compact && is_lasting))
    told.source_epoch_end = cursor.source_epoch_end().value;
  told.has_checked_followers = facts.has_checked_followers;
  told.is_under_min_isr = facts.is_under_min_isr;
  told.has_transactions = facts.has_transactions;
  told.lacks_start = lacks_start();
  told.is_outdated = is_outdated(*facts.config, now);
  told.last_epoch = log.replica()->state().last_epoch.value;
  if (cursor.is_proven()) proven_at_ = lag.complete_at();
  if (cursor.step() == Step::truncate) proven_at_.reset();
  if (proven_at_) told.proof_age_ms = (now - *proven_at_).to_millis();
  lag.describe(now, told);
  const auto in = [&told](PartitionPhase phase, std::string why = "") {
    told.phase = phase;
    told.problem = std::move(why);
    return told;
  };
  if (seal) {
    told.sealed_at = seal->at.value;
    told.aborted = seal->aborted;
    return in(is_sealed(facts) ? PartitionPhase::sealed : PartitionPhase::sealing);
  }
  if (cursor.step() == Step::stopped) return in(PartitionPhase::stopped, cursor.reason());
  if (!stored_stop.empty()) return in(PartitionPhase::stopped, stored_stop);
  if (!is_wanted) return in(PartitionPhase::idle, problem_ ? problem_->message : "");
  // A command is already repairing what has detached the partition.
  if (is_lasting && (cursor.step() != Step::truncate || !detaches(*problem_)))
    return in(detaches(*problem_) ? PartitionPhase::detached : PartitionPhase::stalled,
              problem_->message);
  if (is_on_trial && cursor.may_append()) return in(PartitionPhase::copying);
  if (awaits_deletion() && told.silent_ms > 0)
    return in(
        PartitionPhase::stalled,
        "It must skip records, but cannot delete its earlier ones yet. `quokka explain` says why.");
  if (!cursor.is_proven() || awaits_deletion()) return in(PartitionPhase::checking);
  if (unreplicated_bytes_ > kUnreplicatedBytesMax && told.silent_ms > 0)
    return in(PartitionPhase::stalled, "Its replicas in this cluster do not commit its records.");
  if (!recheck_at || facts.log_start <= source_start) return in(PartitionPhase::copying);
  told.proof_age_ms = PartitionProgress::kProofIsVoid;
  return in(PartitionPhase::copying,
            "It starts later than the source, whose ListOffsets by timestamp has failed.");
}

}  // namespace quokka::links
