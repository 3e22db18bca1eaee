#include "protocol/security/tls_context.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>

#include "protocol/base/owned.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/distinguished_name.h"
#include "protocol/security/jvm_security.h"
#include "protocol/security/key_store.h"
#include "protocol/security/tls_offer.h"
#include "protocol/security/trust_store.h"

namespace quokka {
namespace {

// Java accepts a chain of at most ten certificates (jdk.tls.maxCertificateChainLength).
constexpr int kIntermediatesMax = 8;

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

// Java requires digitalSignature of a client certificate that limits its key usage. OpenSSL also
// accepts keyAgreement.
int verify_client_certificate(int is_valid, X509_STORE_CTX* check) {
  if (is_valid != 1 || X509_STORE_CTX_get_error_depth(check) != 0) return is_valid;
  if ((X509_get_key_usage(X509_STORE_CTX_get_current_cert(check)) & KU_DIGITAL_SIGNATURE) != 0)
    return 1;
  X509_STORE_CTX_set_error(check, X509_V_ERR_KEYUSAGE_NO_DIGITAL_SIGNATURE);
  return 0;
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
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  if (X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(native_),
                          SSL_CTX_get0_certificate(other.native_), chain) != 1)
    return false;
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
  const bool is_trusted = X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  return is_trusted;
}

class TlsContextMaker {
 public:
  TlsContextMaker(const TlsSettings& settings, TlsContext::Side side)
      : settings_(settings), is_server_(side == TlsContext::Side::server) {}

  Result<std::shared_ptr<const TlsContext>> make() {
    if (const Status obeyed = check_jvm_options(*jvm_properties(), JvmFeature::tls); !obeyed)
      return obeyed.error();
    context_.reset(new TlsContext);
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
    for (Status (TlsContextMaker::*step)() :
         {&TlsContextMaker::choose_offer, &TlsContextMaker::use_own_key,
          &TlsContextMaker::use_trusted})
      if (const Status done = (this->*step)(); !done) return done.error();
    if (is_server_) {
      using ClientAuth = TlsSettings::ClientAuth;
      const int mode = settings_.client_auth == ClientAuth::none ? SSL_VERIFY_NONE
                       : settings_.client_auth == ClientAuth::requested
                           ? SSL_VERIFY_PEER
                           : SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
      SSL_CTX_set_verify(native(), mode, &verify_client_certificate);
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

  Status use_own_key() {
    Result<KeyStore> store = KeyStore();
    std::string key = "ssl.keystore.location";
    if (!settings_.keystore_key.empty()) {
      key = "ssl.keystore.key";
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
    if (!store->key || store->chain.empty())
      return invalid_config(key + ": there is no private key with its certificate in it");
    std::vector<Certificate>& chain = store->chain;
    // In PEM files the certificate of the key need not be the first.
    const auto own = std::find_if(chain.begin(), chain.end(), [&](const Certificate& each) {
      return X509_check_private_key(each.get(), store->key.get()) == 1;
    });
    ERR_clear_error();
    if (own == chain.end())
      return invalid_config(key + ": no certificate in it belongs to the private key");
    std::rotate(chain.begin(), own, own + 1);
    bool taken = SSL_CTX_use_certificate(native(), chain.front().get()) == 1 &&
                 SSL_CTX_use_PrivateKey(native(), store->key.get()) == 1;
    for (size_t i = 1; i < chain.size(); ++i)
      taken = taken && SSL_CTX_add1_chain_cert(native(), chain[i].get()) == 1;
    if (!taken) return invalid_config(key + ": the certificate cannot be used: " + last_reason());
    context_->subject_ = distinguished_name(X509_get_subject_name(chain.front().get())).java;
    context_->host_names_ = host_names_of(chain.front().get());
    for (const Certificate& each : chain)
      context_->expires_.ms = std::min(context_->expires_.ms, end_of(each.get()));
    return {};
  }

  Status use_trusted() {
    const auto read_file = [](const std::string& key, const TlsSettings& from) {
      return read_store(key, from.truststore_location, [&from](const std::string& content) {
        return read_trust_store(content, from.truststore_password);
      });
    };
    Result<std::vector<Certificate>> certificates = std::vector<Certificate>();
    if (!settings_.truststore_certificates.empty()) {
      certificates = read_trust_store(settings_.truststore_certificates, "");
      if (!certificates)
        return invalid_config("ssl.truststore.certificates: " + certificates.error().message);
    } else if (!settings_.truststore_location.empty()) {
      certificates = read_file("ssl.truststore.location", settings_);
    } else if (is_server_ && settings_.client_auth == TlsSettings::ClientAuth::none) {
      return {};
    } else if (!defaults_.truststore_location.empty()) {
      certificates = read_file("-Djavax.net.ssl.trustStore", defaults_);
    } else {
      use_system_authorities();
      return {};
    }
    if (!certificates) return certificates.error();
    X509_STORE* const trusted = SSL_CTX_get_cert_store(native());
    for (const Certificate& each : *certificates) {
      X509_STORE_add_cert(trusted, each.get());
      if (is_server_) SSL_CTX_add_client_CA(native(), each.get());
    }
    ERR_clear_error();
    // As in Java, a certificate in the truststore is trusted even if it is not a root CA.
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
    ERR_clear_error();
  }

  const TlsSettings& settings_;
  const bool is_server_;
  const TlsSettings defaults_ = jvm_tls_defaults(*jvm_properties(), is_server_);
  std::unique_ptr<TlsContext> context_;
};

Result<std::shared_ptr<const TlsContext>> TlsContext::make(const TlsSettings& settings, Side side) {
  return TlsContextMaker(settings, side).make();
}

}  // namespace quokka
