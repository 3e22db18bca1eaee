#include "broker/dashboard/broker_permissions.h"

namespace quokka {

bool BrokerPermissions::is_denied_by_acls(const Permission& permission) const {
  if (!authorizer_.enabled() || principal_.empty()) return false;
  const bool is_cluster = permission.topic.empty();
  if (authorizer_.allows({principal_, "", 0, "broker-"}, permission.operation,
                         is_cluster ? ResourceType::cluster : ResourceType::topic,
                         is_cluster ? std::string_view(kClusterResource) : permission.topic,
                         Authorizer::Purpose::listing, permission.operation == Operation::describe))
    return false;
  // Host-specific ACLs cannot be evaluated here, because the other broker may see this one under
  // any address.
  bool depends_on_host = false;
  authorizer_.rules()->for_each([&](const ResourcePattern&, const AccessRule& rule) {
    if (rule.host != "*" && (rule.principal == principal_ || rule.principal == "User:*"))
      depends_on_host = true;
  });
  return !depends_on_host;
}

Error BrokerPermissions::denial(const Permission& permission) const {
  const bool is_cluster = permission.topic.empty();
  return {
      is_cluster ? ErrorCode::CLUSTER_AUTHORIZATION_FAILED : ErrorCode::TOPIC_AUTHORIZATION_FAILED,
      "The brokers' principal " + (principal_.empty() ? "" : principal_ + " ") +
          "lacks the permission " +
          (permission.operation == Operation::read ? "Read" : "Describe") + " on " +
          (is_cluster ? "the cluster" : "topic " + permission.topic) + "."};
}

Status BrokerPermissions::check(const Permission& permission, MonoTime now) const {
  const auto denied = denied_until_.find(permission);
  if ((denied != denied_until_.end() && now < denied->second) || is_denied_by_acls(permission))
    return denial(permission);
  return {};
}

Error BrokerPermissions::on_denied(const Permission& permission, MonoTime now) {
  if (denied_until_.size() >= kDenialsMax) denied_until_.clear();
  denied_until_[permission] = now + kDenialKept;
  return denial(permission);
}

}  // namespace quokka
