#include "protocol/security/tls_client.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace quokka {

ssl_st* new_client_session(const TlsContext& context, const std::string& host) {
  SSL* session = context.new_session();
  X509_VERIFY_PARAM* const checks = SSL_get0_param(session);
  const bool is_address = X509_VERIFY_PARAM_set1_ip_asc(checks, host.c_str()) == 1;
  if (!is_address) {
    SSL_set_tlsext_host_name(session, host.c_str());
    X509_VERIFY_PARAM_set_hostflags(checks, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    X509_VERIFY_PARAM_set1_host(checks, host.c_str(), host.size());
  }
  if (!context.checks_host_name()) {
    X509_VERIFY_PARAM_set1_ip(checks, nullptr, 0);
    X509_VERIFY_PARAM_set1_host(checks, nullptr, 0);
  }
  return session;
}

Error explain_failed_handshake(const ssl_st* session, const std::string& error) {
  const long verified = SSL_get_verify_result(session);
  if (verified == X509_V_OK)
    return {ErrorCode::NETWORK_EXCEPTION,
            "the TLS handshake failed: " + error + ". Is this the port of a listener with SSL?"};
  const std::string why = X509_verify_cert_error_string(verified);
  if (verified == X509_V_ERR_HOSTNAME_MISMATCH || verified == X509_V_ERR_IP_ADDRESS_MISMATCH)
    return {ErrorCode::SASL_AUTHENTICATION_FAILED,
            "the server's certificate is for another name (" + why +
                "); its subject alternative names must have the address by which it is connected"};
  return {ErrorCode::SASL_AUTHENTICATION_FAILED,
          "the server's certificate is not trusted (" + why + "); check ssl.truststore.location"};
}

void stop_session(ssl_st* session) {
  SSL_set_shutdown(session, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN);
}

}  // namespace quokka
