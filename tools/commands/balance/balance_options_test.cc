#include "tools/commands/balance/balance_options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quokka::balance_options_test {
namespace {

using enum BalanceAction;

Result<BalanceInvocation> parsed(BalanceAction tool, const std::vector<std::string>& words) {
  const Result<Options> options = Options::parse(balance_usage(tool), words);
  if (!options) return options.error();
  return balance_invocation(tool, *options);
}

TEST(BalanceOptions, BuildTheCommand) {
  EXPECT_EQ(parsed(decommission, {"--broker", "5,4", "--broker", "5", "--execute"})->command,
            (BalanceCommand{decommission, true, {BrokerId(4), BrokerId(5)}}));
  EXPECT_EQ(parsed(replication_factor, {"--topic", "a{1,2}", "--internal", "--to", "3"})->command,
            (BalanceCommand{.action = replication_factor,
                            .topic_patterns = {"a{1,2}", "__consumer_offsets",
                                               "__transaction_state", "__share_group_state"},
                            .replication_factor = 3}));
  EXPECT_EQ(parsed(balance, {"--resume", "--throttle", "1024"})->command,
            (BalanceCommand{.action = resume, .throttle = 1024}));
  EXPECT_EQ(parsed(balance, {"--status", "--wait"})->command, std::nullopt);
}

TEST(BalanceOptions, NameTheMistake) {
  const std::vector<std::tuple<BalanceAction, std::vector<std::string>, std::string>> rows{
      {balance, {"--wait"}, "--wait needs --execute"},
      {balance, {"--pause", "--cancel"}, "can't be used with"},
      {balance, {"--status", "--cancel"}, "can't be used with"},
      {balance, {"--status", "--execute"}, "can't be used with"},
      {balance, {"--status", "--throttle", "2000"}, "can't be used with"},
      {balance, {"--throttle", "1023"}, "at least 1024"},
      {decommission, {"--broker", ","}, "Name the broker"},
      {maintenance, {"--broker", "1,x"}, "'x' is not a broker id"},
      {maintenance, {"--broker=-1"}, "'-1' is not a broker id"},
      {replication_factor, {"--to", "3"}, "--topic or --internal"},
      {replication_factor, {"--topic", "a"}, "--to"},
      {replication_factor, {"--topic", "a", "--to", "0"}, "between 1 and"},
      {replication_factor, {"--topic", "*", "--to", "3"}, "--topic '.*'"}};
  for (const auto& [tool, words, message] : rows) {
    const Result<BalanceInvocation> invocation = parsed(tool, words);
    ASSERT_FALSE(invocation) << message;
    EXPECT_THAT(invocation.error().message, testing::HasSubstr(message));
  }
}

}  // namespace
}  // namespace quokka::balance_options_test
