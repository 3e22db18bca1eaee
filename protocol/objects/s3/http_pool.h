// Sends the HTTP requests of one object store over connections that it keeps open.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/mutex.h"
#include "protocol/objects/close_signal.h"

namespace quokka {

// The names are in lower case.
using HeaderMap = std::map<std::string, std::string>;

inline constexpr const char* kProxyLoginRemedy =
    "check -Dhttps.proxyUser and -Dhttps.proxyPassword, or their http forms, in KAFKA_OPTS";

struct PooledRequest {
  std::string method = "GET";
  std::string url = {};
  HeaderMap headers = {};
  Bytes body = {};
  // The body of a successful response goes to `into`, or to PooledResponse::body if that is empty.
  MutableBytes into = {};
  size_t body_bytes_max = 8 << 20;
  int timeout_factor = 1;  // For a request on which the server works for long.
  bool may_use_proxy = true;
};

struct PooledResponse {
  int status = 0;
  HeaderMap headers;
  std::string body;
  size_t bytes = 0;           // Received into either destination.
  bool is_too_large = false;  // The transfer was stopped, and the body is incomplete.

  bool is_success() const { return status / 100 == 2; }
  // Empty if the header is absent.
  std::string header(const std::string& name) const;
};

// Thread-safe. Each call blocks its thread and has a connection to itself. The pool follows no
// redirects and does not retry. The proxy comes from JVM system properties, as in http_client.h.
class HttpPool {
 public:
  // An empty `ca_file` selects the system's CAs. A request fails if no byte moves for `timeout`,
  // or if connecting takes a third of it. A slow name lookup gets 30 seconds more.
  HttpPool(std::string ca_file, Duration timeout);
  ~HttpPool();

  // Returns the response whatever its status. Errors are REQUEST_TIMED_OUT, INVALID_CONFIG for a
  // rejected certificate or proxy password, and NETWORK_EXCEPTION.
  Result<PooledResponse> send(const PooledRequest& request);

  // Returns false if the pool was closed before the time had passed.
  bool back_off(Backoff& backoff) { return signal_.back_off(backoff); }
  void close();

 private:
  // A multi handle of libcurl, which owns the open connections.
  using Connection = std::shared_ptr<void>;

  Connection take_connection();
  Result<PooledResponse> transfer(const PooledRequest& request, const Connection& connection);

  const std::string ca_file_;
  const Duration timeout_;
  const int closed_event_;  // An eventfd that wakes the transfers.
  CloseSignal signal_;
  std::atomic<std::chrono::steady_clock::time_point> lookups_slow_until_{};
  Mutex mutex_;
  std::vector<Connection> idle_ GUARDED_BY(mutex_);
};

// The host and port of an http or https URL, as the Host header has them.
std::string authority_in(std::string_view url);

}  // namespace quokka
