// Compares Quokka's tools with Apache Kafka's. With the same arguments on one cluster, they must
// have the same output and exit status. compared-tools.tsv lists the commands, and
// wanted-tool-differences.tsv lists the intended differences.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <algorithm>
#include <fstream>
#include <regex>
#include <sstream>

#include "integration-tests/cluster/local_cluster.h"
#include "protocol/base/text_parts.h"

namespace quokka::tools_test {
namespace {

constexpr int kToolTimeoutMs = 120'000;
constexpr size_t kJavaAtOnce = 3;
// The resources that each side creates contain its name. Both names have the same length, so that
// column widths match.
constexpr const char *kOurs = "quokka", *kKafkas = "apache";

using Row = std::vector<std::string>;

std::vector<Row> rows_of(const std::string& file, size_t columns) {
  std::vector<Row> rows;
  std::ifstream in(file);
  for (std::string line; std::getline(in, line);) {
    if (line.empty() || line.starts_with("#")) continue;
    Row row;
    std::istringstream cells(line);
    for (std::string cell; std::getline(cells, cell, '\t');) row.push_back(cell);
    EXPECT_EQ(row.size(), columns) << file << ": " << line;
    if (row.size() == columns) rows.push_back(row);
  }
  EXPECT_FALSE(rows.empty()) << file;
  return rows;
}

std::string replaced(const std::string& text, const std::string& pattern, const std::string& by) {
  return std::regex_replace(text, std::regex(pattern), by);
}

struct Command {
  int step;  // commands with the same step run in parallel
  // Selects the lines to compare: all, sorted, numbers (sorted, ignoring the values of numbers), or
  // those that match a /regular expression/.
  std::string lines;
  std::string script;  // without .sh
  std::string java_class;
  std::string arguments;
};

class ToolsTest : public testing::Test {
 protected:
  void SetUp() override {
    const char* tree = ::getenv("QUOKKA_KAFKA_TREE");
    if (tree == nullptr)
      GTEST_SKIP() << "QUOKKA_KAFKA_TREE names no tree of Apache Kafka: make mixed-test";
    tree_ = tree;
    ClusterOptions options;
    options.kafka_tree = tree_;
    options.kafka_brokers = {3};
    options.keys = {{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                    {"super.users", "User:ANONYMOUS"},
                    {"offsets.topic.num.partitions", "1"},
                    {"offsets.topic.replication.factor", "3"},
                    {"transaction.state.log.num.partitions", "1"},
                    {"group.initial.rebalance.delay.ms", "0"}};
    cluster_ = std::make_unique<LocalCluster>(options);
    // As in Kafka's config/tools-log4j.properties, log messages go to stderr.
    std::ofstream(path("log4j.properties"))
        << "log4j.rootLogger=WARN, stderr\nlog4j.appender.stderr=org.apache.log4j.ConsoleAppender\n"
        << "log4j.appender.stderr.layout=org.apache.log4j.SimpleLayout\nlog4j.appender.stderr."
           "Target=System.err\n";
    for (const std::string side : {kOurs, kKafkas}) {
      const std::string partition = R"({"topic":")" + side + R"(-one","partition":0)", end = "}]}";
      std::ofstream(path(side + "-delete.json"))
          << R"({"version":1,"partitions":[)" << partition << R"(,"offset":2)" << end;
      std::ofstream(path(side + "-elect.json"))
          << R"({"version":1,"partitions":[)" << partition << end;
      std::ofstream(path(side + "-move.json"))
          << R"({"version":1,"partitions":[)" << partition << R"(,"replicas":[1,3])" << end;
      std::ofstream(path(side + "-topics.json"))
          << R"({"version":1,"topics":[{"topic":")" << side << R"(-speed"}]})";
    }
  }

  std::string path(const std::string& file) const { return cluster_->directory() + "/" + file; }

  Child start(const Command& command, bool is_ours, const std::string& output) const {
    std::vector<std::string> words = {"/bin/sh", "-c", "exec \"$@\" 2> \"$0.errors\"", output};
    if (is_ours)
      words.push_back("scripts/" + command.script + ".sh");
    else
      words.insert(words.end(), {"java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                                 "-Dlog4j.configuration=file:" + path("log4j.properties"), "-cp",
                                 tree_ + "/libs/*", command.java_class});
    std::string arguments = replaced(command.arguments, "@", is_ours ? kOurs : kKafkas);
    arguments = replaced(arguments, "SERVERS", cluster_->bootstrap());
    arguments = replaced(arguments, "DIRECTORY", cluster_->directory());
    arguments = replaced(arguments, "LOGS", cluster_->data_directory(3));
    std::istringstream in(arguments);
    for (std::string word; in >> word;) words.push_back(word);
    Child child;
    child.start(words, output);
    return child;
  }

  // Normalizes the parts of the output that differ between two runs of the same tool.
  static std::string comparable(const Command& command, std::string text) {
    for (const auto& [pattern, by] : std::vector<std::pair<std::string, std::string>>{
             {std::string(kOurs) + "|" + kKafkas, "@"},
             {"\\b1[0-9]{12}\\b", "TIME"},
             {"[0-9]{4}-[0-9]{2}-[0-9]{2}[ T][0-9:,.]+", "DATE"},
             {"TopicId: \\S{22}", "TopicId: ID"},
             {"(avg_throughput\":)[0-9.E]+(TIME)?", "$1N"}})
      text = replaced(text, pattern, by);
    if (command.lines == "numbers") text = replaced(text, "[0-9]+(\\.[0-9]+)?", "N");
    if (command.lines != "all") {
      std::vector<std::string> lines;
      std::istringstream in(text);
      const std::regex wanted(
          command.lines.starts_with("/") ? command.lines.substr(1, command.lines.size() - 2) : "");
      for (std::string line; std::getline(in, line);)
        if (!trimmed(line).empty() && std::regex_search(line, wanted))
          lines.emplace_back(trimmed(line));
      std::sort(lines.begin(), lines.end());
      text.clear();
      for (const std::string& line : lines) text += line + "\n";
    }
    return text;
  }

  void compare(const std::vector<Command>& commands) {
    std::vector<std::string> kafkas(commands.size());
    for (size_t begin = 0; begin < commands.size(); begin += kJavaAtOnce) {
      const size_t end = std::min(begin + kJavaAtOnce, commands.size());
      std::vector<Child> children;
      for (size_t i = begin; i < end; ++i)
        children.push_back(start(commands[i], false, output_of(commands[i], i, "kafka")));
      for (size_t i = begin; i < end; ++i) {
        const int exit = children[i - begin].wait(kToolTimeoutMs);
        std::string output = children[i - begin].output() + "\nexit " + std::to_string(exit) + "\n";
        for (const Row& difference : differences_)
          if (std::regex_search(commands[i].script + " " + commands[i].arguments,
                                std::regex(difference[0])))
            output = replaced(output, difference[1], replaced(difference[2], "\\\\n", "\n"));
        kafkas[i] = comparable(commands[i], output);
      }
    }
    for (size_t i = 0; i < commands.size(); ++i) {
      const Command& command = commands[i];
      Child ours = start(command, true, output_of(command, i, "ours"));
      const int exit = ours.wait(kToolTimeoutMs);
      EXPECT_EQ(comparable(command, ours.output() + "\nexit " + std::to_string(exit) + "\n"),
                kafkas[i])
          << command.script << " " << command.arguments << "; the second is Apache Kafka's";
    }
  }

  std::string output_of(const Command& command, size_t number, const std::string& side) const {
    return path("step-" + std::to_string(command.step) + "-" + std::to_string(number) + "-" +
                command.script + "-" + side);
  }

  std::string tree_;
  std::unique_ptr<LocalCluster> cluster_;
  const std::vector<Row> differences_ =
      rows_of("integration-tests/mixed/wanted-tool-differences.tsv", 4);
};

TEST_F(ToolsTest, PrintWhatKafkasPrint) {
  std::map<int, std::vector<Command>> steps;
  for (const Row& row : rows_of("integration-tests/mixed/compared-tools.tsv", 5))
    steps[std::stoi(row[0])].push_back({std::stoi(row[0]), row[1], row[2], row[3], row[4]});
  for (const auto& [step, commands] : steps) compare(commands);
}

}  // namespace
}  // namespace quokka::tools_test
