// Fuzzes the parsers of security input from administrators, clients and identity providers. It
// checks that nothing crashes, that parsed values survive a round trip, and that no client
// authenticates without the password or a token that the identity provider has signed.
//
// The first byte selects the parser. The second selects whether the rest is the input itself or a
// list of mutations of a valid input.
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#include "broker/security/kerberos_names.h"
#include "broker/security/principal_mapping.h"
#include "broker/security/sasl_server.h"
#include "broker/security/testing/token_issuer_for_test.h"
#include "coord/znodes/acl.h"
#include "protocol/base/check.h"
#include "protocol/base/choices.h"
#include "protocol/security/jaas.h"
#include "protocol/security/java_key_store.h"
#include "protocol/security/key_store.h"
#include "protocol/security/trust_store.h"

using namespace quokka;

namespace {

constexpr WallTime kNow{1'700'000'000'000};
constexpr std::string_view kClaims =
    R"({"sub":"alice","aud":["kafka"],"iss":"us","iat":1699999000,)"
    R"("scope":["a"],"nbf":1699999999.5,"exp":1700000100})";
constexpr std::string_view kHeader = R"({"alg":"RS256","kid":"k1","typ":"JWT"})";
constexpr std::string_view kPlainLogin("\0alice\0wonderland", 17);

std::string file(const char* name) {
  std::ifstream stream(std::string("protocol/security/testdata/") + name, std::ios::binary);
  return {std::istreambuf_iterator<char>(stream), {}};
}

// A server that authenticates alice by password and by token.
class Logins {
 public:
  Logins() : token(issuer.sign(kHeader, kClaims)) {
    char name[] = "/tmp/security-fuzz-XXXXXX";
    ::close(::mkstemp(name));
    std::ofstream(name) << issuer.key_set();
    SaslSettings settings;
    settings.mechanisms = {"PLAIN", "SCRAM-SHA-256", std::string(kOauthBearer)};
    settings.plain_users = {{"alice", "wonderland"}};
    settings.token_keys = TokenKeys::open({.url = std::string("file://") + name,
                                           .tls = nullptr,
                                           .interval = Duration::seconds(3600)})
                              .value();
    ::unlink(name);
    const std::vector<uint8_t> salt(8, 'x');
    credential = make_scram_credential(Digest::sha256, salt,
                                       derive_key(Digest::sha256, "wonderland", salt, 1),
                                       kScramIterationsMin);
    credentials.set({znodes::ConfigType::users, "alice", std::nullopt},
                    {{"SCRAM-SHA-256", encode(credential)}});
    server.emplace(std::move(settings), credentials);
  }

  // Sends both client messages, and returns true if they authenticate the client.
  bool log_in(std::string_view mechanism, std::string_view first, std::string_view second) const {
    const std::unique_ptr<SaslExchange> exchange = server->begin_exchange(mechanism);
    Result<SaslExchange::Step> step = exchange->next(first, kNow);
    if (step && !step->is_complete) step = exchange->next(second, kNow);
    if (!step || !step->is_complete) return false;
    QUOKKA_CHECK_EQ(exchange->principal(), "User:alice");
    return true;
  }

