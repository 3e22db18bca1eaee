// The SCRAM credentials of users, as /config/users/<name> in ZooKeeper has them: kafka-configs.sh
// and AlterUserScramCredentials write them, and every broker follows them. With them are the
// delegation tokens, which log in by SCRAM too. Any thread. The node owns it.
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
  // All settings of an entity in ZooKeeper, whenever they change. What is no credential of a user
  // is ignored.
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
