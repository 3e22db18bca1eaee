#include "broker/metrics/jmx_names.h"

#include <map>
#include <utility>
#include <vector>

namespace quokka {
namespace {

constexpr std::string_view kNameLabel = "{name=\"";

// Consecutive samples with the same metric and `name` label, and the replacement for that prefix.
struct Run {
  std::string_view lines;
  size_t head;                 // the length of the replaced prefix, `metric{name="..."`
  std::string before_labels;   // the replacement: `metric{` or `metric{label,`
  std::string without_labels;  // the same if no label follows: `metric` or `metric{label`
  bool has_label;
  std::string_view name;  // the value of the `name` label
  bool renames_labels;
};

struct Metric {
  std::string heading;
  std::vector<Run> runs;
};

std::string_view line_at(std::string_view text, size_t begin) {
  const size_t end = text.find('\n', begin);
  return text.substr(begin, end == std::string_view::npos ? end : end + 1 - begin);
}

// `rest` is the end of a sample, `,label="value",label="value"} value`, with any number of labels.
std::string with_exported_labels(ExporterRules rules, std::string_view name,
                                 std::string_view rest) {
  std::string out;
  while (rest.front() == ',') {
    const size_t equals = rest.find('=');
    size_t quote = equals + 2;
    while (rest[quote] != '"') quote += rest[quote] == '\\' ? 2U : 1U;
    out.append(1, ',')
        .append(exported_label(rules, name, rest.substr(1, equals - 1)))
        .append(rest.substr(equals, quote + 1 - equals));
    rest.remove_prefix(quote + 1);
  }
  return out.append(rest);
}

void append_run(std::string& out, ExporterRules rules, const Run& run) {
  std::string renamed;
  for (size_t at = 0; at < run.lines.size();) {
    std::string_view line = line_at(run.lines, at);
    at += line.size();
    // The rest of the line is `,labels} value` or `} value`.
    line.remove_prefix(run.head);
    if (run.renames_labels) line = renamed = with_exported_labels(rules, run.name, line);
    const bool labelled = line.front() == ',';
    out.append(labelled ? run.before_labels : run.without_labels)
        .append(line.substr(labelled || !run.has_label ? 1 : 0));
  }
}

// Groups samples by their new name. Prometheus requires the samples of a metric to be adjacent, but
// samples with the same new name may be scattered in the input.
class Renamer {
 public:
  Renamer(std::string_view rendered, ExporterRules rules) : rendered_(rendered), rules_(rules) {
    for (size_t at = 0; at < rendered.size();) at += take(at);
  }

  std::string text() const {
    std::string out;
    out.reserve(rendered_.size());
    for (const auto& [name, metric] : metrics_) {
      out += metric.heading;
      for (const Run& run : metric.runs) append_run(out, rules_, run);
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
    const std::string_view name_value = head.substr(name, head.size() - name - 1);
    // The first sample decides for the run, so that the labels of partitions are not parsed.
    const std::string_view rest = line.substr(head.size());
    const bool renames_labels = with_exported_labels(rules_, name_value, rest) != rest;
    add_run(
        line.substr(0, open),
        {rendered_.substr(at, end - at), head.size(), {}, {}, false, name_value, renames_labels});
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
      if (!heading_.starts_with(kHelpLine) || heading_.contains(kTypeLine)) {
        heading_.clear();
        help_ = {};
      }
      heading_ += line;
    } else {
      unchanged_.append(std::exchange(heading_, {})).append(line);
    }
  }

  void add_run(std::string_view metric, Run run) {
    const size_t attribute = metric.rfind('_');
    for (const ExportedName& each : exported_names(rules_, metric.substr(0, attribute),
                                                   metric.substr(attribute + 1), run.name)) {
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
  const ExporterRules rules_;
  std::map<std::string, Metric> metrics_;  // by the new name
  std::string unchanged_;
  std::string heading_;    // the current family's HELP and TYPE lines, until they are written
  std::string_view help_;  // the help text in heading_
};

}  // namespace

std::string in_jmx_names(std::string_view rendered, ExporterRules rules) {
  return Renamer(rendered, rules).text();
}

}  // namespace quokka
