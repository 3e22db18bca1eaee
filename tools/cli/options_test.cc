#include "tools/cli/options.h"

#include <gtest/gtest.h>

#include "tools/cli/usage_forms.h"

namespace quokka {
namespace {

const ToolUsage kUsage{"kafka-tool",
                       "This tool helps.",
                       {{"list", Argument::NONE, "List."},
                        {"topic", Argument::TEXT, "The topic."},
                        {"property", Argument::TEXTS, "A property, given again and again."},
                        {"partitions", Argument::INTEGER, "How many."},
                        {"timeout-ms", Argument::LONG, "How long."},
                        {"compression-codec", Argument::OPTIONAL_TEXT, "The codec."}}};

Options parsed(const std::vector<std::string>& arguments) {
  auto options = Options::parse(kUsage, arguments);
  EXPECT_TRUE(options.ok()) << options.error().message;
  return options.ok() ? *options : Options();
}
std::string mistake(const std::vector<std::string>& arguments) {
  const auto options = Options::parse(kUsage, arguments);
  return options.ok() ? "" : options.error().message;
}

TEST(Options, values_come_as_a_word_of_their_own_or_behind_an_equals_sign) {
  for (const auto& words : std::vector<std::vector<std::string>>{{"--topic", "t", "--list"}, {"--topic=t", "--list"}, {"-topic", "t", "-list"}, {"--list", "-topic=t"}}) {
    const Options options = parsed(words);
    EXPECT_TRUE(options.has("list"));
    EXPECT_EQ(options.text("topic"), "t");
    EXPECT_FALSE(options.has("partitions"));
  }
  EXPECT_EQ(parsed({"--property", "key.separator=:", "--property=a=b"}).texts("property"), (std::vector<std::string>{"key.separator=:", "a=b"}));
  EXPECT_EQ(parsed({"--topic", ""}).text("topic"), "");
}

TEST(Options, a_number_may_be_negative) {
  EXPECT_EQ(parsed({"--partitions", "-2"}).number("partitions"), -2);
  EXPECT_EQ(parsed({"--partitions=7"}).number("partitions"), 7);
  EXPECT_EQ(parsed({"--partitions", "+7"}).number("partitions"), 7);
  EXPECT_EQ(mistake({"--partitions", "+-7"}), "Cannot parse argument '+-7' of option partitions");
  EXPECT_EQ(mistake({"--partitions", "x"}), "Cannot parse argument 'x' of option partitions");
  EXPECT_EQ(mistake({"--partitions", "2147483648"}), "Cannot parse argument '2147483648' of option partitions");
  EXPECT_EQ(parsed({"--timeout-ms", "2147483648"}).number("timeout-ms"), 2147483648);
}

TEST(Options, an_option_that_takes_one_value_cannot_be_repeated) {
  EXPECT_EQ(mistake({"--topic", "a", "--topic", "b"}), "Found multiple arguments for option topic, but you asked for only one");
  EXPECT_EQ(mistake({"--partitions", "1", "--partitions", "1"}), "Found multiple arguments for option partitions, but you asked for only one");
  ToolUsage usage = kUsage;
  usage.last_value_counts = true;
  EXPECT_EQ(Options::parse(usage, {"--topic", "a", "--topic", "b"})->text("topic"), "b");
}

TEST(Options, a_value_may_be_missing_where_it_is_optional) {
  EXPECT_EQ(parsed({"--compression-codec", "lz4"}).text("compression-codec"), "lz4");
  EXPECT_EQ(parsed({"--compression-codec=lz4"}).text("compression-codec"), "lz4");
  EXPECT_EQ(parsed({"--compression-codec", "--list"}).text("compression-codec"), "");
  EXPECT_EQ(parsed({"--compression-codec"}).text("compression-codec"), "");
}

TEST(Options, mistakes_name_the_word) {
  EXPECT_EQ(mistake({"--topics"}), "topics is not a recognized option; is --topic meant?");
  EXPECT_EQ(mistake({"--zookeeper"}), "zookeeper is not a recognized option");
  EXPECT_EQ(mistake({"--top", "t"}), "top is not a recognized option; is --topic meant?");  // no abbreviations
  EXPECT_EQ(mistake({"--topic"}), "Option topic requires an argument");
  EXPECT_NE(mistake({"words"}).find("'words'"), std::string::npos);
}

TEST(Options, usage_shows_every_option) {
  const std::string text = kUsage.text();
  for (const char* word : {"--list ", "--topic <String>", "--partitions <Integer>", "--compression-codec [String]", "--help", "--version"}) {
    EXPECT_NE(text.find(word), std::string::npos) << word;
  }
}

TEST(Options, usage_names_what_only_old_scripts_need_at_the_end) {
  const ToolUsage usage{
      "kafka-tool", "This tool helps.", {{"new", Argument::NONE, "New."}, {"old", Argument::TEXT, "DEPRECATED: use --new."}}, {"run"}};
  EXPECT_NE(usage.text().find("Commands: run\n"), std::string::npos) << usage.text();
  EXPECT_TRUE(usage.text().ends_with("\nFor old scripts: --old\n")) << usage.text();
}

TEST(UsageForms, say_the_same_to_programs) {
  const ToolUsage usage{"kafka-tool", "It's a tool.", {{"all", Argument::NONE, "All [of] them."}, {"file", Argument::TEXT, "A file."}}, {"run"}};
  EXPECT_EQ(usage_in_form(usage, "bash"), "flags='run --all --help --version' options=' --file'");
  EXPECT_TRUE(usage_in_form(usage, "zsh")->starts_with("'1:command:(run)' '*--all[All \\[of\\] them.]' '*--file[A file.]:file:_files' "));
  EXPECT_NE(usage_in_form(usage, "man")->find(".TP\n.BI \"\\&\\-\\-file\" \" <String>\"\n\\&A file.\n"), std::string::npos)
      << *usage_in_form(usage, "man");
  EXPECT_TRUE(usage_in_form(usage, "options")->starts_with("--all  All [of] them.\n--file <String>  A file.\n"));
  EXPECT_EQ(usage_in_form(usage, "pdf"), std::nullopt);
}

TEST(Options, AFormerNameStandsForTheNewOne) {
  const ToolUsage usage{"kafka-tool", "", {{"command-property", Argument::TEXTS, "A config.", "consumer-property"}}};
  const auto former = Options::parse(usage, {"--consumer-property", "a=1", "--consumer-property", "b=2"});
  ASSERT_TRUE(former.ok());
  EXPECT_EQ(former->texts("command-property"), (std::vector<std::string>{"a=1", "b=2"}));
  EXPECT_EQ(former->spelling("command-property"), "consumer-property");
  EXPECT_EQ(Options::parse(usage, {"--consumer-property", "a=1", "--command-property", "b=2"}).error().message,
            "Options --consumer-property and --command-property cannot be specified together.");
  EXPECT_TRUE(usage.text().ends_with("For old scripts: --consumer-property\n")) << usage.text();
}

}  // namespace
}  // namespace quokka
