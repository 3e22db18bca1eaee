// SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, RFC 7677) as Kafka implements them: the credential
// that is stored in ZooKeeper, and the messages of both sides.
//
//   client                                      server
//   n,,n=alice,r=NONCE                 ->
//                                      <-       r=NONCEMORE,s=SALT,i=8192
//   c=biws,r=NONCEMORE,p=PROOF         ->
//                                      <-       v=SIGNATURE
//
// The password never leaves the client, and the server does not know it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/security/crypto.h"

namespace quokka {

// Kafka's limits for the iteration count of new credentials.
inline constexpr int32_t kScramIterationsMin = 4096, kScramIterationsMax = 16384;

// Unescapes a user name in a SASL message, where "=2C" stands for a comma and "=3D" for an equals
// sign. Returns nullopt if the name has any other "=".
std::optional<std::string> unescaped_sasl_name(std::string_view text);

// Returns the digest of "SCRAM-SHA-256" or "SCRAM-SHA-512", and nullopt for other mechanisms.
std::optional<Digest> scram_digest(std::string_view mechanism);

struct ScramCredential {
  std::vector<uint8_t> salt, stored_key, server_key;
  int32_t iterations = 0;

  bool operator==(const ScramCredential&) const = default;
};
// Derives the credential from the salted password, which is PBKDF2 of the password with the salt
// and the iteration count.
ScramCredential make_scram_credential(Digest digest, std::vector<uint8_t> salt,
                                      Bytes salted_password, int32_t iterations);
// The format in /config/users/<name>: "salt=...,stored_key=...,server_key=...,iterations=8192".
std::string encode(const ScramCredential& credential);
Result<ScramCredential> parse_scram_credential(std::string_view text);

// The server's side of one exchange.
class ScramServer {
 public:
  explicit ScramServer(Digest digest) : digest_(digest) {}

  // Parses the client's first message. After that, user() is known and challenge() comes next.
  // Fails with SASL_AUTHENTICATION_FAILED if the message is malformed.
  Status begin(std::string_view message);
  const std::string& user() const { return user_; }
  // True if the user is a delegation token id, and the password is its HMAC (KIP-48).
  bool is_token() const { return is_token_; }

  // Returns the response to the client's first message.
  std::string challenge(const ScramCredential& credential);
  // Returns the response to the client's final message. Fails with SASL_AUTHENTICATION_FAILED if
  // the client does not know the password.
  Result<std::string> finish(std::string_view message);

 private:
  const Digest digest_;
  std::string user_;
  bool is_token_ = false;
  std::string gs2_header_, client_first_, server_first_, nonce_, own_nonce_;
  ScramCredential credential_;
};

// The client's side of one exchange.
class ScramClient {
 public:
  // If `is_token` is true, the user is a delegation token id, and the password is its HMAC in
  // base64.
  ScramClient(Digest digest, std::string user, std::string password, bool is_token = false)
      : digest_(digest),
        user_(std::move(user)),
        password_(std::move(password)),
        is_token_(is_token) {}

  std::string begin();
  // Returns the response to the server's challenge. This takes milliseconds, because the password
  // is hashed thousands of times.
  Result<std::string> prove(std::string_view challenge);
  // Verifies the server's signature, which proves that the server has the user's credential.
  Status verify(std::string_view message) const;

 private:
  const Digest digest_;
  const std::string user_, password_;
  const bool is_token_;
  std::string nonce_, client_first_;
  std::vector<uint8_t> expected_signature_;
};

}  // namespace quokka
