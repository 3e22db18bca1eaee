// Kerberos as GSSAPI presents it (RFC 2743 and 4121): credentials, and the context that a client
// and a service set up to know each other. MIT's library does the work. It is loaded when it is
// first needed, because most brokers and tools run without Kerberos.
//
// The library reads krb5.conf and its environment variables: KRB5_CONFIG, KRB5_TRACE,
// KRB5RCACHENAME and others.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

struct gss_cred_id_struct;
struct gss_ctx_id_struct;

namespace quokka {

// What proves who this process is. Immutable; any thread.
class GssCredential {
 public:
  struct Source {
    std::string
        principal;  // "kafka/broker-1.example.com@EXAMPLE.COM"; "": whoever the ticket cache is of
    std::string key_tab;       // a path; "": the ticket cache has to suffice
    std::string ticket_cache;  // "FILE:/tmp/krb5cc_1000", "MEMORY:name"; "": the default one.
                               // Services need none
  };

  // Of a service. Waits for files. INVALID_CONFIG if the key tab does not have the principal's
  // keys. They are read again for every client, so a key tab may be replaced at any time.
  static Result<std::shared_ptr<const GssCredential>> of_service(const Source& source);
  // Of a client. With a key tab, tickets are fetched when there are none and renewed when half of
  // their time is over, and this waits for the KDC.
  static Result<std::shared_ptr<const GssCredential>> of_client(const Source& source);
  ~GssCredential();
  GssCredential(const GssCredential&) = delete;
  GssCredential& operator=(const GssCredential&) = delete;

  gss_cred_id_struct* get() const { return handle_; }

 private:
  explicit GssCredential(gss_cred_id_struct* handle) : handle_(handle) {}
  gss_cred_id_struct* const handle_;
};

// One side of a context. One thread at a time.
class GssContext {
 public:
  explicit GssContext(std::shared_ptr<const GssCredential> credential)
      : credential_(std::move(credential)) {}
  ~GssContext();
  GssContext(const GssContext&) = delete;
  GssContext& operator=(const GssContext&) = delete;

  // The client's side towards a service, "kafka@broker-1.example.com". Returns what to send, which
  // may be nothing. The first call has no token yet, and waits for the KDC unless there is a ticket
  // for the service.
  Result<std::string> initiate(const std::string& service, std::string_view token);
  // The service's side. Waits for files: the key tab, and the replay cache, which all processes of
  // the user lock.
  Result<std::string> accept(std::string_view token);
  bool is_established() const { return is_established_; }
  // "alice@EXAMPLE.COM", once accept() has established the context.
  const std::string& client() const { return client_; }

  // A message whose origin the other side can check. It is not encrypted.
  Result<std::string> wrap(std::string_view message);
  Result<std::string> unwrap(std::string_view message);

 private:
  const std::shared_ptr<const GssCredential> credential_;
  gss_ctx_id_struct* context_ = nullptr;
  bool is_established_ = false;
  std::string client_;
};

// The realm of names without one. "" if krb5.conf has no default_realm.
std::string default_kerberos_realm();

}  // namespace quokka
