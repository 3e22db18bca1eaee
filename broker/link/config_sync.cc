#include "broker/link/config_sync.h"

#include <utility>

#include "broker/config/topic_settings.h"
#include "coord/configs/config_writer.h"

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

}  // namespace

// The first request also lets the run fail if the source is down, when no mirror follows it.
void ConfigSync::run(bool is_complete, Function<void(Status)> done) {
  control_.source().describe(
      {std::vector<std::string>()},
      [this, is_complete, done = std::move(done)](const Result<SourceCluster>& cluster) mutable {
        if (!cluster) return done(cluster.error());
        read(is_complete, std::move(done));
      });
}

void ConfigSync::read(bool is_complete, Function<void(Status)> done) {
  const LinkPtr link = control_.link();
  std::vector<std::string> topics, sources;
  auto at = link->mirrors.upper_bound(is_complete ? "" : last_topic_);
  for (; at != link->mirrors.end() && (is_complete || topics.size() < kConfigsPerRunMax); ++at) {
    if (!follows_source(at->second, control_.progress())) continue;
    topics.push_back(at->first);
    sources.push_back(at->second.source_topic);
  }
  last_topic_ = at == link->mirrors.end() ? "" : topics.back();
  if (topics.empty()) return done({});
  // The topic ids are read after the configs, which therefore are not those of a new topic.
  auto on_configs = [this, link, topics, sources,
                     done = std::move(done)](ConfigsByTopic configs) mutable {
    control_.source().describe(
        {sources}, [this, link, topics, configs = std::move(configs),
                    done = std::move(done)](const Result<SourceCluster>& cluster) mutable {
          if (!cluster) return done(cluster.error());
          write(link, topics, configs, *cluster, std::move(done));
        });
  };
  read_source_configs(control_.source(), sources, std::move(on_configs));
}

void ConfigSync::write(const LinkPtr& link, const std::vector<std::string>& topics,
                       const ConfigsByTopic& configs, const SourceCluster& source,
                       Function<void(Status)> done) {
  NodeContext& context = control_.context();
  const auto status = std::make_shared<Status>();
  const auto gathering = Gathering::begin(
      context.loop(),
      control_.scope().bind([status, done = std::move(done)]() mutable { done(*status); }));
  const bool keeps_retention = !link->options.follows_deletions;
  const LinkPtr latest = control_.link();
  for (const std::string& topic : topics) {
    const Mirror& mirror = link->mirrors.at(topic);
    const auto now = latest->mirrors.find(topic);
    if (now == latest->mirrors.end() || now->second != mirror || !find_source_topic(source, mirror))
      continue;
    const Result<SourceConfigs>& theirs = configs.at(mirror.source_topic);
    if (!theirs) *status = theirs.error();
    const Properties ours = context.topic_configs().overrides_of(topic);
    if (!theirs || with_source_configs(ours, *theirs, keeps_retention) == ours) continue;
    auto edit = [settings = context.configuration().get(), copied = *theirs, keeps_retention](
                    const Result<znodes::ConfigMap>& stored) -> Result<znodes::ConfigMap> {
      if (!stored) return stored;
      Properties wanted = with_source_configs(*stored, copied, keeps_retention);
      Status valid = check_topic_overrides(wanted, settings->sources);
      if (valid) valid = check_new_topic_keys(wanted, *stored, settings->sources);
      return valid ? Result<znodes::ConfigMap>(std::move(wanted)) : valid.error();
    };
    change_config(context.services().get<ZookeeperSession>(),
                  {znodes::ConfigType::topics, topic, std::nullopt}, std::move(edit), false,
                  gathering->expect<Status>([status, topic](const Status& written) {
                    if (!written)
                      *status =
                          Error{written.code(),
                                "Topic " + topic + " cannot take them: " + written.error().message};
                  }));
  }
  gathering->all_are_asked();
}

}  // namespace quokka::links
