// Parses the CSV file of kafka-consumer-groups --reset-offsets --from-file, as the tool exports it
// or as a spreadsheet saves it.
#include <algorithm>
#include <cctype>

#include "protocol/base/text_parts.h"
#include "tools/commands/reset_plan.h"

namespace quokka {
namespace {

using CsvRow = std::vector<std::string>;

// Takes a quoted field off `line`, which begins after the opening quote. Two quotes stand for one.
std::optional<std::string> take_quoted_field(std::string_view& line) {
  std::string field;
  for (size_t quote = line.find('"'); quote != std::string_view::npos; quote = line.find('"')) {
    field += line.substr(0, quote);
    line.remove_prefix(quote + 1);
    if (!line.starts_with('"')) return field;
    field += '"';
    line.remove_prefix(1);
  }
  return std::nullopt;
}

// Returns the fields up to the last that is not empty, or nullopt if a quote is misplaced.
std::optional<CsvRow> split_csv_row(std::string_view line, char separator) {
  CsvRow row;
  for (bool has_more = true; has_more;) {
    line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
    std::optional<std::string> quoted;
    if (line.starts_with('"')) {
      line.remove_prefix(1);
      quoted = take_quoted_field(line);
      if (!quoted) return std::nullopt;
    }
    const size_t end = line.find(separator);
    const std::string_view bare = trimmed(line.substr(0, end));
    if (quoted && !bare.empty()) return std::nullopt;
    row.push_back(quoted.value_or(std::string(bare)));
    has_more = end != std::string_view::npos;
    if (has_more) line.remove_prefix(end + 1);
  }
  while (!row.empty() && row.back().empty()) row.pop_back();
  return row;
}

// Splits at the first separator that gives enough fields. A row without one is a single field.
CsvRow csv_row(std::string_view line) {
  for (const char separator : {',', ';', '\t'}) {
    const std::optional<CsvRow> row = split_csv_row(line, separator);
    if (row && row->size() >= 3) return *row;
  }
  if (line.find_first_not_of(",; \t\"") == std::string_view::npos) return {};
  return {std::string(line)};
}

struct ResetColumns {
  std::optional<size_t> group, topic, partition, offset;
  size_t count = 0;
};

// Returns nullopt unless the row names the columns. They may be in any order, and among others.
std::optional<ResetColumns> columns_of_header(const CsvRow& row) {
  ResetColumns columns;
  columns.count = row.size();
  for (size_t i = 0; i < row.size(); ++i) {
    std::string title;
    for (const char c : row[i])
      if (const auto byte = static_cast<unsigned char>(c); std::isalnum(byte) != 0)
        title += static_cast<char>(std::tolower(byte));
    if (title == "group" || title == "groupid" || title == "consumergroup") columns.group = i;
    if (title == "topic" || title == "topicname") columns.topic = i;
    if (title == "partition" || title == "partitionid") columns.partition = i;
    if (title == "newoffset" || (title == "offset" && !columns.offset)) columns.offset = i;
  }
  if (!columns.topic || !columns.partition || !columns.offset) return std::nullopt;
  return columns;
}

// Without a header, the group is optional and comes first. Empty columns before it are skipped.
ResetColumns columns_by_position(const CsvRow& row) {
  size_t first = 0;
  while (row.size() - first > 3 && row[first].empty()) ++first;
  if (row.size() - first <= 3) return {std::nullopt, first, first + 1, first + 2, first + 3};
  return {first, first + 1, first + 2, first + 3, first + 4};
}

// Spreadsheets may add decimal places. Three of them could also be a group of thousands.
template <class Number>
std::optional<Number> csv_number(std::string_view field) {
  field = trimmed(field);
  for (const std::string_view zeros : {".0", ".00", ",0", ",00"})
    if (field.ends_with(zeros))
      return number_in<Number>(field.substr(0, field.size() - zeros.size()));
  return number_in<Number>(field);
}

// The error completes a sentence whose subject is the row.
Status add_reset_row(const CsvRow& row, const ResetColumns& columns,
                     const std::optional<std::string>& only_group, ResetPlan& plan) {
  const size_t last =
      std::max({columns.group.value_or(0), *columns.topic, *columns.partition, *columns.offset});
  if (last >= row.size() || row.size() > columns.count || (!columns.group && !only_group) ||
      row[*columns.topic].find_first_of(",;\t") != std::string::npos)
    return invalid_request(only_group ? "is not topic,partition,offset"
                                      : "is not group,topic,partition,offset");
  const auto partition = csv_number<int32_t>(row[*columns.partition]);
  const auto offset = csv_number<int64_t>(row[*columns.offset]);
  if (!partition || *partition < 0 || !offset)
    return invalid_request("has a partition or an offset that is no number");
  const TopicPartition name{std::string(trimmed(row[*columns.topic])), PartitionIndex(*partition)};
  plan[columns.group ? row[*columns.group] : *only_group][name] = Offset(*offset);
  return {};
}

// Also accepts the lone carriage returns of spreadsheets on the Mac.
std::vector<std::string_view> csv_lines(std::string_view csv) {
  std::vector<std::string_view> lines;
  while (!csv.empty()) {
    const size_t end = std::min(csv.find_first_of("\r\n"), csv.size());
    lines.push_back(csv.substr(0, end));
    csv.remove_prefix(std::min(csv.size(), end + (csv.substr(end).starts_with("\r\n") ? 2 : 1)));
  }
  return lines;
}

}  // namespace

Result<ResetPlan> parse_plan(std::string_view csv, const std::optional<std::string>& only_group) {
  const std::vector<std::string_view> lines = csv_lines(csv);
  // Titles above a header, and Excel's sep= line, are skipped. They have no columns.
  size_t first = 0;
  while (first < lines.size() && csv_row(lines[first]).size() <= 1) ++first;
  if (first == lines.size() || !columns_of_header(csv_row(lines[first]))) first = 0;

  ResetPlan plan;
  std::optional<ResetColumns> header;
  for (size_t i = first; i < lines.size(); ++i) {
    const CsvRow row = csv_row(lines[i]);
    if (row.empty() || (row.size() == 1 && trimmed(row.front()).starts_with("sep="))) continue;
    if (const std::optional<ResetColumns> named = columns_of_header(row)) {
      header = named;
      continue;
    }
    const Status added =
        add_reset_row(row, header ? *header : columns_by_position(row), only_group, plan);
    if (added) continue;
    const bool may_be_header =
        plan.empty() && !header && lines[i].find_first_of("0123456789") == std::string_view::npos;
    return invalid_request(
        "line " + std::to_string(i + 1) + ": '" + std::string(lines[i]) + "' " +
        added.error().message +
        (may_be_header ? ". A header row must name the columns topic, partition and offset" : ""));
  }
  return plan;
}

}  // namespace quokka
