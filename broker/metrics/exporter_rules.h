// The names that the Prometheus JMX exporter gives Kafka's metrics under the common sets of rules.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quokka {

// A scrape uses one set. The sets give some metrics the same name and different labels, so a sum
// over a mixture would count those twice.
enum class ExporterRules {
  example,    // the exporter's kafka-2_0_0.yml
  strimzi,    // the same, but connections are counted for each listener
  confluent,  // kafka_broker.yml of Confluent's jmx-monitoring-stacks
};

struct ExportedName {
  std::string metric;
  std::string label;  // added to the labels of the series; may be empty
  std::string_view type;
};

// Returns the names that the JMX exporter, with these rules, gives to the Quokka series
// `<family>_<attribute>{name="<name>"}`. The list is empty if the rules do not export that series.
std::vector<ExportedName> exported_names(ExporterRules rules, std::string_view family,
                                         std::string_view attribute, std::string_view name);
// Returns the name of one of the labels of such a series.
std::string exported_label(ExporterRules rules, std::string_view name, std::string_view label);

}  // namespace quokka
