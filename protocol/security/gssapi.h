// Kerberos through GSSAPI (RFC 2743 and 4121): credentials, and the security context with which a
// client and a service authenticate each other. MIT's library does the work. It is loaded on first
// use, because most brokers and tools run without Kerberos.
//
// The library reads krb5.conf and its environment variables, such as KRB5_CONFIG, KRB5_TRACE and
// KRB5RCACHENAME.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

struct gss_cred_id_struct;
struct gss_ctx_id_struct;

namespace quokka {

// A Kerberos credential of this process. It is immutable, so any thread may use it.
class GssCredential {
 public:
  struct Source {
    // Such as "kafka/broker-1.example.com@EXAMPLE.COM". If empty, the ticket cache supplies it.
    std::string principal;
    std::string key_tab;  // the keytab's path; if empty, only the ticket cache is used
    // Such as "FILE:/tmp/krb5cc_1000" or "MEMORY:name", or empty for the default cache. Services
    // need none.
    std::string ticket_cache;
  };

  // Acquires the credential of a service, which blocks on files. Fails with INVALID_CONFIG if the
  // keytab has no keys for the principal. The keys are read again for every client, so the keytab
  // may be replaced at any time.
  static Result<std::shared_ptr<const GssCredential>> of_service(const Source& source);
  // Acquires the credential of a client. With a keytab, it fetches tickets if there are none and
  // renews them after half their lifetime, which blocks on the KDC.
  static Result<std::shared_ptr<const GssCredential>> of_client(const Source& source);
  ~GssCredential();
  GssCredential(const GssCredential&) = delete;
  GssCredential& operator=(const GssCredential&) = delete;

  gss_cred_id_struct* get() const { return handle_; }

 private:
  explicit GssCredential(gss_cred_id_struct* handle) : handle_(handle) {}
  gss_cred_id_struct* const handle_;
};

// One side of a GSSAPI security context. Only one thread at a time may use it.
class GssContext {
 public:
  explicit GssContext(std::shared_ptr<const GssCredential> credential)
      : credential_(std::move(credential)) {}
  ~GssContext();
  GssContext(const GssContext&) = delete;
  GssContext& operator=(const GssContext&) = delete;

  // Performs the client's next step with a service such as "kafka@broker-1.example.com". Returns
  // the token to send, which may be empty. The first call has no input token, and blocks on the KDC
  // unless a ticket for the service is cached.
  Result<std::string> initiate(const std::string& service, std::string_view token);
  // Performs the service's next step. It blocks on files: the keytab, and the replay cache, whose
  // lock all processes of the user share.
  Result<std::string> accept(std::string_view token);
  bool is_established() const { return is_established_; }
  // Returns a principal such as "alice@EXAMPLE.COM", once accept() has established the context.
  const std::string& client() const { return client_; }

  // Adds integrity protection to a message, but does not encrypt it.
  Result<std::string> wrap(std::string_view message);
  Result<std::string> unwrap(std::string_view message);

 private:
  const std::shared_ptr<const GssCredential> credential_;
  gss_ctx_id_struct* context_ = nullptr;
  bool is_established_ = false;
  std::string client_;
};

// Returns default_realm from krb5.conf, or "" if it is not set.
std::string default_kerberos_realm();

}  // namespace quokka
