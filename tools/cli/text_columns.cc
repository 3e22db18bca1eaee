#include "tools/cli/text_columns.h"

#include <algorithm>
#include <utility>

#include "protocol/base/untrusted_text.h"

namespace quokka {

std::string text_of_row(const std::vector<TextColumn>& columns,
                        const std::vector<std::string>& cells, TableForm form) {
  std::string line;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (!columns[i].is_shown) continue;
    std::string cell = escape_controls(cells[i]);
    cell.resize(std::max(cell.size(), columns[i].width), ' ');
    if (form == TableForm::blanks && !line.empty()) line += ' ';
    line += cell + (form == TableForm::tabs ? "\t" : form == TableForm::compact ? "  " : "");
  }
  if (form == TableForm::compact) line.erase(line.find_last_not_of(' ') + 1);
  return line;
}

std::string text_of_columns(std::vector<TextColumn> columns, const TextRows& rows, TableForm form) {
  std::vector<std::string> titles;
  for (size_t i = 0; i < columns.size(); ++i) {
    titles.push_back(columns[i].title);
    if (!columns[i].grows) continue;
    for (const auto& row : rows) columns[i].width = std::max(columns[i].width, row[i].size());
  }
  std::string text = text_of_row(columns, titles, form) + "\n";
  for (const auto& row : rows) text += text_of_row(columns, row, form) + "\n";
  return text;
}

std::string text_of_table(const std::vector<std::string>& header, TextRows rows, TableForm form) {
  std::vector<TextColumn> columns;
  for (size_t i = 0; i < header.size(); ++i) {
    columns.push_back({header[i], header[i].size(), true, form != TableForm::compact});
    for (auto& row : rows) {
      row[i] = escape_controls(row[i]);  // so that the width includes the escapes
      if (!row[i].empty()) columns[i].is_shown = true;
    }
  }
  return text_of_columns(std::move(columns), rows, form);
}

}  // namespace quokka
