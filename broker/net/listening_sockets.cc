#include "broker/net/listening_sockets.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>

#include "broker/disk/shortage.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

constexpr int kPortsTried = 32;  // with port 0, until one is free for all addresses

struct Address {
  sockaddr_storage at{};
  socklen_t length = 0;
  std::string text;
  bool dual_stack = false;  // "::" for both families
};

// Why an address cannot be listened on.
struct Failure {
  int error = 0;
  std::string address;
};

Address any_address(int family, bool dual_stack) {
  Address any;
  any.dual_stack = dual_stack;
  any.at.ss_family = static_cast<sa_family_t>(family);  // the rest are zeros: in6addr_any, INADDR_ANY
  any.length = family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  any.text = family == AF_INET6 ? "::" : "0.0.0.0";
  return any;
}

// A firewall in front of a Kafka with this option may have no rules for IPv6.
bool prefers_ipv4_stack() {
  const std::shared_ptr<const Properties> options = jvm_properties();
  const auto found = options->find("java.net.preferIPv4Stack");
  return found != options->end() && boolean_in(found->second) == true;
}

std::string explain_lookup(const std::string& host, int failed) {
  const std::string name = "the host " + host;
  if (failed == EAI_SYSTEM) return name + " cannot be looked up: " + explain_shortage(errno);
  if (failed == EAI_AGAIN) return name + " cannot be looked up now, since no name server answers; check /etc/resolv.conf, or give an address";
  return name + " does not resolve (" + gai_strerror(failed) + "); check its spelling, /etc/hosts and DNS, or give an address";
}

std::string explain_bind(const Failure& failure, const std::string& host, uint16_t port) {
  const std::string text = (failure.address == host ? "" : failure.address + ": ") + explain_shortage(failure.error);
  switch (failure.error) {
    case EADDRINUSE:
      return text + "; another program or listener has port " + std::to_string(port) + ": stop it, or choose another port";
    case EADDRNOTAVAIL:
      return text + "; this machine has no such address: choose one that it has, or 0.0.0.0 for all";
    case EACCES:
    case EPERM:
      return text + (port < 1024 ? "; ports below 1024 are for root or CAP_NET_BIND_SERVICE: choose a higher one"
                                 : "; a security policy of this machine forbids it");
    case EINVAL:
      return text + "; a link-local address is given with its interface, as in fe80::1%eth0";
    case EAFNOSUPPORT:
      return text + "; this machine has no IPv6: choose an IPv4 address, or 0.0.0.0 for all";
    default:
      return text;
  }
}

// A port that is in use, or an address that the machine does not have yet, may be available at the next start.
ErrorCode code_of_bind(const Failure& failure) {
  const bool is_lasting = failure.error == EACCES || failure.error == EPERM || failure.error == EINVAL || failure.error == EAFNOSUPPORT;
  return is_lasting ? ErrorCode::INVALID_CONFIG : ErrorCode::NETWORK_EXCEPTION;
}

// The address itself, or those of a name, each once.
Result<std::vector<Address>> look_up(const std::string& host) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  const int failed = getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (failed != 0) return Error{ErrorCode::NETWORK_EXCEPTION, explain_lookup(host, failed)};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> holder(found, freeaddrinfo);
  std::vector<Address> addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    if (each->ai_family != AF_INET && each->ai_family != AF_INET6) continue;
    char text[NI_MAXHOST] = "";
    getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST);
    if (std::any_of(addresses.begin(), addresses.end(), [&](const Address& known) { return known.text == text; })) continue;
    Address& address = addresses.emplace_back();
    std::memcpy(&address.at, each->ai_addr, each->ai_addrlen);
    address.length = each->ai_addrlen;
    address.text = text;
  }
  return addresses;
}

Address loopback_v6() {
  Address loopback = any_address(AF_INET6, false);
  reinterpret_cast<sockaddr_in6&>(loopback.at).sin6_addr = in6addr_loopback;
  loopback.text = "::1";
  return loopback;
}

