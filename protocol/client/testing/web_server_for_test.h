// An HTTP or HTTPS server on loopback for tests.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "protocol/security/tls_socket.h"

namespace quokka::test {

// Sends the prepared responses in order, one on each connection, and records the requests. It
// serves on a thread of its own. Further connections are accepted by the kernel and get no
// response.
class WebServer {
 public:
  explicit WebServer(std::string response) : WebServer({std::move(response)}, nullptr) {}
  WebServer(std::vector<std::string> responses, std::shared_ptr<const TlsContext> tls)
      : responses_(std::move(responses)), tls_(std::move(tls)) {
    std::signal(SIGPIPE, SIG_IGN);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener_, 1), 0);
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    port = std::to_string(ntohs(address.sin_port));
    url = std::string(tls_ ? "https" : "http") + "://127.0.0.1:" + port + "/keys?v=1";
    thread_ = std::thread([this] {
      for (const std::string& response : responses_) serve(response);
    });
  }
  ~WebServer() {
    stop();
    ::close(listener_);
  }

  // Returns all requests. A line "mTLS" precedes each that came with a client certificate.
  std::string stop() {
    ::shutdown(listener_, SHUT_RDWR);
    if (thread_.joinable()) thread_.join();
    return requests_;
  }

  std::string port, url;

 private:
  static bool is_complete(const std::string& request) {
    const size_t end = request.find("\r\n\r\n"), length = request.find("Content-Length: ");
    return end != std::string::npos &&
           (length == std::string::npos ||
            request.size() >= end + 4 + std::stoul(request.substr(length + 16)));
  }

  // TlsSocket needs a socket that does not block.
  static ssize_t read_tls(TlsSocket& secured, int client, const iovec& room) {
    while (true) {
      const TlsSocket::Moved moved = secured.read({&room, 1});
      if (moved.kind != TlsSocket::Moved::Kind::wants_read)
        return static_cast<ssize_t>(moved.bytes);
      pollfd readable{client, POLLIN, 0};
      ::poll(&readable, 1, -1);
    }
  }

  void serve(std::string response) {
    const int client = ::accept4(listener_, nullptr, nullptr, tls_ ? SOCK_NONBLOCK : 0);
    if (client < 0) return;
    std::optional<TlsSocket> secured;
    if (tls_) secured.emplace(tls_, client);
    std::string request;
    char bytes[4096];
    while (!is_complete(request)) {
      const iovec room{bytes, sizeof bytes};
      const ssize_t count = secured ? read_tls(*secured, client, room) : ::readv(client, &room, 1);
      if (count <= 0) break;
      request.append(bytes, static_cast<size_t>(count));
    }
    if (is_complete(request)) {
      requests_ += (secured && secured->peer_name() ? "mTLS\n" : "") + request;
      const iovec all{response.data(), response.size()};
      if (secured)
        secured->write({&all, 1});
      else
        ::send(client, response.data(), response.size(), 0);
    }
    ::close(client);
  }

  const std::vector<std::string> responses_;
  const std::shared_ptr<const TlsContext> tls_;
  std::string requests_;
  const int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::thread thread_;
};

}  // namespace quokka::test
