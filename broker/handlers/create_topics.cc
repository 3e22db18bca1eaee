// CreateTopics (key 19), versions 0-7: the controller writes each topic to ZooKeeper and answers when all partitions have leaders, or after the
// request's time-out with REQUEST_TIMED_OUT (the topic stays). A time-out of 0 or less does not wait and says REQUEST_TIMED_OUT.
//
// NOT_CONTROLLER elsewhere. A name that is there twice is INVALID_REQUEST each time. Replicas are placed by the broker or given; partitions and
// replication factor of -1 are the broker's defaults (any version). Version 1 brought validate_only and error messages, 5 the settings in force,
// 7 the topic's id. Since version 6 what exceeds controller_mutation_rate is THROTTLING_QUOTA_EXCEEDED.
//
// Deviation: replicas on unknown brokers, or none, are INVALID_REPLICA_ASSIGNMENT at once; Kafka creates the topic and times out.
//
// An extension of Quokka: the pseudo-config of coord/topics/restored_topic.h restores a topic from
// remote storage. It needs Create on the cluster, because it makes old records readable.
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/config/config_entries.h"
#include "broker/config/configuration.h"
#include "broker/config/topic_settings.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/quota/mutation_quota.h"
#include "broker/request/gathering.h"
#include "broker/security/audited_changes.h"
#include "broker/topics/topic_creation.h"
#include "coord/controller/runner.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/loop.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/create_topics.h"

namespace quokka {

namespace create_topics {
namespace {

struct Parts {
  const ConfigSnapshotPtr settings;
  const Kafka4Features& kafka4;
  ViewHolder& view;
  ControllerRunner& controller;
  Loop& coordination;
  Pool& pool;
  TopicCreator& topic_creator;
  const Access access;
  const Requester requester;
};

using Wanted = CreateTopicsRequest::CreatableTopic;
using TopicResult = CreateTopicsResponse::CreatableTopicResult;
using ConfigResult = TopicResult::CreatableTopicConfigs;

constexpr std::string_view kClusterMetadataTopic = "__cluster_metadata";
// Of all topics of a request: they are in memory together until it is answered.
constexpr size_t kPartitionsOfRequestMax = 200'000;
constexpr int16_t kStrictQuotaSince = 6;

WantedTopic wanted_of(const Wanted& asked) {
  WantedTopic topic;
  topic.name = asked.name;
  topic.partitions = asked.num_partitions;
  topic.replication_factor = asked.replication_factor;
  if (!asked.assignments.empty()) topic.assignment.emplace();
  for (const auto& assignment : asked.assignments)
    (*topic.assignment)[assignment.partition_index].assign(assignment.broker_ids.begin(), assignment.broker_ids.end());
  for (const auto& config : asked.configs) {
    if (config.value) topic.configs[std::string(config.name)] = *config.value;
    else topic.configs_without_value.emplace_back(config.name);
  }
  return topic;
}

void answer_not_controller(CallPtr call, const CreateTopicsRequest& request) {
  CreateTopicsResponse response;
  std::vector<TopicResult> results;
  for (const Wanted& topic : request.topics) {
    TopicResult& result = results.emplace_back();
    result.name = topic.name;
    result.error_code = ErrorCode::NOT_CONTROLLER;
  }
  response.topics = results;
  reply(std::move(call), response);
}

// A request until it is answered. Lives on the loop of coordination; the answer is put together on the pool.
class Creation {
 public:
  Creation(const Parts& parts, const MutationQuota& quota, CallPtr call, Decoded<CreateTopicsRequest> decoded)
      : parts_(parts), quota_(quota), call_(std::move(call)), decoded_(std::move(decoded)), items_(decoded_.request.topics.size()) {}

  static void run(const std::shared_ptr<Creation>& self, ErrorCode readiness) {
    if (readiness != ErrorCode::NONE) return answer_not_controller(std::move(self->call_), self->decoded_.request);
    self->plan();
    const auto gathering = Gathering::begin(self->parts_.coordination, [self] { self->parts_.pool.run([self] { self->answer(); }); });
    // Two names of one request may collide: those that could are created one after another.
    std::vector<Turn> in_turn;
    for (size_t i = 0; i < self->items_.size(); ++i) {
      if (!self->items_[i].plan) continue;
      if (has_collision_characters(self->items_[i].plan->name))
        in_turn.push_back({i, gathering->expect()});
      else
        create(self, {i, gathering->expect()}, {});
    }
    create_in_turn(self, std::move(in_turn), 0);
    gathering->all_are_asked();
  }

