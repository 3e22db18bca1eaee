#include "broker/group/recent_rewinds.h"

#include <algorithm>
#include <optional>

namespace quokka {
namespace {

// Its value is an int64, or empty if the group has had no recent rewind.
constexpr std::string_view kRewoundHeader = "rewound_ms";

struct KnownOffsets {
  int64_t highest = INT64_MIN;
  std::optional<Offset> last_batch;  // nullopt if there are none
};

// Summarizes the committed and pending offsets of the record's partition.
KnownOffsets known_offsets(const Group* group, const StoredGroupRecord& record) {
  KnownOffsets known;
  if (group == nullptr) return known;
  const auto consider = [&](const Group::Offsets& offsets) {
    const auto found = offsets.find(*record.partition);
    if (found == offsets.end()) return;
    known.highest = std::max(known.highest, found->second.record.offset);
    known.last_batch = std::max(known.last_batch, std::optional(found->second.batch_offset));
  };
  consider(group->offsets);
  for (const auto& [producer, pending] : group->open_offsets) consider(pending);
  return known;
}

}  // namespace

void RecentRewinds::annotate(JournalEntry& entry, const StoredGroupRecord& record,
                             const Group* group, WallTime now) const {
  if (!record.offset) return;
  const bool is_rewind = record.offset->offset < known_offsets(group, record).highest;
  std::vector<uint8_t> value;
  if (is_rewind || contains(record.group, now)) {
    value.resize(sizeof(int64_t));
    store_be(value.data(), is_rewind ? now.ms : rewound_at_.find(record.group)->ms);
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
    // A follower can have the previous offset, and lack a higher one that its leader has compacted.
    const KnownOffsets known = known_offsets(group, record);
    if (known.last_batch >= stored.gapless_from && known.highest <= record.offset->offset) return;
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
