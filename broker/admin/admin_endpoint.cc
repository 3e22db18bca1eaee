#include "broker/admin/admin_endpoint.h"

#include <pthread.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <chrono>
#include <optional>
#include <thread>
#include <vector>

#include "broker/net/listening_sockets.h"
#include "protocol/base/crash_report.h"
#include "protocol/base/ip_address.h"
#include "protocol/base/log.h"
#include "protocol/base/untrusted_text.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using asio::ip::tcp;

constexpr size_t kRequestBytesMax = 16 << 10;
constexpr std::chrono::milliseconds kLateAnswerLookedFor(5);

using TlsStream = asio::ssl::stream<beast::tcp_stream>;

// Files that the dashboard loads, such as /dashboard/plots.js. They are left out of the list of pages.
bool is_file(const std::string& path) { return path.find('.') != std::string::npos; }

struct Served {
  const std::map<std::string, AdminEndpoint::Page> pages;
  const std::map<std::string, AdminEndpoint::PrivatePage> private_pages;
  const std::string authorization;  // what the header of that name must say; "" if everybody may read everything
  AllowedHosts& hosts;
  const bool is_health_port;
};

// One request and its answer, then the end: probes and scrapes come seldom. `S`: beast::tcp_stream or TlsStream.
template <class S>
class Exchange : public std::enable_shared_from_this<Exchange<S>> {
 public:
  Exchange(S stream, Duration limit, std::shared_ptr<size_t> open, const Served& served)
      : stream_(std::move(stream)),
        open_(std::move(open)),
        served_(served),
        deadline_(std::chrono::steady_clock::now() + std::chrono::microseconds(limit.us)),
        pause_(stream_.get_executor()) {
    ++*open_;
    beast::get_lowest_layer(stream_).expires_at(deadline_);
    parser_.header_limit(kRequestBytesMax);
    parser_.body_limit(kRequestBytesMax);
  }
  ~Exchange() { --*open_; }

  void begin() {
    if constexpr (std::is_same_v<S, TlsStream>)
      stream_.async_handshake(TlsStream::server, [self = this->shared_from_this()](const beast::error_code& error) {
        if (!error) self->read();
      });
    else
      read();
  }

 private:
  void read() {
    http::async_read(stream_, buffer_, parser_, [self = this->shared_from_this()](const beast::error_code& error, size_t) {
      if (!error) self->answer();
    });
  }

  bool is_allowed(const std::string& path) const {
    if (served_.authorization.empty() || path.starts_with("/health/")) return true;
    const auto given = parser_.get()[http::field::authorization];
    // Digests have one length, so the time of the comparison tells nothing about the password.
    return are_equal_secrets(digest_of(Digest::sha256, bytes_of(std::string_view(given.data(), given.size()))),
                             digest_of(Digest::sha256, bytes_of(served_.authorization)));
  }

  // A browser sends a password only to the site for which it was entered, so a password defeats DNS rebinding by itself.
  bool has_foreign_host() const { return served_.authorization.empty() && !served_.hosts.allows(host()); }

  std::string_view host() const {
    const auto given = parser_.get()[http::field::host];
    return {given.data(), given.size()};
  }

  AdminAnswer reject_host() const {
    constexpr size_t kShownBytesMax = 300;
    const std::string advice = "'" + escape_controls(host().substr(0, kShownBytesMax)) +
                               "' is not a name or address of this machine. Add it to quokka.admin.allowed.hosts, or set "
                               "quokka.admin.password";
    log_warn_every(Duration::seconds(60), "Rejected an HTTP request: its Host header {}", advice);
    return {403, "text/plain; charset=utf-8", "The Host header " + advice + ".\n"};
  }

  AdminAnswer answer_privately(const AdminEndpoint::PrivatePage& page, std::string query) {
    const auto& request = parser_.get();
    is_private_ = true;
    // Browsers name the origin of a request in this header. "same-site" includes other ports of
    // this host, and "none" is an address that the user typed.
    if (const auto site = request["Sec-Fetch-Site"];
        !site.empty() && site != "same-origin" && site != "none")
      return {403, "text/plain; charset=utf-8", "Other web sites cannot request this page.\n"};
    beast::error_code error;
    const std::string address =
        beast::get_lowest_layer(stream_).socket().remote_endpoint(error).address().to_string();
    if (error) return {400, "text/plain; charset=utf-8", "The client's address is unknown.\n"};
    AdminRequest passed{std::move(query), canonical_ip_address(address).value_or(address),
                        std::nullopt};
    if (const auto given = request.find("Quokka-Records-Password"); given != request.end())
      passed.records_password = std::string(given->value());
    return page(passed);
  }

