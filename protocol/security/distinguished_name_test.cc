// The expected names are what X500Principal.getName() of Java 17 returns for the same encoding.
#include "protocol/security/distinguished_name.h"

#include <gtest/gtest.h>
#include <openssl/x509.h>

#include <vector>

#include "protocol/base/owned.h"

namespace quokka {
namespace {

struct NameAttribute {
  const char* type;
  std::string value;
  int string_type = V_ASN1_UTF8STRING;
  bool joins_previous = false;
};

DistinguishedName name_with(const std::vector<NameAttribute>& attributes) {
  const Owned<X509_NAME, X509_NAME_free> name(X509_NAME_new());
  for (const NameAttribute& each : attributes)
    X509_NAME_add_entry_by_txt(name.get(), each.type, each.string_type,
                               reinterpret_cast<const unsigned char*>(each.value.data()),
                               static_cast<int>(each.value.size()), -1,
                               each.joins_previous ? -1 : 0);
  return distinguished_name(name.get());
}

TEST(DistinguishedName, EscapesWhatJavaEscapes) {
  EXPECT_EQ(name_with({{"OU", "a=#b"}, {"CN", "x, y"}}).java, R"(CN=x\, y,OU=a\=\#b)");
  EXPECT_EQ(name_with({{"CN", std::string("a\0b", 3)}}).java, R"(CN=a\00b)");
  EXPECT_EQ(name_with({{"CN", "  a b  "}}).java, R"(CN=\ \ a b\ \ )");
  EXPECT_EQ(name_with({}).java, "");
}

TEST(DistinguishedName, ReadsStringTypesAsJavaDoes) {
  const DistinguishedName wide = name_with({{"CN", std::string("\0a\0b", 4), V_ASN1_BMPSTRING}});
  EXPECT_EQ(wide.java, R"(CN=\00a\00b)");
  EXPECT_EQ(wide.decoded, "CN=ab");
  EXPECT_EQ(name_with({{"CN", "a\xfc", V_ASN1_T61STRING}}).java, "CN=a\ufffd");
  EXPECT_EQ(name_with({{"CN", "12", V_ASN1_NUMERICSTRING}}).java, "CN=#12023132");
}

TEST(DistinguishedName, KeepsTheOrderWithinAnRdn) {
  const DistinguishedName name =
      name_with({{"O", "x"}, {"CN", "b"}, {"OU", "a", V_ASN1_UTF8STRING, true}});
  EXPECT_EQ(name.java, "CN=b+OU=a,O=x");
  EXPECT_EQ(name.decoded, "OU=a+CN=b,O=x");
}

TEST(DistinguishedName, TheFormerSpellingLacksTwoEscapes) {
  EXPECT_EQ(without_java_only_escapes(R"(CN=\#1 \#2,OU=a\=\#b\,c\\)"), R"(CN=\#1 #2,OU=a=#b\,c\\)");
}

}  // namespace
}  // namespace quokka
