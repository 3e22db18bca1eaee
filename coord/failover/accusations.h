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
    too_few_witnesses,  // the ZooKeeper session timeout decides
    too_many_suspects,  // the same
  };
  Outcome outcome = Outcome::suspected;
  Suspect suspect;
  Evidence evidence = Evidence::silence;  // the strongest
  std::vector<BrokerId> witnesses;        // ascending; empty for a disk
  MonoTime since;

  bool operator==(const Accusation&) const = default;
};
using Accusations = std::map<BrokerId, Accusation>;

// `brokers` may be outdated or empty if the controller cannot reach `self`. A report is therefore
// void only if a later registration of its witness is known, or if its subject is not that of
// `brokers` or `self`.
Accusations judge(const std::vector<DatedReport>& reports, const BrokerViews& brokers,
                  Incarnation self);

std::map<BrokerId, Suspect> suspects_of(const Accusations& accusations);

}  // namespace quokka
