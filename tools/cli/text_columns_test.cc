#include "tools/cli/text_columns.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(TextColumns, EachFormSeparatesColumnsInItsOwnWay) {
  const TextRows rows{{"one", "", "x"}, {"2", "", ""}};
  EXPECT_EQ(text_of_table({"A", "B", "C"}, rows, TableForm::blanks), "A   B C\none   x\n2      \n");
  EXPECT_EQ(text_of_table({"A", "B", "C"}, rows), "A  \tB\tC\t\none\t \tx\t\n2  \t \t \t\n");
  EXPECT_EQ(text_of_table({"A", "B", "C"}, rows, TableForm::compact), "A    C\none  x\n2\n");
}

}  // namespace
}  // namespace quokka
