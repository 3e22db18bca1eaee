// Lets a leader that the controller cannot reach learn from ZooKeeper that it has been replaced.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/subsystem/node_context.h"
#include "coord/session/zookeeper_session.h"

namespace quokka {

// While this broker is suspected, it watches the state znodes of the partitions that it leads. A
// replica whose znode names another leader stops serving, and the broker's metadata names that
// leader. The replica begins to follow only when LeaderAndIsr arrives, because the znode does not
// say which topic of that name it belongs to.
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

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  using States = std::map<TopicPartition, PartitionView>;

  void forget_all();
  void read(const std::string& path, const TopicPartition& tp);
  void step_down();

  NodeContext& context_;
  ZookeeperSession& session_;
  bool is_listing_ = false;
  std::map<std::string, TopicPartition> watched_;  // by the path of the state znode
  States found_;                                   // that name another leader, until step_down()
  Scope scope_;                                    // restarts when the suspicion ends
};

}  // namespace quokka
