// What this broker knows about the cluster: an immutable snapshot, built from the controller's UpdateMetadata requests. It decides nothing and
// reads nothing itself; who needs the cluster takes the snapshot once and works on it.
#pragma once

#include <array>
#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coord/view/eligibility.h"
#include "protocol/base/current.h"
#include "protocol/base/ids.h"
#include "protocol/base/shared_vector.h"
#include "protocol/base/space_level.h"
#include "protocol/base/time.h"
#include "protocol/base/uuid.h"

namespace quokka {

// Leaders that are no broker: a partition without leader, and one that is being deleted (in UpdateMetadata: forget the partition).
inline constexpr BrokerId kNoLeader{-1};
inline constexpr BrokerId kLeaderDuringDelete{-2};

// Where a broker listens, as registered and advertised.
struct Endpoint {
  std::string listener;  // name as in `listeners`, upper case
  std::string host;
  int32_t port = -1;
  int16_t security_protocol = 0;  // 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL

  bool operator==(const Endpoint&) const = default;
};

struct BrokerView {
  BrokerId id;
  std::vector<Endpoint> endpoints;
  std::optional<std::string> rack;
  // The registration that the controller has dealt with, if it is one of Quokka's; else -1.
  BrokerEpoch registration{};
  // It serves PeerHeartbeat and PrepareLeaderChange. Only a controller that acts on suspicions reports this.
  bool has_heartbeats = false;
  // It is registered, but the controller keeps work away from it because other brokers cannot reach it.
  bool is_suspected = false;

  // nullptr when the broker has no such listener.
  const Endpoint* endpoint(std::string_view listener) const;
  bool operator==(const BrokerView&) const = default;
};

struct PartitionView {
  PartitionIndex index;
  BrokerId leader = kNoLeader;
  LeaderEpoch leader_epoch;
  ControllerEpoch controller_epoch;  // of the controller that chose this state
  PartitionEpoch partition_epoch;    // version of the state znode
  std::vector<BrokerId> isr;
  std::vector<BrokerId> replicas;  // the first is the preferred leader
  std::vector<BrokerId> offline_replicas;
  bool recovering = false;  // LeaderAndIsr::recovering; known from Quokka's controllers only
  Eligibility eligibility{};
  // Set while only an unclean election can bring the partition online. That election would choose the first entry.
  std::vector<ReportedLog> logs{};
  FullReplicas full_replicas{};  // known from Quokka's controllers only
  // These live replicas count as offline until their logs, which have lost an election after a restore, are replaced.
  std::vector<BrokerId> distrusted{};

  bool operator==(const PartitionView&) const = default;
};

struct TopicView {
  std::string name;
  TopicId id;                             // zero when the topic has none
  SharedVector<PartitionView> partitions;  // ascending by index; an index may be missing while a topic is being created

  // nullptr when not known.
  const PartitionView* partition(PartitionIndex index) const;
};

using TopicViewPtr = std::shared_ptr<const TopicView>;
using BrokerViews = std::vector<BrokerView>;

// One UpdateMetadata as values. Brokers are all live ones and replace the set before; topics are a difference.
struct ClusterUpdate {
  BrokerId controller;
  ControllerEpoch controller_epoch;
  BrokerViews brokers;
  // Partitions replace those of the same index, with leader kLeaderDuringDelete they go; a topic goes with its last partition. A new non-zero
  // topic id under a known name is another topic: the partitions of the old one go.
  std::vector<TopicView> topics;
  bool keeps_brokers = false;  // the live brokers have not changed, and `brokers` is ignored
  MonoTime received_at{};
};

// What an update did, for those who keep something per partition (coordinators drop offsets of deleted partitions, waiters look again).
struct ViewChanges {
  std::vector<TopicPartition> deleted;  // not in the new view
  std::vector<TopicPartition> changed;  // new, or any field differs
  std::vector<BrokerId> brokers_gone;
  std::vector<BrokerId> brokers_come;
};

// Immutable and shared. Topics lie in shards, and partitions in chunks, so that the next view copies only those that it changes: an
// update of one partition among 20,000 takes some microseconds.
class ClusterView {
 public:
  ClusterView();  // nobody known

