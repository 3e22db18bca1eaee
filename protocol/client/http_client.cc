#include "protocol/client/http_client.h"

#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <cstdio>
#include <utility>

#include "protocol/base/owned.h"
#include "protocol/base/untrusted_text.h"
#include "protocol/client/http_proxy.h"
#include "protocol/client/libcurl.h"
#include "protocol/security/jvm_security.h"
#include "protocol/security/tls_export.h"

namespace quokka {
namespace {

constexpr size_t kHttpBodyBytesMax = 1 << 20;
constexpr size_t kReasonBytesMax = 500;
constexpr int kRedirectsMax = 20;

// The parts are in lower case. An IPv6 address has brackets.
struct HttpOrigin {
  std::string scheme, host, port;

  std::string name() const { return host + ":" + port; }
  bool operator==(const HttpOrigin&) const = default;
};

Result<HttpOrigin> origin_of(const std::string& url) {
  const auto wrong = [&url](const std::string& reason) {
    return invalid_config("'" + escape_controls(url) + "' " + reason);
  };
  if (!url.starts_with("https://") && !url.starts_with("http://"))
    return wrong("does not begin with https://");
  if (std::ranges::any_of(url, [](unsigned char c) { return c <= ' '; }))
    return wrong("contains a blank");
  const Result<Libcurl>& curl = libcurl();
  if (!curl) return curl.error();
  const std::unique_ptr<CURLU, decltype(curl->url_cleanup)> parsed(curl->url(), curl->url_cleanup);
  if (curl->url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK)
    return wrong("names no host");
  const auto part = [&](CURLUPart which) {
    char* found = nullptr;
    curl->url_get(parsed.get(), which, &found, CURLU_DEFAULT_PORT);
    std::string text = found == nullptr ? "" : found;
    curl->free(found);
    std::ranges::transform(text, text.begin(),
                           [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    return text;
  };
  if (!part(CURLUPART_USER).empty() || !part(CURLUPART_PASSWORD).empty())
    return invalid_config("the URL must not contain a user name or password");
  HttpOrigin origin{part(CURLUPART_SCHEME), part(CURLUPART_HOST), part(CURLUPART_PORT)};
  if (origin.host.empty() || origin.host.contains(',') || origin.port == "0")
    return wrong("names no host");
  return origin;
}

// One request and its response, on a connection of their own. It does not follow redirects, so
// that the proxy and the expected host name can be chosen for each of them.
class HttpTransfer {
 public:
  HttpTransfer(const Libcurl& curl, HttpOrigin origin)
      : curl_(curl),
        origin_(std::move(origin)),
        headers_(nullptr, curl.slist_free_all),
        handle_(curl.easy_init(), curl.easy_cleanup) {}

  // `tls` is nullptr for plain HTTP.
  Result<HttpResponse> run(const HttpRequest& request, const ExportedTls* tls) {
    set_connection(request);
    set_message(request);
    if (tls != nullptr) set_tls(*tls);
    const CURLcode code = setup_ == CURLE_OK ? curl_.easy_perform(handle_.get()) : setup_;
    if (code != CURLE_OK) return failure(code);
    long status = 0;
    curl_.easy_getinfo(handle_.get(), CURLINFO_RESPONSE_CODE, &status);
    return HttpResponse{static_cast<int>(status), std::move(body_)};
  }

  // The absolute URL to which the response redirects, or "".
  std::string location() const {
    char* url = nullptr;
    curl_.easy_getinfo(handle_.get(), CURLINFO_REDIRECT_URL, &url);
    return url == nullptr ? "" : url;
  }

 private:
  // An option that libcurl rejects fails the transfer, because most of them are restrictions.
  template <class Value>
  void set(CURLoption option, Value value) {
    if (setup_ == CURLE_OK) setup_ = curl_.easy_setopt(handle_.get(), option, value);
  }

  void set_pem(CURLoption option, const std::string& text) {
    curl_blob blob{const_cast<char*>(text.data()), text.size(), CURL_BLOB_NOCOPY};
    set(option, &blob);
  }

  // libcurl 7.76 reads CAs only from a file.
  void set_truststore(const std::string& pem) {
    truststore_.reset(::fdopen(::memfd_create("truststore", MFD_CLOEXEC), "w"));
    if (truststore_ && std::fputs(pem.c_str(), truststore_.get()) >= 0 &&
        std::fflush(truststore_.get()) == 0)
      set(CURLOPT_CAINFO, ("/proc/self/fd/" + std::to_string(::fileno(truststore_.get()))).c_str());
    else
      setup_ = CURLE_SSL_CACERT_BADFILE;
  }

  // libcurl treats 0 as no timeout, and rejects very long timeouts.
  void set_timeout(CURLoption option, Duration timeout) {
    set(option, std::clamp<long>(timeout.to_millis(), 1, INT32_MAX));
  }

  void set_connection(const HttpRequest& request) {
    set(CURLOPT_ERRORBUFFER, reason_.data());
    set(CURLOPT_NOSIGNAL, 1L);
    set(kCurlProtocolsOption, long{CURLPROTO_HTTP | CURLPROTO_HTTPS});
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    // Setting both, also to "", keeps libcurl from reading the environment.
    set(CURLOPT_PROXY, http_proxy_for(*jvm_properties(), origin_.scheme, origin_.host).c_str());
    set(CURLOPT_NOPROXY, "");
    set_timeout(CURLOPT_TIMEOUT_MS, request.timeout);
    if (request.connect_timeout) set_timeout(CURLOPT_CONNECTTIMEOUT_MS, *request.connect_timeout);
    // Does not wait for a hanging DNS lookup after the timeout. libcurl before 7.87 lacks this.
    curl_.easy_setopt(handle_.get(), CURLOPT_QUICK_EXIT, 1L);
  }

  void set_message(const HttpRequest& request) {
    std::vector<std::string> lines = {"Accept: application/json", "Cache-Control: no-cache",
                                      "Connection: close", "Expect:"};
    lines.insert(lines.end(), request.headers.begin(), request.headers.end());
    for (const std::string& line : lines) {
      headers_.reset(curl_.slist_append(headers_.release(), line.c_str()));
      QUOKKA_CHECK(headers_ != nullptr, "no memory for an HTTP header");
    }
    set(CURLOPT_URL, request.url.c_str());
    set(CURLOPT_USERAGENT, "Quokka");
    set(CURLOPT_HTTPHEADER, headers_.get());
    set(CURLOPT_ACCEPT_ENCODING, "gzip, deflate");
    set(CURLOPT_MAXFILESIZE, static_cast<long>(kHttpBodyBytesMax));
    set(CURLOPT_WRITEFUNCTION, &HttpTransfer::on_body);
    set(CURLOPT_WRITEDATA, this);
    if (!request.form) return;
    set(CURLOPT_POSTFIELDSIZE, static_cast<long>(request.form->size()));
    set(CURLOPT_POSTFIELDS, request.form->data());
  }

  void set_tls(const ExportedTls& tls) {
    tls_ = &tls;
    set(CURLOPT_SSL_VERIFYPEER, 1L);
    // on_tls_context() lets OpenSSL check the name, by the same rules as for brokers.
    set(CURLOPT_SSL_VERIFYHOST, 0L);
    set(CURLOPT_SSL_CTX_FUNCTION, &HttpTransfer::on_tls_context);
    set(CURLOPT_SSL_CTX_DATA, this);
    set(CURLOPT_CAINFO, static_cast<const char*>(nullptr));
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    if (tls.truststore_pem.empty())
      set(CURLOPT_SSL_OPTIONS, long{CURLSSLOPT_NO_PARTIALCHAIN});
    else
      set_truststore(tls.truststore_pem);
    if (tls.chain_pem.empty()) return;
    set_pem(CURLOPT_SSLCERT_BLOB, tls.chain_pem);
    set_pem(CURLOPT_SSLKEY_BLOB, tls.key_pem);
  }

  static CURLcode on_tls_context(CURL*, void* context, void* transfer) {
    const auto& self = *static_cast<const HttpTransfer*>(transfer);
    std::string host = self.origin_.host;
    if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
    return apply_exported_tls(*self.tls_, host, self.curl_.library, context)
               ? CURLE_OK
               : CURLE_SSL_CONNECT_ERROR;
  }

  // The limit applies after decompression. Returning 0 ends the transfer with CURLE_WRITE_ERROR.
  static size_t on_body(char* bytes, size_t, size_t count, void* transfer) {
    std::string& body = static_cast<HttpTransfer*>(transfer)->body_;
    if (body.size() + count > kHttpBodyBytesMax) return 0;
    body.append(bytes, count);
    return count;
  }

  Error failure(CURLcode code) const {
    std::string reason = reason_[0] == '\0' ? curl_.easy_strerror(code) : reason_.data();
    if (code == CURLE_WRITE_ERROR || code == CURLE_FILESIZE_EXCEEDED)
      reason = "the response is larger than " + std::to_string(kHttpBodyBytesMax) + " bytes";
    if (code != CURLE_PEER_FAILED_VERIFICATION)
      return {ErrorCode::NETWORK_EXCEPTION, origin_.name() + ": " + reason};
    return {ErrorCode::SASL_AUTHENTICATION_FAILED,
            origin_.name() + ": SSL handshake failed: the server's certificate is rejected (" +
                reason +
                "); check ssl.truststore.location and the certificate's subject alternative names"};
  }

  const Libcurl& curl_;
  const HttpOrigin origin_;
  const ExportedTls* tls_ = nullptr;
  CURLcode setup_ = CURLE_OK;
  std::array<char, CURL_ERROR_SIZE> reason_{};
  std::string body_;
  Owned<FILE, std::fclose> truststore_;
  std::unique_ptr<curl_slist, decltype(Libcurl::slist_free_all)> headers_;
  const std::unique_ptr<CURL, decltype(Libcurl::easy_cleanup)> handle_;  // Refers to the above.
};

bool is_redirect(int status) {
  return (status >= 300 && status <= 303) || status == 307 || status == 308;
}

// Turns `request` into the request that follows a redirect to `location`, and returns its origin.
Result<HttpOrigin> redirect(HttpRequest& request, const HttpOrigin& from, int status,
                            const std::string& location) {
  const auto rejected = [&from](const std::string& target) {
    return invalid_config(from.name() + ": a redirect to " + target + " is not followed");
  };
  if (!location.starts_with(from.scheme + "://")) return rejected("another scheme");
  Result<HttpOrigin> to = origin_of(location);
  if (!to) return rejected("an invalid URL");
  const bool becomes_get = request.form && status < 307;
  if (becomes_get) request.form.reset();
  if (request.form && *to != from) return rejected(to->name() + " that would send it the form");
  if (becomes_get || *to != from) request.headers.clear();
  request.url = location;
  return to;
}

}  // namespace

Status check_http_url(const std::string& url) {
  const Result<HttpOrigin> origin = origin_of(url);
  return origin ? Status() : Status(origin.error());
}

Result<HttpResponse> send_http(const HttpRequest& request) {
  Result<HttpOrigin> origin = origin_of(request.url);
  if (!origin) return origin.error();
  std::optional<ExportedTls> tls;
  if (origin->scheme == "https") {
    if (request.tls == nullptr) return invalid_config(origin->name() + ": TLS is not configured");
    tls = export_tls(*request.tls);
  }
  const auto begin = std::chrono::steady_clock::now();
  HttpRequest next = request;
  for (int redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    const auto used = std::chrono::steady_clock::now() - begin;
    next.timeout = Duration::micros(request.timeout.us - used / std::chrono::microseconds(1));
    HttpTransfer transfer(*libcurl(), *origin);
    Result<HttpResponse> response = transfer.run(next, tls ? &*tls : nullptr);
    const std::string location = transfer.location();
    if (!response || !is_redirect(response->status) || location.empty()) return response;
    const Result<HttpOrigin> target = redirect(next, *origin, response->status, location);
    if (!target) return target.error();
    if (tls && *target != *origin) tls->chain_pem.clear();
    *origin = *target;
  }
  return invalid_config(origin->name() + ": more than " + std::to_string(kRedirectsMax) +
                        " redirects");
}

Result<std::string> successful_body(Result<HttpResponse> response) {
  if (!response) return response.error();
  if (response->status == 200 || response->status == 201) return std::move(response->body);
  const std::string& reason = response->body;
  const bool is_short_text =
      !reason.empty() && reason.size() <= kReasonBytesMax && !reason.contains('<');
  return Error{ErrorCode::NETWORK_EXCEPTION, "the response has status " +
                                                 std::to_string(response->status) +
                                                 (is_short_text ? ": " + reason : "")};
}

}  // namespace quokka
