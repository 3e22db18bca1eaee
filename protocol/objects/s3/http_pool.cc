#include "protocol/objects/s3/http_pool.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <cstring>

#include "protocol/base/text_parts.h"
#include "protocol/client/http_proxy.h"
#include "protocol/client/libcurl.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

constexpr size_t kIdleConnectionsMax = 32;
constexpr long kIdleSecondsMax = 15;
constexpr long kSocketBufferBytes = 256 << 10;
constexpr size_t kHeaderBytesMax = 64 << 10;
constexpr size_t kErrorBodyBytesMax = 64 << 10;
// A transfer that trickles is ended after some timeouts, plus the time for its bytes at this rate.
constexpr int kTrickleTimeoutsMax = 6;
constexpr int64_t kBytesPerMillisecondMin = 16;
// The system's resolver waits five seconds for each name server that is down.
constexpr Duration kSlowLookupMax = Duration::seconds(30);
constexpr std::chrono::minutes kSlowLookupMemory(5);

std::string in_lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

std::string proxy_for_url(const std::string& url) {
  std::string host = in_lower_case(authority_in(url));
  if (!host.ends_with(']')) host = host.substr(0, host.rfind(':'));
  return http_proxy_for(*jvm_properties(), url.substr(0, url.find(':')), host);
}

// One request and its response.
class PooledTransfer {
 public:
  PooledTransfer(const PooledRequest& request, const std::string& ca_file, Duration timeout,
                 Duration lookup_time)
      : curl_(*libcurl()),
        request_(request),
        timeout_(timeout.to_millis() * request.timeout_factor),
        headers_(nullptr, curl_.slist_free_all),
        handle_(curl_.easy_init(), curl_.easy_cleanup) {
    set_connection(ca_file, Duration{timeout.us / 3} + lookup_time);
    set_proxy();
    set_message();
  }

  Result<PooledResponse> run(CURLM* multi, const CloseSignal& signal, int closed_event) {
    if (setup_ != CURLE_OK) return failure(setup_);
    if (curl_.multi_add_handle(multi, handle_.get()) != CURLM_OK) return failure(CURLE_FAILED_INIT);
    const CURLcode code = drive(multi, signal, closed_event);
    curl_.multi_remove_handle(multi, handle_.get());
    if (code != CURLE_OK && !response_.is_too_large) return failure(code);
    read_status();
    return std::move(response_);
  }

  bool is_in_lookup() const { return is_in_lookup_; }

 private:
  template <class Value>
  void set(CURLoption option, Value value) {
    if (setup_ == CURLE_OK) setup_ = curl_.easy_setopt(handle_.get(), option, value);
  }

  void set_proxy() {
    const std::string proxy = request_.may_use_proxy ? proxy_for_url(request_.url) : "";
    // Setting both, also to "", keeps libcurl from reading the environment.
    set(CURLOPT_PROXY, proxy.c_str());
    set(CURLOPT_NOPROXY, "");
    if (!proxy.starts_with("http")) return;
    const auto properties = jvm_properties();
    const std::string prefix = request_.url.substr(0, request_.url.find(':')) + ".proxy";
    const auto user = properties->find(prefix + "User"),
               password = properties->find(prefix + "Password");
    if (user == properties->end() || user->second.empty()) return;
    set(CURLOPT_PROXYUSERNAME, user->second.c_str());
    set(CURLOPT_PROXYPASSWORD, password == properties->end() ? "" : password->second.c_str());
  }

  void set_connection(const std::string& ca_file, Duration connect_timeout) {
    set(CURLOPT_ERRORBUFFER, reason_.data());
    set(CURLOPT_NOSIGNAL, 1L);
    set(kCurlProtocolsOption, long{CURLPROTO_HTTP | CURLPROTO_HTTPS});
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_RESOLVER_START_FUNCTION, &PooledTransfer::on_lookup);
    set(CURLOPT_RESOLVER_START_DATA, this);
    set(CURLOPT_SOCKOPTFUNCTION, &PooledTransfer::on_socket);
    set(CURLOPT_SOCKOPTDATA, this);
    set(CURLOPT_CONNECTTIMEOUT_MS, std::max<long>(connect_timeout.to_millis(), 1));
    set(CURLOPT_MAXAGE_CONN, kIdleSecondsMax);
    set(CURLOPT_BUFFERSIZE, kSocketBufferBytes);
    set(CURLOPT_UPLOAD_BUFFERSIZE, kSocketBufferBytes);
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    // Does not wait for a hanging DNS lookup. libcurl before 7.87 lacks this.
    curl_.easy_setopt(handle_.get(), CURLOPT_QUICK_EXIT, 1L);
    if (ca_file.empty()) return;
    set(CURLOPT_CAINFO, ca_file.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }

