// OffsetFetch (key 9), versions 0-10: committed offsets of groups; -1 where there is none. Only what is committed to the group's log is told,
// unless that log is under min.insync.replicas.
//
// Version 0 reads them from ZooKeeper. 2: null asks for all, and an error for the whole group. 5: leader epochs. 7: stable offsets only: one that an open
// transaction is about to change is UNSTABLE_OFFSET_COMMIT (KIP-447). 8: many groups in one request. 9: member id and epoch of the consumer protocol.
// Version 10 has topic ids instead of names, and an unknown one is UNKNOWN_TOPIC_ID. It never returns
// an offset that was committed for another topic of the same name.
// Better than Kafka: a request for no group is answered, with nothing. A group that is named twice is answered once, with the partitions of both.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "broker/group/group_coordinator.h"
#include "broker/group/topics_by_id.h"
#include "broker/group/zookeeper_offsets.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/gathering.h"
#include "broker/request/named_partitions.h"
#include "broker/request/partition_answers.h"
#include "broker/request/places.h"
#include "coord/session/zookeeper_session.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/loop.h"
#include "protocol/messages/offset_fetch.h"

namespace quokka {

namespace offset_fetch {
namespace {

struct Parts {
  ViewHolder& view;
  GroupCoordinator& groups;
  Loop& coordination;
  ZookeeperSession& session;
};

using OldTopic = OffsetFetchResponse::OffsetFetchResponseTopic;
using OldPartition = OldTopic::OffsetFetchResponsePartition;
using GroupAnswer = OffsetFetchResponse::OffsetFetchResponseGroup;
using NewTopic = GroupAnswer::OffsetFetchResponseTopics;
using NewPartition = NewTopic::OffsetFetchResponsePartitions;

// One group that is asked for, and what was found.
struct Wanted : OffsetsWanted {
  ErrorCode error = ErrorCode::NONE;
  std::vector<FetchedOffset> fetched;
  std::vector<FetchedOffset> denied;  // partitions that the client named and may not see, or of an unknown topic id
};

constexpr int16_t kFirstOfGroupErrors = 2, kFirstWithTopicIds = 10;

// Each group once, with the names that its partitions go by.
struct AllWanted {
  std::vector<Wanted> groups;
  TopicNames names;
  TopicsById ids;
  std::vector<TopicPartition> asked_long_ago;  // by a version without an error of the group
};

using OldNamed = OffsetFetchRequest::OffsetFetchRequestTopic;
using GroupNamed = OffsetFetchRequest::OffsetFetchRequestGroup;
using NewNamed = GroupNamed::OffsetFetchRequestTopics;

bool reserve_memory(CallPtr& call, const Decoded<OffsetFetchRequest>& decoded) {
  NamedMemory memory;
  if (decoded.request.topics) memory.add_all(*decoded.request.topics, &OldNamed::name, &OldNamed::partition_indexes);
  for (const auto& group : decoded.request.groups)
    if (group.topics) memory.add_all(*group.topics, &NewNamed::name, &NewNamed::partition_indexes);
  return memory.reserve(call, decoded.arena.bytes_used());
}

// A group may be named again with other partitions, or with null for all.
std::vector<Wanted> groups_of(const Array<GroupNamed>& named, TopicNames& names) {
  std::vector<Wanted> all;
  Places<std::string_view> groups;
  for (const auto& group : named) {
    const auto place = groups.of(group.group_id);
    if (place.is_new) {
      Wanted& first = all.emplace_back();
      first.group = group.group_id;
      first.partitions.emplace();
      if (group.member_id) first.member.member_id = *group.member_id;
      first.member.epoch = group.member_epoch;
    }
    Wanted& wanted = all[place.index];
    if (!group.topics) wanted.partitions.reset();
    if (!wanted.partitions) continue;
    for (TopicPartition& each : named_partitions(*group.topics, &NewNamed::name, &NewNamed::partition_indexes, names))
      wanted.partitions->push_back(std::move(each));
  }
  if (all.size() == named.size()) return all;
  for (Wanted& each : all) {
    if (!each.partitions) continue;
    std::sort(each.partitions->begin(), each.partitions->end());
    each.partitions->erase(std::unique(each.partitions->begin(), each.partitions->end()), each.partitions->end());
  }
  return all;
}

AllWanted wanted_of(const OffsetFetchRequest& request, int16_t version) {
  AllWanted all;
  if (version < 8) {
    Wanted& wanted = all.groups.emplace_back();
    wanted.group = request.group_id;
    if (request.topics) wanted.partitions = named_partitions(*request.topics, &OldNamed::name, &OldNamed::partition_indexes, all.names);
    if (version < kFirstOfGroupErrors && wanted.partitions) all.asked_long_ago = *wanted.partitions;
  } else {
    all.groups = groups_of(request.groups, all.names);
  }
  for (Wanted& each : all.groups) each.require_stable = request.require_stable;
  return all;
}

// Takes out what the client may not see.
void withhold(AllWanted& all, const Access& access) {
  for (Wanted& each : all.groups) {
    if (!access.allows_group(each.group)) {
      each.error = ErrorCode::GROUP_AUTHORIZATION_FAILED;
      each.partitions.emplace();
    }
    if (!each.partitions) continue;
    std::erase_if(*each.partitions, [&](const TopicPartition& partition) {
      const bool is_unknown = all.ids.is_placeholder(partition.topic);
      if (!is_unknown && access.allows_topic(all.names.outward(partition.topic))) return false;
      FetchedOffset& refused = each.denied.emplace_back();
      refused.partition = partition;
      refused.error = is_unknown ? ErrorCode::UNKNOWN_TOPIC_ID : ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      return true;
    });
  }
}

void resolve_ids(OffsetFetchRequest& request, TopicsById& ids) {
  for (GroupNamed& group : request.groups) {
    if (!group.topics) continue;
    for (NewNamed& topic : *group.topics) topic.name = ids.name_of(topic.topic_id);
  }
}

// Removes the offsets that do not belong to the id which the response gives their topic. A partition
// that the client named stays, without an offset.
void match_ids(Wanted& wanted, const TopicsById& ids) {
  const auto is_foreign = [&](const FetchedOffset& each) {
    const TopicId id = ids.id_of(each.partition.topic);
    return id.is_zero() || (!each.topic_id.is_zero() && each.topic_id != id);
  };
  if (!wanted.partitions) std::erase_if(wanted.fetched, is_foreign);
  for (FetchedOffset& each : wanted.fetched)
    if (is_foreign(each)) each = {each.partition, -1, -1, "", each.error};
}

template <class Topic, class Partition>
PartitionAnswers<Topic, Partition> topics_of(const Wanted& wanted, const TopicNames& names) {
  PartitionAnswers<Topic, Partition> topics;
  for (const FetchedOffset& each : wanted.fetched) {
    Partition partition;
    partition.partition_index = each.partition.partition;
    partition.committed_offset = Offset(each.offset);
    partition.committed_leader_epoch = LeaderEpoch(each.leader_epoch);
    partition.metadata = each.metadata;
    partition.error_code = each.error;
    topics.add(names.outward(each.partition.topic), partition);
  }
  return topics;
}

void answer(CallPtr call, const AllWanted& wanted_all) {
  const std::vector<Wanted>& all = wanted_all.groups;
  OffsetFetchResponse response;
  if (call->version() < 8) {
    // An answer without partitions would read as "nothing is committed", and the consumer would begin anew.
    Wanted refused;
    for (const TopicPartition& each : wanted_all.asked_long_ago) refused.fetched.push_back({each, -1, -1, "", all.front().error});
    const bool is_refused = call->version() < kFirstOfGroupErrors && all.front().error != ErrorCode::NONE;
    auto topics = topics_of<OldTopic, OldPartition>(is_refused ? refused : all.front(), wanted_all.names);
    response.topics = topics.array();
    response.error_code = all.front().error;
    return reply(std::move(call), response);
  }
  std::vector<PartitionAnswers<NewTopic, NewPartition>> topics;
  for (const Wanted& wanted : all) topics.push_back(topics_of<NewTopic, NewPartition>(wanted, wanted_all.names));
  std::vector<GroupAnswer> groups;
  for (size_t i = 0; i < all.size(); ++i) {
    GroupAnswer& group = groups.emplace_back();
    group.group_id = all[i].group;
    group.error_code = all[i].error;
    group.topics = topics[i].array();
    if (call->version() >= kFirstWithTopicIds)
      for (NewTopic& topic : group.topics) topic.topic_id = wanted_all.ids.id_of(topic.name);
  }
  response.groups = groups;
  reply(std::move(call), response);
}

struct GroupsFetch {
  CallPtr call;
  AllWanted all;
};

void fetch_from_groups(CallPtr call, AllWanted all, GroupCoordinator& groups, const Access& access) {
  Loop& loop = call->loop();
  const bool has_ids = call->version() >= kFirstWithTopicIds;
  auto fetch = std::make_shared<GroupsFetch>(GroupsFetch{std::move(call), std::move(all)});
  const auto gathering = Gathering::begin(loop, [fetch] { answer(std::move(fetch->call), fetch->all); });
  for (Wanted& wanted : fetch->all.groups) {
    if (wanted.error != ErrorCode::NONE) continue;
    groups.fetch_offsets(wanted, gathering->expect<GroupShard::Fetched>([fetch, &wanted, access, has_ids](GroupShard::Fetched fetched) {
      wanted.error = fetched.code();
      if (!fetched) return;
      wanted.fetched = *std::move(fetched);
      if (has_ids) match_ids(wanted, fetch->all.ids);
      if (!wanted.partitions)
        std::erase_if(wanted.fetched, [&](const FetchedOffset& each) { return !access.shows(ResourceType::topic, each.partition.topic); });
      wanted.fetched.insert(wanted.fetched.end(), wanted.denied.begin(), wanted.denied.end());
    }));
  }
  gathering->all_are_asked();
}

// An ordinary consumer names fewer partitions, and so does not wait behind the listings of tools.
bool is_listing(const AllWanted& all) {
  constexpr size_t kListingPartitionsMin = 1000;
  size_t partitions = 0;
  for (const Wanted& each : all.groups) {
    if (!each.partitions) return true;
    partitions += std::max<size_t>(1, each.partitions->size());
  }
  return partitions >= kListingPartitionsMin;
}

// Version 0, on the loop of coordination: one partition after another.
class ZookeeperFetch {
 public:
  ZookeeperFetch(const Parts& parts, CallPtr call, AllWanted all) : parts_(parts), call_(std::move(call)), all_(std::move(all)) {}

