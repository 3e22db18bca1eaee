// Tables for a terminal, with left-justified columns. Control characters in cells are escaped.
// PURE.
#pragma once

#include <string>
#include <vector>

namespace quokka {

enum class TableForm {
  blanks,   // one blank between columns, as Kafka's group tools print them
  tabs,     // a tab after every column, as kafka-transactions prints them
  compact,  // two blanks between columns and none at the end of a line
};

struct TextColumn {
  std::string title;
  size_t width = 0;    // a cell may exceed it
  bool grows = false;  // to the width of its longest cell
  bool is_shown = true;
};

// A row has a cell for every column, even for those that are not shown.
using TextRows = std::vector<std::vector<std::string>>;

// Returns one row without a line break. Columns do not grow.
std::string text_of_row(const std::vector<TextColumn>& columns,
                        const std::vector<std::string>& cells, TableForm form = TableForm::blanks);

// Returns the header and the rows, each with a line break.
std::string text_of_columns(std::vector<TextColumn> columns, const TextRows& rows,
                            TableForm form = TableForm::blanks);

// The same with columns that fit their content. The compact form omits columns without any value.
std::string text_of_table(const std::vector<std::string>& header, TextRows rows,
                          TableForm form = TableForm::tabs);

}  // namespace quokka
