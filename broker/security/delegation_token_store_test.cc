#include "broker/security/delegation_token_store.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "coord/session/testing/fake_zookeeper.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/base/testing/manual_loop.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr int64_t kMinute = 60'000, kHour = 60 * kMinute;
const std::string kOwner = "User:alice", kRenewer = "User:bob", kRequester = "User:carol";

struct Numbers final : Random {
  explicit Numbers(uint64_t first) : number(first) {}
  uint64_t next() override { return number += 1000; }
  uint64_t number;
};

// One broker with its session and tokens.
struct TokenBroker {
  TokenBroker(FakeZookeeper& server, ManualLoop& on, uint64_t seed, size_t tokens_max = 100)
      : loop(on),
        random(seed),
        zk(server, loop),
        store({"master-secret", 7 * kHour, kHour, Duration::seconds(60), tokens_max},
              {zk, loop, random, tokens}) {
    loop.run_ready();
    store.start([this](const Status& status) { started = status.ok(); });
    loop.run_ready();
  }
  Result<DelegationTokens::TokenPtr> create(int64_t lifetime_ms = 0) {
    std::optional<Result<DelegationTokens::TokenPtr>> made;
    store.create({kOwner, kRequester, {kRenewer}, lifetime_ms},
                 [&](Result<DelegationTokens::TokenPtr> token) { made = std::move(token); });
    loop.run_ready();
    return made.value();
  }
  using Extend = void (DelegationTokenStore::*)(const DelegationTokenStore::Extension&,
                                                DelegationTokenStore::ExpiryDone);
  // Returns the number of milliseconds until the token expires.
  Result<int64_t> extend(Extend how, const DelegationTokens::Token& token,
                         const std::string& client, int64_t period_ms) {
    std::optional<Result<int64_t>> expiry_ms;
    (store.*how)({token.hmac, client, period_ms},
                 [&](Result<int64_t> now) { expiry_ms = std::move(now); });
    loop.run_ready();
    if (!expiry_ms.value()) return expiry_ms->error();
    return **expiry_ms - loop.wall_now().ms;
  }
  bool knows(const DelegationTokens::Token& token) const {
    return tokens.find_by_hmac(token.hmac) != nullptr;
  }

  ManualLoop& loop;
  Numbers random;
  FakeSession zk;
  DelegationTokens tokens;
  DelegationTokenStore store;
  bool started = false;
};

constexpr TokenBroker::Extend kRenew = &DelegationTokenStore::renew,
                              kExpire = &DelegationTokenStore::expire;

class DelegationTokenStoreTest : public ::testing::Test {
 protected:
  std::string path_of(const DelegationTokens::Token& token) const {
    return "/delegation_token/tokens/" + token.details.token_id;
  }

  ManualLoop loop;
  FakeZookeeper server{loop};
};

TEST_F(DelegationTokenStoreTest, ReadsWhatKafkaWrote) {
  server.put("/delegation_token/tokens/_JBCqoB6TCy6amM_DNWgEw",
             R"({"issueTimestamp":1798044207824,"renewers":["User%3Abob"],)"
             R"("tokenRequester":"User%3Aalice","tokenId":"_JBCqoB6TCy6amM_DNWgEw",)"
             R"("owner":"User%3Aalice","expiryTimestamp":1798130607824,)"
             R"("maxTimestamp":1798649007824,"version":3})");
  const TokenBroker broker(server, loop, 1);
  ASSERT_TRUE(broker.started);
  ASSERT_EQ(broker.tokens.all().size(), 1u);
  // This is the HMAC that Kafka returned to its client.
  EXPECT_EQ(
      to_base64(broker.tokens.all()[0]->hmac),
      "eNJ549yGOBeGHy3RXiWQMz5OhvP4DuzpEiWHt/qeJdyc3GGY0PYsEmjvczHtf0sxT0mL1twmnbsLtbK9nlIqYA==");
}

TEST_F(DelegationTokenStoreTest, ATokenReachesTheOtherBrokersAndGoesFromThem) {
  TokenBroker one(server, loop, 1), other(server, loop, 2);
  const auto token = one.create();
  ASSERT_TRUE(token) << token.error().message;
  EXPECT_EQ((*token)->details.owner, kOwner);
  EXPECT_EQ((*token)->details.requester, kRequester);
  EXPECT_EQ((*token)->details.expiry_timestamp_ms, loop.wall_now().ms + kHour);
  EXPECT_EQ((*token)->details.max_timestamp_ms, loop.wall_now().ms + 7 * kHour);
  EXPECT_TRUE(server.has(path_of(**token)));
  EXPECT_EQ(server.data("/delegation_token/token_changes/token_change_0000000000"),
            (*token)->details.token_id);
  EXPECT_TRUE(other.knows(**token));
  EXPECT_TRUE(other.extend(kExpire, **token, kRenewer, -1));
  EXPECT_FALSE(server.has(path_of(**token)));
  EXPECT_FALSE(one.knows(**token));
  EXPECT_FALSE(other.knows(**token));
  EXPECT_EQ(one.extend(kExpire, **token, kRenewer, -1).code(),
            ErrorCode::DELEGATION_TOKEN_NOT_FOUND);
}

