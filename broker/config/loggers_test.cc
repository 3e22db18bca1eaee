#include "broker/config/loggers.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "protocol/base/log_component.h"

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
      if (!text.str().contains("log_info(") && !text.str().contains("log_warn") &&
          !text.str().contains(" log_error"))
        continue;
      EXPECT_TRUE(known.contains(std::string(component_of(entry.path().string()))))
          << entry.path() << " logs: add its folder to broker/config/loggers.cc";
    }
  }
}

TEST(Loggers, KafkasNamesForRequestHandlingCoverAllComponentsThatServeRequests) {
  for (const char* logger : {"kafka.server", "kafka.server.KafkaApis", "kafka.request.logger",
                             "kafka.network.RequestChannel$"}) {
    const auto components = {"handlers", "control", "fetch", "request", "topics"};
    ASSERT_TRUE(set_logger(logger, "TRACE", false).ok());
    for (const char* component : components)
      EXPECT_EQ(log_level(component), LogLevel::trace) << logger << " " << component;
    EXPECT_EQ(log_level("net"), log_level());
    ASSERT_TRUE(reset_logger(logger, false).ok());
    for (const char* component : components) EXPECT_EQ(log_level(component), log_level());
  }
}

TEST(Loggers, KafkasNamesForTheControllerCoverTheComponentsThatLogForIt) {
  ASSERT_TRUE(set_logger("state.change.logger", "TRACE", false).ok());
  EXPECT_EQ(log_level("state_change"), LogLevel::trace);
  ASSERT_TRUE(set_logger("kafka.controller", "DEBUG", false).ok());
  EXPECT_EQ(log_level("runner"), LogLevel::debug);
  EXPECT_EQ(logger_level("state.change.logger"), LogLevel::debug);
  ASSERT_TRUE(reset_logger("kafka.controller", false).ok());
}

TEST(Loggers, TheNameOfAComponentCoversOnlyThatComponent) {
  ASSERT_TRUE(set_logger("handlers", "TRACE", false).ok());
  EXPECT_EQ(log_level("handlers"), LogLevel::trace);
  EXPECT_EQ(log_level("fetch"), log_level());
  ASSERT_TRUE(reset_logger("handlers", false).ok());
}

}  // namespace
}  // namespace quokka