  // Increases with every view of one holder: a cache key.
  uint64_t revision() const { return revision_; }

  // -1 when not known.
  BrokerId controller() const { return controller_; }
  ControllerEpoch controller_epoch() const { return controller_epoch_; }

  // Ascending by id.
  const BrokerViews& brokers() const { return *brokers_; }
  // Changes only when the brokers do, so it is also a cache key. It is 0 until a broker is known.
  int64_t brokers_digest() const { return brokers_digest_; }
  const BrokerView* broker(BrokerId id) const;
  bool is_live(BrokerId id) const { return broker(id) != nullptr; }
  // True if the broker is live, and the updates show that it has not registered again since `time`.
  bool is_live_since(BrokerId id, MonoTime time) const;
  // nullptr when the broker is not live or has no such listener.
  const Endpoint* endpoint(BrokerId id, std::string_view listener) const;

  // Pointers live as long as the view. nullptr when not known.
  const TopicView* topic(std::string_view name) const;
  const TopicView* topic(const TopicId& id) const;
  const PartitionView* partition(std::string_view topic_name, PartitionIndex index) const;
  const PartitionView* partition(const TopicPartition& tp) const { return partition(tp.topic, tp.partition); }
  // The topic itself to keep longer than the view.
  TopicViewPtr topic_ptr(std::string_view name) const;

  size_t topic_count() const { return topic_count_; }
  size_t partition_count() const { return partition_count_; }
  // The number of assigned replicas of each broker that has any, whether it is live or not.
  using ReplicaCounts = boost::container::flat_map<BrokerId, int64_t>;
  const ReplicaCounts& replica_counts() const { return replica_counts_; }

  // Every topic, in an order that is the same for the same topics (not alphabetical).
  template <class F>
  void for_each_topic(F&& f) const {
    for (const auto& shard : by_name_) {
      if (shard == nullptr) continue;
      for (const TopicViewPtr& each : *shard) f(*each);
    }
  }

  // The view after `update`; this one stays as it is.
  std::shared_ptr<const ClusterView> after(const ClusterUpdate& update, ViewChanges& changes) const;

 private:
  static constexpr size_t kShards = 256;
  using Shard = std::vector<TopicViewPtr>;  // ascending by name, or by id

  const TopicViewPtr* find(std::string_view name) const;
  void apply_topic(const TopicView& update, ViewChanges& changes);
  SharedVector<PartitionView> updated(const TopicView* old, const TopicView& update, ViewChanges& changes);
  SharedVector<PartitionView> rebuilt(const TopicView* old, const TopicView& update, ViewChanges& changes);
  void count_replicas(const PartitionView& partition, int64_t by);
  void replace(const TopicView* old, TopicViewPtr now);

  uint64_t revision_ = 0;
  BrokerId controller_;
  ControllerEpoch controller_epoch_;
  std::shared_ptr<const BrokerViews> brokers_;
  std::shared_ptr<const std::vector<MonoTime>> live_since_;  // by the index in `brokers_`
  int64_t brokers_digest_ = 0;
  std::array<std::shared_ptr<const Shard>, kShards> by_name_;  // null: empty
  std::array<std::shared_ptr<const Shard>, kShards> by_id_;    // only topics with an id
  size_t topic_count_ = 0;
  size_t partition_count_ = 0;
  ReplicaCounts replica_counts_;
};

using ClusterViewPtr = std::shared_ptr<const ClusterView>;

// The one place of a broker where the current view is found.
class ViewHolder {
 public:
  ViewHolder() : view_(std::make_shared<const ClusterView>()) {}

  // Any thread. Never null.
  ClusterViewPtr get() const { return view_.get(); }

  // One caller at a time: control requests run one after another. Readers see the old view until it returns.
  ViewChanges apply(const ClusterUpdate& update);

 private:
  Current<ClusterView> view_;
};

}  // namespace quokka
