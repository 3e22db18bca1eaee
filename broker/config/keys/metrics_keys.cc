// Client quotas and metrics.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr ConfigKey kMetricsRows[] = {
    {"auto.include.jmx.reporter", boolean, "true", read_only, any_value, not_needed,
     "Whether metrics are reported through JMX."},
    {"client.quota.callback.class", class_name, nullptr, read_only, any_value, refused(kNoClasses),
     "Java class that computes client quotas."},
    {"controller.quota.window.num", int32, "11", read_only, at_least(1), at_start(FIELD(BrokerConfig, controller_quota_window_num)),
     "Number of samples over which controller_mutation_rate is measured."},
    {"controller.quota.window.size.seconds", int32, "1", read_only, at_least(1), at_start(FIELD(BrokerConfig, controller_quota_window_size_seconds)),
     "Length of one sample of controller_mutation_rate."},
    {"kafka.metrics.polling.interval.secs", int32, "10", read_only, at_least(1), no_effect,
     "Polling interval of kafka.metrics.reporters."},
    {"kafka.metrics.reporters", list, "", read_only, any_value, no_effect,
     "Java classes that report Kafka's Yammer metrics."},
    {"metric.reporters", list, "", cluster_wide, any_value, no_effect,
     "Java classes that report metrics. As a dynamic config, any class other than JmxReporter is "
     "rejected."},
    {"metrics.num.samples", int32, "2", read_only, at_least(1), no_effect,
     "Number of samples kept per metric."},
    {"metrics.recording.level", text, "INFO", read_only, any_value, no_effect,
     "Level of detail at which metrics are recorded."},
    {"metrics.sample.window.ms", int64, "30000", read_only, at_least(1), no_effect, "Length of one sample of a metric."},
    {"quota.window.num", int32, "11", read_only, at_least(1), at_start(FIELD(BrokerConfig, quota_window_num)),
     "Number of samples over which client quotas are measured."},
    {"quota.window.size.seconds", int32, "1", read_only, at_least(1), at_start(FIELD(BrokerConfig, quota_window_size_seconds)),
     "Length of one sample of client quotas."},
    {"telemetry.max.bytes", int32, "1048576", read_only, at_least(1), kraft_only,
     "Maximum size of a client's telemetry push."},
};

}  // namespace

constinit const KeyTable kMetricsKeys = {"Quotas and metrics", kMetricsRows};

}  // namespace quokka
