#include "protocol/security/certificate_path.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/predicate.hpp>

#include "protocol/base/owned.h"
#include "protocol/security/host_name_match.h"

namespace quokka {
namespace {

// Each candidate issuer and each signature is one step. Certificates with equal names could
// otherwise make the search take exponential time.
constexpr int kPathStepsMax = 200;

void free_certificate_stack(STACK_OF(X509) * certificates) {
  sk_X509_pop_free(certificates, X509_free);
}

bool has_extension_flag(X509* certificate, uint32_t flags) {
  return (X509_get_extension_flags(certificate) & flags) != 0;
}

// Explicit curve parameters, policy constraints and the resource extensions of RFC 3779.
bool has_unusual_feature(const X509* certificate) {
  int is_explicit = 0;
  EVP_PKEY_get_int_param(X509_get0_pubkey(certificate),
                         OSSL_PKEY_PARAM_EC_DECODED_FROM_EXPLICIT_PARAMS, &is_explicit);
  constexpr std::array kExtensions = {NID_policy_constraints, NID_sbgp_ipAddrBlock,
                                      NID_sbgp_autonomousSysNum};
  return is_explicit == 1 || std::ranges::any_of(kExtensions, [certificate](int extension) {
           return X509_get_ext_by_NID(certificate, extension, -1) >= 0;
         });
}

// Java takes a common name of one label, such as `admin`, for a DNS name. OpenSSL needs a dot.
bool permits_single_label(const NAME_CONSTRAINTS& names, const std::string& label) {
  if (label.empty() || !boost::all(label, boost::is_alnum() || boost::is_any_of("-"))) return true;
  bool is_constrained = false;
  for (int i = 0; i < sk_GENERAL_SUBTREE_num(names.permittedSubtrees); ++i) {
    const GENERAL_NAME* const base = sk_GENERAL_SUBTREE_value(names.permittedSubtrees, i)->base;
    if (base->type != GEN_DNS) continue;
    const std::string_view permitted(
        reinterpret_cast<const char*>(ASN1_STRING_get0_data(base->d.dNSName)),
        static_cast<size_t>(ASN1_STRING_length(base->d.dNSName)));
    if (permitted.empty() || boost::iequals(permitted, label)) return true;
    is_constrained = true;
  }
  return !is_constrained;
}

bool is_valid_for_openssl(X509_STORE* trusted, X509* leaf, const std::vector<X509*>& others,
                          const PathRules& rules) {
  const Owned<STACK_OF(X509), free_certificate_stack> untrusted(sk_X509_new_null());
  for (X509* const each : others) X509_add_cert(untrusted.get(), each, X509_ADD_FLAG_UP_REF);
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  if (!check || X509_STORE_CTX_init(check.get(), trusted, leaf, untrusted.get()) != 1) return false;
  if (rules.use != CertificateUse::any)
    X509_STORE_CTX_set_default(check.get(),
                               rules.use == CertificateUse::client ? "ssl_client" : "ssl_server");
  X509_VERIFY_PARAM* const parameters = X509_STORE_CTX_get0_param(check.get());
  X509_VERIFY_PARAM_set_auth_level(parameters, rules.security_level);
  X509_VERIFY_PARAM_set_depth(parameters, kIntermediatesMax);
  if (!rules.checks_time) X509_VERIFY_PARAM_set_flags(parameters, X509_V_FLAG_NO_CHECK_TIME);
  return X509_verify_cert(check.get()) == 1 && permits_use(leaf, rules.use);
}

// A depth-first search from the leaf to a trust anchor. It links certificates by name, and
// validates each complete path from the anchor downwards (RFC 5280, section 6.1).
class PathSearch {
 public:
  PathSearch(X509_STORE_CTX* lookups, const std::vector<X509*>& others, const PathRules& rules)
      : lookups_(lookups), others_(others), rules_(rules) {}

  int verify(X509* leaf) {
    if (X509_get0_pubkey(leaf) == nullptr) return X509_V_ERR_UNABLE_TO_DECODE_ISSUER_PUBLIC_KEY;
    if (has_weak_key(leaf)) return X509_V_ERR_EE_KEY_TOO_SMALL;
    const auto is_leaf = [leaf](X509* anchor) { return X509_cmp(anchor, leaf) == 0; };
    if (any_anchor(X509_get_subject_name(leaf), is_leaf)) return X509_V_OK;
    path_ = {leaf};
    if (!reaches_anchor()) return error_;
    return permits_use(leaf, rules_.use) ? X509_V_OK : X509_V_ERR_INVALID_PURPOSE;
  }

  // Whether verify() has rejected a path only for a feature that it leaves to OpenSSL.
  bool needs_openssl() const { return needs_openssl_; }

