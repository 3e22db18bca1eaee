#include "broker/quota/client_quotas.h"

#include <gtest/gtest.h>

#include <cmath>

namespace quokka {
namespace {

// Sets and charges quotas by unescaped names. nullopt is the default entity.
class ClientQuotasTest : public testing::Test {
 protected:
  using Part = std::optional<std::string>;
  void set(QuotaEntity entity, const znodes::ConfigMap& settings) {
    quotas_.set(*znode_of(entity), settings);
  }
  // Infers the client's quota from the throttle time of one huge charge. Returns 0 if it has none.
  double limit_of(const std::string& user, const std::string& client,
                  QuotaKind kind = QuotaKind::produce) {
    now_ = now_ + Duration::seconds(100000);  // lets all earlier usage drain
    const Duration rest = quotas_.charge(kind, user, client, 1'000'000'000, now_);
    return rest == Duration() ? 0 : std::round(1e9 / (static_cast<double>(rest.us) / 1e6 + 10));
  }

  ClientQuotas quotas_;
  MonoTime now_{1'000'000};
};

TEST_F(ClientQuotasTest, WithoutQuotasNobodyRests) {
  EXPECT_FALSE(quotas_.any());
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "u", "c", INT64_MAX, now_), Duration());
}

TEST_F(ClientQuotasTest, AQuotaUnderTheFormerSpellingOfAPrincipalStillApplies) {
  Peer peer;
  peer.principal = R"(User:OU=a\=b)";
  peer.former_principal = "User:OU=a=b";
  set({{"user", "OU=a=b"}, {"client-id", "c"}}, {{"producer_byte_rate", "1"}});
  EXPECT_EQ(quotas_.user_of(peer), "OU=a=b");
  set({{"user", R"(OU=a\=b)"}}, {{"producer_byte_rate", "1"}});
  EXPECT_EQ(quotas_.user_of(peer), R"(OU=a\=b)");
  set({{"user", R"(OU=a\=b)"}}, {});
  EXPECT_EQ(quotas_.user_of(peer), "OU=a=b");
}

TEST_F(ClientQuotasTest, TheMostSpecificQuotaCountsInKafkasOrder) {
  const Part any;
  const std::vector<std::pair<QuotaEntity, double>> weakest_first = {
      {{{"client-id", any}}, 1e6},
      {{{"client-id", "c"}}, 2e6},
      {{{"user", any}}, 3e6},
      {{{"user", any}, {"client-id", any}}, 4e6},
      {{{"user", any}, {"client-id", "c"}}, 5e6},
      {{{"user", "a b"}}, 6e6},
      {{{"user", "a b"}, {"client-id", any}}, 7e6},
      {{{"user", "a b"}, {"client-id", "c"}}, 8e6},
  };
  for (const auto& [entity, limit] : weakest_first) {
    set(entity, {{"producer_byte_rate", std::to_string(static_cast<int64_t>(limit))}});
    EXPECT_EQ(limit_of("a b", "c"), limit);
  }
  EXPECT_EQ(limit_of("a b", "other"), 7e6);
  EXPECT_EQ(limit_of("other", "c"), 5e6);
  EXPECT_EQ(limit_of("other", "other"), 4e6);
  EXPECT_EQ(limit_of("a b", "c", QuotaKind::fetch), 0) << "each key is looked for on its own";
  for (const auto& [entity, limit] : weakest_first) set(entity, {});
  EXPECT_FALSE(quotas_.any());
}

TEST_F(ClientQuotasTest, TheAverageOverTenSecondsCounts) {
  set({{"user", "u"}}, {{"producer_byte_rate", "1000"}});
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "u", "a", 10'000, now_), Duration())
      << "a burst is allowed";
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "u", "b", 2'000, now_), Duration::seconds(2))
      << "clients of a user share its quota";
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "other", "b", 2'000, now_), Duration());
  now_ = now_ + Duration::seconds(2);
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "u", "a", 500, now_), Duration::millis(500));
}

