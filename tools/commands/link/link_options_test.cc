#include "tools/commands/link/link_options.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "tools/commands/link/link_text.h"

namespace quokka::link_options_test {
namespace {

Result<LinkInvocation> parsed(const std::string& verb, std::vector<std::string> arguments) {
  arguments.insert(arguments.end(), {"--bootstrap-server", "h:1"});
  const Result<Options> options = Options::parse(link_usage(), arguments);
  return options ? link_invocation(verb, *options) : options.error();
}

links::LinkCommand command_of(const std::string& verb, std::vector<std::string> arguments) {
  return parsed(verb, std::move(arguments))->command.value_or(links::LinkCommand());
}

TEST(LinkOptions, TopicChoosesSourceTopicsOrMirrorsByTheCommand) {
  const std::vector<std::string> arguments{"--name", "east", "--topic", "a{1,2}"};
  EXPECT_EQ(command_of("alter", arguments).changes.topics, std::vector<std::string>{"a{1,2}"});
  EXPECT_EQ(command_of("promote", arguments).selected_topics, std::vector<std::string>{"a{1,2}"});
  EXPECT_EQ(command_of("promote", arguments).changes.topics, std::nullopt);
}

TEST(LinkOptions, ASwitchWithoutAValueIsTrue) {
  const links::LinkChanges changes =
      command_of("alter", {"--copy-acls", "--copy-offsets", "False", "--name", "east"}).changes;
  EXPECT_EQ(changes.copies_acls, true);
  EXPECT_EQ(changes.copies_offsets, false);
  EXPECT_EQ(changes.follows_deletions, std::nullopt);
}

TEST(LinkOptions, CommandsThatAllowOrBlockWritesAlwaysWait) {
  for (const char* verb :
       {"promote", "failover", "delete", "reverse", "revert", "fence", "unfence"})
    EXPECT_TRUE(parsed(verb, {"--name", "east", "--execute"})->waits) << verb;
  EXPECT_FALSE(parsed("alter", {"--name", "east", "--execute"})->waits);
  EXPECT_FALSE(parsed("failover", {"--name", "east"})->waits);
}

TEST(LinkOptions, NameTheMistake) {
  const std::vector<std::tuple<std::string, std::vector<std::string>, std::string>> rows{
      {"", {}, "Name a command"},
      {"failover", {}, "needs --name"},
      {"create", {"--name", "a"}, "needs --source-bootstrap-server"},
      {"delete", {"--name", "a", "--topic", "t"}, "--topic does not apply to delete"},
      {"promote", {"--name", "a", "--wait"}, "--wait needs --execute"},
      {"promote", {"--name", "a", "--check"}, "--check does not apply to promote"},
      {"resume", {"--name", "a", "--adopt"}, "--adopt does not apply to resume"},
      {"status", {"--timeout", "0"}, "positive number"},
      {"alter", {"--name", "a", "--copy-acls", "yes"}, "true or false"}};
  for (const auto& [verb, arguments, words] : rows) {
    const Result<LinkInvocation> invocation = parsed(verb, arguments);
    ASSERT_FALSE(invocation.ok()) << words;
    EXPECT_NE(invocation.error().message.find(words), std::string::npos) << words;
  }
}

TEST(LinkText, AnUnknownLagIsNeitherZeroNorProtected) {
  const links::MirrorReport mirror{.topic = "orders", .state = "mirroring", .partition_count = 1};
  const links::LinkReport link{.name = "east", .source_cluster_id = "id", .mirrors = {mirror}};
  const std::string text = link_status_text({.links = {link}}, false);
  EXPECT_THAT(text, testing::HasSubstr("Lag: unknown records, unknown seconds.\nProtected: no."));
  EXPECT_THAT(text, testing::ContainsRegex("orders +mirroring +1 +unknown +unknown +no +unknown"));
}

TEST(LinkText, ALongPlanKeepsItsLastStepsAndEscapesTheSourcesText) {
  links::LinksReport report{.steps = std::vector<std::string>(500, "Create."),
                            .warnings = {"group \x1b[2J"}};
  report.steps.back() = "Copy.";
  const std::string text = link_plan_text(report);
  EXPECT_EQ(std::ranges::count(text, '\n'), 52);
  EXPECT_NE(text.find("450 more steps"), std::string::npos);
  EXPECT_NE(text.find("- Copy.\n"), std::string::npos);
  EXPECT_EQ(text.find('\x1b'), std::string::npos);
}

}  // namespace
}  // namespace quokka::link_options_test
