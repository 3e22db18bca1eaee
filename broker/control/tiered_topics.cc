#include "broker/control/tiered_topics.h"

#include <utility>
#include <vector>

#include "coord/causes/problem.h"
#include "coord/remote/layout.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/paths.h"

namespace quokka {
namespace {

void find_znode(ZookeeperSession& session, const std::string& path,
                Function<void(Result<bool>)> done) {
  session.exists(path, Watch::no,
                 [path, done = std::move(done)](ZkOutcome outcome, const ZnodeStat&) mutable {
                   if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)
                     return done(zookeeper_error("read", path, outcome));
                   done(outcome == ZkOutcome::ok);
                 });
}

// Kafka's plugins keep their metadata in a topic, and Quokka records its store in a znode.
void find_tiering_plugin(ZookeeperSession& session, Function<void(Result<bool>)> done) {
  find_znode(session, std::string(remote_layout::kStoreZnode),
             [&session, done = std::move(done)](const Result<bool>& has_store) mutable {
               if (!has_store) return done(has_store.error());
               if (*has_store) return done(false);
               find_znode(session, znodes::topic_path("__remote_log_metadata"), std::move(done));
             });
}

}  // namespace

TieredTopics tiered_topics_in(const ConfigStore::Configs& configs) {
  TieredTopics topics;
  for (const auto& [path, overrides] : configs) {
    if (!overrides || !is_tiered(*overrides)) continue;
    if (const auto entity = znodes::parse_entity_path(path)) topics[entity->entity] = *overrides;
  }
  return topics;
}

void check_can_serve(const TieredTopics& topics, const ConfigSources& broker,
                     ZookeeperSession& session, Function<void(Status)> done) {
  if (topics.empty()) return done({});
  std::vector<std::string> names;
  for (const auto& [topic, overrides] : topics) names.push_back(topic);
  const std::string fact = "This cluster has tiered topics (" + list_text(names) + ")";
  Status own = check_inherited_cleanup(topics, broker);
  if (!has_tiering(broker)) {
    own = invalid_config(
        fact +
        ", but remote.log.storage.system.enable is false, so this broker would lose their remote "
        "records. Set it to true, and set quokka.remote.storage.url. To give up tiered storage, "
        "first run `quokka remote recall` for these topics");
  }
  find_tiering_plugin(session, [fact, own,
                                done = std::move(done)](const Result<bool>& found) mutable {
    if (!found) return done(found.error());
    if (!*found) return done(own);
    done(invalid_config(
        fact +
        " whose segments a plugin of Kafka has uploaded, as the topic __remote_log_metadata shows. "
        "Quokka cannot read them. Copy these topics to untiered ones and delete them first"));
  });
}

}  // namespace quokka
