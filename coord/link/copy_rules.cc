#include "coord/link/copy_rules.h"

#include <algorithm>

#include "coord/link/topic_selection.h"
#include "protocol/base/guard.h"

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
  return std::ranges::contains(options.topics, ".*") && options.excluded_topics.empty() &&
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

std::vector<std::string> translate_configs(SourceConfigs& configs,
                                           const std::function<bool(const Properties&)>& is_valid) {
  const std::string century_ms = "3153600000000";
  Properties all;
  for (const auto& [key, config] : configs) all[key] = config.value;
  const bool has_invalid = !is_valid(all);
  std::vector<std::string> dropped;
  for (const auto& [key, value] : all) {
    if (!has_invalid || is_valid({{key, value}})) continue;
    if (key == "delete.retention.ms") {
      configs[key] = {century_ms};
    } else {
      configs.erase(key);
      if (!key.starts_with("retention.")) dropped.push_back(key + "=" + value);
    }
  }
  // The mirror still follows the source's log start offset.
  if (!configs.contains("cleanup.policy") || configs["cleanup.policy"].value.empty()) {
    configs["cleanup.policy"] = {"delete"};
    configs["retention.ms"] = configs["retention.bytes"] = {"-1"};
  }
  for (const char* key : {"retention.ms", "retention.bytes"})
    configs.try_emplace(key, SourceConfig{"-1"});
  return dropped;
}

Properties with_source_configs(Properties local, const SourceConfigs& source, bool keeps_retention,
                               const Properties& defaults) {
  for (size_t i = keeps_retention ? kRetentionKeys : 0; i < std::size(kCopiedKeys); ++i) {
    const std::string key(kCopiedKeys[i]);
    const auto found = source.find(key);
    if (found == source.end()) continue;
    const auto has_value = [&](const Properties& configs) {
      return configs.contains(key) && configs.at(key) == found->second.value;
    };
    if ((found->second.is_default && i >= kAlwaysCopiedKeys) ||
        (has_value(defaults) && !has_value(local)))
      local.erase(key);
    else
      local[key] = found->second.value;
  }
  return local;
}

Properties group_configs_to_copy(const SourceConfigs& source, const LinkOptions& options) {
  Properties configs;
  for (const auto& [key, config] : source) {
    const std::string& value = config.value;
    const bool is_topic = key == "errors.deadletterqueue.topic.name" && !value.empty() &&
                          value.starts_with(options.source_prefix);
    configs[key] = is_topic ? options.prefix + value.substr(options.source_prefix.size()) : value;
  }
  return configs;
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

AclPlan plan_acls(const Link& link, const std::set<LinkedAcl>& wanted,
                  const std::function<std::vector<AccessRule>(const ResourcePattern&)>& rules_of) {
  AclPlan plan;
  for (const LinkedAcl& acl : link.acls) {
    if (is_released(link, acl)) continue;
    plan.owned_during.insert(acl);
    if (wanted.contains(acl))
      plan.owned_after.insert(acl);
    else
      plan.changes[acl.resource].removed.push_back(acl.rule);
  }
  const ResourcePattern* resource = nullptr;
  std::set<AccessRule> existing;
  for (const LinkedAcl& acl : wanted) {
    if (resource == nullptr || *resource != acl.resource) {
      resource = &acl.resource;
      const std::vector<AccessRule> rules = rules_of(acl.resource);
      existing = {rules.begin(), rules.end()};
    }
    if (existing.contains(acl.rule)) continue;
    plan.changes[acl.resource].added.push_back(acl.rule);
    plan.owned_during.insert(acl);
    plan.owned_after.insert(acl);
  }
  return plan;
}

bool may_overwrite(const LocalOffset& local, const CopiedOffset& copied, const Link& link) {
  const Mirror& mirror = link.mirrors.at(copied.topic);
  if (local.offset < 0 || local.is_copied || !guard_on("L21")) return true;
  if (mirror.is_adopted) return false;
  if (local.committed_at_ms < mirror.since_ms) return true;
  // Release 0.4.0 copied offsets without a mark and without a leader epoch.
  const int64_t since_ms = link.marks_offsets_since_ms;
  return (since_ms == 0 || local.committed_at_ms < since_ms) && !local.has_leader_epoch &&
         (local.offset <= copied.offset || local.offset == copied.previous);
}

}  // namespace quokka::links
