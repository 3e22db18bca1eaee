// The state that the TLS connections of a listener, or those to other brokers, share: certificates,
// trusted CAs, protocol versions and cipher suites.
#pragma once

#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/security/tls_settings.h"

struct ssl_ctx_st;
struct ssl_st;

namespace quokka {

using TlsFileTimes = std::vector<std::filesystem::file_time_type>;
// Returns when the keystore and the truststore were last written.
TlsFileTimes tls_file_times(const TlsSettings& settings);

// This class is immutable, so any thread may use it.
class TlsContext {
 public:
  enum class Side { server, client };
  // Reads the keystore and truststore. An INVALID_CONFIG error names the key, the file, the problem
  // and the fix.
  static Result<std::shared_ptr<const TlsContext>> make(const TlsSettings& settings, Side side);
  // Returns a new context if the keystore or truststore has changed since `context` was made, and
  // otherwise `context` itself.
  static Result<std::shared_ptr<const TlsContext>> reloaded(
      std::shared_ptr<const TlsContext> context);
  ~TlsContext();

  // Creates the session of one connection. The caller owns it.
  ssl_st* new_session() const;
  bool checks_host_name() const { return checks_host_name_; }
  // Returns whether this context trusts the certificate of `other`, ignoring its host name and
  // validity period.
  bool trusts(const TlsContext& other) const;
  // Returns the earliest expiry in its own certificate chain, or the maximum time if it has no
  // certificate.
  WallTime expires() const { return expires_; }
  // The host names and addresses for which its own certificate is valid.
  const std::set<std::string>& host_names() const { return host_names_; }
  // The distinguished name of its own certificate. Empty if it has none.
  const std::string& subject() const { return subject_; }

 private:
  TlsContext() = default;
  friend class TlsContextMaker;

  TlsSettings settings_;
  Side side_ = Side::client;
  TlsFileTimes file_times_;
  ssl_ctx_st* native_ = nullptr;
  bool checks_host_name_ = true;
  WallTime expires_{INT64_MAX};
  std::set<std::string> host_names_;
  std::string subject_;
};

}  // namespace quokka
