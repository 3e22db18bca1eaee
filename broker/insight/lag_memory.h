// Remembers the last known groups, end offsets and record ages, which stand in while a coordinator
// or a leader does not respond.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/insight/group_snapshot.h"
#include "protocol/base/uuid.h"

namespace quokka {

// Each `complete` method remembers its argument if that is current, and otherwise fills in what it
// remembers. LagMonitor owns the object and uses it on its loop. It performs no I/O.
class LagMemory {
 public:
  // An entry lasts as long as lookups keep using it, and this long afterwards.
  static constexpr Duration kUnusedKept = Duration::seconds(600);
  // Compaction can remove a record, so its age is read again after this time.
  static constexpr Duration kAgeReused = Duration::seconds(300);

  void complete_group(GroupSnapshot& snapshot, MonoTime now);
  // `topic` distinguishes a topic from a deleted one of the same name.
  void complete_offsets(ReadPosition& position, const TopicId& topic, MonoTime now);
  void complete_age(ReadPosition& position, MonoTime now);
  // Returns the age of the first unread record if that record was read recently. This saves
  // fetching a batch for each partition of each stopped group at every refresh.
  std::optional<double> recent_age(const ReadPosition& position, MonoTime now) const;

  std::vector<std::string> group_names() const;
  void forget_group(const std::string& group) { groups_.erase(group); }
  void forget_unused(MonoTime now);

 private:
  struct Age {
    Offset first_unread;
    double seconds = 0;
    MonoTime measured_at;

    double seconds_at(MonoTime now) const {
      return seconds + static_cast<double>((now - measured_at).to_millis()) / 1000;
    }
  };
  struct KnownGroup {
    std::optional<GroupSnapshot> snapshot;
    MonoTime described_at, used_at;
    std::map<TopicPartition, Age> ages;
  };
  struct KnownLog {
    TopicId topic;
    std::optional<Offset> start, end;
    MonoTime end_seen_at;  // when `end` first had this value
    MonoTime used_at;
  };

  std::optional<double> least_age(const ReadPosition& position, MonoTime now) const;

  std::map<std::string, KnownGroup> groups_;
  std::map<TopicPartition, KnownLog> logs_;
};

}  // namespace quokka