  static void run(const std::shared_ptr<ZookeeperFetch>& self, size_t next) {
    Wanted& wanted = self->all_.groups.front();
    const ClusterViewPtr view = self->parts_.view.get();
    for (; next < wanted.partitions->size(); ++next) {
      FetchedOffset& into = wanted.fetched.emplace_back();
      into.partition = (*wanted.partitions)[next];
      if (view->partition(into.partition) != nullptr) break;
      into.error = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (next == wanted.partitions->size()) {
      wanted.fetched.insert(wanted.fetched.end(), wanted.denied.begin(), wanted.denied.end());
      return answer(std::move(self->call_), self->all_);
    }
    const TopicPartition partition = wanted.fetched.back().partition;
    fetch_from_zookeeper(self->parts_.session, wanted.group, partition, [self, next](Result<std::optional<int64_t>> found) {
      FetchedOffset& fetched = self->all_.groups.front().fetched.back();
      if (!found)
        fetched.error = found.code();
      else if (*found)
        fetched.offset = **found;
      else
        fetched.error = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
      // Not from here: an answer that comes at once would nest them all.
      self->parts_.coordination.post([self, next] { run(self, next + 1); });
    });
  }

 private:
  const Parts parts_;
  CallPtr call_;
  AllWanted all_;
};

void handle(CallPtr call, Decoded<OffsetFetchRequest> decoded, ViewHolder& view, GroupCoordinator& groups, Loop& coordination,
            ZookeeperSession& session, const Access& access) {
  const Parts parts{view, groups, coordination, session};
  TopicsById ids(view.get());
  if (call->version() >= kFirstWithTopicIds) resolve_ids(decoded.request, ids);
  if (!reserve_memory(call, decoded)) return;
  AllWanted all = wanted_of(decoded.request, call->version());
  all.ids = std::move(ids);
  withhold(all, access);
  if (call->version() == 0) {
    auto fetch = std::make_shared<ZookeeperFetch>(parts, std::move(call), std::move(all));
    return parts.coordination.post([fetch] { ZookeeperFetch::run(fetch, 0); });
  }
  if (!is_listing(all)) return fetch_from_groups(std::move(call), std::move(all), groups, access);
  Call& listing = *call;
  Task begin = [call = std::move(call), all = std::move(all), &groups, access]() mutable {
    fetch_from_groups(std::move(call), std::move(all), groups, access);
  };
  listing.run_as_listing(ListingSource::broker, std::move(begin));
}

}  // namespace
}  // namespace offset_fetch

void handle_offset_fetch(Services& services, CallPtr call) { run_handler(&offset_fetch::handle, services, std::move(call)); }

}  // namespace quokka
