#include "broker/metrics/exporter_rules.h"

#include <array>
#include <cctype>

namespace quokka {
namespace {

constexpr std::string_view kPercentile = "thPercentile", kPercent = "Percent",
                           kPerSecond = "PerSec",
                           kSocketServer = "kafka_server_socket_server_metrics",
                           kDeprecatedRequests = "DeprecatedRequestsPerSec";

// Applies the exporter's lowercaseOutputName option, and its replacement of characters that
// Prometheus does not allow.
std::string as_metric_name(std::string_view text) {
  std::string out;
  for (const char c : text)
    out += std::isalnum(static_cast<unsigned char>(c))
               ? static_cast<char>(std::tolower(static_cast<unsigned char>(c)))
               : '_';
  return out;
}

// Returns the quota type if `family` holds client quota metrics. In Kafka, the `name` label of
// these metrics is a JMX attribute, and the exporter turns the quota type into a label.
std::string_view quota_kind(std::string_view family) {
  constexpr std::string_view kServer = "kafka_server_";
  constexpr std::array<std::string_view, 4> kKinds{"Produce", "Fetch", "Request",
                                                   "ControllerMutation"};
  if (!family.starts_with(kServer)) return {};
  family.remove_prefix(kServer.size());
  for (const std::string_view kind : kKinds)
    if (kind == family) return kind;
  return {};
}

std::string joined_metric_name(std::string_view family, std::string_view name,
                               std::string_view suffix = {}) {
  return as_metric_name(std::string(family).append("_").append(name).append(suffix));
}

std::string_view type_of_value(std::string_view name) {
  return name.ends_with("-total") ? "counter" : "gauge";
}

// The total of connections and their counts for each listener get the same name, so only one of the
// two can be exported.
bool is_other_connection_count(ExporterRules rules, std::string_view family,
                               std::string_view name) {
  return family == kSocketServer &&
         name == (rules == ExporterRules::example ? "connection-count" : "connection_count");
}

std::vector<ExportedName> example_names(std::string_view family, std::string_view attribute,
                                        std::string_view name) {
  // Versions of the rules differ in whether "_" precedes "percent", and both names are in use.
  const auto with_percent_set_off = [&] {
    return joined_metric_name(family, name.substr(0, name.size() - kPercent.size()), "_percent");
  };
  const bool is_percent = name.ends_with(kPercent);
  if (attribute == "Value") {
    if (const std::string_view kind = quota_kind(family); !kind.empty())
      return {{joined_metric_name("kafka_server_quota", name),
               "resource=\"" + std::string(kind) + "\"", "gauge"}};
    if (family == kSocketServer && name == "connections")
      return {{joined_metric_name(family, name, "_software"), "", "gauge"}};
    std::vector<ExportedName> names{{joined_metric_name(family, name), "", type_of_value(name)}};
    if (is_percent) names.push_back({with_percent_set_off(), "", "gauge"});
    return names;
  }
  if (attribute == "OneMinuteRate" && is_percent) return {{with_percent_set_off(), "", "gauge"}};
  if (attribute != "Count") return {};
  const size_t per_second = name.find(kPerSecond);
  if (per_second == std::string_view::npos)
    return {{joined_metric_name(family, name, "_count"), "", "counter"}};
  return {{joined_metric_name(family, name.substr(0, per_second), "_total"), "", "counter"}};
}

std::vector<ExportedName> confluent_names(std::string_view family, std::string_view attribute,
                                          std::string_view name) {
  if (family == kSocketServer) family = "kafka_server_socketservermetrics";
  if (attribute == "Value") return {{joined_metric_name(family, name), "", type_of_value(name)}};
  const std::string with_attribute = joined_metric_name(family, name, "_" + std::string(attribute));
  if (name == kDeprecatedRequests)
    return {{with_attribute, "", attribute == "Count" ? "counter" : "gauge"}};
  const bool is_percent = name.ends_with(kPercent);
  // The boards for exporters before 1.0 use the second name.
  if (attribute == "OneMinuteRate" && is_percent)
    return {{with_attribute, "", "gauge"},
            {joined_metric_name(family, name, "_total"), "", "gauge"}};
  if (attribute != "Count") return {};
  if (is_percent || name.ends_with(kPerSecond))
    return {{joined_metric_name(family, name), "", "untyped"}};
  // The exporter gives the count of a histogram the name of its quantiles, so that a panel of all
  // quantiles would draw the count as a latency.
  return {{with_attribute, "", "counter"}};
}

}  // namespace

std::vector<ExportedName> exported_names(ExporterRules rules, std::string_view family,
                                         std::string_view attribute, std::string_view name) {
  if (is_other_connection_count(rules, family, name)) return {};
  if (attribute.ends_with(kPercentile)) {
    const std::string digits(attribute.substr(0, attribute.size() - kPercentile.size()));
    return {{joined_metric_name(family, name), "quantile=\"0." + digits + "\"", "gauge"}};
  }
  return rules == ExporterRules::confluent ? confluent_names(family, attribute, name)
                                           : example_names(family, attribute, name);
}

std::string exported_label(ExporterRules rules, std::string_view name, std::string_view label) {
  if (rules != ExporterRules::confluent) return std::string(label);
  if (label == "clientSoftwareName") return "client_software_name";
  if (label == "clientSoftwareVersion") return "client_software_version";
  if (name == kDeprecatedRequests && label == "request") return "api_name";
  if (name == kDeprecatedRequests && label == "version") return "api_version";
  return as_metric_name(label);
}

}  // namespace quokka
