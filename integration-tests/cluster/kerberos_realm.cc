#include "integration-tests/cluster/kerberos_realm.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "integration-tests/cluster/local_cluster.h"
#include "protocol/base/check.h"

namespace quokka {
namespace {

void set(const char* name, const std::string& value) { ::setenv(name, value.c_str(), 1); }

}  // namespace

KerberosRealm::KerberosRealm() {
  char name[] = "/tmp/quokka-kerberos-XXXXXX";
  QUOKKA_CHECK(::mkdtemp(name) != nullptr, "cannot make a directory below /tmp");
  directory_ = name;
  const std::string address = "127.0.0.1:" + std::to_string(free_port());
  std::ofstream(path("krb5.conf"))
      << "[libdefaults]\n default_realm = QUOKKA.TEST\n dns_lookup_kdc = false\n dns_lookup_realm "
         "= false\n"
      << " dns_canonicalize_hostname = false\n rdns = false\n udp_preference_limit = 1\n"
      << " qualify_shortname = \"\"\n"
      << "[realms]\n QUOKKA.TEST = {\n  kdc = " << address << "\n }\n";
  std::ofstream(path("kdc.conf")) << "[kdcdefaults]\n kdc_listen = " << address
                                  << "\n kdc_tcp_listen = " << address << "\n"
                                  << "[realms]\n QUOKKA.TEST = {\n  database_name = "
                                  << path("principals") << "\n  key_stash_file = " << path("stash")
                                  << "\n }\n[logging]\n kdc = STDERR\n";
  set("KRB5_CONFIG", path("krb5.conf"));
  set("KRB5_KDC_PROFILE", path("kdc.conf"));
  set("KRB5CCNAME", "FILE:" + path("tickets"));
  set("KRB5RCACHEDIR", directory_);
  run({"/usr/sbin/kdb5_util", "create", "-s", "-P", "of this test"});
  start_kdc();
}

KerberosRealm::~KerberosRealm() {
  for (const char* each : {"KRB5_CONFIG", "KRB5_KDC_PROFILE", "KRB5CCNAME", "KRB5RCACHEDIR"})
    ::unsetenv(each);
  kdc_.kill();
  std::filesystem::remove_all(directory_);
}

void KerberosRealm::start_kdc() {
  const size_t before = kdc_.output().size();
  kdc_.start({"/usr/sbin/krb5kdc", "-n"}, path("kdc.log"));
  EXPECT_TRUE(eventually(20'000, [&] {
    return kdc_.output().find("commencing operation", before) != std::string::npos;
  })) << kdc_.output();
}

void KerberosRealm::add(const std::string& principal, const std::string& ticket_life) {
  admin("addprinc -randkey -maxlife " + ticket_life + " " + principal);
}

std::string KerberosRealm::key_tab(const std::string& principal, const std::string& file) {
  admin("ktadd -k " + path(file) + " " + principal);
  return path(file);
}

int KerberosRealm::logins(const std::string& principal) const {
  std::istringstream log(kdc_.output());
  int count = 0;
  for (std::string line; std::getline(log, line);)
    count += line.contains("AS_REQ") && line.contains(" " + principal + "@QUOKKA.TEST for");
  return count;
}

void KerberosRealm::admin(const std::string& command) {
  run({"/usr/sbin/kadmin.local", "-q", command});
}

void KerberosRealm::run(const std::vector<std::string>& command) {
  Child child;
  child.start(command, path("commands"));
  EXPECT_EQ(child.wait(30'000), 0)
      << "Debian's packages krb5-kdc and krb5-admin-server are needed\n"
      << child.last_lines();
}

std::string kerberos_login_module(const std::string& principal, const std::string& key_tab) {
  return "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "
         "keyTab=\"" +
         key_tab + "\" principal=\"" + principal + "@QUOKKA.TEST\";";
}

}  // namespace quokka
