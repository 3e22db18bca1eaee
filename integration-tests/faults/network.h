// A network for a cluster under test, and ways to break it. It needs root, iproute2 and nftables.
#pragma once

#include <map>
#include <string>

#include "integration-tests/cluster/local_cluster.h"

namespace quokka {

// Each server has a network namespace. One more, called "client", has the bridge that connects
// them. The creating thread is in that one until it destroys the network, and the threads and
// processes that it starts inherit it. The namespaces have no names and no link to the host, so
// even a test that is killed leaves nothing behind.
class Network {
 public:
  // The reason why this machine cannot have such a network, or an empty string.
  static std::string missing(bool with_bandwidth = false);

  Network();

  // Creates the namespace of a server at the first call.
  ServerPlace place(const std::string& server);
  std::string host(const std::string& server) const;

  // These drop packets on arrival, so the sender gets no error from its own kernel.
  void cut(const std::string& a, const std::string& b);
  void cut_one_way(const std::string& from, const std::string& to);
  void lose(const std::string& server, int percent);

  // Drops the packets of all connections that `from` has opened or will open to this port of `to`.
  void cut_port(const std::string& from, const std::string& to, int port);
  void isolate(const std::string& server);
  void cap(const std::string& server, int kbit_per_s);  // of incoming traffic
  void heal();

  // The number of dropped packets, which shows whether a cut has met any traffic.
  int64_t dropped() const;

 private:
  // Keeps the network namespace alive in which the calling thread is at construction.
  class Namespace {
   public:
    Namespace();
    ~Namespace();
    Namespace(const Namespace&) = delete;
    Namespace& operator=(const Namespace&) = delete;

    void enter() const;
    std::string path() const;

   private:
    const int descriptor_;
  };
  // Keeps the calling thread in a new namespace for the lifetime of this object.
  struct NewNamespaceScope {
    NewNamespaceScope();
    ~NewNamespaceScope() { previous.enter(); }
    Namespace previous;
  };
  struct Machine {
    Namespace space;
    size_t number = 0;
    bool is_capped = false;
  };

  void add_current_namespace(const std::string& server);
  std::string run_in(const std::string& server, const std::string& command) const;
  std::string bridge_port(const std::string& server) const;
  void drop(const std::string& server, const std::string& chain, const std::string& match);

  NewNamespaceScope scope_;
  std::map<std::string, Machine> machines_;
};

}  // namespace quokka
