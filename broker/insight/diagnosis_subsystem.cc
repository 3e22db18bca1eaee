#include "broker/insight/diagnosis_subsystem.h"

#include "broker/insight/tiering_metrics.h"

namespace quokka {
namespace {

OwnCauses::Ports local_fact_sources(NodeContext& context, const LogCleaner* cleaner,
                                    const TieringMonitor& tiering, const DiskMonitor& disks) {
  const Services& services = context.services();
  return {context.loop(),
          context.pool(),
          context.view(),
          services.get<ZookeeperSession>(),
          services.get<ReplicaTable>(),
          services.get<LogDirectories>(),
          services.get<GroupCoordinator>(),
          services.get<ShareStatusSource>(),
          services.get<ControllerRunner>(),
          cleaner,
          services.get<ClientQuotas>(),
          services.get<Refusals>(),
          tiering,
          disks,
          Duration::millis(context.config().log_retention_check_interval_ms)};
}

}  // namespace

DiagnosisSubsystem::DiagnosisSubsystem(NodeContext& context, const LogCleaner* cleaner)
    : tiering_(context),
      disks_(context),
      insight_(context.self(), context.link_settings("insight", Insight::kPatience),
               {context.loop(), context.streams(), context.view(),
                context.services().get<ZookeeperSession>(), context.topic_configs(),
                context.services().get<Traffic>()},
               local_fact_sources(context, cleaner, tiering_, disks_),
               {context.configuration(), *context.services().get<const Kafka4Features>().gate}) {
  context.services().provide(insight_);
  context.metrics().collect([this](MetricSink& sink) { disks_.collect(sink); });
  context.metrics().collect([this](MetricSink& sink) { insight_.lags().collect(sink); });
  context.metrics().collect([this](MetricSink& sink) { insight_.shares().collect(sink); });
  context.metrics().collect(
      [this](MetricSink& sink) { write_tiering_metrics(tiering_.facts(), sink); });
}

}  // namespace quokka
