#include "tools/cli/text_columns.h"

#include <algorithm>

#include "protocol/base/untrusted_text.h"

namespace quokka {

TextRow& TextRow::column(const std::string& cell, size_t width) {
  const std::string text = escape_controls(cell);
  if (!text_.empty()) text_ += ' ';
  text_ += text;
  if (text.size() < width) text_.append(width - text.size(), ' ');
  return *this;
}

std::string text_of_columns(std::vector<TextColumn> columns,
                            const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::string> titles;
  for (size_t i = 0; i < columns.size(); ++i) {
    titles.push_back(columns[i].title);
    if (!columns[i].grows) continue;
    for (const auto& row : rows) columns[i].width = std::max(columns[i].width, row[i].size());
  }
  const auto line = [&columns](const std::vector<std::string>& cells) {
    TextRow row;
    for (size_t i = 0; i < columns.size(); ++i)
      if (columns[i].is_shown) row.column(cells[i], columns[i].width);
    return row.text() + "\n";
  };
  std::string text = line(titles);
  for (const auto& row : rows) text += line(row);
  return text;
}

}  // namespace quokka
