#include "protocol/security/certificate_path.h"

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
constexpr ptrdiff_t kPathStepsMax = 200;

// The leaf, its issuers in order, and finally the trust anchor.
using CertificatePath = std::vector<X509*>;

void free_certificate_stack(STACK_OF(X509) * certificates) {
  sk_X509_pop_free(certificates, X509_free);
}
using CertificateStack = Owned<STACK_OF(X509), free_certificate_stack>;

// Returns nullptr if the certificate lacks the extension.
template <class Value, auto free>
Owned<Value, free> extension_of(const X509* certificate, int type) {
  return Owned<Value, free>(
      static_cast<Value*>(X509_get_ext_d2i(certificate, type, nullptr, nullptr)));
}

// OpenSSL decodes the extensions of a certificate once, and then keeps the result.
bool decode_extensions(X509* certificate) { return X509_check_purpose(certificate, -1, 0) == 1; }

int trust_setting_for(CertificateUse use) {
  return use == CertificateUse::client ? X509_TRUST_SSL_CLIENT : X509_TRUST_SSL_SERVER;
}

const CertificatePath& path_of(const X509_STORE_CTX* check) {
  return *static_cast<const CertificatePath*>(X509_STORE_CTX_get_app_data(check));
}

// Makes OpenSSL follow the given path instead of choosing issuers. It still verifies each link.
int is_next_in_path(X509_STORE_CTX* check, X509* issued, X509* issuer) {
  const CertificatePath& path = path_of(check);
  const auto place = std::ranges::find(path, issued);
  return path.end() - place >= 2 && place[1] == issuer ? 1 : 0;
}

// OpenSSL's verify callback, with the exceptions "trust anchor" and "unused policies".
int excuse_as_java_does(int is_valid, X509_STORE_CTX* check) {
  if (is_valid == 1) return 1;
  const CertificatePath& path = path_of(check);
  const auto uses_policies = [](const X509* each) {
    return X509_get_ext_by_NID(each, NID_policy_constraints, -1) >= 0 ||
           X509_get_ext_by_NID(each, NID_policy_mappings, -1) >= 0;
  };
  switch (X509_STORE_CTX_get_error(check)) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
    case X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION:
      return X509_STORE_CTX_get_current_cert(check) == path.back() ? 1 : 0;
    case X509_V_ERR_INVALID_POLICY_EXTENSION:
      return std::none_of(path.begin(), path.end() - 1, uses_policies) ? 1 : 0;
    default:
      return 0;
  }
}

// OpenSSL takes a certificate that has its issuer's name and no key identifiers for self-signed,
// and ends the path there. Returns an identical copy, or nullptr. While OpenSSL decoded the copy,
// it had an authority key identifier that named another certificate.
X509* new_copy_with_issuer(const X509* certificate) {
  Owned<X509, X509_free> copy(X509_dup(certificate));
  const Owned<X509_EXTENSION, X509_EXTENSION_free> other_issuer(X509V3_EXT_nconf_nid(
      nullptr, nullptr, NID_authority_key_identifier, "DER:30:03:82:01:FF"));  // serial number -1
  if (!copy || !other_issuer) return nullptr;
  const int place = X509_get_ext_by_NID(certificate, NID_authority_key_identifier, -1);
  const Owned<X509_EXTENSION, X509_EXTENSION_free> own(X509_delete_ext(copy.get(), place));
  if (X509_add_ext(copy.get(), other_issuer.get(), 0) != 1 || !decode_extensions(copy.get()))
    return nullptr;
  X509_EXTENSION_free(X509_delete_ext(copy.get(), 0));
  return !own || X509_add_ext(copy.get(), own.get(), place) == 1 ? copy.release() : nullptr;
}

