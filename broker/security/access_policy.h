// How the requests of one API are authorized. Each row of broker/handlers/handled_apis.cc has a
// policy, and Access (authorizer.h) denies every check that the policy does not declare.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <initializer_list>
#include <span>

#include "protocol/security/access.h"

namespace quokka {

// One step of a policy. The functions below create the steps.
struct AccessStep {
  enum class Kind : uint8_t {
    none,
    before_handler,
    in_handler,
    shortcut,
    listed,
    for_brokers,
    special,
    unrestricted
  };

  Kind kind = Kind::none;
  Operation operation = Operation::unknown;
  ResourceType type = ResourceType::unknown;
  const char* reason = "";
  const char* client_id_end = "";  // of a for_brokers step
};

// The whole request needs the operation on the cluster, or on the resource in its field group_id or
// transactional_id. These steps are checked in order, and the handler runs only if all pass.
constexpr AccessStep before_handler(Operation operation, ResourceType type) {
  return {AccessStep::Kind::before_handler, operation, type, ""};
}
// The handler checks each resource of the type, with Access::allows_topic or one of its siblings,
// because a denial affects only a part of the response or because another error takes precedence.
constexpr AccessStep in_handler(Operation operation, ResourceType type) {
  return {AccessStep::Kind::in_handler, operation, type, ""};
}
// The operation on the cluster replaces the other steps (Access::has_shortcut). Ordinary clients do
// not need it, so its absence is not logged as a denial.
constexpr AccessStep shortcut(Operation operation) {
  return {AccessStep::Kind::shortcut, operation, ResourceType::cluster, ""};
}
// The response lists only the resources of the type that the client may describe (Access::shows).
constexpr AccessStep listed(ResourceType type) {
  return {AccessStep::Kind::listed, Operation::describe, type, ""};
}
// Brokers send the request too, and must need no ACL but ClusterAction. A broker (see
// Authorizer::is_broker) has the operation on all resources of the type, or of any type if none is
// given, unless an ACL denies it. `client_id_end` limits that to one of a broker's clients.
constexpr AccessStep for_brokers(Operation operation, ResourceType type = ResourceType::unknown,
                                 const char* client_id_end = "") {
  return {AccessStep::Kind::for_brokers, operation, type, "", client_id_end};
}
// The handler has a rule that the other steps cannot express, and may call Access::allows_special.
constexpr AccessStep special(const char* rule) {
  return {AccessStep::Kind::special, Operation::unknown, ResourceType::unknown, rule};
}
// The API needs no ACL.
constexpr AccessStep unrestricted(const char* reason) {
  return {AccessStep::Kind::unrestricted, Operation::unknown, ResourceType::unknown, reason};
}

// An immutable list of steps. A constexpr policy without a step does not compile.
class AccessPolicy {
 public:
  constexpr AccessPolicy(std::initializer_list<AccessStep> steps) {
    if (steps.size() == 0 || steps.size() > kStepsMax) std::abort();
    for (const AccessStep& step : steps) {
      const bool is_ambiguous =
          step.kind != AccessStep::Kind::before_handler && find(step.kind, step.type) != nullptr;
      if (step.kind == AccessStep::Kind::none || is_ambiguous) std::abort();
      steps_[count_++] = step;
    }
  }

  constexpr std::span<const AccessStep> steps() const { return {steps_.data(), count_}; }
  // Returns nullptr if the policy has no such step.
  constexpr const AccessStep* find(AccessStep::Kind kind,
                                   ResourceType type = ResourceType::unknown) const {
    for (size_t i = 0; i < count_; ++i)
      if (steps_[i].kind == kind && steps_[i].type == type) return &steps_[i];
    return nullptr;
  }

 private:
  static constexpr size_t kStepsMax = 4;

  std::array<AccessStep, kStepsMax> steps_{};
  size_t count_ = 0;
};

}  // namespace quokka
