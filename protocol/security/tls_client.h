// The client's side of a TLS connection. The caller provides the transport.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "protocol/security/tls_context.h"

struct ssl_st;
struct x509_st;

namespace quokka {

// Returns a session that will verify that the server's certificate is valid for `host`, which is a
// host name or an IP address. The caller owns the session. For a ZooKeeper server,
// `zookeeper_address` is the address that `host` has resolved to, which the certificate may name
// instead.
ssl_st* new_client_session(const TlsContext& context, const std::string& host,
                           const std::string& zookeeper_address = "");
// Returns whether the certificate is for the server that new_client_session was given. It is false
// for a session that was created in another way.
bool is_expected_server(const ssl_st* session, x509_st* certificate);

// Explains a failed handshake, with advice. `error` is the transport's error message. The code is
// INVALID_CONFIG if the server's certificate was rejected, because a retry would not help.
// Otherwise it is NETWORK_EXCEPTION.
Error explain_failed_handshake(const ssl_st* session, const std::string& error);

// Makes all further reads and writes of the session fail without touching their buffers.
void stop_session(ssl_st* session);

// Returns true if the error is an alert by which the peer rejects this side's certificate.
bool is_certificate_alert(int openssl_error);

}  // namespace quokka
