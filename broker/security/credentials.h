// The SCRAM credentials of users, as stored in /config/users/<name> in ZooKeeper. kafka-configs.sh
// and AlterUserScramCredentials write them, and every broker watches them. This class also holds
// the delegation tokens, which authenticate with SCRAM too. The node owns it. Thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/security/delegation_tokens.h"
#include "coord/znodes/config.h"
#include "protocol/base/mutex.h"
#include "protocol/security/scram.h"

namespace quokka {

class Credentials {
 public:
  // Takes all configs of an entity in ZooKeeper, whenever they change. Everything except the SCRAM
  // credentials of users is ignored.
  void set(const znodes::ConfigEntity& entity, const znodes::ConfigMap& settings) EXCLUDES(mutex_);

  std::optional<ScramCredential> find(std::string_view mechanism, std::string_view user) const
      EXCLUDES(mutex_);

  DelegationTokens& tokens() { return tokens_; }
  const DelegationTokens& tokens() const { return tokens_; }

 private:
  using OfUser = std::map<std::string, ScramCredential, std::less<>>;  // by mechanism

  mutable Mutex mutex_;
  std::map<std::string, OfUser, std::less<>> users_ GUARDED_BY(mutex_);
  DelegationTokens tokens_;
};

}  // namespace quokka
