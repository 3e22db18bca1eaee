#include "broker/queues/dead_letters/dead_letter_topics.h"

#include <algorithm>
#include <utility>

#include "protocol/base/guard.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace dead_letter_topics {
namespace {

constexpr int64_t kBatchBytesMax = 16 << 20;
constexpr size_t kRequestsPendingMax = 1000;

}  // namespace
}  // namespace dead_letter_topics

Status DeadLetterTopics::check_name(const std::string& topic) const {
  if (!is_valid_topic_name(topic) || topic.starts_with("__"))
    return invalid_config(
        "The group's errors.deadletterqueue.topic.name must be a valid topic name that does not "
        "begin with __.");
  if (!topic.starts_with(settings_.name_prefix))
    return invalid_config("The name of the dead-letter topic " + topic + " must begin with " +
                          settings_.name_prefix +
                          " (errors.deadletterqueue.topic.name.prefix). Change the group's "
                          "errors.deadletterqueue.topic.name.");
  return {};
}

void DeadLetterTopics::check(const std::string& topic, Function<void(Result<Permit>)> done) {
  if (const Status named = check_name(topic); !named) return done(named.error());
  if (loop_.now() >= permits_expire_) {
    permits_.clear();
    permits_expire_ = loop_.now() + Duration::seconds(1);
  }
  const TopicViewPtr known = view_.get()->topic_ptr(topic);
  const auto permit = permits_.find(topic);
  if (known && permit != permits_.end() && permit->second.topic_id == known->id)
    return done(permit->second);
  if (requests_pending_ >= dead_letter_topics::kRequestsPendingMax)
    return done(Error{ErrorCode::REQUEST_TIMED_OUT,
                      "The configs of the dead-letter topic " + topic +
                          " cannot be read, because ZooKeeper does not respond."});
  if (known) return read_config(topic, known->id, std::move(done));
  if (settings_.creates_topics) return create(topic, std::move(done));
  done(Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
             "The dead-letter topic " + topic +
                 " does not exist. Create it with errors.deadletterqueue.group.enable=true."});
}

void DeadLetterTopics::create(const std::string& topic, Function<void(Result<Permit>)> done) {
  ++requests_pending_;
  zookeeper_.create_topic(topic, [this, topic, done = std::move(done)](Status created) mutable {
    loop_.post([this, topic, created = std::move(created), done = std::move(done)]() mutable {
      --requests_pending_;
      if (created || created.code() == ErrorCode::TOPIC_ALREADY_EXISTS)
        return done(Error{ErrorCode::LEADER_NOT_AVAILABLE,
                          "The dead-letter topic " + topic + " is being created."});
      done(Error{created.code(), "The dead-letter topic " + topic +
                                     " cannot be created: " + created.error().message});
    });
  });
}

void DeadLetterTopics::read_config(const std::string& topic, TopicId id,
                                   Function<void(Result<Permit>)> done) {
  ++requests_pending_;
  auto judge = [this, topic, id, done = std::move(done)](const Result<LogConfig>& config) mutable {
    --requests_pending_;
    if (!config)
      return done(Error{config.code(), "The configs of the dead-letter topic " + topic +
                                           " cannot be read: " + config.error().message});
    if (!config->errors_deadletterqueue_group_enable && guard_on("Q5"))
      return done(invalid_config("The topic " + topic +
                                 " does not accept dead letters. Set its config "
                                 "errors.deadletterqueue.group.enable=true."));
    const int64_t bytes_max = std::min<int64_t>(
        {config->max_message_bytes, config->segment_bytes, dead_letter_topics::kBatchBytesMax});
    done(permits_[topic] = Permit{id, static_cast<size_t>(std::max<int64_t>(0, bytes_max))});
  };
  zookeeper_.read_config(topic, [this, judge = std::move(judge)](Result<LogConfig> config) mutable {
    loop_.post([judge = std::move(judge), config = std::move(config)]() mutable { judge(config); });
  });
}

}  // namespace quokka
