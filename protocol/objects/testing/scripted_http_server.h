// An HTTP server on loopback that keeps its connections open, for the tests of the S3 client.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "protocol/base/mutex.h"

namespace quokka::test {

// Sends the prepared responses in order, and repeats the last one. It serves one connection at a
// time, on a thread of its own. An empty response stalls the request, and one with the header
// "Connection: close" ends the connection.
class ScriptedHttpServer {
 public:
  ScriptedHttpServer();
  ~ScriptedHttpServer();

  const std::string& url() const { return url_; }
  // Replaces the responses, and forgets the requests.
  void respond(std::deque<std::string> responses);
  // Like respond(), but computes each response from the request, on the server's thread.
  void respond_with(std::function<std::string(const std::string& request)> responder);
  // Waits until there are at least `count` requests, and returns all with headers and body.
  std::vector<std::string> requests(size_t count = 0);
  // "METHOD target" of each request.
  std::vector<std::string> request_lines();
  int connections();
  // Later connections are rejected.
  void stop();

 private:
  void serve(int client);
  std::string response_to(std::string request);

  const int listener_;
  std::string url_;
  Mutex mutex_;
  std::condition_variable_any received_;
  std::function<std::string(const std::string&)> responder_ GUARDED_BY(mutex_);
  std::vector<std::string> requests_ GUARDED_BY(mutex_);
  int connections_ GUARDED_BY(mutex_) = 0;
  int client_ GUARDED_BY(mutex_) = -1;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

// Each of the headers ends with CRLF.
std::string http_reply(int status, const std::string& body, const std::string& headers = "");

}  // namespace quokka::test
