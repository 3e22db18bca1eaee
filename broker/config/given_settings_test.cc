#include "broker/config/given_settings.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>

#include "broker/config/broker_config.h"

namespace quokka {
namespace {

using namespace std::string_literals;

class GivenSettingsTest : public ::testing::Test {
 protected:
  GivenSettingsTest() {
    char name[] = "/tmp/quokka-settings-XXXXXX";
    directory_ = ::mkdtemp(name);
    path_ = directory_ + "/server.properties";
  }
  ~GivenSettingsTest() override { std::filesystem::remove_all(directory_); }

  Result<LoadedConfig> load(const std::string& text, const std::vector<std::string>& overrides = {}) {
    std::ofstream(path_, std::ios::binary) << text;
    return load_broker_config(path_, overrides);
  }
  // Without the directory, which has another name each time.
  std::string error_of(const std::string& text, const std::vector<std::string>& overrides = {}) {
    const Result<LoadedConfig> loaded = load(text, overrides);
    return loaded ? "" : without_directory(loaded.error().message);
  }
  std::vector<std::string> warnings_of(const std::string& text) {
    const Result<LoadedConfig> loaded = load("zookeeper.connect=z:2181\n" + text);
    EXPECT_TRUE(loaded.ok()) << (loaded ? "" : loaded.error().message);
    std::vector<std::string> warnings;
    if (loaded)
      for (const std::string& warning : loaded->remarks.warnings) warnings.push_back(without_directory(warning));
    return warnings;
  }
  std::string without_directory(std::string text) const {
    for (size_t at; (at = text.find(directory_ + "/")) != std::string::npos;) text.erase(at, directory_.size() + 1);
    return text;
  }

