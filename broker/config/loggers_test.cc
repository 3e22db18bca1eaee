#include "broker/config/loggers.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

namespace quokka {
namespace {

TEST(Loggers, EveryComponentThatLogsHasOne) {
  std::set<std::string> known;
  for (const auto& [logger, level] : logger_levels()) known.insert(logger);
  for (const char* room : {"broker", "coord", "protocol"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(room)) {
      if (entry.path().extension() != ".cc" || entry.path().stem().string().ends_with("_test"))
        continue;
      std::stringstream text;
      text << std::ifstream(entry.path()).rdbuf();
      if (text.str().find("log_info(") == std::string::npos &&
          text.str().find("log_warn") == std::string::npos)
        continue;
      EXPECT_TRUE(known.contains(entry.path().parent_path().filename().string()))
          << entry.path() << " logs: add its folder to broker/config/loggers.cc";
    }
  }
}

}  // namespace
}  // namespace quokka
