// Deletes the objects of deleted topics.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "broker/remote/tier_context.h"
#include "coord/session/zookeeper_session.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/scope.h"

namespace quokka {

// Works through the deletions that the controller has recorded in ZooKeeper, so no replica of the
// topic needs to be alive. A topic that is merely unknown is never touched, because ZooKeeper may
// have lost data. Each folder is emptied twice, since a former leader may still finish an upload.
// TieringSubsystem owns it, and polls it on the coordination loop of the controller's broker.
class TopicSweeper {
 public:
  TopicSweeper(TierContext& context, ZookeeperSession& zookeeper, Pool& pool, ViewHolder& view)
      : context_(context), zookeeper_(zookeeper), pool_(pool), view_(view) {}

  void poll();
  void stop() { scope_.close(); }
  // The first failure of the last complete round.
  const std::optional<Error>& error() const { return error_; }
  // The topics that the last complete round skipped because of the DeletionHold.
  const std::vector<std::string>& held_topics() const { return held_; }

 private:
  static constexpr int kIntervalsBetweenSweeps = 10;

  void sweep_next();
  void read_mark(const TopicId& id, const std::string& topic);
  void read_topic(const TopicId& id, const std::string& topic, bool may_be_marked);
  void sweep(const TopicId& id, const std::string& topic);
  void on_swept(const TopicId& id, const std::string& topic, const Status& status);

  TierContext& context_;
  ZookeeperSession& zookeeper_;
  Pool& pool_;
  ViewHolder& view_;
  Scope scope_{context_.loop};
  bool is_busy_ = false;
  bool was_unconfirmed_ = false;  // when the last round began
  MonoTime due_;
  std::optional<Error> error_, round_error_;
  std::vector<std::string> held_, round_held_;
  std::deque<TopicId> queue_;
  std::map<TopicId, int> intervals_since_sweep_;
};

}  // namespace quokka
