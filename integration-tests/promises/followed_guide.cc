#include "integration-tests/promises/followed_guide.h"

#include <fmt/core.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>
#include <utility>

#include "integration-tests/faults/shell.h"
#include "integration-tests/promises/stored_cluster.h"

namespace quokka {
namespace followed_guide {
namespace {

constexpr int kBlockTimeoutSeconds = 180;

std::vector<std::string> comparable_lines(const std::string& text) {
  const std::regex number(R"(\d+)"), blanks(" +"), trailing_blank(" $");
  std::vector<std::string> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) {
    line = std::regex_replace(std::regex_replace(line, number, "0"), blanks, " ");
    if (!line.empty()) lines.push_back(std::regex_replace(line, trailing_blank, ""));
  }
  return lines;
}

bool prints(const std::string& output, const std::string& shown) {
  const std::vector<std::string> expected = comparable_lines(shown);
  auto next = expected.begin();
  for (const std::string& line : comparable_lines(output)) {
    if (next == expected.end()) break;
    const bool is_shortened = next->ends_with("...");
    if (is_shortened ? line.starts_with(next->substr(0, next->size() - 3)) : line == *next) ++next;
  }
  return next == expected.end();
}

}  // namespace
}  // namespace followed_guide

FollowedGuide::FollowedGuide(const std::string& page, std::string directory,
                             std::map<std::string, std::string> variables)
    : directory_(std::move(directory)), variables_(std::move(variables)) {
  std::istringstream lines(text_of_file(page));
  std::string heading;
  bool is_in_block = false;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("```")) {
      is_in_block = !is_in_block;
      if (is_in_block) blocks_.push_back({heading, line.substr(3)});
    } else if (is_in_block) {
      blocks_.back().text += line + "\n";
    } else if (line.starts_with("## ")) {
      heading = line.substr(3);
    }
  }
  std::filesystem::create_directory(directory_ + "/bin");
  std::filesystem::create_symlink(std::filesystem::absolute("scripts/quokka.sh"),
                                  directory_ + "/bin/quokka");
  variables_["QUOKKA_BIN"] = std::filesystem::absolute(program_directory()).string();
}

testing::AssertionResult FollowedGuide::follow(const std::string& heading) {
  bool has_block = false;
  for (Block& block : blocks_) {
    if (block.heading != heading) continue;
    if (testing::AssertionResult result = follow_block(block); !result) return result;
    block.is_followed = has_block = true;
  }
  if (has_block) return testing::AssertionSuccess();
  return testing::AssertionFailure() << "The guide has no block below the heading " << heading;
}

std::vector<std::string> FollowedGuide::remaining_sections() const {
  std::vector<std::string> headings;
  for (const Block& block : blocks_)
    if (!block.is_followed && (headings.empty() || headings.back() != block.heading))
      headings.push_back(block.heading);
  return headings;
}

testing::AssertionResult FollowedGuide::follow_block(const Block& block) {
  const std::string& text = block.text;
  if (block.language == "sh") return run(text);
  if (block.language == "properties" && text.starts_with("# ")) {
    std::ofstream(directory_ + "/" + text.substr(2, text.find('\n') - 2)) << text;
    return testing::AssertionSuccess();
  }
  if (block.language != "text")
    return testing::AssertionFailure() << "This block cannot be followed:\n" << text;
  if (followed_guide::prints(output_, text)) return testing::AssertionSuccess();
  return testing::AssertionFailure() << "The guide shows\n"
                                     << text << "but the commands print\n"
                                     << output_;
}

testing::AssertionResult FollowedGuide::run(const std::string& commands) {
  std::ofstream(directory_ + "/commands.sh") << commands;
  std::string exports = fmt::format(R"(PATH="{}/bin:$PWD/scripts:$PATH")", directory_);
  for (const auto& [name, value] : variables_) exports += fmt::format(" {}='{}'", name, value);
  const ShellResult result =
      shell(fmt::format("export {}; cd '{}' && timeout {} bash -eu -o pipefail commands.sh",
                        exports, directory_, followed_guide::kBlockTimeoutSeconds));
  output_ = result.output;
  if (result.status == 0) return testing::AssertionSuccess();
  return testing::AssertionFailure() << commands << "ends with status " << result.status << ":\n"
                                     << output_;
}

}  // namespace quokka
