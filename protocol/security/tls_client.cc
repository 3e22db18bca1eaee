#include "protocol/security/tls_client.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "protocol/security/certificate_path.h"
#include "protocol/security/host_name_match.h"

namespace quokka {
namespace {

struct ExpectedServer {
  bool checks_host_name = true;
  std::string host, zookeeper_address;
};

int expected_server_index() {
  static const int index = SSL_get_ex_new_index(
      0, nullptr, nullptr, nullptr, [](void*, void* server, CRYPTO_EX_DATA*, int, long, void*) {
        delete static_cast<ExpectedServer*>(server);
      });
  return index;
}

const ExpectedServer* expected_server(const SSL* session) {
  return static_cast<const ExpectedServer*>(SSL_get_ex_data(session, expected_server_index()));
}

}  // namespace

ssl_st* new_client_session(const TlsContext& context, const std::string& host,
                           const std::string& zookeeper_address) {
  SSL* session = context.new_session();
  if (!is_ip_address(host)) SSL_set_tlsext_host_name(session, bare_host(host).c_str());
  const int stored =
      SSL_set_ex_data(session, expected_server_index(),
                      new ExpectedServer{context.checks_host_name(), host, zookeeper_address});
  QUOKKA_CHECK(stored == 1, "no memory for a TLS connection");
  return session;
}

bool is_expected_server(const ssl_st* session, x509_st* certificate) {
  const ExpectedServer* const server = expected_server(session);
  if (server == nullptr) return false;
  return !server->checks_host_name ||
         is_zookeeper_certificate_for(certificate, server->host, server->zookeeper_address);
}

Error explain_failed_handshake(const ssl_st* session, const std::string& error) {
  const long verified = SSL_get_verify_result(session);
  if (verified == X509_V_OK)
    return {ErrorCode::NETWORK_EXCEPTION,
            "SSL handshake failed: " + error + ". Is this the port of a listener with SSL?"};
  const std::string why = explain_certificate_error(verified);
  if (verified == X509_V_ERR_HOSTNAME_MISMATCH) {
    std::string text = "SSL handshake failed: the server's certificate is for another name (" +
                       why +
                       "). Connect by one of its subject alternative names, or issue a "
                       "certificate for this address";
    const ExpectedServer* const server = expected_server(session);
    if (server != nullptr && !server->zookeeper_address.empty() && is_ip_address(server->host))
      text +=
          ". ZooKeeper's Java client also accepts a name from reverse DNS, which is insecure. "
          "Write that name into zookeeper.connect";
    return {ErrorCode::INVALID_CONFIG, text, AuthenticationFailure::rejected};
  }
  return {ErrorCode::INVALID_CONFIG,
          "SSL handshake failed: the server's certificate is not trusted (" + why +
              "). Check that it is valid, and that ssl.truststore.location has its CA",
          verified == X509_V_ERR_CERT_HAS_EXPIRED
              ? AuthenticationFailure::expired_server_certificate
              : AuthenticationFailure::rejected};
}

bool is_certificate_alert(int openssl_error) {
  switch (ERR_GET_REASON(static_cast<unsigned>(openssl_error)) - SSL_AD_REASON_OFFSET) {
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
    case SSL_AD_CERTIFICATE_REVOKED:
    case SSL_AD_CERTIFICATE_EXPIRED:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_CERTIFICATE_REQUIRED:
    case SSL_AD_UNKNOWN_CA:
      return true;
    default:
      return false;
  }
}

void stop_session(ssl_st* session) {
  SSL_set_shutdown(session, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN);
}

}  // namespace quokka