// Returns errno, or 0.
int listen_on(Address address, uint16_t port, const ListeningOptions& options, Descriptor& opened) {
  const bool is_v6 = address.at.ss_family == AF_INET6;
  if (is_v6)
    reinterpret_cast<sockaddr_in6&>(address.at).sin6_port = htons(port);
  else
    reinterpret_cast<sockaddr_in&>(address.at).sin_port = htons(port);
  Descriptor fd(::socket(address.at.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (fd.get() < 0) return errno;
  const int on = 1, v6_only = address.dual_stack ? 0 : 1;
  setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (options.shares_port) setsockopt(fd.get(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
  if (is_v6) setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &v6_only, sizeof v6_only);
  // Accepted sockets inherit the buffers; window scaling is settled when a connection is made, so they are set here.
  if (options.receive_buffer_bytes > 0) setsockopt(fd.get(), SOL_SOCKET, SO_RCVBUF, &options.receive_buffer_bytes, sizeof(int));
  if (options.send_buffer_bytes > 0) setsockopt(fd.get(), SOL_SOCKET, SO_SNDBUF, &options.send_buffer_bytes, sizeof(int));
  if (::bind(fd.get(), reinterpret_cast<const sockaddr*>(&address.at), address.length) != 0) return errno;
  if (options.listens && ::listen(fd.get(), options.backlog) != 0) return errno;
  opened = std::move(fd);
  return 0;
}

uint16_t port_of(int fd) {
  sockaddr_storage local{};
  socklen_t length = sizeof local;
  if (getsockname(fd, reinterpret_cast<sockaddr*>(&local), &length) != 0) return 0;
  return ntohs(local.ss_family == AF_INET6 ? reinterpret_cast<sockaddr_in6&>(local).sin6_port : reinterpret_cast<sockaddr_in&>(local).sin_port);
}

// A family that the kernel lacks, an address that no interface has, or a link-local one without its interface.
bool is_absent(int error) { return error == EAFNOSUPPORT || error == EADDRNOTAVAIL || error == EINVAL; }

// All of them on one port. What this machine does not have is left out, unless that is all.
Failure listen_on_all(const std::vector<Address>& addresses, uint16_t port, const ListeningOptions& options, ListeningSockets& opened) {
  Failure first_absent;
  opened = {};
  opened.port = port;
  for (const Address& address : addresses) {
    Descriptor fd;
    const int error = listen_on(address, opened.port, options, fd);
    if (is_absent(error)) {
      if (first_absent.error == 0) first_absent = {error, address.text};
      opened.absent.push_back(address.text);
      continue;
    }
    if (error != 0) return {error, address.text};
    if (opened.port == 0) opened.port = port_of(fd.get());
    opened.sockets.push_back({std::move(fd), address.at.ss_family == AF_INET6, address.text});
  }
  return opened.sockets.empty() ? first_absent : Failure();
}

}  // namespace

Descriptor::~Descriptor() {
  if (fd_ >= 0) ::close(fd_);
}

std::string host_and_port(const std::string& host, uint16_t port) {
  const bool is_v6 = host.find(':') != std::string::npos && host.front() != '[';
  return (host.empty() ? "*" : is_v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<ListeningSockets> open_listening_sockets(const std::string& host, uint16_t port, const ListeningOptions& options) {
  const bool in_brackets = host.size() > 2 && host.front() == '[' && host.back() == ']';
  const std::string plain = in_brackets ? host.substr(1, host.size() - 2) : host;
  ListeningSockets opened;
  Failure failure;
  std::vector<Address> addresses;
  if ((plain.empty() || plain == "0.0.0.0") && prefers_ipv4_stack()) {
    addresses = {any_address(AF_INET, false)};
  } else if ((plain.empty() || plain == "0.0.0.0" || plain == "::") && !options.one_family) {
    failure = listen_on_all({any_address(AF_INET6, true)}, port, options, opened);
    if (failure.error == 0) return opened;
    addresses = {any_address(AF_INET, false)};
    if (!is_absent(failure.error)) return Error{code_of_bind(failure), explain_bind(failure, plain, port)};
  } else {
    Result<std::vector<Address>> found = look_up(plain);
    if (!found) return found.error();
    addresses = *std::move(found);
    // Many clients know both addresses of localhost (RFC 6761), also where /etc/hosts has one.
    const bool has_v6 = std::any_of(addresses.begin(), addresses.end(), [](const Address& each) { return each.at.ss_family == AF_INET6; });
    if (plain == "localhost" && !has_v6) addresses.push_back(loopback_v6());
  }
  for (int tried = 0; tried < kPortsTried; ++tried) {
    failure = listen_on_all(addresses, port, options, opened);
    if (failure.error == 0) return opened;
    // The port that the kernel picked for the first address is taken on another one.
    if (port != 0 || failure.error != EADDRINUSE) break;
  }
  return Error{code_of_bind(failure), explain_bind(failure, plain, opened.port)};
}

// accept(2) reports errors of the network that are already pending on the new connection.
AcceptFailure judge_accept(int error) {
  switch (error) {
    case EAGAIN:
      return AcceptFailure::none_waits;
    case EINTR:
    case ECONNABORTED:
    case EPROTO:
    case ENETDOWN:
    case ENOPROTOOPT:
    case EHOSTDOWN:
    case ENONET:
    case EHOSTUNREACH:
    case EOPNOTSUPP:
    case ENETUNREACH:
      return AcceptFailure::of_one_client;
    default:
      return AcceptFailure::lasting;
  }
}

std::string explain_accept(int error) {
  if (error == EPERM || error == EACCES) return std::string(std::strerror(error)) + "; a firewall or security policy of this machine forbids it";
  return explain_shortage(error);
}

}  // namespace quokka
