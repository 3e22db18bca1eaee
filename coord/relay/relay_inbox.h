// Receives the packets that other brokers leave for this one in ZooKeeper.
#pragma once

#include <string>
#include <string_view>

#include "coord/session/zookeeper_session.h"
#include "protocol/base/ids.h"
#include "protocol/base/scope.h"

namespace quokka {

inline constexpr std::string_view kRelayRoot = "/cluster/quokka_relay";
std::string relay_inbox_path(BrokerId receiver);
// Logs an outcome that a retry will probably not cure.
void warn_of_relay_failure(const std::string& path, ZkOutcome outcome);

// Deletes each packet after it has read it, which tells the sender that this broker is alive. A
// packet can be delivered twice. ZookeeperRelay owns it and calls it on the coordination loop.
class RelayInbox final : public ZookeeperListener {
 public:
  using OnPacket = Function<void(BrokerId sender, std::string_view packet)>;

  // The session must outlive this object.
  RelayInbox(ZookeeperSession& session, BrokerId self, OnPacket on_packet);
  ~RelayInbox();
  RelayInbox(const RelayInbox&) = delete;
  RelayInbox& operator=(const RelayInbox&) = delete;

  // Reads for the first time, and repeats what has failed. Call it regularly.
  void tick();
  void stop() { is_stopped_ = true; }

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  void list();
  void take(const std::string& name);
  void end_operation(ZkOutcome outcome);

  ZookeeperSession& session_;
  const std::string path_;
  OnPacket on_packet_;
  size_t operations_ = 0;  // in flight
  bool is_outdated_ = true, is_stopped_ = false;
  bool has_failed_ = false;  // The next operation waits for tick().
  Scope scope_;
};

}  // namespace quokka
