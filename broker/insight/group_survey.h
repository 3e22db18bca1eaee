// Requests the members and committed offsets of groups from their coordinators. For a share group,
// the start offsets take the place of committed offsets. It uses only the Kafka protocol, so it
// also works with Apache Kafka brokers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/insight/group_snapshot.h"
#include "broker/insight/unread_records.h"

namespace quokka {

// Surveys the groups once. A group that LagMemory knows stays in the result until its coordinator
// confirms that it is gone. The object keeps itself alive until it has called `done`, and is used
// only on the thread of its loop.
class GroupSurvey : public std::enable_shared_from_this<GroupSurvey> {
 public:
  static constexpr size_t kGroupsMax = 2000;    // per coordinator; further groups are left out
  static constexpr size_t kGroupsAtOnce = 100;  // per request

  struct Selection {
    std::set<PartitionIndex> partitions;  // of __consumer_offsets
    std::optional<std::string> group{};   // only this group, with its rebalances
    // This broker's metadata may be outdated. So the followers are asked too, and a group that one
    // of them lists is taken to have moved there.
    bool doubts_leaders = false;
  };
  struct Findings {
    std::vector<GroupSnapshot> groups;  // sorted by name
    std::string incomplete_reason;      // a sentence if groups may be missing, else ""
    std::set<BrokerId> silent;          // the brokers that did not respond
  };
  using Ports = UnreadRecords::Ports;
  using Done = Function<void(Findings)>;
  // `patience` is the timeout of each request.
  static void look(Ports ports, Selection selection, Duration patience, Done done);

  GroupSurvey(Ports ports, Selection selection, Duration patience, Done done);

 private:
  struct Surveyed {
    GroupSnapshot snapshot;
    bool is_listed = false;
    bool is_denied = false;
    bool is_listed_as_share = false;
  };
  using Names = std::vector<std::string>;

  template <class Response, class Request>
  void ask(BrokerId broker, const Request& request, int16_t version, const Names& names,
           Gathering& gathering, Function<void(const Response&)> take);
  // Returns the group if `error` is NONE. Otherwise it records the failure and returns nullptr.
  GroupSnapshot* accept(std::string_view group, ErrorCode error);
  bool is_selected(std::string_view group) const;

  void list_all();
  void list_groups(BrokerId broker, Gathering& gathering);
  void take_listing(BrokerId broker, Names names, const std::set<std::string_view>& share_groups);
  void add_remembered();
  void describe_all();
  void describe(BrokerId coordinator, const Names& names,
                const std::shared_ptr<Gathering>& gathering);
  void describe_consumer_groups(BrokerId coordinator, const Names& names, Gathering& gathering);
  void describe_share_groups(BrokerId coordinator, const Names& names, Gathering& gathering);
  void fetch_share_offsets(BrokerId coordinator, const Names& names, Gathering& gathering);
  void fetch_offsets(BrokerId coordinator, const Names& names, Gathering& gathering);
  template <class Answered>
  void take_offsets(std::string_view group, const Answered& answered);
  void finish();

  const Ports ports_;
  const ClusterViewPtr view_;
  const Selection selection_;
  const Duration patience_;
  Done done_;
  std::map<std::string, Surveyed, std::less<>> groups_;
  std::set<std::string> omitted_;  // the groups beyond kGroupsMax
  Findings findings_;
};

}  // namespace quokka
