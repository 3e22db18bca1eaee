// Tests which clients may create, describe and change delegation tokens, against an in-memory
// ZooKeeper.
#include <gtest/gtest.h>

#include "broker/handlers/testing/broker_for_test.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/describe_delegation_token.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/renew_delegation_token.h"

namespace quokka::delegation_token_handlers_test {
namespace {

using Owner = DescribeDelegationTokenRequest::DescribeDelegationTokenOwner;
using Renewer = CreateDelegationTokenRequest::CreatableRenewers;

class DelegationTokenHandlersTest : public testing::Test {
 protected:
  void SetUp() override { start({{"delegation.token.secret.key", "master-secret"}}); }
  void start(Properties properties) {
    properties["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer";
    broker_.reset();
    cluster_ = std::make_unique<RunnerCluster>();
    broker_ = std::make_unique<BrokerForTest>(*cluster_, cluster_->start(1), properties);
    broker_->token_store->start([](const Status& status) { EXPECT_TRUE(status); });
    cluster_->loop.run_ready();
  }
  template <class Response, class Request>
  std::unique_ptr<Answered<Response>> ask(void (*handle)(Services&, CallPtr),
                                          const std::string& client, const Request& request,
                                          int16_t version = Request::kVersionMax) {
    CallUnderTest call(cluster_->loop, request, version);
    CallPtr taken = call.take();
    taken->peer().principal = client;
    taken->peer().has_delegation_token = has_token_;
    handle(*broker_->services, std::move(taken));
    cluster_->loop.run_ready();
    return call.answer<Response>();
  }
  std::unique_ptr<Answered<CreateDelegationTokenResponse>> create(
      const std::string& client, std::string_view owner = "",
      const std::vector<Renewer>& renewers = {}) {
    CreateDelegationTokenRequest request;
    request.owner_principal_type = "User";
    request.owner_principal_name = owner;
    request.renewers = renewers;
    return ask<CreateDelegationTokenResponse>(handle_create_delegation_token, client, request);
  }
  ErrorCode renew(const std::string& client, Bytes hmac) {
    RenewDelegationTokenRequest request;
    request.hmac = hmac;
    request.renew_period_ms = -1;
    return ask<RenewDelegationTokenResponse>(handle_renew_delegation_token, client, request)
        ->response.error_code;
  }
  ErrorCode expire(const std::string& client, Bytes hmac) {
    ExpireDelegationTokenRequest request;
    request.hmac = hmac;
    request.expiry_time_period_ms = -1;
    return ask<ExpireDelegationTokenResponse>(handle_expire_delegation_token, client, request)
        ->response.error_code;
  }
  // Returns how many tokens of `owners` the client sees. nullopt stands for all owners.
  size_t seen(const std::string& client,
              const std::optional<std::vector<Owner>>& owners = std::nullopt) {
    DescribeDelegationTokenRequest request;
    request.owners = std::nullopt;
    if (owners) request.owners = *owners;
    const auto answer =
        ask<DescribeDelegationTokenResponse>(handle_describe_delegation_token, client, request);
    EXPECT_EQ(answer->response.error_code, ErrorCode::NONE);
    return answer->response.tokens.size();
  }
  void allow(const std::string& client, Operation operation, ResourceType type,
             std::string_view name) {
    broker_->authorizer->change({{{type, PatternKind::literal, std::string(name)},
                                  {{client, "*", operation, Permission::allow}}}});
  }

  LogCapture log_;
  std::unique_ptr<RunnerCluster> cluster_;
  std::unique_ptr<BrokerForTest> broker_;
  bool has_token_ = false;
};

TEST_F(DelegationTokenHandlersTest, AClientMakesATokenOfItsOwn) {
  const auto made = create("User:alice", "", {{"User", "bob"}});
  ASSERT_EQ(made->response.error_code, ErrorCode::NONE);
  EXPECT_EQ(made->response.principal_name, "alice");
  EXPECT_EQ(made->response.token_requester_principal_name, "alice");
  EXPECT_EQ(made->response.hmac.size(), 64u);
  EXPECT_EQ(renew("User:bob", made->response.hmac), ErrorCode::NONE);
  EXPECT_EQ(renew("User:carol", made->response.hmac), ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH);
  EXPECT_EQ(expire("User:alice", made->response.hmac), ErrorCode::NONE);
  EXPECT_EQ(renew("User:alice", made->response.hmac), ErrorCode::DELEGATION_TOKEN_NOT_FOUND);
  EXPECT_EQ(create("User:alice", "", {{"Group", "bob"}})->response.error_code,
            ErrorCode::INVALID_PRINCIPAL_TYPE);
}

TEST_F(DelegationTokenHandlersTest, OldVersionsDoNotSayWhoRequestedAToken) {
  for (int16_t version = 0; version <= 3; ++version) {
    const auto made = ask<CreateDelegationTokenResponse>(
        handle_create_delegation_token, "User:alice", CreateDelegationTokenRequest(), version);
    EXPECT_EQ(made->response.principal_name, "alice") << version;
    EXPECT_EQ(made->response.token_requester_principal_name, version < 3 ? "" : "alice");
    DescribeDelegationTokenRequest request;
    request.owners = std::nullopt;
    const auto seen = ask<DescribeDelegationTokenResponse>(handle_describe_delegation_token,
                                                           "User:alice", request, version);
    ASSERT_EQ(seen->response.tokens.size(), static_cast<size_t>(version) + 1) << version;
    EXPECT_EQ(seen->response.tokens[0].token_requester_principal_name, version < 3 ? "" : "alice");
  }
}

TEST_F(DelegationTokenHandlersTest, TokensOfOthersNeedCreateTokens) {
  const auto refused = create("User:alice", "zed");
  EXPECT_EQ(refused->response.error_code, ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED);
  EXPECT_EQ(refused->response.principal_name, "zed");
  EXPECT_EQ(refused->response.expiry_timestamp_ms, -1);
  allow("User:alice", Operation::create_tokens, ResourceType::user, "User:zed");
  const auto made = create("User:alice", "zed");
  EXPECT_EQ(made->response.error_code, ErrorCode::NONE);
  EXPECT_EQ(made->response.principal_name, "zed");
  EXPECT_EQ(made->response.token_requester_principal_name, "alice");
}

TEST_F(DelegationTokenHandlersTest, AClientSeesTheTokensThatConcernIt) {
  const auto made = create("User:alice", "", {{"User", "bob"}});
  const std::string id(made->response.token_id);
  for (const char* client : {"User:alice", "User:bob"}) EXPECT_EQ(seen(client), 1u) << client;
  EXPECT_EQ(seen("User:alice", std::vector<Owner>()), 0u);
  EXPECT_EQ(seen("User:alice", std::vector<Owner>{{"User", "carol"}}), 0u);
  EXPECT_EQ(seen("User:alice", std::vector<Owner>{{"User", "carol"}, {"User", "bob"}}), 1u)
      << "renewers count as owners, as in Kafka";
  EXPECT_EQ(seen("User:carol"), 0u);
  allow("User:carol", Operation::describe, ResourceType::delegation_token, id);
  EXPECT_EQ(seen("User:carol"), 1u);
  EXPECT_EQ(seen("User:dave"), 0u);
  allow("User:dave", Operation::describe_tokens, ResourceType::user, "User:alice");
  EXPECT_EQ(seen("User:dave"), 1u);
}

TEST_F(DelegationTokenHandlersTest, WhoIsNotKnownOrHasATokenIsRefused) {
  const auto made = create("User:alice");
  constexpr ErrorCode kRefused = ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
  for (const char* client : {"User:ANONYMOUS", "User:alice"}) {  // alice uses a token
    EXPECT_EQ(create(client)->response.error_code, kRefused) << client;
    EXPECT_EQ(renew(client, made->response.hmac), kRefused) << client;
    EXPECT_EQ(expire(client, made->response.hmac), kRefused) << client;
    const auto described = ask<DescribeDelegationTokenResponse>(
        handle_describe_delegation_token, client, DescribeDelegationTokenRequest());
    EXPECT_EQ(described->response.error_code, kRefused) << client;
    has_token_ = true;
  }
}

TEST_F(DelegationTokenHandlersTest, WithoutASecretThereAreNoTokens) {
  start({});
  constexpr ErrorCode kDisabled = ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED;
  EXPECT_EQ(create("User:alice")->response.error_code, kDisabled);
  EXPECT_EQ(renew("User:alice", {}), kDisabled);
  EXPECT_EQ(expire("User:alice", {}), kDisabled);
  EXPECT_EQ(ask<DescribeDelegationTokenResponse>(handle_describe_delegation_token, "User:alice",
                                                 DescribeDelegationTokenRequest())
                ->response.error_code,
            kDisabled);
  EXPECT_FALSE(cluster_->zookeeper.has("/delegation_token"));
}

}  // namespace
}  // namespace quokka::delegation_token_handlers_test
