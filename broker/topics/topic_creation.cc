#include "broker/topics/topic_creation.h"

#include <utility>

#include "broker/config/kafka4_features.h"
#include "broker/security/audited_changes.h"
#include "coord/balance/balancer.h"
#include "coord/recovery/generation.h"
#include "coord/session/paced_session.h"
#include "coord/topics/topic_writer.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"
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
void warn_of_missing_brokers(std::string_view name, int replication_factor, size_t live_brokers, size_t decommissioned) {
  const std::string key = replication_factor_key(name);
  log_warn_every_for(name, Duration::seconds(10),
                     "Topic {} cannot be created: {} requires replication factor {}, but the number of alive brokers is {}{}. Start "
                     "more brokers, or lower it on every broker",
                     name, key, replication_factor, live_brokers,
                     decommissioned > 0 ? fmt::format(", not counting {} that are decommissioned", decommissioned) : "");
}

NewTopic new_topic_of(TopicPlan plan, TopicId id) { return {std::move(plan.name), id, std::move(plan.configs), std::move(plan.assignment)}; }

}  // namespace

TopicCreator::TopicCreator(Ports ports)
    : ports_(ports),
      replication_(ports.coordination.now()),
      placer_([this] { return ports_.balancer.decommissioned_brokers(); }, [this] { return ports_.balancer.brokers_in_maintenance(); },
              [this] { return ports_.coordination.now(); }, ports.random) {}

bool TopicCreator::is_premature(std::string_view name) const { return name == kShareGroupStateTopic && !ports_.offers_kafka4; }

void TopicCreator::create(TopicPlan plan, bool check_only, const Requester& requester, Function<void(Result<TopicId>)> done) {
  if (is_premature(plan.name)) return done(Error{ErrorCode::POLICY_VIOLATION, why_not_offered("share groups", ports_.kafka4_gate)});
  if (check_only) return check(new_topic_of(std::move(plan), TopicId()), std::move(done));
  write(new_topic_of(std::move(plan), draw_topic_id(ports_.random)), "created", requester,
        std::move(done));
}

void TopicCreator::restore(TopicPlan plan, const RestoredTopic& restored, bool check_only,
                           const Requester& requester, Function<void(Result<TopicId>)> done) {
  const auto reject = [&](const std::string& reason) {
    ports_.coordination.post(
        [reason, d = std::move(done)]() mutable { d(invalid_request(reason)); });
  };
  const auto tiered = plan.configs.find("remote.storage.enable");
  if (tiered == plan.configs.end() || !boolean_in(tiered->second).value_or(false))
    return reject("A restored topic needs remote.storage.enable=true.");
  if (is_internal_topic(plan.name)) return reject("An internal topic cannot be restored.");
  if (ports_.view.get()->topic(restored.id) != nullptr)
    return reject("The topic id " + restored.id.str() + " is in use.");
  NewTopic topic = new_topic_of(std::move(plan), restored.id);
  topic.restored = restored;
  if (check_only) return check(topic, std::move(done));
  write(std::move(topic), "restored from remote storage", requester, std::move(done));
}

void TopicCreator::check(const NewTopic& topic, Function<void(Result<TopicId>)> done) {
  check_new_topic(ports_.paced_session, topic, [d = std::move(done)](Status status) mutable {
    if (status) d(TopicId());
    else d(status.error());
  });
}

void TopicCreator::write(NewTopic topic, std::string_view event, const Requester& requester, Function<void(Result<TopicId>)> done) {
  const TopicId id = topic.id;
  const size_t replicas = topic.assignment.empty() ? 0 : topic.assignment.begin()->second.size();
  std::string change = fmt::format("Topic {} {}: partition count {}, replication factor {}, topic id {}",
                                   topic.name, event, topic.assignment.size(), replicas, id.str());
  if (!topic.config.empty()) change += ", " + config_differences(znodes::ConfigType::topics, {}, topic.config);
  auto finished = [id, change = std::move(change), requester, d = std::move(done)](Status status) mutable {
    if (!status) return d(status.error());
    audit_request(change, requester);
    d(id);
  };
  check_all_topics_known(ports_.session, [&session = ports_.session, wanted = std::move(topic), d = std::move(finished)](Status known) mutable {
    if (!known) return d(std::move(known));
    create_topic(session, std::move(wanted), std::move(d));
  });
}

void TopicCreator::create_reserved(std::string_view name, const Requester& requester, Function<void(Result<TopicId>)> done) {
  auto finished = [this, topic = std::string(name), d = std::move(done)](Result<TopicId> id) mutable {
    automatic_.remove(topic);
    d(std::move(id));
  };
  if (is_premature(name)) return finished(Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, why_not_offered("share groups", ports_.kafka4_gate)});
  const ConfigSnapshotPtr settings = ports_.configuration.get();
  WantedTopic wanted = automatic_topic(name, settings->config);
  const int replication_factor = wanted.replication_factor;
  const ClusterViewPtr view = ports_.view.get();
  const size_t available = placer_.available_brokers(*view);
  const Status adapted = replication_.adapt(wanted, *settings, available, ports_.coordination.now());
  if (!adapted) {
    log_warn_every_for(name, Duration::seconds(10), "Delaying the creation of {}: {} of {} brokers are alive, and {}", name,
                       available, replication_factor, adapted.error().message);
    return finished(adapted.error());
  }
  if (wanted.replication_factor < replication_factor)
    log_warn_every_for(std::string(name) + " adapted", Duration::seconds(10),
                       "Creating {} with replication factor {} instead of {}, because no more brokers are alive. If you add "
                       "brokers, add replicas with `quokka replication-factor --internal --to {}`",
                       name, wanted.replication_factor, replication_factor, replication_factor);
  Result<TopicPlan> plan = plan_topic(std::move(wanted), *view, *settings, placer_);
  if (!plan) {
    if (is_internal_topic(name) && plan.code() == ErrorCode::INVALID_REPLICATION_FACTOR)
      warn_of_missing_brokers(name, replication_factor, available, view->brokers().size() - available);
    return finished(plan.error());
  }
  placer_.expect(plan->name, plan->assignment);
  write(new_topic_of(*std::move(plan), draw_topic_id(ports_.random)), "created automatically",
        requester, std::move(finished));
}

void TopicCreator::create_for_coordinator(std::string_view name, Requester requester) {
  if (!reserve(name)) return;
  ports_.coordination.post([this, topic = std::string(name), requester = std::move(requester)] {
    create_reserved(topic, requester, [](const Result<TopicId>&) {});
  });
}

}  // namespace quokka
