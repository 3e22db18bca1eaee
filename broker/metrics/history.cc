#include "broker/metrics/history.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cmath>
#include <iterator>
#include <limits>
#include <utility>

namespace quokka {
namespace {

constexpr std::array kColumnNames{"at_ms",
                                  "records_in",
                                  "bytes_in",
                                  "bytes_out",
                                  "failed_produce_requests",
                                  "throttled_requests",
                                  "produce_ms_p50",
                                  "produce_ms_p99",
                                  "fetch_ms_p50",
                                  "fetch_ms_p99",
                                  "cpu_percent",
                                  "memory_bytes",
                                  "disk_bytes",
                                  "disk_free_bytes",
                                  "mirrored_bytes_in",
                                  "mirror_lag_records",
                                  "recovery_point_seconds"};

constexpr float kNothing = std::numeric_limits<float>::quiet_NaN();

struct MedianAndTail {
  float median = kNothing, tail = kNothing;
};
MedianAndTail times_of(const Timing& timing) {
  const Timing::Summary summary = timing.summary();
  if (summary.max <= 0) return {};
  return {static_cast<float>(summary.percentiles[0]), static_cast<float>(summary.percentiles[4])};
}

// Totals that were not updated are unknown. The bytes decrease when a link is deleted.
std::array<float, 3> mirroring_columns(const MetricHistory::Mirroring& before,
                                       const MetricHistory::Mirroring& now) {
  if (before.at == MonoTime() || now.at <= before.at) return {kNothing, kNothing, kNothing};
  const auto known = [](int64_t value) { return value < 0 ? kNothing : static_cast<float>(value); };
  const float seconds = static_cast<float>((now.at - before.at).us) / 1e6F;
  return {known(static_cast<int64_t>(now.bytes - before.bytes)) / seconds, known(now.lag_records),
          known(now.recovery_point_ms) / 1000};
}

// Rounds to three significant digits, which is enough for a chart and cuts the JSON to a third.
boost::json::value rounded(double value) {
  if (!std::isfinite(value)) return nullptr;
  if (value == 0) return 0;
  const double last_digit = std::floor(std::log10(std::abs(value))) - 2;
  const double scale = std::pow(10, std::abs(last_digit));
  const double near =
      last_digit < 0 ? std::round(value * scale) / scale : std::round(value / scale) * scale;
  return near == std::trunc(near) ? boost::json::value(static_cast<int64_t>(near))
                                  : boost::json::value(near);
}

MetricHistory::Samples samples_after(const MetricHistory::Samples& samples, WallTime after) {
  MetricHistory::Samples later;
  std::ranges::copy_if(samples, std::back_inserter(later),
                       [after](const MetricHistory::Sample& each) { return each.at > after; });
  return later;
}

}  // namespace

MetricHistory::MetricHistory(Registry& registry)
    : meters_{&registry.meter("kafka_server_BrokerTopicMetrics", "MessagesInPerSec"),
              &registry.meter("kafka_server_BrokerTopicMetrics", "BytesInPerSec"),
              &registry.meter("kafka_server_BrokerTopicMetrics", "BytesOutPerSec"),
              &registry.meter("kafka_server_BrokerTopicMetrics", "FailedProduceRequestsPerSec"),
              &registry.meter("kafka_network_RequestMetrics", "ThrottledRequestsPerSec")},
      produce_(
          registry.timing("kafka_network_RequestMetrics", "TotalTimeMs", {{"request", "Produce"}})),
      // LocalTimeMs excludes the time that a consumer waits for new records.
      fetch_(registry.timing("kafka_network_RequestMetrics", "LocalTimeMs",
                             {{"request", "FetchConsumer"}})) {
  static_assert(kColumnNames.size() == kColumns + 1);
}

void MetricHistory::sample(MonoTime now, WallTime wall, const MachineUse& use) {
  const double seconds = static_cast<double>(std::max<int64_t>(1, (now - counted_at_).us)) / 1e6;
  const auto rate_of = [seconds](double difference) {
    return static_cast<float>(difference / seconds);
  };
  Sample made{wall};
  for (size_t i = 0; i < kRates; ++i) {
    const uint64_t count = meters_[i]->count();
    made.values[i] = rate_of(static_cast<double>(count - counts_[i]));
    counts_[i] = count;
  }
  const MedianAndTail produce = times_of(produce_), fetch = times_of(fetch_);
  MutexLock lock(mutex_);
  const auto [mirrored, lag, recovery_point] = mirroring_columns(sampled_mirroring_, mirroring_);
  sampled_mirroring_ = mirroring_;
  const std::array rest{produce.median,
                        produce.tail,
                        fetch.median,
                        fetch.tail,
                        rate_of((use.process.cpu_seconds - cpu_seconds_) * 100),
                        static_cast<float>(use.process.resident_bytes),
                        static_cast<float>(use.disk_bytes),
                        static_cast<float>(use.disk_free_bytes),
                        mirrored,
                        lag,
                        recovery_point};
  static_assert(kRates + rest.size() == kColumns);
  std::ranges::copy(rest, made.values.begin() + kRates);
  cpu_seconds_ = use.process.cpu_seconds;
  counted_at_ = now;
  if (!has_begun_.exchange(true)) return;
  samples_.push_back(made);
  if (samples_.size() > kSamplesMax) samples_.erase(samples_.begin());
  const WallTime expired{wall.ms - kInterval.to_millis() * static_cast<int64_t>(kSamplesMax)};
  for (auto& [broker, copy] : copies_) copy = samples_after(copy, expired);
  std::erase_if(copies_, [](const auto& each) { return each.second.empty(); });
}

void MetricHistory::set_mirroring(const Mirroring& totals) {
  MutexLock lock(mutex_);
  mirroring_ = totals;
}

std::string MetricHistory::json(WallTime after) const { return json_of(samples(after)); }

std::string MetricHistory::json_of(const Samples& samples) {
  boost::json::array rows;
  for (const Sample& sample : samples) {
    boost::json::array values{sample.at.ms};
    for (const float value : sample.values) values.push_back(rounded(value));
    rows.push_back(std::move(values));
  }
  return boost::json::serialize(
      boost::json::object{{"columns", boost::json::array(kColumnNames.begin(), kColumnNames.end())},
                          {"samples", std::move(rows)}});
}

void MetricHistory::merge(Samples& samples, const Samples& more) {
  samples.insert(samples.end(), more.begin(), more.end());
  std::ranges::stable_sort(samples, {}, &Sample::at);
  const auto is_same = [](const Sample& a, const Sample& b) { return a.at == b.at; };
  samples.erase(std::unique(samples.begin(), samples.end(), is_same), samples.end());
  if (samples.size() > kSamplesMax) samples = Samples(samples.end() - kSamplesMax, samples.end());
}

MetricHistory::Samples MetricHistory::samples(WallTime after) const {
  MutexLock lock(mutex_);
  return samples_after(samples_, after);
}

MetricHistory::ByBroker MetricHistory::copies(WallTime after) const {
  ByBroker found;
  MutexLock lock(mutex_);
  for (const auto& [broker, copy] : copies_) found[broker] = samples_after(copy, after);
  return found;
}

void MetricHistory::keep_copy(BrokerId broker, const Samples& samples) {
  if (samples.empty()) return;
  MutexLock lock(mutex_);
  merge(copies_[broker], samples);
  if (copies_.size() <= kCopiesMax) return;
  copies_.erase(std::ranges::min_element(
      copies_, {}, [](const auto& each) { return each.second.back().at.ms; }));
}

void MetricHistory::restore(const Samples& samples) {
  MutexLock lock(mutex_);
  merge(samples_, samples);
  is_restored_ = true;
}

}  // namespace quokka
