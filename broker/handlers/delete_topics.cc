// DeleteTopics (key 20), versions 0-6: the controller marks topics for deletion and answers when they are gone, or after the request's time-out
// with REQUEST_TIMED_OUT (the deletion goes on). A time-out of 0 or less does not wait and says REQUEST_TIMED_OUT.
//
// NOT_CONTROLLER elsewhere. With delete.topic.enable=false: TOPIC_DELETION_DISABLED, before version 3 INVALID_REQUEST. Version 5 brought error
// messages, which stay null unless ZooKeeper fails, version 6 topics by id (UNKNOWN_TOPIC_ID); name and id together are INVALID_REQUEST for the whole. A topic with neither is
// TOPIC_AUTHORIZATION_FAILED, as in Kafka. Since version 5 what exceeds controller_mutation_rate is THROTTLING_QUOTA_EXCEEDED.
#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/config/configuration.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/quota/mutation_quota.h"
#include "broker/request/gathering.h"
#include "broker/security/audited_changes.h"
#include "coord/controller/runner.h"
#include "coord/session/zookeeper_session.h"
#include "coord/topics/topic_writer.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/log.h"
#include "protocol/base/loop.h"
#include "protocol/messages/delete_topics.h"

namespace quokka {

namespace delete_topics {
namespace {

struct Parts {
  const ConfigSnapshotPtr settings;
  ViewHolder& view;
  ControllerRunner& controller;
  Loop& coordination;
  ZookeeperSession& session;
  const Access access;
  const Requester requester;
};

using Topic = DeleteTopicsRequest::DeleteTopicState;
using TopicResult = DeleteTopicsResponse::DeletableTopicResult;

constexpr int16_t kStrictQuotaSince = 5;

std::vector<Topic> topics_of(const DeleteTopicsRequest& request, int16_t version) {
  if (version >= 6) return {request.topics.begin(), request.topics.end()};
  std::vector<Topic> topics;
  for (std::string_view name : request.topic_names) topics.push_back({name, {}});
  return topics;
}

void refuse_all(CallPtr call, const std::vector<Topic>& topics, ErrorCode error) {
  DeleteTopicsResponse response;
  std::vector<TopicResult> results;
  for (const Topic& topic : topics) results.push_back({topic.name, topic.topic_id, error, std::nullopt});
  response.responses = results;
  reply(std::move(call), response);
}

// A request until it is answered. Lives on the loop of coordination.
class Deletion {
 public:
  Deletion(const Parts& parts, const MutationQuota& quota, CallPtr call, Decoded<DeleteTopicsRequest> decoded)
      : parts_(parts), quota_(quota), call_(std::move(call)), decoded_(std::move(decoded)), view_(parts.view.get()) {}

  static void run(const std::shared_ptr<Deletion>& self) {
    std::map<std::string_view, size_t> to_delete;  // where its outcome is told: a name that is there twice succeeds the second time
    for (const Topic& topic : topics_of(self->decoded_.request, self->call_->version())) {
      TopicResult& result = self->results_.emplace_back();
      result.name = topic.name;
      result.topic_id = topic.topic_id;
      result.error_code = self->resolve(result);
      if (result.error_code == ErrorCode::NONE) to_delete.emplace(*result.name, self->results_.size() - 1);
    }
    const auto gathering = Gathering::begin(self->parts_.coordination, [self] { self->answer(); });
    for (const auto& [name, i] : to_delete)
      remove(self, std::string(name), gathering->expect<Error>([&result = self->results_[i], &messages = self->messages_](Error error) {
        const bool is_unknown_id = error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION && !result.topic_id.is_zero();
        result.error_code = is_unknown_id ? ErrorCode::UNKNOWN_TOPIC_ID : error.code;
        if (error.code == ErrorCode::UNKNOWN_SERVER_ERROR) result.error_message = messages.emplace_back(std::move(error.message));
      }));
    gathering->all_are_asked();
  }

