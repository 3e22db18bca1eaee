// Tests the znode of a link, the JSON messages, and the client configs that a link may have.
#include <gtest/gtest.h>

#include <random>

#include "coord/link/link_json.h"
#include "coord/link/link_znode.h"
#include "coord/link/source_security.h"

namespace quokka::links::link_formats_test {
namespace {

Link link_with_topics(int count, int32_t partitions, uint64_t seed = 1) {
  std::mt19937_64 random(seed);
  const auto id = [&] { return Uuid{random(), random()}; };
  Link link{"east"};
  for (int i = 0; i < count; ++i) {
    const std::string topic = "orders." + std::to_string(random() % 1'000'000'000);
    link.mirrors[topic] = {id(), {}, id(), topic, id(), MirrorState::mirroring, partitions};
  }
  return link;
}

// Later releases must read this text.
TEST(LinkZnode, ReadsVersionOne) {
  const Result<Link> link = decode_link("east", R"({"version":1,"name":"east","state":"ended",
    "options":{"source_servers":"h:1","topics":["a.*"],"copies_offsets":false,"later":1},
    "source_cluster_id":"c","security":{"security.protocol":"SSL"},
    "acls":[{"resource":{"type":2,"name":"%FF"},
             "rule":{"principal":"User:a","host":"*","operation":4,"permission":3}}],
    "mirrors":{"a":{"id":"AAAAAAAAAAEAAAAAAAAAAg","source_topic":"a","state":"promoted",
      "partition_count":2,"fork_offsets":[0,7],"promotion":{"is_failover":true,"lag_records":3,
      "aborted":[{"partition":1,"producer_id":4,"first_offset":6}]}}}})");
  ASSERT_TRUE(link.ok()) << link.error().message;
  const Link expected{
      "east",
      LinkState::ended,
      {.source_servers = "h:1", .topics = {"a.*"}, .copies_offsets = false},
      "c",
      {{"security.protocol", "SSL"}},
      {{"a",
        {.id = {1, 2},
         .source_topic = "a",
         .state = MirrorState::promoted,
         .partition_count = 2,
         .fork_offsets = {0, 7},
         .promotion = {.is_failover = true, .lag_records = 3, .aborted = {{1, 4, 6}}}}}},
      {{{ResourceType::topic, PatternKind::literal, "\xFF"},
        {"User:a", "*", Operation::write, Permission::allow}}}};
  EXPECT_TRUE(*link == expected) << json_of(*link);
  EXPECT_TRUE(*decode_link("east", *encode_link(expected, true)) == expected);
}

TEST(LinkZnode, RejectsWhatItCannotUnderstand) {
  for (const auto& [text, words] : std::vector<std::pair<std::string, std::string>>{
           {"", "not a JSON object"},
           {R"({"version":2,"name":"east"})", "later release"},
           {R"({"version":1,"name":"west"})", "another link"},
           {R"({"version":1,"name":"east","mirrors":{"a":{"state":"x"}}})", "mirrors.state"},
           {R"({"version":1,"name":"east","options":{"connections":4294967297}})",
            "connections"}}) {
    const Result<Link> link = decode_link("east", text);
    ASSERT_FALSE(link.ok()) << text;
    EXPECT_NE(link.error().message.find(words), std::string::npos) << link.error().message;
  }
}

TEST(LinkZnode, ALinkThatMayGrowHasRoomForItsFailover) {
  Link link = link_with_topics(7000, 4);
  ASSERT_TRUE(encode_link(link, true).ok());
  uint64_t offset = 1;
  for (auto& [topic, mirror] : link.mirrors) {
    mirror.state = MirrorState::promoted;
    for (int i = 0; i < 4; ++i) {
      offset = offset * 6364136223846793005U + 1442695040888963407U;
      mirror.fork_offsets.push_back(static_cast<int64_t>(offset >> 24));
    }
    mirror.promotion = {true, mirror.fork_offsets[0] % 100'000, mirror.fork_offsets[1]};
  }
  const Result<std::string> data = encode_link(link, false);
  ASSERT_TRUE(data.ok());
  EXPECT_TRUE(*decode_link("east", *data) == link);
  EXPECT_FALSE(encode_link(link_with_topics(10, 20'000), true).ok());
}

TEST(LinkJson, GroupIdsAndMetadataMayBeAnyBytes) {
  const std::string bytes("%\xFF\0\"", 4);
  const auto orders =
      parse_link_orders(json_of(LinkOrders{.groups = {{bytes, {{"t", 0, 0, bytes}}}}}));
  ASSERT_TRUE(orders.ok());
  EXPECT_EQ(orders->groups.at(0).group, bytes);
  EXPECT_EQ(orders->groups.at(0).offsets.at(0).metadata, bytes);
  EXPECT_EQ(orders->groups.at(0).offsets.at(0).offset, 0);
}

TEST(LinkJson, AnEmptyListInACommandDiffersFromNone) {
  LinkCommand command;
  command.changes.groups.emplace();
  command.changes.copies_offsets = false;
  const LinkChanges changes = parse_link_command(json_of(command))->changes;
  EXPECT_EQ(changes.groups, std::vector<std::string>());
  EXPECT_EQ(changes.copies_offsets, false);
  EXPECT_EQ(changes.topics, std::nullopt);
}

TEST(SourceSecurity, FilesUrlsAndTheBrokersOwnIdentityNeedTheOperatorsConsent) {
  const auto sasl = [](const char* mechanism, const std::string& options) {
    return Properties{{"security.protocol", "SASL_SSL"},
                      {"sasl.mechanism", mechanism},
                      {"sasl.jaas.config", "Module required " + options + ";"}};
  };
  Properties oauth = sasl("OAUTHBEARER", "clientId=a");
  oauth["sasl.oauthbearer.token.endpoint.url"] = "/listed";
  for (const Properties& security : {oauth, sasl("GSSAPI", R"(useKeyTab=true keyTab="/listed")"),
                                     sasl("GSSAPI", R"(useTicketCache=true ticketCache="/listed")"),
                                     sasl("OAUTHBEARER", R"(ssl.truststore.location="/listed")")}) {
    EXPECT_TRUE(check_source_security(security, {"/listed"}).ok());
    EXPECT_FALSE(check_source_security(security, {"/listed/", "/other"}).ok());
  }
  for (const Properties& security :
       {Properties{{"ssl.keystore.location", "/listed"}},
        Properties{{"security.protocol", "sasl_ssl"}, {"sasl.mechanism", "PLAIN"}},
        sasl("GSSAPI", "useTicketCache=true"),
        sasl("GSSAPI", R"(useTicketCache=true keyTab="/listed")")})
    EXPECT_FALSE(check_source_security(security, {"/listed"}).ok());
  EXPECT_TRUE(check_source_security(sasl("PLAIN", "username=a password=b"), {}).ok());
}

}  // namespace
}  // namespace quokka::links::link_formats_test
