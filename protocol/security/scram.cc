#include "protocol/security/scram.h"

#include <array>
#include <map>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// This many iterations already block an event loop for about a second.
constexpr int32_t kIterationsAccepted = 1'000'000;

Error not_understood(std::string_view what) {
  return {ErrorCode::SASL_AUTHENTICATION_FAILED,
          "Authentication failed: invalid SCRAM message: " + std::string(what)};
}

// Parses the first attribute of a text such as "r=abc,s=def". Returns the value after `name`=, and
// removes the attribute and its comma from `text`.
std::optional<std::string_view> take_attribute(std::string_view& text, char name) {
  if (text.size() < 2 || text[0] != name || text[1] != '=') return std::nullopt;
  const size_t end = text.find(',');
  const std::string_view value = text.substr(2, end == std::string_view::npos ? end : end - 2);
  text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  return value;
}

std::string escaped_name(std::string_view name) {
  std::string text;
  for (const char c : name) text += c == ',' ? "=2C" : c == '=' ? "=3D" : std::string(1, c);
  return text;
}

// Uses only letters, digits, '-' and '_', because a nonce must not contain a comma.
std::string draw_nonce() {
  constexpr std::string_view kLetters =
      "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_";
  std::string nonce;
  for (const uint8_t byte : random_bytes(24)) nonce += kLetters[byte % kLetters.size()];
  return nonce;
}

std::vector<uint8_t> xored(std::vector<uint8_t> a, Bytes b) {
  for (size_t i = 0; i < a.size(); ++i) a[i] ^= b[i];
  return a;
}

}  // namespace

std::optional<std::string> unescaped_sasl_name(std::string_view text) {
  std::string name;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '=') {
      name += text[i];
    } else if (const std::string_view code = text.substr(i, 3); code == "=2C" || code == "=3D") {
      name += code == "=2C" ? ',' : '=';
      i += 2;
    } else {
      return std::nullopt;
    }
  }
  return name;
}

std::optional<Digest> scram_digest(std::string_view mechanism) {
  if (mechanism == "SCRAM-SHA-256") return Digest::sha256;
  if (mechanism == "SCRAM-SHA-512") return Digest::sha512;
  return std::nullopt;
}

ScramCredential make_scram_credential(Digest digest, std::vector<uint8_t> salt,
                                      Bytes salted_password, int32_t iterations) {
  const std::vector<uint8_t> client_key = hmac_of(digest, salted_password, bytes_of("Client Key"));
  return {std::move(salt), digest_of(digest, client_key),
          hmac_of(digest, salted_password, bytes_of("Server Key")), iterations};
}

std::string encode(const ScramCredential& credential) {
  return "salt=" + to_base64(credential.salt) + ",stored_key=" + to_base64(credential.stored_key) +
         ",server_key=" + to_base64(credential.server_key) +
         ",iterations=" + std::to_string(credential.iterations);
}

Result<ScramCredential> parse_scram_credential(std::string_view text) {
  std::map<std::string_view, std::string_view> parts;
  for (const std::string_view part : between_commas(text)) {
    const size_t equals = part.find('=');
    if (equals != std::string_view::npos) parts[part.substr(0, equals)] = part.substr(equals + 1);
  }
  ScramCredential credential;
  for (const auto& [name, target] : {std::pair{"salt", &credential.salt},
                                     {"stored_key", &credential.stored_key},
                                     {"server_key", &credential.server_key}}) {
    std::optional<std::vector<uint8_t>> bytes = from_base64(parts[name]);
    if (!bytes || bytes->empty())
      return invalid_config("Invalid SCRAM credential: " + std::string(name) +
                            " is missing or not base64");
    *target = *std::move(bytes);
  }
  credential.iterations = number_in<int32_t>(parts["iterations"]).value_or(0);
  if (credential.iterations <= 0)
    return invalid_config(
        "Invalid SCRAM credential: iterations is missing or not a number above 0");
  return credential;
}

Status ScramServer::begin(std::string_view message) {
  // The GS2 header must specify no channel binding. It may have an authorization id, which must
  // equal the user name.
  std::string_view rest = message;
  const std::optional<std::string> acts_as = [&]() -> std::optional<std::string> {
    if (!rest.starts_with("n,")) return std::nullopt;
    rest.remove_prefix(2);
    if (rest.starts_with(',')) {
      rest.remove_prefix(1);
      return "";
    }
    const std::optional<std::string_view> name = take_attribute(rest, 'a');
    return name ? unescaped_sasl_name(*name) : std::nullopt;
  }();
  if (!acts_as) return not_understood("it does not begin with 'n,,'");
  gs2_header_ = std::string(message.substr(0, message.size() - rest.size()));
  client_first_ = std::string(rest);
  const std::optional<std::string_view> name = take_attribute(rest, 'n');
  const std::optional<std::string> user = name ? unescaped_sasl_name(*name) : std::nullopt;
  const std::optional<std::string_view> nonce = take_attribute(rest, 'r');
  if (!user || user->empty()) return not_understood("the user name is missing");
  if (!nonce || nonce->empty()) return not_understood("the nonce is missing");
  if (!acts_as->empty() && *acts_as != *user)
    return Error{ErrorCode::SASL_AUTHENTICATION_FAILED,
                 "Authentication failed: Client requested an authorization id that is different "
                 "from username"};
  user_ = *user;
  own_nonce_ = draw_nonce();
  nonce_ = std::string(*nonce) + own_nonce_;
  for (const std::string_view extension : between_commas(rest))
    is_token_ = is_token_ || extension == "tokenauth=true";
  return {};
}