 private:
  // Names what is given by id, and says why it cannot be deleted.
  ErrorCode resolve(TopicResult& result) const {
    if (!result.topic_id.is_zero()) {
      const TopicView* topic = view_->topic(result.topic_id);
      if (topic == nullptr) return ErrorCode::UNKNOWN_TOPIC_ID;
      // An id tells nothing, but its name does.
      if (!parts_.access.allows_special(Operation::describe, ResourceType::topic, topic->name)) return ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      result.name = topic->name;
    }
    if (!result.name || !parts_.access.allows_topic(*result.name)) return ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    return view_->topic(*result.name) == nullptr ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::NONE;
  }

  static void remove(const std::shared_ptr<Deletion>& self, const std::string& name, Function<void(Error)> settle) {
    const size_t partitions = self->view_->topic(name)->partitions.size();
    if (!self->quota_.admit(partitions, self->parts_.coordination.now())) return settle({ErrorCode::THROTTLING_QUOTA_EXCEEDED, ""});
    request_topic_deletion(self->parts_.session, name, self->view_->topic(name)->id, [self, name, settle = std::move(settle)](Status status) mutable {
      const int32_t timeout_ms = self->decoded_.request.timeout_ms;
      if (!status) return settle(status.error());
      const TopicView& topic = *self->view_->topic(name);
      audit_request(fmt::format("Topic {} marked for deletion: partition count {}, topic id {}", name, topic.partitions.size(), topic.id.str()),
                    self->parts_.requester);
      if (timeout_ms <= 0) return settle({ErrorCode::REQUEST_TIMED_OUT, ""});
      self->parts_.controller.when_topic_deleted(name, Duration::millis(timeout_ms), [settle = std::move(settle)](ErrorCode gone) mutable {
        settle({gone == ErrorCode::NONE ? gone : ErrorCode::REQUEST_TIMED_OUT, ""});
      });
    });
  }

  void answer() {
    DeleteTopicsResponse response;
    response.responses = results_;
    quota_.throttle(*call_, parts_.coordination.now());
    reply(std::move(call_), response);
  }

  const Parts parts_;
  MutationQuota quota_;
  CallPtr call_;
  const Decoded<DeleteTopicsRequest> decoded_;
  const ClusterViewPtr view_;
  std::vector<TopicResult> results_;
  std::deque<std::string> messages_;  // the results refer to these
};

void handle(CallPtr call, Decoded<DeleteTopicsRequest> decoded, const Configuration& configuration, ViewHolder& view, ControllerRunner& controller,
            Loop& coordination, ZookeeperSession& session, ClientQuotas& quotas, const Access& access) {
  const Parts parts{configuration.get(), view, controller, coordination, session, access, requester_of(*call)};
  const int16_t version = call->version();
  const std::vector<Topic> topics = topics_of(decoded.request, version);
  if (!parts.controller.is_active()) return refuse_all(std::move(call), topics, ErrorCode::NOT_CONTROLLER);
  if (!parts.settings->config.delete_topic_enable)
    return refuse_all(std::move(call), topics, version < 3 ? ErrorCode::INVALID_REQUEST : ErrorCode::TOPIC_DELETION_DISABLED);
  if (std::any_of(topics.begin(), topics.end(), [](const Topic& topic) { return topic.name && !topic.topic_id.is_zero(); }))
    return refuse_all(std::move(call), topics, ErrorCode::INVALID_REQUEST);
  const MutationQuota quota(quotas, *call, kStrictQuotaSince);
  auto deletion = std::make_shared<Deletion>(parts, quota, std::move(call), std::move(decoded));
  parts.coordination.post([deletion] { Deletion::run(deletion); });
}

}  // namespace
}  // namespace delete_topics

void handle_delete_topics(Services& services, CallPtr call) { run_handler(&delete_topics::handle, services, std::move(call)); }

}  // namespace quokka