TEST_F(DelegationTokenStoreTest, ATokenLivesNoLongerThanItMay) {
  TokenBroker broker(server, loop, 1);
  EXPECT_EQ((*broker.create(30 * kMinute))->details.expiry_timestamp_ms,
            loop.wall_now().ms + 30 * kMinute);
  EXPECT_EQ((*broker.create(INT64_MAX))->details.max_timestamp_ms, loop.wall_now().ms + 7 * kHour);
  const auto token = *broker.create();
  EXPECT_EQ(broker.extend(kRenew, *token, kOwner, 2 * kHour).value(), 2 * kHour);
  EXPECT_EQ(broker.extend(kRenew, *token, kRenewer, -1).value(), kHour) << "the default";
  EXPECT_EQ(broker.extend(kRenew, *token, kRenewer, INT64_MAX).value(), 7 * kHour);
  EXPECT_EQ(broker.extend(kExpire, *token, kRenewer, 10 * kMinute).value(), 10 * kMinute);
  loop.advance(Duration::seconds(11 * 60));
  EXPECT_EQ(broker.extend(kRenew, *token, kOwner, -1).code(), ErrorCode::DELEGATION_TOKEN_EXPIRED);
  EXPECT_EQ(broker.extend(kExpire, *token, kOwner, 10).code(), ErrorCode::DELEGATION_TOKEN_EXPIRED);
  EXPECT_TRUE(broker.extend(kExpire, *token, kOwner, -1));
}

TEST_F(DelegationTokenStoreTest, OnlyItsOwnerAndRenewersMayChangeIt) {
  TokenBroker broker(server, loop, 1);
  const auto token = *broker.create();
  EXPECT_EQ(broker.extend(kRenew, *token, kRequester, -1).code(),
            ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH)
      << "she requested it for alice";
  EXPECT_EQ(broker.extend(kExpire, *token, "User:dave", -1).code(),
            ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH);
  EXPECT_TRUE(broker.knows(*token));
}

TEST(DelegationTokenFormat, Kafka2CanReadTheTokensOfItsProtocolVersion) {
  ManualLoop loop;
  FakeZookeeper server(loop);
  FakeSession session(server, loop);
  Numbers random(1);
  DelegationTokens tokens;
  DelegationTokenStore store({"secret", kHour, kHour, Duration::seconds(60), 100, false},
                             {session, loop, random, tokens});
  loop.run_ready();
  store.start([](const Status&) {});
  loop.run_ready();
  std::vector<ErrorCode> outcomes;
  for (const std::string& requester : {kRequester, kOwner})
    store.create({kOwner, requester, {}, 0}, [&](const Result<DelegationTokens::TokenPtr>& token) {
      outcomes.push_back(token.code());
    });
  loop.run_ready();
  EXPECT_EQ(outcomes, (std::vector{ErrorCode::UNSUPPORTED_VERSION, ErrorCode::NONE}));
  const std::string stored =
      server.data("/delegation_token/tokens/" + tokens.all().at(0)->details.token_id).value_or("");
  EXPECT_TRUE(stored.ends_with(R"("version":1})")) << stored;
}

TEST_F(DelegationTokenStoreTest, ThereIsALimit) {
  TokenBroker broker(server, loop, 1, 2);
  const auto token = *broker.create();
  EXPECT_TRUE(broker.create());
  EXPECT_EQ(broker.create().code(), ErrorCode::POLICY_VIOLATION);
  EXPECT_TRUE(broker.extend(kExpire, *token, kOwner, -1));
  EXPECT_TRUE(broker.create());
}

TEST_F(DelegationTokenStoreTest, TheOthersLearnOfWritesWhoseAnswersWereLost) {
  TokenBroker one(server, loop, 1), other(server, loop, 2);
  for (const bool performed : {true, false}) {
    one.zk.lose_writes(1, performed);
    const auto token = one.create();
    ASSERT_TRUE(token) << token.error().message;
    EXPECT_TRUE(other.knows(**token));
    one.zk.lose_writes(1, performed);
    EXPECT_EQ(one.extend(kRenew, **token, kOwner, 2 * kHour).value(), 2 * kHour);
    EXPECT_EQ(other.tokens.find_by_hmac((*token)->hmac)->details.expiry_timestamp_ms,
              loop.wall_now().ms + 2 * kHour);
    one.zk.lose_writes(1, performed);
    EXPECT_TRUE(one.extend(kExpire, **token, kOwner, -1));
    EXPECT_FALSE(other.knows(**token));
  }
}

