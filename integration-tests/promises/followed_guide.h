// Follows a page of docs/guides/ as its reader does, one section at a time.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace quokka {

// Runs the fenced blocks of a guide. Between the sections, a test does what the prose asks for.
//
// - A `properties` block is saved under the name in its first line, which is a comment.
// - An `sh` block must succeed. `quokka` and Kafka's scripts are the programs under test.
// - A `text` block has lines that the commands before it print, in that order. Other lines may be
//   left out, blanks and the values of numbers do not count, and "..." ends a line early.
class FollowedGuide {
 public:
  // The commands run in `directory`, which must exist, with these environment variables.
  FollowedGuide(const std::string& page, std::string directory,
                std::map<std::string, std::string> variables);

  // Fails if the section has no block. A section can be followed more than once.
  testing::AssertionResult follow(const std::string& heading);
  void set_variable(const std::string& name, const std::string& value) { variables_[name] = value; }
  // The output of the last `sh` block.
  const std::string& output() const { return output_; }
  // The headings of the sections that have blocks and were never followed to their end.
  std::vector<std::string> remaining_sections() const;

 private:
  struct Block {
    std::string heading;
    std::string language;
    std::string text{};
    bool is_followed = false;
  };

  testing::AssertionResult follow_block(const Block& block);
  testing::AssertionResult run(const std::string& commands);

  std::string directory_;
  std::map<std::string, std::string> variables_;
  std::vector<Block> blocks_;
  std::string output_;
};

}  // namespace quokka
