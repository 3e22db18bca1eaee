// A web server for tests.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <thread>
#include <utility>

namespace quokka::test {

// Gives one client a prepared answer, in two parts, and keeps what it asked.
class WebServer {
 public:
  explicit WebServer(std::string answer) : answer_(std::move(answer)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener_, 1), 0);
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    url = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port)) + "/keys?v=1";
    thread_ = std::thread([this] { serve(); });
  }
  ~WebServer() {
    stop();
    ::close(listener_);
  }
  std::string stop() {
    if (thread_.joinable()) thread_.join();
    return asked_;
  }

  std::string url;

 private:
  bool is_complete() const {
    const size_t end = asked_.find("\r\n\r\n"), length = asked_.find("Content-Length: ");
    return end != std::string::npos &&
           (length == std::string::npos ||
            asked_.size() >= end + 4 + std::stoul(asked_.substr(length + 16)));
  }
  void serve() {
    const int client = ::accept(listener_, nullptr, nullptr);
    char bytes[4096];
    while (!is_complete()) {
      const ssize_t count = ::read(client, bytes, sizeof bytes);
      if (count <= 0) break;
      asked_.append(bytes, static_cast<size_t>(count));
    }
    const size_t half = answer_.size() / 2;
    EXPECT_EQ(::write(client, answer_.data(), half), static_cast<ssize_t>(half));
    EXPECT_EQ(::write(client, answer_.data() + half, answer_.size() - half),
              static_cast<ssize_t>(answer_.size() - half));
    ::close(client);
  }

  const std::string answer_;
  std::string asked_;
  const int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::thread thread_;
};

}  // namespace quokka::test
