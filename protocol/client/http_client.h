// Sends HTTP and HTTPS requests with libcurl, for example for a token or the JWKS of an identity
// provider. Any thread may call these functions, and they block it.
//
// Redirects and proxies work as in Java's HttpURLConnection: at most 20 redirects are followed,
// never to another scheme, and the proxy comes from JVM system properties (http_proxy.h), never
// from the environment. Another host or port gets neither the request's headers, nor its body, nor
// the client certificate.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/security/tls_context.h"

namespace quokka {

struct HttpRequest {
  std::string url;
  std::shared_ptr<const TlsContext> tls = nullptr;  // Required for https.
  Duration timeout = Duration::seconds(10);         // Of the whole request, with its redirects.
  std::vector<std::string> headers = {};            // "Name: value"
  std::optional<std::string> form = std::nullopt;   // The body of a POST. A GET has none.
  std::optional<Duration> connect_timeout = std::nullopt;
};

struct HttpResponse {
  int status = 0;
  std::string body;  // Decompressed, and at most 1 MiB.
};

// Fails with INVALID_CONFIG if this is not an http or https URL, or if libcurl cannot be loaded.
Status check_http_url(const std::string& url);

// Returns the last response, whatever its status. Errors name the server: NETWORK_EXCEPTION,
// SASL_AUTHENTICATION_FAILED if its certificate is rejected, and INVALID_CONFIG for a URL or a
// redirect that cannot be used.
Result<HttpResponse> send_http(const HttpRequest& request);

// Returns the body if the status is 200 or 201. Otherwise the error has the status, and the body if
// that is a short text.
Result<std::string> successful_body(Result<HttpResponse> response);

inline Result<std::string> fetch_http(const HttpRequest& request) {
  return successful_body(send_http(request));
}

}  // namespace quokka
