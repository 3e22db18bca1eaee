#include "protocol/security/password_encoder.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// Kafka 3.9.1's PasswordEncoder wrote these passwords, each with different algorithms.
constexpr std::string_view kSecret = "the secret, gehéim", kPassword = "pässwörd 𝄞";

std::vector<std::string> kafkas_passwords() {
  std::ifstream file("protocol/security/testdata/kafka_passwords.txt");
  std::vector<std::string> lines;
  for (std::string line; std::getline(file, line);) lines.push_back(line);
  return lines;
}

std::vector<std::string_view> field_names(std::string_view encoded) {
  std::vector<std::string_view> names = between_commas(encoded);
  for (std::string_view& name : names) name = name.substr(0, name.find(':'));
  return names;
}

std::string field(std::string_view encoded, std::string_view name) {
  for (const std::string_view part : between_commas(encoded))
    if (part.starts_with(std::string(name) + ":")) return std::string(part.substr(name.size() + 1));
  return "none";
}

TEST(PasswordEncoder, OpensWhatKafkaEncoded) {
  const std::vector<std::string> all = kafkas_passwords();
  ASSERT_EQ(all.size(), 7u);
  for (const std::string& encoded : all) {
    const Result<std::string> password = decode_password(kSecret, encoded);
    ASSERT_TRUE(password.ok()) << field(encoded, "cipherAlgorithm") << ": "
                               << password.error().message;
    EXPECT_EQ(*password, kPassword);
  }
}

TEST(PasswordEncoder, EncodesAsKafkaDoes) {
  for (const std::string& kafkas : kafkas_passwords()) {
    PasswordEncoding how;
    how.secret = kSecret;
    how.key_factory = field(kafkas, "keyFactoryAlgorithm");
    how.cipher = field(kafkas, "cipherAlgorithm");
    how.key_bits = std::stoi(field(kafkas, "keyLength"));
    how.iterations = std::stoi(field(kafkas, "iterations"));
    const Result<std::string> ours = encode_password(how, kPassword);
    ASSERT_TRUE(ours.ok()) << ours.error().message;
    EXPECT_EQ(field_names(*ours), field_names(kafkas));
    for (const char* name : {"keyLength", "keyFactoryAlgorithm", "cipherAlgorithm",
                             "authenticationTagLength", "iterations", "passwordLength"})
      EXPECT_EQ(field(*ours, name), field(kafkas, name)) << name;
    for (const char* name : {"initializationVector", "salt", "encryptedPassword"})
      EXPECT_EQ(field(*ours, name).size(), field(kafkas, name).size()) << name;
    EXPECT_EQ(*decode_password(kSecret, *ours), kPassword);
    EXPECT_NE(*encode_password(how, kPassword), *ours) << "the salt is another one each time";
  }
}

TEST(PasswordEncoder, PasswordsOfAnyLength) {
  for (const char* cipher : {"AES/CBC/PKCS5Padding", "AES/GCM/NoPadding", "AES/CTR/NoPadding"}) {
    PasswordEncoding how{.secret = "s", .cipher = cipher, .iterations = 1};
    for (const size_t length : {0, 1, 15, 16, 17, 5000}) {
      const std::string password(length, 'p');
      EXPECT_EQ(*decode_password("s", *encode_password(how, password)), password);
    }
  }
}

TEST(PasswordEncoder, WhatCannotBeDecodedIsAnErrorWithoutSecrets) {
  const std::string encoded = kafkas_passwords().front();
  const auto error = [](std::string_view secret, const std::string& text) {
    const Result<std::string> password = decode_password(secret, text);
    EXPECT_FALSE(password.ok()) << text;
    EXPECT_EQ(password.code(), ErrorCode::INVALID_CONFIG);
    return password.ok() ? "" : password.error().message;
  };
  EXPECT_EQ(error("wrong", encoded),
            "Password could not be decoded: it was encoded with another password.encoder.secret");
  for (const char* text : {"", "plain", "salt:,encryptedPassword:",
                           "salt:%%%%,initializationVector:AAAA,encryptedPassword:AAAA"})
    EXPECT_EQ(error(kSecret, text),
              "Password could not be decoded: it is not stored as Kafka encodes passwords")
        << text;
  const auto changed = [&](const std::string& from, const std::string& to) {
    std::string text = encoded;
    return text.replace(text.find(from), from.size(), to);
  };
  EXPECT_NE(error(kSecret, changed("iterations:4096", "iterations:2000000000"))
                .find("2000000000 iterations, which is not supported"),
            std::string::npos);
  EXPECT_NE(error(kSecret, changed("AES/CBC", "DES/CBC")).find("DES/CBC/PKCS5Padding"),
            std::string::npos);
  error(kSecret, changed("passwordLength:11", "passwordLength:12"));
  error(kSecret, changed("initializationVector:", "initializationVector:AAAA"));
  error(kSecret, changed("keyLength:128", "keyLength:-8"));
}

TEST(PasswordEncoder, SettingsThatCannotBeUsedAreNamed) {
  const auto refused = [](const PasswordEncoding& encoding) {
    return check_password_encoding(encoding).error().message;
  };
  EXPECT_TRUE(check_password_encoding({}).ok());
  EXPECT_NE(refused({.secret = "s", .key_factory = "MD5"})
                .find("password.encoder.keyfactory.algorithm: allowed are PBKDF2WithHmacSHA1, "),
            std::string::npos);
  EXPECT_NE(refused({.secret = "s", .cipher = "AES"})
                .find("password.encoder.cipher.algorithm: allowed are AES/CBC/PKCS5Padding, "),
            std::string::npos);
  EXPECT_NE(refused({.secret = "s", .key_bits = 64}).find("password.encoder.key.length"),
            std::string::npos);
  EXPECT_NE(refused({.secret = "s", .iterations = 1'000'001})
                .find("password.encoder.iterations: Value must be no more than 1000000"),
            std::string::npos);
}

}  // namespace
}  // namespace quokka
