#include "broker/security/web_keys.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <boost/json/value.hpp>

#include "protocol/base/json_object.h"
#include "protocol/base/owned.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr int kRsaBitsMin = 2048;  // RFC 7518, section 3.3
constexpr size_t kKeysMax = 1000;

struct Algorithm {
  std::string_view name;
  enum class Kind { rsa, rsa_pss, ec } kind;
  const char* digest;
  std::string_view curve = {};
  size_t half_bytes = 0;  // the size of each of the two numbers in an ECDSA signature
};
constexpr Algorithm kAlgorithms[] = {
    {"RS256", Algorithm::Kind::rsa, "SHA256"},
    {"RS384", Algorithm::Kind::rsa, "SHA384"},
    {"RS512", Algorithm::Kind::rsa, "SHA512"},
    {"PS256", Algorithm::Kind::rsa_pss, "SHA256"},
    {"PS384", Algorithm::Kind::rsa_pss, "SHA384"},
    {"PS512", Algorithm::Kind::rsa_pss, "SHA512"},
    {"ES256", Algorithm::Kind::ec, "SHA256", "P-256", 32},
    {"ES384", Algorithm::Kind::ec, "SHA384", "P-384", 48},
    {"ES512", Algorithm::Kind::ec, "SHA512", "P-521", 66},
};

using KeyPtr = Owned<EVP_PKEY, EVP_PKEY_free>;
using Number = Owned<BIGNUM, BN_free>;
using Builder = Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;

Number number_in(const boost::json::object& object, std::string_view name) {
  const auto bytes = from_base64_url(text_in(object, name));
  if (!bytes || bytes->empty()) return nullptr;
  return Number(BN_bin2bn(bytes->data(), static_cast<int>(bytes->size()), nullptr));
}

KeyPtr make_key(const char* type, OSSL_PARAM_BLD* parts) {
  const Owned<OSSL_PARAM, OSSL_PARAM_free> params(OSSL_PARAM_BLD_to_param(parts));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* made = nullptr;
  if (!params || !context || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &made, EVP_PKEY_PUBLIC_KEY, params.get()) != 1)
    return nullptr;
  return KeyPtr(made);
}

