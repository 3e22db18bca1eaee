// Tables as Kafka's group tools print them: left-justified columns with one blank between them.
#pragma once

#include <string>
#include <vector>

namespace quokka {

// One line. Control characters in a cell are escaped, and a cell may exceed its width.
class TextRow {
 public:
  TextRow& column(const std::string& cell, size_t width);
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

struct TextColumn {
  std::string title;
  size_t width = 0;
  bool grows = false;  // to the width of its longest cell
  bool is_shown = true;
};

// Returns the header and the rows, each with a line break. A row has a cell for every column, even
// for those that are not shown.
std::string text_of_columns(std::vector<TextColumn> columns,
                            const std::vector<std::vector<std::string>>& rows);

}  // namespace quokka
