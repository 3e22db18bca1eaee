#include "broker/admin/allowed_hosts.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

#include <cctype>
#include <thread>
#include <utility>

#include "protocol/base/ip_address.h"
#include "protocol/base/owned.h"

namespace quokka {
namespace {

constexpr std::chrono::seconds kLookupTimeout(1), kLookupInterval(60);

// host := name | ipv4 | "[" ipv6 "]", each with an optional ":" port. Some probes omit the
// brackets.
std::string bare_host(std::string_view host) {
  if (host.starts_with('['))
    host = host.substr(1, host.find(']') - 1);
  else if (host.find(':') == host.rfind(':'))
    host = host.substr(0, host.find(':'));
  if (host.ends_with('.')) host.remove_suffix(1);
  std::string lower(host);
  for (char& each : lower) each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  return canonical_ip_address(lower).value_or(lower);
}

// `address` is canonical. The interfaces are listed for each request, because addresses come and
// go.
bool is_own_address(const std::string& address) {
  if (address.starts_with("127.") || address == "::1" || address == "0.0.0.0" || address == "::")
    return true;
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return false;
  const Owned<ifaddrs, freeifaddrs> interfaces(first);
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr) continue;
    const socklen_t size =
        each->ifa_addr->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    char text[NI_MAXHOST];
    if (getnameinfo(each->ifa_addr, size, text, sizeof text, nullptr, 0, NI_NUMERICHOST) == 0 &&
        canonical_ip_address(text) == address)
      return true;
  }
  return false;
}

std::string machine_name() {
  char text[256] = {};
  return gethostname(text, sizeof text - 1) == 0 ? text : "";
}

}  // namespace

std::vector<std::string> resolve_machine_names() {
  const std::string own = machine_name();
  std::vector<std::string> names;
  addrinfo hints{}, *found = nullptr;
  hints.ai_flags = AI_CANONNAME;
  if (getaddrinfo(own.c_str(), nullptr, &hints, &found) != 0) return names;
  if (found->ai_canonname != nullptr) names.emplace_back(found->ai_canonname);
  freeaddrinfo(found);
  return names;
}

AllowedHosts::AllowedHosts(NameLookup lookup) : lookup_(std::move(lookup)) {
  const std::string own = machine_name();
  // Names below localhost never reach DNS (RFC 6761). The next two are in most /etc/hosts files.
  for (const char* each : {"localhost", "*.localhost", "localhost.localdomain", "ip6-localhost"})
    add(each);
  add(own);
  add(own.substr(0, own.find('.')));
}

void AllowedHosts::add(std::string_view host) {
  std::string bare = bare_host(host);
  MutexLock lock(mutex_);
  names_.insert(std::move(bare));
}

bool AllowedHosts::allows(std::string_view host_header) {
  const std::string host = bare_host(host_header);
  if (host_header.empty()) return true;
  if (host.empty()) return false;
  if (is_listed(host)) return true;
  if (canonical_ip_address(host)) return is_own_address(host);
  add_machine_names();
  return is_listed(host);
}

bool AllowedHosts::is_listed(const std::string& host) const {
  MutexLock lock(mutex_);
  for (size_t dot = host.find('.'); dot != std::string::npos; dot = host.find('.', dot + 1))
    if (names_.contains("*" + host.substr(dot))) return true;
  return names_.contains(host) || names_.contains("*");
}

void AllowedHosts::add_machine_names() {
  const auto now = std::chrono::steady_clock::now();
  std::chrono::seconds timeout(0);
  if (!pending_lookup_.valid()) {
    if (looked_up_at_ && now - *looked_up_at_ < kLookupInterval) return;
    looked_up_at_ = now;
    timeout = kLookupTimeout;
    std::packaged_task<std::vector<std::string>()> task(lookup_);
    pending_lookup_ = task.get_future();
    std::thread(std::move(task)).detach();
  }
  if (pending_lookup_.wait_for(timeout) != std::future_status::ready) return;
  for (const std::string& each : pending_lookup_.get()) add(each);
}

}  // namespace quokka
