// Chooses among the keys of a keystore as Java's key managers do.
//
// Keys whose certificate is valid now and permits the use come first. Then EC precedes EdDSA and
// RSA, as in Java's handshakes, and then the aliases decide. A server offers the first key of each
// type, unless the client asks (SNI) for a name that only another key has. A client shows the first
// key that a CA named by the server has issued, or none.
#pragma once

#include <vector>

#include "protocol/base/result.h"
#include "protocol/security/certificate_path.h"
#include "protocol/security/key_store.h"

struct ssl_ctx_st;

namespace quokka {

// Sorts the keys by preference. `use` is server or client. For a server, it drops DSA keys, and
// drops expired or unsuitable certificates if a usable one remains. The result may be empty.
std::vector<KeyEntry> preferred_keys(std::vector<KeyEntry> keys, CertificateUse use);

// Hands the result of preferred_keys to the context, which owns the keys from then on. The first
// key becomes its current certificate. INVALID_CONFIG if that one is too weak. Other weak keys are
// skipped.
Status use_keys(ssl_ctx_st* context, std::vector<KeyEntry> keys, CertificateUse use);

}  // namespace quokka
