#include "tools/commands/stray/stray_copy.h"

#include <fmt/core.h>

#include <algorithm>

#include "protocol/base/text_parts.h"
#include "protocol/base/unit_text.h"
#include "protocol/messages/describe_configs.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/interruption.h"
#include "tools/client/record_producer.h"

namespace quokka {
namespace {

Status check_target_exists(BlockingClient& client, const TopicPartition& partition) {
  const auto metadata = client.await_metadata(std::vector{partition.topic});
  if (!metadata) return metadata.error();
  const auto& topics = metadata->message.topics;
  if (topics.empty() || topics[0].error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    return invalid_request("Topic " + partition.topic +
                           " does not exist. Create it with kafka-topics.sh --create.");
  if (topics[0].error_code != ErrorCode::NONE)
    return outcome_of(topics[0].error_code, std::nullopt, "Topic " + partition.topic);
  if (partition.partition.value < std::ssize(topics[0].partitions)) return {};
  return invalid_request("Partition " + partition.str() +
                         " does not exist. Choose another one with --partition.");
}

ProducerSettings stray_producer_settings(const BlockingClientSettings& client,
                                         PartitionIndex partition, CompressionCodec codec) {
  ProducerSettings settings;
  settings.partition = partition;
  // A large record may fit into max.message.bytes only if it is compressed again.
  settings.compression.codec = codec;
  // Only flush() ends a batch, so that no batch is queued behind one that fails.
  settings.batch_bytes = settings.request_bytes_max = SIZE_MAX;
  settings.request_timeout = client.request_timeout;
  settings.delivery_timeout = settings.max_block = client.api_timeout;
  return settings;
}

}  // namespace

Result<StrayTarget> describe_stray_target(BlockingClient& client, const TopicPartition& partition) {
  if (const Status exists = check_target_exists(client, partition); !exists) return exists.error();
  constexpr int8_t kTopicResource = 2;
  DescribeConfigsRequest::DescribeConfigsResource topic{kTopicResource, partition.topic,
                                                        std::nullopt};
  DescribeConfigsRequest request;
  request.resources = {&topic, 1};
  const auto response = client.persist(
      [&] { return client.call<DescribeConfigsResponse>(client.any_broker(), request); });
  if (!response) return response.error();
  std::map<std::string_view, std::string_view> configs;
  for (const auto& result : response->message.results) {
    const Status described = outcome_of(result.error_code, result.error_message,
                                        "DescribeConfigs of topic " + partition.topic);
    if (!described) return described.error();
    for (const auto& config : result.configs) configs[config.name] = config.value.value_or("");
  }
  StrayTarget target{partition};
  target.is_compacted = configs["cleanup.policy"].contains("compact");
  target.has_log_append_time = configs["message.timestamp.type"] == "LogAppendTime";
  if (configs["cleanup.policy"].contains("delete")) {
    target.retention_ms = number_in(configs["retention.ms"]).value_or(-1);
    target.retention_bytes = number_in(configs["retention.bytes"]).value_or(-1);
  }
  for (const char* key : {"max.message.bytes", "segment.bytes"})
    target.batch_bytes_max =
        std::min(target.batch_bytes_max, number_in(configs[key]).value_or(INT64_MAX));
  return target;
}

std::vector<std::string> stray_copy_warnings(const StrayTarget& target,
                                             const StrayRecordCount& records, WallTime now) {
  std::vector<std::string> warnings;
  if (target.is_compacted)
    warnings.emplace_back(
        "The topic is compacted, so the copies overwrite newer values of the same keys.");
  if (target.has_log_append_time)
    warnings.emplace_back(
        "The topic has message.timestamp.type=LogAppendTime, so the copies get new timestamps.");
  else if (target.retention_ms >= 0 && records.oldest_ms < now.ms - target.retention_ms)
    warnings.push_back(
        fmt::format("The topic has retention.ms={}, and the oldest record is from {}, so copies "
                    "may expire at once. Raise retention.ms first.",
                    target.retention_ms, time_text({records.oldest_ms})));
  if (target.retention_bytes >= 0)
    warnings.push_back(fmt::format(
        "The topic has retention.bytes={}, so the copies may displace the records before them.",
        target.retention_bytes));
  return warnings;
}

Status copy_stray_records(BlockingClient& client, const StrayLog& log, bool includes_undecided,
                          const StrayTarget& target) {
  const StrayRecordCount all = log.selected(includes_undecided);
  Offset resume_at = all.first, last_added;
  int64_t acknowledged = 0;
  Status delivered;
  const auto on_done = [&](const ProducedBatch& batch) {
    if (batch.base_offset) {
      acknowledged += std::ssize(batch.records);
      resume_at = last_added.next();
    } else {
      delivered = batch.base_offset.error();
    }
  };
  const ProducerSettings settings =
      stray_producer_settings(client.settings(), target.partition.partition, log.summary().codec);
  RecordProducer producer(client, target.partition.topic, settings, on_done, warn);
  size_t batch_bytes = 0;
  std::vector<HeaderView> headers;
  const auto add = [&](const RecordView& record) -> Status {
    if (interrupted != 0) return invalid_request("The copy was interrupted.");
    headers.clear();
    for (HeaderCursor cursor = record.headers(); const auto header = cursor.next();)
      headers.push_back(*header);
    const size_t bytes = BatchBuilder::record_size_max(record.key, record.value, headers);
    // Half of the limit leaves room for the batch header and for a codec that expands the records.
    if (batch_bytes + bytes > static_cast<size_t>(target.batch_bytes_max / 2)) {
      producer.flush();
      if (!delivered) return delivered;
      batch_bytes = 0;
    }
    batch_bytes += bytes;
    last_added = record.offset;
    return producer.add(record.timestamp_ms, record.key, record.value, headers);
  };
  Status status = producer.open(settings.max_block);
  if (status) status = log.read(includes_undecided, add);
  if (status) {
    producer.flush();
    status = delivered;
  }
  if (status) return {};
  const bool is_in_doubt = !delivered && is_retriable(delivered.code());
  return Error{
      status.code(),
      fmt::format("{}\n{} of {} records were acknowledged. To resume, repeat the command with "
                  "--from-offset {}.{}",
                  status.error().message, acknowledged, all.records, resume_at.value,
                  is_in_doubt
                      ? " The batch that failed may have been written, and would then appear twice."
                      : "")};
}

}  // namespace quokka
