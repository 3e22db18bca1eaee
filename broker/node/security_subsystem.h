// The subsystem that keeps the state behind authentication and authorization.
#pragma once

#include <memory>

#include "broker/request/refusals.h"
#include "broker/security/authorizer.h"
#include "broker/security/credentials.h"
#include "broker/security/delegation_token_store.h"
#include "broker/security/rule_store.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Owns the SCRAM credentials, delegation tokens and ACLs, which it follows in ZooKeeper, and the
// record of rejected clients. TLS and SASL themselves run in the network, outside the node. The
// node owns it and calls it on the coordination loop.
class SecuritySubsystem final : public Subsystem {
 public:
  explicit SecuritySubsystem(NodeContext& context);

  // A step of the start that needs the ConfigStore. It must end before the listeners open, because
  // other brokers authenticate with these credentials.
  Async<Status> load();

  // Any thread.
  const Credentials& credentials() const { return credentials_; }

  void tick() override;
  void on_entity_config(const znodes::ConfigEntity& entity,
                        const znodes::ConfigMap& config) override;

 private:
  Async<Status> load_tokens_and_acls();

  NodeContext& context_;
  Credentials credentials_;
  Refusals refusals_;
  Authorizer authorizer_;
  std::unique_ptr<RuleStore> acls_;
  std::unique_ptr<DelegationTokenStore> tokens_;
};

}  // namespace quokka
