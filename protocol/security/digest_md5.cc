#include "protocol/security/digest_md5.h"

#include <openssl/evp.h>

#include <array>
#include <map>
#include <optional>
#include <utility>

#include "protocol/base/hex_text.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

Error digest_failure(std::string what) {
  return {ErrorCode::SASL_AUTHENTICATION_FAILED, std::move(what)};
}

using Md5 = std::array<uint8_t, 16>;

// Returns nullopt if OpenSSL runs in FIPS mode, where MD5 is not available.
std::optional<Md5> md5_of(std::string_view text) {
  Md5 result;
  if (EVP_Digest(text.data(), text.size(), result.data(), nullptr, EVP_md5(), nullptr) != 1)
    return std::nullopt;
  return result;
}

// Names and passwords are hashed as ISO-8859-1 if they can be written in it.
std::string as_hashed(const std::string& utf8) {
  std::string text;
  for (size_t i = 0; i < utf8.size(); ++i) {
    const auto byte = static_cast<uint8_t>(utf8[i]);
    if (byte < 0x80) {
      text += utf8[i];
    } else if ((byte == 0xC2 || byte == 0xC3) && i + 1 < utf8.size()) {
      text += static_cast<char>((byte & 3) << 6 | (utf8[++i] & 0x3F));
    } else {
      return utf8;
    }
  }
  return text;
}

std::string quoted_text(const std::string& text) {
  std::string result = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') result += '\\';
    result += c;
  }
  return result + '"';
}

//   directives := name "=" ( word | quoted ) ("," ...)*
//
// If there are several realms, the first one applies.
std::optional<std::map<std::string, std::string, std::less<>>> parse_directives(
    std::string_view text) {
  std::map<std::string, std::string, std::less<>> directives;
  while (!(text = trimmed(text)).empty()) {
    const size_t equals = text.find('=');
    if (equals == std::string_view::npos) return std::nullopt;
    const std::string_view name = trimmed(text.substr(0, equals));
    text.remove_prefix(equals + 1);
    std::string value;
    if (text.starts_with('"')) {
      size_t at = 1;
      for (; at < text.size() && text[at] != '"'; ++at) {
        if (text[at] == '\\' && at + 1 < text.size()) ++at;
        value += text[at];
      }
      if (at == text.size()) return std::nullopt;
      text.remove_prefix(at + 1);
    } else {
      value = trimmed(text.substr(0, text.find(',')));
    }
    directives.emplace(name, std::move(value));
    text.remove_prefix(std::min(text.find(','), text.size()));
    if (!text.empty()) text.remove_prefix(1);
  }
  return directives;
}

}  // namespace

DigestMd5Client::DigestMd5Client(std::string user, std::string password, std::string server)
    : DigestMd5Client(std::move(user), std::move(password), std::move(server),
                      to_base64(random_bytes(24))) {}

DigestMd5Client::DigestMd5Client(std::string user, std::string password, std::string server,
                                 std::string nonce)
    : user_(std::move(user)),
      password_(std::move(password)),
      server_(std::move(server)),
      nonce_(std::move(nonce)) {}

Result<std::string> DigestMd5Client::next(std::string_view challenge) {
  const auto said = parse_directives(challenge);
  const auto value = [&](std::string_view name) {
    const auto found = said->find(name);
    return found == said->end() ? std::string() : found->second;
  };
  if (!said) return digest_failure("the server does not speak DIGEST-MD5");
  if (!expected_.empty()) {
    if (!are_equal_secrets(bytes_of(value("rspauth")), bytes_of(expected_)))
      return digest_failure("the server does not know the password itself");
    is_complete_ = true;
    return std::string();
  }
  const std::string server_nonce = value("nonce"), realm = value("realm"), offered = value("qop");
  if (server_nonce.empty()) return digest_failure("the server's challenge has no nonce");
  bool offers_auth = offered.empty();
  for (const std::string_view each : between_commas(offered)) offers_auth |= each == "auth";
  if (!offers_auth)
    return digest_failure("the server wants DIGEST-MD5 to protect the connection (qop=" + offered +
                          "), which TLS does here");

  const std::optional<Md5> secret =
      md5_of(as_hashed(user_) + ":" + as_hashed(realm) + ":" + as_hashed(password_));
  if (!secret)
    return digest_failure(
        "OpenSSL refuses MD5, as it does in FIPS mode, so that DIGEST-MD5 is not possible");
  const std::string nonces = ":" + server_nonce + ":00000001:" + nonce_ + ":auth:";
  const std::string session = lower_hex(
      *md5_of(std::string(secret->begin(), secret->end()) + ":" + server_nonce + ":" + nonce_));
  const auto proof = [&](const char* method) {
    return lower_hex(*md5_of(session + nonces + lower_hex(*md5_of(method + server_))));
  };
  expected_ = proof(":");
  std::string answer = "charset=utf-8,username=" + quoted_text(user_);
  if (!realm.empty()) answer += ",realm=" + quoted_text(realm);
  return answer + ",nonce=" + quoted_text(server_nonce) +
         ",nc=00000001,cnonce=" + quoted_text(nonce_) + ",digest-uri=" + quoted_text(server_) +
         ",maxbuf=65536,response=" + proof("AUTHENTICATE:") + ",qop=auth";
}

}  // namespace quokka
