#include "broker/node/security_subsystem.h"

#include "coord/configs/config_store.h"
#include "coord/controller/runner.h"

namespace quokka {

SecuritySubsystem::SecuritySubsystem(NodeContext& context)
    : context_(context),
      refusals_(context.loop()),
      authorizer_(authorizer_settings(context.config()), &refusals_) {
  context.services().provide(refusals_, authorizer_);
}

void SecuritySubsystem::load(StepDone done) {
  auto apply = [this, done = std::move(done)](Result<ConfigStore::Configs> found) mutable {
    if (!found) return done(found.error());
    for (const auto& [path, config] : *found) {
      const Result<znodes::ConfigEntity> entity = znodes::parse_entity_path(path);
      if (entity && config) credentials_.set(*entity, *config);
    }
    load_tokens_and_acls(std::move(done));
  };
  context_.services().get<ConfigStore>().load(znodes::ConfigType::users, std::move(apply));
}

void SecuritySubsystem::load_tokens_and_acls(StepDone done) {
  ZookeeperSession& session = context_.services().get<ZookeeperSession>();
  acls_ = std::make_unique<RuleStore>(session, context_.loop(), context_.pool(), authorizer_);
  tokens_ = std::make_unique<DelegationTokenStore>(
      delegation_token_settings(context_.config()),
      DelegationTokenStore::Ports{session, context_.loop(), context_.ports().random,
                                  credentials_.tokens()});
  context_.services().provide(*acls_, *tokens_);
  tokens_->start([this, done = std::move(done)](Status status) mutable {
    if (!status || !authorizer_.enabled()) return done(std::move(status));
    acls_->start(std::move(done));
  });
}

void SecuritySubsystem::tick() {
  tokens_->check_expiry(context_.services().get<ControllerRunner>().is_active());
}

void SecuritySubsystem::on_entity_config(const znodes::ConfigEntity& entity,
                                         const znodes::ConfigMap& config) {
  credentials_.set(entity, config);
}

}  // namespace quokka
