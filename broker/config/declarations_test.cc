// What the declarations of keys must agree with: Kafka's documentation, and the code that reads the values.
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include "broker/config/broker_keys.h"
#include "broker/config/config_reference.h"
#include "broker/config/keys/key_tables.h"
#include "broker/config/topic_keys.h"

namespace quokka {
namespace {

std::string contents(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  EXPECT_TRUE(file) << path << ": run from the project's root";
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

// The lines after the heading, by the name of their key.
std::map<std::string, std::string> facts(const std::string& path) {
  std::map<std::string, std::string> lines;
  std::istringstream text(contents(path));
  std::string line;
  std::getline(text, line);
  while (std::getline(text, line)) lines[line.substr(0, line.find('\t'))] = line;
  return lines;
}

std::string type_and_default(const ConfigKey& key) {
  static const std::map<ConfigType, std::string> names = {
      {ConfigType::boolean, "boolean"}, {ConfigType::text, "string"},      {ConfigType::int32, "int"},
      {ConfigType::int16, "short"},     {ConfigType::int64, "long"},       {ConfigType::real, "double"},
      {ConfigType::list, "list"},       {ConfigType::class_name, "class"}, {ConfigType::password, "password"}};
  return std::string(key.name) + "\t" + names.at(key.type) + "\t" + (key.default_value ? key.default_value : "null");
}

std::string name_of(UpdateMode mode) {
  switch (mode) {
    case UpdateMode::read_only:
      return "read_only";
    case UpdateMode::cluster_wide:
      return "cluster_wide";
    case UpdateMode::per_broker:
      return "per_broker";
    case UpdateMode::per_listener:
      return "per_listener";
    case UpdateMode::dynamic_only:
      return "dynamic_only";
  }
  return {};
}

TEST(DeclarationsTest, BrokerKeysAreKafkas) {
  std::map<std::string, std::string> kafkas = facts("broker/config/testdata/broker_keys.tsv");
  EXPECT_EQ(kafkas.size(), 365u);
  // Kafka takes 0, with which it does not work.
  for (const char* name : {"num.replica.fetchers", "replica.lag.time.max.ms"}) {
    std::string& line = kafkas.at(name);
    line.replace(line.find("\t\t"), 2, "\t[1..]\t");
  }
  for (const ConfigKey& key : broker_keys()) {
    const std::string& line = kafkas[key.name];
    const bool zookeeper = line.find("\tyes\t", line.size() - 8) != std::string::npos;
    EXPECT_EQ(type_and_default(key) + "\t" + name_of(key.update) + "\t" + key.allowed.str() + "\t" + key.counterpart + "\t" +
                  (zookeeper ? "yes" : "no") + "\t" + (key.shown == ShownMode::when_set ? "yes" : "no"),
              line);
    if (zookeeper)
      EXPECT_NE(key.effect.kind, KeyEffect::Kind::kraft_only) << key.name;
    else
      EXPECT_NE(key.effect.kind, KeyEffect::Kind::none) << key.name;
    kafkas.erase(key.name);
  }
  EXPECT_TRUE(kafkas.empty()) << kafkas.begin()->first;
}

TEST(DeclarationsTest, TopicKeysAreKafkas) {
  std::map<std::string, std::string> kafkas = facts("broker/config/testdata/topic_keys.tsv");
  for (const ConfigKey& key : topic_keys()) {
    EXPECT_EQ(type_and_default(key) + "\t" + key.allowed.str() + "\t" + key.counterpart, kafkas[key.name]);
    kafkas.erase(key.name);
  }
  EXPECT_TRUE(kafkas.empty()) << kafkas.begin()->first;
}

// What the programs outside the configuration access as a member of something, and their text.
struct Sources {
  std::set<std::string, std::less<>> members;
  std::string text;
};

Sources sources_outside() {
  Sources found;
  for (const char* folder : {"broker", "coord", "protocol"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
      const std::string path = entry.path().string();
      if (!path.ends_with(".cc") && !path.ends_with(".h")) continue;
      if (path.starts_with("broker/config/") || path.ends_with("_test.cc") || path.ends_with("_for_test.h")) continue;
      found.text += contents(entry.path());
    }
  }
  const std::string& text = found.text;
  for (size_t at = text.find_first_of(".>"); at != std::string::npos; at = text.find_first_of(".>", at + 1)) {
    size_t end = at + 1;
    while (end < text.size() && (std::isalnum(static_cast<unsigned char>(text[end])) || text[end] == '_')) ++end;
    found.members.insert(text.substr(at + 1, end - at - 1));
  }
  return found;
}

TEST(DeclarationsTest, SomebodyReadsWhatIsDeclaredToHaveAnEffect) {
  const Sources outside = sources_outside();
  for (const std::span<const ConfigKey> keys : {broker_keys(), own_broker_keys(), topic_keys()}) {
    for (const ConfigKey& key : keys) {
      if (key.effect.kind != KeyEffect::Kind::at_start && key.effect.kind != KeyEffect::Kind::at_once) continue;
      EXPECT_TRUE(outside.members.contains(key.effect.text)) << key.name << " has no effect: nothing outside broker/config reads " << key.effect.text;
    }
  }
}

TEST(DeclarationsTest, TheReferencePageIsMadeFromThem) {
  EXPECT_TRUE(contents("docs/reference/configuration-reference.md") == config_reference())
      << "the page is stale: build/release/quokka-broker --config-reference > docs/reference/configuration-reference.md";
}

// The string literals in `source` that have the form of a config key, such as "super.users".
std::set<std::string> key_literals_in(const std::string& source) {
  std::set<std::string> keys;
  for (size_t at = source.find('"'); at != std::string::npos; at = source.find('"', at + 1)) {
    const size_t end = source.find_first_not_of("abcdefghijklmnopqrstuvwxyz._", at + 1);
    if (end == std::string::npos || source[end] != '"') continue;
    const std::string text = source.substr(at + 1, end - at - 1);
    const bool is_key = text.find('.') != std::string::npos || text.ends_with("_rate");
    if (is_key && text.front() != '.' && text.back() != '.') keys.insert(text);
  }
  return keys;
}

// A key that is read without a declaration does not reach the page by itself.
TEST(DeclarationsTest, TheReferencePageListsEveryKeyThatTheBrokerReads) {
  const std::string page = config_reference();
  std::set<std::string> read;
  for (const char* folder : {"broker/config", "broker/security", "broker/quota"}) {
    for (const auto& entry : std::filesystem::directory_iterator(folder)) {
      const std::string path = entry.path().string();
      if (!path.ends_with(".cc") || path.ends_with("_test.cc") || path.ends_with("_fuzz.cc"))
        continue;
      if (path.ends_with("/loggers.cc")) continue;  // Logger names look like keys.
      for (const std::string& key : key_literals_in(contents(path))) {
        read.insert(key);
        // Some names are assembled from parts, as in "group.consumer." + "session.timeout" + ".ms".
        const bool is_part = page.find("." + key + ".ms`") != std::string::npos;
        EXPECT_TRUE(is_part || page.find("`" + key + "`") != std::string::npos)
            << path << " reads " << key << ": declare it, or list it in config_reference.cc";
      }
    }
  }
  EXPECT_TRUE(read.contains("super.users")) << "the search for keys is broken";
}

TEST(DeclarationsTest, TheDocumentedDefaultOfRebalanceProtocolsIsTheOneInEffect) {
  const std::string page = config_reference(), key = "group.coordinator.rebalance.protocols";
  const std::string row = "| `" + key + "` | `";
  ASSERT_NE(page.find(row), std::string::npos);
  const size_t begin = page.find(row) + row.size();
  ConfigSources sources;
  sources.fixed = {{"zookeeper.connect", "localhost:2181"}};
  const bool if_unset = make_broker_config(sources).value().consumer_protocol;
  sources.fixed[key] = page.substr(begin, page.find('`', begin) - begin);
  EXPECT_EQ(make_broker_config(sources).value().consumer_protocol, if_unset);
}

}  // namespace
}  // namespace quokka