int validate_with_openssl(CertificatePath path, const PathRules& rules) {
  const CertificateStack untrusted(sk_X509_new_null());
  for (size_t i = 0; i + 1 < path.size(); ++i) {
    X509*& each = path[i];
    if (!decode_extensions(each)) return X509_V_ERR_INVALID_EXTENSION;
    const bool seems_self_signed = X509_self_signed(each, 0) == 1;
    const Owned<X509, X509_free> copy(seems_self_signed ? new_copy_with_issuer(each) : nullptr);
    if (copy) each = copy.get();
    if (X509_add_cert(untrusted.get(), each, X509_ADD_FLAG_UP_REF) != 1)
      return X509_V_ERR_OUT_OF_MEM;
  }
  const Owned<X509_STORE, X509_STORE_free> anchor(X509_STORE_new());
  if (!anchor || X509_STORE_add_cert(anchor.get(), path.back()) != 1) return X509_V_ERR_OUT_OF_MEM;
  X509_STORE_set_check_issued(anchor.get(), &is_next_in_path);
  X509_STORE_set_verify_cb(anchor.get(), &excuse_as_java_does);
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  if (!check || X509_STORE_CTX_init(check.get(), anchor.get(), path[0], untrusted.get()) != 1 ||
      X509_STORE_CTX_set_app_data(check.get(), &path) != 1)
    return X509_V_ERR_OUT_OF_MEM;

  // No purpose is set, because OpenSSL would apply it to the CAs too.
  X509_VERIFY_PARAM* const parameters = X509_STORE_CTX_get0_param(check.get());
  X509_VERIFY_PARAM_set_trust(parameters, trust_setting_for(rules.use));
  X509_VERIFY_PARAM_set_auth_level(parameters, rules.security_level);
  X509_VERIFY_PARAM_set_flags(parameters, X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_POLICY_CHECK);
  if (!rules.checks_time) X509_VERIFY_PARAM_set_flags(parameters, X509_V_FLAG_NO_CHECK_TIME);
  // Without an acceptable policy, no path would satisfy requireExplicitPolicy.
  if (X509_VERIFY_PARAM_add0_policy(parameters, OBJ_nid2obj(NID_any_policy)) != 1)
    return X509_V_ERR_OUT_OF_MEM;
  if (X509_verify_cert(check.get()) == 1) return X509_V_OK;
  const int error = X509_STORE_CTX_get_error(check.get());
  return error == X509_V_OK ? X509_V_ERR_UNSPECIFIED : error;
}

// Java's syntax: labels of letters, digits and hyphens, none of which begins with a hyphen.
bool is_dns_name_for_java(const std::string& name) {
  const std::string dotted = "." + name + ".";
  return boost::all(name, boost::is_alnum() || boost::is_any_of("-.")) &&
         !boost::contains(dotted, "..") && !boost::contains(dotted, ".-");
}

// The exception "common name". Java takes the common name for a DNS name or an IP address if the
// certificate has no alternative name of that type. OpenSSL does so only for a name with a dot.
int check_common_name(const X509* certificate, NAME_CONSTRAINTS* constraints) {
  const std::string name = last_common_name(certificate);
  const bool is_address = is_ip_address(name);
  if (!is_address && !is_dns_name_for_java(name)) return X509_V_OK;
  const auto listed =
      extension_of<GENERAL_NAMES, GENERAL_NAMES_free>(certificate, NID_subject_alt_name);
  for (int i = 0; i < sk_GENERAL_NAME_num(listed.get()); ++i)
    if (sk_GENERAL_NAME_value(listed.get(), i)->type == (is_address ? GEN_IPADD : GEN_DNS))
      return X509_V_OK;

  // OpenSSL compares the names of a certificate only, so a copy gets this alternative name.
  const std::string alternative = is_address ? "IP:" + bare_host(name) : "DNS:" + name;
  const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
      X509V3_EXT_nconf_nid(nullptr, nullptr, NID_subject_alt_name, alternative.c_str()));
  const Owned<X509, X509_free> copy(X509_dup(certificate));
  if (!extension || !copy) return X509_V_ERR_OUT_OF_MEM;
  X509_EXTENSION_free(
      X509_delete_ext(copy.get(), X509_get_ext_by_NID(copy.get(), NID_subject_alt_name, -1)));
  if (X509_add_ext(copy.get(), extension.get(), -1) != 1 || !decode_extensions(copy.get()))
    return X509_V_ERR_INVALID_EXTENSION;
  return NAME_CONSTRAINTS_check(copy.get(), constraints);
}

// The exception "critical extension". OpenSSL accepts these even though nothing here obeys them.
bool has_unprocessed_critical_extension(const X509* certificate) {
  const auto is_critical = [certificate](int type) {
    const int place = X509_get_ext_by_NID(certificate, type, -1);
    return place >= 0 && X509_EXTENSION_get_critical(X509_get_ext(certificate, place)) == 1;
  };
  constexpr std::array kUnprocessed = {NID_crl_distribution_points, NID_id_pkix_OCSP_noCheck,
                                       NID_sbgp_ipAddrBlock, NID_sbgp_autonomousSysNum};
  return std::ranges::any_of(kUnprocessed, is_critical);
}

