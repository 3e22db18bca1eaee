#include "protocol/client/http_proxy.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <sstream>
#include <string_view>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr const char* kLoopbackPatterns = "localhost|127.*|[::1]|0.0.0.0|[::0]";

// A pattern may begin and end with the wildcard *.
bool matches_host_pattern(std::string_view pattern, std::string_view host) {
  const bool is_open_left = pattern.starts_with('*');
  if (is_open_left) pattern.remove_prefix(1);
  const bool is_open_right = pattern.ends_with('*');
  if (is_open_right) pattern.remove_suffix(1);
  if (is_open_left && is_open_right) return host.contains(pattern);
  if (is_open_left) return host.ends_with(pattern);
  return is_open_right ? host.starts_with(pattern) : host == pattern;
}

bool bypasses_proxy(const Properties& properties, const std::string& host) {
  std::string patterns = kLoopbackPatterns;
  if (const auto given = properties.find("http.nonProxyHosts"); given != properties.end())
    patterns = given->second.empty() ? "" : given->second + "|" + patterns;
  std::ranges::transform(patterns, patterns.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  std::istringstream list(patterns);
  for (std::string pattern; std::getline(list, pattern, '|');)
    if (matches_host_pattern(pattern, host)) return true;
  return false;
}

}  // namespace

std::string http_proxy_for(const Properties& java_properties, const std::string& scheme,
                           const std::string& host) {
  const auto text = [&java_properties](const std::string& key) {
    const auto found = java_properties.find(key);
    return found == java_properties.end() ? std::string() : found->second;
  };
  const auto port = [&text](const std::string& prefix, int otherwise) {
    const int given = number_in<int>(text(prefix + "Port")).value_or(0);
    return given == 0 ? otherwise : given;
  };
  const auto url = [](const std::string& kind, const std::string& name, int number) {
    const bool needs_brackets = name.contains(':') && !name.starts_with('[');
    return kind + "://" + (needs_brackets ? "[" + name + "]" : name) + ":" + std::to_string(number);
  };
  if (bypasses_proxy(java_properties, host)) return "";
  const std::string own = scheme + ".proxy";
  const int usual_port = scheme == "https" ? 443 : 80;
  if (const std::string name = text(own + "Host"); !name.empty())
    return url("http", name, port(own, port("proxy", usual_port)));
  if (const std::string name = text("proxyHost"); !name.empty())
    return url("http", name, port("proxy", port(own, usual_port)));
  if (const std::string name = text("socksProxyHost"); !name.empty())
    return url(text("socksProxyVersion") == "4" ? "socks4" : "socks5h", name,
               port("socksProxy", 1080));
  return "";
}

}  // namespace quokka