  const test::TokenIssuer issuer{"k1"};
  const std::string token;
  ScramCredential credential;
  Credentials credentials;
  std::optional<SaslServer> server;
};

const Logins& logins() {
  static const Logins made;
  return made;
}

void read_plain(const std::string& text) {
  if (logins().log_in("PLAIN", text, {}))
    QUOKKA_CHECK(text.ends_with(kPlainLogin), "a wrong password logs in");
}
// The two messages are on two lines. The input cannot know the server's part of the nonce, so no
// proof can be valid.
void read_scram(const std::string& text) {
  const size_t end = std::min(text.find('\n'), text.size());
  QUOKKA_CHECK(!logins().log_in("SCRAM-SHA-256", text.substr(0, end),
                                text.substr(std::min(end + 1, text.size()))),
               "a wrong proof logs in");
}
void read_bearer(const std::string& text) {
  const std::string& token = logins().token;
  if (logins().log_in(kOauthBearer, text, "\x01"))
    QUOKKA_CHECK(text.contains(token.substr(0, token.rfind('.'))),
                 "a token that is not signed logs in");
}
void read_claims(const std::string& text) {
  const std::string token = logins().issuer.sign(text);
  const Result<AccessToken> read =
      check_token(token, *logins().server->settings()->token_keys->get(),
                  {.issuer = "us", .audiences = {"kafka"}}, kNow);
  if (read)
    QUOKKA_CHECK(!read->subject.empty() && read->expires.ms > kNow.ms - 30'000,
                 "a token without user or time is taken");
}
void read_header(const std::string& text) {
  (void)check_token(logins().issuer.sign(text, kClaims),
                    *logins().server->settings()->token_keys->get(), {}, kNow);
}
void read_key_set(const std::string& text) {
  const auto keys = WebKeys::parse(text);
  const std::string& token = logins().token;
  const size_t end = token.rfind('.');
  if (keys)
    (void)(*keys)->check("RS256", "", token.substr(0, end),
                         *from_base64_url(token.substr(end + 1)));
}
void read_credential(const std::string& text) {
  const Result<ScramCredential> read = parse_scram_credential(text);
  if (read)
    QUOKKA_CHECK(parse_scram_credential(encode(*read)).value() == *read,
                 "a credential is written otherwise than it was read");
}
void read_jaas(const std::string& text) { (void)parse_jaas(text); }
// PKCS12 is skipped: OpenSSL alone parses it, and an iteration count in the input decides how long
// hashing the password takes.
void read_keys(const std::string& text) {
  if (!text.contains("-----BEGIN ") && !is_java_key_store(text)) return;
  (void)read_key_store(text, "", "secret1");
  (void)read_trust_store(text, "");
}
void read_mapping(const std::string& text) {
  const Result<PrincipalMapping> mapping = PrincipalMapping::parse(text);
  if (mapping) (void)mapping->name_of("CN=\xc3\x84l,OU=x");
}
void read_kerberos_rule(const std::string& text) {
  const Result<KerberosNames> names = KerberosNames::parse({text}, "EXAMPLE.COM");
  if (names) (void)names->short_name("alice/admin@EXAMPLE.COM");
}
void read_rules(const std::string& text) {
  const auto read = znodes::parse_acls("/kafka-acl/Topic/t", text);
  if (read)
    QUOKKA_CHECK(
        znodes::parse_acls("/kafka-acl/Topic/t", znodes::encode_acls(*read)).value() == *read,
        "rules are written otherwise");
}
void read_rule_change(const std::string& text) {
  for (const znodes::PatternType pattern :
       {znodes::PatternType::literal, znodes::PatternType::prefixed}) {
    const auto read = znodes::parse_acl_change(pattern, "/kafka-acl-changes/acl_changes_1", text);
    if (read)
      QUOKKA_CHECK(znodes::parse_acl_change(read->pattern, "", encode(*read)).value() == *read,
                   "a change of rules is written otherwise");
  }
}

struct Parser {
  void (*read)(const std::string& text);
  std::string valid;
};

const std::vector<Parser>& parsers() {
  static const std::vector<Parser> all = {
      {read_plain, std::string(kPlainLogin)},
      {read_scram, "n,a=alice,n=alice,r=abcdefgh\nc=biws,r=abcdefghijkl,p=dGhpcyBpcyBhIHByb29m"},
      {read_bearer,
       "n,a=alice,\x01"
       "auth=Bearer " +
           logins().token + "\x01\x01"},
      {read_claims, std::string(kClaims)},
      {read_header, std::string(kHeader)},
      {read_key_set, logins().issuer.key_set()},
      {read_credential, encode(logins().credential)},
      {read_jaas, R"(org.apache.kafka.common.security.plain.PlainLoginModule required )"
                  R"(username="admin" password='a "b" \n' user_alice=c; // end)"},
      {read_keys, file("broker.pem")},
      {read_keys, file("broker.jks")},
      {read_keys, file("trust.jks")},
      {read_mapping, R"(RULE:^CN=(.*?),OU=[a-z]+$/$1\/x/L, RULE:^(A|B){2,3}(?=x)$/$0/U,DEFAULT)"},
      {read_kerberos_rule, R"(RULE:[2:$1;$2@$0](^.*;admin@.*$)s/(a)|;admin@.*$/$1\$/g/L)"},
      {read_rules, znodes::encode_acls({{"User:alice", "Allow", "Read", "*"},
                                        {"User:*", "Deny", "DescribeConfigs", "10.0.0.1"}})},
      {read_rule_change,
       encode(znodes::AclChange{znodes::PatternType::prefixed, "TOPIC", "orders"})},
      {read_rule_change,
       encode(znodes::AclChange{znodes::PatternType::literal, "TRANSACTIONAL_ID", "a:b"})},
  };
  return all;
}

// Applies mutations to the text. Each one is a position and an operation.
std::string changed(std::string text, Choices& choices) {
  while (!choices.over()) {
    const size_t place = (choices.below(256) << 8 | choices.below(256)) % (text.size() + 1),
                 length = choices.below(32);
    switch (choices.below(5)) {
      case 0:
        text.erase(place, length);
        break;
      case 1:
        text.insert(place, text.substr(place, length));
        break;
      case 2:
        text.insert(place, length * length, static_cast<char>(choices.below(256)));
        break;
      case 3:
        text.resize(place);
        break;
      default:
        if (place < text.size()) text[place] = static_cast<char>(choices.below(256));
    }
    if (text.size() > 1 << 16) break;
  }
  return text;
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  if (size < 2) return 0;
  const Parser& parser = parsers()[bytes[0] % parsers().size()];
  Choices choices(bytes + 2, size - 2);
  parser.read(bytes[1] % 4 == 0 ? std::string(bytes + 2, bytes + size)
                                : changed(parser.valid, choices));
  return 0;
}
