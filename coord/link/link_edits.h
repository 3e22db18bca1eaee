// The changes that an operator's commands make to a stored link. PURE.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "coord/link/command.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/time.h"

namespace quokka::links {

Status check_link_name(const std::string& link_name);
Error no_such_link(const std::string& link_name);

using DrawNumber = std::function<uint64_t()>;

// Gives a new mirror its id and its time, and a topic id unless its topic exists.
void identify(Mirror& mirror, const DrawNumber& random, WallTime now);

// Fails if the topic has a replica that could come back with records of its own.
Status check_replicas_are_online(const TopicView& topic);

// Performs `fence` or `unfence`, and returns the topics that it concerns.
Result<std::vector<std::string>> change_fence(Link& link, const LinkCommand& command,
                                              const ClusterView& view, const LinkTable& links);

// Sets the options in `changes`, and checks all of them. It does not touch the security configs.
Status change_options(LinkOptions& options, const LinkChanges& changes);
// Returns a sentence for each option that differs.
std::vector<std::string> describe_changes(const LinkOptions& before, const LinkOptions& after);

// `is_whole_link` is true if the command selects no topics.
void pause_mirrors(Link& link, const std::vector<std::string>& topics, bool is_whole_link);
// Also forgets the stops of these mirrors, so that their leaders compare the logs again.
Status resume_mirrors(Link& link, const std::vector<std::string>& topics, bool is_whole_link);
// Forgets the stops of those mirrors that are reversing.
void resume_reversals(Link& link, const std::vector<std::string>& topics);

// Makes the topics of this cluster mirrors again that `forward`, a link of the other cluster, has
// promoted. `selectors` are as in LinkCommand. Returns the names of all selected topics, including
// those that are mirrors already. The new mirrors have no id yet.
Result<std::vector<std::string>> reverse_mirrors(Link& link, const LinkReport& forward,
                                                 const std::vector<std::string>& selectors,
                                                 const ClusterView& view);

// Returns a step of the plan for each partition with records of its own. Fails while a group reads
// such a topic, because its members would keep their positions and skip the new records below them.
Result<std::vector<std::string>> plan_tails(TailSurvey survey);

// Returns the topics of this cluster that `forward` would have mirrored, but has never seen.
std::vector<std::string> topics_left_out(const LinkReport& forward, const ClusterView& view);

}  // namespace quokka::links
