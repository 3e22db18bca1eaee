// This broker's cache of the cluster's delegation tokens (KIP-48), which DelegationTokenStore keeps
// up to date from ZooKeeper. A client that knows the HMAC of a token authenticates as its owner,
// with the token id as the user name and the HMAC in base64 as the password. Thread-safe.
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

  // Adds the token, or replaces the one with the same id.
  void set(TokenPtr token) EXCLUDES(mutex_);
  void remove(std::string_view id) EXCLUDES(mutex_);
  // Removes all tokens whose id is not in `ids`.
  void keep_only(std::vector<std::string> ids) EXCLUDES(mutex_);

  size_t size() const EXCLUDES(mutex_);
  std::vector<TokenPtr> all() const EXCLUDES(mutex_);
  // These two return nullptr if there is no such token.
  TokenPtr find(std::string_view id) const EXCLUDES(mutex_);
  TokenPtr find_by_hmac(Bytes hmac) const EXCLUDES(mutex_);
  // Returns the token and the SCRAM credential against which its client is verified, or nullopt if
  // there is no such token. The first call for a token and mechanism derives the credential, which
  // takes milliseconds. `mechanism` must be a SCRAM mechanism.
  std::optional<Login> login(std::string_view mechanism, std::string_view id) const
      EXCLUDES(mutex_);

 private:
  struct Known {
    TokenPtr token;
    // By mechanism. Each is derived on first use.
    std::map<std::string, ScramCredential, std::less<>> credentials;
  };

  mutable Mutex mutex_;
  mutable std::map<std::string, Known, std::less<>> tokens_ GUARDED_BY(mutex_);
};

}  // namespace quokka
