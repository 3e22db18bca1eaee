#include "integration-tests/simulation/restore/restore_checker.h"

#include <fmt/core.h>

#include "broker/replica/partition.h"
#include "coord/znodes/paths.h"
#include "integration-tests/simulation/link/linked_cluster.h"

namespace quokka::simulation {
namespace {

// A crash can bring back expired records without their leader epochs.
Offset comparable_start(const PartitionLog& shared) {
  const StateLock lock(*shared.mutex);
  const std::vector<EpochStart>& epochs = shared.log->epochs().entries();
  return std::max(shared.log->log_start(), epochs.empty() ? Offset(0) : epochs.front().start);
}

}  // namespace

uint32_t RestoreChecker::on_first_send(const TopicPartition& tp, bool is_old) {
  records_.push_back(
      {tp, cluster_.topic(tp.topic).id, is_old, is_old && has_limited_retention(tp.topic)});
  return static_cast<uint32_t>(records_.size() - 1);
}

void RestoreChecker::on_acknowledged(uint32_t number, BrokerId leader, Offset offset) {
  SentRecord& record = records_.at(number);
  // A produce request has only the topic's name, which may have passed to another topic meanwhile.
  if (const TopicId id = topic_id_on(cluster_.broker(leader), record.tp.str()); !id.is_zero())
    record.topic_id = id;
  record.acknowledgement =
      fmt::format("b{} acknowledged at offset {} at {:.3f} s", leader.value, offset.value,
                  static_cast<double>(cluster_.agenda.now().us) / 1e6);
  ++acknowledged_;
}

void RestoreChecker::on_retention_set(const std::string& topic, bool is_limited) {
  limited_.erase(topic);
  if (!is_limited) return;
  limited_.insert(topic);
  for (SentRecord& record : records_)
    if (record.tp.topic == topic) record.is_expired = record.is_old;
}

void RestoreChecker::on_unclean_election(const TopicPartition& tp) {
  for (SentRecord& record : records_)
    if (record.tp == tp && !record.acknowledgement.empty()) record.may_be_stray = true;
}

void RestoreChecker::lose_power(BrokerMachine& victim) {
  std::map<std::string, RecordsOnDisk> before;
  for (const std::string& log : log_names_on(victim)) before[log] = records_on(victim, log);
  victim.lose_power();
  for (auto& [log, lost] : before) {
    // The victim's log ends at its first hole, although later pages may have reached the disk.
    const RecordsOnDisk kept = records_on(victim, log);
    while (!lost.empty() && kept.contains(lost.begin()->first)) lost.erase(lost.begin());
    for (const auto& broker : cluster_.brokers) {
      if (broker.get() == &victim) continue;
      for (const auto& [offset, record] : records_on(*broker, log))
        if (lost.contains(offset) && lost.at(offset) == record) lost.erase(offset);
    }
    for (const auto& [offset, record] : lost) records_.at(record.number).has_lost_last_copy = true;
  }
}

std::string RestoreChecker::broker_unrest() const {
  const znodes::Generation generation = cluster_.generation();
  for (const auto& each : cluster_.brokers) {
    if (each->state() != BrokerMachine::State::up) return each->host() + " is not up";
    if (!each->is_registered() ||
        !cluster_.zookeeper.has("/brokers/ids/" + std::to_string(each->id())))
      return each->host() + " is not registered";
    if (generation.awaits(BrokerId(each->id()))) return each->host() + " is awaited";
  }
  if (cluster_.znode(znodes::kController).empty()) return "there is no controller";
  return generation.is_applied ? "" : "the generation is not applied";
}

std::string RestoreChecker::unrest() const {
  if (std::string obstacle = broker_unrest(); !obstacle.empty()) return obstacle;
  for (const TopicPartition& tp : cluster_.partitions()) {
    const znodes::PartitionState state = cluster_.state(tp);
    if (state.leader.value < 0) return tp.str() + " has no leader";
    const PartitionPtr leader = replica_on(cluster_.broker(state.leader), tp);
    if (!leader || !leader->state().is_leader || leader->state().leader_epoch != state.leader_epoch)
      return tp.str() + " has a leader that has not taken its role";
    znodes::Topic topic = cluster_.topic(tp.topic);
    for (const BrokerId id : topic.partitions[tp.partition]) {
      if (std::ranges::contains(topic.removing[tp.partition], id)) continue;
      const PartitionPtr replica = replica_on(cluster_.broker(id), tp);
      if (!std::ranges::contains(state.isr, id) || !replica ||
          replica->state().log_end != leader->state().log_end)
        return fmt::format("{} is not in sync on b{}", tp.str(), id.value);
    }
  }
  return "";
}

bool RestoreChecker::has_diverged(const TopicPartition& tp) const {
  znodes::Topic topic = cluster_.topic(tp.topic);
  RecordsOnDisk seen;
  std::pair<Offset, size_t> longest;  // the highest log end offset, and the records of that log
  for (const BrokerId id : topic.partitions[tp.partition]) {
    if (topic_id_on(cluster_.broker(id), tp.str()) != topic.id) continue;
    const PartitionPtr replica = replica_on(cluster_.broker(id), tp);
    if (!replica) continue;
    RecordsOnDisk records = records_on(cluster_.broker(id), tp.str());
    records.erase(records.begin(), records.lower_bound(comparable_start(*replica->log())));
    longest = std::max(longest, {replica->state().log_end, records.size()});
    for (const auto& [offset, record] : records)
      if (seen.emplace(offset, record).first->second != record) return true;
  }
  return longest.second < seen.size();
}

RecordsOnDisk RestoreChecker::leader_records(const TopicPartition& tp) const {
  const BrokerId id = cluster_.state(tp).leader;
  const PartitionPtr leader = id.value < 0 ? nullptr : replica_on(cluster_.broker(id), tp);
  if (!leader) return {};
  RecordsOnDisk records = records_on(cluster_.broker(id), tp.str());
  records.erase(records.begin(), records.lower_bound(leader->state().log_start));
  return records;
}

std::set<uint32_t> RestoreChecker::stray_records() const {
  std::set<uint32_t> numbers;
  for (const auto& broker : cluster_.brokers)
    for (const std::string& log : log_names_on(*broker))
      if (log.ends_with("-stray"))
        for (const auto& [offset, record] : records_on(*broker, log)) numbers.insert(record.number);
  return numbers;
}

void RestoreChecker::check_records(const std::string& when) {
  std::set<uint32_t> present;
  for (const TopicPartition& tp : cluster_.partitions())
    for (const auto& [offset, record] : leader_records(tp))
      if (!present.insert(record.number).second)
        return cluster_.violated(
            fmt::format("repeated {}: {} has record #{} twice", when, tp.str(), record.number));
  const std::set<uint32_t> stray = stray_records();
  for (uint32_t number = 0; number < records_.size(); ++number) {
    const SentRecord& record = records_[number];
    if (record.acknowledgement.empty() || present.contains(number)) continue;
    if (record.is_expired || record.has_lost_last_copy || is_deleted(record.topic_id)) continue;
    if (record.may_be_stray && stray.contains(number)) continue;
    return cluster_.violated(fmt::format(
        "{} {}: {} (id {}) lacks the {} record #{}, which {}",
        stray.contains(number) ? "set aside" : "lost", when, record.tp.str(), record.topic_id.str(),
        record.is_old ? "old" : "recent", number, record.acknowledgement));
  }
}

}  // namespace quokka::simulation
