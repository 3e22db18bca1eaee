#include "integration-tests/dashboard/browser.h"

#include <unistd.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <stdexcept>

#include "integration-tests/cluster/local_cluster.h"
#include "protocol/client/http_client.h"

namespace quokka {
namespace {

namespace json = boost::json;

constexpr const char* kDriver = "/usr/bin/chromedriver";
constexpr Duration kPatience = Duration::seconds(60);

json::value call(const std::string& address, const std::string& command,
                 const json::value& arguments) {
  const Result<std::string> answer =
      fetch_http({address + command, nullptr, kPatience, {}, json::serialize(arguments)});
  if (!answer) throw std::runtime_error(command + ": " + answer.error().message);
  return json::parse(*answer).at("value");
}

// Returns a JavaScript expression for the visible elements that match a CSS selector.
std::string visible_elements(const std::string& selector) {
  return "[...document.querySelectorAll(" + json::serialize(json::string(selector)) +
         ")].filter((each) => each.checkVisibility())";
}

}  // namespace

bool Browser::is_installed() { return ::access(kDriver, X_OK) == 0; }

Browser::Browser(const std::string& directory) {
  const std::string server = "http://127.0.0.1:" + std::to_string(free_port());
  address_ = server;
  driver_.start({kDriver, "--port=" + server.substr(server.rfind(':') + 1)},
                directory + "/chromedriver.log");
  const auto answers = [&] { return fetch_http({server + "/status", nullptr, kPatience}).ok(); };
  if (!eventually(60'000, answers))
    throw std::runtime_error("chromedriver does not answer: " + driver_.last_lines());
  // Root may not use Chromium's sandbox, and containers have little shared memory.
  const json::array arguments{"--headless=new",
                              "--no-sandbox",
                              "--disable-gpu",
                              "--disable-dev-shm-usage",
                              "--disable-background-networking",
                              "--disable-component-update"};
  const json::object options{{"args", arguments}};
  const json::object wanted{{"browserName", "chrome"},
                            {"goog:chromeOptions", options},
                            {"goog:loggingPrefs", json::object{{"browser", "ALL"}}}};
  const json::value session = call(
      address_, "/session", json::object{{"capabilities", json::object{{"alwaysMatch", wanted}}}});
  address_ = server + "/session/" + std::string(session.at("sessionId").as_string());
}

Browser::~Browser() {
  try {
    call(address_, "/goog/cdp/execute",
         json::object{{"cmd", "Browser.close"}, {"params", json::object()}});
  } catch (const std::exception&) {
    // The browser exited before it responded to the driver.
  }
  driver_.terminate();
  driver_.wait(10'000);
}

void Browser::resize(int width, int height) {
  const json::object metrics{
      {"width", width}, {"height", height}, {"deviceScaleFactor", 1}, {"mobile", width < 700}};
  call(address_, "/goog/cdp/execute",
       json::object{{"cmd", "Emulation.setDeviceMetricsOverride"}, {"params", metrics}});
}

void Browser::open(const std::string& url) { call(address_, "/url", json::object{{"url", url}}); }

void Browser::reload() { call(address_, "/refresh", json::object()); }

std::string Browser::run(const std::string& script) {
  return json::serialize(
      call(address_, "/execute/sync", json::object{{"script", script}, {"args", json::array{}}}));
}

std::string Browser::text(const std::string& selector) {
  const std::string script =
      "return " + visible_elements(selector) + R"(.map((each) => each.innerText).join('\n'))";
  return std::string(json::parse(run(script)).as_string());
}

void Browser::follow_link(const std::string& text) {
  const std::string script =
      "const link = " + visible_elements("a") +
      ".find((each) => each.textContent === " + json::serialize(json::string(text)) +
      "); link?.click(); return Boolean(link)";
  if (!eventually_slowly(60'000, [&] { return run(script) == "true"; }))
    throw std::runtime_error("the page has no link " + text);
}

std::vector<std::string> Browser::errors() {
  std::vector<std::string> found;
  const json::value log = call(address_, "/se/log", json::object{{"type", "browser"}});
  for (const json::value& entry : log.as_array()) {
    const std::string message(entry.at("message").as_string());
    const bool is_api_failure = entry.at("source") == "network" && message.contains("/api/");
    if (entry.at("level") == "SEVERE" && !is_api_failure) found.push_back(message);
  }
  return found;
}

}  // namespace quokka
