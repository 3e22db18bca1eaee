// What TLS connections of a listener, or to other brokers, have in common: certificates, whom they
// trust, versions and ciphers.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/security/tls_settings.h"

struct ssl_ctx_st;
struct ssl_st;

namespace quokka {

// Immutable. Any thread.
class TlsContext {
 public:
  enum class Side { server, client };
  // Reads the files. INVALID_CONFIG names the key, the file, what is wrong and what to do.
  static Result<std::shared_ptr<const TlsContext>> make(const TlsSettings& settings, Side side);
  ~TlsContext();

  // For one connection. The caller owns it.
  ssl_st* new_session() const;
  bool checks_host_name() const { return checks_host_name_; }
  // Whether connections of this context accept the certificate of `other`, but for its name and
  // time.
  bool trusts(const TlsContext& other) const;
  // When its own certificate, or one above it, expires first. The largest time there is if it has
  // none.
  WallTime expires() const { return expires_; }
  // The host names and addresses for which its own certificate is valid.
  const std::set<std::string>& host_names() const { return host_names_; }
  // The distinguished name of its own certificate. Empty if it has none.
  const std::string& subject() const { return subject_; }

 private:
  TlsContext() = default;
  friend class TlsContextMaker;

  ssl_ctx_st* native_ = nullptr;
  bool checks_host_name_ = true;
  WallTime expires_{INT64_MAX};
  std::set<std::string> host_names_;
  std::string subject_;
};

}  // namespace quokka
