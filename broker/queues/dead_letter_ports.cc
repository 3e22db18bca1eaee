#include "broker/queues/dead_letter_ports.h"

#include <utility>

#include "broker/config/topic_settings.h"
#include "broker/topics/topic_creation.h"
#include "coord/configs/config_store.h"

namespace quokka {
namespace {

void read_dead_letter_config(NodeContext& context, const std::string& topic,
                             Function<void(Result<LogConfig>)> done) {
  context.services().get<ConfigStore>().read(
      {znodes::ConfigType::topics, topic, std::nullopt},
      [&context, done = std::move(done)](const Result<znodes::ConfigMap>& overrides) mutable {
        if (!overrides) return done(overrides.error());
        done(topic_log_config(*overrides, context.configuration().get()->sources));
      });
}

// As in Kafka, the topic gets the default number of partitions and replicas.
void create_dead_letter_topic(NodeContext& context, const std::string& topic,
                              Function<void(Status)> done) {
  TopicCreator& creator = context.services().get<TopicCreator>();
  WantedTopic wanted;
  wanted.name = topic;
  wanted.configs = {{"errors.deadletterqueue.group.enable", "true"},
                    {"message.timestamp.type", "CreateTime"}};
  Result<TopicPlan> plan = plan_topic(std::move(wanted), *context.view().get(),
                                      *context.configuration().get(), creator.placer());
  if (!plan) return done(plan.error());
  const std::string broker = "broker-" + std::to_string(context.self().value);
  creator.create(*std::move(plan), false, {broker, "localhost", broker + "-dead-letters"},
                 [done = std::move(done)](const Result<TopicId>& id) mutable {
                   done(id ? Status() : id.error());
                 });
}

}  // namespace

TopicDeadLetterWriter::Settings dead_letter_settings(const NodeContext& context) {
  const BrokerConfig& config = context.config();
  return {context.self(),
          context.link_settings("dead-letters", DeadLetterProducer::kTimeout),
          {config.errors_deadletterqueue_topic_name_prefix,
           config.errors_deadletterqueue_auto_create_topics_enable}};
}

TopicDeadLetterWriter::Ports dead_letter_ports(NodeContext& context) {
  const auto on_coordination_loop = [&context](auto function) {
    return [&context, function](const std::string& topic, auto done) {
      context.loop().post([&context, function, topic, done = std::move(done)]() mutable {
        function(context, topic, std::move(done));
      });
    };
  };
  const Services& services = context.services();
  const LoopWithStreams& network = context.ports().loops.back();
  return {{network.loop, network.streams, context.view(), services.get<ReplicaTable>(),
           services.get<Traffic>()},
          context.pool(),
          services.get<FetchReader>(),
          {on_coordination_loop(&read_dead_letter_config),
           on_coordination_loop(&create_dead_letter_topic)}};
}

}  // namespace quokka
