// Keeps the dashboard from sending requests that other brokers would deny.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "broker/security/authorizer.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// The brokers' principal often has only ClusterAction, which does not cover the record viewer, or
// any page if the other broker is Kafka. An open page would then add a denial to the audit log
// every few seconds. This class consults the local copy of the ACLs first. Where that cannot
// decide, it remembers denials. Only one thread may use it.
class BrokerPermissions {
 public:
  static constexpr Duration kDenialKept = Duration::seconds(60);
  static constexpr size_t kDenialsMax = 1000;

  struct Permission {
    Operation operation;
    std::string topic;  // "" for the cluster
    auto operator<=>(const Permission&) const = default;
  };

  // `principal` is "" if only the other side knows it, as with mTLS.
  BrokerPermissions(const Authorizer& authorizer, std::string principal)
      : authorizer_(authorizer), principal_(std::move(principal)) {}

  // The error is a sentence that names the missing permission.
  Status check(const Permission& permission, MonoTime now) const;
  // Remembers that a broker denied the operation, and returns the error that names the missing
  // permission.
  Error on_denied(const Permission& permission, MonoTime now);

 private:
  bool is_denied_by_acls(const Permission& permission) const;
  Error denial(const Permission& permission) const;

  const Authorizer& authorizer_;
  const std::string principal_;
  std::map<Permission, MonoTime> denied_until_;
};

}  // namespace quokka
