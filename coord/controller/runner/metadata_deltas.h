// Omits from UpdateMetadata what a Quokka broker already has.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/picture.h"
#include "coord/controller/runner/control_requests.h"

namespace quokka {

// Kafka's UpdateMetadata always lists all live brokers, and a new controller sends all partitions.
// Both go to every broker, so their cost grows with the square of the cluster. This class omits an
// unchanged list of brokers, and the partitions that the former controller has sent. It trusts
// neither omission: each response has digests of the broker's view, and a broker whose view differs
// gets everything. ControllerRunner owns one for each term, and calls it on the controller's loop.
class MetadataDeltas {
 public:
  // `inherited` is the controller's own view at its election.
  explicit MetadataDeltas(ClusterViewPtr inherited) : inherited_(std::move(inherited)) {}

  // The digests that the response to a request must have.
  struct Expected {
    int64_t brokers = 0;
    int64_t partitions = 0;  // 0 if no partition was omitted
    bool has_omissions = false;
  };
  struct Part {
    MetadataSend send;
    Expected expected;
  };

  // Divides the receivers by what they need. The caller must send every part, in the order of the
  // calls.
  std::vector<Part> split(const MetadataSend& send, const Picture& picture);
  void on_response(BrokerId from, const Expected& expected, const ControlAnswer& answer);

  // The caller must pass these brokers to the core as MetadataOutdated.
  bool has_outdated() const { return !outdated_.empty(); }
  std::set<BrokerId> take_outdated() { return std::exchange(outdated_, {}); }

 private:
  struct Receiver {
    BrokerEpoch epoch;
    int64_t last_brokers = 0;    // the digest of the last list that was queued for it
    bool has_confirmed = false;  // its last response had the expected digest of the brokers
  };

  bool shares_inherited_view(BrokerId id, const Picture& picture) const;

  ClusterViewPtr inherited_;  // nullptr after the first states have been sent
  std::map<BrokerId, Receiver> receivers_;
  std::set<BrokerId> outdated_;
};

}  // namespace quokka
