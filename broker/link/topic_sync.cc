#include "broker/link/topic_sync.h"

#include <fmt/format.h>

#include <utility>

#include "broker/link/config_sync.h"
#include "broker/link/source_queries.h"
#include "broker/topics/topic_creation.h"
#include "coord/audit/change_audit.h"
#include "coord/link/setup_plan.h"
#include "coord/link/topic_selection.h"
#include "coord/topics/topic_writer.h"

namespace quokka::links {
namespace {

constexpr size_t kCreatedAtOnceMax = 1000;

Error about_topic(const char* action, const std::string& topic, const Error& error) {
  return {error.code, fmt::format("Cannot {} topic {}: {}", action, topic, error.message)};
}

// Returns the first broker that would not reject writes to the link's new mirrors.
Status check_all_brokers_know(const Link& link, const LinkProgress& progress,
                              const ClusterView& view) {
  for (const BrokerView& broker : view.brokers()) {
    if (progress.has_revision(broker.id, link.revision)) continue;
    const auto silent = progress.silent().find(broker.id);
    return Error{ErrorCode::BROKER_NOT_AVAILABLE,
                 fmt::format("New mirrors wait for broker {}, which {}.", broker.id.value,
                             silent == progress.silent().end() ? "has not read the link yet"
                                                               : silent->second)};
  }
  return {};
}

bool is_creating(const Link& link) {
  return std::ranges::any_of(
      link.mirrors, [](const auto& each) { return each.second.state == MirrorState::creating; });
}

// `ids` has the topic id that each name has in ZooKeeper, or zero if the source's topic is gone.
void end_creations(Link& link, const std::map<std::string, TopicId>& ids) {
  for (const auto& [topic, id] : ids) {
    const auto found = link.mirrors.find(topic);
    if (found == link.mirrors.end() || found->second.state != MirrorState::creating) continue;
    if (found->second.topic_id == id)
      found->second.state = MirrorState::mirroring;
    else
      link.mirrors.erase(found);
  }
}

Async<Result<StoredTopic>> stored_topic(NodeContext& context, const std::string& topic) {
  Awaited<Result<StoredTopic>> read(context.loop());
  read_topic(context.services().get<ZookeeperSession>(), topic, read.callback());
  co_return co_await read;
}

// `ids` gets the id of the topic that has the name, which may be a client's.
Async<Status> create_mirror_topic(NodeContext& context, const Link& link, const std::string& topic,
                                  const SourceCluster& source, const ConfigsByName& configs,
                                  std::map<std::string, TopicId>& ids) {
  const Mirror& mirror = link.mirrors.at(topic);
  const Result<const SourceTopic*> theirs = find_source_topic(source, mirror);
  const Result<SourceConfigs>& own = configs.at(mirror.source_topic);
  if (!theirs || !own) co_return about_topic("create", topic, own ? theirs.error() : own.error());
  const ConfigSnapshotPtr settings = context.configuration().get();
  const Properties overrides =
      with_source_configs({}, accepted_configs(context, topic, *own), false);
  const auto plan_with = [&](int16_t factor) {
    return plan_topic({topic, mirror.partition_count, factor, std::nullopt, overrides, {}},
                      *context.view().get(), *settings,
                      context.services().get<TopicCreator>().placer());
  };
  Result<TopicPlan> plan = plan_with(mirror_replication_factor(
      **theirs, *context.view().get(), settings->config.default_replication_factor));
  // Some of the live brokers are decommissioned.
  if (plan.code() == ErrorCode::INVALID_REPLICATION_FACTOR) plan = plan_with(-1);
  Status status = plan ? Status() : plan.error();
  if (plan) {
    Awaited<Status> created(context.loop());
    create_topic(context.services().get<ZookeeperSession>(),
                 {topic, mirror.topic_id, plan->configs, plan->assignment}, created.callback());
    status = co_await created;
  }
  if (status) {
    audit_observation(fmt::format("Topic {} created: partition count {}, topic id {}", topic,
                                  mirror.partition_count, mirror.topic_id.str()),
                      "Mirror of link " + link.name);
    ids[topic] = mirror.topic_id;
  } else if (status.code() == ErrorCode::TOPIC_ALREADY_EXISTS) {
    const Result<StoredTopic> read = co_await stored_topic(context, topic);
    // A topic that the view lacks may be in deletion, so the mirror waits for its name.
    if (read && (read->topic.id == mirror.topic_id ||
                 context.view().get()->topic(read->topic.id) != nullptr))
      ids[topic] = read->topic.id;
  }
  co_return ids.contains(topic) ? Status() : about_topic("create", topic, status.error());
}

Async<Status> grow_topic(NodeContext& context, const std::string& topic, TopicId id,
                         int32_t count) {
  const Result<StoredTopic> stored = co_await stored_topic(context, topic);
  if (!stored) co_return stored.error();
  if (std::ssize(stored->topic.partitions) >= count) co_return {};
  Result<znodes::ReplicaLists> added =
      plan_more_partitions(topic, stored->topic, count, std::nullopt, *context.view().get(),
                           context.services().get<TopicCreator>().placer());
  if (!added) co_return added.error();
  Awaited<Status> written(context.loop());
  add_partitions(context.services().get<ZookeeperSession>(), topic, id, *std::move(added),
                 written.callback());
  co_return co_await written;
}

}  // namespace

Async<Status> TopicSync::run() {
  const MonoTime began = control_.loop().now();
  const SourceClient::Wanted everything;
  const Result<SourceCluster> source = co_await control_.source().describe(everything);
  if (!source) co_return source.error();
  Status created;
  // This removes the new mirror of a topic that the source has replaced, so that it is added again.
  const auto is_stale = [&](const auto& each) {
    return each.second.state == MirrorState::creating &&
           find_source_topic(*source, each.second).code() == kSourceTopicGone;
  };
  if (std::ranges::any_of(control_.link()->mirrors, is_stale))
    created = co_await create_topics(*source);
  const Status added = co_await add_mirrors(*source);
  while (created && is_creating(*control_.link())) created = co_await create_topics(*source);
  const Status grown = co_await add_partitions_of(*source);
  // Without a response about the source's links, a topic may be a mirror that lags there.
  if (is_retriable(added.code())) co_return added;
  LinkFacts& facts = control_.facts();
  facts.source_lacks_coordinator = source->lacks_coordinator;
  facts.listed_at = began;
  facts.source_partitions.clear();
  const LinkPtr link = control_.link();
  for (const auto& [topic, mirror] : link->mirrors)
    if (const auto found = find_source_topic(*source, mirror))
      facts.source_partitions[topic] = static_cast<int32_t>((*found)->leaders.size());
  if (!added) co_return added;
  co_return created ? grown : created;
}

Async<Status> TopicSync::add_mirrors(const SourceCluster& source) {
  const MonoTime asked_at = control_.loop().now();
  const auto theirs = co_await read_their_links();
  if (!theirs) co_return theirs.error();
  Result<NewMirrors> found = find_new_mirrors(*control_.link(), source,
                                              echoes_of(origins_of(*theirs), control_.cluster_id()),
                                              *control_.view(), control_.all_links());
  if (!found) co_return found.error();
  control_.facts().missing = found->missing;
  for (auto& [topic, mirror] : found->mirrors)
    identify(mirror, random_of(control_.context()), control_.loop().wall_now());
  const LinkControl::Update add = [&](Link& link) {
    if (link.state == LinkState::active)
      link.mirrors.insert(found->mirrors.begin(), found->mirrors.end());
    follow_chain(link, *theirs, control_.cluster_id());
  };
  const Status stored = co_await control_.update(add);
  note_upstream(control_.facts(), *control_.link(), *theirs, asked_at, control_.loop().now());
  co_return stored;
}

Async<Result<std::vector<LinkReport>>> TopicSync::read_their_links() {
  const std::vector<LinkReport> none;
  if (control_.loop().now() < denied_until_) co_return none;
  const auto stored = co_await read_source_links(control_.source());
  // Without a prefix, a topic that came from here has a name that is taken here.
  if (stored.code() == ErrorCode::CLUSTER_AUTHORIZATION_FAILED &&
      control_.link()->options.prefix.empty()) {
    denied_until_ = control_.loop().now() + Duration::seconds(600);
    co_return none;
  }
  if (!stored || origins_of(*stored).empty()) co_return stored;
  // Only the source's controller knows how far its own mirrors lag.
  const auto polled = co_await read_source_links(control_.source(), LinkQuery::Detail::topics);
  co_return polled ? polled : stored;
}

Async<Status> TopicSync::create_topics(const SourceCluster& source) {
  const LinkPtr link = control_.link();
  std::vector<std::string> topics, sources;
  std::map<std::string, TopicId> ids;
  for (const auto& [topic, mirror] : link->mirrors) {
    if (mirror.state != MirrorState::creating || topics.size() == kCreatedAtOnceMax) continue;
    if (find_source_topic(source, mirror).code() == kSourceTopicGone) {
      ids[topic] = TopicId();
      continue;
    }
    topics.push_back(topic);
    sources.push_back(mirror.source_topic);
  }
  co_await control_.poll();
  if (Status known = check_all_brokers_know(*link, control_.facts().progress, *control_.view());
      !known)
    co_return known;
  const ConfigsByName configs =
      co_await read_source_configs(control_.source(), ConfigsOf::topics, sources);
  std::vector<Async<Status>> creations;
  for (const std::string& topic : topics)
    creations.push_back(
        create_mirror_topic(control_.context(), *link, topic, source, configs, ids));
  const Status created = co_await first_error(creations);
  const LinkControl::Update store = [&](Link& stored) { end_creations(stored, ids); };
  const Status stored = co_await control_.update(store);
  co_return created ? stored : created;
}

Async<Status> TopicSync::add_partitions_of(const SourceCluster& source) {
  const LinkPtr link = control_.link();
  std::map<Uuid, int32_t> counts;  // by mirror
  Status status;
  for (const auto& each : link->mirrors) {
    const Result<const SourceTopic*> theirs = find_source_topic(source, each.second);
    const int32_t count = theirs ? static_cast<int32_t>((*theirs)->leaders.size()) : 0;
    if (!each.second.is_fetched() || count <= each.second.partition_count) continue;
    // An adopted topic may turn out to be another one, and partitions cannot be removed.
    if (each.second.is_on_trial()) continue;
    const Status grown =
        co_await grow_topic(control_.context(), each.first, each.second.topic_id, count);
    if (grown)
      counts[each.second.id] = count;
    else
      status = about_topic("add partitions to", each.first, grown.error());
  }
  const LinkControl::Update store = [&](Link& stored) {
    for (auto& [topic, mirror] : stored.mirrors)
      if (const auto count = counts.find(mirror.id); count != counts.end() && mirror.is_fetched())
        mirror.partition_count = std::max(mirror.partition_count, count->second);
  };
  const Status stored = co_await control_.update(store);
  co_return status ? stored : status;
}

Async<Status> TopicSync::forget_deleted_topics() {
  const LinkPtr link = control_.link();
  std::set<Uuid> gone;
  for (const auto& each : link->mirrors) {
    const Mirror& mirror = each.second;
    // A promoted mirror stays, so that its topic does not come back after a deletion.
    if (mirror.state == MirrorState::creating || mirror.state == MirrorState::promoted ||
        control_.view()->topic(mirror.topic_id) != nullptr)
      continue;
    // The view may lag, so ZooKeeper decides.
    const Result<StoredTopic> read = co_await stored_topic(control_.context(), each.first);
    if (read ? read->topic.id != mirror.topic_id
             : read.code() == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
      gone.insert(mirror.id);
  }
  const LinkControl::Update forget = [&](Link& stored) {
    std::erase_if(stored.mirrors, [&](const auto& each) { return gone.contains(each.second.id); });
  };
  co_return co_await control_.update(forget);
}

}  // namespace quokka::links