 private:
  template <class Accepts>
  bool any_anchor(const X509_NAME* subject, Accepts accepts) const {
    const Owned<STACK_OF(X509), free_certificate_stack> anchors(
        X509_STORE_CTX_get1_certs(lookups_, subject));
    const int trust =
        rules_.use == CertificateUse::client ? X509_TRUST_SSL_CLIENT : X509_TRUST_SSL_SERVER;
    for (int i = 0; i < sk_X509_num(anchors.get()); ++i) {
      X509* const anchor = sk_X509_value(anchors.get(), i);
      // The system's store can mark a CA as distrusted.
      if (X509_check_trust(anchor, trust, 0) != X509_TRUST_REJECTED && accepts(anchor)) return true;
    }
    return false;
  }

  bool reaches_anchor() {
    const X509_NAME* const issuer = X509_get_issuer_name(path_.back());
    if (any_anchor(issuer, [this](X509* anchor) { return is_valid_below(anchor); })) return true;
    if (path_.size() > kIntermediatesMax) return false;
    for (X509* const each : others_) {
      if (X509_NAME_cmp(X509_get_subject_name(each), issuer) != 0) continue;
      const auto is_same = [each](const X509* used) { return X509_cmp(used, each) == 0; };
      if (std::ranges::any_of(path_, is_same)) continue;
      if (--steps_left_ < 0) return false;
      path_.push_back(each);
      if (reaches_anchor()) return true;
      path_.pop_back();
    }
    return false;
  }

  bool is_valid_below(X509* anchor) {
    if (X509_check_akid(anchor, authority_key_id(path_.back()).get()) != X509_V_OK) return false;
    path_.push_back(anchor);
    int error = X509_V_OK;
    for (size_t i = path_.size() - 1; i > 0 && error == X509_V_OK; --i) error = check_link(i);
    path_.pop_back();
    // A wrong signature only shows that this was another CA of the same name.
    if (error != X509_V_ERR_CERT_SIGNATURE_FAILURE && !has_specific_error_) {
      error_ = error;
      has_specific_error_ = true;
    }
    return error == X509_V_OK;
  }

  static Owned<AUTHORITY_KEYID, AUTHORITY_KEYID_free> authority_key_id(const X509* certificate) {
    return Owned<AUTHORITY_KEYID, AUTHORITY_KEYID_free>(static_cast<AUTHORITY_KEYID*>(
        X509_get_ext_d2i(certificate, NID_authority_key_identifier, nullptr, nullptr)));
  }

  // Checks that the trusted certificate path_[place] has validly issued path_[place - 1].
  int check_link(size_t place) {
    X509* const issuer = path_[place];
    X509* const issued = path_[place - 1];
    EVP_PKEY* const key = X509_get0_pubkey(issuer);
    if (--steps_left_ < 0 || key == nullptr || X509_verify(issued, key) != 1)
      return X509_V_ERR_CERT_SIGNATURE_FAILURE;
    // 1 stands for basicConstraints, and 3 for a self-signed certificate of version 1. Other
    // positive values are older marks that Java rejects. Only an anchor may lack basicConstraints.
    const int ca_mark = X509_check_ca(issuer);
    if (ca_mark == 0 || (ca_mark != 1 && place + 1 != path_.size())) return X509_V_ERR_INVALID_CA;
    if (ca_mark != 1 && ca_mark != 3) return leave_to_openssl(X509_V_ERR_INVALID_CA);
    if (has_unusual_feature(issued)) return leave_to_openssl(X509_V_ERR_CERT_REJECTED);
    if (has_weak_key(issuer)) return X509_V_ERR_CA_KEY_TOO_SMALL;
    int digest_bits = 0;
    if (X509_get_signature_info(issued, nullptr, nullptr, &digest_bits, nullptr) != 1 ||
        digest_bits < security_bits_min())
      return X509_V_ERR_CA_MD_TOO_WEAK;
    if (has_extension_flag(issued, EXFLAG_INVALID)) return X509_V_ERR_INVALID_EXTENSION;
    if (has_extension_flag(issued, EXFLAG_CRITICAL | EXFLAG_PROXY))
      return X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION;
    if (rules_.checks_time && !is_within_validity(issued))
      return X509_cmp_current_time(X509_get0_notBefore(issued)) > 0 ? X509_V_ERR_CERT_NOT_YET_VALID
                                                                    : X509_V_ERR_CERT_HAS_EXPIRED;
    return check_constraints(place);
  }

  int leave_to_openssl(int error) {
    needs_openssl_ = true;
    return error;
  }

