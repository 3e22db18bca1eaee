#include "broker/security/credentials.h"

#include "protocol/base/log.h"

namespace quokka {

void Credentials::set(const znodes::ConfigEntity& entity, const znodes::ConfigMap& settings) {
  if (entity.type != znodes::ConfigType::users || entity.client ||
      entity.entity == znodes::kDefaultEntity)
    return;
  const std::optional<std::string> user = znodes::desanitize(entity.entity);
  if (!user) return;
  OfUser credentials;
  for (const auto& [key, value] : settings) {
    if (!scram_digest(key)) continue;
    Result<ScramCredential> credential = parse_scram_credential(value);
    if (credential)
      credentials[key] = *std::move(credential);
    else
      log_error("User {} cannot authenticate with {}: {}", *user, key, credential.error().message);
  }
  MutexLock lock(mutex_);
  if (credentials.empty())
    users_.erase(*user);
  else
    users_[*user] = std::move(credentials);
}

std::optional<ScramCredential> Credentials::find(std::string_view mechanism,
                                                 std::string_view user) const {
  MutexLock lock(mutex_);
  const auto credentials = users_.find(user);
  if (credentials == users_.end()) return std::nullopt;
  const auto found = credentials->second.find(mechanism);
  return found == credentials->second.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace quokka