  void set_message() {
    // An empty value removes a header that libcurl would add.
    HeaderMap headers = request_.headers;
    headers.insert({{"expect", ""}, {"content-type", ""}});
    for (const auto& [name, value] : headers) {
      const std::string line = name + (value.empty() ? ":" : ": " + value);
      headers_.reset(curl_.slist_append(headers_.release(), line.c_str()));
      QUOKKA_CHECK(headers_ != nullptr, "no memory for an HTTP header");
    }
    set(CURLOPT_URL, request_.url.c_str());
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
    set(CURLOPT_USERAGENT, "Quokka");
    set(CURLOPT_HTTPHEADER, headers_.get());
    set(CURLOPT_HEADERFUNCTION, &PooledTransfer::on_header);
    set(CURLOPT_HEADERDATA, this);
    set(CURLOPT_WRITEFUNCTION, &PooledTransfer::on_body);
    set(CURLOPT_WRITEDATA, this);
    if (request_.method != "PUT" && request_.method != "POST") return;
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_.body.size()));
    // With a null pointer, libcurl would read the body from standard input.
    set(CURLOPT_POSTFIELDS, request_.body.empty() ? "" : text_of(request_.body).data());
  }

  CURLcode drive(CURLM* multi, const CloseSignal& signal, int closed_event) {
    auto begun_at = std::chrono::steady_clock::now();
    auto moved_at = begun_at;
    int64_t moved = 0;
    while (!signal.is_closed()) {
      int count = 0;
      const bool was_in_lookup = is_in_lookup_;
      if (curl_.multi_perform(multi, &count) != CURLM_OK) return CURLE_OUT_OF_MEMORY;
      if (const CURLMsg* done = curl_.multi_info_read(multi, &count)) return done->data.result;
      const auto now = std::chrono::steady_clock::now();
      // Only libcurl's connect timeout limits a lookup.
      if (was_in_lookup) begun_at = moved_at = now;
      if (const int64_t total = moved_bytes(); std::exchange(moved, total) != total) moved_at = now;
      const std::chrono::milliseconds earned(moved / kBytesPerMillisecondMin);
      const auto deadline =
          std::min(moved_at + timeout_, begun_at + kTrickleTimeoutsMax * timeout_ + earned);
      if (now >= deadline) return CURLE_OPERATION_TIMEDOUT;
      const int64_t left_ms = (deadline - now) / std::chrono::milliseconds(1) + 1;
      const int wait_ms = static_cast<int>(std::min<int64_t>(left_ms, 1000));
      curl_waitfd closed{closed_event, CURL_WAIT_POLLIN, 0};
      if (curl_.multi_poll(multi, &closed, 1, wait_ms, nullptr) != CURLM_OK)
        return CURLE_OUT_OF_MEMORY;
    }
    return CURLE_ABORTED_BY_CALLBACK;
  }

  int64_t moved_bytes() const {
    curl_off_t sent = 0;
    curl_.easy_getinfo(handle_.get(), CURLINFO_SIZE_UPLOAD_T, &sent);
    return sent + static_cast<int64_t>(header_bytes_ + response_.bytes);
  }

  void read_status() {
    long status = 0;
    curl_.easy_getinfo(handle_.get(), CURLINFO_RESPONSE_CODE, &status);
    response_.status = static_cast<int>(status);
  }

  static int on_lookup(void*, void*, void* transfer) {
    static_cast<PooledTransfer*>(transfer)->is_in_lookup_ = true;
    return 0;
  }

  static int on_socket(void* transfer, curl_socket_t, curlsocktype) {
    static_cast<PooledTransfer*>(transfer)->is_in_lookup_ = false;
    return CURL_SOCKOPT_OK;
  }

  // Both callbacks end the transfer with CURLE_WRITE_ERROR by returning 0.
  static size_t on_header(char* bytes, size_t, size_t count, void* transfer) {
    auto& self = *static_cast<PooledTransfer*>(transfer);
    self.header_bytes_ += count;
    if (self.header_bytes_ > kHeaderBytesMax) return 0;
    const std::string_view line(bytes, count);
    if (const size_t colon = line.find(':'); colon != std::string_view::npos)
      self.response_.headers[in_lower_case(line.substr(0, colon))] =
          trimmed(line.substr(colon + 1));
    return count;
  }

  static size_t on_body(char* bytes, size_t, size_t count, void* transfer) {
    return static_cast<PooledTransfer*>(transfer)->receive({bytes, count}) ? count : 0;
  }

  bool receive(std::string_view piece) {
    if (response_.status == 0) read_status();
    const bool is_direct = response_.is_success() && !request_.into.empty();
    const size_t body_bytes_max =
        response_.is_success() ? request_.body_bytes_max : kErrorBodyBytesMax;
    response_.is_too_large =
        response_.bytes + piece.size() > (is_direct ? request_.into.size() : body_bytes_max);
    if (response_.is_too_large) return false;
    if (is_direct)
      std::memcpy(request_.into.data() + response_.bytes, piece.data(), piece.size());
    else
      response_.body += piece;
    response_.bytes += piece.size();
    return true;
  }

  Error failure(CURLcode code) const {
    if (code == CURLE_ABORTED_BY_CALLBACK) return CloseSignal::error();
    std::string reason = reason_[0] == '\0' ? curl_.easy_strerror(code) : reason_.data();
    if (header_bytes_ > kHeaderBytesMax) reason = "the headers of the response are too large";
    const std::string message = authority_in(request_.url) + ": " + reason;
    if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
      return invalid_config(message + "; check quokka.remote.storage.ca.location and the endpoint");
    long tunnel_status = 0;
    curl_.easy_getinfo(handle_.get(), CURLINFO_HTTP_CONNECTCODE, &tunnel_status);
    if (tunnel_status == 407) return invalid_config(message + "; " + kProxyLoginRemedy);
    if (code == CURLE_OPERATION_TIMEDOUT) return {ErrorCode::REQUEST_TIMED_OUT, message};
    return {ErrorCode::NETWORK_EXCEPTION, message};
  }

  const Libcurl& curl_;
  const PooledRequest& request_;
  const std::chrono::milliseconds timeout_;
  CURLcode setup_ = CURLE_OK;
  std::array<char, CURL_ERROR_SIZE> reason_{};
  size_t header_bytes_ = 0;
  bool is_in_lookup_ = false;
  PooledResponse response_;
  std::unique_ptr<curl_slist, decltype(Libcurl::slist_free_all)> headers_;
  const std::unique_ptr<CURL, decltype(Libcurl::easy_cleanup)> handle_;  // Refers to the above.
};

}  // namespace