  void answer() {
    const auto& request = parser_.get();
    std::string target(request.target());
    size_t query = target.find('?');
    std::string path = target.substr(0, query);
    AdminAnswer made;
    auto page = served_.pages.find(path);
    // Clients that do not accept HTML, such as curl, get the list of pages for /.
    if (path == "/" && request[http::field::accept].find("text/html") == std::string_view::npos) page = served_.pages.end();
    if (served_.is_health_port && page == served_.pages.end()) return send({404, "text/plain; charset=utf-8", "not found\n"});
    is_foreign_ = !served_.is_health_port && has_foreign_host();
    if (is_foreign_ && (!path.starts_with("/health/") || page == served_.pages.end())) return send(reject_host());
    if (!is_allowed(path)) {
      made = {401, "text/plain; charset=utf-8", "a user name and a password are needed\n"};
      response_.set(http::field::www_authenticate, "Basic realm=\"quokka\"");
    } else if (request.method() != http::verb::get && request.method() != http::verb::head) {
      made = {405, "text/plain; charset=utf-8", "only GET and HEAD\n"};
    } else if (page != served_.pages.end()) {
      made = page->second(query == std::string::npos ? std::string() : target.substr(query + 1));
    } else if (const auto private_page = served_.private_pages.find(path);
               private_page != served_.private_pages.end()) {
      made =
          answer_privately(private_page->second,
                           query == std::string::npos ? std::string() : target.substr(query + 1));
    } else {
      made.status = path == "/" || path == "/pages" ? 200 : 404;
      made.body = made.status == 200 ? "pages:\n" : "no such page; there are:\n";
      for (const auto& [known, unused] : served_.pages)
        if (!is_file(known)) made.body += known + "\n";
      for (const auto& [known, unused] : served_.private_pages) made.body += known + "\n";
    }
    if (made.late) return await(std::move(made.late));
    send(std::move(made));
  }

  // Polls for the answer. Another thread sets it, and must not touch this exchange, because sockets belong to the thread of the endpoint.
  void await(std::shared_ptr<LateAnswer> late) {
    if (std::optional<AdminAnswer> made = late->take()) return send(*std::move(made));
    if (std::chrono::steady_clock::now() + kLateAnswerLookedFor * 20 >= deadline_)
      return send({503, "text/plain; charset=utf-8", "the broker did not find the answer in time; try again\n"});
    pause_.expires_after(kLateAnswerLookedFor);
    pause_.async_wait([self = this->shared_from_this(), late = std::move(late)](const beast::error_code& error) mutable {
      if (!error) self->await(std::move(late));
    });
  }

  void send(AdminAnswer made) {
    const auto& request = parser_.get();
    if (const size_t line_end = made.body.find('\n'); is_foreign_ && line_end != std::string::npos) made.body.resize(line_end + 1);
    // JSON must be UTF-8. Bytes that are not can only be in its strings, which hold the names that clients chose.
    if (made.content_type == "application/json") made.body = unambiguous_utf8(made.body);
    response_.result(static_cast<unsigned>(made.status));
    response_.version(request.version());
    response_.set(http::field::content_type, made.content_type);
    protect();
    response_.keep_alive(false);
    size_t length = made.body.size();
    if (request.method() != http::verb::head) response_.body() = std::move(made.body);
    response_.content_length(length);
    http::async_write(stream_, response_, [self = this->shared_from_this()](const beast::error_code&, size_t) { self->end(); });
  }

  // Pages show names that clients chose. A browser runs and loads nothing but the files of this endpoint, and no other site may frame them.
  void protect() {
    response_.set("Content-Security-Policy",
                  "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; base-uri 'none'; "
                  "form-action 'none'; frame-ancestors 'none'");
    response_.set("X-Content-Type-Options", "nosniff");
    response_.set("Referrer-Policy", "no-referrer");
    response_.set(http::field::cache_control, is_private_ ? "no-store" : "no-cache");
    if (is_private_) response_.set("Cross-Origin-Resource-Policy", "same-origin");
    response_.set(http::field::vary, "Accept");
  }

  void end() {
    if constexpr (std::is_same_v<S, TlsStream>) {
      stream_.async_shutdown([self = this->shared_from_this()](const beast::error_code&) {});
    } else {
      beast::error_code ignored;
      stream_.socket().shutdown(tcp::socket::shutdown_send, ignored);
    }
  }

