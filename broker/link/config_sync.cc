#include "broker/link/config_sync.h"

#include <utility>

#include "broker/config/group_overrides.h"
#include "broker/config/topic_settings.h"
#include "broker/link/source_queries.h"
#include "coord/configs/config_writer.h"
#include "coord/configs/group_entities.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka::links {
namespace {

constexpr size_t kConfigsPerRunMax = 500;

// The retention of a source that differs from the mirror could delete the only copy of records.
bool follows_source(const Mirror& mirror, const LinkProgress& progress) {
  if (mirror.state != MirrorState::mirroring) return false;
  for (int32_t index = 0; index < mirror.partition_count; ++index) {
    const PartitionProgress* partition = progress.find(mirror, index);
    if (partition == nullptr || partition->phase != PartitionPhase::copying) return false;
  }
  return true;
}

Async<Status> write_topic_configs(LinkControl& control, std::string topic,
                                  Result<SourceConfigs> theirs) {
  if (!theirs) co_return theirs.error();
  NodeContext& context = control.context();
  const LinkPtr link = control.link();
  const Mirror& mirror = link->mirrors.at(topic);
  const ConfigSnapshotPtr settings = context.configuration().get();
  const bool was_here = mirror.is_adopted || !mirror.reversed_id.is_zero();
  auto edit = [settings, copied = accepted_configs(context, topic, *theirs),
               keeps_retention = !link->options.follows_deletions,
               defaults =
                   was_here ? effective_topic_settings({}, settings->sources) : Properties()](
                  const Result<znodes::ConfigMap>& stored) -> Result<znodes::ConfigMap> {
    if (!stored) return stored;
    Properties wanted = with_source_configs(*stored, copied, keeps_retention, defaults);
    if (wanted == *stored) return stored;
    Status valid = check_topic_overrides(wanted, settings->sources);
    if (valid) valid = check_new_topic_keys(wanted, *stored, settings->sources);
    return valid ? Result<znodes::ConfigMap>(std::move(wanted)) : valid.error();
  };
  const Properties ours = context.topic_configs().overrides_of(topic);
  if (const auto wanted = edit(ours); wanted && *wanted == ours) co_return {};
  Awaited<Status> write(control.loop());
  change_config(context.services().get<ZookeeperSession>(),
                {znodes::ConfigType::topics, topic, std::nullopt}, std::move(edit), false,
                write.callback(), {.topic_id = mirror.topic_id});
  const Status written = co_await write;
  if (written) co_return {};
  co_return Error{written.code(),
                  "Topic " + topic + " cannot take them: " + written.error().message};
}

}  // namespace

SourceConfigs accepted_configs(NodeContext& context, const std::string& topic,
                               SourceConfigs configs) {
  const ConfigSnapshotPtr settings = context.configuration().get();
  const std::vector<std::string> dropped =
      translate_configs(configs, [&](const Properties& overrides) {
        return check_topic_overrides(overrides, settings->sources).ok();
      });
  if (!dropped.empty())
    log_warn_every(
        Duration::seconds(3600),
        "The mirror {} does not get these configs of its source, because they are invalid here: {}",
        topic, joined(dropped, ", "));
  return configs;
}

// The first request also lets the run fail if the source is down, when no mirror follows it.
Async<Status> ConfigSync::run() {
  const bool is_complete = std::exchange(is_next_complete_, false);
  const Result<SourceCluster> cluster = co_await control_.source().describe_brokers();
  if (!cluster) co_return cluster.error();
  std::vector<Async<Status>> copies;
  copies.push_back(copy_topic_configs(is_complete));
  copies.push_back(copy_group_configs());
  co_return co_await first_error(copies);
}

Async<Status> ConfigSync::copy_topic_configs(bool is_complete) {
  const LinkPtr link = control_.link();
  std::vector<std::string> topics, sources;
  if (is_complete || last_topic_.empty()) last_pass_ = std::exchange(pass_, {});
  auto at = link->mirrors.upper_bound(is_complete ? "" : last_topic_);
  for (; at != link->mirrors.end() && (is_complete || topics.size() < kConfigsPerRunMax); ++at) {
    if (!follows_source(at->second, control_.facts().progress)) continue;
    topics.push_back(at->first);
    sources.push_back(at->second.source_topic);
  }
  last_topic_ = at == link->mirrors.end() ? "" : topics.back();
  if (topics.empty()) co_return {};
  const ConfigsByName configs =
      co_await read_source_configs(control_.source(), ConfigsOf::topics, sources);
  // The topic ids are read after the configs, which therefore are not those of a new topic.
  const Result<SourceCluster> source = co_await control_.source().describe_topics(sources);
  if (!source) co_return source.error();
  const LinkPtr latest = control_.link();
  std::vector<Async<Status>> writes;
  for (const std::string& topic : topics) {
    const Mirror& mirror = link->mirrors.at(topic);
    const auto now = latest->mirrors.find(topic);
    if (now != latest->mirrors.end() && now->second.id == mirror.id &&
        follows_source(now->second, control_.facts().progress) &&
        find_source_topic(*source, mirror))
      writes.push_back(write_topic_configs(control_, topic, configs.at(mirror.source_topic)));
  }
  const Status status = co_await first_error(writes);
  if (pass_) pass_ = status;
  co_return pass_ && !last_topic_.empty() ? last_pass_ : pass_;
}

Async<Status> ConfigSync::copy_group_configs() {
  std::erase_if(group_configs_,
                [this](const auto& each) { return !offsets_.groups().contains(each.first); });
  std::vector<std::string> groups;
  for (const auto& [id, group] : offsets_.groups())
    if (group.is_share() && !offsets_.moved_groups().contains(id)) groups.push_back(id);
  if (groups.empty() || !control_.link()->options.copies_offsets ||
      !control_.context().services().get<const Kafka4Features>().offered)
    co_return {};
  const ConfigsByName configs =
      co_await read_source_configs(control_.source(), ConfigsOf::groups, groups);
  std::vector<Async<Status>> writes;
  for (const std::string& group : groups) writes.push_back(write_group(group, configs.at(group)));
  co_return co_await first_error(writes);
}

// A config that was set only here stays.
Async<Status> ConfigSync::write_group(std::string group, Result<SourceConfigs> theirs) {
  if (!theirs) co_return theirs.error();
  NodeContext& context = control_.context();
  const Properties wanted =
      usable_group_overrides(group_configs_to_copy(*theirs, control_.link()->options),
                             context.configuration().get()->config);
  if (wanted == group_configs_[group]) co_return {};
  const Result<znodes::ConfigEntity> entity = entity_of_group(group);
  if (!entity) co_return entity.error();
  ZookeeperSession& session = context.services().get<ZookeeperSession>();
  Awaited<Status> room(control_.loop()), write(control_.loop());
  check_room_for_group(session, *entity, room.callback());
  Status status = co_await room;
  if (!status) co_return status;
  auto edit = [wanted, before = group_configs_[group]](const Result<znodes::ConfigMap>& stored) {
    Result<znodes::ConfigMap> configs = stored;
    if (!configs) return configs;
    for (const auto& [key, value] : before) configs->erase(key);
    for (const auto& [key, value] : wanted) (*configs)[key] = value;
    return configs;
  };
  change_config(session, *entity, std::move(edit), false, write.callback());
  status = co_await write;
  if (status) group_configs_[group] = wanted;
  co_return status;
}

}  // namespace quokka::links