TEST_F(DelegationTokenStoreTest, AChangeWhoseNotificationCannotBeWrittenFails) {
  LogCapture log;
  TokenBroker broker(server, loop, 1);
  const DelegationTokens::TokenPtr token = broker.create().value();
  const std::string changes(znodes::kDelegationTokenChanges);
  server.erase(changes);
  // An ephemeral znode cannot have children.
  broker.zk.create(changes, std::nullopt, CreateMode::ephemeral,
                   [](ZkOutcome, const std::string&) {});
  EXPECT_FALSE(broker.create());
  EXPECT_FALSE(broker.extend(kRenew, *token, kOwner, 2 * kHour));
  EXPECT_FALSE(broker.extend(kExpire, *token, kOwner, -1));
  EXPECT_TRUE(server.has(path_of(*token)));
}

TEST_F(DelegationTokenStoreTest, TheControllerRemovesWhatHasExpired) {
  TokenBroker one(server, loop, 1), controller(server, loop, 2);
  const auto token = *one.create(), renewed = *one.create(10 * kHour);
  const auto check = [&](TokenBroker& broker, bool is_controller) {
    broker.store.check_expiry(is_controller);
    loop.run_ready();
  };
  check(controller, true);
  loop.advance(Duration::seconds(61 * 60));
  check(one, false);
  EXPECT_TRUE(server.has(path_of(*token)));
  // The controller checks for expiry before it has been notified of the renewal.
  controller.zk.hold();
  znodes::DelegationToken later = renewed->details;
  later.expiry_timestamp_ms += kHour;
  server.put(path_of(*renewed), encode(later));
  controller.store.check_expiry(true);
  controller.zk.release();
  loop.run_ready();
  EXPECT_FALSE(server.has(path_of(*token)));
  EXPECT_FALSE(one.knows(*token));
  EXPECT_TRUE(server.has(path_of(*renewed)));
  EXPECT_TRUE(controller.knows(*renewed));
}

TEST_F(DelegationTokenStoreTest, AfterAnExpiredSessionAllIsReadAgain) {
  TokenBroker one(server, loop, 1), other(server, loop, 2);
  const auto old = *one.create();
  other.zk.disconnect();
  ASSERT_TRUE(one.extend(kExpire, *old, kOwner, -1));
  const auto young = *one.create();
  for (const std::string& child : server.children("/delegation_token/token_changes"))
    server.erase("/delegation_token/token_changes/" + child);
  server.expire(other.zk.session_id());
  other.zk.reconnect();
  loop.run_ready();
  loop.advance(Duration::seconds(1));
  EXPECT_FALSE(other.knows(*old));
  EXPECT_TRUE(other.knows(*young));
}

TEST_F(DelegationTokenStoreTest, TheStartOutlivesAnExpiredSession) {
  server.put("/delegation_token/tokens/a", "not JSON");
  LogCapture log;
  FakeSession zk(server, loop);
  Numbers random(1);
  loop.run_ready();
  DelegationTokens tokens;
  DelegationTokenStore store({"master-secret", kHour, kHour, Duration::seconds(1)},
                             {zk, loop, random, tokens});
  std::optional<Status> started;
  zk.hold();
  store.start([&](Status status) { started = std::move(status); });
  loop.run_ready();
  server.expire(zk.session_id());
  zk.release();
  loop.run_ready();
  loop.advance(Duration::seconds(1));
  ASSERT_TRUE(started.has_value());
  EXPECT_TRUE(started->ok()) << started->error().message;
  EXPECT_TRUE(log.contains("Nobody can log in with delegation token a"))
      << "one that cannot be read stops nobody";
}

TEST(DelegationTokenSettings, TheFormerNameOfTheSecretCounts) {
  ConfigSources sources;
  sources.fixed["zookeeper.connect"] = "localhost:2181";
  EXPECT_EQ(delegation_token_settings(make_broker_config(sources).value()).secret, "");
  sources.fixed["delegation.token.master.key"] = "old";
  EXPECT_EQ(delegation_token_settings(make_broker_config(sources).value()).secret, "old");
  sources.fixed["delegation.token.secret.key"] = "new";
  EXPECT_EQ(delegation_token_settings(make_broker_config(sources).value()).secret, "new");
}

TEST(DelegationTokens, EachMechanismHasItsCredential) {
  DelegationTokens tokens;
  znodes::DelegationToken details;
  details.token_id = "id";
  tokens.set(
      std::make_shared<const DelegationTokens::Token>(DelegationTokens::Token{details, {1, 2, 3}}));
  for (const char* mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512"}) {
    const auto login = tokens.login(mechanism, "id");
    ASSERT_TRUE(login);
    const Digest digest = *scram_digest(mechanism);
    EXPECT_EQ(
        login->credential,
        make_scram_credential(digest, login->credential.salt,
                              derive_key(digest, "AQID", login->credential.salt, 4096), 4096));
    EXPECT_EQ(tokens.login(mechanism, "id")->credential, login->credential) << "it is made once";
  }
  EXPECT_FALSE(tokens.login("SCRAM-SHA-256", "other"));
}

}  // namespace
}  // namespace quokka
