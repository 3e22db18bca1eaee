#include "protocol/security/tls_context.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/predicate.hpp>
#include <fstream>
#include <iterator>

#include "protocol/base/owned.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/certificate_path.h"
#include "protocol/security/distinguished_name.h"
#include "protocol/security/jvm_security.h"
#include "protocol/security/key_choice.h"
#include "protocol/security/key_store.h"
#include "protocol/security/tls_client.h"
#include "protocol/security/tls_offer.h"
#include "protocol/security/trust_store.h"

namespace quokka {
namespace {

// A certificate request has room for 64 KiB of CA names.
constexpr int kAuthorityNameBytesMax = 60'000;

std::string last_reason() {
  const char* text = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return text == nullptr ? "unknown reason" : text;
}

// `read` parses the content of the file. `key` is the config key that names it.
template <class Read>
auto read_store(const std::string& key, const std::string& path, Read read)
    -> decltype(read(std::string())) {
  std::ifstream file(path, std::ios::binary);
  file.peek();  // A directory can be opened, but not read.
  if (!file.is_open() || file.bad())
    return invalid_config(
        key + "=" + path +
        ": the file cannot be read. It must exist, and the broker's user must be able to read it");
  auto store = read(std::string{std::istreambuf_iterator<char>(file), {}});
  if (!store) return invalid_config(key + "=" + path + ": " + store.error().message);
  return store;
}

std::vector<X509*> certificates_in(const STACK_OF(X509) * stack) {
  std::vector<X509*> certificates;
  for (int i = 0; i < sk_X509_num(stack); ++i) certificates.push_back(sk_X509_value(stack, i));
  return certificates;
}

bool allows_unmarked_anchor() {
  const std::shared_ptr<const Properties> options = jvm_properties();
  const auto found = options->find("jdk.security.allowNonCaAnchor");
  return found != options->end() && boost::iequals(found->second, "true");
}

// Validates the peer's certificate with the exceptions that Java makes.
int verify_peer(X509_STORE_CTX* check, void* /*argument*/) {
  const auto* const session = static_cast<const SSL*>(
      X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const bool is_server = SSL_is_server(session) == 1;
  X509* const leaf = X509_STORE_CTX_get0_cert(check);
  int result = verify_certificate_path(
      X509_STORE_CTX_get0_store(check), leaf, certificates_in(X509_STORE_CTX_get0_untrusted(check)),
      {.use = is_server ? CertificateUse::client : CertificateUse::server,
       .security_level = SSL_get_security_level(session),
       .allows_unmarked_anchor = allows_unmarked_anchor()});
  if (result == X509_V_OK && !is_server && !is_expected_server(session, leaf))
    result = X509_V_ERR_HOSTNAME_MISMATCH;
  X509_STORE_CTX_set_error(check, result);
  return result == X509_V_OK ? 1 : 0;
}

// `bytes` has 4 bytes for IPv4, or 16 for IPv6.
std::string address_text(const std::string& bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (bytes.size() != 4 && bytes.size() != 16) return "";
  return inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
}

int64_t end_of(const X509* certificate) {
  tm time{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) == 1
             ? static_cast<int64_t>(timegm(&time)) * 1000
             : INT64_MAX;
}

// Java and OpenSSL use the common name only if there is no subject alternative name.
std::set<std::string> host_names_of(X509* certificate) {
  std::set<std::string> names;
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> all(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int kind = 0;
    const auto* const value = static_cast<const ASN1_STRING*>(
        GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &kind));
    if (kind != GEN_DNS && kind != GEN_IPADD) continue;
    const std::string bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                            static_cast<size_t>(ASN1_STRING_length(value)));
    names.insert(kind == GEN_DNS ? bytes : address_text(bytes));
  }
  if (!names.empty()) return names;
  std::array<char, 256> common_name{};
  if (X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                common_name.data(), common_name.size()) > 0)
    names.insert(common_name.data());
  return names;
}

}  // namespace

TlsContext::~TlsContext() { SSL_CTX_free(native_); }

ssl_st* TlsContext::new_session() const {
  SSL* const session = SSL_new(native_);
  QUOKKA_CHECK(session != nullptr, "no memory for a TLS connection");
  return session;
}

bool TlsContext::trusts(const TlsContext& other) const {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(other.native_, &chain);
  return verify_certificate_path(SSL_CTX_get_cert_store(native_),
                                 SSL_CTX_get0_certificate(other.native_), certificates_in(chain),
                                 {.checks_time = false,
                                  .security_level = SSL_CTX_get_security_level(native_),
                                  .allows_unmarked_anchor = allows_unmarked_anchor()}) == X509_V_OK;
}

class TlsContextMaker {
 public:
  TlsContextMaker(const TlsSettings& settings, TlsContext::Side side)
      : settings_(settings), is_server_(side == TlsContext::Side::server) {}

