#include "broker/node/security_subsystem.h"

#include "coord/configs/config_store.h"
#include "coord/controller/runner.h"
#include "coord/session/paced_session.h"

namespace quokka {

SecuritySubsystem::SecuritySubsystem(NodeContext& context)
    : context_(context),
      refusals_(context.loop()),
      authorizer_(authorizer_settings(context.config()), &refusals_) {
  context.services().provide(refusals_, authorizer_);
}

Async<Status> SecuritySubsystem::load() {
  Awaited<Result<ConfigStore::Configs>> loaded(context_.loop());
  context_.services().get<ConfigStore>().load(znodes::ConfigType::users, loaded.callback());
  Result<ConfigStore::Configs> found = co_await loaded;
  if (!found) co_return found.error();
  for (const auto& [path, config] : *found) {
    const Result<znodes::ConfigEntity> entity = znodes::parse_entity_path(path);
    if (entity && config) credentials_.set(*entity, *config);
  }
  co_return co_await load_tokens_and_acls();
}

Async<Status> SecuritySubsystem::load_tokens_and_acls() {
  ZookeeperSession& session = context_.services().get<ZookeeperSession>();
  acls_ = std::make_unique<RuleStore>(session, context_.services().get<PacedSession>(),
                                      context_.loop(), context_.pool(), authorizer_);
  tokens_ = std::make_unique<DelegationTokenStore>(
      delegation_token_settings(context_.config()),
      DelegationTokenStore::Ports{session, context_.loop(), context_.ports().random,
                                  credentials_.tokens()});
  context_.services().provide(*acls_, *tokens_);
  const Status status =
      co_await async_call(context_.loop(), &DelegationTokenStore::start, *tokens_);
  if (!status || !authorizer_.enabled()) co_return status;
  co_return co_await async_call(context_.loop(), &RuleStore::start, *acls_);
}

void SecuritySubsystem::tick() {
  tokens_->check_expiry(context_.services().get<ControllerRunner>().is_active());
}

void SecuritySubsystem::on_entity_config(const znodes::ConfigEntity& entity,
                                         const znodes::ConfigMap& config) {
  credentials_.set(entity, config);
}

}  // namespace quokka
