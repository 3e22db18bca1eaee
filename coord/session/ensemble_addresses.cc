#include "coord/session/ensemble_addresses.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "protocol/base/log.h"
#include "protocol/base/scope.h"

namespace quokka {
namespace {

constexpr Duration kOften = Duration::seconds(1);
constexpr Duration kSeldom = Duration::seconds(60);
constexpr Duration kPatience = Duration::seconds(1);  // with the last names, when others have addresses

}  // namespace

struct EnsembleAddresses::Core {
  struct Server {
    HostPort named;
    Addresses addresses;
    bool is_asked = false;
    std::string problem = "no answer from the name service yet";
  };

  Core(Loop& l, NameLookups& lookups, std::vector<HostPort> named, Function<void(const std::vector<HostPort>&)> c)
      : names(l, lookups), changed(std::move(c)), timers(l) {
    for (HostPort& each : named) servers.push_back({std::move(each), {}});
  }

  void look() {
    timers.restart();
    for (size_t i = 0; i < servers.size(); ++i) {
      if (std::exchange(servers[i].is_asked, true)) continue;
      names.resolve(servers[i].named.host, [this, i](Result<Addresses> found) { on_answer(servers[i], std::move(found)); });
    }
    timers.call_after(kPatience, [this] { publish(); });
    timers.call_after(often ? kOften : kSeldom, [this] { look(); });
  }

  void on_answer(Server& server, Result<Addresses> found) {
    server.is_asked = false;
    if (found.ok()) {
      server.addresses = std::move(*found);
      server.problem.clear();
    } else if (server.addresses.empty()) {
      server.problem = found.error().message;
      log_warn_every_for(server.named.host, Duration::seconds(10),
                         "ZooKeeper server {} cannot be resolved: {}. Retrying. Check the host name in zookeeper.connect, DNS and "
                         "/etc/hosts of this machine",
                         server.named.host, server.problem);
    }
    if (std::none_of(servers.begin(), servers.end(), [](const Server& each) { return each.is_asked; })) publish();
  }

  void publish() {
    std::vector<HostPort> now;
    for (const Server& server : servers)
      for (const std::string& address : server.addresses) now.push_back({address, server.named.port});
    std::sort(now.begin(), now.end(), [](const HostPort& a, const HostPort& b) { return std::tie(a.host, a.port) < std::tie(b.host, b.port); });
    now.erase(std::unique(now.begin(), now.end()), now.end());
    if (now == published) return;
    published = std::move(now);
    changed(published);
  }

  NameResolver names;
  Function<void(const std::vector<HostPort>&)> changed;
  std::vector<Server> servers;
  std::vector<HostPort> published;
  bool often = true;
  Scope timers;  // of the last look
};

EnsembleAddresses::EnsembleAddresses(Loop& loop, NameLookups& lookups, std::vector<HostPort> servers,
                                     Function<void(const std::vector<HostPort>&)> changed)
    : core_(std::make_unique<Core>(loop, lookups, std::move(servers), std::move(changed))) {}

EnsembleAddresses::~EnsembleAddresses() = default;

void EnsembleAddresses::look(bool often) {
  core_->often = often;
  core_->look();
}

std::string EnsembleAddresses::problem() const {
  std::string text;
  for (const auto& server : core_->servers) {
    if (!server.problem.empty()) text += (text.empty() ? "" : ", ") + server.named.host + " (" + server.problem + ")";
  }
  return text;
}

}  // namespace quokka
