// Decides which TLS versions and cipher suites an endpoint offers: those that Java 17 would offer
// with the same ssl.enabled.protocols and ssl.cipher.suites, and no others.
//
// OpenSSL keeps separate lists for TLS 1.2 and TLS 1.3, and falls back to its own defaults for a
// list that is not set. Java has one list, and disables a version for which it holds no suite.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace quokka {

// Suites have OpenSSL's names. A version is offered if its list is not empty; at least one is.
struct TlsOffer {
  std::vector<std::string> tls12_suites, tls13_suites;
};

// An empty list stands for the default. Suites may have Java's names or OpenSSL's. Versions and
// suites that Java knows but has disabled are left out. INVALID_CONFIG for any other unknown name,
// and if nothing is left to offer.
Result<TlsOffer> choose_tls_offer(const std::vector<std::string>& protocols,
                                  const std::vector<std::string>& cipher_suites);

}  // namespace quokka
