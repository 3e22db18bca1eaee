#include "protocol/security/tls_export.h"

#include <dlfcn.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "protocol/base/owned.h"

namespace quokka {
namespace {

template <class Write>
std::string written_pem(Write write) {
  const Owned<BIO, BIO_free> memory(BIO_new(BIO_s_mem()));
  QUOKKA_CHECK(memory != nullptr && write(memory.get()) == 1, "cannot encode a PEM block");
  char* text = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &text);
  return {text, static_cast<size_t>(size)};
}

std::string certificate_pem(const X509* certificate) {
  return written_pem([certificate](BIO* out) { return PEM_write_bio_X509(out, certificate); });
}

std::string certificates_pem(const STACK_OF(X509) * certificates) {
  std::string text;
  for (int i = 0; i < sk_X509_num(certificates); ++i)
    text += certificate_pem(sk_X509_value(certificates, i));
  return text;
}

// Returns "" for the machine's CAs. TlsContext accepts partial chains only with a truststore.
std::string truststore_pem_of(X509_STORE* store) {
  if ((X509_VERIFY_PARAM_get_flags(X509_STORE_get0_param(store)) & X509_V_FLAG_PARTIAL_CHAIN) == 0)
    return "";
  STACK_OF(X509)* const all = X509_STORE_get1_all_certs(store);
  // The line break keeps an empty truststore from standing for the machine's CAs.
  std::string text = certificates_pem(all) + "\n";
  sk_X509_pop_free(all, X509_free);
  return text;
}

}  // namespace

ExportedTls export_tls(const TlsContext& context) {
  const Owned<SSL, SSL_free> session(context.new_session());
  SSL_CTX* const native = SSL_get_SSL_CTX(session.get());
  ExportedTls tls;
  tls.truststore_pem = truststore_pem_of(SSL_CTX_get_cert_store(native));
  if (const X509* const own = SSL_CTX_get0_certificate(native)) {
    STACK_OF(X509)* issuers = nullptr;
    SSL_get0_chain_certs(session.get(), &issuers);
    tls.chain_pem = certificate_pem(own) + certificates_pem(issuers);
    tls.key_pem = written_pem([native](BIO* out) {
      return PEM_write_bio_PrivateKey(out, SSL_CTX_get0_privatekey(native), nullptr, nullptr, 0,
                                      nullptr, nullptr);
    });
  }
  const STACK_OF(SSL_CIPHER)* const suites = SSL_CTX_get_ciphers(native);
  for (int i = 0; i < sk_SSL_CIPHER_num(suites); ++i) {
    const SSL_CIPHER* const suite = sk_SSL_CIPHER_value(suites, i);
    std::string& list =
        SSL_CIPHER_get_kx_nid(suite) == NID_kx_any ? tls.tls13_suites : tls.tls12_suites;
    list.append(list.empty() ? "" : ":").append(SSL_CIPHER_get_name(suite));
  }
  tls.version_min = static_cast<int>(SSL_CTX_get_min_proto_version(native));
  tls.version_max = static_cast<int>(SSL_CTX_get_max_proto_version(native));
  tls.security_level = SSL_CTX_get_security_level(native);
  tls.verify_depth = SSL_CTX_get_verify_depth(native);
  tls.checks_host_name = context.checks_host_name();
  return tls;
}

bool apply_exported_tls(const ExportedTls& tls, const std::string& host, void* library,
                        void* context) {
  // dlsym searches the library and its dependencies, but not this program.
  bool is_complete = true;
  const auto find = [&](const char* name) {
    void* const function = ::dlsym(library, name);
    is_complete = is_complete && function != nullptr;
    return function;
  };
#define QUOKKA_FOREIGN(function) reinterpret_cast<decltype(&(function))>(find(#function))
  const auto control = QUOKKA_FOREIGN(SSL_CTX_ctrl);
  const auto set_tls12_suites = QUOKKA_FOREIGN(SSL_CTX_set_cipher_list);
  const auto set_tls13_suites = QUOKKA_FOREIGN(SSL_CTX_set_ciphersuites);
  const auto get_level = QUOKKA_FOREIGN(SSL_CTX_get_security_level);
  const auto set_level = QUOKKA_FOREIGN(SSL_CTX_set_security_level);
  const auto set_depth = QUOKKA_FOREIGN(SSL_CTX_set_verify_depth);
  const auto set_options = QUOKKA_FOREIGN(SSL_CTX_set_options);
  const auto set_key_log = QUOKKA_FOREIGN(SSL_CTX_set_keylog_callback);
  const auto trust_machine = QUOKKA_FOREIGN(SSL_CTX_set_default_verify_paths);
  const auto get_checks = QUOKKA_FOREIGN(SSL_CTX_get0_param);
  const auto expect_address = QUOKKA_FOREIGN(X509_VERIFY_PARAM_set1_ip_asc);
  const auto expect_name = QUOKKA_FOREIGN(X509_VERIFY_PARAM_set1_host);
  const auto set_name_flags = QUOKKA_FOREIGN(X509_VERIFY_PARAM_set_hostflags);
  const auto set_check_flags = QUOKKA_FOREIGN(X509_VERIFY_PARAM_set_flags);
  const auto accept_policy = QUOKKA_FOREIGN(X509_VERIFY_PARAM_add0_policy);
  const auto object_of = QUOKKA_FOREIGN(OBJ_nid2obj);
#undef QUOKKA_FOREIGN
  if (!is_complete || host.empty()) return false;

  auto* const native = static_cast<SSL_CTX*>(context);
  set_level(native, std::max(tls.security_level, get_level(native)));
  set_depth(native, tls.verify_depth);
  set_options(native, SSL_OP_NO_RENEGOTIATION);
  set_key_log(native, nullptr);  // libcurl would write session keys to $SSLKEYLOGFILE.
  if (control(native, SSL_CTRL_SET_MIN_PROTO_VERSION, tls.version_min, nullptr) != 1 ||
      control(native, SSL_CTRL_SET_MAX_PROTO_VERSION, tls.version_max, nullptr) != 1 ||
      set_tls13_suites(native, tls.tls13_suites.c_str()) != 1 ||
      (!tls.tls12_suites.empty() && set_tls12_suites(native, tls.tls12_suites.c_str()) != 1) ||
      (tls.truststore_pem.empty() && trust_machine(native) != 1))
    return false;
  X509_VERIFY_PARAM* const checks = get_checks(native);
  if (set_check_flags(checks, X509_V_FLAG_POLICY_CHECK) != 1 ||
      accept_policy(checks, object_of(NID_any_policy)) != 1)
    return false;
  if (!tls.checks_host_name) return true;
  set_name_flags(checks, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  return expect_address(checks, host.c_str()) == 1 ||
         expect_name(checks, host.c_str(), host.size()) == 1;
}

}  // namespace quokka
