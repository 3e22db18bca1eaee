// Parses the JWKS of an identity provider (JSON Web Key Set, RFC 7517), and verifies signatures
// with it (RFC 7518). It supports RS256, PS256 and ES256, and their 384 and 512 variants.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/result.h"
#include "protocol/security/base64_url.h"

namespace quokka {

// This class is immutable, so any thread may use it.
class WebKeys {
 public:
  // Keys of other types or uses are skipped. Fails with INVALID_CONFIG if the text is not a JWKS or
  // has no usable key.
  static Result<std::shared_ptr<const WebKeys>> parse(std::string_view json);
  ~WebKeys();
  WebKeys(const WebKeys&) = delete;
  WebKeys& operator=(const WebKeys&) = delete;

  enum class Verdict { valid, invalid, unknown_key, unknown_algorithm };
  // `id` is the key id (kid) that the signer names. If it is empty, every key is tried.
  Verdict check(std::string_view algorithm, std::string_view id, std::string_view text,
                Bytes signature) const;

 private:
  WebKeys() = default;
  struct Key;
  std::vector<std::unique_ptr<const Key>> keys_;
};

}  // namespace quokka