TEST_F(ClientQuotasTest, WhoIsThrottledIsKnown) {
  set({{"user", "u"}}, {{"producer_byte_rate", "1000"}});
  quotas_.charge(QuotaKind::produce, "u", "a", 10'000, now_);
  EXPECT_TRUE(quotas_.throttled(now_).empty());
  quotas_.charge(QuotaKind::produce, "u", "a", 2'000, now_);
  const std::vector<ClientQuotas::Throttled> throttled = quotas_.throttled(now_);
  ASSERT_EQ(throttled.size(), 1u);
  EXPECT_EQ(throttled[0].user, "u");
  EXPECT_EQ(throttled[0].use.limit, 1000);
  EXPECT_EQ(throttled[0].use.throttled, Duration::seconds(2));
  EXPECT_TRUE(quotas_.throttled(now_ + Duration::seconds(3)).empty());
}

TEST_F(ClientQuotasTest, WhatIsLeftGoesBelowZeroAndRecovers) {
  EXPECT_EQ(quotas_.left(QuotaKind::fetch, "u", "c", now_), INT64_MAX);
  set({{"client-id", "c"}}, {{"consumer_byte_rate", "1000"}});
  EXPECT_EQ(quotas_.left(QuotaKind::fetch, "u", "c", now_), 10'000);
  EXPECT_GT(quotas_.charge(QuotaKind::fetch, "u", "c", 12'000, now_), Duration());
  EXPECT_EQ(quotas_.left(QuotaKind::fetch, "u", "c", now_), -2'000);
  EXPECT_EQ(quotas_.left(QuotaKind::fetch, "u", "c", now_ + Duration::seconds(3)), 1'000);
}

TEST_F(ClientQuotasTest, ClientsWithoutIdHaveTheDefaultOfTheUsersClients) {
  set({{"user", "u"}}, {{"producer_byte_rate", "1000000"}});
  set({{"user", "u"}, {"client-id", std::nullopt}}, {{"producer_byte_rate", "2000000"}});
  EXPECT_EQ(limit_of("u", ""), 2e6);
}

TEST_F(ClientQuotasTest, NewClientIdsAllTheTimeTakeLittleMemory) {
  set({{"client-id", std::nullopt}}, {{"producer_byte_rate", "0"}});
  for (int i = 0; i < 20'000; ++i)
    (void)quotas_.charge(QuotaKind::produce, "u", std::to_string(i), 1, now_);
  struct Counter final : MetricSink {
    void gauge(std::string_view, std::string_view, const Labels&, double) override { ++series; }
    void sample(std::string_view, std::string_view, std::string_view, double) override {}
    int series = 0;
  } counter;
  quotas_.collect(counter, now_);
  EXPECT_LE(counter.series, 2'000);
}

TEST_F(ClientQuotasTest, MetricsShowTheRateOfAClientBelowItsQuotaUntilItHasLeft) {
  set({{"client-id", "c"}}, {{"producer_byte_rate", "1000000"}});
  for (int second = 0; second < 30; ++second) {
    (void)quotas_.charge(QuotaKind::produce, "u", "c", 500, now_);
    now_ = now_ + Duration::seconds(1);
  }
  Registry registry;
  registry.collect([this](MetricSink& sink) { quotas_.collect(sink, now_); });
  EXPECT_NE(registry.render().find(R"("byte-rate",user="",client_id="c"} 500)"), std::string::npos)
      << registry.render();
  now_ = now_ + Duration::seconds(3600);
  EXPECT_EQ(registry.render(), "");
}

TEST_F(ClientQuotasTest, MetricsShowAThrottledClientAmongManyOthers) {
  set({{"client-id", std::nullopt}}, {{"producer_byte_rate", "1000"}});
  for (int i = 0; i < 9000; ++i)
    (void)quotas_.charge(QuotaKind::produce, "u", std::to_string(i), i == 4567 ? 20'000 : 1, now_);
  Registry registry;
  registry.collect([this](MetricSink& sink) { quotas_.collect(sink, now_); });
  EXPECT_NE(registry.render().find(R"(client_id="4567")"), std::string::npos);
}

TEST_F(ClientQuotasTest, TimeIsAShareOfAThread) {
  set({{"client-id", "c"}}, {{"request_percentage", "50.0"}});
  EXPECT_EQ(quotas_.charge(QuotaKind::request, "u", "c", 5'000'000, now_), Duration());
  EXPECT_EQ(quotas_.charge(QuotaKind::request, "u", "c", 500'000, now_), Duration::seconds(1));
}

TEST_F(ClientQuotasTest, AChangedQuotaCountsWithTheNextRequest) {
  set({{"user", "u"}}, {{"producer_byte_rate", "1000"}});
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "u", "a", 12'000, now_), Duration::seconds(2));
  set({{"user", "u"}}, {{"producer_byte_rate", "2000"}});
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "u", "a", 0, now_), Duration());
  set({{"user", "u"}, {"client-id", "a"}}, {{"producer_byte_rate", "100"}});
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "u", "a", 1'100, now_), Duration::seconds(1))
      << "it has a quota of its own now";
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "u", "b", 10'000, now_), Duration::seconds(1))
      << "the others share what was taken before";
}

TEST_F(ClientQuotasTest, ClientsOfAUserShareItsQuotaHoweverManyOthersCome) {
  set({{"user", std::nullopt}}, {{"producer_byte_rate", "1000"}});
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "u", "a", 1, now_), Duration());
  now_ = now_ + Duration::seconds(10);
  for (int i = 0; i < 20'000; ++i)
    (void)quotas_.charge(QuotaKind::produce, "other" + std::to_string(i), "a", 20'000, now_);
  (void)quotas_.charge(QuotaKind::produce, "u", "b", 11'000, now_);
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "u", "a", 0, now_), Duration::seconds(1));
}

TEST_F(ClientQuotasTest, TheWindowsAreThoseOfTheSettings) {
  ConfigSources sources;
  sources.fixed = {{"zookeeper.connect", "z:2181"},
                   {"quota.window.num", "5"},
                   {"quota.window.size.seconds", "3"},
                   {"controller.quota.window.num", "20"},
                   {"controller.quota.window.size.seconds", "2"}};
  ClientQuotas quotas(ClientQuotas::windows_of(*make_broker_config(sources)));
  quotas.set(*znode_of({{"client-id", "c"}}), {{"producer_byte_rate", "1000"},
                                               {"request_percentage", "1"},
                                               {"controller_mutation_rate", "10"}});
  EXPECT_EQ(quotas.left(QuotaKind::produce, "u", "c", now_), 12'000);
  EXPECT_EQ(quotas.left(QuotaKind::mutation, "u", "c", now_), 400);
  EXPECT_EQ(quotas.charge(QuotaKind::request, "u", "c", 1'000'000'000, now_), Duration::seconds(3));
}

// The figures are those of Kafka's TokenBucket: 5 a second for 11 seconds are 55 tokens.
TEST_F(ClientQuotasTest, MutationsAreRefusedOnceTheTokensAreUsedUp) {
  set({{"client-id", "c"}}, {{"controller_mutation_rate", "5"}});
  const ClientQuotas::AccountPtr account = quotas_.account(QuotaKind::mutation, "u", "c", now_);
  EXPECT_EQ(account->charge_if_within(50, now_), Duration());
  EXPECT_EQ(account->charge_if_within(55, now_), Duration()) << "any number, while a token is left";
  EXPECT_EQ(account->left(now_), -50);
  EXPECT_EQ(account->charge_if_within(1, now_), Duration::seconds(10));
  EXPECT_EQ(account->left(now_), -50) << "what is refused is not counted";
  EXPECT_EQ(account->charge_if_within(1, now_ + Duration::seconds(9)), Duration::seconds(1));
  EXPECT_EQ(account->charge_if_within(1, now_ + Duration::seconds(10)), Duration());
}

TEST_F(ClientQuotasTest, AQuotaOfZeroAndOddValuesHaveALimit) {
  set({{"user", "none"}}, {{"producer_byte_rate", "0"}});
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "none", "c", 1, now_), Duration::seconds(10))
      << "it asks again after a window";
  set({{"user", "odd"}}, {{"request_percentage", "NaN"},
                          {"producer_byte_rate", "many"},
                          {"consumer_byte_rate", "1000"}});
  EXPECT_EQ(quotas_.charge(QuotaKind::produce, "odd", "c", INT64_MAX, now_), Duration());
  EXPECT_EQ(quotas_.charge(QuotaKind::fetch, "odd", "c", 11'000, now_), Duration::seconds(1));
}

TEST(QuotaEntity, StandsInZookeeperAsKafkaWritesIt) {
  const QuotaEntity both{{"user", "CN=é b/c*%~+,O=x"}, {"client-id", "my client"}};
  const Result<znodes::ConfigEntity> znode = znode_of(both);
  ASSERT_TRUE(znode.ok());
  EXPECT_EQ(znode->path(), "users/CN%3D%C3%A9%20b%2Fc%2A%25%7E%2B%2CO%3Dx/clients/my%20client");
  EXPECT_EQ(quota_entity(*znode), both);
  EXPECT_EQ(znode_of({{"ip", std::nullopt}})->path(), "ips/<default>");
  EXPECT_EQ(znode_of({{"ip", "10.0.0.1"}})->path(), "ips/10.0.0.1");
  EXPECT_EQ(znode_of({{"ip", "a host"}}).code(), ErrorCode::INVALID_REQUEST);
  const auto stored =
      apply_quota_changes({{"user", "u"}}, {{"SCRAM-SHA-256", "x"}},
                          {{"producer_byte_rate", 1e9}, {"request_percentage", 150.5}});
  EXPECT_EQ(*stored, (znodes::ConfigMap{{"SCRAM-SHA-256", "x"},
                                        {"producer_byte_rate", "1000000000"},
                                        {"request_percentage", "150.5"}}));
  EXPECT_EQ(quotas_in(*stored),
            (Quotas{{"producer_byte_rate", 1e9}, {"request_percentage", 150.5}}));
  for (const QuotaChange& wrong : {QuotaChange{"producer_byte_rate", 1.5},
                                   {"producer_byte_rate", -1},
                                   {"connection_creation_rate", 5},
                                   {"nope", 1}})
    EXPECT_EQ(apply_quota_changes({{"user", "u"}}, {}, {wrong}).code(), ErrorCode::INVALID_REQUEST)
        << wrong.key;
  const std::vector<QuotaChange> none{{"connection_creation_rate", 0}};
  EXPECT_TRUE(apply_quota_changes({{"ip", "10.0.0.1"}}, {}, none).ok());
  EXPECT_EQ(apply_quota_changes({{"ip", std::nullopt}}, {}, none).code(),
            ErrorCode::INVALID_REQUEST)
      << "nobody could take it back";
}

}  // namespace
}  // namespace quokka
