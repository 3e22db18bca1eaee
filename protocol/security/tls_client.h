// The client's end of a TLS connection, for whoever moves its bytes.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "protocol/security/tls_context.h"

struct ssl_st;

namespace quokka {

// A session that will check that the server's certificate is for `host`, a name or an address. The
// caller owns it.
ssl_st* new_client_session(const TlsContext& context, const std::string& host);

// Why its handshake failed, with advice. `error` is what the transport says.
// SASL_AUTHENTICATION_FAILED if the server's certificate is not accepted, which trying again does
// not change: Kafka has no other code for a failed authentication. Else NETWORK_EXCEPTION.
Error explain_failed_handshake(const ssl_st* session, const std::string& error);

// Whatever was to be read or written by the session fails from now on, without a look at the memory
// that it was given.
void stop_session(ssl_st* session);

}  // namespace quokka
