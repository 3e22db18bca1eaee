// Makes, renews and removes delegation tokens in ZooKeeper (/delegation_token/tokens), and follows
// those that other brokers make, so that all brokers of a mixed cluster have the same. Every change
// makes a notification that all brokers watch. Any broker serves any token; the controller removes
// those that have expired.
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
#include "coord/configs/change_notifications.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/loop.h"

namespace quokka {

class DelegationTokenStore final : public ZookeeperListener {
 public:
  struct Settings {
    std::string
        secret;  // delegation.token.secret.key, the key of all HMACs; "": the cluster has no tokens
    int64_t lifetime_ms_max = 0;
    int64_t renewal_ms = 0;  // how long a token lives until it is renewed
    Duration expiry_check_interval;
    size_t tokens_max = 100'000;  // a broker of Kafka cannot start when it would have to list more
                                  // than 4 MiB of names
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

  // --- Any thread.
  bool enabled() const { return !settings_.secret.empty(); }
  const DelegationTokens& tokens() const { return tokens_; }

  // --- The session's loop. All but the first only if there are tokens.

  // Reads all tokens, and follows their changes. Does nothing if there are none.
  void start(Function<void(Status)> done);

  struct Wish {
    std::string owner, requester;
    std::vector<std::string> renewers;
    int64_t lifetime_ms = 0;  // 0 or less: delegation.token.max.lifetime.ms
  };
  void create(Wish wish, Function<void(Result<TokenPtr>)> done);

  // Both answer when the token expires now. They are for its owner and renewers:
  // DELEGATION_TOKEN_OWNER_MISMATCH for others.
  struct Extension {
    std::vector<uint8_t> hmac;
    std::string client;
    int64_t period_ms =
        0;  // from now; negative: the default for a renewal, the end of the token for an expiry
  };
  using ExpiryDone = Function<void(Result<int64_t> expiry_timestamp_ms)>;
  void renew(const Extension& extension, ExpiryDone done);
  void expire(const Extension& extension, ExpiryDone done);

  // Called every second. On the controller, it removes expired tokens every expiry_check_interval.
  void check_expiry(bool is_controller);

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent, const std::string&) override {}

 private:
  struct Creation;
  struct Change;
  // Gets the token as ZooKeeper has it, and returns when it shall expire; nullopt removes it.
  using Decision = Function<Result<std::optional<int64_t>>(const DelegationTokens::Token& now)>;

  void load();
  void on_loaded(const Status& status);
  void on_changes(const std::vector<ChangeNotifications::Change>& changes, Task done);
  // `done` does not come if the session expires: the next one loads all tokens again.
  void read(const std::string& id, Task done);
  Result<TokenPtr> take(const std::string& id, const ZnodeData& data);
  TokenPtr with_hmac(znodes::DelegationToken details) const;
  void create(const std::shared_ptr<Creation>& creation);
  void change(std::string id, Decision decide, ExpiryDone done);
  void change(const std::shared_ptr<Change>& change);
  void write(const std::shared_ptr<Change>& change, const TokenPtr& token, int32_t version);
  void remove(const std::shared_ptr<Change>& change, int32_t version);
  template <class F>
  auto guarded(F f);

  const Settings settings_;
  ZookeeperSession& session_;
  Loop& loop_;
  Random& random_;
  DelegationTokens& tokens_;
  ChangeNotifications changes_;
  bool started_ = false;
  Function<void(Status)> on_started_;          // until the first load is done
  std::optional<MonoTime> expiry_checked_at_;  // while this broker is the controller
  std::shared_ptr<uint64_t> round_ = std::make_shared<uint64_t>(0);  // one for each session
};

// From delegation.token.*.
DelegationTokenStore::Settings delegation_token_settings(const BrokerConfig& config);

}  // namespace quokka
