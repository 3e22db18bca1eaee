#include "broker/insight/diagnosis_subsystem.h"

namespace quokka {
namespace {

OwnCauses::Ports local_fact_sources(NodeContext& context, const LogCleaner* cleaner,
                                    const DiskMonitor& disks) {
  const Services& services = context.services();
  return {context.loop(),
          context.pool(),
          context.view(),
          services.get<ZookeeperSession>(),
          services.get<ReplicaTable>(),
          services.get<LogDirectories>(),
          services.get<ControllerRunner>(),
          cleaner,
          services.get<ClientQuotas>(),
          services.get<Refusals>(),
          disks,
          Duration::millis(context.config().log_retention_check_interval_ms)};
}

}  // namespace

DiagnosisSubsystem::DiagnosisSubsystem(NodeContext& context, Subsystem& all,
                                       const LogCleaner* cleaner)
    : disks_(context), insight_(context, all, local_fact_sources(context, cleaner, disks_)) {
  context.services().provide(insight_);
  context.metrics().collect([this](MetricSink& sink) { disks_.collect(sink); });
  context.metrics().collect([this](MetricSink& sink) { insight_.lags().collect(sink); });
}

}  // namespace quokka
