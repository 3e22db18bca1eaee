// The subsystem that applies client quotas.
#pragma once

#include "broker/quota/client_quotas.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Owns the quotas of users and client ids, and passes those of IP addresses on to the listeners.
// The node owns it and calls it on the coordination loop.
class QuotaSubsystem final : public Subsystem {
 public:
  explicit QuotaSubsystem(NodeContext& context);

  void on_entity_config(const znodes::ConfigEntity& entity,
                        const znodes::ConfigMap& config) override;

 private:
  NodeContext& context_;
  ClientQuotas quotas_;
};

}  // namespace quokka
