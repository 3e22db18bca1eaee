#include "broker/admin/admin_endpoint.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "broker/admin/health_port.h"
#include "protocol/client/http_client.h"

namespace quokka {
namespace {

int connect_to(uint16_t port) {
  int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  timeval limit{20, 0};
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  return fd;
}

std::string receive_to_end(int fd) {
  std::string all;
  char part[4096];
  for (ssize_t got; (got = ::recv(fd, part, sizeof part, 0)) > 0;) all.append(part, static_cast<size_t>(got));
  ::close(fd);
  return all;
}

std::string ask(uint16_t port, const std::string& request) {
  int fd = connect_to(port);
  ::send(fd, request.data(), request.size(), MSG_NOSIGNAL);
  return receive_to_end(fd);
}

std::map<std::string, AdminEndpoint::Page> pages() {
  return {{"/metrics",
           [](const std::string& query) {
             return AdminAnswer{200, "text/plain; version=0.0.4", "m{} 1\n" + query};
           }},
          {"/health/ready", [](const std::string&) {
             return AdminAnswer{503, "text/plain", "not registered\n"};
           }}};
}

TEST(AdminEndpoint, AsksForThePasswordButNotOfProbes) {
  AdminSettings settings;
  settings.port = 0;
  settings.user = "prometheus";
  settings.password = "open: sesame";
  AdminEndpoint endpoint(settings, pages());
  const uint16_t port = endpoint.start().value();
  const auto status = [&](const std::string& path, const std::string& headers) {
    return ask(port, "GET " + path + " HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n").substr(9, 3);
  };
  EXPECT_EQ(status("/metrics", ""), "401");
  EXPECT_EQ(status("/", ""), "401");
  EXPECT_EQ(status("/metrics", "Authorization: Basic cHJvbWV0aGV1czpvcGVu\r\n"), "401");
  EXPECT_EQ(status("/metrics", "Authorization: Basic cHJvbWV0aGV1czpvcGVuOiBzZXNhbWU=\r\n"), "200");
  EXPECT_EQ(status("/health/ready", ""), "503") << "the page itself says so";
}

TEST(AdminEndpoint, GuardsPrivatePagesAndShowsThemTheClient) {
  const auto echo = [](const AdminRequest& request) {
    return AdminAnswer{
        200, "text/plain",
        request.query + " " + request.peer + " " + request.records_password.value_or("none")};
  };
  AdminSettings settings;
  settings.port = 0;
  AdminEndpoint endpoint(settings, pages(), {{"/api/records", echo}});
  uint16_t port = endpoint.start().value();
  const auto get = [&](const std::string& headers) {
    return ask(port, "GET /api/records?a=1 HTTP/1.0\r\n" + headers + "\r\n");
  };
  const std::string response =
      get("quokka-records-password: p%20w\r\nSec-Fetch-Site: same-origin\r\n");
  EXPECT_TRUE(response.ends_with("a=1 127.0.0.1 p%20w")) << response;
  EXPECT_NE(response.find("Cache-Control: no-store"), std::string::npos);
  EXPECT_TRUE(get("").ends_with(" none"));
  for (const char* header : {"Sec-Fetch-Site: cross-site\r\n", "Sec-Fetch-Site: same-site\r\n",
                             "Host: rebound.test\r\n"})
    EXPECT_EQ(get(header).substr(9, 3), "403") << header;

  settings.password = "of the port";
  AdminEndpoint with_password(settings, pages(), {{"/api/records", echo}});
  port = with_password.start().value();
  EXPECT_EQ(get("Quokka-Records-Password: p\r\n").substr(9, 3), "401");
}

TEST(HealthPort, ServesItsPagesUnderAnyHostAndNamesNothing) {
  std::atomic<bool> is_ready{false};
  const auto health = make_health_port("127.0.0.1", 0, [&] { return is_ready.load(); }, [&] { return !is_ready; });
  const uint16_t port = health->start().value();
  const auto get = [&](const std::string& path) {
    const std::string response = ask(port, "GET " + path + " HTTP/1.1\r\nHost: pod.example\r\n\r\n");
    return response.substr(9, 4) + response.substr(response.find("\r\n\r\n") + 4);
  };
  EXPECT_EQ(get("/health/live"), "200 live\n");
  EXPECT_EQ(get("/health/ready"), "503 not ready\n");
  EXPECT_EQ(get("/health/serving"), "200 serving\n");
  is_ready = true;
  EXPECT_EQ(get("/health/serving"), "503 not ready\n");
  EXPECT_EQ(get("/health/ready?verbose"), "200 ready\n");
  for (const char* path : {"/", "/pages", "/metrics", "/explain", "/api/records", "/health",
                           "/health/", "/health/live/"})
    EXPECT_EQ(get(path), "404 not found\n") << path;

  const Result<uint16_t> second = make_health_port("127.0.0.1", port, {}, {})->start();
  ASSERT_FALSE(second.ok());
  EXPECT_NE(second.error().message.find("quokka.health.port"), std::string::npos) << second.error().message;
}

TEST(AdminEndpoint, ServesHttps) {
  TlsSettings keys;
  keys.keystore_location = "protocol/security/testdata/broker.pem";
  AdminSettings settings;
  settings.port = 0;
  settings.tls = std::make_shared<CurrentTls>(TlsContext::make(keys, TlsContext::Side::server).value());
  AdminEndpoint endpoint(settings, pages());
  const uint16_t port = endpoint.start().value();
  TlsSettings trust;
  trust.truststore_location = "protocol/security/testdata/authority.pem";
  trust.checks_host_name = false;
  const auto page = fetch_http({"https://127.0.0.1:" + std::to_string(port) + "/metrics?q",
                               TlsContext::make(trust, TlsContext::Side::client).value(), Duration::seconds(20)});
  ASSERT_TRUE(page) << page.error().message;
  EXPECT_EQ(*page, "m{} 1\nq");
  EXPECT_EQ(ask(port, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n").find("200 OK"), std::string::npos) << "no plain HTTP";
}

TEST(AdminEndpoint, ServesItsPages) {
  AdminSettings settings;
  settings.port = 0;
  AdminEndpoint endpoint(settings, pages());
  uint16_t port = endpoint.start().value();
  std::string metrics = ask(port, "GET /metrics?names=jmx HTTP/1.1\r\nHost: localhost\r\n\r\n");
  EXPECT_EQ(metrics.substr(0, 15), "HTTP/1.1 200 OK");
  EXPECT_NE(metrics.find("Content-Type: text/plain; version=0.0.4\r\n"), std::string::npos);
  EXPECT_NE(metrics.find("\r\n\r\nm{} 1\nnames=jmx"), std::string::npos) << metrics;
  EXPECT_EQ(ask(port, "GET /health/ready HTTP/1.0\r\n\r\n").substr(9, 3), "503");
  std::string head = ask(port, "HEAD /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
  EXPECT_NE(head.find("Content-Length: 6\r\n"), std::string::npos) << head;
  EXPECT_EQ(head.substr(head.size() - 4), "\r\n\r\n") << "no body";
  std::string unknown = ask(port, "GET /other HTTP/1.1\r\nHost: localhost\r\n\r\n");
  EXPECT_EQ(unknown.substr(9, 3), "404");
  EXPECT_NE(unknown.find("/health/ready"), std::string::npos);
  EXPECT_EQ(ask(port, "POST /metrics HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n").substr(9, 3), "405");
}

TEST(AdminEndpoint, OtherPagesDoNotWaitForALateAnswer) {
  AdminSettings settings;
  settings.port = 0;
  const auto late = std::make_shared<LateAnswer>(), never = std::make_shared<LateAnswer>();
  auto all = pages();
  all["/late"] = [late](const std::string&) { return AdminAnswer{.body = "", .late = late}; };
  all["/never"] = [never](const std::string&) { return AdminAnswer{.body = "", .late = never}; };
  settings.request_timeout = Duration::seconds(2);
  AdminEndpoint endpoint(settings, all);
  const uint16_t port = endpoint.start().value();
  const int waiting = connect_to(port), forgotten = connect_to(port);
  for (const auto& [fd, path] : {std::pair{waiting, "/late"}, std::pair{forgotten, "/never"}}) {
    const std::string request = "GET " + std::string(path) + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
    ::send(fd, request.data(), request.size(), MSG_NOSIGNAL);
  }
  EXPECT_EQ(ask(port, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n").substr(9, 3), "200");
  late->set({201, "text/plain", "found\n"});
  const std::string found = receive_to_end(waiting);
  EXPECT_EQ(found.substr(9, 3), "201");
  EXPECT_TRUE(found.ends_with("\r\n\r\nfound\n")) << found;
  EXPECT_EQ(receive_to_end(forgotten).substr(9, 3), "503");
}

TEST(AdminEndpoint, BrowsersGetAPageAndScriptsTheList) {
  AdminSettings settings;
  settings.port = 0;
  auto all = pages();
  all["/"] = [](const std::string&) { return AdminAnswer{200, "text/html", "<!doctype html>"}; };
  all["/page.css"] = [](const std::string&) { return AdminAnswer{200, "text/css", "p {}"}; };
  AdminEndpoint endpoint(settings, all);
  const uint16_t port = endpoint.start().value();
  const auto get = [&](const std::string& path, const std::string& accept) {
    return ask(port, "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nAccept: " + accept + "\r\n\r\n");
  };
  const std::string page = get("/", "text/html,application/xhtml+xml,*/*;q=0.8"), list = "\r\n\r\npages:\n/\n/health/ready\n/metrics\n";
  EXPECT_TRUE(page.ends_with("\r\n\r\n<!doctype html>")) << page;
  EXPECT_NE(page.find("Content-Security-Policy: default-src 'none'; script-src 'self';"), std::string::npos) << page;
  EXPECT_TRUE(get("/", "*/*").ends_with(list));
  EXPECT_TRUE(get("/pages", "text/html").ends_with(list)) << "without the files that the page loads";
  EXPECT_TRUE(get("/page.css", "text/css").ends_with("p {}"));
}

TEST(AdminEndpoint, ARequestThatDoesNotComeEndsAtItsDeadline) {
  AdminSettings settings;
  settings.port = 0;
  settings.request_timeout = Duration::millis(100);
  AdminEndpoint endpoint(settings, pages());
  uint16_t port = endpoint.start().value();
  EXPECT_EQ(ask(port, "GET /metr"), "");
  EXPECT_EQ(ask(port, "\x16\x03\x01 not http at all\r\n\r\n").find("HTTP/1.1 200"), std::string::npos);
}

TEST(AdminEndpoint, AHugeRequestIsCutOff) {
  AdminSettings settings;
  settings.port = 0;
  AdminEndpoint endpoint(settings, pages());
  uint16_t port = endpoint.start().value();
  EXPECT_EQ(ask(port, "GET /metrics HTTP/1.1\r\nX: " + std::string(100000, 'x')).find("200 OK"), std::string::npos);
}

TEST(AdminEndpoint, OneTooManyIsClosed) {
  AdminSettings settings;
  settings.port = 0;
  settings.connections_max = 1;
  AdminEndpoint endpoint(settings, pages());
  uint16_t port = endpoint.start().value();
  int first = connect_to(port);
  EXPECT_EQ(receive_to_end(connect_to(port)), "");
  ::close(first);
  std::string answer;
  for (int i = 0; i < 1000 && answer.empty(); ++i) answer = ask(port, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
  EXPECT_EQ(answer.substr(9, 3), "200");
}

TEST(AdminEndpoint, APortInUseIsAnErrorWithAHint) {
  AdminSettings settings;
  settings.port = 0;
  AdminEndpoint first(settings, pages());
  settings.port = first.start().value();
  AdminEndpoint second(settings, pages());
  auto failed = second.start();
  ASSERT_FALSE(failed.ok());
  EXPECT_NE(failed.error().message.find("127.0.0.1:" + std::to_string(settings.port) + ": Address already in use"), std::string::npos)
      << failed.error().message;
}

TEST(AdminEndpoint, AForeignHostGetsNoNamesWithoutAPassword) {
  AdminSettings settings;
  settings.port = 0;
  settings.hosts = std::make_shared<AllowedHosts>([] { return std::vector<std::string>(); });
  settings.hosts->add("listed.test");
  auto all = pages();
  all["/health/safe-to-stop"] = [](const std::string&) { return AdminAnswer{503, "text/plain", "not safe\norders-0\n"}; };
  AdminEndpoint endpoint(settings, all);
  const uint16_t port = endpoint.start().value();
  const auto get = [&](const std::string& path, const std::string& host) { return ask(port, "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n"); };
  for (const char* path : {"/metrics", "/", "/health/../metrics"}) {
    const std::string rejected = get(path, "other.test:9644");
    EXPECT_EQ(rejected.substr(9, 3), "403") << path;
    EXPECT_NE(rejected.find("quokka.admin.allowed.hosts"), std::string::npos) << rejected;
  }
  EXPECT_EQ(get("/metrics", "listed.test:9644").substr(9, 3), "200");
  const std::string probed = get("/health/safe-to-stop", "other.test");
  EXPECT_EQ(probed.substr(9, 3), "503");
  EXPECT_TRUE(probed.ends_with("\r\n\r\nnot safe\n")) << probed;
  EXPECT_TRUE(get("/health/safe-to-stop", "listed.test").ends_with("orders-0\n"));
}

TEST(AdminEndpoint, JsonIsUtf8) {
  AdminSettings settings;
  settings.port = 0;
  auto all = pages();
  all["/api"] = [](const std::string&) { return AdminAnswer{200, "application/json", "[\"caf\xe9\"]\n"}; };
  AdminEndpoint endpoint(settings, all);
  EXPECT_TRUE(ask(endpoint.start().value(), "GET /api HTTP/1.0\r\n\r\n").ends_with("\r\n\r\n[\"caf\ufffdE9\"]\n"));
}

}  // namespace
}  // namespace quokka
