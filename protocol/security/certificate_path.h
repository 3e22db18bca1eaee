// Decides whether a peer's certificate is trusted. OpenSSL validates the path (RFC 5280, section
// 6.1), including its policies, and every certificate in the truststore is a trust anchor.
// Revocation is not checked.
//
// The exceptions below follow Java's PKIX trust manager. Each has a row of its name in
// integration-tests/admission/chains.py, whose outcomes were recorded with Kafka. These accept more
// than OpenSSL does:
//
//   pinned certificate   A certificate that is itself in the truststore only needs a strong key.
//   trust anchor         Its validity period and its unknown critical extensions are ignored.
//   issuer by name       Every issuer of the right name is tried, not only the likeliest one.
//   key usage            Only the leaf's usage counts, and anyExtendedKeyUsage permits every use.
//   unused policies      Malformed policies are ignored unless a CA constrains or maps policies.
//
// These accept less:
//
//   unmarked anchor      A trust anchor of X.509 version 3 needs basicConstraints.
//   common name          Name constraints also cover common names such as `admin` and `10.0.0.1`.
//   critical extension   A path must not have a critical extension that Java does not process.
#pragma once

#include <string>
#include <vector>

struct x509_st;
struct x509_store_st;

namespace quokka {

enum class CertificateUse { any, server, client };

struct PathRules {
  CertificateUse use = CertificateUse::any;
  bool checks_time = true;
  int security_level = 1;  // OpenSSL's: 1 requires 80 bits of security, and 2 requires 112
  bool allows_unmarked_anchor = false;  // OpenSSL then also takes keyCertSign as the mark of a CA.
};

// Java accepts a chain of at most ten certificates (jdk.tls.maxCertificateChainLength).
inline constexpr int kIntermediatesMax = 8;

// Returns X509_V_OK or one of OpenSSL's X509_V_ERR codes. `others` may be in any order, and may
// include unrelated certificates. The work is bounded, and signatures are verified only with keys
// that are already trusted. Thread-safe.
int verify_certificate_path(x509_store_st* trusted, x509_st* leaf,
                            const std::vector<x509_st*>& others, const PathRules& rules);

// Returns whether the key usage extensions of the certificate permit the use.
bool permits_use(x509_st* certificate, CertificateUse use);
bool is_within_validity(const x509_st* certificate);

// Describes an X509_V_ERR code. For a certificate that Java accepts, it says why that is insecure.
std::string explain_certificate_error(long code);

}  // namespace quokka
