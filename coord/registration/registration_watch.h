// Follows the registrations below /brokers/ids.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coord/session/zookeeper_session.h"
#include "coord/znodes/broker.h"
#include "protocol/base/scope.h"

namespace quokka {

// The parsed registrations, by the names of their znodes.
using Registrations = std::map<std::string, Result<znodes::Broker>>;

// Reads each registration once, so that a broker's start costs every other broker two reads,
// whatever the size of the cluster. It does not notice that a broker rewrites its endpoints. The
// coordination subsystem owns this object and calls it on the session's loop.
class RegistrationWatch final : public ZookeeperListener {
 public:
  // Called whenever all current registrations have been read.
  using Observer = Function<void(const Registrations&)>;

  // The session outlives it.
  RegistrationWatch(ZookeeperSession& session, Observer observer);
  ~RegistrationWatch();
  RegistrationWatch(const RegistrationWatch&) = delete;
  RegistrationWatch& operator=(const RegistrationWatch&) = delete;

  void start() { read_all(); }
  // Retries a failed read. Call it regularly.
  void tick();
  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  struct Listing {
    std::set<std::string> ids;
    ZnodeStat parent;
  };

  void read_all();
  void list();
  void on_listed(Listing listing);
  void read(const std::string& id);
  bool is_usable(ZkOutcome outcome);
  void end_read();

  ZookeeperSession& session_;
  Observer observer_;
  Registrations known_;
  std::optional<Listing> listing_;  // the last one
  size_t reads_pending_ = 0;
  bool is_outdated_ = false;  // the list has changed during these reads
  bool needs_retry_ = false;
  Scope reads_;
};

}  // namespace quokka
