// The delegation tokens of the cluster (KIP-48), as this broker knows them: DelegationTokenStore
// follows them in ZooKeeper. A client that knows the HMAC of a token logs in as its owner, with the
// token's id as user and the HMAC in base64 as password. Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coord/znodes/acl.h"
#include "protocol/base/bytes.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"
#include "protocol/security/scram.h"

namespace quokka {

class DelegationTokens {
 public:
  struct Token {
    znodes::DelegationToken details;
    std::vector<uint8_t> hmac;

    bool has_expired(WallTime now) const {
      return details.expiry_timestamp_ms < now.ms || details.max_timestamp_ms < now.ms;
    }
  };
  using TokenPtr = std::shared_ptr<const Token>;
  struct Login {
    TokenPtr token;
    ScramCredential credential;
  };

  // Replaces the token that has the id.
  void set(TokenPtr token) EXCLUDES(mutex_);
  void remove(std::string_view id) EXCLUDES(mutex_);
  // Removes all others.
  void keep_only(std::vector<std::string> ids) EXCLUDES(mutex_);

  size_t size() const EXCLUDES(mutex_);
  std::vector<TokenPtr> all() const EXCLUDES(mutex_);
  // nullptr if there is none.
  TokenPtr find_by_hmac(Bytes hmac) const EXCLUDES(mutex_);
  // What a client that logs in with the token must prove to know; nullopt if there is no such
  // token. The first login with a token takes milliseconds. `mechanism` is one of SCRAM's.
  std::optional<Login> login(std::string_view mechanism, std::string_view id) const
      EXCLUDES(mutex_);

 private:
  struct Known {
    TokenPtr token;
    std::map<std::string, ScramCredential, std::less<>>
        credentials;  // by mechanism, once somebody has logged in
  };

  mutable Mutex mutex_;
  mutable std::map<std::string, Known, std::less<>> tokens_ GUARDED_BY(mutex_);
};

}  // namespace quokka