  S stream_;
  const std::shared_ptr<size_t> open_;
  const Served& served_;
  const std::chrono::steady_clock::time_point deadline_;
  asio::steady_timer pause_;
  bool is_foreign_ = false;  // the result of has_foreign_host()
  bool is_private_ = false;
  beast::flat_buffer buffer_{kRequestBytesMax * 2};
  http::request_parser<http::string_body> parser_;
  http::response<http::string_body> response_;
};

}  // namespace

struct AdminEndpoint::Core {
  Core(AdminSettings given, std::map<std::string, Page> pages,
       std::map<std::string, PrivatePage> private_pages)
      : settings(std::move(given)),
        served{std::move(pages), std::move(private_pages),
               settings.password.empty()
                   ? ""
                   : "Basic " + to_base64(bytes_of(settings.user + ":" + settings.password)),
               *settings.hosts, settings.is_health_port} {}

  void serve(tcp::socket socket) {
    beast::tcp_stream plain(std::move(socket));
    if (settings.tls)
      std::make_shared<Exchange<TlsStream>>(TlsStream(std::move(plain), settings.tls->get()->new_session()), settings.request_timeout, open, served)
          ->begin();
    else
      std::make_shared<Exchange<beast::tcp_stream>>(std::move(plain), settings.request_timeout, open, served)->begin();
  }

  void accept(tcp::acceptor& acceptor) {
    acceptor.async_accept([this, &acceptor](const boost::system::error_code& error, tcp::socket socket) {
      if (error == asio::error::operation_aborted) return;
      if (error) return accept_later(acceptor, error);
      // One too many is closed at once.
      if (*open < settings.connections_max) serve(std::move(socket));
      accept(acceptor);
    });
  }

  // Out of descriptors, most likely: others need a moment to end.
  void accept_later(tcp::acceptor& acceptor, const boost::system::error_code& error) {
    if (judge_accept(error.value()) == AcceptFailure::lasting)
      log_warn_every(Duration::seconds(60), "The admin endpoint cannot accept connections: {}", explain_accept(error.value()));
    auto pause = std::make_shared<asio::steady_timer>(io, std::chrono::milliseconds(100));
    pause->async_wait([this, &acceptor, pause](const boost::system::error_code& stopped) {
      if (!stopped) accept(acceptor);
    });
  }

  const AdminSettings settings;
  const Served served;
  std::shared_ptr<size_t> open = std::make_shared<size_t>(0);
  asio::io_context io{1};
  std::vector<std::unique_ptr<tcp::acceptor>> acceptors;  // one an address
  std::thread thread;
};

AdminEndpoint::AdminEndpoint(AdminSettings settings, std::map<std::string, Page> pages,
                             std::map<std::string, PrivatePage> private_pages)
    : core_(std::make_unique<Core>(std::move(settings), std::move(pages),
                                   std::move(private_pages))) {}

AdminEndpoint::~AdminEndpoint() { stop(); }

Result<uint16_t> AdminEndpoint::start() {
  const bool is_health = core_->settings.is_health_port;
  const std::string failed = std::string(is_health ? "the health port" : "the admin endpoint") + " cannot listen on " +
                             host_and_port(core_->settings.host, core_->settings.port) + ": ";
  const char* keys = is_health ? " (quokka.health.host, quokka.health.port)" : " (quokka.admin.host, quokka.admin.port)";
  Result<ListeningSockets> opened = open_listening_sockets(core_->settings.host, core_->settings.port, {.backlog = 64});
  if (!opened) return Error{opened.code(), failed + opened.error().message + keys};
  for (ListeningSocket& each : opened->sockets) {
    auto acceptor = std::make_unique<tcp::acceptor>(core_->io);
    boost::system::error_code error;
    acceptor->assign(each.is_v6 ? tcp::v6() : tcp::v4(), each.fd.get(), error);
    if (error) return Error{ErrorCode::INVALID_CONFIG, failed + error.message()};
    each.fd.release();
    core_->accept(*acceptor);
    core_->acceptors.push_back(std::move(acceptor));
  }
  core_->thread = std::thread([core = core_.get()] {
    const SignalStack signal_stack;
    pthread_setname_np(pthread_self(), "admin");
    core->io.run();
  });
  return opened->port;
}

void AdminEndpoint::stop() {
  core_->io.stop();
  if (core_->thread.joinable()) core_->thread.join();
}

}  // namespace quokka
