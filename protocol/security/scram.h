// SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, RFC 7677) as Kafka speaks them: the credential that
// ZooKeeper holds, and the messages of both sides.
//
//   client                                      server
//   n,,n=alice,r=NONCE                 ->
//                                      <-       r=NONCEMORE,s=SALT,i=8192
//   c=biws,r=NONCEMORE,p=PROOF         ->
//                                      <-       v=SIGNATURE
//
// The password never leaves the client, and the server does not know it. PURE but for the random
// part of nonces.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/security/crypto.h"

namespace quokka {

inline constexpr int32_t kScramIterationsMin = 4096,
                         kScramIterationsMax = 16384;  // Kafka's, for credentials that are made

// A user name in a message of SASL, where "=2C" stands for a comma and "=3D" for an equals sign.
// nullopt for any other "=".
std::optional<std::string> unescaped_sasl_name(std::string_view text);

// "SCRAM-SHA-256" and "SCRAM-SHA-512"; nullopt for others.
std::optional<Digest> scram_digest(std::string_view mechanism);

struct ScramCredential {
  std::vector<uint8_t> salt, stored_key, server_key;
  int32_t iterations = 0;

  bool operator==(const ScramCredential&) const = default;
};
// Makes the credential from the salted password: PBKDF2 of the password, the salt and the
// iterations.
ScramCredential make_scram_credential(Digest digest, std::vector<uint8_t> salt,
                                      Bytes salted_password, int32_t iterations);
// As it stands in /config/users/<name>: "salt=...,stored_key=...,server_key=...,iterations=8192".
std::string encode(const ScramCredential& credential);
Result<ScramCredential> parse_scram_credential(std::string_view text);

// The server's side of one exchange.
class ScramServer {
 public:
  explicit ScramServer(Digest digest) : digest_(digest) {}

  // The first message. Afterwards user() is known, and challenge() goes on.
  // SASL_AUTHENTICATION_FAILED for what is no such message.
  Status begin(std::string_view message);
  const std::string& user() const { return user_; }
  bool is_token() const {
    return is_token_;
  }  // the user is the id of a delegation token, and the password its key (KIP-48)

  // The answer to the first message.
  std::string challenge(const ScramCredential& credential);
  // The answer to the second message. SASL_AUTHENTICATION_FAILED: the client does not know the
  // password.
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
  // `is_token`: the user is the id of a delegation token, and the password its HMAC in base64.
  ScramClient(Digest digest, std::string user, std::string password, bool is_token = false)
      : digest_(digest),
        user_(std::move(user)),
        password_(std::move(password)),
        is_token_(is_token) {}

  std::string begin();
  // Answers the server's challenge. It costs milliseconds: the password is hashed thousands of
  // times.
  Result<std::string> prove(std::string_view challenge);
  // Whether the server knows the password as well.
  Status verify(std::string_view message) const;

 private:
  const Digest digest_;
  const std::string user_, password_;
  const bool is_token_;
  std::string nonce_, client_first_;
  std::vector<uint8_t> expected_signature_;
};

}  // namespace quokka
