#include "broker/admin/metrics_page.h"

#include <optional>

#include "broker/metrics/jmx_names.h"
#include "broker/metrics/process_metrics.h"

namespace quokka {
namespace {

std::optional<ExporterRules> exporter_rules_named(std::string_view names) {
  if (names == "jmx") return ExporterRules::example;
  if (names == "strimzi") return ExporterRules::strimzi;
  if (names == "confluent") return ExporterRules::confluent;
  return std::nullopt;
}

}  // namespace

AdminAnswer metrics_page(const Registry& metrics, const std::string& query) {
  constexpr std::string_view kNames = "names=", kPartitions = "partitions=";
  std::string_view names, partitions = "true", rest = query;
  while (!rest.empty()) {
    const std::string_view parameter = rest.substr(0, rest.find('&'));
    if (parameter.starts_with(kNames)) names = parameter.substr(kNames.size());
    if (parameter.starts_with(kPartitions)) partitions = parameter.substr(kPartitions.size());
    rest.remove_prefix(std::min(parameter.size() + 1, rest.size()));
  }
  const std::optional<ExporterRules> rules = exporter_rules_named(names);
  if (!names.empty() && !rules)
    return {
        .status = 400,
        .body = "names must be jmx, strimzi or confluent, or be omitted for the default names\n"};
  if (partitions != "true" && partitions != "false")
    return {.status = 400, .body = "partitions must be true or false\n"};
  std::string text = metrics.render(partitions == "true" ? Registry::Detail::with_partitions
                                                         : Registry::Detail::without_partitions);
  if (rules) text = in_jmx_names(text, *rules);
  return {.status = 200,
          .content_type = "text/plain; version=0.0.4; charset=utf-8",
          .body = std::move(text += render_process_metrics())};
}

}  // namespace quokka