  std::string directory_, path_;
};

// As UTF-16 with a byte order mark; ASCII only.
std::string utf16(std::string_view text) {
  std::string bytes = "\xff\xfe";
  for (char c : text) bytes += {c, '\0'};
  return bytes;
}

TEST_F(GivenSettingsTest, FormsInWhichPeopleAndTemplatesWriteTheFile) {
  const std::string forms[] = {
      "broker.id=7\nlisteners=PLAINTEXT://127.0.0.1:9192\nzookeeper.connect=z:2181\nlog.dirs=/a,/"
      "b\nauto.create.topics.enable=false\nlog.cleanup.policy=delete\n",
      "\xef\xbb\xbf"
      "broker.id=7\r\nlisteners=PLAINTEXT://127.0.0.1:9192 \t\r\nzookeeper.connect=z:2181\r\nlog.dirs=/a/ , /b ,\r\nauto.create.topics.enable=FALSE "
      "\r\nlog.cleanup.policy=delete,",
      "\tbroker.id : 1\nbroker.id = 7\nlisteners\tPLAINTEXT://127.0.0.1:9192/,\nzookeeper.connect: z:2181\nlog.dirs=/a,,\\\n   "
      "/b\nauto.create.topics.enable = False\nlog.cleanup.policy = ,delete\n",
      utf16("broker.id=7\r\nlisteners=\\u0050LAINTEXT://127.0.0.1:9192\r\nzookeeper.connect=z:2181\r\nlog.dirs=//a,/./"
            "b\r\nauto.create.topics.enable=false\r\nlog.cleanup.policy=delete"),
  };
  for (const std::string& form : forms) {
    const Result<LoadedConfig> loaded = load(form);
    ASSERT_TRUE(loaded.ok()) << loaded.error().message << " in\n" << form;
    const BrokerConfig& config = loaded->config;
    EXPECT_EQ(config.broker_id, BrokerId(7)) << form;
    EXPECT_EQ(config.log_dirs, (std::vector<std::string>{"/a", "/b"})) << form;
    ASSERT_EQ(config.listeners.bound.size(), 1u) << form;
    EXPECT_EQ(config.listeners.bound[0].str(), "PLAINTEXT://127.0.0.1:9192") << form;
    EXPECT_FALSE(config.auto_create_topics_enable) << form;
    EXPECT_EQ(loaded->sources.effective("log.cleanup.policy"), "delete") << form;
  }
}

TEST_F(GivenSettingsTest, RelativeDirectoriesAreThoseOfTheWorkingDirectory) {
  EXPECT_EQ(
      load("zookeeper.connect=z:2181\nlog.dirs=data/my logs/,~/x\n")->config.log_dirs,
      (std::vector<std::string>{std::filesystem::current_path().string() + "/data/my logs", std::filesystem::current_path().string() + "/~/x"}));
}

TEST_F(GivenSettingsTest, AnErrorSaysWhereAndWhatIsAllowed) {
  const std::string start = "# first\nzookeeper.connect=z:2181\n";
  EXPECT_EQ(error_of(start + "num.partitions=1_000\n"),
            "server.properties, line 3: Invalid value 1_000 for configuration num.partitions: Not a number of type INT "
            "(allowed is a whole number in plain digits, such as 1000, [1..])");
  EXPECT_EQ(error_of(start + "\n\nnum.partitions=3 # three\n"),
            "server.properties, line 5: Invalid value 3 # three for configuration num.partitions: Not a number of type INT (a comment needs a line "
            "of its own)");
  EXPECT_EQ(
      error_of(start + "num.partitions=\"3\"\n"),
      "server.properties, line 3: Invalid value \"3\" for configuration num.partitions: Not a number of type INT (write the value without quotes)");
  EXPECT_NE(error_of(start + "num.partitions=3\xc2\xa0\n").find("(the value contains U+00A0, a no-break space)"), std::string::npos);
  EXPECT_EQ(error_of(start + "log.dirs=/a,\\\n /a/\n"), "server.properties, line 3: log.dirs names /a twice");
  EXPECT_EQ(error_of(start, {"num.partitions=0"}), "--override: Invalid value 0 for configuration num.partitions: Value must be at least 1");
  EXPECT_EQ(error_of(start + "a=\\u12\n"), "server.properties, line 3: \\u is followed by four hexadecimal digits");
  EXPECT_EQ(error_of("\xff\xfe\0\0a\0\0\0"s), "server.properties, the file is in UTF-32: save it as UTF-8");
  const std::string misspelled = error_of("\nZookeeper.Connect=z:2181\n");
  EXPECT_TRUE(misspelled.starts_with("server.properties, line 2: Missing required configuration `zookeeper.connect`")) << misspelled;
  EXPECT_TRUE(misspelled.ends_with("(is zookeeper.connect meant by Zookeeper.Connect?)")) << misspelled;
  EXPECT_TRUE(error_of("").starts_with("server.properties: Missing required configuration `zookeeper.connect`"));
}

TEST_F(GivenSettingsTest, WhatProbablyMeansSomethingElseIsSaid) {
  EXPECT_EQ(warnings_of("broker.rack=r1\n"), std::vector<std::string>());
  EXPECT_EQ(warnings_of("Min.Insync.Replicas=2\nLOG_DIRS=/a\n"),
            (std::vector<std::string>{"server.properties, line 2: unknown key Min.Insync.Replicas has no effect; did you mean min.insync.replicas?",
                                      "server.properties, line 3: unknown key LOG_DIRS has no effect; did you mean log.dirs?"}));
  EXPECT_EQ(warnings_of("broker.rack='r1'\n"),
            std::vector<std::string>{"server.properties, line 2: the quotes in broker.rack='r1' are taken as part of the value"});
  EXPECT_EQ(warnings_of("broker.rack=r1\nbroker.rack=r2\n"),
            std::vector<std::string>{"server.properties, line 3: broker.rack is also set in line 2: the last one counts"});
  EXPECT_EQ(warnings_of("log.dirs=~/data\n"),
            std::vector<std::string>{"server.properties, line 2: log.dirs=~/data is taken as written: ~ is not replaced in this file"});
  EXPECT_EQ(warnings_of("log.dirs=$HOME/data\n"),
            std::vector<std::string>{"server.properties, line 2: log.dirs=$HOME/data is taken as written: variables are not replaced in this file"});
}

TEST_F(GivenSettingsTest, AFileThatCannotBeReadIsNamed) {
  EXPECT_EQ(load_broker_config("/tmp/no/such/server.properties", {}).error().message,
            "cannot read the properties file /tmp/no/such/server.properties: No such file or directory");
  EXPECT_EQ(load_broker_config("/tmp", {}).error().message, "cannot read the properties file /tmp: Is a directory");
  EXPECT_EQ(load_broker_config("config/kraft/server.properties", {}).error().message,
            "cannot read the properties file config/kraft/server.properties: No such file or directory. KRaft is not supported: start ZooKeeper, and "
            "the broker with config/server.properties");
}

TEST_F(GivenSettingsTest, AFileOfAnotherKindGivesOneError) {
  std::string text;
  for (int i = 0; i <= 5000; ++i) text += "line" + std::to_string(i) + "\n";
  EXPECT_EQ(error_of(text), "server.properties has more than 5000 keys: it is no properties file of a broker");
}

TEST_F(GivenSettingsTest, OverridesBeatTheFile) {
  const Result<LoadedConfig> loaded = load("zookeeper.connect=z:2181\nbroker.rack=a\n", {"broker.rack=b", "broker.rack=c=d"});
  EXPECT_EQ(loaded->config.broker_rack, "c=d");
  EXPECT_EQ(error_of("", {"novalue"}), "--override takes key=value, not 'novalue'");
  EXPECT_EQ(error_of("", {"=1"}), "--override takes key=value, not '=1'");
}

}  // namespace
}  // namespace quokka
