// Authorizes the operations of clients, based on the ACLs that RuleStore reads from ZooKeeper,
// super.users and allow.everyone.if.no.acl.found. Handlers call it through Access, which allows
// everything if no authorizer is configured.
//
// Each denial is logged in kafka-authorizer.log. The node owns the Authorizer.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/request/call.h"
#include "broker/security/access_policy.h"
#include "broker/security/access_rules.h"
#include "protocol/base/current.h"
#include "protocol/base/error_code.h"

namespace quokka {

class Refusals;

class Authorizer {
 public:
  struct Settings {
    bool enabled = false;                            // authorizer.class.name
    std::set<std::string, std::less<>> super_users;  // super.users, such as "User:admin"
    bool allows_without_rules = false;               // allow.everyone.if.no.acl.found
  };
  // The reason for a check. A listing just omits the resources that the client may not see, so its
  // checks are not logged. A shortcut is logged only if it is allowed, because another check
  // decides otherwise.
  enum class Purpose : uint8_t { access, listing, shortcut };
  struct Client {
    std::string principal, host;
    int16_t api_key = 0;             // of the request that is being authorized
    std::string id{};                // the client id
    std::string former_principal{};  // see Peer::former_principal
  };

  Authorizer() = default;
  // `refusals` records each denial. It outlives this object, and may be nullptr.
  explicit Authorizer(Settings settings, Refusals* refusals = nullptr)
      : settings_(std::move(settings)), refusals_(refusals) {}

  // --- These may be called on any thread.
  bool enabled() const { return settings_.enabled; }
  // With `is_for_brokers`, a broker needs no ACL that allows the operation.
  bool allows(const Client& client, Operation operation, ResourceType type, std::string_view name,
              Purpose purpose, bool is_for_brokers = false) const;
  // True if the client id begins with "broker-" and an ACL grants the principal ClusterAction.
  // allow.everyone.if.no.acl.found does not count, because it would make every client a broker. The
  // client id proves nothing. It only keeps Kafka's rules for the tools of such a principal.
  bool is_broker(const Client& client) const;
  // Returns whether the operation is allowed on at least one resource of the type, and logs a
  // denial if it is not.
  bool allows_somewhere(const Client& client, Operation operation, ResourceType type) const;
  std::shared_ptr<const AccessRules> rules() const { return rules_.get(); }

  // --- Only one thread at a time may call these. Their cost is proportional to the total number of
  // ACLs. Each Change replaces the ACLs of its resource.
  using Change = std::pair<ResourcePattern, std::vector<AccessRule>>;
  void change(const std::vector<Change>& changes);
  void replace_all(const std::vector<Change>& all);

 private:
  bool is_super_user(const Client& client) const;
  void publish(AccessRules rules);
  void note_denial(const Client& client, Operation operation, ResourceType type,
                   std::string_view name, Verdict verdict) const;
  void note_denial_everywhere(const Client& client, Operation operation, ResourceType type) const;

  const Settings settings_{};
  Refusals* const refusals_ = nullptr;
  Current<AccessRules> rules_{std::make_shared<const AccessRules>()};
};

// The resources that apply to a request as a whole.
struct RequestResources {
  std::optional<std::string_view> group, transactional_id;
};

// Authorizes one request by the policy of its API. run_handler creates it; a handler may copy it
// and use it on any thread. A check that the policy does not declare is denied even without an
// authorizer, so that the first test of a handler finds a missing declaration.
class Access {
 public:
  // Call it on the connection's loop. The policy must outlive the object and its copies.
  Access(const Authorizer& authorizer, Call& call, const AccessPolicy& policy)
      : authorizer_(authorizer.enabled() ? &authorizer : nullptr), policy_(&policy) {
    if (authorizer_ == nullptr) return;
    const Peer& peer = call.peer();
    client_ = {peer.principal, peer.address, call.api_key(), std::string(call.client_id()),
               peer.former_principal};
  }

  // Checks the before_handler steps. Returns NONE, or the error code of the first denial.
  ErrorCode check_request(const RequestResources& resources) const;

  // Each checks the operation of the in_handler step for its resource type.
  bool allows_topic(std::string_view name) const { return allows(ResourceType::topic, name); }
  bool allows_group(std::string_view name) const { return allows(ResourceType::group, name); }
  bool allows_transactional_id(std::string_view name) const {
    return allows(ResourceType::transactional_id, name);
  }
  bool allows_cluster() const { return allows(ResourceType::cluster, kClusterResource); }

  // Whether the client has the operation of the `shortcut` step. It logs no denial.
  bool has_shortcut() const;

  // Whether a listing includes the resource. It needs a `listed` step, and logs no denial.
  bool shows(ResourceType type, std::string_view name) const;

  // These three need a `special` step. is_broker() is false without an authorizer.
  bool is_broker() const;
  bool allows_special(Operation operation, ResourceType type, std::string_view name) const;
  bool allows_somewhere(Operation operation, ResourceType type) const;

  // Returns the allowed subset of `operations`. Bit n stands for the operation with code n
  // (KIP-430).
  int32_t operations(int32_t operations, ResourceType type, std::string_view name) const;

 private:
  bool allows(ResourceType type, std::string_view name) const {
    const AccessStep* step = policy_->find(AccessStep::Kind::in_handler, type);
    return step != nullptr && is_granted(step->operation, type, name);
  }
  bool is_granted(Operation operation, ResourceType type, std::string_view name,
                  Authorizer::Purpose purpose = Authorizer::Purpose::access) const {
    return authorizer_ == nullptr || authorizer_->allows(client_, operation, type, name, purpose,
                                                         is_for_brokers(operation, type));
  }
  bool is_for_brokers(Operation operation, ResourceType type) const;

  const Authorizer* authorizer_;  // if nullptr, all checks that the policy declares succeed
  const AccessPolicy* policy_;
  Authorizer::Client client_;
};

}  // namespace quokka
