#include "protocol/objects/s3/http_pool.h"

#include <dlfcn.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netdb.h>

#include "protocol/objects/testing/scripted_http_server.h"
#include "protocol/objects/testing/store_calls.h"
#include "protocol/security/jvm_security.h"

constexpr quokka::Duration kPoolTimeout = quokka::Duration::millis(900);

// Replaces the function that libcurl calls. One name is resolved only after an ordinary request to
// a silent server has timed out.
extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints,
                           addrinfo** found) {
  if (name != nullptr && std::string_view(name) == "slow.test") {
    const quokka::test::ScriptedHttpServer silent;
    EXPECT_FALSE(quokka::HttpPool("", kPoolTimeout).send({.url = silent.url()}));
    name = "127.0.0.1";
  }
  return reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"))(name, service,
                                                                                     hints, found);
}

namespace quokka::test {
namespace http_pool {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class HttpPoolTest : public ::testing::Test {
 protected:
  ~HttpPoolTest() override { set_jvm_properties({}); }

  ScriptedHttpServer server;
  const std::string port = server.url().substr(server.url().rfind(':') + 1);
  HttpPool pool{"", kPoolTimeout};
};

TEST_F(HttpPoolTest, WaitsForANameServerThatIsSlowerThanTheTimeout) {
  ASSERT_EQ(::dlsym(RTLD_DEFAULT, "getaddrinfo"), reinterpret_cast<void*>(&getaddrinfo));
  server.respond({http_reply(200, "")});
  EXPECT_EQ(error_text(pool.send({.url = "http://slow.test:" + port})), "");
}

TEST_F(HttpPoolTest, AuthenticatesToTheProxyOfTheScheme) {
  set_jvm_properties({{"proxyHost", "127.0.0.1"},
                      {"proxyPort", port},
                      {"http.nonProxyHosts", ""},
                      {"http.proxyUser", "u"},
                      {"http.proxyPassword", "p@:"},
                      {"https.proxyUser", "v"},
                      {"https.proxyPassword", "hunter2"}});
  server.respond({http_reply(200, "", "Connection: close\r\n"), http_reply(407, "")});
  EXPECT_EQ(error_text(pool.send({.url = server.url()})), "");
  EXPECT_THAT(server.requests().back(), HasSubstr("Proxy-Authorization: Basic dTpwQDo=\r\n"));
  // The server takes one connection at a time, so the first response has ended its own.
  EXPECT_THAT(
      error_text(pool.send({.url = "https://127.0.0.1:" + port})),
      AllOf(HasSubstr("INVALID_CONFIG"), HasSubstr("proxyPassword"), Not(HasSubstr("hunter2"))));
  EXPECT_THAT(server.requests().back(), HasSubstr("Proxy-Authorization: Basic djpodW50ZXIy\r\n"));
}

}  // namespace http_pool
}  // namespace quokka::test
