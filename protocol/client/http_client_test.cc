#include "protocol/client/http_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "protocol/client/http_proxy.h"
#include "protocol/client/testing/web_server_for_test.h"
#include "protocol/records/compression.h"
#include "protocol/security/jvm_security.h"

namespace quokka::test {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

const std::string kHello = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello";

std::string redirect_to(int status, const std::string& url) {
  return "HTTP/1.1 " + std::to_string(status) + " Moved\r\nLocation: " + url +
         "\r\nContent-Length: 0\r\n\r\n";
}

std::string body_or_error(const HttpRequest& request) {
  const Result<std::string> body = fetch_http(request);
  return body ? *body : body.error().message;
}

std::string fetched(const std::string& response) {
  const WebServer server(response);
  return body_or_error({server.url});
}

std::string gzip_response(const std::string& text) {
  Compression gzip;
  gzip.codec = CompressionCodec::GZIP;
  std::vector<uint8_t> bytes;
  compress(gzip, bytes_of(text), 2, bytes);
  return "HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n\r\n" +
         std::string(bytes.begin(), bytes.end());
}

HttpRequest post_with_secret(const std::string& url) {
  return {.url = url, .headers = {"Authorization: Basic eDp5"}, .form = "a=b"};
}

// Each file is in protocol/security/testdata, or "" for none.
TlsSettings tls_files(const std::string& keystore, const std::string& truststore) {
  TlsSettings settings;
  if (!keystore.empty()) settings.keystore_location = "protocol/security/testdata/" + keystore;
  if (!truststore.empty())
    settings.truststore_location = "protocol/security/testdata/" + truststore;
  return settings;
}

std::shared_ptr<const TlsContext> https_server(const TlsSettings& settings) {
  return TlsContext::make(settings, TlsContext::Side::server).value();
}

std::shared_ptr<const TlsContext> https_client(const TlsSettings& settings) {
  return TlsContext::make(settings, TlsContext::Side::client).value();
}

std::string fetched_over_tls(const TlsSettings& server_tls, const TlsSettings& client_tls,
                             const std::string& host = "127.0.0.1") {
  const WebServer server({kHello}, https_server(server_tls));
  return body_or_error({"https://" + host + ":" + server.port, https_client(client_tls)});
}

TEST(HttpClient, ReadsPlainChunkedAndCompressedBodies) {
  EXPECT_EQ(fetched(kHello), "hello");
  EXPECT_EQ(fetched("HTTP/1.0 201 Created\r\n\r\nhello until the end"), "hello until the end");
  EXPECT_EQ(
      fetched(
          "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n1\r\n!\r\n0\r\n\r\n"),
      "hello!");
  EXPECT_EQ(fetched(gzip_response("hello")), "hello");
}

TEST(HttpClient, ErrorsNameTheCause) {
  EXPECT_EQ(fetched("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"),
            "the response has status 404");
  EXPECT_THAT(fetched("HTTP/1.1 200 OK\r\nContent-Length: 50\r\n\r\nhello"), HasSubstr("45 bytes"));
  EXPECT_THAT(fetched("SSH-2.0-OpenSSH_9.2\r\n"), StartsWith("127.0.0.1:"));
  const WebServer silent({}, nullptr);
  EXPECT_THAT(body_or_error({silent.url, nullptr, Duration::millis(20)}), HasSubstr("timed out"));
}

TEST(HttpClient, LimitsTheBodyAlsoAfterDecompression) {
  EXPECT_THAT(fetched("HTTP/1.1 200 OK\r\nContent-Length: 99999999\r\n\r\n"),
              EndsWith("larger than 1048576 bytes"));
  EXPECT_THAT(fetched(gzip_response(std::string((1 << 20) + 1, 'x'))).substr(0, 100),
              EndsWith("larger than 1048576 bytes"));
}

TEST(HttpClient, TheRequestNamesHostAndPath) {
  WebServer server(kHello);
  ASSERT_TRUE(fetch_http({server.url}));
  EXPECT_THAT(server.stop(), StartsWith("GET /keys?v=1 HTTP/1.1\r\nHost: 127.0.0.1:"));
}

TEST(HttpClient, PostsForms) {
  WebServer server("HTTP/1.1 401 Unauthorized\r\nContent-Length: 12\r\n\r\n{\"error\":1}\n");
  EXPECT_THAT(body_or_error(post_with_secret(server.url)), HasSubstr("status 401: {\"error\":1}"));
  const std::string request = server.stop();
  EXPECT_THAT(request, StartsWith("POST /keys?v=1 HTTP/1.1"));
  EXPECT_THAT(request, HasSubstr("\r\nAuthorization: Basic eDp5\r\n"));
  EXPECT_THAT(request, HasSubstr("\r\nContent-Type: application/x-www-form-urlencoded\r\n"));
  EXPECT_THAT(request, EndsWith("\r\n\r\na=b"));
}

TEST(HttpClient, ChecksUrls) {
  for (const char* url : {"https://login.example.com/a/b?c", "http://[::1]:8080", "http://[::1]"})
    EXPECT_TRUE(check_http_url(url)) << url;
  for (const char* url : {"", "login.example.com", "ftp://a", "https://", "https://a b",
                          "https://a\r\nX: y", "https://a,b", "https://a:0", "https://u:p@a"})
    EXPECT_EQ(check_http_url(url).code(), ErrorCode::INVALID_CONFIG) << url;
}

TEST(HttpClient, OnlyRedirect307RepeatsAPost) {
  WebServer server({redirect_to(307, "/again"), redirect_to(302, "/get"), kHello}, nullptr);
  EXPECT_EQ(body_or_error(post_with_secret(server.url)), "hello");
  const std::string requests = server.stop();
  const size_t again = requests.find("POST /again"), get = requests.find("a=bGET /get");
  ASSERT_LT(again, get);
  EXPECT_THAT(requests.substr(again), HasSubstr("Authorization"));
  EXPECT_THAT(requests.substr(get), Not(HasSubstr("Authorization")));
}

TEST(HttpClient, CredentialsDoNotFollowARedirectToAnotherServer) {
  TlsSettings mutual = tls_files("broker.pem", "authority.pem");
  mutual.client_auth = TlsSettings::ClientAuth::requested;
  WebServer other({kHello}, https_server(mutual));
  WebServer first({redirect_to(307, other.url), redirect_to(307, other.url)}, https_server(mutual));
  HttpRequest request = post_with_secret(first.url);
  request.tls = https_client(mutual);
  EXPECT_THAT(body_or_error(request), EndsWith("that would send it the form is not followed"));
  request.form.reset();
  EXPECT_EQ(body_or_error(request), "hello");
  EXPECT_THAT(first.stop(), StartsWith("mTLS"));
  EXPECT_THAT(other.stop(), StartsWith("GET"));
  EXPECT_THAT(other.stop(), Not(HasSubstr("Authorization")));
}

TEST(HttpClient, RedirectsKeepTheSchemeAndEnd) {
  WebServer plain(kHello);
  const WebServer secure({redirect_to(302, plain.url)}, https_server(tls_files("broker.pem", "")));
  EXPECT_THAT(body_or_error({secure.url, https_client(tls_files("", "authority.pem"))}),
              HasSubstr("another scheme"));
  EXPECT_EQ(plain.stop(), "");
  const WebServer circle(std::vector(21, redirect_to(301, "/")), nullptr);
  EXPECT_THAT(body_or_error({circle.url}), EndsWith("more than 20 redirects"));
}

TEST(HttpClient, ChecksTheTruststoreAndTheHostName) {
  const TlsSettings signed_by_ca = tls_files("broker.pem", ""),
                    self_signed = tls_files("other-name.pem", "");
  EXPECT_EQ(fetched_over_tls(signed_by_ca, tls_files("", "authority.pem"), "localhost"), "hello");
  EXPECT_THAT(fetched_over_tls(signed_by_ca, {}), HasSubstr("certificate is rejected"));
  EXPECT_THAT(fetched_over_tls(self_signed, tls_files("", "authority.pem")),
              HasSubstr("certificate is rejected"));
  TlsSettings pinned = tls_files("", "other-name.pem");
  EXPECT_EQ(fetched_over_tls(self_signed, pinned), "hello");
  EXPECT_THAT(fetched_over_tls(self_signed, pinned, "localhost"), HasSubstr("hostname mismatch"));
  pinned.checks_host_name = false;
  EXPECT_EQ(fetched_over_tls(self_signed, pinned, "localhost"), "hello");
}

TEST(HttpClient, TrustsTheMachinesCasOnlyWithoutATruststore) {
  const TlsSettings server = tls_files("broker.pem", "");
  ::setenv("SSL_CERT_FILE", "protocol/security/testdata/authority.pem", 1);
  EXPECT_EQ(fetched_over_tls(server, {}), "hello");
  EXPECT_THAT(fetched_over_tls(server, tls_files("", "other-name.pem")), HasSubstr("is rejected"));
  ::unsetenv("SSL_CERT_FILE");
}

TEST(HttpClient, OffersOnlyTheEnabledProtocolsAndCipherSuites) {
  TlsSettings server = tls_files("broker.pem", ""), client = tls_files("", "authority.pem");
  server.enabled_protocols = {"TLSv1.2"};
  EXPECT_EQ(fetched_over_tls(server, client), "hello");
  client.enabled_protocols = {"TLSv1.3"};
  EXPECT_NE(fetched_over_tls(server, client), "hello");
  server.enabled_protocols = {"TLSv1.3"};
  server.cipher_suites = {"TLS_AES_128_GCM_SHA256"};
  EXPECT_EQ(fetched_over_tls(server, client), "hello");
  client.cipher_suites = {"TLS_AES_256_GCM_SHA384"};
  EXPECT_NE(fetched_over_tls(server, client), "hello");
}

TEST(HttpClient, TakesTheProxyFromTheJvmOptionsAndNotFromTheEnvironment) {
  WebServer proxy("HTTP/1.0 200 OK\r\n\r\nproxied"), server(kHello);
  ::setenv("http_proxy", ("http://127.0.0.1:" + proxy.port).c_str(), 1);
  EXPECT_EQ(body_or_error({server.url}), "hello");
  ::unsetenv("http_proxy");
  ::setenv("no_proxy", "*", 1);
  set_jvm_properties({{"http.proxyHost", "127.0.0.1"},
                      {"http.proxyPort", proxy.port},
                      {"http.nonProxyHosts", ""}});
  EXPECT_EQ(body_or_error({server.url}), "proxied");
  set_jvm_properties({});
  ::unsetenv("no_proxy");
  EXPECT_THAT(proxy.stop(), StartsWith("GET " + server.url));
}

TEST(HttpProxy, FollowsJavasRules) {
  const Properties https{{"https.proxyHost", "p"}, {"http.nonProxyHosts", "*.Corp|10.*|idp"}};
  EXPECT_EQ(http_proxy_for(https, "https", "idp.example"), "http://p:443");
  EXPECT_EQ(http_proxy_for(https, "http", "idp.example"), "");
  for (const char* host : {"a.corp", "10.1.2.3", "idp", "localhost", "127.0.0.2", "[::1]"})
    EXPECT_EQ(http_proxy_for(https, "https", host), "") << host;
  EXPECT_EQ(http_proxy_for({{"proxyHost", "::2"}, {"http.proxyPort", "81"}}, "http", "a"),
            "http://[::2]:81");
  EXPECT_EQ(http_proxy_for({{"socksProxyHost", "s"}}, "https", "a"), "socks5h://s:1080");
}

}  // namespace
}  // namespace quokka::test