KeyPtr rsa_key(const boost::json::object& from) {
  const Number modulus = number_in(from, "n"), exponent = number_in(from, "e");
  const Builder parts(OSSL_PARAM_BLD_new());
  if (!modulus || !exponent || BN_num_bits(modulus.get()) < kRsaBitsMin) return nullptr;
  OSSL_PARAM_BLD_push_BN(parts.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(parts.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return make_key("RSA", parts.get());
}

KeyPtr curve_key(const boost::json::object& from) {
  const std::string curve = text_in(from, "crv");
  const auto algorithm = std::find_if(std::begin(kAlgorithms), std::end(kAlgorithms),
                                      [&](const Algorithm& each) { return each.curve == curve; });
  const auto x = from_base64_url(text_in(from, "x")), y = from_base64_url(text_in(from, "y"));
  if (curve.empty() || algorithm == std::end(kAlgorithms) || !x || !y ||
      x->size() != algorithm->half_bytes || y->size() != algorithm->half_bytes)
    return nullptr;
  std::vector<uint8_t> point{4};  // 4 marks an uncompressed point: both coordinates follow
  point.insert(point.end(), x->begin(), x->end());
  point.insert(point.end(), y->begin(), y->end());
  const Builder parts(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(parts.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
  OSSL_PARAM_BLD_push_octet_string(parts.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                   point.size());
  return make_key("EC", parts.get());
}

// Converts the two numbers of an ECDSA signature to DER, which OpenSSL reads. The result is empty
// if the signature has the wrong size.
std::vector<uint8_t> der_of(Bytes signature, size_t half_bytes) {
  if (signature.size() != 2 * half_bytes) return {};
  const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(ECDSA_SIG_new());
  const int half = static_cast<int>(half_bytes);
  ECDSA_SIG_set0(pair.get(), BN_bin2bn(signature.data(), half, nullptr),
                 BN_bin2bn(signature.data() + half, half, nullptr));
  std::vector<uint8_t> der(static_cast<size_t>(i2d_ECDSA_SIG(pair.get(), nullptr)));
  uint8_t* end = der.data();
  i2d_ECDSA_SIG(pair.get(), &end);
  return der;
}

bool is_signed_by(EVP_PKEY* key, const Algorithm& algorithm, std::string_view text,
                  Bytes signature) {
  const std::vector<uint8_t> der = algorithm.kind == Algorithm::Kind::ec
                                       ? der_of(signature, algorithm.half_bytes)
                                       : std::vector<uint8_t>();
  if (algorithm.kind == Algorithm::Kind::ec) signature = der;
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;
  if (EVP_DigestVerifyInit_ex(context.get(), &options, algorithm.digest, nullptr, nullptr, key,
                              nullptr) != 1)
    return false;
  if (algorithm.kind == Algorithm::Kind::rsa_pss &&
      (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) != 1 ||
       EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) != 1))
    return false;
  const Bytes message = bytes_of(text);
  return EVP_DigestVerify(context.get(), signature.data(), signature.size(), message.data(),
                          message.size()) == 1;
}

}  // namespace

struct WebKeys::Key {
  std::string id, algorithm, curve;  // each is empty if the key does not specify it
  bool is_rsa = false;
  KeyPtr key;

  bool fits(const Algorithm& wanted) const {
    if (!algorithm.empty() && algorithm != wanted.name) return false;
    return is_rsa ? wanted.kind != Algorithm::Kind::ec
                  : wanted.kind == Algorithm::Kind::ec && wanted.curve == curve;
  }
};

WebKeys::~WebKeys() = default;

Result<std::shared_ptr<const WebKeys>> WebKeys::parse(std::string_view json) {
  const std::optional<boost::json::object> set = parse_json_object(json);
  const boost::json::value* list = set ? set->if_contains("keys") : nullptr;
  if (list == nullptr || list->if_array() == nullptr)
    return invalid_config("this is no key set: it needs the form {\"keys\": [...]}");
  const std::shared_ptr<WebKeys> keys(new WebKeys);
  for (const boost::json::value& each : *list->if_array()) {
    const boost::json::object* object = each.if_object();
    if (object == nullptr || keys->keys_.size() == kKeysMax) continue;
    if (const std::string purpose = text_in(*object, "use"); !purpose.empty() && purpose != "sig")
      continue;
    const std::string type = text_in(*object, "kty");
    auto key = std::make_unique<Key>();
    key->id = text_in(*object, "kid");
    key->algorithm = text_in(*object, "alg");
    key->curve = text_in(*object, "crv");
    key->is_rsa = type == "RSA";
    if (key->is_rsa) key->key = rsa_key(*object);
    if (type == "EC") key->key = curve_key(*object);
    if (key->key) keys->keys_.push_back(std::move(key));
  }
  if (keys->keys_.empty())
    return invalid_config(
        "the key set has no usable key: RSA of 2,048 bits or more, or EC with P-256, P-384 or "
        "P-521");
  return std::shared_ptr<const WebKeys>(keys);
}

WebKeys::Verdict WebKeys::check(std::string_view algorithm, std::string_view id,
                                std::string_view text, Bytes signature) const {
  const auto wanted = std::find_if(std::begin(kAlgorithms), std::end(kAlgorithms),
                                   [&](const Algorithm& each) { return each.name == algorithm; });
  if (wanted == std::end(kAlgorithms)) return Verdict::unknown_algorithm;
  bool is_known = false;
  for (const auto& key : keys_) {
    if ((!id.empty() && key->id != id) || !key->fits(*wanted)) continue;
    is_known = true;
    if (is_signed_by(key->key.get(), *wanted, text, signature)) return Verdict::valid;
  }
  return is_known ? Verdict::invalid : Verdict::unknown_key;
}

}  // namespace quokka
