#include "broker/security/authorizer.h"

#include <algorithm>

#include "broker/request/refusals.h"
#include "broker/security/access_names.h"
#include "coord/causes/acl_command.h"
#include "protocol/base/audit_log.h"
#include "protocol/base/log.h"
#include "protocol/messages/api_table.h"

namespace quokka {
namespace {

std::string_view reason(Verdict verdict) {
  switch (verdict) {
    case Verdict::allowed:
      return "a rule allows it";
    case Verdict::denied:
      return "a rule denies it";
    case Verdict::no_rule:
      return "no rule allows it";
    case Verdict::no_rules:
      return "the resource has no rules";
  }
  return "";
}

// Returns the kafka-acls.sh option for the resource type.
std::string_view option_for(ResourceType type) {
  switch (type) {
    case ResourceType::topic:
      return "--topic";
    case ResourceType::group:
      return "--group";
    case ResourceType::transactional_id:
      return "--transactional-id";
    case ResourceType::delegation_token:
      return "--delegation-token";
    case ResourceType::user:
      return "--user-principal";
    default:
      return "--cluster";
  }
}

// Other requests can also be allowed by operations other than ClusterAction. A client that lacks
// ClusterAction for one of them is therefore not a broker with a missing ACL.
bool is_sent_by_brokers_only(ApiKey key) {
  return key == ApiKey::LEADER_AND_ISR || key == ApiKey::STOP_REPLICA ||
         key == ApiKey::UPDATE_METADATA || key == ApiKey::CONTROLLED_SHUTDOWN ||
         key == ApiKey::ALTER_PARTITION || key == ApiKey::ALLOCATE_PRODUCER_IDS ||
         key == ApiKey::FETCH;
}

void log_decision(const Authorizer::Client& client, bool allowed, Operation operation,
                  ResourceType type, std::string_view resource, std::string_view why) {
  const LogLevel level = allowed ? LogLevel::debug : LogLevel::info;
  if (!audits(level)) return;
  log_audit(level, fmt::format("Principal = {} is {} operation = {} from host = {} on resource = "
                               "{}:LITERAL:{} for request = {}, because {}",
                               client.principal, allowed ? "Allowed" : "Denied", name(operation),
                               client.host, name(type), resource,
                               name(static_cast<ApiKey>(client.api_key)), why));
}

}  // namespace

bool Authorizer::is_super_user(const Client& client) const {
  return settings_.super_users.contains(client.principal) ||
         settings_.super_users.contains(client.former_principal);
}

void Authorizer::publish(AccessRules rules) {
  rules.seal();
  rules_.set(std::make_shared<const AccessRules>(std::move(rules)));
}

void Authorizer::change(const std::vector<Change>& changes) {
  AccessRules next = *rules();
  for (const auto& [resource, of_resource] : changes) next.set(resource, of_resource);
  publish(std::move(next));
}

void Authorizer::replace_all(const std::vector<Change>& all) {
  AccessRules next;
  for (const auto& [resource, of_resource] : all) next.set(resource, of_resource);
  publish(std::move(next));
}

void Authorizer::note_denial(const Client& client, Operation operation, ResourceType type,
                             std::string_view name, Verdict verdict) const {
  const std::string resource = type == ResourceType::cluster
                                   ? "the cluster"
                                   : std::string(quokka::name(type)) + " " + std::string(name);
  Refusal refusal{client.host, client.principal, client.id, "", ""};
  refusal.cause = "It was denied the operation " + std::string(quokka::name(operation)) + " on " +
                  resource + ", which it needs for " +
                  std::string(quokka::name(static_cast<ApiKey>(client.api_key))) + ", because " +
                  std::string(reason(verdict)) + ".";
  const std::string command =
      acl_command(client.principal, quokka::name(operation), option_for(type),
                  type == ResourceType::cluster ? std::nullopt : std::optional(name));
  refusal.advice =
      verdict == Verdict::denied
          ? "If it may do that, remove the rule that denies it (kafka-acls.sh --list, --remove)."
          : "If it may do that: " + command + ".";
  refusals_->note(std::move(refusal));
}

bool Authorizer::is_broker(const Client& client) const {
  return client.id.starts_with("broker-") &&
         rules()->judge({client.principal, client.host, client.former_principal},
                        Operation::cluster_action, ResourceType::cluster,
                        kClusterResource) == Verdict::allowed;
}

bool Authorizer::allows(const Client& client, Operation operation, ResourceType type,
                        std::string_view name, Purpose purpose, bool is_for_brokers) const {
  const bool is_super = is_super_user(client);
  const Verdict verdict =
      is_super ? Verdict::allowed
               : rules()->judge({client.principal, client.host, client.former_principal}, operation,
                                type, name);
  const bool passes_as_broker = is_for_brokers && verdict != Verdict::allowed &&
                                verdict != Verdict::denied && is_broker(client);
  const bool allowed = verdict == Verdict::allowed || passes_as_broker ||
                       (verdict == Verdict::no_rules && settings_.allows_without_rules);
  if (purpose == Purpose::listing || (purpose == Purpose::shortcut && !allowed)) return allowed;
  if (!allowed && refusals_ != nullptr) note_denial(client, operation, type, name, verdict);
  log_decision(client, allowed, operation, type, name,
               is_super           ? "it is a super user"
               : passes_as_broker ? "it is a broker with ClusterAction"
                                  : reason(verdict));
  if (!allowed && operation == Operation::cluster_action &&
      is_sent_by_brokers_only(static_cast<ApiKey>(client.api_key)))
    log_warn_every_for(client.principal, Duration::seconds(60),
                       "Refused {} from {}: {} lacks the operation ClusterAction on the cluster. "
                       "If that is a broker, the cluster does not work until "
                       "{} is in super.users of all brokers, or this has been run: {}",
                       quokka::name(static_cast<ApiKey>(client.api_key)), client.host,
                       client.principal, client.principal,
                       acl_command(client.principal, "ClusterAction", "--cluster", std::nullopt));
  return allowed;
}

bool Authorizer::allows_somewhere(const Client& client, Operation operation,
                                  ResourceType type) const {
  if (is_super_user(client)) return true;
  const std::shared_ptr<const AccessRules> now = rules();
  const Subject subject{client.principal, client.host, client.former_principal};
  const bool allowed = settings_.allows_without_rules
                           ? !now->denies_everywhere(subject, operation, type)
                           : now->allows_somewhere(subject, operation, type);
  if (!allowed) note_denial_everywhere(client, operation, type);
  return allowed;
}

void Authorizer::note_denial_everywhere(const Client& client, Operation operation,
                                        ResourceType type) const {
  log_decision(client, false, operation, type, kWildcard,
               "it is not allowed on any resource of this type");
  if (refusals_ == nullptr) return;
  refusals_->note(
      {client.host, client.principal, client.id,
       fmt::format(
           "It was denied the operation {} on every {}, and needs it on at least one for {}.",
           name(operation), name(type), name(static_cast<ApiKey>(client.api_key))),
       fmt::format("If it may do that, replace NAME with the {} that it uses: {}.", name(type),
                   acl_command(client.principal, name(operation), option_for(type), "NAME"))});
}

ErrorCode Access::check_request(const RequestResources& resources) const {
  for (const AccessStep& step : policy_->steps()) {
    if (step.kind != AccessStep::Kind::before_handler) continue;
    std::optional<std::string_view> resource;
    ErrorCode denial = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    if (step.type == ResourceType::cluster) {
      resource = kClusterResource;
    } else if (step.type == ResourceType::group) {
      resource = resources.group;
      denial = ErrorCode::GROUP_AUTHORIZATION_FAILED;
    } else if (step.type == ResourceType::transactional_id) {
      resource = resources.transactional_id;
      denial = ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }
    if (!resource || !is_granted(step.operation, step.type, *resource)) return denial;
  }
  return ErrorCode::NONE;
}

bool Access::has_shortcut() const {
  const AccessStep* step = policy_->find(AccessStep::Kind::shortcut, ResourceType::cluster);
  return step != nullptr && is_granted(step->operation, ResourceType::cluster, kClusterResource,
                                       Authorizer::Purpose::shortcut);
}

bool Access::shows(ResourceType type, std::string_view name) const {
  const AccessStep* step = policy_->find(AccessStep::Kind::listed, type);
  return step != nullptr && is_granted(step->operation, type, name, Authorizer::Purpose::listing);
}

bool Access::is_for_brokers(Operation operation, ResourceType type) const {
  return std::ranges::any_of(policy_->steps(), [&](const AccessStep& step) {
    return step.kind == AccessStep::Kind::for_brokers && step.operation == operation &&
           (step.type == ResourceType::unknown || step.type == type) &&
           client_.id.ends_with(step.client_id_end);
  });
}

bool Access::is_broker() const {
  return authorizer_ != nullptr && policy_->find(AccessStep::Kind::special) != nullptr &&
         authorizer_->is_broker(client_);
}

bool Access::allows_special(Operation operation, ResourceType type, std::string_view name) const {
  return policy_->find(AccessStep::Kind::special) != nullptr && is_granted(operation, type, name);
}

bool Access::allows_somewhere(Operation operation, ResourceType type) const {
  return policy_->find(AccessStep::Kind::special) != nullptr &&
         (authorizer_ == nullptr || authorizer_->allows_somewhere(client_, operation, type));
}

int32_t Access::operations(int32_t operations, ResourceType type, std::string_view name) const {
  if (authorizer_ == nullptr) return operations;
  int32_t allowed = 0;
  for (int32_t number = 0; number < 31; ++number)
    if ((operations >> number & 1) != 0 &&
        authorizer_->allows(client_, static_cast<Operation>(number), type, name,
                            Authorizer::Purpose::listing))
      allowed |= 1 << number;
  return allowed;
}

}  // namespace quokka
