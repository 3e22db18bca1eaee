#include "coord/view/digest.h"

#include <functional>
#include <string_view>
#include <type_traits>

namespace quokka {
namespace {

class MetadataHash {
 public:
  template <class... Values>
  MetadataHash& add(const Values&... values) {
    (add_one(values), ...);
    return *this;
  }
  uint64_t value() const { return hash_of(value_); }

 private:
  // It keeps the two terms of a step from being interchangeable.
  static constexpr uint64_t kOddFactor = 0x9E3779B97F4A7C15;

  // Unlike std::hash of an integer, the hash of its bytes mixes all bits.
  template <class T>
  static uint64_t hash_of(const T& plain) {
    return std::hash<std::string_view>()({reinterpret_cast<const char*>(&plain), sizeof plain});
  }

  template <class T>
    requires std::has_unique_object_representations_v<T>
  void add_one(const T& plain) {
    value_ = hash_of(value_) + hash_of(plain) * kOddFactor;
  }
  void add_one(const std::string& text) { add_one(std::hash<std::string>()(text)); }
  template <class T>
  void add_one(const std::vector<T>& list) {
    add_one(list.size());
    for (const T& each : list) add_one(each);
  }

  // The structured bindings stop compiling when a struct gets a member that is not hashed.
  void add_one(const Endpoint& endpoint) {
    const auto& [listener, host, port, protocol] = endpoint;
    add(listener, host, port, protocol);
  }
  void add_one(const BrokerView& broker) {
    const auto& [id, endpoints, rack, registration, has_heartbeats, is_suspected] = broker;
    add(id, endpoints, rack.has_value(), rack.value_or(""), registration, has_heartbeats,
        is_suspected);
  }
  void add_one(const ReportedLog& log) {
    const auto& [broker, last_epoch, end, integrity, is_mismatched, differs_at] = log;
    add(broker, last_epoch, end, integrity);
    // Earlier releases must get the same digest for a log without a mismatch.
    if (is_mismatched) add(differs_at);
  }
  void add_one(const FullReplica& replica) {
    const auto& [broker, level] = replica;
    add(broker, level);
  }
  void add_one(const PartitionView& partition) {
    const auto& [index, leader, leader_epoch, controller_epoch, partition_epoch, isr, replicas,
                 offline, recovering, eligibility, logs, full, distrusted] = partition;
    const auto& [eligible, last_known, shared_end, min_isr, outage, is_restored, receivers] =
        eligibility;
    add(index, leader, leader_epoch, controller_epoch, partition_epoch, isr, replicas, offline,
        recovering, eligible, last_known, logs, full);
    // Without these facts, the digest equals that of release 0.4.0.
    if (eligibility != Eligibility{eligible, last_known})
      add(shared_end, min_isr, outage, is_restored, receivers);
    if (!distrusted.empty()) add(distrusted);
  }

  uint64_t value_ = 0;
};

// A sum does not depend on the order of the topics.
uint64_t sum_of_partitions(const TopicView& topic) {
  const MetadataHash of_topic = MetadataHash().add(topic.name, topic.id);
  uint64_t sum = 0;
  for (const PartitionView& partition : topic.partitions)
    if (partition.leader != kLeaderDuringDelete)
      sum += MetadataHash(of_topic).add(partition).value();
  return sum;
}

// A response without a digest reads as 0.
int64_t nonzero_digest(uint64_t hash) { return static_cast<int64_t>(hash | 1); }

}  // namespace

int64_t brokers_digest(const BrokerViews& brokers) {
  return nonzero_digest(MetadataHash().add(brokers).value());
}

int64_t partitions_digest(const ClusterView& view) {
  uint64_t sum = 0;
  view.for_each_topic([&](const TopicView& topic) { sum += sum_of_partitions(topic); });
  return nonzero_digest(sum);
}

int64_t partitions_digest(const ClusterUpdate& update) {
  uint64_t sum = 0;
  for (const TopicView& topic : update.topics) sum += sum_of_partitions(topic);
  return nonzero_digest(sum);
}

}  // namespace quokka
