#include "broker/topics/topic_creation.h"

#include <utility>

#include "coord/topics/topic_writer.h"
#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"

namespace quokka {

namespace {

// Ids that mean something else, and those whose text looks like an option, are not given.
TopicId draw_topic_id(Random& random) {
  for (;;) {
    const uint64_t high = random.next();
    const TopicId id = TopicId::from_random(high, random.next());
    if (!id.is_reserved() && !id.str().starts_with('-')) return id;
  }
}

// Consumers would wait in silence (and their users in vain) for a coordinator that cannot be.
void warn_of_missing_brokers(std::string_view name, int replication_factor, size_t live_brokers) {
  const std::string_view key =
      name == kGroupMetadataTopic ? "offsets.topic.replication.factor" : "transaction.state.log.replication.factor";
  log_warn_every_for(name, Duration::seconds(10),
                     "Topic {} cannot be created: {} requires replication factor {}, but the number of alive brokers is {}. Start "
                     "more brokers, or lower it on every broker",
                     name, key, replication_factor, live_brokers);
}

}  // namespace

void TopicCreator::create(TopicPlan plan, bool check_only, Function<void(Result<TopicId>)> done) {
  NewTopic topic;
  topic.name = std::move(plan.name);
  topic.config = std::move(plan.configs);
  topic.assignment = std::move(plan.assignment);
  if (!check_only) topic.id = draw_topic_id(ports_.random);
  auto finished = [id = topic.id, d = std::move(done)](Status status) mutable {
    if (status) d(id);
    else d(status.error());
  };
  if (check_only)
    check_new_topic(ports_.session, topic, std::move(finished));
  else
    create_topic(ports_.session, std::move(topic), std::move(finished));
}

void TopicCreator::create_reserved(std::string_view name, Function<void(Result<TopicId>)> done) {
  auto finished = [this, topic = std::string(name), d = std::move(done)](Result<TopicId> id) mutable {
    automatic_.remove(topic);
    d(std::move(id));
  };
  const ConfigSnapshotPtr settings = ports_.configuration.get();
  WantedTopic wanted = automatic_topic(name, settings->config);
  const int replication_factor = wanted.replication_factor;
  const ClusterViewPtr view = ports_.view.get();
  const Status adapted = replication_.adapt(wanted, *settings, view->brokers().size(), ports_.coordination.now());
  if (!adapted) {
    log_warn_every_for(name, Duration::seconds(10), "Delaying the creation of {}: {} of {} brokers are alive, and {}", name,
                       view->brokers().size(), replication_factor, adapted.error().message);
    return finished(adapted.error());
  }
  if (wanted.replication_factor < replication_factor)
    log_warn_every_for(std::string(name) + " adapted", Duration::seconds(10),
                       "Creating {} with replication factor {} instead of {}, because no more brokers are alive. If you add "
                       "brokers, add replicas with kafka-reassign-partitions.sh",
                       name, wanted.replication_factor, replication_factor);
  Result<TopicPlan> plan = plan_topic(std::move(wanted), *view, *settings, ports_.random);
  if (!plan) {
    if (is_internal_topic(name) && plan.code() == ErrorCode::INVALID_REPLICATION_FACTOR)
      warn_of_missing_brokers(name, replication_factor, view->brokers().size());
    return finished(plan.error());
  }
  create(*std::move(plan), false, std::move(finished));
}

void TopicCreator::create_for_coordinator(std::string_view name) {
  if (!reserve(name)) return;
  ports_.coordination.post([this, topic = std::string(name)] {
    create_reserved(topic, [topic](Result<TopicId> id) {
      if (id) log_info("Created internal topic {} because a client asked for its coordinator", topic);
    });
  });
}

}  // namespace quokka
