#include "broker/group/recent_rewinds.h"

#include <algorithm>

namespace quokka {
namespace {

constexpr std::string_view kRewoundHeader = "rewound_ms";  // Its value is an int64.

}  // namespace

void RecentRewinds::annotate(JournalEntry& entry, const std::string& group, bool is_rewind,
                             WallTime now) const {
  if (!is_rewind && !contains(group, now)) return;
  std::vector<uint8_t> value(sizeof(int64_t));
  store_be(value.data(), is_rewind ? now.ms : rewound_at_.find(group)->ms);
  entry.headers.push_back({std::string(kRewoundHeader), std::move(value)});
}

void RecentRewinds::apply(const std::string& group, std::span<const HeaderView> headers,
                          MonoTime now) {
  const auto header = std::ranges::find(headers, kRewoundHeader, &HeaderView::key);
  if (header == headers.end() || !header->value || header->value->size() != sizeof(int64_t)) return;
  WallTime& known = rewound_at_.update(group, now);
  known.ms = std::max(known.ms, load_be<int64_t>(header->value->data()));
}

void RecentRewinds::compare(const StoredGroupRecord& record, const Group* group, MonoTime now,
                            WallTime wall) {
  if (group == nullptr || !record.partition || !record.offset) return;
  const auto has_higher = [&](const Group::Offsets& known) {
    const auto found = known.find(*record.partition);
    return found != known.end() && found->second.record.offset > record.offset->offset;
  };
  if (!has_higher(group->offsets) &&
      std::ranges::none_of(group->open_offsets,
                           [&](const auto& pending) { return has_higher(pending.second); }))
    return;
  WallTime& known = rewound_at_.update(record.group, now);
  // Old clients choose the timestamp, so it can be in the future.
  known.ms = std::max(known.ms, std::min(record.offset->commit_timestamp_ms, wall.ms));
}

bool RecentRewinds::contains(const std::string& group, WallTime now) const {
  const WallTime* const rewound_at = rewound_at_.find(group);
  return rewound_at != nullptr && rewound_at->ms >= now.ms - kRequestDelayMax.to_millis();
}

}  // namespace quokka