  Result<std::shared_ptr<const TlsContext>> make() {
    if (const Status obeyed = check_jvm_options(*jvm_properties(), JvmFeature::tls); !obeyed)
      return obeyed.error();
    context_.reset(new TlsContext);
    context_->settings_ = settings_;
    context_->side_ = is_server_ ? TlsContext::Side::server : TlsContext::Side::client;
    context_->file_times_ = tls_file_times(settings_);
    context_->native_ = SSL_CTX_new(is_server_ ? TLS_server_method() : TLS_client_method());
    context_->checks_host_name_ = settings_.checks_host_name;
    SSL_CTX_set_options(native(), SSL_OP_NO_RENEGOTIATION | SSL_OP_ENABLE_KTLS |
                                      SSL_OP_CIPHER_SERVER_PREFERENCE |
                                      SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_mode(native(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                   SSL_MODE_RELEASE_BUFFERS);
    // Level 0, which openssl.cnf may set, accepts keys and digests that Java rejects.
    SSL_CTX_set_security_level(native(), std::max(1, SSL_CTX_get_security_level(native())));
    SSL_CTX_set_verify_depth(native(), kIntermediatesMax);
    SSL_CTX_set_cert_verify_callback(native(), &verify_peer, nullptr);
    for (Status (TlsContextMaker::*step)() :
         {&TlsContextMaker::choose_offer, &TlsContextMaker::read_own_keys,
          &TlsContextMaker::use_trusted, &TlsContextMaker::use_own_keys})
      if (const Status done = (this->*step)(); !done) return done.error();
    if (is_server_) {
      using ClientAuth = TlsSettings::ClientAuth;
      const int mode = settings_.client_auth == ClientAuth::none ? SSL_VERIFY_NONE
                       : settings_.client_auth == ClientAuth::requested
                           ? SSL_VERIFY_PEER
                           : SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
      SSL_CTX_set_verify(native(), mode, nullptr);
      // Sessions with client certificates can be resumed only if a session id context is set.
      static constexpr unsigned char kName[] = "quokka";
      SSL_CTX_set_session_id_context(native(), kName, sizeof kName - 1);
    } else {
      SSL_CTX_set_verify(native(), SSL_VERIFY_PEER, nullptr);
    }
    return std::shared_ptr<const TlsContext>(std::move(context_));
  }

 private:
  SSL_CTX* native() const { return context_->native_; }
  CertificateUse own_use() const {
    return is_server_ ? CertificateUse::server : CertificateUse::client;
  }

  Status choose_offer() {
    const auto& protocols = settings_.enabled_protocols.empty() ? defaults_.enabled_protocols
                                                                : settings_.enabled_protocols;
    const auto& suites =
        settings_.cipher_suites.empty() ? defaults_.cipher_suites : settings_.cipher_suites;
    const Result<TlsOffer> offer = choose_tls_offer(protocols, suites);
    if (!offer) return offer.error();
    SSL_CTX_set_min_proto_version(native(),
                                  offer->tls12_suites.empty() ? TLS1_3_VERSION : TLS1_2_VERSION);
    SSL_CTX_set_max_proto_version(native(),
                                  offer->tls13_suites.empty() ? TLS1_2_VERSION : TLS1_3_VERSION);
    // Some JDKs disable finite-field Diffie-Hellman, so a server negotiates those suites only if
    // they are listed.
    if (is_server_ && !suites.empty()) SSL_CTX_set_dh_auto(native(), 1);
    const bool taken =
        (offer->tls12_suites.empty() ||
         SSL_CTX_set_cipher_list(native(), joined(offer->tls12_suites, ":").c_str()) == 1) &&
        SSL_CTX_set_ciphersuites(native(), joined(offer->tls13_suites, ":").c_str()) == 1;
    if (!taken)
      return invalid_config("ssl.cipher.suites: this machine's OpenSSL cannot use them: " +
                            last_reason());
    return {};
  }

  std::string keystore_key_name() const {
    return settings_.keystore_key.empty() ? "ssl.keystore.location" : "ssl.keystore.key";
  }

  Status read_own_keys() {
    Result<std::vector<KeyEntry>> store = std::vector<KeyEntry>();
    const std::string key = keystore_key_name();
    if (!settings_.keystore_key.empty()) {
      store = read_key_store(settings_.keystore_key + "\n" + settings_.keystore_certificate_chain,
                             "", settings_.key_password);
      if (!store) return invalid_config(key + ": " + store.error().message);
    } else if (!settings_.keystore_location.empty()) {
      store = read_store(key, settings_.keystore_location, [this](const std::string& content) {
        return read_key_store(content, settings_.keystore_password, settings_.key_password);
      });
      if (!store) return store.error();
    } else if (is_server_) {
      return invalid_config(
          "a TLS listener needs a key and a certificate: set ssl.keystore.location and "
          "ssl.keystore.password");
    } else {
      return {};
    }
    if (store->empty())
      return invalid_config(key + ": there is no private key with its certificate in it");
    keys_ = preferred_keys(*std::move(store), own_use());
    if (keys_.empty())
      return invalid_config(key +
                            ": it has only a DSA key, the default of keytool before Java 14. DSA "
                            "is insecure, and TLS 1.3 and most clients lack it. Create a key with "
                            "keytool -genkeypair -keyalg RSA");
    // The keys of a client include expired ones, which it shows only as a last resort.
    for (const KeyEntry& entry : keys_)
      if (is_server_ || &entry == &keys_.front())
        for (const Certificate& each : entry.chain)
          context_->expires_.ms = std::min(context_->expires_.ms, end_of(each.get()));
    return {};
  }

  Status use_own_keys() {
    if (keys_.empty()) return {};
    // A peer that trusts only the root needs the intermediates, which may be in the truststore.
    for (KeyEntry& each : keys_)
      if (each.chain.size() == 1) append_issuers(each.chain, trusted_);
    const std::vector<Certificate>& chain = keys_.front().chain;
    context_->subject_ = distinguished_name(X509_get_subject_name(chain.front().get())).java;
    context_->host_names_ = host_names_of(chain.front().get());
    const Status used = use_keys(native(), std::move(keys_), own_use());
    if (!used) return invalid_config(keystore_key_name() + ": " + used.error().message);
    return {};
  }

  Status use_trusted() {
    const bool is_unused = is_server_ && settings_.client_auth == TlsSettings::ClientAuth::none;
    const auto read_file = [is_unused](const std::string& key, const TlsSettings& from) {
      return read_store(key, from.truststore_location, [&](const std::string& content) {
        return read_trust_store(content, from.truststore_password, is_unused);
      });
    };
    Result<std::vector<Certificate>> certificates = std::vector<Certificate>();
    if (!settings_.truststore_certificates.empty()) {
      certificates = read_trust_store(settings_.truststore_certificates, "");
      if (!certificates)
        return invalid_config("ssl.truststore.certificates: " + certificates.error().message);
    } else if (!settings_.truststore_location.empty()) {
      certificates = read_file("ssl.truststore.location", settings_);
    } else if (is_unused) {
      return {};
    } else if (!defaults_.truststore_location.empty()) {
      certificates = read_file("-Djavax.net.ssl.trustStore", defaults_);
    } else {
      use_system_authorities();
      return {};
    }
    if (!certificates) return certificates.error();
    X509_STORE* const trusted = SSL_CTX_get_cert_store(native());
    trusted_ = *std::move(certificates);
    int name_bytes = 0;
    for (const Certificate& each : trusted_) {
      X509_STORE_add_cert(trusted, each.get());
      name_bytes += 2 + i2d_X509_NAME(X509_get_subject_name(each.get()), nullptr);
    }
    // A request without names lets the client choose freely.
    if (is_server_ && name_bytes <= kAuthorityNameBytesMax)
      for (const Certificate& each : trusted_) SSL_CTX_add_client_CA(native(), each.get());
    ERR_clear_error();
    // export_tls recognizes a configured truststore by this flag.
    X509_STORE_set_flags(trusted, X509_V_FLAG_PARTIAL_CHAIN);
    return {};
  }

  // SSL_CERT_FILE and SSL_CERT_DIR are meant for outgoing connections, and must not decide which
  // clients are admitted.
  void use_system_authorities() {
    if (is_server_) {
      SSL_CTX_load_verify_file(native(), X509_get_default_cert_file());
      SSL_CTX_load_verify_dir(native(), X509_get_default_cert_dir());
    } else {
      SSL_CTX_set_default_verify_paths(native());
    }
    // The OpenSSL in the archive knows only the paths of the distribution that built it.
    const bool is_overridden =
        !is_server_ && std::getenv(X509_get_default_cert_file_env()) != nullptr;
    if (!is_overridden && ::access(X509_get_default_cert_dir(), F_OK) != 0)
      for (const char* bundle :
           {"/etc/pki/tls/certs/ca-bundle.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
            "/etc/ssl/ca-bundle.pem", "/etc/ssl/certs/ca-certificates.crt"})
        if (SSL_CTX_load_verify_file(native(), bundle) == 1) break;
    ERR_clear_error();
  }

  const TlsSettings& settings_;
  const bool is_server_;
  const TlsSettings defaults_ = jvm_tls_defaults(*jvm_properties(), is_server_);
  std::unique_ptr<TlsContext> context_;
  std::vector<KeyEntry> keys_;
  std::vector<Certificate> trusted_;
};

Result<std::shared_ptr<const TlsContext>> TlsContext::make(const TlsSettings& settings, Side side) {
  return TlsContextMaker(settings, side).make();
}

Result<std::shared_ptr<const TlsContext>> TlsContext::reloaded(
    std::shared_ptr<const TlsContext> context) {
  if (tls_file_times(context->settings_) == context->file_times_) return context;
  return make(context->settings_, context->side_);
}

TlsFileTimes tls_file_times(const TlsSettings& settings) {
  TlsFileTimes times;
  std::error_code ignored;
  for (const std::string& path : {settings.keystore_location, settings.truststore_location})
    if (!path.empty()) times.push_back(std::filesystem::last_write_time(path, ignored));
  return times;
}

}  // namespace quokka
