#include "tools/cli/partition_list.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

std::string mistake_in_list(const std::string& json) {
  const auto list = parse_partition_list(json, true);
  return list ? "" : list.error().message;
}

// Returns the error for a JSON partition list that has `entry` in line 3. The valid entry before it
// has brackets and escapes in its strings, which must not shift the reported position.
std::string mistake_in_entry(const std::string& entry) {
  return mistake_in_list(
      "{\"partitions\": [\r\n"
      R"({"topic": "a", "note": "],\"{", "partition": 0, "offset": 1},)"
      "\r\n" +
      entry + "]}");
}

TEST(PartitionList, ASyntaxErrorHasItsLineAndColumn) {
  const std::string trailing_comma = mistake_in_entry("  ");
  EXPECT_TRUE(trailing_comma.starts_with("line 3, column 3: ")) << trailing_comma;
  EXPECT_TRUE(trailing_comma.ends_with("Remove the comma before this bracket")) << trailing_comma;
  const std::string quotes = mistake_in_entry("{\"\u00e4\": 'b'}");
  EXPECT_TRUE(quotes.starts_with("line 3, column 7: ")) << quotes;
  EXPECT_TRUE(mistake_in_list("{}\n x").starts_with("line 2, column 2: "));
  EXPECT_TRUE(mistake_in_list("{\"partitions\": [").ends_with("A bracket is not closed"));
  EXPECT_TRUE(mistake_in_list("").ends_with("The file is empty"));
}

TEST(PartitionList, AWrongOrMissingFieldHasItsLineAndColumn) {
  EXPECT_EQ(mistake_in_entry(R"({"topic": "b", "partition": 0, "offset": -1})"), "");
  EXPECT_EQ(mistake_in_entry(R"({"topic": "b", "partition": "0"})"),
            R"(line 3, column 29: partitions[1].partition must be an integer, not "0")");
  EXPECT_EQ(mistake_in_entry(R"( {"topic": "b", "partition": 0, "ofset": 1})"),
            R"(line 3, column 2: partitions[1] needs the field "offset"; is "ofset" a )"
            "misspelling?");
  EXPECT_EQ(mistake_in_entry(R"({"topic": "b", "partition": 4294967296})"),
            "line 3, column 29: partitions[1].partition must be from 0 to 2147483647, not "
            "4294967296");
  EXPECT_EQ(mistake_in_entry(R"({"topic": "a", "partition": 0, "offset": 2})"),
            "line 3, column 1: The file contains duplicate topic partitions: a-0");
  EXPECT_EQ(mistake_in_list(" []"), "line 1, column 2: the file must be an object, not an array");
}

}  // namespace
}  // namespace quokka
