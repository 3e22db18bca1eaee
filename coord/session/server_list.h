// Changes the servers of a running ZooKeeper C client without calling zoo_set_servers.
//
// That function closes the client's socket on the calling thread, while the client's I/O thread
// uses and closes the socket without a lock. Either thread may then use a descriptor number that
// already belongs to another file. The only safe way to change the servers is through a host name,
// which the I/O thread resolves again before it closes the socket itself.
//
// The C client has no hook for name resolution, so server_list.cc defines getaddrinfo for the whole
// program. It resolves the names of these lists, and passes all other names to the C library.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/client/host_port.h"

namespace quokka {

// The addresses behind one made-up host name. All methods are thread-safe. A list must outlive the
// C client that has its name.
class ServerList {
 public:
  // The C client ignores ports when it compares two lists, and keeps an attempt whose address is in
  // both. Between two lists it therefore gets this address, to which no connection can succeed.
  static constexpr std::string_view kNoServer = "127.255.255.254";
  // The end of every list's name. DNS never resolves this domain (RFC 6761).
  static constexpr std::string_view kDomain = ".zookeeper.invalid";

  // `servers` are numeric addresses, at least one.
  explicit ServerList(std::vector<HostPort> servers);
  ~ServerList();
  ServerList(const ServerList&) = delete;
  ServerList& operator=(const ServerList&) = delete;

  // The host and port for zookeeper_init. The port has no meaning.
  std::string connect_string() const { return name_ + ":1"; }

  // Lets replacements take effect whenever `is_disconnected`, which runs on the client's I/O
  // thread, returns true. A connected client would drop its connection without failing its
  // requests, and match them with the responses of the next connection.
  void allow_changes_if(std::function<bool()> is_disconnected);
  // The client abandons its connection attempt when it next resolves the name.
  void replace(std::vector<HostPort> servers);

  // Returns the addresses of the list with this name, or none if there is no such list.
  static std::vector<HostPort> resolve(std::string_view name);

 private:
  std::string name_;

  // Guarded by the mutex of all lists.
  std::function<bool()> is_disconnected_;
  std::vector<HostPort> current_;
  std::optional<std::vector<HostPort>> next_;
};

}  // namespace quokka