  // Applies the path length and name constraints of path_[place] to the certificates below it.
  // Both skip self-issued intermediates.
  int check_constraints(size_t place) const {
    std::vector<X509*> below = {path_.front()};
    for (size_t i = 1; i < place; ++i)
      if (!has_extension_flag(path_[i], EXFLAG_SI)) below.push_back(path_[i]);
    const long intermediates_max = X509_get_pathlen(path_[place]);
    if (intermediates_max >= 0 && std::ssize(below) - 1 > intermediates_max)
      return X509_V_ERR_PATH_LENGTH_EXCEEDED;
    const Owned<NAME_CONSTRAINTS, NAME_CONSTRAINTS_free> names(static_cast<NAME_CONSTRAINTS*>(
        X509_get_ext_d2i(path_[place], NID_name_constraints, nullptr, nullptr)));
    if (!names) return X509_V_OK;
    for (X509* const each : below) {
      // NAME_CONSTRAINTS_check reads the alternative names that this call decodes.
      if (has_extension_flag(each, EXFLAG_INVALID)) return X509_V_ERR_INVALID_EXTENSION;
      if (const int error = NAME_CONSTRAINTS_check(each, names.get()); error != X509_V_OK)
        return error;
    }
    if (has_dns_names(path_.front())) return X509_V_OK;
    const bool is_anchor = place + 1 == path_.size();
    if (!is_anchor && !permits_single_label(*names, last_common_name(path_.front())))
      return X509_V_ERR_PERMITTED_VIOLATION;
    return NAME_CONSTRAINTS_check_CN(path_.front(), names.get());
  }

  int security_bits_min() const {
    constexpr std::array<int, 5> kBitsByLevel = {80, 112, 128, 192, 256};
    return kBitsByLevel[static_cast<size_t>(std::clamp(rules_.security_level, 1, 5) - 1)];
  }

  bool has_weak_key(const X509* certificate) const {
    return EVP_PKEY_get_security_bits(X509_get0_pubkey(certificate)) < security_bits_min();
  }

  X509_STORE_CTX* const lookups_;
  const std::vector<X509*>& others_;
  const PathRules& rules_;
  std::vector<X509*> path_;  // begins with the leaf
  int steps_left_ = kPathStepsMax;
  int error_ = X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
  bool has_specific_error_ = false;
  bool needs_openssl_ = false;
};

}  // namespace

int verify_certificate_path(X509_STORE* trusted, X509* leaf, const std::vector<X509*>& others,
                            const PathRules& rules) {
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> lookups(X509_STORE_CTX_new());
  if (leaf == nullptr || !lookups ||
      X509_STORE_CTX_init(lookups.get(), trusted, leaf, nullptr) != 1)
    return X509_V_ERR_UNSPECIFIED;
  ERR_set_mark();
  PathSearch search(lookups.get(), others, rules);
  int result = search.verify(leaf);
  if (result != X509_V_OK && search.needs_openssl() &&
      is_valid_for_openssl(trusted, leaf, others, rules))
    result = X509_V_OK;
  ERR_pop_to_mark();
  return result;
}

bool permits_use(X509* certificate, CertificateUse use) {
  if (use == CertificateUse::any) return true;
  const bool is_client = use == CertificateUse::client;
  const bool may_sign = (X509_get_key_usage(certificate) & KU_DIGITAL_SIGNATURE) != 0;
  // OpenSSL also accepts keyAgreement for a client.
  if (is_client && !may_sign) return false;
  const int purpose = is_client ? X509_PURPOSE_SSL_CLIENT : X509_PURPOSE_SSL_SERVER;
  if (X509_check_purpose(certificate, purpose, 0) == 1) return true;
  return may_sign && !has_extension_flag(certificate, EXFLAG_NSCERT) &&
         (X509_get_extended_key_usage(certificate) & XKU_ANYEKU) != 0;
}

bool is_within_validity(const X509* certificate) {
  return X509_cmp_current_time(X509_get0_notBefore(certificate)) < 0 &&
         X509_cmp_current_time(X509_get0_notAfter(certificate)) > 0;
}

std::string explain_certificate_error(long code) {
  const std::string text = X509_verify_cert_error_string(code);
  switch (code) {
    case X509_V_ERR_EE_KEY_TOO_SMALL:
    case X509_V_ERR_CA_KEY_TOO_SMALL:
      return text +
             ": such a short key is insecure, although Java may accept it. Use RSA with at least "
             "2048 bits, or EC with at least 256";
    case X509_V_ERR_CA_MD_TOO_WEAK:
      return text +
             ": a signature with SHA-1 or MD5 is insecure, although Java may accept it. Issue the "
             "certificate again with SHA-256";
    case X509_V_ERR_INVALID_CA:
      return text +
             ": an issuer that is not marked as a CA is insecure, although Java may accept it. "
             "Issue its certificate again with basicConstraints=CA:true and keyCertSign";
    case X509_V_ERR_PATH_LENGTH_EXCEEDED:
    case X509_V_ERR_PERMITTED_VIOLATION:
    case X509_V_ERR_EXCLUDED_VIOLATION:
      return text +
             ": the constraints of a CA forbid this certificate. Java ignores those of a CA in the "
             "truststore, which is insecure";
    default:
      return text;
  }
}

}  // namespace quokka
