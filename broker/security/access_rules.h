// The rules of an authorizer (ACLs), and what they allow. They are Kafka's: rules name a principal,
// a host, an operation and a resource, which may be a pattern. What one rule denies, no other
// allows. PURE.
//
// One thread changes an instance until it calls seal(); then any thread may look things up. A
// look-up hardly depends on the number of rules: resources are found by hash, prefixes by binary
// search, and the rules of a resource by principal.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/security/access.h"

namespace quokka {

// Who asks.
struct Subject {
  std::string_view principal;
  std::string_view host;                   // as Peer::address spells it
  std::string_view former_principal = {};  // see Peer::former_principal
};

enum class Verdict : uint8_t {
  allowed,
  denied,    // by a rule
  no_rule,   // there are rules for the resource, and none allows it
  no_rules,  // there are none for the resource: allow.everyone.if.no.acl.found decides
};

class AccessRules {
 public:
  // Replaces the rules of a resource; without any it is forgotten.
  void set(const ResourcePattern& resource, const std::vector<AccessRule>& rules);
  // After changes and after copying, before the first look-up.
  void seal();

  Verdict judge(const Subject& subject, Operation operation, ResourceType type,
                std::string_view name) const;
  // Whether there is any resource of the type on which the operation is allowed (KIP-679).
  bool allows_somewhere(const Subject& subject, Operation operation, ResourceType type) const;
  // Whether the operation is denied on all resources of the type.
  bool denies_everywhere(const Subject& subject, Operation operation, ResourceType type) const;

  // All rules, resource by resource.
  void for_each(const std::function<void(const ResourcePattern&, const AccessRule&)>& told) const;
  // Those of one resource.
  std::vector<AccessRule> of(const ResourcePattern& resource) const;

 private:
  using Mask = uint32_t;  // bits by Operation
  // What the rules of one principal for one resource say, by host.
  struct ByHost {
    std::string host;
    Mask allowed = 0, denied = 0;
    std::string address;  // `host` as Peer::address spells it
  };
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
  };
  template <class Value>
  using ByName = std::unordered_map<std::string, Value, Hash, std::equal_to<>>;
  using Resource = ByName<std::vector<ByHost>>;  // by principal
  struct Prefix {
    Resource rules;
    const std::pair<const std::string, Prefix>* shorter =
        nullptr;  // the longest other prefix that this one begins with
  };
  using Prefixes = std::map<std::string, Prefix, std::less<>>;
  struct Grant {
    const Resource* rules;
    std::string_view name;
    bool is_prefix;
  };
  struct OfType {
    ByName<Resource> literal;  // also "*"
    Prefixes prefixes;
    ByName<std::vector<Grant>>
        grants;  // by principal: the resources on which it is allowed something
  };
  struct Sum {
    Mask allowed = 0, denied = 0;
    bool any = false;  // there are rules for the resource
  };

  const OfType* find(ResourceType type) const;
  static const Resource* find(const OfType& rules, const ResourcePattern& resource);
  static void add_up(const Resource& resource, const Subject& subject, Sum& sum);
  static void add_up_literal(const OfType& rules, std::string_view name, const Subject& subject,
                             Sum& sum);
  static void add_up_prefixes(const OfType& rules, std::string_view name, const Subject& subject,
                              Sum& sum);

  std::map<ResourceType, OfType> types_;
};

}  // namespace quokka
