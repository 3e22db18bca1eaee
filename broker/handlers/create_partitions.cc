// CreatePartitions (key 37), versions 0-3: the controller adds partitions to topics and answers when they have leaders, or after the request's
// time-out with REQUEST_TIMED_OUT (the partitions stay). A time-out of 0 or less does not wait and says REQUEST_TIMED_OUT.
//
// NOT_CONTROLLER elsewhere. The topic is read from ZooKeeper. A name that is there twice is INVALID_REQUEST, once; a topic that is being deleted
// INVALID_TOPIC_EXCEPTION; an empty name UNKNOWN_SERVER_ERROR, as in Kafka, but for itself only. Since version 3 what exceeds
// controller_mutation_rate is THROTTLING_QUOTA_EXCEEDED.
//
// Unlike Kafka, this refuses more partitions for an internal topic with INVALID_PARTITIONS. Kafka adds them. After its next restart it then looks for
// most groups and transactional ids in the wrong partition and does not find them (broker/journal/coordinator_topic.h).
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/quota/mutation_quota.h"
#include "broker/replica/replica_table.h"
#include "broker/request/gathering.h"
#include "broker/security/audited_changes.h"
#include "broker/topics/topic_creation.h"
#include "coord/controller/runner.h"
#include "coord/session/paced_session.h"
#include "coord/topics/topic_update.h"
#include "coord/topics/topic_writer.h"
#include "coord/view/cluster_view.h"
#include "coord/znodes/paths.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/loop.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/create_partitions.h"

namespace quokka {

namespace create_partitions {
namespace {

struct Parts {
  ViewHolder& view;
  ControllerRunner& controller;
  Loop& coordination;
  PacedSession& session;
  ReplicaPlacer& placer;
  const MirroredTopics& mirrors;
  const Access access;
  const Requester requester;
};

using Wanted = CreatePartitionsRequest::CreatePartitionsTopic;
using TopicResult = CreatePartitionsResponse::CreatePartitionsTopicResult;

constexpr int16_t kStrictQuotaSince = 3;

Error does_not_exist(std::string_view name) {
  return {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "The topic '" + std::string(name) + "' does not exist."};
}

// nullopt: the topic may grow.
std::optional<Error> why_not_to_grow(std::string_view name) {
  if (!guard_on("internal topics") || !is_internal_topic(name)) return std::nullopt;
  return Error{ErrorCode::INVALID_PARTITIONS,
               "The number of partitions of '" + std::string(name) +
                   "' cannot change while the topic exists: it determines which partition stores a group or transactional id, and "
                   "committed offsets would no longer be found."};
}

void answer_not_controller(CallPtr call, const CreatePartitionsRequest& request) {
  CreatePartitionsResponse response;
  std::vector<TopicResult> results;
  std::map<std::string_view, bool> told;
  for (const Wanted& topic : request.topics)
    if (told.try_emplace(topic.name, true).second) results.push_back({topic.name, ErrorCode::NOT_CONTROLLER, std::nullopt});
  response.results = results;
  reply(std::move(call), response);
}

// A request until it is answered. Lives on the loop of coordination.
class Growth {
 public:
  Growth(const Parts& parts, const MutationQuota& quota, CallPtr call, Decoded<CreatePartitionsRequest> decoded)
      : parts_(parts), quota_(quota), call_(std::move(call)), decoded_(std::move(decoded)), view_at_arrival_(parts.view.get()) {}

  static void run(const std::shared_ptr<Growth>& self, ErrorCode readiness) {
    if (readiness != ErrorCode::NONE) return answer_not_controller(std::move(self->call_), self->decoded_.request);
    std::map<std::string_view, int> times;
    for (const Wanted& topic : self->decoded_.request.topics) ++times[topic.name];
    for (const Wanted& topic : self->decoded_.request.topics) {
      int& count = times[topic.name];
      if (count == 0) continue;  // answered already
      Item& item = self->items_.emplace_back();
      item.topic = &topic;
      if (const TopicView* known = self->view_at_arrival_->topic(topic.name)) item.id = known->id;
      if (count > 1) item.refuse({ErrorCode::INVALID_REQUEST, "Duplicate topic in request."});
      count = 0;
    }
    const auto gathering = Gathering::begin(self->parts_.coordination, [self] { self->answer(); });
    for (size_t i = 0; i < self->items_.size(); ++i)
      if (self->items_[i].error == ErrorCode::NONE)
        check(self, i, gathering->expect<Error>([self, i](Error why) { self->items_[i].refuse(std::move(why)); }));
    gathering->all_are_asked();
  }

 private:
  struct Item {
    const Wanted* topic = nullptr;
    TopicId id;  // from the arrival of the request, which can wait for seconds; zero if unknown
    ErrorCode error = ErrorCode::NONE;
    std::optional<std::string> message;

    // Kafka says nothing where there is no more to say than the error's name.
    void refuse(Error why) {
      error = why.code;
      if (!why.message.empty()) message = std::move(why.message);
    }
  };

  using Settle = Function<void(Error)>;  // NONE without a message: all is well

