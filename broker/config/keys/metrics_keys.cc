// Client quotas and metrics.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr ConfigKey kMetricsRows[] = {
    {"auto.include.jmx.reporter", boolean, "true", read_only, any_value, not_needed, "Whether metrics are also reported through JMX."},
    {"client.quota.callback.class", class_name, nullptr, read_only, any_value, refused(kNoClasses), "Class that computes quota limits."},
    {"controller.quota.window.num", int32, "11", read_only, at_least(1), at_start(FIELD(BrokerConfig, controller_quota_window_num)),
     "Number of samples kept to measure the rate of topic mutations."},
    {"controller.quota.window.size.seconds", int32, "1", read_only, at_least(1), at_start(FIELD(BrokerConfig, controller_quota_window_size_seconds)),
     "Length of one sample of the rate of topic mutations."},
    {"kafka.metrics.polling.interval.secs", int32, "10", read_only, at_least(1), no_effect, "Interval of the classes in kafka.metrics.reporters."},
    {"kafka.metrics.reporters", list, "", read_only, any_value, no_effect, "Classes that report metrics through Kafka's former interface."},
    {"metric.reporters", list, "", cluster_wide, any_value, no_effect, "Classes that report metrics."},
    {"metrics.num.samples", int32, "2", read_only, at_least(1), no_effect, "Samples kept per metric."},
    {"metrics.recording.level", text, "INFO", read_only, any_value, no_effect, "Highest level of metrics that are recorded."},
    {"metrics.sample.window.ms", int64, "30000", read_only, at_least(1), no_effect, "Length of one sample of a metric."},
    {"quota.window.num", int32, "11", read_only, at_least(1), at_start(FIELD(BrokerConfig, quota_window_num)),
     "Number of samples kept to measure client quotas."},
    {"quota.window.size.seconds", int32, "1", read_only, at_least(1), at_start(FIELD(BrokerConfig, quota_window_size_seconds)),
     "Length of one sample of client quotas."},
    {"telemetry.max.bytes", int32, "1048576", read_only, at_least(1), kraft_only, "Largest telemetry push of a client."},
};

}  // namespace

constinit const KeyTable kMetricsKeys = {"Quotas and metrics", kMetricsRows};

}  // namespace quokka
