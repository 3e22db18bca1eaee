// Keeps a delayed ISR proposal that names no broker epoch from adding a restarted follower.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "coord/controller/events.h"
#include "coord/controller/picture.h"

namespace quokka {

// Kafka leaders do not say in which registration the joining follower has caught up, and a restart
// may have lost the end of its log. Their first proposal therefore succeeds with the unchanged ISR,
// and the leader proposes again after the follower's next fetch. A second proposal on the same
// connection was made after that response, and so after the registration. A retry after a lost
// response has another connection.
//
// A deferral writes nothing. After a new partition epoch, a foreign successor would reject the
// retry, and the leader would wait forever. With a new leader epoch, Kafka 2.8 loses its next
// proposal if LeaderAndIsr overtakes the response.
//
// ControllerCore owns this object, and calls it on its own thread.
class DeferredJoins {
 public:
  explicit DeferredJoins(const Picture& picture) : picture_(picture) {}

  // Returns true if the proposal must change nothing. It must have passed check_isr_proposal().
  bool defer(const AlterIsrRequest& request, const AlterIsr& asked, const TopicPartition& tp);
  void forget_topic(const std::string& name) { by_topic_.erase(name); }

 private:
  struct Deferral {
    BrokerId leader;
    MonoTime connected_at;
    BrokerEpoch registration;  // of the follower

    bool operator==(const Deferral&) const = default;
  };
  using Replica = std::pair<PartitionIndex, BrokerId>;

  const Picture& picture_;
  std::map<std::string, std::map<Replica, Deferral>> by_topic_;
};

}  // namespace quokka
