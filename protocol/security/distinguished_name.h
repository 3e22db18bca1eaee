// Writes the subject of a certificate as Java's X500Principal.getName() does (RFC 2253), for
// example "CN=alice,OU=Orders,O=Example". That text is the principal of an mTLS client.
#pragma once

#include <string>

struct X509_name_st;

namespace quokka {

struct DistinguishedName {
  // As Java 17 writes it. It reads the bytes of every string type as UTF-8.
  std::string java;
  // With Java's escapes, but with strings decoded by their type and the parts of a multi-valued RDN
  // reversed. Releases up to 61bf79a did this, and stored ACLs may still depend on it.
  std::string decoded;
};

DistinguishedName distinguished_name(const X509_name_st* name);

// Removes the escapes that Java writes and releases up to 61bf79a did not: those of '=', and of a
// '#' that does not begin a value.
std::string without_java_only_escapes(const std::string& name);

}  // namespace quokka
