// The public keys of an identity provider, as it publishes them (JSON Web Key Set, RFC 7517), and
// the check of what it signed (RFC 7518): RS256, PS256 and ES256, and those with 384 and 512. PURE.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/result.h"
#include "protocol/security/base64_url.h"

namespace boost::json {
class object;
}  // namespace boost::json

namespace quokka {

// Immutable. Any thread.
class WebKeys {
 public:
  // Keys of other kinds and purposes are left out. INVALID_CONFIG if the text is no key set or none
  // is left.
  static Result<std::shared_ptr<const WebKeys>> parse(std::string_view json);
  ~WebKeys();
  WebKeys(const WebKeys&) = delete;
  WebKeys& operator=(const WebKeys&) = delete;

  enum class Verdict { valid, invalid, unknown_key, unknown_algorithm };
  // `id`: the one that the signer names; "" if it names none, and then every key is tried.
  Verdict check(std::string_view algorithm, std::string_view id, std::string_view text,
                Bytes signature) const;

 private:
  WebKeys() = default;
  struct Key;
  std::vector<std::unique_ptr<const Key>> keys_;
};

// "" if the object has no text of that name.
std::string text_in(const boost::json::object& from, std::string_view name);

}  // namespace quokka
