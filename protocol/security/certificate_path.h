// Decides whether a peer's certificate is trusted, by the rules of Java's PKIX trust manager.
// OpenSSL's own verification rejects many setups that work with Kafka:
//
//   - A certificate that is itself in the truststore needs no issuer, validity period or key usage.
//   - A trust anchor may have expired, and several anchors may have the same name.
//   - A certificate may have the same subject as its issuer.
//   - anyExtendedKeyUsage permits every use, and the extended key usage of a CA is ignored.
//
// Unlike Java, it rejects weak keys and digests, issuers that are not marked as CAs, and paths that
// violate the constraints of their trust anchor. Revocation and policies are not checked. A path
// with a feature that Java rejects or that needs policies gets none of this leniency: OpenSSL
// decides.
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
