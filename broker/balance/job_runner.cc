#include "broker/balance/job_runner.h"

#include <memory>
#include <utility>

#include "broker/config/topic_settings.h"
#include "broker/request/gathering.h"
#include "coord/configs/config_store.h"
#include "protocol/base/text_parts.h"

namespace quokka {

// The configs of a new topic come without a notification, so this broker may not know them.
void JobRunner::read_min_insync_replicas(Function<void(MinInsyncReplicas)> done) {
  ConfigStore& store = context_.services().get<ConfigStore>();
  store.load(znodes::ConfigType::topics,
             [&store, done = std::move(done)](const Result<ConfigStore::Configs>& loaded) mutable {
               MinInsyncReplicas values;
               const auto take = [&](std::string_view path, const znodes::ConfigMap& config) {
                 constexpr std::string_view kPrefix = "topics/";
                 const auto found = config.find("min.insync.replicas");
                 if (found == config.end() || !path.starts_with(kPrefix)) return;
                 if (const auto value = number_in<int32_t>(trimmed(found->second)))
                   values[std::string(path.substr(kPrefix.size()))] = *value;
               };
               if (loaded) {
                 for (const auto& [path, config] : *loaded)
                   if (config) take(path, *config);
               } else {
                 for (const auto& [path, config] : store.all()) take(path, config);
               }
               done(std::move(values));
             });
}

void JobRunner::run(PlanningJob job, const Picture& picture, Function<void(PlanningOutcome)> done) {
  struct Inputs {
    PlanningJob job;
    Survey survey{};
    MinInsyncReplicas min_insync_replicas{};
  };
  // The survey reports tiered topics too, but not from a broker that has tiered storage disabled.
  for (TopicLoad& topic : job.load.topics)
    topic.is_tiered =
        context_.topic_configs().settings_of(topic.name)->remote_storage_enable &&
        context_.topic_configs().overrides_of(topic.name) != cautious_topic_settings();
  const auto inputs = std::make_shared<Inputs>(Inputs{std::move(job)});
  const auto gathering =
      Gathering::begin(context_.loop(), [this, inputs, done = std::move(done)]() mutable {
        const int32_t fallback = context_.topic_configs().settings_of("")->min_insync_replicas;
        context_.on_pool(
            [inputs, fallback] {
              const Survey survey = std::move(inputs->survey);
              return run_planning_job(std::move(inputs->job), survey, inputs->min_insync_replicas,
                                      fallback);
            },
            std::move(done));
      });
  BrokerRequests::Targets targets;
  for (const auto& [id, broker] : picture.brokers())
    if (!inputs->job.suspicions.suspects.contains(id)) targets[id];
  // A status request has a user waiting, who prefers missing sizes to a late response.
  const Duration timeout = inputs->job.goals ? BrokerRequests::kTimeout : Duration::seconds(1);
  requests_.survey(targets, timeout, gathering->expect<Survey>([inputs](Survey survey) {
    inputs->survey = std::move(survey);
  }));
  if (!inputs->job.replication_factors.empty())
    read_min_insync_replicas(gathering->expect<MinInsyncReplicas>(
        [inputs](MinInsyncReplicas values) { inputs->min_insync_replicas = std::move(values); }));
  gathering->all_are_asked();
}

}  // namespace quokka
