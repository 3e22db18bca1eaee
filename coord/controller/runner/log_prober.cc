#include "coord/controller/runner/log_prober.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "coord/controller/runner/control_requests.h"
#include "protocol/base/log.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/wire/reader.h"

namespace quokka {

LogProber::LogProber(Loop& loop, Peers& peers, BrokerId broker, Callbacks callbacks)
    : peers_(peers), broker_(broker), callbacks_(std::move(callbacks)), scope_(loop) {}

void LogProber::probe(const TopicPartition& tp) {
  const LeaderAndIsr* state = callbacks_.awaiting_state(tp);
  if (state == nullptr) return;
  const auto running = probes_.find(tp);
  if (running != probes_.end() && running->second.state_epoch() == state->leader_epoch) return;
  requested_.insert(tp);
  if (!std::exchange(is_busy_, true)) scope_.post([this] { send_next(); });
}

void LogProber::retry_later() {
  if (failed_.empty() || retry_.is_pending()) return;
  retry_.call_after(kRetryPause, [this] {
    for (const TopicPartition& tp : std::exchange(failed_, {})) probe(tp);
  });
}

void LogProber::begin_batch() {
  while (!requested_.empty() && probes_.size() < kBatchMax) {
    const TopicPartition tp = requested_.extract(requested_.begin()).value();
    if (const LeaderAndIsr* state = callbacks_.awaiting_state(tp)) probes_.try_emplace(tp, *state);
  }
}

void LogProber::send_next() {
  std::erase_if(probes_, [this](const auto& each) {
    const LeaderAndIsr* state = callbacks_.awaiting_state(each.first);
    return state == nullptr || state->leader_epoch != each.second.state_epoch();
  });
  if (probes_.empty()) begin_batch();
  is_busy_ = !probes_.empty();
  if (!is_busy_) return retry_later();

  using Step = LogProbe::Step;
  const Step step = probes_.begin()->second.step();
  for (const auto& [tp, probe] : probes_) asked_[tp] = ErrorCode::UNKNOWN_SERVER_ERROR;
  const int64_t timestamp = step == Step::log_end ? kProbeLatestOffset : kProbeEarliestOffset;
  peers_.send(broker_, step == Step::epochs ? fetch() : list_offsets(timestamp),
              scope_.bind([this, step](Bytes body) {
                step == Step::epochs ? on_fetch(body) : on_list_offsets(body);
                finish_round();
              }));
}

ControlRequest LogProber::list_offsets(int64_t timestamp) const {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  std::map<std::string_view, std::vector<Topic::ListOffsetsPartition>> partitions;
  for (const auto& [tp, error] : asked_)
    partitions[tp.topic].push_back({tp.partition, LeaderEpoch(), timestamp});
  std::vector<Topic> topics;
  topics.reserve(partitions.size());
  for (const auto& [topic, list] : partitions) topics.push_back({topic, list});
  ListOffsetsRequest request;
  request.replica_id = kDebuggingReplica;
  request.topics = topics;
  return control_request(request, kProbeListOffsetsVersion);
}

ControlRequest LogProber::fetch() const {
  using Topic = FetchRequest::FetchTopic;
  std::map<std::string_view, std::vector<Topic::FetchPartition>> partitions;
  for (const auto& [tp, error] : asked_) {
    Topic::FetchPartition& partition = partitions[tp.topic].emplace_back();
    partition.partition = tp.partition;
    partition.fetch_offset = Offset(INT64_MAX);
    partition.last_fetched_epoch = probes_.at(tp).asked_epoch();
  }
  std::vector<Topic> topics;
  topics.reserve(partitions.size());
  for (const auto& [topic, list] : partitions) topics.push_back({topic, {}, list});
  FetchRequest request;
  request.replica_id = kDebuggingReplica;
  request.topics = topics;
  return control_request(request, kProbeFetchVersion);
}

LogProbe* LogProber::take_asked(const TopicPartition& tp, ErrorCode error) {
  const auto asked = asked_.find(tp);
  if (asked == asked_.end()) return nullptr;
  asked->second = error;
  if (error != ErrorCode::NONE) return nullptr;
  asked_.erase(asked);
  return &probes_.at(tp);
}

void LogProber::on_list_offsets(Bytes body) {
  Arena arena = Arena::for_frame(body.size());
  const auto response = decode<ListOffsetsResponse>(body, kProbeListOffsetsVersion, arena);
  if (!response) return;
  for (const auto& topic : response->topics)
    for (const auto& each : topic.partitions)
      if (LogProbe* probe =
              take_asked({std::string(topic.name), each.partition_index}, each.error_code))
        probe->on_offset(each.offset, each.leader_epoch);
}

void LogProber::on_fetch(Bytes body) {
  Arena arena = Arena::for_frame(body.size());
  const auto response = decode<FetchResponse>(body, kProbeFetchVersion, arena);
  if (!response) return;
  // A throttled response is empty, and Kafka reads the repeated request only after the delay.
  throttled_ = response->throttle_time_ms > 0 && response->responses.empty() ? throttled_ + 1 : 0;
  if (throttled_ > kThrottledMax)
    for (auto& [tp, error] : asked_) error = ErrorCode::THROTTLING_QUOTA_EXCEEDED;
  else if (throttled_ > 0)
    asked_.clear();
  for (const auto& topic : response->responses)
    for (const auto& each : topic.partitions) {
      const bool is_unknown = each.error_code == ErrorCode::OFFSET_OUT_OF_RANGE;
      if (each.error_code == ErrorCode::NONE && each.diverging_epoch.epoch < 0) continue;
      LogProbe* probe = take_asked({std::string(topic.topic), each.partition_index},
                                   is_unknown ? ErrorCode::NONE : each.error_code);
      if (probe == nullptr) continue;
      if (is_unknown)
        probe->on_unknown_epoch();
      else
        probe->on_epoch_end(LeaderEpoch(each.diverging_epoch.epoch),
                            each.diverging_epoch.end_offset, each.high_watermark);
    }
}

void LogProber::finish_round() {
  Logs logs;
  for (const auto& [tp, probe] : probes_)
    if (probe.step() == LogProbe::Step::done || asked_.contains(tp)) logs[tp] = probe.log();
  for (const auto& [tp, log] : logs) probes_.erase(tp);
  for (const auto& [tp, error] : std::exchange(asked_, {})) {
    failed_.insert(tp);
    log_error_every(Duration::seconds(30),
                    "The controller cannot compare the log of partition {} on broker {} for an "
                    "election: the broker responds with {}.{}",
                    tp, broker_, name(error),
                    error == ErrorCode::TOPIC_AUTHORIZATION_FAILED
                        ? " Grant the brokers' user Read on all topics while Kafka brokers remain."
                        : "");
  }
  scope_.post([this] { send_next(); });
  if (!logs.empty()) callbacks_.on_logs(std::move(logs));
}

}  // namespace quokka
