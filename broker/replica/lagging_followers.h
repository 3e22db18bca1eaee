// Decides whether a follower outside the ISR can continue to copy a compacted log. PURE.
//
// A follower whose log ends below a purged tombstone or transaction marker (PurgedRecords) would
// never get that record, so it must start again with an empty log. The new copy is also below the
// purged records for a while. It is consistent as long as nothing more is purged, and therefore the
// cleaner waits for followers that make progress. It does not wait for absent ones.
//
// The leader's Partition owns it, and calls it under the partition lock.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"

namespace quokka {

class LaggingFollowers {
 public:
  // A replication throttle can pause a follower for minutes.
  static constexpr Duration kStallMax = Duration::seconds(600);

  struct Purges {
    Offset end;
    uint64_t generation = 0;
  };

  // The follower's log has the offsets [log_start, log_end). Returns false if it must start again.
  // `sent_after` orders the fetches of one follower; see FetchQuery.
  bool on_fetch(BrokerId follower, Offset log_start, Offset log_end, Purges purges, MonoTime now,
                MonoTime sent_after = {});
  // The follower has joined the ISR, so it has every record that the cleaner may touch.
  void on_in_sync(BrokerId follower) { followers_.erase(follower); }
  // The offset below which a purge disturbs no follower that is making progress.
  Offset purge_limit(MonoTime now) const;
  bool empty() const { return followers_.empty(); }

 private:
  struct Progress {
    Offset log_end;
    MonoTime moved_at;
    // Set while the follower is below the purged records: the generation at which its log was
    // empty.
    std::optional<uint64_t> copying_since;
  };

  std::map<BrokerId, Progress> followers_;
  std::map<BrokerId, MonoTime> newest_fetches_;  // An entry stays when its follower joins the ISR.
};

}  // namespace quokka
