// Mirrors the partitions of one link that this broker leads.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <tuple>

#include "broker/link/fetch_lane.h"
#include "broker/link/mirror_checker.h"

namespace quokka::links {

// It finds those partitions and their leaders in the source, and hands each to the checker or to a
// lane, as its cursor asks. MirrorHost owns it, and it runs on that event loop.
class LinkFetcher {
 public:
  // The references must outlive this object.
  LinkFetcher(NodeContext& context, Loop& loop, TailRemover& tails, LinkPtr link);
  LinkFetcher(const LinkFetcher&) = delete;
  LinkFetcher& operator=(const LinkFetcher&) = delete;

  // False if the link needs a new fetcher, because its connections have changed.
  bool can_take(const Link& link) const;
  void set_link(LinkPtr link, int64_t bytes_max);
  // Is called when this broker's roles may have changed.
  void find_partitions();

  void allow_differences(const std::vector<Uuid>& mirrors, Realignment realignment);
  void seal(const std::vector<SealOrder>& orders);
  // True while a producer boundary is being written or replicated.
  bool is_sealing() const;
  std::vector<MirrorProgress> progress();

 private:
  // The source broker's address, whether the topic has an id there, and a connection's number.
  using LaneKey = std::tuple<std::string, bool, size_t>;
  using Rounds = std::vector<std::pair<MirroredPartitionPtr, uint64_t>>;

  MirroredPartitionPtr adopt(const PartitionPtr& replica, const Mirror& mirror);
  void tick();
  void place(const MirroredPartitionPtr& partition);
  FetchLane& lane_for(const MirroredPartition& partition, const HostPort& broker);
  void follow_start(MirroredPartition& partition) const;
  void request_era(const MirroredPartition& partition);
  void ask_metadata();
  void on_metadata(const Result<SourceCluster>& cluster, const Rounds& asked);
  void route(MirroredPartition& partition, const SourceCluster& cluster) const;

  NodeContext& context_;
  TailRemover& tails_;
  LinkPtr link_;
  SourceClient source_;
  FetchBudget budget_;
  const std::shared_ptr<Meter> bytes_in_;
  const PlacePartition place_;
  std::map<TopicPartition, MirroredPartitionPtr> partitions_;  // by their names in this cluster
  MirrorChecker checker_;
  std::map<LaneKey, std::unique_ptr<FetchLane>> lanes_;
  std::map<Uuid, MonoTime> may_differ_until_;  // by mirror
  bool is_asking_metadata_ = false;
  MonoTime metadata_at_;
  Scope scope_;
  Scope::Timer tick_timer_{scope_}, metadata_timer_{scope_};
};

}  // namespace quokka::links