  static void check(const std::shared_ptr<Growth>& self, size_t i, Settle settle) {
    const std::string name(self->items_[i].topic->name);
    if (name.empty()) return settle({ErrorCode::UNKNOWN_SERVER_ERROR, ""});
    if (!self->parts_.access.allows_topic(name))
      return settle({ErrorCode::TOPIC_AUTHORIZATION_FAILED, "The topic authorization is failed."});
    if (!is_valid_topic_name(name)) return settle(does_not_exist(name));
    self->parts_.session.exists(znodes::delete_topic_path(name), Watch::no,
                                [self, i, settle = std::move(settle)](ZkOutcome outcome, const ZnodeStat&) mutable {
                                  if (outcome == ZkOutcome::ok)
                                    return settle({ErrorCode::INVALID_TOPIC_EXCEPTION, "The topic is queued for deletion."});
                                  read(self, i, std::move(settle));
                                });
  }

  static void read(const std::shared_ptr<Growth>& self, size_t i, Settle settle) {
    read_topic(self->parts_.session, std::string(self->items_[i].topic->name),
               [self, i, settle = std::move(settle)](Result<StoredTopic> stored) mutable {
                 if (stored) return grow(self, i, stored->topic, std::move(settle));
                 const bool gone = stored.code() == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
                 settle(gone ? does_not_exist(self->items_[i].topic->name) : stored.error());
               });
  }

  static void grow(const std::shared_ptr<Growth>& self, size_t i, const znodes::Topic& stored, Settle settle) {
    const Wanted& wanted = *self->items_[i].topic;
    if (const Status same = check_same_topic(wanted.name, self->items_[i].id, stored.id); !same) return settle(same.error());
    std::optional<std::vector<std::vector<BrokerId>>> assignments;
    if (wanted.assignments) {
      assignments.emplace();
      for (const auto& each : *wanted.assignments) assignments->emplace_back(each.broker_ids.begin(), each.broker_ids.end());
    }
    Result<znodes::ReplicaLists> added = plan_more_partitions(wanted.name, stored, wanted.count, assignments, *self->parts_.view.get(), self->parts_.placer);
    if (!added) return settle(added.error());
    if (const auto refusal = why_not_to_grow(wanted.name)) return settle(*refusal);
    if (const Status writable = self->parts_.mirrors.check_writable(std::string(wanted.name), stored.id); !writable) return settle(writable.error());
    if (self->decoded_.request.validate_only) return settle({ErrorCode::NONE, ""});
    if (!self->quota_.admit(added->size(), self->parts_.coordination.now())) return settle({ErrorCode::THROTTLING_QUOTA_EXCEEDED, ""});
    const std::string change = fmt::format("Partition count of topic {} changed from {} to {}", wanted.name, stored.partitions.size(), wanted.count);
    self->parts_.placer.expect(std::string(wanted.name), *added);
    auto on_added = [self, i, change, settle = std::move(settle)](Status status) mutable {
      if (!status) return settle(status.error());
      audit_request(change, self->parts_.requester);
      await_leaders(self, i, std::move(settle));
    };
    add_partitions(self->parts_.session, std::string(wanted.name), stored.id, *std::move(added), std::move(on_added));
  }

  static void await_leaders(const std::shared_ptr<Growth>& self, size_t i, Settle settle) {
    const int32_t timeout_ms = self->decoded_.request.timeout_ms;
    if (timeout_ms <= 0) return settle({ErrorCode::REQUEST_TIMED_OUT, ""});
    const Wanted& wanted = *self->items_[i].topic;
    self->parts_.controller.when_topic_led(std::string(wanted.name), static_cast<size_t>(wanted.count), Duration::millis(timeout_ms),
                                           [settle = std::move(settle)](ErrorCode led) mutable {
                                             settle({led == ErrorCode::NONE ? led : ErrorCode::REQUEST_TIMED_OUT, ""});
                                           });
  }

  void answer() {
    CreatePartitionsResponse response;
    std::vector<TopicResult> results;
    for (const Item& item : items_) {
      const auto message = item.message ? std::optional<std::string_view>(*item.message) : std::nullopt;
      results.push_back({item.topic->name, item.error, message});
    }
    response.results = results;
    quota_.throttle(*call_, parts_.coordination.now());
    reply(std::move(call_), response);
  }

  const Parts parts_;
  MutationQuota quota_;
  CallPtr call_;
  const Decoded<CreatePartitionsRequest> decoded_;
  const ClusterViewPtr view_at_arrival_;
  std::vector<Item> items_;  // one for each name
};

void handle(CallPtr call, Decoded<CreatePartitionsRequest> decoded, ViewHolder& view, ControllerRunner& controller, Loop& coordination,
            PacedSession& session, TopicCreator& topic_creator, ClientQuotas& quotas, ReplicaTable& replicas, const Access& access) {
  const Parts parts{view, controller, coordination, session, topic_creator.placer(), replicas.mirrors(), access, requester_of(*call)};
  if (!parts.controller.is_active()) return answer_not_controller(std::move(call), decoded.request);
  const MutationQuota quota(quotas, *call, kStrictQuotaSince);
  auto growth = std::make_shared<Growth>(parts, quota, std::move(call), std::move(decoded));
  controller.when_brokers_known([growth](ErrorCode code) { Growth::run(growth, code); });
}

}  // namespace
}  // namespace create_partitions

void handle_create_partitions(Services& services, CallPtr call) { run_handler(&create_partitions::handle, services, std::move(call)); }

}  // namespace quokka
