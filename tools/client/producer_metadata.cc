#include "tools/client/producer_metadata.h"

#include "protocol/messages/init_producer_id.h"

namespace quokka {

void ThrottledWarnings::add(MonoTime now, const std::string& text) {
  constexpr size_t kTextsMax = 100;
  if (last_.size() >= kTextsMax && !last_.contains(text)) last_.clear();
  const auto [found, is_new] = last_.try_emplace(text, LastWarning{now});
  LastWarning& last = found->second;
  if (!is_new && now < last.at + interval_) {
    ++last.suppressed;
    return;
  }
  warn_(last.suppressed == 0
            ? text
            : text + " (" + std::to_string(last.suppressed) + " more like this were left out)");
  last = {now};
}

Result<std::vector<BrokerId>> ProducerMetadata::leaders(const std::string& topic,
                                                        Duration timeout) {
  const MonoTime deadline = client_.now() + timeout;
  while (true) {
    Result<std::vector<BrokerId>> found = request_leaders(topic);
    if (found || !is_retriable(found.code())) return found;
    if (client_.now() >= deadline)
      return Error{ErrorCode::REQUEST_TIMED_OUT,
                   "no metadata of topic '" + topic + "' in time. Last: " + found.error().message};
    warnings_.add(client_.now(), "fetching metadata again: " + found.error().message);
    client_.pause(retry_backoff_);
  }
}

Result<std::vector<BrokerId>> ProducerMetadata::request_leaders(const std::string& topic) {
  const auto response = client_.metadata(std::vector{topic}, true);
  if (!response) return response.error();
  const auto& topics = response->message.topics;
  ErrorCode code = topics.empty() ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : topics[0].error_code;
  if (code == ErrorCode::NONE && topics[0].partitions.empty())
    code = ErrorCode::LEADER_NOT_AVAILABLE;
  if (code != ErrorCode::NONE)
    return Error{code, "topic '" + topic + "': " + std::string(name(code))};
  std::vector<BrokerId> found(topics[0].partitions.size());
  for (const auto& partition : topics[0].partitions)
    if (const auto index = static_cast<size_t>(partition.partition_index.value);
        index < found.size())
      found[index] = partition.leader_id;
  return found;
}

Result<std::optional<ProducerIdentity>> ProducerMetadata::new_identity(Duration timeout) {
  const MonoTime deadline = client_.now() + timeout;
  while (true) {
    Result<std::optional<ProducerIdentity>> identity = request_identity(timeout);
    if (identity || !is_retriable(identity.code()) || client_.now() >= deadline) return identity;
    client_.pause(retry_backoff_);
  }
}

Result<std::optional<ProducerIdentity>> ProducerMetadata::request_identity(Duration timeout) {
  const Result<BlockingConnection*> broker = client_.any_broker();
  if (!broker) return broker.error();
  if (!(*broker)->serves(ApiKey::INIT_PRODUCER_ID)) {
    warnings_.add(client_.now(),
                  "the broker hands out no producer ids: records are sent without idempotence");
    return std::optional<ProducerIdentity>();
  }
  InitProducerIdRequest request;
  request.transactional_id.reset();
  request.transaction_timeout_ms = INT32_MAX;
  const auto response = (*broker)->call<InitProducerIdResponse>(request, timeout);
  if (!response) return response.error();
  const InitProducerIdResponse& granted = response->message;
  if (granted.error_code != ErrorCode::NONE)
    return Error{granted.error_code, "no producer id: " + std::string(name(granted.error_code))};
  return std::optional(ProducerIdentity{granted.producer_id, granted.producer_epoch});
}

}  // namespace quokka
