// Tests that everything a release offered still exists: API versions, config keys, HTTP pages,
// metrics, scripts and their options. Each release has a list, testdata/<commit>/offers.txt, with
// one offer per line. Additions are allowed, removals are not.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/promises/stored_cluster.h"
#include "protocol/base/text_parts.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/describe_configs.h"

namespace quokka {
namespace {

using Offers = std::set<std::string>;

constexpr Duration kPatience = Duration::seconds(30);

template <class Response, class Request>
Answer<Response> ask(const std::string& bootstrap, const Request& request) {
  BlockingClient client({.servers = *parse_servers(bootstrap)}, [](const std::string&) {});
  const auto broker = client.any_broker();
  if (!broker) throw std::runtime_error(broker.error().message);
  auto answer = (*broker)->call<Response>(request, kPatience);
  if (!answer) throw std::runtime_error(answer.error().message);
  return *std::move(answer);
}

void add_api_versions(const std::string& bootstrap, Offers& offers) {
  const auto answer = ask<ApiVersionsResponse>(
      bootstrap,
      ApiVersionsRequest{.client_software_name = "offers", .client_software_version = "1"});
  for (const auto& api : answer->api_keys) {
    for (int version = api.min_version; version <= api.max_version; ++version)
      offers.insert("api " + std::string(name(ApiKey(api.api_key))) + " version " +
                    std::to_string(version));
  }
}

void add_configuration_keys(const std::string& bootstrap, const std::string& topic,
                            Offers& offers) {
  constexpr int8_t topics = 2, brokers = 4;
  const std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources = {
      {topics, topic, std::nullopt}, {brokers, "1", std::nullopt}};
  DescribeConfigsRequest request;
  request.resources = resources;
  const auto answer = ask<DescribeConfigsResponse>(bootstrap, request);
  for (const auto& resource : answer->results) {
    for (const auto& key : resource.configs)
      offers.insert((resource.resource_type == topics ? "topic key " : "broker key ") +
                    std::string(key.name));
  }
}

// Labels that identify a metric are compared with their values. Others, such as `topic`, are
// compared by name only.
void add_metrics(const std::string& page, Offers& offers) {
  static const std::regex other_label("\\b(?!name=|delayedOperation=)(\\w+)=\"[^\"]*\"");
  std::string_view rest = page;
  rest.remove_prefix(std::min(rest.find("\r\n\r\n") + 4, rest.size()));
  while (const auto line = next_line(rest)) {
    if (!line->starts_with('#'))
      offers.insert("metric " + std::regex_replace(std::string(line->substr(0, line->rfind(' '))),
                                                   other_label, "$1"));
  }
}

void add_pages(const std::string& list, Offers& offers) {
  std::string_view rest = list;
  while (const auto line = next_line(rest)) {
    if (line->starts_with('/')) offers.insert("page " + std::string(*line));
  }
}

void add_matches(const std::string& text, const std::regex& pattern, const std::string& prefix,
                 Offers& offers) {
  for (std::sregex_iterator match(text.begin(), text.end(), pattern), end; match != end; ++match)
    offers.insert(prefix + (*match)[1].str());
}

// Tools are run with --help. For other scripts the usage comment is parsed instead, because some of
// them ignore --help and would stop every server on the machine.
void add_scripts(Offers& offers) {
  static const std::regex tool("exec \"\\$tools\""), usage("(?:^|\n)# USAGE: [^\n]*"),
      option_in_usage("[\\[ ](--?[a-z][a-z.-]*)"),
      option_of_tool("(?:^|\n)(--[a-z.-]+(?: [<\\[][A-Za-z]+[>\\]])?)"),
      dotted("([a-z]+\\.[a-z.]*[a-z])");
  for (const auto& entry : std::filesystem::directory_iterator("scripts")) {
    const std::string file = entry.path().filename().string(),
                      text = text_of_file(entry.path().string());
    std::smatch found;
    if (std::regex_search(text, tool)) {
      offers.insert("script " + file);
      // The help begins with a table. The second call also lists the options that only old scripts
      // need.
      const std::string help = output_of({entry.path().string(), "--help"}) +
                               output_of({entry.path().string(), "--help", "options"});
      add_matches(help, option_of_tool, "option " + file + " ", offers);
      // The help describes --property under the name that Kafka 4 gave it.
      for (const char* option : {"--property ", "--formatter-property ", "--reader-property "}) {
        const size_t properties = help.find(option);
        if (properties == std::string::npos) continue;
        add_matches(help.substr(properties, help.find("\n--", properties) - properties), dotted,
                    "property " + file + " ", offers);
      }
    } else if (std::regex_search(text, found, usage)) {
      offers.insert("script " + file);
      add_matches(found.str(), option_in_usage, "option " + file + " ", offers);
    }
  }
}

// Adds the options of commands such as `quokka link`, which have no script for add_scripts().
void add_commands(Offers& offers) {
  static const std::regex option("(?:^|\n)(--[a-z.-]+(?: [<\\[][A-Za-z]+[>\\]])?)");
  const std::string tools = program_directory() + "/quokka-tools";
  const std::string usage = output_of({tools, "--help"});
  std::istringstream names(usage.substr(usage.find("Tools:") + 6));
  for (std::string name; names >> name;)
    if (!name.starts_with("kafka-"))
      add_matches(output_of({tools, name, "--help"}), option, "option quokka " + name + " ",
                  offers);
}

// Runs some clients, because their metrics appear only after first use.
void use(const std::string& bootstrap) {
  KafkaAdmin(bootstrap).create_topic_and_wait("used", 1, 1);
  TransactionalClient client(bootstrap, "id");
  client.begin();
  client.send("used", 0, "value");
  client.commit();
  const GroupMember member(bootstrap, "group", "used");
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return !member.committed().empty(); }));
}

