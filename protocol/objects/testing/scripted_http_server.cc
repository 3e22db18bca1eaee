#include "protocol/objects/testing/scripted_http_server.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <utility>

#include "protocol/base/check.h"

namespace quokka::test {
namespace {

bool is_whole_request(const std::string& request) {
  constexpr std::string_view header = "Content-Length: ";
  const size_t end = request.find("\r\n\r\n"), length = request.find(header);
  if (end == std::string::npos) return false;
  return length > end ||
         request.size() >= end + 4 + std::stoul(request.substr(length + header.size(), 20));
}

}  // namespace

ScriptedHttpServer::ScriptedHttpServer()
    : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  QUOKKA_CHECK(::bind(listener_, generic, size) == 0 && ::listen(listener_, 16) == 0 &&
                   ::getsockname(listener_, generic, &size) == 0,
               "cannot listen on loopback");
  url_ = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  thread_ = std::thread([this] {
    for (int client; (client = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
      serve(client);
      const MutexLock lock(mutex_);
      client_ = -1;
      ::close(client);
    }
  });
}

ScriptedHttpServer::~ScriptedHttpServer() {
  stop();
  thread_.join();
  ::close(listener_);
}

void ScriptedHttpServer::respond(std::deque<std::string> responses) {
  respond_with([left = std::move(responses)](const std::string&) mutable {
    std::string response = left.front();
    if (left.size() > 1) left.pop_front();
    return response;
  });
}

void ScriptedHttpServer::respond_with(std::function<std::string(const std::string&)> responder) {
  const MutexLock lock(mutex_);
  responder_ = std::move(responder);
  requests_.clear();
}

std::vector<std::string> ScriptedHttpServer::requests(size_t count) {
  const MutexLock lock(mutex_);
  while (requests_.size() < count) {
    if (received_.wait_for(mutex_, std::chrono::seconds(20)) == std::cv_status::timeout) break;
  }
  return requests_;
}

std::vector<std::string> ScriptedHttpServer::request_lines() {
  std::vector<std::string> lines = requests();
  for (std::string& line : lines) line.resize(line.find(" HTTP/"));
  return lines;
}

int ScriptedHttpServer::connections() {
  const MutexLock lock(mutex_);
  return connections_;
}

void ScriptedHttpServer::stop() {
  const MutexLock lock(mutex_);
  is_stopped_ = true;
  ::shutdown(listener_, SHUT_RDWR);
  if (client_ >= 0) ::shutdown(client_, SHUT_RDWR);
}

void ScriptedHttpServer::serve(int client) {
  {
    const MutexLock lock(mutex_);
    if (is_stopped_) return;
    client_ = client;
    ++connections_;
  }
  std::string request;
  char bytes[4096];
  for (ssize_t count; (count = ::read(client, bytes, sizeof bytes)) > 0;) {
    request.append(bytes, static_cast<size_t>(count));
    if (!is_whole_request(request)) continue;
    const std::string response = response_to(std::exchange(request, ""));
    ::send(client, response.data(), response.size(), MSG_NOSIGNAL);
    if (response.contains("Connection: close")) return;
  }
}

std::string ScriptedHttpServer::response_to(std::string request) {
  const MutexLock lock(mutex_);
  requests_.push_back(std::move(request));
  received_.notify_all();
  return responder_ ? responder_(requests_.back()) : "";
}

std::string http_reply(int status, const std::string& body, const std::string& headers) {
  return "HTTP/1.1 " + std::to_string(status) + " Status\r\n" + headers +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

}  // namespace quokka::test
