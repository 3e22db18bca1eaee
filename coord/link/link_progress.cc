#include "coord/link/link_progress.h"

#include <fmt/core.h>

#include <algorithm>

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

// Once the source's producer boundary is committed, no in-sync replica has the old records.
bool has_passed_fork(const Mirror& mirror, const PartitionProgress& partition) {
  const auto index = static_cast<size_t>(partition.partition);
  return partition.phase == PartitionPhase::copying &&
         (index >= mirror.fork_offsets.size() ||
          partition.high_watermark > mirror.fork_offsets[index]);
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
    if (partition->phase == PartitionPhase::sealing)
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
  cuts_.insert(cuts_.end(), results.cuts.begin(), results.cuts.end());
  promoted_.insert(results.promoted.begin(), results.promoted.end());
  for (const MirrorProgress& mirror : results.mirrors) {
    for (const PartitionProgress& partition : mirror.partitions) {
      PartitionProgress& known = partitions_[{mirror.mirror, mirror.attempt}][partition.partition];
      if (partition.leader_epoch >= known.leader_epoch) known = partition;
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
  then.lag_ms += age.to_millis();
  std::map<int32_t, PartitionProgress>& reported = partitions_[key];
  const auto found = reported.find(then.partition);
  if (found == reported.end()) {
    if (then.phase != PartitionPhase::sealed) unreported_[key][then.partition] = then;
    return;
  }
  PartitionProgress& now = found->second;
  if (then.phase == PartitionPhase::sealed) now = then;
  if (now.source_end >= 0 || then.source_end < 0) return;
  now.source_end = then.source_end;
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
    if (mirror.is_fetched()) store_stops(mirror, progress);
    const auto has_passed = [&of = mirror](const auto& each) { return has_passed_fork(of, each); };
    if (mirror.state == MirrorState::reversing && all_partitions(mirror, progress, has_passed)) {
      mirror.state = MirrorState::mirroring;
      mirror.fork_offsets.clear();
    }
    const auto is_sealed = [](const auto& each) { return each.phase == PartitionPhase::sealed; };
    if (mirror.state == MirrorState::promoting && all_partitions(mirror, progress, is_sealed))
      finish_promotion(mirror, progress, stored_aborts);
  }
}

void begin_promotion(Link& link, const std::vector<std::string>& topics, bool is_failover,
                     const LinkProgress& progress, WallTime now) {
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
      silent_ms = std::max(silent_ms, each.silent_ms);
      return each.lag_records >= 0;
    });
    mirror.promotion = {is_failover, is_known ? lag : -1, is_known ? now.ms - silent_ms : -1};
    mirror.promotion.at_ms = now.ms;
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
