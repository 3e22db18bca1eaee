// Meters of records and bytes, of the broker and of each topic, under Kafka's names (BrokerTopicMetrics), and what the broker did over the last hour.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/metrics/history.h"
#include "broker/metrics/registry.h"
#include "protocol/base/mutex.h"
#include "protocol/base/per_loop.h"

namespace quokka {

// Any thread.
class Traffic {
 public:
  // The meters of the broker or of one topic. They stay usable after forget(), but are no longer shown.
  struct Meters {
    Meters(Registry& registry, const Labels& labels) {
      for (const auto& [name, member] : kMeters) this->*member = registry.shared_meter(kFamily, name, labels);
    }
    std::shared_ptr<Meter> messages_in, bytes_in, bytes_out, replication_out, requests_produce, requests_fetch, failed_produce, failed_fetch,
        bytes_rejected;
    std::atomic<bool> is_forgotten{false};
    uint64_t records_measured = 0, bytes_measured = 0;  // the counts at the last call of measure_rates()
  };
  using TopicPtr = std::shared_ptr<Meters>;

  explicit Traffic(Registry& registry)
      : registry_(registry),
        all_(registry, {}),
        produce_conversions_(registry.meter(kFamily, "ProduceMessageConversionsPerSec")),
        fetch_conversions_(registry.meter(kFamily, "FetchMessageConversionsPerSec")),
        history_(registry) {}

  MetricHistory& history() { return history_; }

  // Average records and bytes that clients produced per second, between the last two calls of measure_rates().
  struct TopicRate {
    std::string topic;
    double records = 0, bytes = 0;
  };
  static constexpr size_t kBusiestMax = 500;
  // Of topics that this broker leads partitions of, the busiest first.
  std::vector<TopicRate> busiest_topics() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return busiest_;
  }
  // Called at regular intervals. The meters' moving averages would show traffic for minutes after a topic has begun to reject all writes.
  void measure_rates(MonoTime now) EXCLUDES(mutex_) {
    std::vector<TopicRate> rates;
    {
      MutexLock lock(mutex_);
      const double seconds = static_cast<double>((now - measured_at_.value_or(now)).us) / 1e6;
      measured_at_ = now;
      for (const auto& [topic, of_topic] : topics_) {
        Meters& meters = *of_topic;
        const uint64_t records = meters.messages_in->count(), bytes = meters.bytes_in->count();
        if (seconds > 0 && records > meters.records_measured)
          rates.push_back({topic, static_cast<double>(records - meters.records_measured) / seconds, static_cast<double>(bytes - meters.bytes_measured) / seconds});
        meters.records_measured = records;
        meters.bytes_measured = bytes;
      }
    }
    std::ranges::stable_sort(rates, std::greater(), &TopicRate::records);
    rates.resize(std::min(rates.size(), kBusiestMax));
    MutexLock lock(mutex_);
    busiest_ = std::move(rates);
  }

  void on_produced(std::string_view topic, uint64_t bytes, uint64_t records) {
    mark(topic, [&](const Meters& m) {
      m.requests_produce->mark();
      m.bytes_in->mark(bytes);
      m.messages_in->mark(records);
    });
  }
  void on_produce_failed(std::string_view topic) {
    mark(topic, [](const Meters& m) {
      m.requests_produce->mark();
      m.failed_produce->mark();
    });
  }
  // The batch exceeds max.message.bytes or segment.bytes.
  void on_bytes_rejected(std::string_view topic, uint64_t bytes) {
    mark(topic, [&](const Meters& m) { m.bytes_rejected->mark(bytes); });
  }
  // Records were converted from or to the message formats that precede Kafka 0.11.
  void on_produce_converted(uint64_t records) { produce_conversions_.mark(records); }
  void on_fetch_converted(uint64_t records) { fetch_conversions_.mark(records); }
  // In addition to on_fetched().
  void on_fetch_failed(std::string_view topic) {
    mark(topic, [](const Meters& m) { m.failed_fetch->mark(); });
  }
  void on_fetched(std::string_view topic, uint64_t bytes, bool by_follower) {
    mark(topic, [&](const Meters& m) {
      m.requests_fetch->mark();
      (by_follower ? m.replication_out : m.bytes_out)->mark(bytes);
    });
  }
  // A fetch has named this many partitions of the topic that had no records.
  void on_idle_fetched(const Meters& topic, uint64_t partitions) {
    all_.requests_fetch->mark(partitions);
    topic.requests_fetch->mark(partitions);
  }
  TopicPtr of(std::string_view topic) EXCLUDES(mutex_) {
    for (;;) {
      uint64_t removals = 0;
      {
        MutexLock lock(mutex_);
        if (const auto found = topics_.find(topic); found != topics_.end()) return found->second;
        removals = removals_ended_;
      }
      auto made = std::make_shared<Meters>(registry_, Labels{{"topic", std::string(topic)}});
      MutexLock lock(mutex_);
      // A removal that overlapped the call of the registry may have removed the meters that it returned.
      if (removals_begun_ == removals) return topics_.emplace(std::string(topic), std::move(made)).first->second;
    }
  }

