#include "broker/link/topic_sync.h"

#include <utility>

#include "broker/topics/topic_creation.h"
#include "coord/audit/change_audit.h"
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
Status end_creations(Link& link, const std::map<std::string, TopicId>& ids) {
  for (const auto& [topic, id] : ids) {
    const auto found = link.mirrors.find(topic);
    if (found == link.mirrors.end() || found->second.state != MirrorState::creating) continue;
    if (found->second.topic_id == id)
      found->second.state = MirrorState::mirroring;
    else
      link.mirrors.erase(found);
  }
  return {};
}

}  // namespace

int16_t mirror_replication_factor(const SourceTopic& source, NodeContext& context) {
  const auto live = static_cast<int32_t>(context.view().get()->brokers().size());
  const int32_t own = context.configuration().get()->config.default_replication_factor;
  return static_cast<int16_t>(std::max(own, std::min({source.replication_factor, live, 3})));
}

void TopicSync::note(const Status& status) {
  if (status_) status_ = status;
}

void TopicSync::finish(const Status& status) {
  note(status);
  source_ = {};
  std::exchange(done_, nullptr)(std::exchange(status_, {}));
}

void TopicSync::run(Function<void(Status)> done) {
  done_ = std::move(done);
  control_.source().describe({}, [this](Result<SourceCluster> cluster) {
    if (!cluster) return finish(cluster.error());
    source_ = *std::move(cluster);
    find_topics();
  });
}

void TopicSync::find_topics() {
  const LinkPtr link = control_.link();
  const Result<NewMirrors> found =
      find_new_mirrors(*link, source_, {}, *control_.context().view().get(), control_.all_links());
  if (!found) return finish(found.error());
  if (found->mirrors.empty() && found->clashes.empty()) return add_mirrors({});
  read_source_links(control_.source(), [this, link](const Result<std::vector<LinkReport>>& theirs) {
    const std::string& own_id =
        control_.context().services().get<const BrokerIdentity>().cluster_id;
    if (theirs) return add_mirrors(echoes_of(*theirs, own_id));
    // Without a prefix, a topic that came from here has a name that is taken here.
    if (link->options.prefix.empty()) return add_mirrors({});
    note(theirs.error());
    create_topics();
  });
}

void TopicSync::add_mirrors(const std::set<std::string>& echoes) {
  NodeContext& context = control_.context();
  Result<NewMirrors> found = find_new_mirrors(*control_.link(), source_, echoes,
                                              *context.view().get(), control_.all_links());
  if (!found) return finish(found.error());
  clashes_ = std::move(found->clashes);
  if (found->mirrors.empty()) return create_topics();
  for (auto& [topic, mirror] : found->mirrors) {
    mirror.id = draw_id(context.ports().random);
    mirror.topic_id = draw_id(context.ports().random);
    mirror.since_ms = context.loop().wall_now().ms;
  }
  control_.change(
      [added = std::move(found->mirrors)](Link& link) {
        if (link.state == LinkState::active) link.mirrors.insert(added.begin(), added.end());
        return Status();
      },
      [this](const Status& status) {
        note(status);
        create_topics();
      });
}

void TopicSync::create_topics() {
  const LinkPtr link = control_.link();
  if (!is_creating(*link)) return add_partitions_of_source();
  std::vector<std::string> created, sources;
  const auto ids = std::make_shared<std::map<std::string, TopicId>>();
  for (const auto& [topic, mirror] : link->mirrors) {
    if (mirror.state != MirrorState::creating || created.size() == kCreatedAtOnceMax) continue;
    if (find_source_topic(source_, mirror).code() == kSourceTopicGone) {
      (*ids)[topic] = TopicId();
      continue;
    }
    created.push_back(topic);
    sources.push_back(mirror.source_topic);
  }
  auto store = control_.scope().bind([this, ids] {
    control_.change([ids](Link& stored) { return end_creations(stored, *ids); },
                    [this](const Status& status) {
                      note(status);
                      if (status_) return create_topics();
                      add_partitions_of_source();
                    });
  });
  auto create = [this, link, created, ids, store](const ConfigsByTopic& configs) {
    const auto gathering = Gathering::begin(control_.context().loop(), store);
    for (const std::string& topic : created) {
      const Mirror& mirror = link->mirrors.at(topic);
      const Result<SourceConfigs>& own = configs.at(mirror.source_topic);
      auto take = gathering->expect<Result<TopicId>>(
          control_.scope().bind([this, ids, topic](const Result<TopicId>& id) {
            if (!id) return note(about_topic("create", topic, id.error()));
            (*ids)[topic] = *id;
          }));
      if (own)
        create_topic_of(topic, mirror, *own, std::move(take));
      else
        take(own.error());
    }
    gathering->all_are_asked();
  };
  control_.poll({}, [this, link, sources, create] {
    const Status known =
        check_all_brokers_know(*link, control_.progress(), *control_.context().view().get());
    if (known) return read_source_configs(control_.source(), sources, create);
    note(known);
    add_partitions_of_source();
  });
}

