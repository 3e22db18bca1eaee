#include "protocol/client/web_page.h"

#include <array>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <optional>

#include "protocol/client/tcp_streams.h"
#include "protocol/client/waiting_loop.h"
#include "protocol/security/current_tls.h"

namespace quokka {
namespace {

namespace http = boost::beast::http;

constexpr size_t kPageBytesMax = 1 << 20;
constexpr size_t kReasonBytesMax = 500;

// One request on one connection.
class Fetch {
 public:
  Fetch(WaitingLoop& loop, std::unique_ptr<Stream> stream)
      : loop_(loop), stream_(std::move(stream)) {
    parser_.body_limit(kPageBytesMax);
    parser_.eager(true);
  }

  Result<std::string> run(const std::string& request, MonoTime end) {
    const std::array<Bytes, 1> pieces{bytes_of(request)};
    std::optional<Status> sent;
    stream_->write(pieces, [&](Status status) { sent = std::move(status); });
    if (!wait([&] { return sent.has_value(); }, end))
      return failed("no answer within the time allowed");
    if (!*sent) return sent->error();
    while (!parser_.is_done()) {
      std::optional<Result<size_t>> read;
      stream_->read_some(MutableBytes(room_), [&](Result<size_t> got) { read = std::move(got); });
      if (!wait([&] { return read.has_value(); }, end))
        return failed("no answer within the time allowed");
      if (!*read) return read->error();
      if (Status taken = take(**read); !taken) return taken.error();
    }
    const int status = parser_.get().result_int();
    if (status != 200) {
      // The reason, if the server gives one in plain text or JSON.
      const std::string& why = parser_.get().body();
      const bool is_short =
          !why.empty() && why.size() <= kReasonBytesMax && why.find('<') == std::string::npos;
      return failed("the answer has status " + std::to_string(status) +
                    (is_short ? ": " + why : ""));
    }
    return std::move(parser_.get().body());
  }

 private:
  static Error failed(std::string why) { return {ErrorCode::NETWORK_EXCEPTION, std::move(why)}; }
  bool wait(const std::function<bool()>& condition, MonoTime end) {
    return loop_.run_until(condition, end - loop_.now());
  }

  // What the parser leaves is offered again with what follows.
  Status take(size_t count) {
    boost::system::error_code error;
    if (count == 0) {
      parser_.put_eof(error);
      return error || !parser_.is_done()
                 ? Status(failed("the connection was closed in the middle of the answer"))
                 : Status();
    }
    received_.append(reinterpret_cast<const char*>(room_.data()), count);
    for (;;) {
      const size_t used = parser_.put(boost::asio::buffer(received_), error);
      received_.erase(0, used);
      if (error == http::error::need_more)
        return received_.size() > kPageBytesMax ? Status(failed("the answer is too large"))
                                                : Status();
      if (error) return failed("the answer is not HTTP: " + error.message());
      if (parser_.is_done() || received_.empty() || used == 0) return {};
    }
  }

  WaitingLoop& loop_;
  std::unique_ptr<Stream> stream_;
  http::response_parser<http::string_body> parser_;
  std::array<uint8_t, 16384> room_{};
  std::string received_;
};

}  // namespace

Result<WebAddress> parse_web_address(std::string_view url) {
  const auto wrong = [&](std::string_view why) {
    return invalid_config("'" + std::string(url) + "' " + std::string(why));
  };
  WebAddress address;
  std::string_view rest = url;
  if (rest.starts_with("https://")) {
    address.is_secure = true;
    rest.remove_prefix(8);
  } else if (rest.starts_with("http://")) {
    rest.remove_prefix(7);
  } else {
    return wrong("does not begin with https://");
  }
  if (rest.find_first_of(" \t\r\n") != std::string_view::npos) return wrong("contains a blank");
  const size_t slash = std::min(rest.find_first_of("/?"), rest.size());
  const std::string_view authority = rest.substr(0, slash);
  address.path = std::string(rest.substr(slash));
  if (!address.path.starts_with('/')) address.path.insert(0, "/");
  const size_t colon = authority.rfind(':'), bracket = authority.rfind(']');  // of an IPv6 address
  const bool has_port =
      colon != std::string_view::npos && (bracket == std::string_view::npos || colon > bracket);
  const auto server = parse_servers(std::string(authority) + (has_port            ? ""
                                                              : address.is_secure ? ":443"
                                                                                  : ":80"));
  if (!server || server->size() != 1) return wrong("names no host");
  address.server = server->front();
  address.authority = std::string(authority);
  return address;
}

namespace {

Result<std::string> exchange(const WebAddress& with, std::shared_ptr<const TlsContext> tls,
                             Duration timeout, const std::string& request) {
  const std::string name = with.server.str();
  WaitingLoop loop;
  const MonoTime end = loop.now() + timeout;
  TcpStreams streams(loop.io_context(), loop, NameLookups::shared(), -1,
                     with.is_secure ? std::make_shared<CurrentTls>(std::move(tls)) : nullptr);
  std::optional<Result<std::unique_ptr<Stream>>> connected;
  streams.connect(with.server.host, with.server.port, timeout,
                  [&](Result<std::unique_ptr<Stream>> stream) { connected = std::move(stream); });
  loop.run_until([&] { return connected.has_value(); });
  if (!*connected) return connected->error();
  Result<std::string> page = Fetch(loop, std::move(**connected)).run(request, end);
  if (!page) return Error{page.code(), name + ": " + page.error().message};
  return page;
}

std::string head(std::string_view method, const WebAddress& address) {
  return std::string(method) + " " + address.path + " HTTP/1.1\r\nHost: " + address.authority +
         "\r\nAccept: application/json\r\nConnection: close\r\n";
}

}  // namespace

Result<std::string> fetch_page(const WebAddress& from, std::shared_ptr<const TlsContext> tls,
                               Duration timeout) {
  return exchange(from, std::move(tls), timeout, head("GET", from) + "\r\n");
}

Result<std::string> post_form(const WebAddress& to, std::shared_ptr<const TlsContext> tls,
                              Duration timeout, const WebForm& form) {
  return exchange(to, std::move(tls), timeout,
                  head("POST", to) + "Authorization: " + form.authorization +
                      "\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: " +
                      std::to_string(form.content.size()) + "\r\n\r\n" + form.content);
}

}  // namespace quokka
