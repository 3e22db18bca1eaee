// Turns the failure reports into suspects. Every broker does this for itself. PURE.
#pragma once

#include <map>
#include <vector>

#include "coord/view/cluster_view.h"
#include "coord/view/suspicions.h"
#include "coord/znodes/failure_report.h"

namespace quokka {

// A report, and the time on this broker's clock at which its failure began.
struct DatedReport {
  FailureReport report;
  MonoTime since;

  bool operator==(const DatedReport&) const = default;
};

struct Accusation {
  enum class Outcome {
    suspected,          // the controller moves its work
    too_few_witnesses,  // it takes a second witness, or Evidence::absent
    too_many_suspects,  // it takes Evidence::absent
  };
  Outcome outcome = Outcome::suspected;
  Suspect suspect;
  Evidence evidence = Evidence::silence;  // the strongest
  std::vector<BrokerId> witnesses;        // ascending; empty for a disk
  MonoTime since;
  // It refuses two witnesses, or does not respond through ZooKeeper. An overload or a network
  // partition does not look like that, so the number of such suspects has no limit.
  bool is_conclusive = false;

  bool operator==(const Accusation&) const = default;
};
using Accusations = std::map<BrokerId, Accusation>;

// A firewall can refuse connections too. A live broker takes its ping within this time.
inline constexpr Duration kRefusalGrace = Duration::millis(200);

// Returns an accusation for each broker that has a valid report. A report is valid only if its
// subject is `self`, or a broker with heartbeats in `brokers`, in the same broker epoch. A report
// is void if its witness has registered again. An unknown witness still counts, because `brokers`
// may be outdated or empty if the controller cannot reach `self`. A broker that responds through
// ZooKeeper is accused only if none of its witnesses on the ring can reach it.
Accusations judge(const std::vector<DatedReport>& reports, const BrokerViews& brokers,
                  Incarnation self, MonoTime now = {});

// Returns the cuts that the valid reports show.
Cuts cuts_in(const std::vector<DatedReport>& reports, const BrokerViews& brokers, Incarnation self);

std::map<BrokerId, Suspect> suspects_of(const Accusations& accusations);

}  // namespace quokka