std::string ScramServer::challenge(const ScramCredential& credential) {
  credential_ = credential;
  server_first_ = "r=" + nonce_ + ",s=" + to_base64(credential.salt) +
                  ",i=" + std::to_string(credential.iterations);
  return server_first_;
}

Result<std::string> ScramServer::finish(std::string_view message) {
  const size_t proof_at = message.rfind(",p=");
  if (proof_at == std::string_view::npos) return not_understood("the proof is missing");
  const std::string without_proof(message.substr(0, proof_at));
  std::string_view rest = message;
  const std::optional<std::string_view> binding = take_attribute(rest, 'c');
  const std::optional<std::string_view> nonce = take_attribute(rest, 'r');
  const std::optional<std::vector<uint8_t>> proof = from_base64(message.substr(proof_at + 3));
  if (!binding ||
      from_base64(*binding) != std::vector<uint8_t>(gs2_header_.begin(), gs2_header_.end()))
    return not_understood("the channel binding differs from that of the first message");
  // librdkafka before version 2.6 repeats its own part of the nonce, which Kafka accepts.
  if (!nonce || !nonce->ends_with(own_nonce_))
    return not_understood("the nonce is not that of this exchange");

  const std::string exchange = client_first_ + "," + server_first_ + "," + without_proof;
  const std::vector<uint8_t> signature =
      hmac_of(digest_, credential_.stored_key, bytes_of(exchange));
  if (!proof || proof->size() != signature.size() ||
      !are_equal_secrets(digest_of(digest_, xored(*proof, signature)), credential_.stored_key))
    return Error{ErrorCode::SASL_AUTHENTICATION_FAILED,
                 "Authentication failed: Invalid client credentials"};
  return "v=" + to_base64(hmac_of(digest_, credential_.server_key, bytes_of(exchange)));
}

std::string ScramClient::begin() {
  nonce_ = draw_nonce();
  client_first_ =
      "n=" + escaped_name(user_) + ",r=" + nonce_ + (is_token_ ? ",tokenauth=true" : "");
  return "n,," + client_first_;
}

Result<std::string> ScramClient::prove(std::string_view challenge) {
  std::string_view rest = challenge;
  const std::optional<std::string_view> nonce = take_attribute(rest, 'r');
  const std::optional<std::string_view> salt_text = take_attribute(rest, 's');
  const std::optional<std::string_view> iterations_text = take_attribute(rest, 'i');
  const std::optional<std::vector<uint8_t>> salt =
      salt_text ? from_base64(*salt_text) : std::nullopt;
  const int32_t iterations = iterations_text ? number_in<int32_t>(*iterations_text).value_or(0) : 0;
  if (!nonce || !nonce->starts_with(nonce_) || nonce->size() == nonce_.size())
    return not_understood("the server's nonce does not continue ours");
  if (!salt) return not_understood("the server's salt is missing");
  if (iterations < kScramIterationsMin || iterations > kIterationsAccepted)
    return not_understood("the server asks for " + std::to_string(iterations) + " iterations; " +
                          std::to_string(kScramIterationsMin) + " are the least that is safe");
  const std::vector<uint8_t> salted = derive_key(digest_, password_, *salt, iterations);
  const std::vector<uint8_t> client_key = hmac_of(digest_, salted, bytes_of("Client Key"));
  const std::string without_proof = "c=biws,r=" + std::string(*nonce);
  const std::string exchange = client_first_ + "," + std::string(challenge) + "," + without_proof;
  const std::vector<uint8_t> signature =
      hmac_of(digest_, digest_of(digest_, client_key), bytes_of(exchange));
  expected_signature_ =
      hmac_of(digest_, hmac_of(digest_, salted, bytes_of("Server Key")), bytes_of(exchange));
  return without_proof + ",p=" + to_base64(xored(client_key, signature));
}

Status ScramClient::verify(std::string_view message) const {
  std::string_view rest = message;
  if (const std::optional<std::string_view> error = take_attribute(rest, 'e'))
    return Error{ErrorCode::SASL_AUTHENTICATION_FAILED,
                 "the server answers " + std::string(*error)};
  const std::optional<std::string_view> text = take_attribute(rest, 'v');
  const std::optional<std::vector<uint8_t>> signature = text ? from_base64(*text) : std::nullopt;
  if (expected_signature_.empty() || !signature ||
      !are_equal_secrets(*signature, expected_signature_))
    return Error{ErrorCode::SASL_AUTHENTICATION_FAILED,
                 "the server does not know the password: it is not the one that it says it is"};
  return {};
}

}  // namespace quokka
