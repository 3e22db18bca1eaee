// Creates, renews and removes delegation tokens in ZooKeeper (/delegation_token/tokens), and
// watches the changes of other brokers, so that all brokers of a mixed cluster have the same
// tokens. Every change writes a notification that all brokers watch. Any broker serves requests for
// any token, and the controller removes expired tokens.
//
// The node owns it, and uses it on the session's loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/security/delegation_tokens.h"
#include "coord/audit/change_audit.h"
#include "coord/configs/change_notifications.h"
#include "coord/session/compare_and_set.h"
#include "protocol/base/scope.h"

namespace quokka {

class DelegationTokenStore final : public ZookeeperListener {
 public:
  struct Settings {
    // delegation.token.secret.key, the key of all HMACs. If it is empty, tokens are disabled.
    std::string secret;
    int64_t lifetime_ms_max = 0;
    int64_t renewal_ms = 0;  // how long a token is valid without a renewal
    Duration expiry_check_interval;
    // A Kafka broker cannot start if the list of token names exceeds 4 MiB.
    size_t tokens_max = 100'000;
    // Below protocol version 3.3, tokens are stored without a requester of their own.
    bool stores_requester = true;
  };
  struct Ports {
    ZookeeperSession& session;
    Loop& loop;
    Random& random;
    DelegationTokens& tokens;
  };
  using TokenPtr = DelegationTokens::TokenPtr;

  DelegationTokenStore(Settings settings, const Ports& ports);
  ~DelegationTokenStore();
  DelegationTokenStore(const DelegationTokenStore&) = delete;
  DelegationTokenStore& operator=(const DelegationTokenStore&) = delete;

  // --- These may be called on any thread.
  bool enabled() const { return !settings_.secret.empty(); }
  const DelegationTokens& tokens() const { return tokens_; }

  // --- Call these on the session's loop. All except start() require enabled().

  // Reads all tokens and watches for changes. Does nothing if tokens are disabled.
  void start(Function<void(Status)> done);

  struct Wish {
    std::string owner, requester;
    std::vector<std::string> renewers;
    int64_t lifetime_ms = 0;  // 0 or less stands for delegation.token.max.lifetime.ms
    Requester audited_as{};
  };
  void create(Wish wish, Function<void(Result<TokenPtr>)> done);

  // renew() and expire() report the token's new expiry time. Only its owner and renewers may use
  // them, and other clients get DELEGATION_TOKEN_OWNER_MISMATCH.
  struct Extension {
    std::vector<uint8_t> hmac;
    std::string client;
    // Counted from now. If it is negative, renew() uses the default period, and expire() removes
    // the token.
    int64_t period_ms = 0;
    Requester audited_as{};
  };
  using ExpiryDone = Function<void(Result<int64_t> expiry_timestamp_ms)>;
  void renew(const Extension& extension, ExpiryDone done);
  void expire(const Extension& extension, ExpiryDone done);

  // Called every second. On the controller, it removes expired tokens every expiry_check_interval.
  void check_expiry(bool is_controller);

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent, const std::string&) override {}

 private:
  std::string encoded(const znodes::DelegationToken& details) const;
  struct Change;
  // Takes the token as it is stored in ZooKeeper, and returns its new expiry time, or nullopt to
  // remove it.
  using Decision = Function<Result<std::optional<int64_t>>(const DelegationTokens::Token& now)>;

  void load();
  void on_loaded(const Status& status);
  void on_changes(const std::vector<ChangeNotifications::Change>& changes, Task done);
  // `done` is not called if the session expires. The next session reloads all tokens.
  void read(const std::string& id, Task done);
  Result<TokenPtr> take(const std::string& id, const ZnodeData& data);
  void forget(const std::string& id);
  void forget_all_except(const std::vector<std::string>& ids);
  TokenPtr with_hmac(znodes::DelegationToken details) const;
  // `requester` is nullopt if the controller removes an expired token.
  void change(std::string id, std::optional<Requester> requester, Decision decide, ExpiryDone done);
  Result<ZnodeWrite> attempt(Change& wanted, const StoredZnode& stored);

  const Settings settings_;
  ZookeeperSession& session_;
  Loop& loop_;
  Random& random_;
  DelegationTokens& tokens_;
  ChangeNotifications changes_;
  bool started_ = false;
  Function<void(Status)> on_started_;          // set until the first load completes
  std::optional<MonoTime> expiry_checked_at_;  // set while this broker is the controller
  Scope session_scope_;                        // restarts when the session expires
};

// Reads the delegation.token.* configs.
DelegationTokenStore::Settings delegation_token_settings(const BrokerConfig& config);

}  // namespace quokka
