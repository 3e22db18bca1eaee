#include "coord/link/offset_ledger.h"

#include <algorithm>

namespace quokka::links {

void skip_finished_records(GroupsById& groups, const Link& link, const LinkProgress& earlier) {
  std::map<std::string_view, const Mirror*> mirrors;
  for (const auto& [topic, mirror] : link.mirrors)
    if (mirror.state == MirrorState::mirroring) mirrors[mirror.source_topic] = &mirror;
  for (auto& [id, group] : groups) {
    for (const TopicPartition& each : group.finished) {
      const auto mirror = mirrors.find(each.topic);
      const auto* local =
          mirror == mirrors.end() ? nullptr : earlier.find(*mirror->second, each.partition.value);
      int64_t& start = group.offsets.at(each).offset;
      if (local != nullptr && local->phase == PartitionPhase::copying)
        start = std::max(start, local->high_watermark);
    }
  }
}

void OffsetLedger::begin(LinkPtr link, const SourceCluster& source, GroupsById groups,
                         bool is_complete, WallTime read_at) {
  constexpr int32_t kBusyRounds = 60;
  link_ = std::move(link);
  read_at_ = read_at;
  mirror_names_.clear();
  partitions_.clear();
  for (const auto& [topic, mirror] : link_->mirrors) {
    const Result<const SourceTopic*> found = find_source_topic(source, mirror);
    if (!found || !mirror.is_fetched() || mirror.is_on_trial()) continue;
    mirror_names_[mirror.source_topic] = topic;
    const auto count = std::min<int64_t>(mirror.partition_count, std::ssize((*found)->leaders));
    for (int32_t index = 0; index < count; ++index)
      partitions_.push_back({mirror.source_topic, PartitionIndex(index)});
  }
  std::ranges::sort(partitions_, std::less());
  for (auto& [group, rounds] : busy_rounds_) --rounds;
  std::erase_if(busy_rounds_, [](const auto& each) { return each.second == 0; });
  for (auto& [id, group] : groups) {
    std::erase_if(group.offsets,
                  [this](const auto& each) { return mirror_of(each.first) == nullptr; });
    const auto before = groups_.find(id);
    if (!moved_.contains(id) || before == groups_.end()) continue;
    for (const auto& [partition, committed] : group.offsets)
      if (const auto then = before->second.offsets.find(partition);
          then != before->second.offsets.end() && then->second != committed)
        busy_rounds_[id] = kBusyRounds;
  }
  std::erase_if(groups, [](const auto& each) { return each.second.offsets.empty(); });
  groups_ = std::move(groups);
  if (!is_complete) return;
  const auto is_gone = [this](const auto& each) { return !groups_.contains(each.first); };
  std::erase_if(moved_, is_gone);
  std::erase_if(held_, is_gone);
  std::erase_if(sent_,
                [this](const auto& each) { return !groups_.contains(std::get<0>(each.first)); });
}

const Mirror* OffsetLedger::mirror_of(const TopicPartition& source) const {
  const auto topic = mirror_names_.find(source.topic);
  return topic == mirror_names_.end() ? nullptr : &link_->mirrors.at(topic->second);
}

const PartitionProgress* OffsetLedger::find(const TopicPartition& source,
                                            const LinkProgress& progress) const {
  const Mirror* mirror = mirror_of(source);
  return mirror == nullptr ? nullptr : progress.find(*mirror, source.partition.value);
}

bool OffsetLedger::has_changes() const {
  for (const auto& [id, group] : groups_) {
    for (const auto& [partition, committed] : group.offsets) {
      const auto sent = sent_.find({id, mirror_of(partition)->id, partition.partition.value});
      if (sent == sent_.end() || sent->second != committed) return true;
    }
  }
  return !moved_.empty();
}

bool OffsetLedger::awaits(const SourceOffsets& ends, const LinkProgress& progress) const {
  return std::ranges::any_of(ends, [&](const auto& each) {
    const PartitionProgress* local = find(each.first, progress);
    return local != nullptr && local->high_watermark < each.second.value &&
           local->phase <= PartitionPhase::copying && local->lag_ms < kEndsWaitMax.to_millis();
  });
}

OffsetLedger::Held OffsetLedger::released(const std::string& group, const SourceOffsets& ends,
                                          const LinkProgress& progress) {
  const auto is_reached = [&](const auto& end) {
    const PartitionProgress* local = find(end.first, progress);
    return mirror_of(end.first) == nullptr ||
           (local != nullptr && local->high_watermark >= end.second.value);
  };
  Held latest{groups_.at(group).offsets, {}, read_at_.ms};
  const TopicPartition first{group + "-", PartitionIndex(0)};
  for (auto at = std::ranges::lower_bound(partitions_, first, std::less());
       at != partitions_.end() && at->topic.starts_with(first.topic); ++at) {
    if (!at->topic.ends_with("-changelog") && !at->topic.ends_with("-repartition")) continue;
    const auto end = ends.find(*at);
    if (end == ends.end()) return {};
    if (!is_reached(*end)) latest.ends.insert(*end);
  }
  if (latest.ends.empty()) {
    held_.erase(group);
    return latest;
  }
  Held& held = held_[group];
  return std::ranges::all_of(held.ends, is_reached) ? std::exchange(held, latest) : Held();
}

std::vector<CopiedGroup> OffsetLedger::plan(const SourceOffsets& ends, const LinkProgress& progress,
                                            bool resends, const std::set<std::string>& promoted) {
  std::vector<CopiedGroup> planned;
  read_times_.clear();
  for (const auto& [source_name, topic] : mirror_names_) read_times_[topic] = read_at_.ms;
  for (const auto& [id, group] : groups_) {
    CopiedGroup copied{id, {}, group.is_share()};
    const Held free = released(id, ends, progress);
    for (const auto& [partition, latest] : group.offsets) {
      const std::string& topic = mirror_names_.at(partition.topic);
      const auto sent = sent_.find({id, mirror_of(partition)->id, partition.partition.value});
      const bool is_known = sent != sent_.end();
      const bool is_latest = promoted.contains(topic) || (is_known && sent->second == latest);
      const PartitionProgress* local = find(partition, progress);
      if (local == nullptr || local->phase != PartitionPhase::copying ||
          (!is_latest && !free.offsets.contains(partition))) {
        if (!is_latest) read_times_[topic] = -1;
        continue;
      }
      if (!is_latest) read_times_[topic] = std::min(read_times_[topic], free.read_at_ms);
      SourceGroup::Committed committed = is_latest ? latest : free.offsets.at(partition);
      committed.offset = std::min(committed.offset, local->high_watermark);
      if (!resends && !moved_.contains(id) && is_known && sent->second == committed) continue;
      copied.offsets.push_back({topic, partition.partition.value, committed.offset,
                                committed.metadata, is_known ? sent->second.offset : -1});
    }
    if (!copied.offsets.empty()) planned.push_back(std::move(copied));
  }
  return planned;
}

Status OffsetLedger::on_written(const std::vector<CopiedGroup>& sent, const OrderResults& results) {
  const auto set_of = [](const std::vector<int32_t>& indexes) {
    return std::set(indexes.begin(), indexes.end());
  };
  const std::set<int32_t> failed = set_of(results.failed_groups),
                          kept = set_of(results.kept_groups),
                          overtaken = set_of(results.overtaken_groups);
  Status status;
  int32_t index = -1;
  for (const CopiedGroup& group : sent) {
    const std::string& id = group.group;
    if (failed.contains(++index)) {
      status = Error{ErrorCode::COORDINATOR_NOT_AVAILABLE,
                     "The coordinator of group " + id + " in this cluster is not ready."};
      continue;
    }
    MovedGroup moved{
        {}, overtaken.contains(index) || groups_.at(id).has_members || busy_rounds_.contains(id)};
    for (const CopiedOffset& each : group.offsets) {
      moved.topics.insert(each.topic);
      sent_[{id, link_->mirrors.at(each.topic).id, each.partition}] = {each.offset, each.metadata};
    }
    moved_.erase(id);
    if (kept.contains(index)) moved_[id] = std::move(moved);
  }
  return status;
}

std::vector<std::string> OffsetLedger::active_groups(const std::vector<std::string>& topics) const {
  const std::set<std::string> concerned(topics.begin(), topics.end());
  const auto is_concerned = [&](const auto& each) {
    return concerned.contains(mirror_names_.at(each.first.topic));
  };
  std::vector<std::string> found;
  for (const auto& [id, group] : groups_)
    if (group.has_members && std::ranges::any_of(group.offsets, is_concerned)) found.push_back(id);
  return found;
}

}  // namespace quokka::links
