#include "broker/log/log_metrics.h"

#include <array>
#include <string>
#include <vector>

namespace quokka {
namespace {

constexpr std::array<std::string_view, 3> kLogMetrics{"Size", "LogStartOffset", "LogEndOffset"};

struct LogFigures {
  std::string labels;
  std::array<double, kLogMetrics.size()> values{};
};

}  // namespace

void collect_log_metrics(const LogTable& logs, MetricSink& sink) {
  const auto all = logs.all();
  std::vector<LogFigures> figures;
  figures.reserve(all->size());
  for (const PartitionLogPtr& each : *all) {
    LogFigures& of = figures.emplace_back();
    of.labels =
        "," + label_text("", {{"topic", each->partition.topic},
                              {"partition", std::to_string(each->partition.partition.value)}});
    StateLock lock(*each->mutex);
    const Log& log = *each->log;
    of.values = {static_cast<double>(log.local().size_bytes()),
                 static_cast<double>(log.log_start().value),
                 static_cast<double>(log.log_end().value)};
  }
  // Samples of the same metric follow one another, because in_jmx_names() then looks up the new
  // name once for all of them.
  std::string labels;
  for (size_t i = 0; i < kLogMetrics.size(); ++i) {
    const std::string name = label_text(kLogMetrics[i], {});
    for (const LogFigures& of : figures) {
      labels.assign(name).append(of.labels);
      sink.gauge_of_text("kafka_log_Log", labels, of.values[i]);
    }
  }
}

}  // namespace quokka
