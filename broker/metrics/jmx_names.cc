#include "broker/metrics/jmx_names.h"

#include <array>
#include <cctype>
#include <map>
#include <utility>
#include <vector>

namespace quokka {
namespace {

constexpr std::string_view kPercentile = "thPercentile", kPercent = "Percent",
                           kPerSecond = "PerSec", kNameLabel = "{name=\"";

struct JmxName {
  std::string metric;
  std::string label;  // added to the labels of the series
  std::string_view type;
};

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

// Returns an empty list for attributes that the exporter omits.
std::vector<JmxName> jmx_names(std::string_view family, std::string_view attribute,
                               std::string_view name) {
  const std::string prefix = std::string(family) + "_";
  // Versions of the rules differ in whether "_" precedes "percent", and both names are in use.
  const auto with_percent_set_off = [&] {
    return as_metric_name(prefix + std::string(name.substr(0, name.size() - kPercent.size())) +
                          "_percent");
  };
  const bool is_percent = name.ends_with(kPercent);
  if (attribute == "Value") {
    if (const std::string_view kind = quota_kind(family); !kind.empty())
      return {{as_metric_name("kafka_server_quota_" + std::string(name)),
               "resource=\"" + std::string(kind) + "\"", "gauge"}};
    std::vector<JmxName> names{{as_metric_name(prefix + std::string(name)), "", "gauge"}};
    if (is_percent) names.push_back({with_percent_set_off(), "", "gauge"});
    return names;
  }
  if (attribute == "OneMinuteRate" && is_percent) return {{with_percent_set_off(), "", "gauge"}};
  if (attribute == "Count") {
    const size_t per_second = name.find(kPerSecond);
    if (per_second == std::string_view::npos)
      return {{as_metric_name(prefix + std::string(name) + "_count"), "", "counter"}};
    return {{as_metric_name(prefix + std::string(name.substr(0, per_second)) + "_total"), "",
             "counter"}};
  }
  if (!attribute.ends_with(kPercentile)) return {};
  const std::string digits(attribute.substr(0, attribute.size() - kPercentile.size()));
  return {{as_metric_name(prefix + std::string(name)), "quantile=\"0." + digits + "\"", "gauge"}};
}

// Consecutive samples with the same metric and `name` label, and the replacement for that prefix.
struct Run {
  std::string_view lines;
  size_t head;                 // the length of the replaced prefix, `metric{name="..."`
  std::string before_labels;   // the replacement: `metric{` or `metric{label,`
  std::string without_labels;  // the same if no label follows: `metric` or `metric{label`
  bool has_label;
};

struct Metric {
  std::string heading;
  std::vector<Run> runs;
};

std::string_view line_at(std::string_view text, size_t begin) {
  const size_t end = text.find('\n', begin);
  return text.substr(begin, end == std::string_view::npos ? end : end + 1 - begin);
}

void append_run(std::string& out, const Run& run) {
  for (size_t at = 0; at < run.lines.size();) {
    std::string_view line = line_at(run.lines, at);
    at += line.size();
    // The rest of the line is `,labels} value` or `} value`.
    line.remove_prefix(run.head);
    const bool labelled = line.front() == ',';
    out.append(labelled ? run.before_labels : run.without_labels)
        .append(line.substr(labelled || !run.has_label ? 1 : 0));
  }
}

// Groups samples by their new name. Prometheus requires the samples of a metric to be adjacent, but
// samples with the same new name may be scattered in the input.
class Renamer {
 public:
  explicit Renamer(std::string_view rendered) : rendered_(rendered) {
    for (size_t at = 0; at < rendered.size();) at += take(at);
  }

  std::string text() const {
    std::string out;
    out.reserve(rendered_.size());
    for (const auto& [name, metric] : metrics_) {
      out += metric.heading;
      for (const Run& run : metric.runs) append_run(out, run);
    }
    return out += unchanged_;
  }

 private:
  // Returns the number of bytes consumed.
  size_t take(size_t at) {
    const std::string_view line = line_at(rendered_, at);
    // Only the first brace opens the labels. Later ones are part of a value, which a client may
    // have chosen.
    const size_t open = line.starts_with("kafka_") ? line.find('{') : std::string_view::npos;
    if (open == std::string_view::npos || !line.substr(open).starts_with(kNameLabel)) {
      take_other(line);
      return line.size();
    }
    const size_t name = open + kNameLabel.size();
    const std::string_view head = line.substr(0, line.find('"', name) + 1);
    size_t end = at + line.size();
    while (rendered_.substr(end).starts_with(head)) end += line_at(rendered_, end).size();
    add_run(line.substr(0, open), head.substr(name, head.size() - name - 1),
            {rendered_.substr(at, end - at), head.size(), {}, {}, false});
    return end - at;
  }

  // Handles HELP and TYPE lines, and samples without a `name` label, which are not renamed.
  void take_other(std::string_view line) {
    constexpr std::string_view kHelpLine = "# HELP ", kTypeLine = "# TYPE ";
    if (line.starts_with(kHelpLine)) {
      heading_ = line;
      help_ = line.substr(line.find(' ', kHelpLine.size()) + 1);
    } else if (line.starts_with(kTypeLine)) {
      // The TYPE line follows the HELP line, if the family has one.
      if (!heading_.starts_with(kHelpLine) || heading_.find(kTypeLine) != std::string::npos) {
        heading_.clear();
        help_ = {};
      }
      heading_ += line;
    } else {
      unchanged_.append(std::exchange(heading_, {})).append(line);
    }
  }

  void add_run(std::string_view metric, std::string_view name, Run run) {
    const size_t attribute = metric.rfind('_');
    for (const JmxName& each :
         jmx_names(metric.substr(0, attribute), metric.substr(attribute + 1), name)) {
      Metric& renamed = metrics_[each.metric];
      if (renamed.runs.empty()) {
        if (!help_.empty())
          renamed.heading.append("# HELP ").append(each.metric).append(1, ' ').append(help_);
        renamed.heading.append("# TYPE ")
            .append(each.metric)
            .append(1, ' ')
            .append(each.type)
            .append(1, '\n');
      }
      run.has_label = !each.label.empty();
      const std::string opened = each.metric + "{" + each.label;
      run.before_labels = run.has_label ? opened + "," : opened;
      run.without_labels = run.has_label ? opened : each.metric;
      renamed.runs.push_back(run);
    }
  }

  const std::string_view rendered_;
  std::map<std::string, Metric> metrics_;  // by the new name
  std::string unchanged_;
  std::string heading_;    // the current family's HELP and TYPE lines, until they are written
  std::string_view help_;  // the help text in heading_
};

}  // namespace

std::string in_jmx_names(std::string_view rendered) { return Renamer(rendered).text(); }

}  // namespace quokka