  // The topics that have meters.
  std::vector<std::string> topics() EXCLUDES(mutex_) {
    std::vector<std::string> names;
    MutexLock lock(mutex_);
    for (const auto& each : topics_) names.push_back(each.first);
    return names;
  }
  // Removes the meters of a deleted topic.
  void forget(const std::string& topic) EXCLUDES(mutex_) {
    {
      MutexLock lock(mutex_);
      const auto removed = topics_.extract(topic);
      if (!removed) return;
      removed.mapped()->is_forgotten = true;
      ++removals_begun_;
    }
    caches_.for_each([&topic](Cache& cache) {
      MutexLock lock(cache.mutex);
      cache.topics.erase(topic);
    });
    for (const auto& [name, member] : kMeters) registry_.remove_series(kFamily, name, {{"topic", topic}});
    MutexLock lock(mutex_);
    ++removals_ended_;
  }

 private:
  static constexpr const char* kFamily = "kafka_server_BrokerTopicMetrics";
  static constexpr std::pair<const char*, std::shared_ptr<Meter> Meters::*> kMeters[] = {{"MessagesInPerSec", &Meters::messages_in},
                                                                                         {"BytesInPerSec", &Meters::bytes_in},
                                                                                         {"BytesOutPerSec", &Meters::bytes_out},
                                                                                         {"ReplicationBytesOutPerSec", &Meters::replication_out},
                                                                                         {"TotalProduceRequestsPerSec", &Meters::requests_produce},
                                                                                         {"TotalFetchRequestsPerSec", &Meters::requests_fetch},
                                                                                         {"FailedProduceRequestsPerSec", &Meters::failed_produce},
                                                                                         {"FailedFetchRequestsPerSec", &Meters::failed_fetch},
                                                                                         {"BytesRejectedPerSec", &Meters::bytes_rejected}};

  // The topics that one loop has used.
  struct Cache {
    Mutex mutex;
    std::map<std::string, TopicPtr, std::less<>> topics GUARDED_BY(mutex);
  };

  // Calls `f` with the meters of the broker and with those of the topic.
  template <class F>
  void mark(std::string_view topic, F f) EXCLUDES(mutex_) {
    f(all_);
    Cache& cache = caches_.local();
    {
      MutexLock lock(cache.mutex);
      if (const auto found = cache.topics.find(topic); found != cache.topics.end()) return f(*found->second);
    }
    TopicPtr meters = of(topic);
    f(*meters);
    MutexLock lock(cache.mutex);
    if (!meters->is_forgotten) cache.topics.emplace(topic, std::move(meters));
  }

  Registry& registry_;
  PerLoop<Cache> caches_;
  const Meters all_;
  Meter& produce_conversions_;
  Meter& fetch_conversions_;
  MetricHistory history_;
  Mutex mutex_;
  std::map<std::string, TopicPtr, std::less<>> topics_ GUARDED_BY(mutex_);
  std::optional<MonoTime> measured_at_ GUARDED_BY(mutex_);
  std::vector<TopicRate> busiest_ GUARDED_BY(mutex_);
  uint64_t removals_begun_ GUARDED_BY(mutex_) = 0;
  uint64_t removals_ended_ GUARDED_BY(mutex_) = 0;
};

}  // namespace quokka
