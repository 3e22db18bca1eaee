// Fetches small pages over HTTP or HTTPS, such as the keys of an identity provider.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/client/host_port.h"
#include "protocol/security/tls_context.h"

namespace quokka {

struct WebAddress {
  bool is_secure = false;
  HostPort server;
  std::string authority;  // host and port as the URL has them, for the header Host: some servers
                          // reject it with the usual port added
  std::string path;       // with the query
};
// "https://login.example.com/keys". INVALID_CONFIG says what is wrong.
Result<WebAddress> parse_web_address(std::string_view url);

// Waits on the calling thread, for `timeout` at most. Redirections are not followed. The error
// names the address and the reason.
Result<std::string> fetch_page(const WebAddress& from, std::shared_ptr<const TlsContext> tls,
                               Duration timeout);

// What is sent by POST.
struct WebForm {
  std::string authorization;  // the header, for example "Basic ..."
  std::string content;        // application/x-www-form-urlencoded
};
// Sends the form, and returns the page that answers it.
Result<std::string> post_form(const WebAddress& to, std::shared_ptr<const TlsContext> tls,
                              Duration timeout, const WebForm& form);

}  // namespace quokka
