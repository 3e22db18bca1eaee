// A link and its mirrors, as the destination cluster stores them in ZooKeeper. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/properties.h"
#include "protocol/base/uuid.h"
#include "protocol/security/access.h"

namespace quokka::links {

// Each link is one child of this znode.
inline constexpr std::string_view kLinksPath = "/cluster/quokka_links";
inline constexpr size_t kLinksMax = 64;

enum class MirrorState {
  creating,   // The topic is created once all brokers reject writes to it.
  reversing,  // The topic was writable before, and may have records that the source lacks.
  mirroring,
  promoting,  // Fetching has ended. The topic takes writes once all partitions are sealed.
  promoted,
};

struct ForcedAbort {
  int32_t partition = 0;
  int64_t producer_id = -1;
  int64_t first_offset = -1;
  bool may_be_visible = false;  // Remote storage has its first records with their true outcome.

  bool operator==(const ForcedAbort&) const = default;
};

// How a mirror became writable.
struct Promotion {
  bool is_failover = false;
  int64_t lag_records = -1;   // the last known lag, or -1 if it was unknown
  int64_t lag_at_ms = -1;     // when that lag was known
  int64_t aborted_count = 0;  // `aborted` lists only the first few
  std::vector<ForcedAbort> aborted{};
  int64_t at_ms = 0;
  int64_t offsets_at_ms = -1;  // when the copied group offsets were read, or -1 if that is unknown
  bool has_differed = false;   // The clusters may also differ below the fork offsets.
  bool was_on_trial = false;   // It may be an unrelated topic that was adopted by mistake.

  bool operator==(const Promotion&) const = default;
};

struct Mirror {
  // It is new each time a topic becomes a mirror. Brokers remember the ids of promoted mirrors.
  Uuid id{};
  Uuid reversed_id{};  // the id of the other cluster's mirror that `reverse` has turned around
  TopicId topic_id{};
  std::string source_topic{};
  TopicId source_topic_id{};  // zero if the source has no topic ids
  MirrorState state = MirrorState::creating;
  // Only these partitions are fetched, so a promotion knows which ones it must seal.
  int32_t partition_count = 0;
  bool is_paused = false;
  int64_t since_ms = 0;  // when the topic became a mirror
  // Each `resume` raises it, which makes the leaders forget why they had stopped.
  int32_t attempt = 0;
  std::vector<int32_t> stopped_partitions{};
  std::string stop_reason{};  // of the first of them
  // For each partition, the offset from which the two clusters may differ. It is set while the
  // mirror is reversing, and once it is promoted.
  std::vector<int64_t> fork_offsets{};
  Promotion promotion{};
  // For each partition, the source's leader epoch of the last copied batch, or -1. A new leader
  // needs it if compaction has removed that batch.
  std::vector<int32_t> source_epochs{};
  // For each partition, the log end offset to which that epoch applies, or -1.
  std::vector<int64_t> source_epoch_ends{};
  // The fork offsets and leader epochs with which a reversal has ended. A log with older epochs
  // behind its fork was restored from a backup, and has its own records again.
  std::vector<int64_t> past_forks{};
  std::vector<int32_t> past_epochs{};
  std::vector<std::string> origins{};  // the clusters that the records pass before the source
  bool is_adopted = false;   // The topic was an ordinary one, so all its records are compared.
  bool is_reversed = false;  // After the promotion, the source has become a mirror of this topic.

  bool is_on_trial() const { return is_adopted && state == MirrorState::reversing; }
  bool is_fetched() const {
    return state == MirrorState::reversing || state == MirrorState::mirroring;
  }
  bool operator==(const Mirror&) const = default;
};

struct LinkOptions {
  std::string source_servers{};
  // Regular expressions, which must match a whole name in the source cluster.
  std::vector<std::string> topics{}, excluded_topics{};
  std::vector<std::string> groups{};  // empty: all groups
  // A mirror is named `prefix` plus the source's name without `source_prefix`. Only `reverse`
  // sets the latter, and the patterns then apply to the name without it.
  std::string prefix{}, source_prefix{};
  bool copies_offsets = true;
  bool copies_acls = false;
  // If it is false, the link copies neither the log start offset nor changes of the retention.
  bool follows_deletions = true;
  int64_t throttle = 0;     // in bytes per second for each broker, or 0 for none
  int32_t connections = 2;  // from each broker to each source broker
  int32_t sync_interval_ms = 5000;

  bool operator==(const LinkOptions&) const = default;
};

struct LinkedAcl {
  ResourcePattern resource;
  AccessRule rule;

  auto operator<=>(const LinkedAcl&) const = default;
};

enum class LinkState {
  active,
  paused,
  ended,     // All mirrors were promoted together, so no new topic becomes a mirror.
  deleting,  // The link is removed once all mirrors are promoted.
};

struct Link {
  std::string name{};
  LinkState state = LinkState::active;
  LinkOptions options{};
  std::string source_cluster_id{};
  Properties security{};                    // client configs, with encrypted secrets
  std::map<std::string, Mirror> mirrors{};  // by the topic's name in this cluster
  std::vector<LinkedAcl> acls{};            // that the link has created, and may delete
  int64_t revision = 0;                     // the znode's mzxid, which is not part of its data
  // The topics that `fence` has made read-only. A link that has nothing else has no source.
  std::map<std::string, TopicId> fenced{};
  // Release 0.4.0 did not mark the offsets that it copied. This is 0 while a broker may run it.
  int64_t marks_offsets_since_ms = 0;

  // See protocol/base/invariants.h. Many functions edit a link, so it is checked when it is stored.
  void check_invariants() const;
  bool operator==(const Link&) const = default;
};

using LinkPtr = std::shared_ptr<const Link>;
using LinkTable = std::map<std::string, LinkPtr>;  // by name

}  // namespace quokka::links
