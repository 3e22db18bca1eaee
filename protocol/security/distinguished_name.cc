#include "protocol/security/distinguished_name.h"

#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/hex_text.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// The types that RFC 2253 names. Any other is written as its OID, with its value in hexadecimal.
constexpr std::array<std::pair<int, std::string_view>, 9> kNames = {{
    {NID_commonName, "CN"},
    {NID_localityName, "L"},
    {NID_stateOrProvinceName, "ST"},
    {NID_organizationName, "O"},
    {NID_organizationalUnitName, "OU"},
    {NID_countryName, "C"},
    {NID_streetAddress, "STREET"},
    {NID_domainComponent, "DC"},
    {NID_userId, "UID"},
}};

constexpr int kJavaStringTypes[] = {V_ASN1_PRINTABLESTRING, V_ASN1_UTF8STRING,    V_ASN1_T61STRING,
                                    V_ASN1_IA5STRING,       V_ASN1_GENERALSTRING, V_ASN1_BMPSTRING};

std::string escaped(std::string_view value) {
  const size_t first = value.find_first_not_of(" \r"), last = value.find_last_not_of(" \r");
  std::string text;
  for (size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\0') {
      text += "\\00";
      continue;
    }
    const bool is_outer_blank = i < first || i > last;
    if (is_outer_blank || std::string_view(",=+<>#;\"\\").contains(value[i])) text += '\\';
    text += value[i];
  }
  return text;
}

std::string in_digits(const ASN1_STRING* value) {
  unsigned char* der = nullptr;
  const int size = i2d_ASN1_PRINTABLE(value, &der);
  std::string text = "#" + lower_hex(Bytes(der, static_cast<size_t>(std::max(size, 0))));
  OPENSSL_free(der);
  return text;
}

// Bytes that are not UTF-8 become U+FFFD.
std::string bytes_as_utf8(const ASN1_STRING* value) {
  const unsigned char* const bytes = ASN1_STRING_get0_data(value);
  const int size = ASN1_STRING_length(value);
  std::string text;
  for (int at = 0; at < size;) {
    unsigned long character = 0;
    const int length = UTF8_getc(bytes + at, size - at, &character);
    if (length > 0)
      text.append(reinterpret_cast<const char*>(bytes + at), static_cast<size_t>(length));
    else
      text += "\xef\xbf\xbd";
    at += std::max(length, 1);
  }
  return text;
}

std::string java_text(const ASN1_STRING* value) {
  const bool is_string =
      std::ranges::find(kJavaStringTypes, ASN1_STRING_type(value)) != std::end(kJavaStringTypes);
  return is_string ? escaped(bytes_as_utf8(value)) : in_digits(value);
}

std::string decoded_text(const ASN1_STRING* value) {
  unsigned char* utf8 = nullptr;
  const int size = ASN1_STRING_to_UTF8(&utf8, value);
  if (size < 0) return in_digits(value);
  std::string text = escaped({reinterpret_cast<const char*>(utf8), static_cast<size_t>(size)});
  OPENSSL_free(utf8);
  return text;
}

DistinguishedName attribute_text(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* const type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(entry);
  for (const auto& [number, name] : kNames)
    if (OBJ_obj2nid(type) == number)
      return {std::string(name) + "=" + java_text(value),
              std::string(name) + "=" + decoded_text(value)};
  std::array<char, 128> oid{};
  OBJ_obj2txt(oid.data(), oid.size(), type, 1);
  const std::string text = std::string(oid.data()) + "=" + in_digits(value);
  return {text, text};
}

}  // namespace

DistinguishedName distinguished_name(const X509_name_st* name) {
  // The last RDN of the certificate is the most specific one, and is written first.
  std::vector<std::string> java, decoded;
  int rdn = -1;
  for (int i = X509_NAME_entry_count(name) - 1; i >= 0; --i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(name, i);
    const DistinguishedName attribute = attribute_text(entry);
    if (std::exchange(rdn, X509_NAME_ENTRY_set(entry)) == X509_NAME_ENTRY_set(entry)) {
      java.back() = attribute.java + "+" + java.back();
      decoded.back() += "+" + attribute.decoded;
    } else {
      java.push_back(attribute.java);
      decoded.push_back(attribute.decoded);
    }
  }
  return {joined(java, ","), joined(decoded, ",")};
}

std::string without_java_only_escapes(const std::string& name) {
  std::string text;
  bool begins_value = true;  // A mapping rule may have removed the attribute type.
  for (size_t i = 0; i < name.size(); ++i) {
    const bool is_escape = name[i] == '\\' && i + 1 < name.size();
    if (is_escape) {
      ++i;
      if (name[i] != '=' && (name[i] != '#' || begins_value)) text += '\\';
    }
    text += name[i];
    begins_value = !is_escape && name[i] == '=';
  }
  return text;
}

}  // namespace quokka
