// Applies the rules of a client's TlsContext to TLS connections that another library makes.
//
// That library may have its own copy of OpenSSL: the programs of `make tar` link OpenSSL
// statically, and libcurl loads the machine's. No OpenSSL object may pass from one copy to the
// other, so the rules travel as text and numbers.
#pragma once

#include <string>

#include "protocol/security/tls_context.h"

namespace quokka {

struct ExportedTls {
  std::string truststore_pem;  // Empty if the machine's CAs are trusted.
  std::string chain_pem;       // The client certificate and its issuers. Empty without mTLS.
  std::string key_pem;
  std::string tls12_suites, tls13_suites;  // OpenSSL's names, separated by colons.
  int version_min = 0, version_max = 0;    // As on the wire: 0x0303 is TLS 1.2.
  int security_level = 0;
  int verify_depth = 0;
  bool checks_host_name = true;
};

ExportedTls export_tls(const TlsContext& context);

// Applies all rules but the three PEM texts, which the other library must parse itself. `context`
// is an SSL_CTX for one connection to `host`, and `library` is the dlopen handle of the library
// that created it. Only that library's OpenSSL touches the context. Returns false if a rule cannot
// be applied, and the connection must then be abandoned.
bool apply_exported_tls(const ExportedTls& tls, const std::string& host, void* library,
                        void* context);

}  // namespace quokka
