#include "coord/failover/accusations.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "coord/causes/problem.h"
#include "coord/failover/witness_ring.h"
#include "protocol/base/guard.h"

namespace quokka {
namespace {

using ReportsOfBroker = std::vector<const DatedReport*>;

Accusation accuse_of_lost_contact(const ReportsOfBroker& reports) {
  Accusation accusation;
  accusation.suspect.epoch = reports.front()->report.subject.epoch;
  accusation.since = reports.front()->since;
  std::set<BrokerId> witnesses, refused;
  for (const DatedReport* each : reports) {
    witnesses.insert(each->report.witness.id);
    if (each->report.evidence == Evidence::refused) refused.insert(each->report.witness.id);
    accusation.since = std::min(accusation.since, each->since);
  }
  accusation.witnesses.assign(witnesses.begin(), witnesses.end());
  std::vector<BrokerId> unanswered = accusation.witnesses;
  std::erase_if(unanswered, [&](BrokerId id) { return refused.contains(id); });

  std::string& cause = accusation.suspect.cause;
  if (!refused.empty()) {
    accusation.evidence = Evidence::refused;
    cause = "refuses connections from " + brokers_text({refused.begin(), refused.end()});
  }
  if (!refused.empty() && !unanswered.empty()) cause += " and ";
  if (!unanswered.empty()) cause += "does not respond to " + brokers_text(unanswered);
  if (guard_on("W1") && witnesses.size() < kWitnessesNeeded)
    accusation.outcome = Accusation::Outcome::too_few_witnesses;
  return accusation;
}

Accusation accuse_of_hung_disk(const DatedReport& dated) {
  const HungDisks& disks = dated.report.disks;
  const std::string where = disks.directories.size() == 1 ? "directory " : "directories ";
  Accusation accusation;
  accusation.suspect = {dated.report.subject.epoch,
                        "reports that writes hang in log " + where + list_text(disks.directories),
                        false, disks.partitions};
  accusation.evidence = Evidence::disk;
  accusation.since = dated.since;
  return accusation;
}

Accusation accuse(ReportsOfBroker reports) {
  // While a broker replaces the report of its disks, there are two. The later one has the greater
  // age.
  const DatedReport* disk = nullptr;
  for (const DatedReport* each : reports)
    if (each->report.evidence == Evidence::disk &&
        (disk == nullptr || each->report.age > disk->report.age))
      disk = each;
  std::erase_if(reports, [](const auto* each) { return each->report.evidence == Evidence::disk; });
  if (disk == nullptr) return accuse_of_lost_contact(reports);
  if (!reports.empty())
    if (Accusation lost = accuse_of_lost_contact(reports);
        lost.outcome == Accusation::Outcome::suspected)
      return lost;
  return accuse_of_hung_disk(*disk);
}

}  // namespace

Accusations judge(const std::vector<DatedReport>& reports, const BrokerViews& brokers,
                  Incarnation self) {
  std::map<BrokerId, BrokerEpoch> members;
  for (const BrokerView& broker : brokers)
    if (broker.has_heartbeats) members[broker.id] = broker.registration;
  members[self.id] = self.epoch;

  std::map<BrokerId, ReportsOfBroker> by_subject;
  for (const DatedReport& dated : reports) {
    const auto subject = members.find(dated.report.subject.id);
    const auto witness = members.find(dated.report.witness.id);
    if (subject == members.end() || subject->second != dated.report.subject.epoch) continue;
    if (witness != members.end() && witness->second > dated.report.witness.epoch) continue;
    by_subject[subject->first].push_back(&dated);
  }

  Accusations accusations;
  std::vector<Accusation*> suspected;
  for (const auto& [id, about] : by_subject) {
    Accusation& accusation = accusations[id] = accuse(about);
    if (accusation.outcome == Accusation::Outcome::suspected) suspected.push_back(&accusation);
  }
  // A broker's report of its own disk blames no other broker, and no session timeout would end that
  // outage, so it does not count. Above the limit it is suspended too, because the controller would
  // move its work to brokers that are probably dead.
  const auto is_unreachable = [](const Accusation* each) { return each->suspect.is_unreachable; };
  if (std::cmp_greater(std::ranges::count_if(suspected, is_unreachable), suspects_max(brokers)))
    for (Accusation* each : suspected) each->outcome = Accusation::Outcome::too_many_suspects;
  return accusations;
}

std::map<BrokerId, Suspect> suspects_of(const Accusations& accusations) {
  std::map<BrokerId, Suspect> suspects;
  for (const auto& [id, accusation] : accusations)
    if (accusation.outcome == Accusation::Outcome::suspected)
      suspects.emplace(id, accusation.suspect);
  return suspects;
}

}  // namespace quokka
