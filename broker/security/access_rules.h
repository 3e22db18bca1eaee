// Stores and evaluates ACLs, with Kafka's semantics. An ACL names a principal, a host, an operation
// and a resource pattern, and a deny takes precedence over any allow. PURE.
//
// One thread changes an instance until it calls seal(). After that, any thread may do lookups. The
// cost of a lookup hardly depends on the number of ACLs: resources are found by hash, prefixes by
// binary search, and the ACLs of a resource by principal.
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

// The client that is being authorized.
struct Subject {
  std::string_view principal;
  std::string_view host;                   // in the format of Peer::address
  std::string_view former_principal = {};  // see Peer::former_principal
};

enum class Verdict : uint8_t {
  allowed,
  denied,    // an ACL denies the operation
  no_rule,   // the resource has ACLs, but none allows the operation
  no_rules,  // the resource has no ACLs, so allow.everyone.if.no.acl.found decides
};

class AccessRules {
 public:
  // Replaces the ACLs of a resource. An empty list removes the resource.
  void set(const ResourcePattern& resource, const std::vector<AccessRule>& rules);
  // Must be called after changing or copying the object, and before the next lookup.
  void seal();

  Verdict judge(const Subject& subject, Operation operation, ResourceType type,
                std::string_view name) const;
  // Returns whether the operation is allowed on at least one resource of the type (KIP-679).
  bool allows_somewhere(const Subject& subject, Operation operation, ResourceType type) const;
  // Returns whether the operation is denied on all resources of the type.
  bool denies_everywhere(const Subject& subject, Operation operation, ResourceType type) const;

  // Visits all ACLs, resource by resource.
  void for_each(const std::function<void(const ResourcePattern&, const AccessRule&)>& told) const;
  // Returns the ACLs of one resource.
  std::vector<AccessRule> of(const ResourcePattern& resource) const;

 private:
  using Mask = uint32_t;  // one bit for each Operation
  // The ACLs of one principal and host for one resource.
  struct ByHost {
    std::string host;
    Mask allowed = 0, denied = 0;
    std::string address;  // `host` in the format of Peer::address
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
    // The longest other prefix that this one begins with.
    const std::pair<const std::string, Prefix>* shorter = nullptr;
  };
  using Prefixes = std::map<std::string, Prefix, std::less<>>;
  struct Grant {
    const Resource* rules;
    std::string_view name;
    bool is_prefix;
  };
  struct OfType {
    ByName<Resource> literal;  // includes "*"
    Prefixes prefixes;
    // For each principal, the resources on which it has an allow ACL.
    ByName<std::vector<Grant>> grants;
  };
  struct Sum {
    Mask allowed = 0, denied = 0;
    bool any = false;  // true if the resource has any ACLs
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
