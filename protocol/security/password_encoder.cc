#include "protocol/security/password_encoder.h"

#include <openssl/evp.h>

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/owned.h"
#include "protocol/base/text_encoding.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/crypto.h"

namespace quokka {

namespace {

constexpr size_t kSaltBytes = 256;
constexpr int kTagBytes = 16;

struct Named {
  std::string_view java, openssl;
};
constexpr Named kDigests[] = {{"PBKDF2WithHmacSHA1", "SHA1"},
                              {"PBKDF2WithHmacSHA224", "SHA224"},
                              {"PBKDF2WithHmacSHA256", "SHA256"},
                              {"PBKDF2WithHmacSHA384", "SHA384"},
                              {"PBKDF2WithHmacSHA512", "SHA512"}};
constexpr Named kModes[] = {{"AES/CBC/PKCS5Padding", "CBC"}, {"AES/CFB/NoPadding", "CFB"},
                            {"AES/CFB8/NoPadding", "CFB8"},  {"AES/CTR/NoPadding", "CTR"},
                            {"AES/GCM/NoPadding", "GCM"},    {"AES/OFB/NoPadding", "OFB"}};

using Buffer = std::vector<uint8_t>;

template <size_t n>
std::optional<std::string_view> find(const Named (&names)[n], std::string_view java) {
  const auto found = std::find_if(std::begin(names), std::end(names),
                                  [&](const Named& each) { return each.java == java; });
  return found == std::end(names) ? std::nullopt : std::optional(found->openssl);
}

template <size_t n>
std::string listed(const Named (&names)[n]) {
  std::vector<std::string_view> all;
  for (const Named& each : names) all.push_back(each.java);
  return joined(all, ", ");
}

// Encrypts or decrypts one password with one key. The algorithm names must have been validated.
class Cipher {
 public:
  Cipher(const PasswordEncoding& how, const Buffer& salt)
      : is_gcm_(how.cipher.starts_with("AES/GCM/")), key_(static_cast<size_t>(how.key_bits) / 8) {
    const std::string name =
        "AES-" + std::to_string(how.key_bits) + "-" + std::string(*find(kModes, how.cipher));
    cipher_.reset(EVP_CIPHER_fetch(nullptr, name.c_str(), nullptr));
    const Owned<EVP_MD, EVP_MD_free> digest(
        EVP_MD_fetch(nullptr, std::string(*find(kDigests, how.key_factory)).c_str(), nullptr));
    is_ready_ = cipher_ && digest && context_ &&
                PKCS5_PBKDF2_HMAC(how.secret.data(), static_cast<int>(how.secret.size()),
                                  salt.data(), static_cast<int>(salt.size()), how.iterations,
                                  digest.get(), static_cast<int>(key_.size()), key_.data()) == 1;
  }

  // Returns nullopt if OpenSSL fails, for example because its configuration forbids the cipher.
  std::optional<Buffer> encrypt(std::string_view text, Buffer& initialization_vector) {
    if (!is_ready_) return std::nullopt;
    initialization_vector =
        random_bytes(static_cast<size_t>(EVP_CIPHER_get_iv_length(cipher_.get())));
    std::optional<Buffer> encrypted = run(bytes_of(text), initialization_vector, nullptr, true);
    if (!encrypted || !is_gcm_) return encrypted;
    Buffer tag(kTagBytes);
    if (EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag.data()) != 1)
      return std::nullopt;
    encrypted->insert(encrypted->end(), tag.begin(), tag.end());
    return encrypted;
  }

  std::optional<Buffer> decrypt(Buffer encrypted, const Buffer& initialization_vector) {
    if (!is_ready_) return std::nullopt;
    if (!is_gcm_) return run(encrypted, initialization_vector, nullptr, false);
    if (encrypted.size() < kTagBytes) return std::nullopt;
    Buffer tag(encrypted.end() - kTagBytes, encrypted.end());
    encrypted.resize(encrypted.size() - kTagBytes);
    return run(encrypted, initialization_vector, &tag, false);
  }

 private:
  std::optional<Buffer> run(Bytes input, const Buffer& initialization_vector, Buffer* tag,
                            bool encrypts) {
    EVP_CIPHER_CTX* const context = context_.get();
    const auto vector_length = static_cast<int>(initialization_vector.size());
    if (EVP_CipherInit_ex2(context, cipher_.get(), nullptr, nullptr, encrypts, nullptr) != 1)
      return std::nullopt;
    if (is_gcm_ &&
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_IVLEN, vector_length, nullptr) != 1)
      return std::nullopt;
    if (EVP_CIPHER_CTX_get_iv_length(context) != vector_length) return std::nullopt;
    if (EVP_CipherInit_ex2(context, nullptr, key_.data(), initialization_vector.data(), encrypts,
                           nullptr) != 1)
      return std::nullopt;
    if (tag != nullptr &&
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag->data()) != 1)
      return std::nullopt;
    Buffer output(input.size() + EVP_MAX_BLOCK_LENGTH);
    int length = 0, rest = 0;
    if (EVP_CipherUpdate(context, output.data(), &length, input.data(),
                         static_cast<int>(input.size())) != 1)
      return std::nullopt;
    if (EVP_CipherFinal_ex(context, output.data() + length, &rest) != 1) return std::nullopt;
    output.resize(static_cast<size_t>(length + rest));
    return output;
  }

  const bool is_gcm_;
  Buffer key_;
  Owned<EVP_CIPHER, EVP_CIPHER_free> cipher_;
  Owned<EVP_CIPHER_CTX, EVP_CIPHER_CTX_free> context_{EVP_CIPHER_CTX_new()};
  bool is_ready_ = false;
};

