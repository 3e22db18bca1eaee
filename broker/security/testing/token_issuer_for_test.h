// An identity provider for tests: publishes one key, and signs tokens with it.
#pragma once

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/security/crypto.h"

namespace quokka::test {

class TokenIssuer {
 public:
  explicit TokenIssuer(std::string key_id) : id_(std::move(key_id)), key_(EVP_RSA_gen(2048)) {}
  ~TokenIssuer() { EVP_PKEY_free(key_); }
  TokenIssuer(const TokenIssuer&) = delete;
  TokenIssuer& operator=(const TokenIssuer&) = delete;

  std::string key_set() const {
    return R"({"keys":[{"kty":"RSA","use":"sig","kid":")" + id_ + R"(","n":")" +
           number(OSSL_PKEY_PARAM_RSA_N) + R"(","e":")" + number(OSSL_PKEY_PARAM_RSA_E) + R"("}]})";
  }
  std::string sign(std::string_view claims) const {
    return sign(R"({"alg":"RS256","kid":")" + id_ + R"("})", claims);
  }
  std::string sign(std::string_view header, std::string_view claims) const {
    const std::string text = url_base64(bytes_of(header)) + "." + url_base64(bytes_of(claims));
    EVP_MD_CTX* context = EVP_MD_CTX_new();
    EVP_DigestSignInit_ex(context, nullptr, "SHA256", nullptr, nullptr, key_, nullptr);
    std::vector<uint8_t> signature(256);
    size_t size = signature.size();
    EVP_DigestSign(context, signature.data(), &size, reinterpret_cast<const uint8_t*>(text.data()),
                   text.size());
    EVP_MD_CTX_free(context);
    return text + "." + url_base64(signature);
  }

 private:
  static std::string url_base64(Bytes bytes) {
    std::string text = to_base64(bytes);
    text.resize(text.find_last_not_of('=') + 1);
    std::replace(text.begin(), text.end(), '+', '-');
    std::replace(text.begin(), text.end(), '/', '_');
    return text;
  }
  std::string number(const char* name) const {
    BIGNUM* value = nullptr;
    EVP_PKEY_get_bn_param(key_, name, &value);
    std::vector<uint8_t> bytes(static_cast<size_t>(BN_num_bytes(value)));
    BN_bn2bin(value, bytes.data());
    BN_free(value);
    return url_base64(bytes);
  }

  const std::string id_;
  EVP_PKEY* const key_;
};

}  // namespace quokka::test
