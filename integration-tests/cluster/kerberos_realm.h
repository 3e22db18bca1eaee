// A private Kerberos realm for one test, QUOKKA.TEST.
#pragma once

#include <string>
#include <vector>

#include "integration-tests/cluster/child.h"

namespace quokka {

// Runs a Kerberos KDC on a loopback port. Processes that the test starts meanwhile use this KDC.
class KerberosRealm {
 public:
  KerberosRealm();
  ~KerberosRealm();
  KerberosRealm(const KerberosRealm&) = delete;
  KerberosRealm& operator=(const KerberosRealm&) = delete;

  void stop_kdc() { kdc_.kill(); }
  void start_kdc();

  std::string path(const std::string& file) const { return directory_ + "/" + file; }
  void add(const std::string& principal, const std::string& ticket_life = "1hour");
  // Generates new keys for the principal and writes them to this keytab only.
  std::string key_tab(const std::string& principal, const std::string& file);
  // Returns how often the principal has authenticated to the KDC.
  int logins(const std::string& principal) const;

 private:
  void admin(const std::string& command);
  void run(const std::vector<std::string>& command);

  std::string directory_;
  Child kdc_;
};

// Returns the entry for a JAAS file or sasl.jaas.config that authenticates with this keytab.
std::string kerberos_login_module(const std::string& principal, const std::string& key_tab);

}  // namespace quokka
