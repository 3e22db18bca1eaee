// Remembers the brokers that do not serve a request, such as Apache Kafka brokers, so that they are
// not asked again and again.
#pragma once

#include <map>

#include "coord/view/cluster_view.h"
#include "protocol/base/time.h"

namespace quokka {

// It is used on one thread only.
class SkippedBrokers {
 public:
  // A broker gets another chance after this time, because an ACL may have been the obstacle.
  static constexpr Duration kSkipped = Duration::seconds(600);

  void add(const ClusterView& view, BrokerId id, MonoTime now) {
    if (const BrokerView* broker = view.broker(id)) skipped_[id] = {broker->registration, now};
  }
  bool contains(BrokerId id) const { return skipped_.contains(id); }
  // Also forgets the brokers that have stopped, since they may return with another release.
  void expire(const ClusterView& view, MonoTime now) {
    std::erase_if(skipped_, [&](const auto& each) {
      const BrokerView* broker = view.broker(each.first);
      return broker == nullptr || broker->registration != each.second.registration ||
             now - each.second.since > kSkipped;
    });
  }

 private:
  struct Skipped {
    BrokerEpoch registration;
    MonoTime since;
  };
  std::map<BrokerId, Skipped> skipped_;
};

}  // namespace quokka