// The result is the id of the topic that has the name, which may be a client's.
void TopicSync::create_topic_of(const std::string& topic, const Mirror& mirror,
                                const SourceConfigs& configs,
                                Function<void(Result<TopicId>)> done) {
  NodeContext& context = control_.context();
  ZookeeperSession& session = context.services().get<ZookeeperSession>();
  const auto plan_with = [&](int16_t factor) {
    return plan_topic({topic,
                       mirror.partition_count,
                       factor,
                       std::nullopt,
                       with_source_configs({}, configs, false),
                       {}},
                      *context.view().get(), *context.configuration().get(),
                      context.services().get<TopicCreator>().placer());
  };
  const Result<const SourceTopic*> source = find_source_topic(source_, mirror);
  if (!source) return done(source.error());
  Result<TopicPlan> plan = plan_with(mirror_replication_factor(**source, context));
  // Some of the live brokers are decommissioned.
  if (plan.code() == ErrorCode::INVALID_REPLICATION_FACTOR) plan = plan_with(-1);
  std::string change = fmt::format("Topic {} created: partition count {}, topic id {}", topic,
                                   mirror.partition_count, mirror.topic_id.str());
  auto on_created = [&context, &session, topic, id = mirror.topic_id, change = std::move(change),
                     origin = "Mirror of link " + control_.link()->name,
                     done = std::move(done)](const Status& status) mutable {
    if (status) audit_observation(change, origin);
    if (status) return done(id);
    if (status.code() != ErrorCode::TOPIC_ALREADY_EXISTS) return done(status.error());
    read_topic(
        session, topic,
        [&context, id, status, done = std::move(done)](const Result<StoredTopic>& read) mutable {
          // A topic that the view lacks may be in deletion, so the mirror waits for its name.
          if (read && read->topic.id != id &&
              context.view().get()->topic(read->topic.id) == nullptr)
            return done(status.error());
          done(read ? Result<TopicId>(read->topic.id) : read.error());
        });
  };
  if (!plan) return on_created(plan.error());
  create_topic(session, {topic, mirror.topic_id, plan->configs, plan->assignment},
               std::move(on_created));
}

void TopicSync::add_partitions_of_source() {
  const auto counts = std::make_shared<std::map<Uuid, int32_t>>();  // by mirror
  const auto store = [counts](Link& link) {
    for (auto& [topic, mirror] : link.mirrors)
      if (const auto count = counts->find(mirror.id); count != counts->end() && mirror.is_fetched())
        mirror.partition_count = std::max(mirror.partition_count, count->second);
    return Status();
  };
  const auto gathering =
      Gathering::begin(control_.context().loop(), control_.scope().bind([this, counts, store] {
        if (counts->empty()) return finish({});
        control_.change(store, [this](const Status& status) { finish(status); });
      }));
  const LinkPtr link = control_.link();
  for (const auto& [topic, mirror] : link->mirrors) {
    if (!mirror.is_fetched()) continue;
    const Result<const SourceTopic*> source = find_source_topic(source_, mirror);
    const int32_t count = source ? static_cast<int32_t>((*source)->leaders.size()) : 0;
    if (count <= mirror.partition_count) continue;
    auto take = [this, counts, grown = topic, id = mirror.id, count](const Status& status) {
      if (!status) return note(about_topic("add partitions to", grown, status.error()));
      (*counts)[id] = count;
    };
    grow(topic, count, gathering->expect<Status>(control_.scope().bind(std::move(take))));
  }
  gathering->all_are_asked();
}

void TopicSync::grow(const std::string& topic, int32_t count, Function<void(Status)> done) {
  NodeContext& context = control_.context();
  ZookeeperSession& session = context.services().get<ZookeeperSession>();
  read_topic(session, topic,
             [&context, &session, topic, count,
              done = std::move(done)](const Result<StoredTopic>& stored) mutable {
               if (!stored) return done(stored.error());
               if (std::ssize(stored->topic.partitions) >= count) return done({});
               Result<znodes::ReplicaLists> added = plan_more_partitions(
                   topic, stored->topic, count, std::nullopt, *context.view().get(),
                   context.services().get<TopicCreator>().placer());
               if (!added) return done(added.error());
               add_partitions(session, topic, *std::move(added), std::move(done));
             });
}

void TopicSync::forget_deleted_topics() {
  if (std::exchange(is_forgetting_, true)) return;
  const auto gone = std::make_shared<std::set<Uuid>>();
  const auto forget = [gone](Link& link) {
    std::erase_if(link.mirrors, [&](const auto& each) { return gone->contains(each.second.id); });
    return Status();
  };
  NodeContext& context = control_.context();
  const auto gathering =
      Gathering::begin(context.loop(), control_.scope().bind([this, gone, forget] {
        is_forgetting_ = !gone->empty();
        if (is_forgetting_)
          control_.change(forget, [this](const Status&) { is_forgetting_ = false; });
      }));
  const LinkPtr link = control_.link();
  const ClusterViewPtr view = context.view().get();
  for (const auto& [topic, mirror] : link->mirrors) {
    // A promoted mirror stays, so that its topic does not come back after a deletion.
    if (mirror.state == MirrorState::creating || mirror.state == MirrorState::promoted ||
        view->topic(mirror.topic_id) != nullptr)
      continue;
    // The view may lag, so ZooKeeper decides.
    auto take = [gone, id = mirror.id,
                 topic_id = mirror.topic_id](const Result<StoredTopic>& read) {
      if (read ? read->topic.id != topic_id : read.code() == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
        gone->insert(id);
    };
    read_topic(context.services().get<ZookeeperSession>(), topic,
               gathering->expect<Result<StoredTopic>>(take));
  }
  gathering->all_are_asked();
}

}  // namespace quokka::links
