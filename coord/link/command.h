// The commands and queries of `quokka link`, and the report that responds to both. PURE.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "coord/link/link.h"
#include "coord/link/orders.h"

namespace quokka::links {

enum class LinkAction {
  create,
  alter,
  pause,
  resume,
  promote,
  failover,
  reverse,
  remove,
  revert,
  fence,
  unfence
};

// The options that create, alter and reverse set. The others keep their value.
struct LinkChanges {
  std::optional<std::string> source_servers{};
  std::optional<Properties> security{};  // see check_source_security()
  std::optional<std::vector<std::string>> topics{}, excluded_topics{}, groups{};
  std::optional<std::string> prefix{};
  std::optional<bool> copies_offsets{}, copies_acls{}, follows_deletions{};
  std::optional<int64_t> throttle{};
  std::optional<int32_t> connections{}, sync_interval_ms{};
};

// A command does as much as it can at once. Until the report has no `waits_for`, the client
// repeats it with `is_repeated`, also after a controller failover. The controller keeps no job, so
// an interrupted promotion or truncation never happens later by surprise.
struct LinkCommand {
  LinkAction action = LinkAction::create;
  std::string name{};
  bool is_executed = false;  // false: the report has only the plan
  bool is_repeated = false;
  // For all but create, alter and remove: names or regular expressions of topics in
  // this cluster. Empty selects the whole link.
  std::vector<std::string> selected_topics{};
  // For resume: records that the source lacks may be set aside, and missing ones skipped.
  bool accepts_differences = false;
  LinkChanges changes{};
  bool adopts = false;     // For create and alter: existing topics are compared and continued.
  int64_t timeout_ms = 0;  // The controller begins no change after this time, unless it is 0.
};

struct LinkQuery {
  enum class Detail {
    stored,      // what ZooKeeper has. Any broker responds.
    topics,      // also the lag of each mirror. Only the controller responds.
    partitions,  // also the lag of each partition
  };
  std::string name{};  // empty: all links
  Detail detail = Detail::topics;
};

// Why a failover would not bring a topic over as it is now.
enum class Risk { none, unknown, lag, paused, stalled, stopped, unready, incomplete, promoted };

struct Protection {
  Risk risk = Risk::unknown;
  // The mirror has committed all that was written up to this long ago. -1 means that no such
  // moment is proved.
  int64_t age_ms = -1;
  std::string reason{};  // of the risk
};

// Something beside the mirrors that would make a failover incomplete.
struct LinkGap {
  std::string kind{};   // as in `quokka explain`
  std::string topic{};  // if it concerns one
  std::string cause{}, advice{};
};

struct MirrorReport {
  std::string topic{}, source_topic{};
  Uuid id{};
  TopicId topic_id{}, source_topic_id{};
  // creating, adopting, reversing, mirroring, paused, stalled, stopped, promoting or promoted. A
  // stalled mirror retries by itself, and a stopped one waits for the operator or for the source's
  // repair.
  std::string state{};
  int32_t partition_count = 0;
  int64_t lag_records = -1;  // the sum over the partitions, or -1 if it is unknown
  int64_t lag_ms = -1;       // the maximum over the partitions, or -1
  std::string problem{};
  std::vector<PartitionProgress> partitions{};
  // Of a promoted mirror: for each partition, the offset after its last mirrored record.
  std::vector<int64_t> end_offsets{};
  std::optional<Promotion> promotion{};
  Protection protection{};
  Uuid reversed_id{};
  bool is_reversed = false;
  int64_t committed_offsets = 0;  // the sum of the high watermarks
  std::vector<std::string> origins{};
};

// One of the controller's periodic tasks.
struct SyncReport {
  std::string name{};          // topics, configs, offsets or acls
  int64_t age_ms = -1;         // since its last success, or since this controller took over
  std::string error{};         // of its last attempt
  bool has_succeeded = false;  // under this controller
};

struct LinkReport {
  std::string name{};
  LinkState state = LinkState::active;
  LinkOptions options{};
  std::string source_cluster_id{};
  std::string security{};  // such as "SASL_SSL with SCRAM-SHA-512". It has no secret.
  int64_t lag_records = -1, lag_ms = -1;  // over the mirrors that are not promoted
  std::vector<MirrorReport> mirrors{};
  std::vector<SyncReport> syncs{};
  std::vector<std::string> warnings{};  // such as a matching topic that cannot be mirrored
  bool is_protected = false;            // It has mirrors, none has a risk, and there is no gap.
  std::vector<LinkGap> gaps{};
  std::vector<std::string> moved_groups{};  // that keep the offsets which they have committed here
  std::vector<std::string> fenced_topics{};
};

struct LinksReport {
  std::vector<LinkReport> links{};
  // The fields below belong to a command. Each text consists of whole sentences.
  std::vector<std::string> steps{};  // what the command does, or would do
  std::vector<std::string> warnings{};
  std::vector<std::string> selected_topics{};  // the mirrors that the command concerns
  std::string waits_for{};                     // empty once the command is complete
};

}  // namespace quokka::links
