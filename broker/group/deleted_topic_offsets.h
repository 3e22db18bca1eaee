// Makes sure that committed offsets do not outlive their topic. A group that got the offset of an
// earlier topic with the same name would skip records of the new one.
//
// An offset is suspect if the cluster view lacks its topic, or has that topic with another id. The
// view may lag, so a suspect offset becomes obsolete only when ZooKeeper agrees, or when the
// controller reports the deletion. Tombstones for obsolete offsets are retried until they are
// written. GroupShard owns this object and calls it on the shard's loop.
//
// During a DeletionHold it writes no tombstones, and suspect offsets stay suspect, because their
// topic may come back. hide_replaced() keeps them from the consumers of a recreated topic.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/group/group_offsets.h"
#include "broker/group/topic_znodes.h"
#include "broker/log/deletion_hold.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/backoff.h"
#include "protocol/base/scope.h"

namespace quokka {

class DeletedTopicOffsets {
 public:
  // The references must outlive it. `perform` carries out effects, and applies the records of a
  // successful append before it returns.
  DeletedTopicOffsets(Loop& loop, const ViewHolder& view, ReadTopicZnodes read,
                      const DeletionHold& hold, GroupOffsets& offsets,
                      Function<void(GroupEffects)> perform);

  void on_loaded();
  void on_unloaded();
  // Call it only while the shard is being loaded or is active.
  void on_partitions_deleted(const std::vector<TopicPartition>& partitions);
  // Looks for suspect offsets in all groups. It does nothing unless the shard is active.
  void check_all();

  // The groups with suspect, obsolete or expired offsets.
  std::map<std::string, GroupOffsets::Removable> removable() const;
  // The topics of the suspect offsets among `fetched`.
  std::set<std::string> suspect_topics(const std::vector<FetchedOffset>& fetched) const;
  // Asks ZooKeeper about the topics and marks their obsolete offsets. `done` gets false if the
  // shard was unloaded meanwhile, or if it remains unknown whether a topic was recreated.
  void resolve(std::set<std::string> topics, Function<void(bool, const TopicZnodes&)> done);
  // Turns the offsets of recreated topics into "no offset". `znodes` is the result of resolve().
  void hide_replaced(std::vector<FetchedOffset>& fetched, const TopicZnodes& znodes) const;

 private:
  void check();
  void check_later();
  bool mark_obsolete(const std::set<std::string>& topics, const TopicZnodes& znodes);
  // Returns true if obsolete offsets may remain.
  bool remove_obsolete();
  GroupTime now() const { return {loop_.now(), loop_.wall_now()}; }

  Loop& loop_;
  const ViewHolder& view_;
  const ReadTopicZnodes read_;
  const DeletionHold& hold_;
  GroupOffsets& offsets_;
  Function<void(GroupEffects)> perform_;

  bool is_active_ = false;
  std::vector<TopicPartition> deleted_while_loading_;
  bool is_checking_ = false;  // check() waits for ZooKeeper
  Backoff pause_{.first = Duration::seconds(1), .cap = Duration::seconds(30)};
  Scope load_{loop_};  // restarts when the shard is unloaded
  Scope::Timer timer_{load_};
};

}  // namespace quokka
