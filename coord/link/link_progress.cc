#include "coord/link/link_progress.h"

#include <fmt/core.h>

#include <algorithm>

#include "coord/link/mirror_lag.h"
#include "protocol/base/invariants.h"

namespace quokka::links {
namespace {

// The leaders log every aborted transaction.
constexpr size_t kStoredAbortsMax = 1000;

template <class Condition>
bool all_partitions(const Mirror& mirror, const LinkProgress& progress, Condition holds) {
  for (int32_t index = 0; index < mirror.partition_count; ++index) {
    const PartitionProgress* partition = progress.find(mirror, index);
    if (partition == nullptr || !holds(*partition)) return false;
  }
  return true;
}

void store_stops(Mirror& mirror, const LinkProgress& progress) {
  std::set<int32_t> stopped(mirror.stopped_partitions.begin(), mirror.stopped_partitions.end());
  for (int32_t index = 0; index < mirror.partition_count; ++index) {
    const PartitionProgress* partition = progress.find(mirror, index);
    if (partition == nullptr || partition->phase != PartitionPhase::stopped) continue;
    if (stopped.empty()) mirror.stop_reason = partition->problem;
    stopped.insert(index);
  }
  mirror.stopped_partitions.assign(stopped.begin(), stopped.end());
}

void store_source_epochs(Mirror& mirror, const LinkProgress& progress) {
  for (int32_t index = 0; index < mirror.partition_count; ++index) {
    const PartitionProgress* partition = progress.find(mirror, index);
    if (partition == nullptr ||
        (partition->phase != PartitionPhase::copying && partition->source_epoch_end < 0))
      continue;
    const auto store = [&](auto& values, auto value) {
      if (value < 0 && values.empty()) return;
      values.resize(static_cast<size_t>(mirror.partition_count), -1);
      values[static_cast<size_t>(index)] = value;
    };
    store(mirror.source_epochs, partition->source_epoch);
    store(mirror.source_epoch_ends, partition->source_epoch_end);
  }
}

// Returns true if no in-sync replica still has records of its own.
bool has_passed_fork(const Mirror& mirror, const PartitionProgress& partition) {
  const auto index = static_cast<size_t>(partition.partition);
  return partition.phase == PartitionPhase::copying &&
         (mirror.is_adopted || !partition.is_outdated) &&
         (index >= mirror.fork_offsets.size() || partition.has_checked_followers ||
          partition.high_watermark > mirror.fork_offsets[index]);
}

int32_t epoch_after_fork(const Mirror& mirror, const PartitionProgress& partition) {
  const auto index = static_cast<size_t>(partition.partition);
  const bool has_copied =
      index < mirror.fork_offsets.size() && partition.high_watermark > mirror.fork_offsets[index];
  return has_copied ? partition.last_epoch : partition.leader_epoch;
}

bool is_known_to_differ(const Mirror& mirror, const LinkProgress& progress) {
  for (int32_t index = 0; index < mirror.partition_count; ++index)
    if (const auto* found = progress.find(mirror, index);
        found != nullptr && (found->phase == PartitionPhase::detached || found->lacks_start))
      return true;
  return mirror.state == MirrorState::reversing || !mirror.stopped_partitions.empty();
}

void finish_promotion(Mirror& mirror, const LinkProgress& progress, size_t& stored_aborts) {
  mirror.state = MirrorState::promoted;
  mirror.fork_offsets.clear();
  for (int32_t index = 0; index < mirror.partition_count; ++index) {
    const PartitionProgress& partition = *progress.find(mirror, index);
    mirror.fork_offsets.push_back(partition.sealed_at);
    mirror.promotion.aborted_count += std::ssize(partition.aborted);
    for (const ForcedAbort& each : partition.aborted)
      if (stored_aborts++ < kStoredAbortsMax) mirror.promotion.aborted.push_back(each);
  }
}

}  // namespace

std::string why_not_promoted(const std::string& topic, const Mirror& mirror,
                             const LinkProgress& progress) {
  for (int32_t index = 0; index < mirror.partition_count; ++index) {
    const PartitionProgress* partition = progress.find(mirror, index);
    if (partition == nullptr)
      return fmt::format("Partition {}-{} has no leader that responds. `quokka explain` says why.",
                         topic, index);
    if (partition->phase == PartitionPhase::sealing ||
        (partition->phase != PartitionPhase::sealed && partition->is_under_min_isr))
      return fmt::format(
          "Partition {}-{} has not committed its promotion yet. If too few of its replicas are in "
          "sync, start their brokers, which `quokka explain` names, or lower the topic's "
          "min.insync.replicas.",
          topic, index);
    if (partition->phase != PartitionPhase::sealed)
      return fmt::format("The leader of {}-{} has not written its promotion yet. {}", topic, index,
                         partition->problem);
  }
  return fmt::format("The promotion of topic {} is being stored in ZooKeeper.", topic);
}

void LinkProgress::add(BrokerId broker, const OrderResults& results) {
  const CheckedEvent event(*this);
  revisions_[broker] = results.revision;
  has_older_broker_ = has_older_broker_ || !results.is_current;
  cuts_.insert(cuts_.end(), results.cuts.begin(), results.cuts.end());
  promoted_.insert(results.promoted.begin(), results.promoted.end());
  for (const MirrorProgress& mirror : results.mirrors) {
    for (const PartitionProgress& partition : mirror.partitions) {
      PartitionProgress& known = partitions_[{mirror.mirror, mirror.attempt}][partition.partition];
      if (partition.leader_epoch >= known.leader_epoch) known = partition;
      // Release 0.4.0 reports no proof, and rounds a short silence of the source down to no lag.
      if (!results.is_current && known.proof_age_ms < 0 && known.has_caught_up &&
          known.phase == PartitionPhase::copying)
        known.proof_age_ms = known.lag_ms + MirrorLag::kSilenceMax.to_millis();
    }
  }
}

void LinkProgress::check_seals(const Link& link, const ClusterView& view) {
  const auto knows = [&](BrokerId broker) { return has_revision(broker, link.revision); };
  for (const auto& [topic, mirror] : link.mirrors) {
    if (mirror.state != MirrorState::promoting) continue;
    for (auto& [index, reported] : partitions_[{mirror.id, mirror.attempt}]) {
      const PartitionView* partition = view.partition(topic, PartitionIndex(index));
      const bool is_known = partition != nullptr &&
                            partition->leader_epoch.value == reported.leader_epoch &&
                            std::ranges::all_of(partition->isr, knows);
      if (reported.phase == PartitionPhase::sealed && !is_known)
        reported.phase = PartitionPhase::sealing;
    }
  }
}

void LinkProgress::inherit(const LinkProgress& earlier, const Link& link, Duration age) {
  const CheckedEvent event(*this);
  for (const auto& [topic, mirror] : link.mirrors) {
    if (mirror.state == MirrorState::promoted) continue;
    const MirrorKey key{mirror.id, mirror.attempt};
    for (const Reports* reports : {&earlier.partitions_, &earlier.unreported_})
      if (const auto before = reports->find(key); before != reports->end())
        for (const auto& [index, then] : before->second) inherit_partition(key, then, age);
  }
}

void LinkProgress::inherit_partition(const MirrorKey& key, PartitionProgress then, Duration age) {
  then.silent_ms += age.to_millis();
  if (then.lag_ms >= 0) then.lag_ms += age.to_millis();
  if (then.proof_age_ms >= 0) then.proof_age_ms += age.to_millis();
  std::map<int32_t, PartitionProgress>& reported = partitions_[key];
  const auto found = reported.find(then.partition);
  if (found == reported.end()) {
    if (then.phase != PartitionPhase::sealed) unreported_[key][then.partition] = then;
    return;
  }
  PartitionProgress& now = found->second;
  if (then.phase == PartitionPhase::sealed) now = then;
  const bool differed =
      then.phase == PartitionPhase::stopped || then.phase == PartitionPhase::detached;
  if (now.proof_age_ms == -1 && now.high_watermark >= then.high_watermark && !differed &&
      !then.lacks_start)
    now.proof_age_ms = then.proof_age_ms;
  // Only a response of the source can show that the logs agree again.
  if (then.phase == PartitionPhase::detached && now.phase <= PartitionPhase::stalled &&
      (now.source_end < 0 || now.phase == PartitionPhase::idle)) {
    now.phase = then.phase;
    now.problem = then.problem;
  }
  if (now.source_end >= 0 || then.source_end < 0) return;
  now.source_end = then.source_end;
  now.lacks_start = then.lacks_start;
  now.lag_records = std::max<int64_t>(0, then.source_end - now.high_watermark);
  now.silent_ms = then.silent_ms;
  now.lag_ms = then.lag_ms;
}

const PartitionProgress* LinkProgress::find(const Mirror& mirror, int32_t partition) const {
  const auto partitions = partitions_.find({mirror.id, mirror.attempt});
  if (partitions == partitions_.end()) return nullptr;
  const auto found = partitions->second.find(partition);
  return found == partitions->second.end() ? nullptr : &found->second;
}

int64_t LinkProgress::committed_offsets(const Mirror& mirror) const {
  int64_t sum = 0;
  for (int32_t index = 0; index < mirror.partition_count; ++index)
    if (const PartitionProgress* found = find(mirror, index))
      sum += std::min(found->high_watermark, INT64_MAX - sum);
  return sum;
}

bool LinkProgress::has_revision(BrokerId broker, int64_t revision) const {
  const auto found = revisions_.find(broker);
  return found != revisions_.end() && found->second >= revision;
}

void advance_mirrors(Link& link, const LinkProgress& progress) {
  size_t stored_aborts = 0;
  for (const auto& [topic, mirror] : link.mirrors) stored_aborts += mirror.promotion.aborted.size();
  for (auto& [topic, mirror] : link.mirrors) {
    if (mirror.state != MirrorState::promoted && progress.is_known_promoted(mirror)) {
      // ZooKeeper was restored from a backup, which does not know where the promotion happened.
      mirror.state = MirrorState::promoted;
      mirror.fork_offsets.clear();
      mirror.promotion.is_failover = true;
    }
    if (mirror.is_fetched()) {
      store_stops(mirror, progress);
      store_source_epochs(mirror, progress);
    }
    const auto has_passed = [&of = mirror](const auto& each) { return has_passed_fork(of, each); };
    if (mirror.state == MirrorState::reversing && all_partitions(mirror, progress, has_passed)) {
      mirror.state = MirrorState::mirroring;
      if (!mirror.is_adopted) mirror.past_forks = mirror.fork_offsets;
      for (int32_t index = 0; index < mirror.partition_count; ++index)
        mirror.past_epochs.push_back(epoch_after_fork(mirror, *progress.find(mirror, index)));
      mirror.fork_offsets.clear();
    }
    const auto is_sealed = [](const auto& each) { return each.phase == PartitionPhase::sealed; };
    if (mirror.state == MirrorState::promoting && all_partitions(mirror, progress, is_sealed))
      finish_promotion(mirror, progress, stored_aborts);
  }
}

void begin_promotion(Link& link, const std::vector<std::string>& topics, bool is_failover,
                     const LinkProgress& progress, WallTime now,
                     const std::map<std::string, int64_t>& offsets_at_ms) {
  for (const std::string& topic : topics) {
    const auto found = link.mirrors.find(topic);
    if (found == link.mirrors.end() || found->second.state >= MirrorState::promoting) continue;
    Mirror& mirror = found->second;
    // Nothing has been fetched, and the topic may not even exist.
    if (mirror.state == MirrorState::creating) {
      link.mirrors.erase(found);
      continue;
    }
    int64_t lag = 0, silent_ms = 0;
    const bool is_known = all_partitions(mirror, progress, [&](const PartitionProgress& each) {
      lag += each.lag_records;
      silent_ms =
          std::max({silent_ms, each.silent_ms, each.lag_records == 0 ? each.proof_age_ms : 0});
      // The offsets of logs that differ do not tell what is missing.
      return each.lag_records >= 0 && each.phase != PartitionPhase::stopped &&
             each.phase != PartitionPhase::detached;
    });
    mirror.promotion = {is_failover, is_known ? lag : -1, is_known ? now.ms - silent_ms : -1};
    mirror.promotion.at_ms = now.ms;
    mirror.promotion.has_differed = is_failover && is_known_to_differ(mirror, progress);
    mirror.promotion.was_on_trial = mirror.is_on_trial();
    if (offsets_at_ms.contains(topic)) mirror.promotion.offsets_at_ms = offsets_at_ms.at(topic);
    mirror.source_epochs.clear();
    mirror.source_epoch_ends.clear();
    mirror.origins.clear();
    mirror.past_forks.clear();
    mirror.past_epochs.clear();
    mirror.state = MirrorState::promoting;
    mirror.is_paused = false;
    mirror.stopped_partitions.clear();
    mirror.stop_reason.clear();
  }
}

std::string why_not_writable(const Link& link, const std::vector<std::string>& topics,
                             const LinkProgress& progress, const ClusterView& view) {
  for (const std::string& topic : topics) {
    const auto found = link.mirrors.find(topic);
    if (found == link.mirrors.end()) continue;
    const Mirror& mirror = found->second;
    if (mirror.state != MirrorState::promoted) return why_not_promoted(topic, mirror, progress);
    const TopicView* local = view.topic(mirror.topic_id);
    if (local == nullptr) continue;  // It has been deleted since.
    for (const PartitionView& partition : local->partitions) {
      if (partition.leader.value < 0)
        return fmt::format("Partition {}-{} has no leader.", topic, partition.index.value);
      if (!progress.has_revision(partition.leader, link.revision))
        return fmt::format("Broker {} has not confirmed the promotion of topic {} yet.",
                           partition.leader.value, topic);
    }
  }
  return "";
}

void LinkProgress::check_invariants() const {
  for (const auto& [key, partitions] : partitions_)
    for (const auto& [index, partition] : partitions) {
      QUOKKA_CHECK_EQ(index, partition.partition);
      QUOKKA_CHECK(partition.phase != PartitionPhase::sealed || partition.sealed_at >= 0,
                   "a promotion would end without its fork offset");
    }
  for (const auto& [key, partitions] : unreported_)
    for (const auto& [index, partition] : partitions) {
      QUOKKA_CHECK(!partitions_.at(key).contains(index), "an old report competes with a new one");
      QUOKKA_CHECK(partition.phase != PartitionPhase::sealed,
                   "a producer boundary has outlasted a round without a leader");
    }
}

}  // namespace quokka::links
