// Lets a leader that the controller cannot reach learn that it has been replaced.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/failover/isolation_rule.h"
#include "broker/peers/leader_news.h"
#include "broker/subsystem/node_context.h"
#include "coord/session/zookeeper_session.h"

namespace quokka {

// While this broker is suspected, it watches the state znodes of the partitions that it leads. A
// replica whose znode names another leader stops serving, and the broker's metadata names that
// leader. The replica also follows it, because min.insync.replicas may have kept it in the ISR. A
// state znode does not say which topic it belongs to, so the topic's znode is read after it.
//
// FailoverSubsystem owns it and calls it on the coordination loop.
class ReplacedLeaders final : public ZookeeperListener {
 public:
  explicit ReplacedLeaders(NodeContext& context);
  ~ReplacedLeaders();
  ReplacedLeaders(const ReplacedLeaders&) = delete;
  ReplacedLeaders& operator=(const ReplacedLeaders&) = delete;

  // Call it regularly, so that a new leadership is watched too.
  void set_suspected(bool is_suspected);
  // Applies the leaders that a peer has sent, because this broker has lost ZooKeeper.
  void on_leaders(PartitionLeaders leaders);
  // Call it regularly. It passes each change of the isolation to the replicas.
  void on_lost_peers(const Reachability::LostPeers& peers);
  const BrokerIsolation& isolation() const { return isolation_; }

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  using States = std::map<PartitionIndex, PartitionView>;

  void forget_all();
  void read(const std::string& path, const TopicPartition& tp);
  void read_topics();

  NodeContext& context_;
  ZookeeperSession& session_;
  BrokerIsolation isolation_;
  MonoTime informed_until_;  // The leaders from a peer count as current until then.
  IsolationRule isolation_rule_{context_.self()};
  bool is_listing_ = false;
  std::map<std::string, TopicPartition> watched_;  // by the path of the state znode
  std::map<std::string, States> found_;            // by topic; they name another leader
  Scope scope_;                                    // restarts when the suspicion ends
};

}  // namespace quokka
