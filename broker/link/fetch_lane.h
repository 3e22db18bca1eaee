// Copies partitions from one broker of the source, over one connection and one fetch session.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "broker/link/fetch_budget.h"
#include "broker/link/mirrored_partition.h"
#include "broker/link/source_client.h"
#include "broker/peers/follower_session.h"

namespace quokka::links {

// It fetches as a read_uncommitted consumer, appends the response, and only then fetches again. So
// its memory does not depend on the lag. LinkFetcher owns it, and it runs on that event loop.
class FetchLane {
 public:
  // All references must outlive the lane.
  struct Ports {
    SourceClient& source;
    FetchBudget& budget;
    Meter& bytes_in;
    const PlacePartition& place;
  };

  // With `has_ids`, all its partitions have a topic id in the source.
  FetchLane(Ports ports, const HostPort& broker, bool has_ids);
  ~FetchLane();
  FetchLane(const FetchLane&) = delete;
  FetchLane& operator=(const FetchLane&) = delete;

  void add(const MirroredPartitionPtr& partition);
  void remove(MirroredPartition& partition);
  bool is_empty() const { return members_.empty(); }
  // Returns why the lane has had no news from the source for long, or "".
  std::string why_overdue() const;
  // Updates the lag of a member that the responses have omitted because it is unchanged.
  void credit(MirroredPartition& partition) const;

 private:
  using PartitionResponse = FetchResponse::FetchableTopicResponse::PartitionData;
  using ResponsePtr = std::shared_ptr<Answer<FetchResponse>>;
  struct Member {
    MirroredPartitionPtr partition;
    Offset sent{};              // the offset that the source has got, or -1
    bool is_confirmed = false;  // a fetch has succeeded since it joined
  };
  struct Appended;

  void plan_fetch();
  void fetch();
  void choose_version();
  void add_to_request(Member& member);
  void on_response(Result<Answer<FetchResponse>> response, int32_t bytes_max);
  void on_failure(const Result<Answer<FetchResponse>>& response);
  // Returns the size of the partition's records.
  int64_t on_partition(Member& member, const PartitionResponse& fetched, const ResponsePtr& holder);
  void append(const MirroredPartitionPtr& partition, Bytes records, const ResponsePtr& holder);
  void on_appended(const MirroredPartitionPtr& partition, uint64_t round, const Appended& outcome);
  void adapt_size(int64_t bytes, int32_t bytes_max);
  // `error` is nullptr if the partitions only have to be compared again.
  void release_all(const Error* error);
  TopicId id_of(const MirroredPartition& partition) const;
  bool uses_ids() const { return version_ >= kFetchWithIdsVersion; }

  const Ports ports_;
  const bool has_ids_;
  const std::unique_ptr<ClientConnection> connection_;
  int16_t version_ = -1;  // of Fetch, until ApiVersions has responded
  FollowerSession session_;
  bool has_session_ = false;
  std::map<TopicPartition, Member> members_;  // by their names in the source
  std::set<TopicPartition> changed_;          // whose offset the session lacks
  std::vector<TopicPartition> joining_;       // unconfirmed members in the request in flight
  std::set<const MirroredPartition*> appending_;
  TopicPartition last_served_;  // A full fetch begins after it, so that no partition starves.
  bool is_in_flight_ = false, is_throttled_ = false;
  int64_t wanted_bytes_ = FetchBudget::kResponseBytesMin;
  Duration quickest_{Duration::us_max};  // of all responses, which approximates a round trip
  MonoTime sent_at_, verified_at_, next_fetch_at_;
  MonoTime confirmed_at_;  // when the last fetch was sent whose response covers all members
  Scope scope_;
  Scope::Timer timer_{scope_};
};

}  // namespace quokka::links
