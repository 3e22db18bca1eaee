// Hostname verification. A name matches if it does so for Java's HostnameChecker or for OpenSSL.
// Java allows more wildcards: `kafka-*.example.com`, `*.internal` and `*.*.svc.cluster.local`.
#pragma once

#include <string>
#include <string_view>

struct x509_st;

namespace quokka {

// `host` is a host name or an IP address. An address must be a subject alternative name. For a host
// name, the common name counts only if the certificate has no DNS names.
bool is_certificate_for(x509_st* certificate, std::string_view host);
// Also accepts what only ZooKeeper's Java client accepts: `address`, which `host` has resolved to,
// as an alternative name, or as the common name of a certificate without alternative names.
bool is_zookeeper_certificate_for(x509_st* certificate, std::string_view host,
                                  std::string_view address);

// Java uses the last common name, which is the most specific one. Empty if there is none.
std::string last_common_name(const x509_st* certificate);
bool is_ip_address(std::string_view host);
// Removes the trailing dot of a name, and the brackets and zone of an IPv6 address.
std::string bare_host(std::string_view host);

}  // namespace quokka
