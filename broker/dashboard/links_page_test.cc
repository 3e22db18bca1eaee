#include "broker/dashboard/links_page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "coord/link/link_json.h"

namespace quokka::links_page_test {
namespace {

using ::testing::ElementsAre;
using ::testing::SizeIs;

class InlinePool final : public Pool {
 public:
  void run(Task work) override { work(); }
};

class FixedLinks final : public ClusterLinks {
 public:
  void run(std::string, Requester, Responded) override { FAIL() << "a page changes nothing"; }
  void obey(std::string, Responded) override { FAIL() << "a page changes nothing"; }
  void report(std::string query, Responded done) override {
    asked = *links::parse_link_query(query);
    done(response);
  }

  Result<std::string> response = json_of(links::LinksReport());
  links::LinkQuery asked;
};

class LinksPageTest : public ::testing::Test {
 protected:
  void report(std::vector<links::MirrorReport> mirrors) {
    links_.response =
        json_of(links::LinksReport{.links = {{.name = "east", .mirrors = std::move(mirrors)}}});
  }
  AdminAnswer page(const std::string& query) {
    const AdminAnswer answer = links_page(links_, pool_, query);
    return answer.late ? answer.late->take().value_or(AdminAnswer{0, "", "no response"}) : answer;
  }
  boost::json::value link(const std::string& query) {
    return boost::json::parse(page(query).body).at("links").at(0);
  }
  std::vector<std::string> topics(const std::string& query) {
    const boost::json::value listed = link(query).at("mirrors");
    std::vector<std::string> names;
    for (const boost::json::value& each : listed.as_array())
      names.emplace_back(each.at("topic").as_string());
    return names;
  }

  FixedLinks links_;
  InlinePool pool_;
};

TEST_F(LinksPageTest, MirrorsThatNeedAttentionComeFirstAndAllAreCounted) {
  std::vector<links::MirrorReport> mirrors{{.topic = "done", .state = "promoted"}};
  for (int i = 0; i < 1200; ++i)
    mirrors.push_back({.topic = "t" + std::to_string(i), .state = "mirroring", .lag_ms = i % 900});
  mirrors.push_back({.topic = "u", .state = "mirroring", .lag_ms = 5000});
  mirrors.push_back({.topic = "v", .state = "stalled", .lag_ms = 9000});
  mirrors.push_back({.topic = "w", .state = "stopped"});
  report(mirrors);
  EXPECT_THAT(topics("limit=5"), ElementsAre("w", "v", "u", "t0", "t1"));
  EXPECT_THAT(topics(""), SizeIs(50));
  EXPECT_THAT(topics("limit=5000"), SizeIs(1000));
  const boost::json::value counted = link("limit=0");
  EXPECT_EQ(counted.at("mirrors_total"), 1204);
  EXPECT_EQ(boost::json::serialize(counted.at("states")),
            R"({"mirroring":1201,"promoted":1,"stalled":1,"stopped":1})");
}

TEST_F(LinksPageTest, UnprotectedMirrorsPrecedeProtectedOnesAndPromotedOnesAreNotReadOnly) {
  report({{.topic = "a", .state = "promoted", .is_reversed = true},
          {.topic = "b", .state = "mirroring", .lag_ms = 5000, .protection = {links::Risk::none}},
          {.topic = "c", .state = "mirroring", .protection = {links::Risk::incomplete}},
          {.topic = "d", .state = "adopting"}});
  EXPECT_THAT(topics(""), ElementsAre("d", "c", "b", "a"));
  EXPECT_EQ(link("limit=0").at("reversed_total"), 1);
  EXPECT_EQ(boost::json::serialize(link("limit=0").at("mirrored_topics")), R"(["b","c","d"])");
}

TEST_F(LinksPageTest, ParametersSelectMirrorsAndTheDetail) {
  report({{.topic = "audit"}, {.topic = "orders"}, {.topic = "orders-eu"}});
  EXPECT_THAT(topics("search=RDER"), ElementsAre("orders", "orders-eu"));
  EXPECT_EQ(link("search=RDER").at("mirrors_total"), 2);
  EXPECT_EQ(links_.asked.detail, links::LinkQuery::Detail::topics);
  EXPECT_THAT(topics("topic=orders&link=east&lag=false"), ElementsAre("orders"));
  EXPECT_EQ(links_.asked.name, "east");
  EXPECT_EQ(links_.asked.detail, links::LinkQuery::Detail::stored);
}

TEST_F(LinksPageTest, InvalidUtf8IsEncodedOnce) {
  report({{.topic = "orders", .problem = "caf\xe9"}});
  EXPECT_EQ(link("").at("mirrors").at(0).at("problem"), "caf\uFFFDE9");
}

TEST_F(LinksPageTest, FailuresHaveAStatusAndAReason) {
  EXPECT_EQ(page("").status, 200);
  EXPECT_EQ(page("limit=-1").status, 400);
  links_.response = std::string(R"({"version":2})");
  EXPECT_THAT(page("").body, ::testing::HasSubstr("later release"));
  for (const auto& [code, status] : {std::pair{ErrorCode::NOT_CONTROLLER, 503},
                                     {ErrorCode::UNSUPPORTED_VERSION, 501},
                                     {ErrorCode::INVALID_REQUEST, 404}}) {
    links_.response = Error{code, "The reason."};
    EXPECT_EQ(page("").status, status);
    EXPECT_EQ(page("").body, "The reason.\n");
  }
}

}  // namespace
}  // namespace quokka::links_page_test