Offers offers_of_this_build() {
  Offers offers;
  // Sets the keys that Kafka does not have, because they are described only when they are set.
  LocalCluster cluster({.brokers = 1,
                        .keys = {{"quokka.admin.tls", "false"},
                                 {"quokka.admin.user", "admin"},
                                 {"quokka.connections.unauthenticated.max", "1000"},
                                 {"quokka.connection.bytes.max", "134217728"},
                                 {"quokka.requests.in.flight.max", "256"},
                                 {"quokka.strict.config", "true"}}});
  use(cluster.bootstrap());
  add_api_versions(cluster.bootstrap(), offers);
  add_configuration_keys(cluster.bootstrap(), "used", offers);
  add_metrics(cluster.page(1, "/metrics"), offers);
  add_pages(cluster.page(1, "/"), offers);
  add_scripts(offers);
  add_commands(offers);
  // The reference is generated from the broker's keys, and also has those that are not set here.
  add_matches(text_of_file("docs/reference/configuration-reference.md"),
              std::regex("\n\\| `(quokka\\.[a-z0-9.]+)`"), "documented key ", offers);
  add_matches(output_of({program_directory() + "/quokka-broker", "--help"}),
              std::regex("\\[(--[a-z]+)"), "option quokka-broker ", offers);
  return offers;
}

TEST(OffersTest, NothingIsMissing) {
  const Offers offers = offers_of_this_build();
  // make-fixture.py runs this with the programs of a release.
  if (const char* list = ::getenv("QUOKKA_WRITE_OFFERS")) {
    std::ofstream file(list);
    for (const std::string& offer : offers) file << offer << '\n';
    GTEST_SKIP() << "wrote " << list;
  }
  for (const auto& entry :
       std::filesystem::directory_iterator("integration-tests/promises/testdata")) {
    const std::string text = text_of_file(entry.path().string() + "/offers.txt");
    std::string_view rest = text;
    while (const auto offer = next_line(rest)) {
      if (!offers.contains(std::string(*offer)))
        ADD_FAILURE() << "missing, but offered by release " << entry.path().filename() << ": "
                      << *offer;
    }
  }
}

}  // namespace
}  // namespace quokka
