#include "coord/link/copy_rules.h"

#include <algorithm>

#include "coord/link/topic_selection.h"

namespace quokka::links {
namespace {

// The first ones decide which records exist. They are copied even if they have Kafka's default,
// which this cluster's brokers may not have.
constexpr size_t kRetentionKeys = 3, kAlwaysCopiedKeys = 6;
constexpr std::string_view kCopiedKeys[] = {"cleanup.policy",
                                            "retention.bytes",
                                            "retention.ms",
                                            "delete.retention.ms",
                                            "max.message.bytes",
                                            "message.timestamp.type",
                                            "compression.type",
                                            "max.compaction.lag.ms",
                                            "message.timestamp.after.max.ms",
                                            "message.timestamp.before.max.ms",
                                            "min.cleanable.dirty.ratio",
                                            "min.compaction.lag.ms",
                                            "segment.bytes",
                                            "segment.jitter.ms",
                                            "segment.ms"};

bool is_wildcard(const ResourcePattern& resource) {
  return resource.kind == PatternKind::literal && resource.name == kWildcard;
}

bool covers(const ResourcePattern& resource, const std::string& topic) {
  if (resource.kind == PatternKind::prefixed) return topic.starts_with(resource.name);
  return is_wildcard(resource) || topic == resource.name;
}

bool mirrors_everything(const LinkOptions& options) {
  return std::ranges::count(options.topics, ".*") > 0 && options.excluded_topics.empty() &&
         options.source_prefix.empty();
}

ResourcePattern with_prefix(ResourcePattern resource, const std::string& prefix) {
  if (is_wildcard(resource) && !prefix.empty())
    return {resource.type, PatternKind::prefixed, prefix};
  resource.name = prefix + resource.name;
  return resource;
}

void add_topic_acls(const Link& link, const LinkedAcl& acl, std::set<LinkedAcl>& copies) {
  if (mirrors_everything(link.options)) {
    copies.insert({with_prefix(acl.resource, link.options.prefix), acl.rule});
    return;
  }
  const ResourcePattern& resource = acl.resource;
  if (!is_wildcard(resource) && resource.kind == PatternKind::literal &&
      !resource.name.starts_with(link.options.source_prefix))
    return;
  // The mirrors are sorted, so those that a name or prefix covers follow each other.
  const bool is_narrow = !is_wildcard(resource) && link.options.source_prefix.empty();
  auto at = link.mirrors.lower_bound(is_narrow ? link.options.prefix + resource.name : "");
  for (; at != link.mirrors.end(); ++at) {
    if (covers(resource, at->second.source_topic))
      copies.insert({{ResourceType::topic, PatternKind::literal, at->first}, acl.rule});
    else if (is_narrow)
      return;
  }
}

}  // namespace

std::span<const std::string_view> copied_config_keys() { return kCopiedKeys; }

Properties with_source_configs(Properties local, const SourceConfigs& source,
                               bool keeps_retention) {
  for (size_t i = keeps_retention ? kRetentionKeys : 0; i < std::size(kCopiedKeys); ++i) {
    const std::string key(kCopiedKeys[i]);
    const auto found = source.find(key);
    if (found == source.end()) continue;
    if (found->second.is_default && i >= kAlwaysCopiedKeys)
      local.erase(key);
    else
      local[key] = found->second.value;
  }
  return local;
}

Result<std::set<LinkedAcl>> acls_to_copy(const Link& link, const std::vector<LinkedAcl>& source) {
  const Result<NamePatterns> groups = NamePatterns::compile(link.options.groups, "--group");
  if (!groups) return groups.error();
  std::set<LinkedAcl> copies;
  for (const LinkedAcl& acl : source) {
    const ResourceType type = acl.resource.type;
    if (type == ResourceType::topic) add_topic_acls(link, acl, copies);
    const bool is_of_group = type == ResourceType::group &&
                             (link.options.groups.empty() || groups->matches(acl.resource.name));
    // Other permissions on the cluster would let the source's administrators manage this one.
    const bool is_of_producer =
        type == ResourceType::transactional_id ||
        (type == ResourceType::cluster && acl.rule.operation == Operation::idempotent_write);
    if (is_of_group || is_of_producer) copies.insert(acl);
  }
  std::erase_if(copies, [&](const LinkedAcl& acl) { return is_released(link, acl); });
  return copies;
}

bool is_released(const Link& link, const LinkedAcl& acl) {
  if (acl.resource.type != ResourceType::topic || acl.resource.kind != PatternKind::literal)
    return false;
  const auto found = link.mirrors.find(acl.resource.name);
  return found != link.mirrors.end() && found->second.state >= MirrorState::promoting;
}

bool may_overwrite(const LocalOffset& local, bool has_had_members, const CopiedOffset& copied,
                   const Mirror& mirror) {
  if (!has_had_members || local.committed_at_ms < mirror.since_ms) return true;
  if (local.offset == copied.offset || local.offset == copied.previous) return true;
  return !local.has_leader_epoch && local.offset < copied.offset;
}

}  // namespace quokka::links
