// What the controller tells a broker about one link, and what the broker reports back. PURE.
//
// Everything that removes records or ends producers travels here instead of in ZooKeeper, so that
// a restored backup cannot repeat it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "coord/link/link.h"

namespace quokka::links {

// Ends the mirrored part of a topic's partitions with a producer boundary.
struct SealOrder {
  Uuid mirror{};
  // By partition. Only the leader in that epoch obeys, because a later one may have records of
  // clients in its log.
  std::vector<int32_t> leader_epochs{};
  bool uses_era = false;  // Release 0.4.0 forgets the producers only at a control record.
};

struct CopiedOffset {
  std::string topic{};  // the name in the destination cluster
  int32_t partition = 0;
  int64_t offset = -1;
  std::string metadata{};
  int64_t previous = -1;  // the offset that the link has copied before, or -1
};

struct CopiedGroup {
  std::string group{};
  std::vector<CopiedOffset> offsets{};
  bool is_share = false;
};

// A mirror sets its records from `offset` on aside, because the source may have others.
struct MirrorCut {
  std::string topic{};
  int32_t partition = 0;
  int64_t offset = 0;
  int64_t at_ms = 0;

  auto operator<=>(const MirrorCut&) const = default;
};

// A group that has not been rewound to the cut of a partition.
struct UnrewoundGroup {
  std::string topic{};
  int32_t partition = 0;
  std::string group{};
  int32_t error = 0;  // an ErrorCode
};

struct RewindResults {
  // The partitions of __consumer_offsets whose groups have all been checked.
  std::vector<int32_t> offsets_partitions{};
  std::vector<UnrewoundGroup> failures{};  // at most one for each cut
};

// For each topic and partition, the offset at which the other cluster was promoted, or -1.
using ForkOffsets = std::map<std::string, std::vector<int64_t>>;

// A former source has records of its own in [fork, end). If `fork` is -1, it may have some.
struct OwnTail {
  std::string topic{};
  int32_t partition = 0;
  int64_t fork = -1, end = 0;

  auto operator<=>(const OwnTail&) const = default;
};

// A group that has members, and the topics on which it has committed offsets.
struct ActiveGroup {
  std::string group{};
  std::vector<std::string> topics{};
};

struct TailSurvey {
  std::vector<OwnTail> tails{};
  std::vector<ActiveGroup> groups{};
  bool lacks_groups = false;  // A coordinator is still loading.
};

enum class Realignment {
  reversal,
  any,  // A log that lacks the source's oldest records is also copied again.
  ended,
};

struct LinkOrders {
  std::string link{};
  int64_t revision = 0;  // A broker with an older one reads the link again first.
  bool wants_progress = false;
  std::vector<SealOrder> seals{};
  std::vector<Uuid> realigned{};      // mirrors that may set records aside for a few seconds
  std::vector<CopiedGroup> groups{};  // that this broker coordinates
  std::optional<Link> candidate{};    // The broker tests its connection to this link's source.
  std::vector<MirrorCut> cuts{};      // to which the broker lowers the offsets of its groups
  ForkOffsets forks{};                // of a planned reversal, for OrderResults::survey
  bool forgets_lost_mirrors = false;  // see LogDirectories::lost_mirrors()
  Realignment realignment = Realignment::reversal;  // of the mirrors in `realigned`
  // The leader of `cuts` sends this order itself, and waits for OrderResults::rewind. Otherwise the
  // controller relays cuts that are in the past, and the broker applies them in the background.
  bool awaits_rewind = false;
  bool awaits_fsync = false;  // of the broker's replicas of the topics that store group offsets
};

enum class PartitionPhase {
  checking,  // The leader compares its log with the source's.
  copying,
  idle,      // The mirror is paused, or its fetching has ended.
  stalled,   // A request has failed, and the leader retries.
  detached,  // The source lacks the topic or some of the mirror's records. The leader retries.
  stopped,   // Only `resume` ends this phase.
  sealing,
  sealed,
};

struct PartitionProgress {
  int32_t partition = 0;
  int32_t leader_epoch = -1;
  PartitionPhase phase = PartitionPhase::checking;
  int64_t high_watermark = 0;
  int64_t source_end = -1;  // the source's high watermark as last seen, or -1
  int64_t lag_records = -1;
  int64_t lag_ms = 0;     // since the mirror last had all records of the source, or -1
  int64_t silent_ms = 0;  // since the source's last response
  std::string problem{};
  int64_t sealed_at = -1;  // the offset at which the producer boundary begins
  std::vector<ForcedAbort> aborted{};
  bool has_caught_up = false;  // with the end that the source had when this leader first asked
  // The partition has committed all records that the source had this long ago. -1 is unknown.
  int64_t proof_age_ms = -1;
  // The log may be truncated at any moment, so an earlier proof does not count either.
  static constexpr int64_t kProofIsVoid = -2;
  int32_t source_epoch = -1;  // of the last copied batch
  bool has_checked_followers = false, is_under_min_isr = false, has_transactions = false;
  bool lacks_start = false;  // The source has older records, which have not expired.
  bool is_outdated = false;  // see MirrorCursor::LocalLog
  int32_t last_epoch = -1;   // of the last batch
  // The log end offset to which `source_epoch` applies. It is -1 unless it is worth storing.
  int64_t source_epoch_end = -1;

  // A lag of 0 means nothing while the source is silent, or the logs may differ.
  void hide_unproven_lag() {
    if (phase == PartitionPhase::copying && silent_ms == 0) return;
    if (lag_records == 0) lag_records = -1;
    if (lag_ms == 0) lag_ms = -1;
  }
};

struct MirrorProgress {
  Uuid mirror{};
  int32_t attempt = 0;
  std::vector<PartitionProgress> partitions{};  // that the broker leads
};

struct OrderResults {
  int64_t revision = 0;  // of the link that is in effect on the broker, or 0 if there is none
  std::vector<MirrorProgress> mirrors{};
  // Mirrors that the broker knows to be promoted, although ZooKeeper says otherwise.
  std::vector<Uuid> promoted{};
  // Indexes in LinkOrders::groups. A kept group is in use here, and has offsets that differ.
  std::vector<int32_t> kept_groups{}, failed_groups{};
  std::string connection_error{};  // of the candidate
  std::vector<MirrorCut> cuts{};   // of the last minutes, if a broker of 0.4.0 is involved
  TailSurvey survey{};
  std::vector<int32_t> overtaken_groups{};  // the kept groups that are further in the source
  bool is_current = false;                  // The broker runs a release after 0.4.0.
  RewindResults rewind{};
  bool has_failed_fsync = false;
};

}  // namespace quokka::links
