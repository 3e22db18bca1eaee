#include "broker/security/access_rules.h"

#include <algorithm>

#include "protocol/base/ip_address.h"

namespace quokka {
namespace {

constexpr uint32_t bit(Operation operation) { return uint32_t{1} << static_cast<int>(operation); }

// Returns the operations whose ACLs allow `operation`. The permission to use or change a resource
// implies the permission to describe it.
uint32_t allowing(Operation operation) {
  uint32_t mask = bit(operation) | bit(Operation::all);
  if (operation == Operation::describe)
    mask |= bit(Operation::read) | bit(Operation::write) | bit(Operation::remove) |
            bit(Operation::alter);
  if (operation == Operation::describe_configs) mask |= bit(Operation::alter_configs);
  return mask;
}

// Returns the mask of this operation and All. Only ACLs for these can deny the operation, and only
// they count in allows_somewhere().
uint32_t naming(Operation operation) { return bit(operation) | bit(Operation::all); }

}  // namespace

void AccessRules::set(const ResourcePattern& resource, const std::vector<AccessRule>& rules) {
  OfType& of_type = types_[resource.type];
  const bool is_prefix = resource.kind == PatternKind::prefixed;
  if (rules.empty()) {
    if (is_prefix)
      of_type.prefixes.erase(resource.name);
    else
      of_type.literal.erase(resource.name);
    return;
  }
  Resource& target =
      is_prefix ? of_type.prefixes[resource.name].rules : of_type.literal[resource.name];
  target.clear();
  for (const AccessRule& rule : rules) {
    std::vector<ByHost>& hosts = target[rule.principal];
    auto at = std::find_if(hosts.begin(), hosts.end(),
                           [&](const ByHost& each) { return each.host == rule.host; });
    if (at == hosts.end())
      at = hosts.insert(hosts.end(), ByHost{rule.host, 0, 0,
                                            canonical_ip_address(rule.host).value_or(rule.host)});
    (rule.permission == Permission::deny ? at->denied : at->allowed) |= bit(rule.operation);
  }
}

void AccessRules::seal() {
  for (auto& [type, of_type] : types_) {
    // In sorted order, all names between a prefix and a name that begins with it also begin with
    // that prefix. So each prefix needs only a link to the next shorter one.
    const std::pair<const std::string, Prefix>* before = nullptr;
    for (auto& each : of_type.prefixes) {
      while (before != nullptr && !each.first.starts_with(before->first))
        before = before->second.shorter;
      each.second.shorter = before;
      before = &each;
    }
    of_type.grants.clear();
    const auto note = [&grants = of_type.grants](const Resource& resource, std::string_view name,
                                                 bool is_prefix) {
      for (const auto& [principal, hosts] : resource)
        if (std::any_of(hosts.begin(), hosts.end(),
                        [](const ByHost& each) { return each.allowed != 0; }))
          grants[principal].push_back({&resource, name, is_prefix});
    };
    for (const auto& [name, resource] : of_type.literal) note(resource, name, false);
    for (const auto& [text, prefix] : of_type.prefixes) note(prefix.rules, text, true);
  }
}

const AccessRules::OfType* AccessRules::find(ResourceType type) const {
  const auto found = types_.find(type);
  return found == types_.end() ? nullptr : &found->second;
}

void AccessRules::add_up(const Resource& resource, const Subject& subject, Sum& sum) {
  sum.any = true;
  for (const std::string_view principal :
       {subject.principal, subject.former_principal, kEverybody}) {
    if (principal.empty()) continue;
    const auto found = resource.find(principal);
    if (found == resource.end()) continue;
    for (const ByHost& each : found->second) {
      if (each.host != kWildcard && each.address != subject.host) continue;
      sum.allowed |= each.allowed;
      sum.denied |= each.denied;
    }
  }
}

void AccessRules::add_up_literal(const OfType& rules, std::string_view name, const Subject& subject,
                                 Sum& sum) {
  if (const auto found = rules.literal.find(name); found != rules.literal.end())
    add_up(found->second, subject, sum);
}

void AccessRules::add_up_prefixes(const OfType& rules, std::string_view name,
                                  const Subject& subject, Sum& sum) {
  const auto above = rules.prefixes.upper_bound(name);
  if (above == rules.prefixes.begin()) return;
  const std::pair<const std::string, Prefix>* at = &*std::prev(above);
  while (at != nullptr && !name.starts_with(at->first)) at = at->second.shorter;
  for (; at != nullptr; at = at->second.shorter) add_up(at->second.rules, subject, sum);
}

Verdict AccessRules::judge(const Subject& subject, Operation operation, ResourceType type,
                           std::string_view name) const {
  const OfType* rules = find(type);
  if (rules == nullptr) return Verdict::no_rules;
  Sum sum;
  add_up_literal(*rules, name, subject, sum);
  add_up_literal(*rules, kWildcard, subject, sum);
  add_up_prefixes(*rules, name, subject, sum);
  if (!sum.any) return Verdict::no_rules;
  if ((sum.denied & naming(operation)) != 0) return Verdict::denied;
  return (sum.allowed & allowing(operation)) != 0 ? Verdict::allowed : Verdict::no_rule;
}

bool AccessRules::denies_everywhere(const Subject& subject, Operation operation,
                                    ResourceType type) const {
  const OfType* rules = find(type);
  if (rules == nullptr) return false;
  Sum sum;
  add_up_literal(*rules, kWildcard, subject, sum);
  return (sum.denied & naming(operation)) != 0;
}

bool AccessRules::allows_somewhere(const Subject& subject, Operation operation,
                                   ResourceType type) const {
  const OfType* rules = find(type);
  if (rules == nullptr || denies_everywhere(subject, operation, type)) return false;
  for (const std::string_view principal :
       {subject.principal, subject.former_principal, kEverybody}) {
    if (principal.empty()) continue;
    const auto granted = rules->grants.find(principal);
    if (granted == rules->grants.end()) continue;
    for (const Grant& each : granted->second) {
      Sum own, around;
      add_up(*each.rules, subject, own);
      if ((own.allowed & naming(operation)) == 0) continue;
      // A deny ACL for the same name, or for a prefix of it, may override this grant.
      if (!each.is_prefix) add_up_literal(*rules, each.name, subject, around);
      add_up_prefixes(*rules, each.name, subject, around);
      if ((around.denied & naming(operation)) == 0) return true;
    }
  }
  return false;
}

const AccessRules::Resource* AccessRules::find(const OfType& rules,
                                               const ResourcePattern& resource) {
  if (resource.kind == PatternKind::prefixed) {
    const auto found = rules.prefixes.find(resource.name);
    return found == rules.prefixes.end() ? nullptr : &found->second.rules;
  }
  const auto found = rules.literal.find(resource.name);
  return found == rules.literal.end() ? nullptr : &found->second;
}

std::vector<AccessRule> AccessRules::of(const ResourcePattern& resource) const {
  const OfType* rules = find(resource.type);
  const Resource* found = rules == nullptr ? nullptr : find(*rules, resource);
  std::vector<AccessRule> all;
  if (found == nullptr) return all;
  for (const auto& [principal, hosts] : *found)
    for (const ByHost& each : hosts)
      for (int operation = 0; operation < 32; ++operation) {
        if ((each.allowed >> operation & 1) != 0)
          all.push_back(
              {principal, each.host, static_cast<Operation>(operation), Permission::allow});
        if ((each.denied >> operation & 1) != 0)
          all.push_back(
              {principal, each.host, static_cast<Operation>(operation), Permission::deny});
      }
  return all;
}

void AccessRules::for_each(
    const std::function<void(const ResourcePattern&, const AccessRule&)>& told) const {
  const auto tell = [&](const ResourcePattern& resource) {
    for (const AccessRule& rule : of(resource)) told(resource, rule);
  };
  for (const auto& [type, rules] : types_) {
    for (const auto& [name, resource] : rules.literal) tell({type, PatternKind::literal, name});
    for (const auto& [name, prefix] : rules.prefixes) tell({type, PatternKind::prefixed, name});
  }
}

}  // namespace quokka