// Applies the exceptions that accept less than OpenSSL to a path that OpenSSL has accepted.
int check_as_java_does(const CertificatePath& path, const PathRules& rules) {
  // 1 stands for basicConstraints, and 3 for a self-signed certificate of version 1.
  const int mark = X509_check_ca(path.back());
  if (mark != 1 && mark != 3 && !rules.allows_unmarked_anchor) return X509_V_ERR_INVALID_CA;
  for (size_t i = 0; i + 1 < path.size(); ++i) {
    if (has_unprocessed_critical_extension(path[i])) return X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION;
    const auto constraints =
        extension_of<NAME_CONSTRAINTS, NAME_CONSTRAINTS_free>(path[i], NID_name_constraints);
    for (size_t below = 0; constraints && below < i; ++below) {
      // Name constraints skip self-issued intermediates.
      if (below > 0 && (X509_get_extension_flags(path[below]) & EXFLAG_SI) != 0) continue;
      if (const int error = check_common_name(path[below], constraints.get()); error != X509_V_OK)
        return error;
    }
  }
  return permits_use(path.front(), rules.use) ? X509_V_OK : X509_V_ERR_INVALID_PURPOSE;
}

// The exception "issuer by name": a depth-first search for paths whose names link the leaf to a
// trust anchor. OpenSSL's own search commits to one issuer at each step, so it fails on
// cross-signed and reissued CAs. This class only proposes paths, and validates none itself.
class PathSearch {
 public:
  PathSearch(X509_STORE_CTX* lookups, const std::vector<X509*>& others, const PathRules& rules)
      : lookups_(lookups), others_(others), rules_(rules) {}

  int verify(X509* leaf) {
    path_ = {leaf};
    const auto is_leaf = [leaf](X509* anchor) { return X509_cmp(anchor, leaf) == 0; };
    if (!any_anchor(X509_get_subject_name(leaf), is_leaf))
      return reaches_anchor() ? X509_V_OK : error_;
    // The exception "pinned certificate". The key is the first thing that OpenSSL checks.
    const int error = validate_with_openssl(path_, rules_);
    return error == X509_V_ERR_EE_KEY_TOO_SMALL ? error : X509_V_OK;
  }

 private:
  template <class Accepts>
  bool any_anchor(const X509_NAME* subject, Accepts accepts) const {
    const CertificateStack anchors(X509_STORE_CTX_get1_certs(lookups_, subject));
    for (int i = 0; i < sk_X509_num(anchors.get()); ++i) {
      X509* const anchor = sk_X509_value(anchors.get(), i);
      // The system's store can mark a CA as distrusted.
      if (X509_check_trust(anchor, trust_setting_for(rules_.use), 0) != X509_TRUST_REJECTED &&
          accepts(anchor))
        return true;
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
    // Java uses the authority key identifier only to choose the anchor.
    const auto wanted = extension_of<AUTHORITY_KEYID, AUTHORITY_KEYID_free>(
        path_.back(), NID_authority_key_identifier);
    if (X509_check_akid(anchor, wanted.get()) != X509_V_OK) return false;
    steps_left_ -= std::ssize(path_);
    if (steps_left_ < 0) return false;
    CertificatePath path = path_;
    path.push_back(anchor);
    int error = validate_with_openssl(path, rules_);
    if (error == X509_V_OK) error = check_as_java_does(path, rules_);
    // A wrong signature only shows that this was another CA of the same name.
    if (error != X509_V_ERR_CERT_SIGNATURE_FAILURE && error_ == kNoPath) error_ = error;
    return error == X509_V_OK;
  }

  static constexpr int kNoPath = X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;

  X509_STORE_CTX* const lookups_;
  const std::vector<X509*>& others_;
  const PathRules& rules_;
  std::vector<X509*> path_;  // begins with the leaf, and has no anchor yet
  ptrdiff_t steps_left_ = kPathStepsMax;
  int error_ = kNoPath;
};

}  // namespace

int verify_certificate_path(X509_STORE* trusted, X509* leaf, const std::vector<X509*>& others,
                            const PathRules& rules) {
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> lookups(X509_STORE_CTX_new());
  if (leaf == nullptr || !lookups ||
      X509_STORE_CTX_init(lookups.get(), trusted, leaf, nullptr) != 1)
    return X509_V_ERR_UNSPECIFIED;
  ERR_set_mark();
  const int result = PathSearch(lookups.get(), others, rules).verify(leaf);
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
  return may_sign && (X509_get_extension_flags(certificate) & EXFLAG_NSCERT) == 0 &&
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
    case X509_V_ERR_NO_EXPLICIT_POLICY:
      return text + ": a CA requires a certificate policy that is missing in the chain";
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
