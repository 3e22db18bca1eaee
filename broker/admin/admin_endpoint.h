// A small HTTP server for people and probes: /metrics, /health/live, /health/ready. It changes nothing. Pages below /health/ need no password, since
// probes have none. Without a password, a request under a foreign Host header gets only the status and the first line of those pages, so their
// first lines must not name topics, groups or clients.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/admin/allowed_hosts.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/security/current_tls.h"

namespace quokka {

struct AdminSettings {
  std::string host = "127.0.0.1";  // an address, a name or "": see broker/net/listening_sockets.h
  uint16_t port = 9644;            // 0: the kernel picks one
  size_t connections_max = 64;
  Duration request_timeout = Duration::seconds(10);  // from accept to the last byte of the answer
  std::string user, password;                        // without a password everybody may read everything
  std::shared_ptr<const CurrentTls> tls;             // nullptr: plain HTTP
  std::shared_ptr<AllowedHosts> hosts = std::make_shared<AllowedHosts>();  // checked only if there is no password
  bool is_health_port = false;  // accepts every Host header and lists no pages (health_port.h)
};

// The parts of a request that a private page needs to decide who may see it.
struct AdminRequest {
  std::string query;
  std::string peer;  // the client's IP address
  // The header Quokka-Records-Password, still percent-encoded.
  std::optional<std::string> records_password;
};

class LateAnswer;

struct AdminAnswer {
  int status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body;
  std::shared_ptr<LateAnswer> late = nullptr;  // if set, the response is sent when this has an answer, and the other members are ignored
};

// For pages that have to ask others first: the page returns at once, and whoever finds out the answer sets it, on any thread. Other pages are served
// meanwhile. Without an answer within AdminSettings::request_timeout the page is a 503.
class LateAnswer {
 public:
  void set(AdminAnswer answer) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    answer_ = std::move(answer);
  }
  std::optional<AdminAnswer> take() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return std::exchange(answer_, std::nullopt);
  }

 private:
  Mutex mutex_;
  std::optional<AdminAnswer> answer_ GUARDED_BY(mutex_);
};

// Runs on a thread of its own, so that a slow scrape delays no client. The pages are called on that thread.
class AdminEndpoint {
 public:
  using Page = std::function<AdminAnswer(const std::string& query)>;
  // A page with confidential content. Browsers do not store it, and do not get it on behalf of
  // another site.
  using PrivatePage = std::function<AdminAnswer(const AdminRequest&)>;

  // By exact path, "/metrics" for instance. "/pages" lists them, and so does "/" for those who do not ask for HTML: scripts, curl.
  AdminEndpoint(AdminSettings settings, std::map<std::string, Page> pages,
                std::map<std::string, PrivatePage> private_pages = {});
  ~AdminEndpoint();

  // Binds and serves. Returns the port; the error names the address and what to do.
  Result<uint16_t> start();
  void stop();

 private:
  struct Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quokka
