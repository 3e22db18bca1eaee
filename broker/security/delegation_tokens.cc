#include "broker/security/delegation_tokens.h"

#include <algorithm>
#include <utility>

#include "protocol/security/crypto.h"

namespace quokka {

void DelegationTokens::set(TokenPtr token) {
  MutexLock lock(mutex_);
  // The HMAC depends only on the id, so the derived credentials stay valid.
  tokens_[token->details.token_id].token.swap(token);
}

void DelegationTokens::remove(std::string_view id) {
  MutexLock lock(mutex_);
  if (const auto known = tokens_.find(id); known != tokens_.end()) tokens_.erase(known);
}

void DelegationTokens::keep_only(std::vector<std::string> ids) {
  std::sort(ids.begin(), ids.end());
  MutexLock lock(mutex_);
  std::erase_if(tokens_, [&](const auto& known) {
    return !std::binary_search(ids.begin(), ids.end(), known.first);
  });
}

size_t DelegationTokens::size() const {
  MutexLock lock(mutex_);
  return tokens_.size();
}

std::vector<DelegationTokens::TokenPtr> DelegationTokens::all() const {
  std::vector<TokenPtr> tokens;
  MutexLock lock(mutex_);
  tokens.reserve(tokens_.size());
  for (const auto& [id, known] : tokens_) tokens.push_back(known.token);
  return tokens;
}

DelegationTokens::TokenPtr DelegationTokens::find(std::string_view id) const {
  MutexLock lock(mutex_);
  const auto known = tokens_.find(id);
  return known == tokens_.end() ? nullptr : known->second.token;
}

DelegationTokens::TokenPtr DelegationTokens::find_by_hmac(Bytes hmac) const {
  for (TokenPtr& token : all())
    if (token->hmac.size() == hmac.size() && are_equal_secrets(token->hmac, hmac))
      return std::move(token);
  return nullptr;
}

std::optional<DelegationTokens::Login> DelegationTokens::login(std::string_view mechanism,
                                                               std::string_view id) const {
  TokenPtr token;
  {
    MutexLock lock(mutex_);
    const auto known = tokens_.find(id);
    if (known == tokens_.end()) return std::nullopt;
    token = known->second.token;
    const auto made = known->second.credentials.find(mechanism);
    if (made != known->second.credentials.end()) return Login{std::move(token), made->second};
  }
  const Digest digest = *scram_digest(mechanism);
  const std::vector<uint8_t> salt = random_bytes(24);
  ScramCredential credential = make_scram_credential(
      digest, salt, derive_key(digest, to_base64(token->hmac), salt, kScramIterationsMin),
      kScramIterationsMin);
  MutexLock lock(mutex_);
  if (const auto known = tokens_.find(id); known != tokens_.end())
    known->second.credentials.emplace(mechanism, credential);
  return Login{std::move(token), std::move(credential)};
}

}  // namespace quokka
