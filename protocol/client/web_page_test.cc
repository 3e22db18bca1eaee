#include "protocol/client/web_page.h"

#include <gtest/gtest.h>

#include "protocol/client/testing/web_server_for_test.h"

namespace quokka::test {
namespace {

std::string fetched(const std::string& answer) {
  WebServer server(answer);
  const Result<std::string> page =
      fetch_page(parse_web_address(server.url).value(), nullptr, Duration::seconds(10));
  return page ? *page : page.error().message.substr(page.error().message.find(": ") + 2);
}

TEST(WebPage, ComesWithOrWithoutItsLength) {
  EXPECT_EQ(fetched("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello"), "hello");
  EXPECT_EQ(fetched("HTTP/1.0 200 OK\r\n\r\nhello until the end"), "hello until the end");
  EXPECT_EQ(
      fetched(
          "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n1\r\n!\r\n0\r\n\r\n"),
      "hello!");
}

TEST(WebPage, ErrorsSayWhatIsWrong) {
  EXPECT_EQ(fetched("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"),
            "the answer has status 404");
  EXPECT_EQ(fetched("HTTP/1.1 200 OK\r\nContent-Length: 50\r\n\r\nhello"),
            "the connection was closed in the middle of the answer");
  EXPECT_EQ(fetched("SSH-2.0-OpenSSH_9.2\r\n").find("the answer is not HTTP"), 0u);
  EXPECT_NE(
      fetched("HTTP/1.1 200 OK\r\nContent-Length: 99999999\r\n\r\n").find("body limit exceeded"),
      std::string::npos);
}

TEST(WebPage, TheRequestNamesHostAndPath) {
  WebServer server("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
  ASSERT_TRUE(fetch_page(parse_web_address(server.url).value(), nullptr, Duration::seconds(10)));
  const std::string asked = server.stop();
  EXPECT_EQ(asked.substr(0, asked.find('\r')), "GET /keys?v=1 HTTP/1.1");
  EXPECT_NE(asked.find("Host: 127.0.0.1:"), std::string::npos);
}

TEST(WebPage, FormsArePosted) {
  WebServer server("HTTP/1.1 401 Unauthorized\r\nContent-Length: 12\r\n\r\n{\"error\":1}\n");
  const Result<std::string> page = post_form(parse_web_address(server.url).value(), nullptr,
                                             Duration::seconds(10), {"Basic eDp5", "a=b"});
  EXPECT_NE(page.error().message.find("the answer has status 401: {\"error\":1}"),
            std::string::npos)
      << page.error().message;
  const std::string asked = server.stop();
  EXPECT_EQ(asked.substr(0, asked.find('\r')), "POST /keys?v=1 HTTP/1.1");
  EXPECT_NE(asked.find("\r\nAuthorization: Basic eDp5\r\n"), std::string::npos);
  EXPECT_TRUE(asked.ends_with("\r\n\r\na=b")) << asked;
}

TEST(WebPage, Addresses) {
  const WebAddress address = parse_web_address("https://login.example.com/a/b?c").value();
  EXPECT_TRUE(address.is_secure);
  EXPECT_EQ(address.server, (HostPort{"login.example.com", 443}));
  EXPECT_EQ(address.path, "/a/b?c");
  EXPECT_EQ(parse_web_address("http://[::1]:8080")->server, (HostPort{"::1", 8080}));
  EXPECT_EQ(parse_web_address("http://[::1]")->server, (HostPort{"::1", 80}));
  EXPECT_EQ(parse_web_address("http://[::1]")->path, "/");
  for (const char* wrong : {"", "login.example.com", "ftp://a", "https://", "https://a b",
                            "https://a\r\nX: y", "https://a,b", "https://a:0"})
    EXPECT_EQ(parse_web_address(wrong).code(), ErrorCode::INVALID_CONFIG) << wrong;
}

}  // namespace
}  // namespace quokka::test
