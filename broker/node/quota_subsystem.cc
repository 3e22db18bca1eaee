#include "broker/node/quota_subsystem.h"

#include <algorithm>

namespace quokka {

QuotaSubsystem::QuotaSubsystem(NodeContext& context)
    : context_(context), quotas_(ClientQuotas::windows_of(context.config())) {
  context.services().provide(quotas_);
  context.metrics().collect(
      [this](MetricSink& sink) { quotas_.collect(sink, context_.loop().now()); });
}

void QuotaSubsystem::on_entity_config(const znodes::ConfigEntity& entity,
                                      const znodes::ConfigMap& config) {
  quotas_.set(entity, config);
  if (entity.type != znodes::ConfigType::ips) return;
  const std::optional<QuotaEntity> ip = quota_entity(entity);
  if (!ip) return;
  const Quotas limits = quotas_in(config);
  const auto rate = limits.find("connection_creation_rate");
  std::optional<int32_t> per_second;
  if (rate != limits.end())
    per_second = static_cast<int32_t>(std::clamp(rate->second, 0.0, double{INT32_MAX}));
  context_.ports().calls.limit_connections_of(ip->find(kQuotaIp)->second, per_second);
}

}  // namespace quokka
