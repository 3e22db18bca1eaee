#include "broker/queues/groups/share_assignor.h"

#include <algorithm>

namespace quokka {
namespace share_assignor {
namespace {

// Both cases are the same problem: each item gets one holder, and the holders get equally many
// items. The items are the partitions or the members, whichever are more.
using Holdings = std::vector<std::vector<size_t>>;

// Some holders must take one item more than the others. Those that already have it come first.
std::vector<size_t> quotas_of(const Holdings& held, size_t items) {
  const size_t base = items / held.size();
  size_t extra = items % held.size();
  std::vector<size_t> quotas(held.size(), base);
  for (const bool has_more : {true, false}) {
    for (size_t holder = 0; holder < held.size() && extra > 0; ++holder) {
      if ((held[holder].size() > base) != has_more) continue;
      ++quotas[holder];
      --extra;
    }
  }
  return quotas;
}

// Keeps evenly spaced items, beginning at `shift`. If every holder gave up its first items, a new
// member would get the partitions of only one topic.
void trim(std::vector<size_t>& items, size_t quota, size_t shift) {
  std::vector<size_t> kept;
  for (size_t i = 0; i < quota; ++i)
    kept.push_back(items[(shift + i * items.size() / quota) % items.size()]);
  items = std::move(kept);
}

void balance(Holdings& held, size_t items) {
  const std::vector<size_t> quotas = quotas_of(held, items);
  std::vector<bool> is_held(items);
  std::vector<size_t> lacking;
  for (size_t holder = 0; holder < held.size(); ++holder) {
    std::vector<size_t>& own = held[holder];
    if (own.size() > quotas[holder]) trim(own, quotas[holder], holder * own.size() / held.size());
    if (own.size() < quotas[holder]) lacking.push_back(holder);
    for (const size_t item : own) is_held[item] = true;
  }
  // The free items are dealt out in turn, which also spreads each topic over the members.
  size_t item = 0;
  while (!lacking.empty()) {
    for (const size_t holder : lacking) {
      while (is_held[item]) ++item;
      held[holder].push_back(item++);
    }
    std::erase_if(lacking, [&](size_t holder) { return held[holder].size() == quotas[holder]; });
  }
}

// Returns the positions in `partitions` in ascending order, and its size for every other partition.
std::vector<size_t> positions_of(const AssignedPartitions& assigned,
                                 const AssignablePartitions& partitions) {
  std::vector<size_t> positions;
  for (const auto& [topic, indexes] : assigned) {
    for (const PartitionIndex index : indexes) {
      const std::pair wanted(topic, index);
      const auto found = std::lower_bound(partitions.begin(), partitions.end(), wanted);
      const bool exists = found != partitions.end() && *found == wanted;
      positions.push_back(exists ? static_cast<size_t>(found - partitions.begin())
                                 : partitions.size());
    }
  }
  return positions;
}

// Takes and returns the positions of each member's partitions.
Holdings assign(const Holdings& before, size_t partitions) {
  const size_t members = before.size();
  if (members == 0 || partitions == 0) return Holdings(members);
  const bool members_hold = members <= partitions;
  const size_t items = std::max(members, partitions);
  Holdings held(std::min(members, partitions));
  std::vector<bool> is_held(items);
  for (size_t member = 0; member < members; ++member) {
    for (const size_t partition : before[member]) {
      const size_t item = members_hold ? partition : member;
      if (partition == partitions || is_held[item]) continue;
      is_held[item] = true;
      held[members_hold ? member : partition].push_back(item);
    }
  }
  balance(held, items);
  if (members_hold) return held;
  Holdings after(members);
  for (size_t partition = 0; partition < partitions; ++partition) {
    for (const size_t member : held[partition]) after[member].push_back(partition);
  }
  return after;
}

}  // namespace
}  // namespace share_assignor

std::map<size_t, AssignedPartitions> assign_share_partitions(
    const std::vector<const AssignedPartitions*>& current, const AssignablePartitions& partitions) {
  share_assignor::Holdings before;
  before.reserve(current.size());
  for (const AssignedPartitions* each : current)
    before.push_back(share_assignor::positions_of(*each, partitions));
  share_assignor::Holdings after = share_assignor::assign(before, partitions.size());
  std::map<size_t, AssignedPartitions> changed;
  for (size_t member = 0; member < after.size(); ++member) {
    std::sort(after[member].begin(), after[member].end());
    if (after[member] == before[member]) continue;
    AssignedPartitions& assigned = changed[member];
    for (const size_t at : after[member])
      assigned[partitions[at].first].insert(partitions[at].second);
  }
  return changed;
}

}  // namespace quokka
