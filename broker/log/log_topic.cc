#include "broker/log/log_topic.h"

#include "protocol/base/guard.h"

namespace quokka {

Status LogTopic::set(const PartitionMetadata& topic) {
  if (guard_on("H28 a") && topic_ && topic_->topic_id != topic.topic_id)
    return Error{ErrorCode::INCONSISTENT_TOPIC_ID,
                 "the log of " + files_.partition().str() + " in " + files_.directory() +
                     " belongs to topic id " + topic_->topic_id.str() + ", not " +
                     topic.topic_id.str()};
  if (topic_) {
    // A log that Kafka or an older release wrote lacks the creation id of its topic.
    if (topic.topic_created >= 0 && topic_->topic_created != topic.topic_created) adopt(topic);
    return {};
  }
  if (auto status = files_.disk().replace_file(files_.path_of("partition.metadata"),
                                               bytes_of(encode_partition_metadata(topic)));
      !status)
    return files_.refuse(status.error());
  topic_ = topic;
  return {};
}

void LogTopic::adopt(const PartitionMetadata& topic) {
  topic_ = topic;
  changes_.on_topic_changed();
}

}  // namespace quokka