 private:
  struct Item {
    std::optional<TopicPlan> plan;  // only while all is well
    ErrorCode error = ErrorCode::NONE;
    std::optional<std::string> message;
    TopicId id;
    std::optional<RestoredTopic> restored;
  };

  struct Turn {
    size_t item;
    Task settle;
  };

  const Array<Wanted>& topics() const { return decoded_.request.topics; }

  void plan() {
    const ClusterViewPtr view = parts_.view.get();
    std::map<std::string_view, int> times;
    for (const Wanted& topic : topics()) ++times[topic.name];
    size_t partitions = 0;
    const bool may_create_all = parts_.access.has_shortcut();
    for (size_t i = 0; i < items_.size(); ++i) {
      const Wanted& topic = topics()[i];
      if (topic.name == kClusterMetadataTopic) {
        fail(i, {ErrorCode::INVALID_REQUEST, "Creation of internal topic __cluster_metadata is prohibited."});
      } else if (times[topic.name] > 1) {
        fail(i, {ErrorCode::INVALID_REQUEST, "Found multiple entries for this topic."});
      } else if (!may_create_all && !parts_.access.allows_topic(topic.name)) {
        fail(i, {ErrorCode::TOPIC_AUTHORIZATION_FAILED, "Authorization failed."});
      } else if (partitions > kPartitionsOfRequestMax) {
        fail(i, {ErrorCode::INVALID_PARTITIONS, "The topics before this one have more than " + std::to_string(kPartitionsOfRequestMax) +
                                                    " partitions together: create them in several requests."});
      } else {
        WantedTopic wanted = wanted_of(topic);
        if (const Status taken = take_restore_config(wanted, may_create_all, items_[i]); !taken) {
          fail(i, taken.error());
          continue;
        }
        Result<TopicPlan> planned = plan_topic(std::move(wanted), *view, *parts_.settings, parts_.topic_creator.placer());
        if (planned && !parts_.kafka4.offered.load())
          if (Status known = check_no_kafka4_topic_keys(planned->configs, {}, parts_.kafka4.gate); !known)
            planned = known.error();
        if (planned) {
          partitions += planned->assignment.size();
          if (!decoded_.request.validate_only) parts_.topic_creator.placer().expect(planned->name, planned->assignment);
          items_[i].plan = *std::move(planned);
        } else {
          fail(i, planned.error());
        }
      }
    }
  }

  Status take_restore_config(WantedTopic& wanted, bool may_create_all, Item& item) {
    const auto config = wanted.configs.extract(kRestoreConfig);
    if (config.empty()) return {};
    if (!may_create_all) {
      return Error{ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                   "Restoring a topic needs Create on the cluster."};
    }
    const Result<RestoredTopic> restored = parse_restored_topic(config.mapped());
    if (!restored) return restored.error();
    if (!restored_ids_.insert(restored->id).second)
      return invalid_request("Found multiple entries for this topic id.");
    item.restored = *restored;
    return {};
  }

  void fail(size_t i, Error error) {
    items_[i].error = error.code;
    items_[i].message = std::move(error.message);
  }

  static void create_in_turn(const std::shared_ptr<Creation>& self, std::vector<Turn> in_turn, size_t next) {
    if (next == in_turn.size()) return;
    Turn turn = std::move(in_turn[next]);
    create(self, std::move(turn), [self, rest = std::move(in_turn), next]() mutable { create_in_turn(self, std::move(rest), next + 1); });
  }

  // `written`, unless empty, is called when the topic is there or will not be.
  static void create(const std::shared_ptr<Creation>& self, Turn turn, Task written) {
    const size_t i = turn.item;
    const bool check_only = self->decoded_.request.validate_only;
    if (!check_only && !self->quota_.admit(self->items_[i].plan->assignment.size(), self->parts_.coordination.now())) {
      self->items_[i].error = ErrorCode::THROTTLING_QUOTA_EXCEEDED;
      turn.settle();
      // Not from here: thousands of refused topics would nest their calls.
      if (written) self->parts_.coordination.post(std::move(written));
      return;
    }
    auto done = [self, turn = std::move(turn), w = std::move(written)](Result<TopicId> id) mutable {
      if (id)
        self->items_[turn.item].id = *id;
      else
        self->fail(turn.item, id.error());
      await_leaders(self, std::move(turn));
      if (w) w();
    };
    const Item& item = self->items_[i];
    TopicCreator& creator = self->parts_.topic_creator;
    const Requester& requester = self->parts_.requester;
    if (!item.restored) return creator.create(*item.plan, check_only, requester, std::move(done));
    creator.restore(*item.plan, *item.restored, check_only, requester, std::move(done));
  }

