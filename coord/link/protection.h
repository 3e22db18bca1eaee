// Decides what a failover would bring over. PURE.
//
// Every report, metric and exit status about a link's health comes from here.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "coord/link/command.h"
#include "coord/link/link_progress.h"

namespace quokka::links {

// A mirror that is further behind is not protected.
inline constexpr Duration kLagWarning = Duration::seconds(60);

// A topic of the source that is a mirror itself.
struct Upstream {
  std::string problem{};  // why it is not protected there
  int64_t lag_records = -1;
  int64_t sync_interval_ms = 0;  // the longest one of the source's links
  // At `seen_at`, it had all that was written up to `complete_at`.
  MonoTime seen_at{};
  int64_t committed_offsets = 0;  // It may lose some of them before they are copied.
  std::optional<MonoTime> complete_at{};
  std::optional<MonoTime> copied_up_to{};  // an earlier `complete_at` whose records are here
};

// What the source has got beyond the offsets of a promotion.
struct SourceTail {
  int64_t offsets = 0;
  std::optional<MonoTime> grown_at{};
  Uuid mirror{};
};

// A group that has committed offsets of its own on these mirrors.
struct MovedGroup {
  std::set<std::string> topics{};
  bool is_split = false;  // It also goes on in the source.
};

// What this controller's polls and syncs have found out about one link.
struct LinkFacts {
  LinkProgress progress{};
  MonoTime polled_at{};                          // when that poll began
  std::optional<MonoTime> listed_at{};           // when the source's topics were last requested
  std::map<std::string, std::string> missing{};  // as in NewMirrors
  // These three have the mirrors' names as keys.
  std::map<std::string, int32_t> source_partitions{};
  std::map<std::string, Upstream> upstream{};
  std::map<std::string, SourceTail> tails{};
  std::map<std::string, MovedGroup> moved_groups{};
  std::map<std::string, int64_t> offsets_at_ms{};  // when each mirror's group offsets were read
  bool source_lacks_coordinator = false;
  std::string cluster_id{};                    // of this cluster
  std::set<std::string> coordinator_topics{};  // that the applications need
  std::vector<std::string> obstacles{};        // see find_obstacles()
};

Protection protection_of(const Link& link, const std::string& topic, const LinkFacts& facts,
                         MonoTime now);

// Returns nullptr unless the topic is promoted, and the source has records that it lacks.
const SourceTail* tail_of(const Link& link, const std::string& topic, const LinkFacts& facts);

std::vector<LinkGap> gaps_of(const Link& link, const LinkFacts& facts,
                             const std::vector<SyncReport>& syncs, MonoTime now);

// Updates `facts.upstream` with the source's report, which it has made between these two times.
void note_upstream(LinkFacts& facts, const Link& link, const std::vector<LinkReport>& theirs,
                   MonoTime asked_at, MonoTime now);

// Returns a sentence for each of these internal topics that could not take writes now.
std::vector<std::string> find_obstacles(
    const std::set<std::string>& topics, const ClusterView& view,
    const std::function<int32_t(const std::string&)>& min_isr_of);

}  // namespace quokka::links
