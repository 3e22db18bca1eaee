#include "broker/metrics/history_messages.h"

#include <algorithm>
#include <bit>
#include <limits>

#include "protocol/base/bytes.h"

namespace quokka {
namespace {

// Also the position of the value with this index in an encoded sample.
constexpr size_t encoded_sample_bytes(size_t columns) {
  return sizeof(int64_t) + columns * sizeof(float);
}

}  // namespace

HistoryResponse::HistoryResponse(const DescribeClusterRequest& request, BrokerId self, WallTime now,
                                 Traffic& traffic) {
  const MetricHistory& history = traffic.history();
  const WallTime after{request.history_after_ms};
  // The flag is read first, so that it never promises samples that the response lacks.
  message_.is_history_restored = history.is_restored();
  add(self, history.samples(after));
  if (request.include_history_copies) {
    MetricHistory::ByBroker copies = history.copies(after);
    for (const BrokerId each : request.history_copies_except) copies.erase(each);
    for (const auto& [broker, samples] : copies) add(broker, samples);
  }
  if (request.include_busiest_topics) rates_ = traffic.busiest_topics();
  for (const Traffic::TopicRate& each : rates_)
    busiest_topics_.push_back({each.topic, each.records, each.bytes});
  message_.history_wall_ms = now.ms;
  message_.histories = histories_;
  message_.busiest_topics = busiest_topics_;
}

void HistoryResponse::add(BrokerId broker, const MetricHistory::Samples& samples) {
  constexpr size_t kBytes = encoded_sample_bytes(MetricHistory::kColumns);
  std::vector<uint8_t>& bytes = encoded_.emplace_back(samples.size() * kBytes);
  uint8_t* at = bytes.data();
  for (const MetricHistory::Sample& sample : samples) {
    store_be<int64_t>(at, sample.at.ms);
    for (size_t i = 0; i < MetricHistory::kColumns; ++i)
      store_be<int32_t>(at + encoded_sample_bytes(i), std::bit_cast<int32_t>(sample.values[i]));
    at += kBytes;
  }
  histories_.push_back({broker, static_cast<int16_t>(MetricHistory::kColumns), Bytes(bytes)});
}

MetricHistory::ByBroker samples_in(const DescribeClusterResponse& response) {
  MetricHistory::ByBroker found;
  for (const DescribeClusterResponse::BrokerHistory& each : response.histories) {
    if (each.columns < 0) continue;
    const auto columns = static_cast<size_t>(each.columns);
    const size_t bytes = encoded_sample_bytes(columns);
    const size_t count = std::min(each.samples.size() / bytes, MetricHistory::kSamplesMax);
    MetricHistory::Samples samples(count);
    for (size_t row = 0; row < count; ++row) {
      const uint8_t* at = each.samples.data() + row * bytes;
      samples[row].at = WallTime{load_be<int64_t>(at)};
      samples[row].values.fill(std::numeric_limits<float>::quiet_NaN());
      for (size_t i = 0; i < std::min(columns, MetricHistory::kColumns); ++i)
        samples[row].values[i] =
            std::bit_cast<float>(load_be<int32_t>(at + encoded_sample_bytes(i)));
    }
    found[each.broker_id] = std::move(samples);
  }
  return found;
}

}  // namespace quokka
