#include "coord/link/setup_plan.h"

#include <fmt/core.h>
#include <algorithm>
#include "coord/causes/problem.h"
#include "coord/link/command_rules.h"
#include "coord/link/link_znode.h"
#include "protocol/base/topic_name.h"

namespace quokka::links {
namespace {

bool allows(int32_t operations, Operation operation) {
  return operations == INT32_MIN || (operations & 1 << static_cast<int>(operation)) != 0;
}

// A mirror that has an id was reversed by an earlier command, and may have copied past its forks.
// The other cluster has no record of the partitions that were added here after its promotion.
std::vector<int64_t> forks_of(const Mirror& mirror) {
  std::vector<int64_t> forks;
  if (mirror.id.is_zero()) forks = mirror.fork_offsets;
  forks.resize(static_cast<size_t>(mirror.partition_count), forks.empty() ? -1 : 0);
  return forks;
}

Error with_connection_advice(const Error& error) {
  if (error.code != ErrorCode::NETWORK_EXCEPTION && error.code != ErrorCode::REQUEST_TIMED_OUT)
    return error;
  return {error.code, error.message +
                          " The brokers of this cluster connect to the source, not this tool. "
                          "Check --source-bootstrap-server, and security.protocol in "
                          "--source-config."};
}

}  // namespace

int16_t mirror_replication_factor(const SourceTopic& source, const ClusterView& view,
                                  int32_t default_factor) {
  const auto live = static_cast<int32_t>(view.brokers().size());
  return static_cast<int16_t>(
      std::max(default_factor, std::min({source.replication_factor, live, 3})));
}

SetupPlan::SetupPlan(LinkCommand command, Destination here)
    : command_(std::move(command)), here_(std::move(here)) {
  const auto found = here_.links.find(command_.name);
  if (found != here_.links.end() && !found->second->source_cluster_id.empty())
    before_ = found->second;
}

Status SetupPlan::draft(bool has_secrets) {
  const LinkChanges& changes = command_.changes;
  const LinkAction action = command_.action;
  if (!before_ && (action == LinkAction::alter || action == LinkAction::revert))
    return no_such_link(command_.name);
  if (!before_ && here_.links.size() >= kLinksMax)
    return invalid_request(fmt::format("A cluster can have at most {} links.", kLinksMax));
  if (before_ && before_->state == LinkState::deleting)
    return invalid_request("The link is being deleted. Run `quokka link delete` again first.");
  if (!before_ && !changes.source_servers)
    return invalid_request("A new link needs --source-bootstrap-server.");
  link_ = before_ ? *before_ : Link{command_.name};
  if (action == LinkAction::create) link_.options = {};
  // plan_reversal() takes the patterns from the other cluster's link.
  if (action == LinkAction::reverse && !before_) link_.options.topics = {".*"};
  if (Status status = change_options(link_.options, changes); !status) return status;
  if (!before_) return {};
  if (action == LinkAction::create && link_.options != before_->options)
    return invalid_request("Link " + link_.name +
                           " exists already, with other options. Use `quokka link alter`, or "
                           "another --name.");
  if (action == LinkAction::create)
    if (Status copies = check_can_copy(link_, select_mirrors(link_, {}).value()); !copies)
      return copies;
  if (link_.options.prefix != before_->options.prefix)
    return invalid_request("The prefix of a link cannot change. Create another link.");
  // Otherwise the stored password could be sent to a server of the caller's choice.
  if (link_.options.source_servers != before_->options.source_servers && !changes.security &&
      has_secrets)
    return invalid_request("A new --source-bootstrap-server needs --source-config again.");
  report_.steps = describe_changes(before_->options, link_.options);
  if (changes.security) report_.steps.emplace_back("Replace the security configs of the source.");
  return {};
}

bool SetupPlan::needs_source() const {
  const LinkChanges& changes = command_.changes;
  return command_.action != LinkAction::alter || command_.adopts || changes.source_servers ||
         changes.security || changes.topics || changes.excluded_topics || changes.groups ||
         changes.copies_offsets == true || changes.copies_acls == true;
}

Status SetupPlan::on_source(const Result<SourceCluster>& source) {
  if (!source) return with_connection_advice(source.error());
  source_ = *source;
  link_.source_cluster_id = source_.id;
  if (source_.id.empty()) return invalid_request("The source has no cluster id.");
  if (source_.id != here_.cluster_id) return {};
  return invalid_request("The source is this cluster itself: both have the cluster id " +
                         source_.id +
                         ". --bootstrap-server must name the destination, and "
                         "--source-bootstrap-server another cluster.");
}

Status SetupPlan::plan_topics(const Result<std::vector<LinkReport>>& their_links) {
  const LinkAction action = command_.action;
  // Without a prefix, a topic that came from here has a name that is taken here.
  const bool may_loop = action == LinkAction::reverse || action == LinkAction::revert ||
                        command_.adopts || !link_.options.prefix.empty();
  if (!their_links && may_loop) return their_links.error();
  if (their_links) {
    echoes_ = echoes_of(origins_of(*their_links), here_.cluster_id);
    follow_chain(link_, *their_links, here_.cluster_id);
  } else {
    report_.warnings.push_back(
        their_links.error().message +
        " The link cannot tell whether the source's topics are mirrors that lag.");
  }
  if (action == LinkAction::create && !before_)
    report_.steps.push_back(fmt::format("Create link {} from cluster {} at {}.", link_.name,
                                        source_.id, link_.options.source_servers));
  Status status = action == LinkAction::reverse ? plan_reversal(*their_links) : Status();
  if (action == LinkAction::revert) status = plan_revert();
  if (!status) return status;
  if (!taken_.empty())
    report_.steps.emplace_back(
        "Set a whole partition aside and copy it again if compaction, retention or DeleteRecords "
        "has left nothing to compare. Groups that the link does not copy may read it again.");
  Result<NewMirrors> found = find_new_mirrors(link_, source_, echoes_, *here_.view, here_.links);
  status = found ? plan_adoption(*found) : found.error();
  return status ? plan_new_mirrors(*found) : status;
}

Status SetupPlan::check_acls(const std::string& source_topic) const {
  for (const Operation needed : {Operation::read, Operation::describe_configs})
    if (!allows(source_.topics.at(source_topic).operations, needed))
      return invalid_request(fmt::format(
          "The link's user lacks {0} on topic {1} in the source. Add the ACL there with "
          "kafka-acls.sh --add --operation {0} --topic {1} --allow-principal User:NAME.",
          name(needed), source_topic));
  return {};
}

Status SetupPlan::take_existing(const std::string& topic) {
  Mirror& mirror = link_.mirrors.at(topic);
  const Result<const SourceTopic*> found = find_source_topic(source_, mirror);
  if (!found) return found.error();
  if (std::ssize((*found)->leaders) < mirror.partition_count)
    return invalid_request(
        fmt::format("Topic {} has {} partitions here, but only {} in the other cluster. Add "
                    "partitions there first.",
                    topic, mirror.partition_count, (*found)->leaders.size()));
  if (const LinkPtr other = mirroring_link(here_.links, topic); other && other->name != link_.name)
    return invalid_request("Topic " + topic + " is a mirror of link " + other->name + ".");
  if (echoes_.contains(mirror.source_topic))
    return invalid_request(
        "The other cluster gets topic " + topic +
        " from this one, so no cluster would take writes. Promote it there first.");
  if (mirror.state == MirrorState::reversing && !mirror.is_adopted)
    forks_[topic] = forks_of(mirror);
  if (mirror.id.is_zero()) {
    identify(mirror, here_.random, here_.now);
    taken_.push_back(topic);
  }
  return check_acls(mirror.source_topic);
}

Status SetupPlan::plan_reversal(const std::vector<LinkReport>& theirs) {
  const auto forward = std::ranges::find(theirs, link_.name, &LinkReport::name);
  if (forward == theirs.end() || forward->source_cluster_id != here_.cluster_id)
    return invalid_request(fmt::format(
        "The cluster at {} has no link {} from this cluster. For `reverse`, --bootstrap-server "
        "names the former source, and --source-bootstrap-server the cluster that was promoted. If "
        "that link was deleted, use `quokka link create --adopt`.",
        link_.options.source_servers, link_.name));
  if (!before_) {
    link_.options = forward->options;
    std::swap(link_.options.prefix, link_.options.source_prefix);
    if (Status status = change_options(link_.options, command_.changes); !status) return status;
  }
  // A topic of the source must not get two mirrors in one link.
  if (link_.options.prefix != forward->options.source_prefix ||
      link_.options.source_prefix != forward->options.prefix)
    return invalid_request("Link " + link_.name +
                           " of this cluster names its mirrors with another prefix. Use `quokka "
                           "link create --adopt` with another --name.");
  const auto topics = reverse_mirrors(link_, *forward, command_.selected_topics, *here_.view);
  if (!topics) return topics.error();
  for (const std::string& topic : *topics)
    if (Status usable = take_existing(topic); !usable) return usable;
  report_.selected_topics = *topics;
  report_.steps = {
      fmt::format("Make these topics read-only mirrors of cluster {} at {}: {}.", source_.id,
                  link_.options.source_servers, topics->empty() ? "none" : list_text(*topics)),
      "Copy what the other cluster has got since its promotion.",
      "Move the records that only this cluster has into directories with the suffix -stray."};
  for (const MirrorReport& each : forward->mirrors)
    if (each.promotion && (command_.selected_topics.empty() ||
                           std::ranges::binary_search(*topics, each.source_topic)))
      warn_of(each.source_topic, *each.promotion);
  std::vector<std::string> own = topics_left_out(*forward, *here_.view);
  std::erase_if(own,
                [this](const std::string& topic) { return !unpromoted(link_, {topic}).empty(); });
  if (!own.empty())
    report_.warnings.push_back(
        "The other cluster never got these topics, so they stay writable here, and have no copy: " +
        list_text(own) + ".");
  return {};
}

void SetupPlan::warn_of(const std::string& topic, const Promotion& promotion) {
  if (promotion.was_on_trial && command_.selected_topics.empty())
    report_.warnings.push_back("Topic " + topic +
                               " stays as it is, because its adoption has failed. To replace its "
                               "records, name it with --topic.");
  else if (promotion.has_differed)
    report_.warnings.push_back(
        "Topic " + topic +
        " differed between the clusters before its promotion, so older records may be set aside "
        "too. Read its -stray directories before you delete them.");
}

Status SetupPlan::plan_revert() {
  const auto topics = select_existing_mirrors(link_, command_.selected_topics, *here_.view);
  if (!topics) return topics.error();
  for (const std::string& topic : *topics) {
    Mirror& mirror = link_.mirrors.at(topic);
    const TopicView* local = here_.view->topic(mirror.topic_id);
    warn_of(topic, mirror.promotion);
    if (mirror.promotion.was_on_trial && command_.selected_topics.empty()) continue;
    if (mirror.state == MirrorState::creating || mirror.state == MirrorState::mirroring) continue;
    if (mirror.state == MirrorState::promoting)
      return invalid_request("The promotion of topic " + topic +
                             " must end first. `quokka link status` says what it waits for.");
    if (mirror.is_reversed)
      return invalid_request("The other cluster has become the standby of topic " + topic +
                             " since its promotion here. To change roles, run `quokka link "
                             "promote` there, and then `quokka link reverse` here.");
    if (local == nullptr)
      return invalid_request(
          "Topic " + topic +
          " was deleted and created again here. Choose the other topics with --topic.");
    if (Status online = check_replicas_are_online(*local); !online) return online;
    if (mirror.state == MirrorState::promoted)
      mirror = {.reversed_id = mirror.reversed_id,
                .topic_id = mirror.topic_id,
                .source_topic = mirror.source_topic,
                .source_topic_id = mirror.source_topic_id,
                .state = MirrorState::reversing,
                .partition_count = static_cast<int32_t>(local->partitions.size()),
                .fork_offsets = mirror.fork_offsets};
    if (Status usable = take_existing(topic); !usable) return usable;
  }
  report_.selected_topics = *topics;
  if (!taken_.empty())
    report_.steps = {"Make these topics read-only mirrors again: " + list_text(taken_) + ".",
                     "Move the records that they have got since their promotion into directories "
                     "with the suffix -stray.",
                     "Replace their group offsets with the source's."};
  return {};
}

Status SetupPlan::plan_adoption(NewMirrors& found) {
  for (auto& [topic, mirror] : found.adoptable) {
    const TopicView& local = *here_.view->topic(topic);
    const auto lost = here_.lost_mirrors.find(local.id);
    const bool was_mirror = command_.action == LinkAction::create &&
                            lost != here_.lost_mirrors.end() && lost->second == link_.name;
    if (!command_.adopts && !was_mirror) continue;
    mirror.topic_id = local.id;
    mirror.state = MirrorState::reversing;
    mirror.partition_count = static_cast<int32_t>(local.partitions.size());
    mirror.fork_offsets.assign(local.partitions.size(), 0);
    mirror.is_adopted = true;
    link_.mirrors[topic] = mirror;
    if (Status usable = take_existing(topic); !usable) return usable;
    found.missing.erase(mirror.source_topic);
    if (link_.options.follows_deletions && taken_.size() == 1)
      report_.warnings.emplace_back(
          "An adopted topic gets the source's retention, and deletes the records that the source "
          "has deleted. --follow-deletions false keeps them.");
    report_.steps.push_back(
        "Make the existing topic " + topic +
        " read-only, compare its records with the source's, and continue it if they are equal.");
  }
  return {};
}

Status SetupPlan::plan_new_mirrors(const NewMirrors& found) {
  if (!found.missing.empty() && command_.changes.topics)
    return invalid_request(
        fmt::format("{} Topics with a clash: {}. Leave them out with --exclude-topic{}.{}",
                    found.missing.begin()->second, found.missing.size(),
                    before_ ? "" : ", or give the mirrors a --prefix",
                    found.adoptable.empty() || command_.adopts
                        ? ""
                        : " If they are earlier copies, --adopt compares and continues them."));
  if (!found.missing.empty()) report_.warnings.push_back(found.missing.begin()->second);
  Link grown = link_;
  for (const auto& [topic, mirror] : found.mirrors) {
    if (Status allowed = check_acls(mirror.source_topic); !allowed) return allowed;
    report_.steps.push_back(
        fmt::format("Create the mirror {} of topic {} (partitions: {}, replication factor: {}).",
                    topic, mirror.source_topic, mirror.partition_count,
                    mirror_replication_factor(source_.topics.at(mirror.source_topic), *here_.view,
                                              here_.default_replication_factor)));
    identify(grown.mirrors[topic] = mirror, here_.random, here_.now);
  }
  if (grown.mirrors.empty())
    report_.warnings.emplace_back(
        "No topic of the source matches yet. --topic is a regular expression for whole names, not "
        "a list, and can be repeated. The link's user sees only the topics that it may describe.");
  for (const std::string& topic : link_.options.topics)
    if (!grown.mirrors.empty() && is_valid_topic_name(topic) &&
        !grown.mirrors.contains(link_.options.prefix + topic))
      report_.warnings.push_back("Topic " + topic +
                                 " gets no mirror. It is internal or excluded, or the source does "
                                 "not show it to the link's user.");
  if (!echoes_.empty() && command_.changes.topics)
    report_.warnings.push_back(
        "These topics are left out, because their records come from this cluster: " +
        list_text({echoes_.begin(), echoes_.end()}) + ".");
  const Result<std::string> fits = encode_link(grown, true);
  return fits ? Status() : fits.error();
}

Status SetupPlan::plan_groups(const GroupsById& groups, const Status& read) {
  const ErrorCode code = read.code();
  if (code == ErrorCode::GROUP_AUTHORIZATION_FAILED ||
      code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED || code == ErrorCode::UNSUPPORTED_VERSION)
    return invalid_request(read.error().message +
                           " Choose the groups with --group, or use --copy-offsets false.");
  if (!allows(source_.operations, Operation::describe))
    report_.warnings.emplace_back(
        "The link's user lacks Describe on the source cluster, so the source silently hides the "
        "groups that it may not describe.");
  std::vector<std::string> streams;
  for (const auto& [id, group] : groups)
    if (group.protocol_type == "streams") streams.push_back(id);
  if (!streams.empty())
    report_.warnings.push_back(
        "Quokka has no streams groups (KIP-1071). Their offsets are copied, but these applications "
        "need group.protocol=classic here: " +
        list_text(streams) + ".");
  report_.steps.push_back(
      fmt::format("Copy the offsets of consumer groups on the mirrored topics (groups now: {}).",
                  groups.size()));
  return {};
}

Status SetupPlan::store(std::optional<Link>& stored) const {
  const Status changed =
      invalid_request("The link was changed during the check. Run the command again.");
  if (!stored && before_) return no_such_link(link_.name);
  if (!stored) stored = Link{link_.name};
  if (stored->source_cluster_id.empty()) {
    stored->options = link_.options;
    stored->source_cluster_id = link_.source_cluster_id;
  }
  // The options may already be the new ones if a write lost its connection.
  const bool is_unchanged =
      stored->options == link_.options || (before_ && stored->options == before_->options);
  if (!is_unchanged || stored->source_cluster_id != link_.source_cluster_id ||
      stored->state == LinkState::deleting)
    return changed.error();
  stored->options = link_.options;
  stored->security = link_.security;
  const bool copies =
      command_.action != LinkAction::alter || command_.changes.topics || command_.adopts;
  if (copies && stored->state == LinkState::ended) stored->state = LinkState::active;
  for (const std::string& topic : taken_) {
    const Mirror& taken = link_.mirrors.at(topic);
    Mirror& ours = stored->mirrors.try_emplace(topic, taken).first->second;
    if (before_ && before_->mirrors.contains(topic) && before_->mirrors.at(topic).id == ours.id)
      ours = taken;
    if (ours.state >= MirrorState::promoting) return changed.error();
    stored->fenced.erase(topic);
  }
  return {};
}

}  // namespace quokka::links
