// From a plan to the znodes of a topic.
#pragma once

#include <atomic>
#include <string_view>

#include "broker/topics/adaptive_replication.h"
#include "broker/topics/names_in_flight.h"
#include "broker/topics/topic_plans.h"
#include "coord/audit/change_audit.h"
#include "coord/topics/restored_topic.h"
#include "protocol/base/function.h"
#include "protocol/base/loop.h"
#include "protocol/base/result.h"

namespace quokka {

class Balancer;
class Kafka4Gate;
class PacedSession;
class ViewHolder;
class ZookeeperSession;
struct NewTopic;

// Creates topics in ZooKeeper, for clients and for this broker.
class TopicCreator {
 public:
  struct Ports {
    Loop& coordination;  // of the session
    ZookeeperSession& session;
    PacedSession& paced_session;  // for `check_only`, which no quota limits
    const Configuration& configuration;
    const ViewHolder& view;
    Random& random;
    const Balancer& balancer;
    const std::atomic<bool>& offers_kafka4;  // Kafka4Features
    const Kafka4Gate* kafka4_gate = nullptr;
  };
  explicit TopicCreator(Ports ports);

  // On the loop of coordination, where `done` runs too. Gives the new topic's id; with `check_only` nothing is written and the id is zero. Errors:
  // TOPIC_ALREADY_EXISTS (also one that is being deleted), INVALID_TOPIC_EXCEPTION (collides), and what ZooKeeper is unable to do.
  void create(TopicPlan plan, bool check_only, const Requester& requester, Function<void(Result<TopicId>)> done);
  // Like create(), but the topic gets its former id, and its leaders continue its remote logs.
  void restore(TopicPlan plan, const RestoredTopic& restored, bool check_only,
               const Requester& requester, Function<void(Result<TopicId>)> done);

  // It may be used only on the coordination loop.
  ReplicaPlacer& placer() { return placer_; }

  // Any thread: a topic that somebody asked for by name, with the settings of automatic_topic. False if it is being created already.
  bool reserve(std::string_view name) { return automatic_.add(name); }
  // On the loop of coordination, for a name that was reserved. A log line says why an internal topic could not be made.
  void create_reserved(std::string_view name, const Requester& requester, Function<void(Result<TopicId>)> done);
  // Both from any thread, without an answer; nothing if it is under way.
  void create_for_coordinator(std::string_view name, Requester requester);

 private:
  // Apache Kafka 3.9 could lead a partition of __share_group_state, but cannot coordinate it.
  bool is_premature(std::string_view name) const;
  void check(const NewTopic& topic, Function<void(Result<TopicId>)> done);
  // `event` is the word for the audit log.
  void write(NewTopic topic, std::string_view event, const Requester& requester, Function<void(Result<TopicId>)> done);

  const Ports ports_;
  NamesInFlight automatic_;  // that are being created because somebody asked for them
  AdaptiveReplication replication_;
  ReplicaPlacer placer_;
};

}  // namespace quokka