  static void await_leaders(const std::shared_ptr<Creation>& self, Turn turn) {
    const size_t i = turn.item;
    const CreateTopicsRequest& request = self->decoded_.request;
    if (self->items_[i].error != ErrorCode::NONE || request.validate_only) return turn.settle();
    if (request.timeout_ms <= 0) {
      self->items_[i].error = ErrorCode::REQUEST_TIMED_OUT;
      return turn.settle();
    }
    const TopicPlan& plan = *self->items_[i].plan;
    self->parts_.controller.when_topic_led(plan.name, plan.assignment.size(), Duration::millis(request.timeout_ms),
                                           [self, turn = std::move(turn)](ErrorCode led) mutable {
                                             // The topic is there: another controller finishes it.
                                             if (led != ErrorCode::NONE) self->items_[turn.item].error = ErrorCode::REQUEST_TIMED_OUT;
                                             turn.settle();
                                           });
  }

  void describe(const TopicPlan& plan, std::vector<ConfigEntry>& entries, std::vector<ConfigResult>& configs) const {
    entries = describe_topic(plan.configs, parts_.settings->sources);
    for (const ConfigEntry& entry : entries) {
      ConfigResult& config = configs.emplace_back();
      config.name = entry.name;
      config.value = entry.value ? std::optional<std::string_view>(*entry.value) : std::nullopt;
      config.read_only = entry.read_only;
      config.config_source = static_cast<int8_t>(entry.source);
      config.is_sensitive = entry.sensitive;
    }
  }

  bool shows_configs(std::string_view topic) const {
    constexpr int32_t kDescribeConfigs = 1 << static_cast<int>(Operation::describe_configs);
    return parts_.access.operations(kDescribeConfigs, ResourceType::topic, topic) != 0;
  }

  void answer() {
    CreateTopicsResponse response;
    std::vector<TopicResult> results(items_.size());
    std::vector<std::vector<ConfigEntry>> entries(items_.size());
    std::vector<std::vector<ConfigResult>> configs(items_.size());
    for (size_t i = 0; i < items_.size(); ++i) {
      const Item& item = items_[i];
      TopicResult& result = results[i];
      result.name = topics()[i].name;
      result.error_code = item.error;
      result.error_message = item.message ? std::optional<std::string_view>(*item.message) : std::nullopt;
      const bool was_refused = item.error == ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      if (call_->version() >= 5 && (item.error == ErrorCode::NONE || was_refused) && !shows_configs(result.name)) {
        result.topic_config_error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
        continue;  // the answer has no topic id either, as in Kafka
      }
      result.topic_id = item.id;
      if (item.error != ErrorCode::NONE || call_->version() < 5) continue;
      result.num_partitions = item.plan->partitions();
      result.replication_factor = item.plan->replication_factor();
      describe(*item.plan, entries[i], configs[i]);
      result.configs = Array(configs[i]);
    }
    response.topics = results;
    quota_.throttle(*call_, parts_.coordination.now());
    reply(std::move(call_), response);
  }

  const Parts parts_;
  MutationQuota quota_;
  CallPtr call_;
  const Decoded<CreateTopicsRequest> decoded_;
  std::vector<Item> items_;
  std::set<TopicId> restored_ids_;
};

void handle(CallPtr call, Decoded<CreateTopicsRequest> decoded, const Configuration& configuration, ViewHolder& view, ControllerRunner& controller,
            Loop& coordination, Pool& pool, TopicCreator& topic_creator, ClientQuotas& quotas, const Kafka4Features& kafka4,
            const Access& access) {
  const Parts parts{configuration.get(), kafka4, view, controller, coordination, pool, topic_creator, access, requester_of(*call)};
  if (!parts.controller.is_active()) return answer_not_controller(std::move(call), decoded.request);
  const MutationQuota quota(quotas, *call, kStrictQuotaSince);
  auto creation = std::make_shared<Creation>(parts, quota, std::move(call), std::move(decoded));
  controller.when_brokers_known([creation](ErrorCode code) { Creation::run(creation, code); });
}

}  // namespace
}  // namespace create_topics

void handle_create_topics(Services& services, CallPtr call) { run_handler(&create_topics::handle, services, std::move(call)); }

}  // namespace quokka
