#include "coord/failover/accusations.h"

#include <algorithm>
#include <set>
#include <string>

#include "coord/causes/problem.h"
#include "coord/failover/witness_ring.h"
#include "protocol/base/guard.h"

namespace quokka {
namespace {

using ReportsOfBroker = std::vector<const DatedReport*>;

bool has_evidence(const ReportsOfBroker& reports, Evidence evidence) {
  return std::ranges::any_of(reports,
                             [&](const auto* each) { return each->report.evidence == evidence; });
}

bool responds_through_zookeeper(const ReportsOfBroker& reports) {
  return has_evidence(reports, Evidence::cut) && !has_evidence(reports, Evidence::absent);
}

Accusation accuse_of_lost_contact(const ReportsOfBroker& reports, MonoTime now) {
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
  const bool is_absent = has_evidence(reports, Evidence::absent);
  if (is_absent && refused.empty() && !has_evidence(reports, Evidence::silence))
    cause += " through ZooKeeper";
  accusation.suspect.is_alive = responds_through_zookeeper(reports);
  const bool is_new = now - accusation.since < kRefusalGrace;
  accusation.suspect.awaits_ping = is_new && !refused.empty() && !is_absent;
  const bool refuses = refused.size() >= kWitnessesNeeded && !is_new;
  accusation.is_conclusive = is_absent || (refuses && !accusation.suspect.is_alive);
  if (guard_on("W1") && !is_absent && witnesses.size() < kWitnessesNeeded)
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

Accusation accuse(ReportsOfBroker reports, MonoTime now) {
  // While a broker replaces the report of its disks, there are two. The later one has the greater
  // age.
  const DatedReport* disk = nullptr;
  for (const DatedReport* each : reports)
    if (each->report.evidence == Evidence::disk &&
        (disk == nullptr || each->report.age > disk->report.age))
      disk = each;
  std::erase_if(reports, [](const auto* each) { return each->report.evidence == Evidence::disk; });
  if (disk == nullptr) return accuse_of_lost_contact(reports, now);
  if (!reports.empty())
    if (Accusation lost = accuse_of_lost_contact(reports, now);
        lost.outcome == Accusation::Outcome::suspected) {
      lost.suspect.is_alive = false;  // It cannot replicate either.
      return lost;
    }
  return accuse_of_hung_disk(*disk);
}

// A broker's report of its own disk does not count towards the limit, because it blames no other
// broker and no session timeout would end that outage. But it is suspended while too many brokers
// are reported, even by one witness, because its work would move to brokers that are probably dead.
void limit_suspects(Accusations& accusations, size_t limit) {
  size_t reported = 0, confirmed = 0;
  for (const auto& [id, each] : accusations) {
    if (!each.suspect.is_unreachable || each.is_conclusive) continue;
    if (!each.suspect.is_alive) ++reported;
    if (each.outcome == Accusation::Outcome::suspected) ++confirmed;
  }
  for (auto& [id, each] : accusations)
    if (each.outcome == Accusation::Outcome::suspected && !each.is_conclusive &&
        (each.suspect.is_unreachable ? confirmed : reported) > limit)
      each.outcome = Accusation::Outcome::too_many_suspects;
}

std::map<BrokerId, ReportsOfBroker> valid_reports(const std::vector<DatedReport>& reports,
                                                  const BrokerViews& brokers, Incarnation self) {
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
    if (dated.report.evidence != Evidence::stranded) by_subject[subject->first].push_back(&dated);
  }
  return by_subject;
}

bool is_lost_by_whole_ring(BrokerId id, const ReportsOfBroker& reports,
                           const BrokerViews& brokers) {
  return std::ranges::all_of(witnesses_of(id, brokers), [&](const Incarnation& witness) {
    return std::ranges::any_of(
        reports, [&](const auto* each) { return each->report.witness.id == witness.id; });
  });
}

}  // namespace

Accusations judge(const std::vector<DatedReport>& reports, const BrokerViews& brokers,
                  Incarnation self, MonoTime now) {
  Accusations accusations;
  for (auto& [id, about] : valid_reports(reports, brokers, self)) {
    if (responds_through_zookeeper(about) && !is_lost_by_whole_ring(id, about, brokers))
      std::erase_if(about,
                    [](const auto* each) { return each->report.evidence != Evidence::disk; });
    if (!about.empty()) accusations[id] = accuse(about, now);
  }
  limit_suspects(accusations, suspects_max(brokers));
  // The cuts already describe these brokers.
  std::erase_if(accusations, [](const auto& each) {
    return each.second.suspect.is_alive && each.second.outcome != Accusation::Outcome::suspected;
  });
  return accusations;
}

Cuts cuts_in(const std::vector<DatedReport>& reports, const BrokerViews& brokers,
             Incarnation self) {
  Cuts cuts;
  for (const auto& [id, about] : valid_reports(reports, brokers, self)) {
    if (!responds_through_zookeeper(about)) continue;
    for (const DatedReport* each : about)
      if (each->report.evidence != Evidence::disk) cuts.insert({each->report.witness.id, id});
  }
  return cuts;
}

std::map<BrokerId, Suspect> suspects_of(const Accusations& accusations) {
  std::map<BrokerId, Suspect> suspects;
  for (const auto& [id, accusation] : accusations)
    if (accusation.outcome == Accusation::Outcome::suspected)
      suspects.emplace(id, accusation.suspect);
  return suspects;
}

}  // namespace quokka
