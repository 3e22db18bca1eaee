#include "broker/group/recent_rewinds.h"

#include <algorithm>
#include <optional>

namespace quokka {
namespace {

// Its value is an int64, or empty if the group has had no recent rewind.
constexpr std::string_view kRewoundHeader = "rewound_ms";

// Returns the highest committed or pending offset.
std::optional<int64_t> highest_known_offset(const Group* group, const TopicPartition& partition) {
  std::optional<int64_t> highest;
  if (group == nullptr) return highest;
  const auto consider = [&](const Group::Offsets& known) {
    if (const auto found = known.find(partition); found != known.end())
      highest = std::max(highest, std::optional(found->second.record.offset));
  };
  consider(group->offsets);
  for (const auto& [producer, pending] : group->open_offsets) consider(pending);
  return highest;
}

}  // namespace

void RecentRewinds::annotate(JournalEntry& entry, const std::string& group, bool is_rewind,
                             WallTime now) const {
  std::vector<uint8_t> value;
  if (is_rewind || contains(group, now)) {
    value.resize(sizeof(int64_t));
    store_be(value.data(), is_rewind ? now.ms : rewound_at_.find(group)->ms);
  }
  entry.headers.push_back({std::string(kRewoundHeader), std::move(value)});
}

void RecentRewinds::apply(const JournalRecord& stored, const StoredGroupRecord& record,
                          const Group* group, MonoTime now, WallTime wall) {
  if (!record.partition) return;
  WallTime rewound_at = stored.time;
  const auto header = std::ranges::find(stored.headers, kRewoundHeader, &HeaderView::key);
  if (header != stored.headers.end() && header->value) {
    if (header->value->size() != sizeof(int64_t)) return;
    rewound_at.ms = load_be<int64_t>(header->value->data());
  } else if (record.offset) {
    const std::optional<int64_t> previous = highest_known_offset(group, *record.partition);
    if (previous && *previous <= record.offset->offset) return;
  }
  if (rewound_at.ms < wall.ms - kRequestDelayMax.to_millis()) return;
  WallTime& known = rewound_at_.update(record.group, now);
  // The clock of another coordinator may be ahead.
  known.ms = std::max(known.ms, std::min(rewound_at.ms, wall.ms));
}

bool RecentRewinds::contains(const std::string& group, WallTime now) const {
  const WallTime* const rewound_at = rewound_at_.find(group);
  return rewound_at != nullptr && rewound_at->ms >= now.ms - kRequestDelayMax.to_millis();
}

}  // namespace quokka
