#include "integration-tests/faults/network.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <unistd.h>

#include <cerrno>
#include <sstream>
#include <system_error>
#include <utility>

#include "integration-tests/faults/shell.h"
#include "protocol/base/check.h"

namespace quokka {

Network::Namespace::Namespace()
    : descriptor_(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)) {
  if (descriptor_ < 0)
    throw std::system_error(errno, std::generic_category(), "cannot open the network namespace");
}

Network::Namespace::~Namespace() { ::close(descriptor_); }

void Network::Namespace::enter() const {
  QUOKKA_CHECK(::setns(descriptor_, CLONE_NEWNET) == 0, "cannot return to a network namespace");
}

std::string Network::Namespace::path() const {
  return fmt::format("/proc/{}/fd/{}", ::getpid(), descriptor_);
}

Network::NewNamespaceScope::NewNamespaceScope() {
  if (::unshare(CLONE_NEWNET) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot create a network namespace");
}

std::string Network::missing(bool with_bandwidth) try {
  Network network;
  network.place("trial");
  network.lose("trial", 1);
  if (with_bandwidth) network.cap("trial", 1000);
  return "";
} catch (const std::exception& problem) {
  return fmt::format("network faults need root, iproute2 and nftables: {}", problem.what());
}

Network::Network() {
  add_current_namespace("client");
  // Without a MAC address of its own, a bridge changes its address as ports are added.
  shell_or_throw(
      fmt::format("ip link add name br0 address 02:00:00:00:00:01 up type bridge && "
                  "ip address add {}/24 dev br0",
                  host("client")));
}

void Network::add_current_namespace(const std::string& server) {
  Machine& machine = machines_[server];
  machine.number = machines_.size();
  shell_or_throw(
      "ip link set lo up && nft 'add table ip fault; "
      "add chain ip fault in { type filter hook input priority 0; }; "
      "add chain ip fault out { type filter hook output priority 0; }'");
}

std::string Network::run_in(const std::string& server, const std::string& command) const {
  return shell_or_throw(
      fmt::format("nsenter --net={} {}", machines_.at(server).space.path(), command));
}

std::string Network::bridge_port(const std::string& server) const {
  return fmt::format("port{}", machines_.at(server).number);
}

std::string Network::host(const std::string& server) const {
  return fmt::format("10.77.0.{}", machines_.at(server).number);
}

ServerPlace Network::place(const std::string& server) {
  if (!machines_.contains(server)) {
    const NewNamespaceScope scope;
    add_current_namespace(server);
    run_in("client", fmt::format("ip link add name {} master br0 up type veth peer eth0 netns {}",
                                 bridge_port(server), machines_.at(server).space.path()));
    shell_or_throw(
        fmt::format("ip address add {}/24 dev eth0 && ip link set eth0 up", host(server)));
  }
  return {host(server), {"/usr/bin/nsenter", "--net=" + machines_.at(server).space.path()}};
}

void Network::drop(const std::string& server, const std::string& chain, const std::string& match) {
  run_in(server, fmt::format("nft 'add rule ip fault {} {} counter drop'", chain, match));
}

void Network::cut(const std::string& a, const std::string& b) {
  cut_one_way(a, b);
  cut_one_way(b, a);
}

void Network::cut_one_way(const std::string& from, const std::string& to) {
  drop(to, "in", "ip saddr " + host(from));
}

void Network::cut_port(const std::string& from, const std::string& to, int port) {
  drop(to, "in", fmt::format("ip saddr {} tcp dport {}", host(from), port));
}

void Network::isolate(const std::string& server) {
  drop(server, "in", "ip saddr != " + host(server));
  drop(server, "out", "ip daddr != " + host(server));
}

void Network::lose(const std::string& server, int percent) {
  drop(server, "in", fmt::format("numgen random mod 100 < {}", percent));
}

void Network::cap(const std::string& server, int kbit_per_s) {
  run_in("client", fmt::format("tc qdisc add dev {} root tbf rate {}kbit burst 8kb latency 200ms",
                               bridge_port(server), kbit_per_s));
  machines_.at(server).is_capped = true;
}

void Network::heal() {
  for (auto& [server, machine] : machines_) {
    run_in(server, "nft flush table ip fault");
    if (std::exchange(machine.is_capped, false))
      run_in("client", "tc qdisc delete dev " + bridge_port(server) + " root");
  }
}

int64_t Network::dropped() const {
  int64_t packets = 0;
  for (const auto& [server, machine] : machines_) {
    std::istringstream rules(run_in(server, "nft list table ip fault"));
    for (std::string word; rules >> word;)
      if (word == "packets" && rules >> word) packets += std::stoll(word);
  }
  return packets;
}

}  // namespace quokka