std::string PooledResponse::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? "" : found->second;
}

// Without the eventfd, a transfer still notices close() within a second.
HttpPool::HttpPool(std::string ca_file, Duration timeout)
    : ca_file_(std::move(ca_file)), timeout_(timeout), closed_event_(::eventfd(0, EFD_CLOEXEC)) {}

HttpPool::~HttpPool() { ::close(closed_event_); }

Result<PooledResponse> HttpPool::send(const PooledRequest& request) {
  if (!libcurl()) return libcurl().error();
  for (const auto& [name, value] : request.headers) {
    if (std::ranges::any_of(value, [](unsigned char c) { return c < ' '; }))
      return invalid_config("the value for the header " + name + " contains a control character");
  }
  Connection connection = take_connection();
  Result<PooledResponse> response = transfer(request, connection);
  std::vector<Connection> suspect;  // They are closed after the lock is released.
  const MutexLock lock(mutex_);
  // The idle connections may lead to the same dead server, so a retry opens a new one.
  if (!response) suspect.swap(idle_);
  if (response && idle_.size() < kIdleConnectionsMax) idle_.push_back(std::move(connection));
  return response;
}

// libcurl has one timeout for the lookup and for connecting, and divides it among a host's
// addresses. It stays short while lookups are quick, so that a dead address is passed over soon.
Result<PooledResponse> HttpPool::transfer(const PooledRequest& request,
                                          const Connection& connection) {
  const auto now = std::chrono::steady_clock::now();
  if (now >= lookups_slow_until_.load()) {
    PooledTransfer quick(request, ca_file_, timeout_, {});
    Result<PooledResponse> response = quick.run(connection.get(), signal_, closed_event_);
    if (response.code() != ErrorCode::REQUEST_TIMED_OUT || !quick.is_in_lookup()) return response;
    lookups_slow_until_ = now + kSlowLookupMemory;
  }
  return PooledTransfer(request, ca_file_, timeout_, kSlowLookupMax)
      .run(connection.get(), signal_, closed_event_);
}

void HttpPool::close() {
  signal_.close();
  ::eventfd_write(closed_event_, 1);
}

HttpPool::Connection HttpPool::take_connection() {
  const MutexLock lock(mutex_);
  if (idle_.empty()) return {libcurl()->multi_init(), libcurl()->multi_cleanup};
  Connection connection = std::move(idle_.back());
  idle_.pop_back();
  return connection;
}

std::string authority_in(std::string_view url) {
  const std::string_view rest = url.substr(url.find("://") + 3);
  return std::string(rest.substr(0, rest.find_first_of("/?#")));
}

}  // namespace quokka