Error cannot_be_decoded(std::string_view why) {
  return invalid_config("Password could not be decoded: " + std::string(why));
}

}  // namespace

Status check_password_encoding(const PasswordEncoding& encoding) {
  if (!find(kDigests, encoding.key_factory))
    return invalid_config("Invalid value " + encoding.key_factory +
                          " for configuration password.encoder.keyfactory.algorithm: allowed are " +
                          listed(kDigests));
  if (!find(kModes, encoding.cipher))
    return invalid_config("Invalid value " + encoding.cipher +
                          " for configuration password.encoder.cipher.algorithm: allowed are " +
                          listed(kModes));
  if (encoding.key_bits != 128 && encoding.key_bits != 192 && encoding.key_bits != 256)
    return invalid_config(
        "Invalid value " + std::to_string(encoding.key_bits) +
        " for configuration password.encoder.key.length: AES has keys of 128, 192 and 256 bits");
  if (encoding.iterations < 1 || encoding.iterations > kPasswordIterationsMax)
    return invalid_config(
        "Invalid value " + std::to_string(encoding.iterations) +
        " for configuration password.encoder.iterations: Value must be no more than " +
        std::to_string(kPasswordIterationsMax));
  return {};
}

Result<std::string> encode_password(const PasswordEncoding& encoding, std::string_view password) {
  if (Status usable = check_password_encoding(encoding); !usable) return usable.error();
  const Buffer salt = random_bytes(kSaltBytes);
  Buffer initialization_vector;
  const std::optional<Buffer> encrypted =
      Cipher(encoding, salt).encrypt(password, initialization_vector);
  if (!encrypted)
    return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                 "Password could not be encoded: OpenSSL refuses " + encoding.cipher};
  const bool is_gcm = encoding.cipher.starts_with("AES/GCM/");
  return "initializationVector:" + to_base64(initialization_vector) +
         ",keyLength:" + std::to_string(encoding.key_bits) + ",salt:" + to_base64(salt) +
         ",keyFactoryAlgorithm:" + encoding.key_factory + ",cipherAlgorithm:" + encoding.cipher +
         (is_gcm ? ",authenticationTagLength:128" : "") +
         ",iterations:" + std::to_string(encoding.iterations) +
         ",passwordLength:" + std::to_string(utf16_length(password)) +
         ",encryptedPassword:" + to_base64(*encrypted);
}

Result<std::string> decode_password(std::string_view secret, std::string_view encoded) {
  std::map<std::string_view, std::string_view> fields;
  for (const std::string_view part : between_commas(encoded)) {
    const size_t colon = part.rfind(':');
    if (colon != std::string_view::npos) fields[part.substr(0, colon)] = part.substr(colon + 1);
  }
  const auto number = [&](std::string_view name) {
    return number_in<int32_t>(fields[name]).value_or(0);
  };
  PasswordEncoding how;
  how.secret = secret;
  if (const std::string_view key_factory = fields["keyFactoryAlgorithm"]; !key_factory.empty())
    how.key_factory = key_factory;
  how.cipher = fields["cipherAlgorithm"];
  how.key_bits = number("keyLength");
  how.iterations = number("iterations");
  const std::optional<Buffer> salt = from_base64(fields["salt"]),
                              initialization_vector = from_base64(fields["initializationVector"]);
  const bool has_password = fields.contains("encryptedPassword");
  std::optional<Buffer> encrypted = from_base64(fields["encryptedPassword"]);
  if (!salt || salt->empty() || !initialization_vector || !encrypted || !has_password)
    return cannot_be_decoded("it is not stored as Kafka encodes passwords");
  if (!check_password_encoding(how))
    return cannot_be_decoded("it was encoded with " + how.cipher + ", " + how.key_factory +
                             ", a key of " + std::to_string(how.key_bits) + " bits and " +
                             std::to_string(how.iterations) +
                             " iterations, which is not supported");
  if (fields.contains("authenticationTagLength") &&
      number("authenticationTagLength") != kTagBytes * 8)
    return cannot_be_decoded("its authentication tag does not have 128 bits");
  const std::optional<Buffer> decrypted =
      Cipher(how, *salt).decrypt(*std::move(encrypted), *initialization_vector);
  if (!decrypted ||
      static_cast<int32_t>(utf16_length(text_of(*decrypted))) != number("passwordLength"))
    return cannot_be_decoded("it was encoded with another password.encoder.secret");
  return std::string(text_of(*decrypted));
}

}  // namespace quokka
