#include "protocol/security/host_name_match.h"

#include <arpa/inet.h>
#include <fnmatch.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>
#include <vector>

#include "protocol/base/owned.h"

namespace quokka {
namespace {

constexpr size_t kHostNameBytesMax = 255;

std::vector<std::string> dns_names_of(const X509* certificate) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> all(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(all.get(), i);
    if (name->type == GEN_DNS)
      names.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
                         static_cast<size_t>(ASN1_STRING_length(name->d.dNSName)));
  }
  return names;
}

// Returns the name in lower case with slashes for dots, because the * of fnmatch matches no slash.
// Returns "" if the name has a character that host names and wildcards do not have.
std::string labels_as_path(std::string name) {
  if (name.size() > kHostNameBytesMax) return {};
  for (char& c : name) {
    const auto byte = static_cast<unsigned char>(c);
    if (std::isalnum(byte) == 0 && c != '-' && c != '.' && c != '*') return {};
    c = c == '.' ? '/' : static_cast<char>(std::tolower(byte));
  }
  return name;
}

// A * stands for any part of one label. The last label must not have one.
bool matches_java_wildcard(const std::string& pattern, const std::string& host) {
  const std::string wanted = labels_as_path(pattern), given = labels_as_path(host);
  const size_t last_dot = wanted.rfind('/');
  if (given.empty() || last_dot == std::string::npos || last_dot + 1 == wanted.size() ||
      wanted.find('*', last_dot) != std::string::npos)
    return false;
  return ::fnmatch(wanted.c_str(), given.c_str(), FNM_PATHNAME) == 0;
}

}  // namespace

std::string last_common_name(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  int last = -1;
  for (int next = -1; (next = X509_NAME_get_index_by_NID(subject, NID_commonName, next)) >= 0;)
    last = next;
  if (last < 0) return {};
  unsigned char* utf8 = nullptr;
  const int length =
      ASN1_STRING_to_UTF8(&utf8, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, last)));
  if (length < 0) return {};
  std::string name(reinterpret_cast<const char*>(utf8), static_cast<size_t>(length));
  OPENSSL_free(utf8);
  return name;
}

bool is_certificate_for(X509* certificate, std::string_view host) {
  const std::string bare = bare_host(host);
  // For OpenSSL, a leading dot would match every subdomain.
  if (bare.empty() || bare.front() == '.') return false;
  if (is_ip_address(bare)) return X509_check_ip_asc(certificate, bare.c_str(), 0) == 1;
  if (X509_check_host(certificate, bare.data(), bare.size(), 0, nullptr) == 1) return true;
  std::vector<std::string> patterns = dns_names_of(certificate);
  if (patterns.empty()) patterns = {last_common_name(certificate)};
  return std::ranges::any_of(
      patterns, [&bare](const std::string& each) { return matches_java_wildcard(each, bare); });
}

bool is_zookeeper_certificate_for(X509* certificate, std::string_view host,
                                  std::string_view address) {
  if (is_certificate_for(certificate, host)) return true;
  if (!is_ip_address(address)) return false;
  return is_certificate_for(certificate, address) ||
         (X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1) < 0 &&
          last_common_name(certificate) == address);
}

bool is_ip_address(std::string_view host) {
  const std::string bare = bare_host(host);
  in6_addr parsed{};
  return ::inet_pton(AF_INET, bare.c_str(), &parsed) == 1 ||
         ::inet_pton(AF_INET6, bare.c_str(), &parsed) == 1;
}

std::string bare_host(std::string_view host) {
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.contains(':')) host = host.substr(0, host.find('%'));
  if (host.ends_with('.')) host.remove_suffix(1);
  return std::string(host);
}

}  // namespace quokka
