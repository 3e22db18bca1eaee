#include "coord/controller/log_inquiries.h"

#include <algorithm>

#include "coord/znodes/restore_mark.h"
#include "protocol/base/guard.h"
#include "protocol/records/producer_era.h"

namespace quokka {
namespace {

// A damaged number must not use up the leader epochs of the partition.
constexpr LeaderEpoch kPlausibleEpochMax{INT32_MAX / 2};

// Raises the new leader epoch above that of each replica's last batch, which a restored ZooKeeper
// and the replica's epoch checkpoint may both lack. A batch's CRC does not cover its epoch, so a
// higher one may be corrupt and does not count as proof of a restore.
LeaderAndIsr above_all_records(LeaderAndIsr elected, const ReplicaLogs& logs) {
  for (const auto& [id, log] : logs)
    if (log.last_epoch <= kPlausibleEpochMax)
      elected.leader_epoch = std::max(elected.leader_epoch, log.last_epoch.next());
  return elected;
}

void interpret_probes(const Replicas& isr, ReplicaLogs& logs) {
  const bool may_have_records =
      std::ranges::any_of(logs, [](const auto& each) { return each.second.end.value != 0; });
  for (auto& [id, log] : logs) {
    if (!log.is_probed) continue;
    if (log.may_grow && contains(isr, id)) {
      // Kafka goes on leading when it loses its session, so it may commit records beyond this end.
      log = {};
      log.is_probed = log.may_grow = true;
    } else if (log.end.value == 0 && may_have_records) {
      log.integrity = LogIntegrity::recreated;  // Kafka silently creates a missing log.
    }
  }
}

}  // namespace

const LogInquiry* LogInquiries::find(const TopicPartition& tp) const {
  const auto found = inquiries_.find(tp);
  return found == inquiries_.end() ? nullptr : &found->second;
}

void LogInquiries::begin(const TopicPartition& tp, bool is_restored) {
  inquiries_[tp] = {.logs = {}, .is_restored = is_restored};
  outbox_.tell_replicas(tp);  // the responses carry the log end offsets
}

LogComparison LogInquiries::compare(const TopicPartition& tp) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  return {*partition.state, partition.assignment.replicas, picture_.online(tp, partition),
          find(tp)->logs};
}

RestoreComparison LogInquiries::compare_restored(const TopicPartition& tp) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  // A stale replica can only have committed records after an outage, or without the others.
  const auto is_ahead = [this](BrokerId id) { return generation_.ahead.contains(id); };
  const bool may_have_stale_leader = partition.state->eligibility.outage_epoch.value >= 0 ||
                                     std::ranges::none_of(partition.state->isr, is_ahead);
  return {intersection(partition.assignment.replicas, picture_.online(tp, partition)),
          find(tp)->logs, find(tp)->mismatches.value_or(RecordMismatches()),
          may_have_stale_leader ? generation_.ahead : std::set<BrokerId>()};
}

Replicas LogInquiries::awaited_brokers() const {
  Replicas brokers = generation_.is_confirmed ? Replicas() : generation_.awaited();
  std::erase_if(brokers, [&](BrokerId id) {
    return picture_.broker(id) != nullptr && !picture_.broker(id)->has_generations &&
           generation_.scanned.contains(id);
  });
  return brokers;
}

bool LogInquiries::is_contested(const TopicPartition& tp) const {
  const LogInquiry* inquiry = find(tp);
  if (inquiry == nullptr) return false;
  if (inquiry->is_restored) return !picture_.online(tp, *picture_.partition(tp)).empty();
  return std::ranges::any_of(compare(tp).holders(),
                             [&](BrokerId id) { return picture_.is_online(id, tp); });
}

bool LogInquiries::can_compare(const TopicPartition& tp) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  const Replicas online = picture_.online(tp, partition);
  if (online.size() != 1) return !online.empty();
  // The only online replica must report its log first. If that is empty, electing it would
  // remove the distrusted log, which has the last copy of the records.
  for (const BrokerId id : partition.assignment.replicas)
    if (picture_.is_eligible(id) && has_unusable_log(picture_, id, tp) &&
        !has_older_log(picture_, id, tp))
      return true;
  const std::optional<LeaderAndIsr>& state = partition.state;
  const bool was_seen_to_fail =
      state && state->isr == online && state->eligibility.shared_end.value >= 0;
  return partition.assignment.replicas.size() > 1 &&
         (picture_.broker(online.front())->has_eligibility || was_seen_to_fail);
}

ErrorCode LogInquiries::check_epoch_request(BrokerId leader, const TopicPartition& tp,
                                            const AlterIsr& asked) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  const LeaderAndIsr& state = *partition.state;
  if (leader != state.leader || asked.leader_epoch != state.leader_epoch ||
      picture_.is_deleting(tp.topic))
    return ErrorCode::NOT_LEADER_OR_FOLLOWER;
  if (asked.leader_epoch_above > kPlausibleEpochMax) return ErrorCode::INVALID_REQUEST;
  // A new era is no sign of a lost history that an absent replica might have.
  if (guard_on("M1 offline") && !contains(tp) &&
      asked.leader_epoch_above == one_era_later(state.leader_epoch))
    return ErrorCode::NONE;
  const auto has_reported = [&](BrokerId id) {
    return reporters_.contains(id) && picture_.is_present(id, tp);
  };
  if (contains(tp) || !std::ranges::all_of(partition.assignment.replicas, has_reported))
    return ErrorCode::REPLICA_NOT_AVAILABLE;
  return ErrorCode::NONE;
}

bool LogInquiries::update(const TopicPartition& tp) {
  const PartitionPicture& partition = *picture_.partition(tp);
  if (!partition.state || picture_.is_deleting(tp.topic)) {
    end(tp);
    return false;
  }
  if (partition.state->eligibility.is_restored && (!contains(tp) || !find(tp)->is_restored))
    begin(tp, true);
  if (const LogInquiry* known = find(tp); known == nullptr || !known->is_restored) {
    // If all in-sync replicas fail, they stay in the ISR (without_replicas).
    const LeaderAndIsr& state = *partition.state;
    if (!guard_on("H32 g") || state.leader.value >= 0) return end(tp);
    const Replicas online = picture_.online(tp, partition);
    const bool has_rivals = state.isr.size() > 1 && !intersection(state.isr, online).empty();
    if (!has_rivals && !can_compare(tp)) return end(tp);
    if (known == nullptr) begin(tp, false);
    // Brokers often start together, so the first return of each replica restarts the wait.
    LogInquiry& inquiry = inquiries_.at(tp);
    for (const BrokerId id : online)
      if (inquiry.seen.insert(id).second) inquiry.is_half_over = inquiry.is_overdue = false;
  }
  update_query(tp);
  const bool is_stuck = progress(tp) == Progress::needs_unclean;
  outbox_.publish_logs(tp, is_stuck ? ranked_logs(tp) : std::vector<ReportedLog>());
  return false;
}

void LogInquiries::force(const TopicPartition& tp) {
  if (!contains(tp)) return;
  inquiries_.at(tp).is_forced = true;
  update_query(tp);
}

void LogInquiries::update_query(const TopicPartition& tp) {
  LogInquiry& inquiry = inquiries_.at(tp);
  if (!inquiry.is_restored) return;
  std::optional query = RecordQuery{++last_serial_, {}, may_have_reused_epochs(picture_)};
  for (const BrokerId id : picture_.partition(tp)->assignment.replicas) {
    // A failed read must not overrule a difference that has been found before.
    if (const znodes::RemovedReplica* record = picture_.removed_logs.find(id, tp))
      query->needs_proof = query->needs_proof || record->distrust == znodes::Distrust::always;
    if (!picture_.is_online(id, tp)) continue;
    if (const auto log = inquiry.logs.find(id); log != inquiry.logs.end()) {
      if (log->second.end.value >= 0) query->logs.insert(*log);
    } else if (!inquiry.is_forced || !inquiry.is_overdue) {
      query.reset();
      break;
    }
  }
  if (query && inquiry.query && query->logs == inquiry.query->logs &&
      query->needs_proof == inquiry.query->needs_proof)
    return;
  inquiry.query = std::move(query);
  inquiry.mismatches.reset();
  if (!inquiry.query) return;
  if (inquiry.query->logs.size() > 1)
    queried_.push_back(tp);
  else
    inquiry.mismatches.emplace();
}

bool LogInquiries::on_records_compared(const TopicPartition& tp, const RecordResult& result) {
  const LogInquiry* inquiry = find(tp);
  if (inquiry == nullptr || !inquiry->query || inquiry->query->serial != result.serial)
    return false;
  inquiries_.at(tp).mismatches = result.mismatches;
  return true;
}

znodes::Distrust LogInquiries::distrust_of(BrokerId id, const TopicPartition& tp,
                                           const LeaderAndIsr& elected) const {
  using znodes::Distrust;
  if (quokka::contains(elected.isr, id)) return Distrust::none;
  const LogInquiry& inquiry = *find(tp);
  if (inquiry.mismatches && inquiry.query->logs.contains(id))
    return inquiry.mismatches->find(id, elected.leader) ? Distrust::always : Distrust::none;
  return may_have_reused_epochs(picture_) ? Distrust::always : Distrust::if_mixed;
}

bool LogInquiries::end(const TopicPartition& tp) {
  if (inquiries_.erase(tp) == 0) return false;
  outbox_.publish_logs(tp, {});
  return true;
}

std::vector<ReportedLog> LogInquiries::ranked_logs(const TopicPartition& tp) const {
  const std::optional<LeaderAndIsr> elected = decide(tp, true);
  std::vector<ReportedLog> logs;
  for (const auto& [id, log] : find(tp)->logs) {
    if (!picture_.is_online(id, tp)) continue;
    const bool wins = elected && elected->leader == id;
    ReportedLog reported{id, log.last_epoch, log.end, log.integrity};
    if (elected && find(tp)->mismatches)
      if (const std::optional<Offset> at = find(tp)->mismatches->find(id, elected->leader)) {
        reported.is_mismatched = true;
        reported.differs_at = *at;
      }
    logs.insert(wins ? logs.begin() : logs.end(), reported);
  }
  return logs;
}

bool LogInquiries::on_log(BrokerId broker, const TopicPartition& tp, const ReplicaLog& log) {
  if (responders_) responders_->insert(broker);
  // Apache Kafka's logs may have later epochs. Only those without a leader are probed.
  if (!log.is_probed && (log.newest_epoch.value >= 0 || log.integrity != LogIntegrity::unknown))
    reporters_.insert(broker);
  const PartitionPicture& partition = *picture_.partition(tp);
  if (!partition.state || picture_.is_deleting(tp.topic) || picture_.is_unreadable(tp))
    return false;
  const bool is_newer =
      log.newest_epoch > partition.state->leader_epoch && log.newest_epoch.value < INT32_MAX;
  const LogInquiry* known = find(tp);
  if (guard_on("H21 h") && is_newer && (known == nullptr || !known->is_restored)) begin(tp, true);
  const auto inquiry = inquiries_.find(tp);
  if (inquiry == inquiries_.end()) return false;
  // The response is to an earlier request, and the log may have grown since.
  if ((log.is_probed || (!inquiry->second.is_restored && log.integrity != LogIntegrity::unknown)) &&
      log.newest_epoch < partition.state->leader_epoch)
    return false;
  // This response to an earlier request lacks the leader epochs.
  if (inquiry->second.is_restored && picture_.broker(broker)->has_generations &&
      log.end.value >= 0 && log.start.value < 0)
    return true;
  ReplicaLogs& logs = inquiry->second.logs;
  if (log.is_probed && log.end.value < 0)
    logs.try_emplace(broker, log);
  else
    logs[broker] = log;
  if (!inquiry->second.is_restored) interpret_probes(partition.state->isr, logs);
  return true;
}

void LogInquiries::on_unreported_log(BrokerId broker, const TopicPartition& tp) {
  if (responders_) responders_->insert(broker);
  if (const auto inquiry = inquiries_.find(tp); inquiry != inquiries_.end())
    inquiry->second.probed.insert(broker);
}

void LogInquiries::on_brokers_failed(const std::set<BrokerId>& brokers) {
  for (const BrokerId id : brokers) reporters_.erase(id);
  // A scanned broker that has registered is not awaited again, even if it returns as Quokka.
  for (const BrokerId id : difference(generation_.awaited(), awaited_brokers()))
    generation_.reported.insert(id);
  for (auto& [tp, inquiry] : inquiries_)
    std::erase_if(inquiry.logs, [&](const auto& each) { return brokers.contains(each.first); });
}

std::vector<TopicPartition> LogInquiries::on_half_over() {
  std::vector<TopicPartition> overdue;
  for (auto& [tp, inquiry] : inquiries_) {
    if (inquiry.is_overdue) continue;
    inquiry.is_overdue = inquiry.is_half_over;
    inquiry.is_half_over = true;
    if (inquiry.is_overdue) overdue.push_back(tp);
  }
  return overdue;
}

bool LogInquiries::has_any_to_end() const {
  return std::any_of(inquiries_.begin(), inquiries_.end(), [](const auto& each) {
    return (!each.second.is_restored || each.second.is_forced) && !each.second.is_overdue;
  });
}

void LogInquiries::end_all_of(const std::string& topic) {
  auto at = inquiries_.lower_bound({topic, PartitionIndex(0)});
  while (at != inquiries_.end() && at->first.topic == topic) end(TopicPartition(at++->first));
}

LogInquiries::Progress LogInquiries::progress_after_restore(const TopicPartition& tp) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  const LogInquiry& inquiry = *find(tp);
  if (!inquiry.mismatches) return Progress::waits;
  const bool is_complete = awaited_brokers().empty() &&
                           std::ranges::all_of(partition.assignment.replicas, [&](BrokerId id) {
                             return picture_.is_online(id, tp) && inquiry.logs.contains(id);
                           });
  return is_complete && compare_restored(tp).is_conclusive() ? Progress::complete
                                                             : Progress::needs_unclean;
}

LogInquiries::Progress LogInquiries::progress(const TopicPartition& tp) const {
  const LogInquiry& inquiry = *find(tp);
  if (inquiry.is_restored) return progress_after_restore(tp);
  const PartitionPicture& partition = *picture_.partition(tp);
  const LogComparison logs = compare(tp);
  if (logs.responders().empty()) return Progress::waits;
  const bool has_holder = !intersection(logs.holders(), logs.responders()).empty();
  const auto is_awaited = [&](BrokerId id) {
    if (inquiry.logs.contains(id)) return false;
    // A broker with many partitions needs longer than the timeout for its first response.
    if (picture_.is_online(id, tp)) {
      const bool is_needed = quokka::contains(logs.holders(), id) ||
                             (inquiry.probed.contains(id) && !logs.is_conclusive());
      return !inquiry.is_overdue || (is_needed && !logs.has_intact_holder() && !inquiry.is_forced);
    }
    if (inquiry.is_overdue || inquiry.is_forced || !has_holder) return false;
    // An ISR member may have acks=1 records that even an intact holder lacks.
    return quokka::contains(partition.state->isr, id) || !logs.has_trusted_holder();
  };
  if (std::ranges::any_of(partition.assignment.replicas, is_awaited)) return Progress::waits;
  return logs.is_conclusive() ? Progress::complete : Progress::needs_unclean;
}

std::optional<LeaderAndIsr> LogInquiries::decide(const TopicPartition& tp, bool may_elect) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  const LeaderAndIsr& state = *partition.state;
  const bool is_restored = find(tp)->is_restored;
  if (may_elect || !guard_on("H21 i"))
    if (auto elected = is_restored ? compare_restored(tp).elect(state) : compare(tp).elect())
      return above_all_records(*std::move(elected), find(tp)->logs);
  if (state.leader.value < 0 && state.eligibility.is_restored == is_restored) return std::nullopt;
  LeaderAndIsr none = state;
  none.leader = kNoLeader;
  none.leader_epoch = state.leader_epoch.next();
  if (is_restored)
    none.leader_epoch = znodes::epoch_of_restore_mark(
        state.leader_epoch, znodes::variation_of_generation(generation_.number));
  return none;
}

Error waits_for_logs(const TopicPartition& tp) {
  return Error{ErrorCode::ELIGIBLE_LEADERS_NOT_AVAILABLE,
               "Partition " + tp.str() +
                   " has no leader until the controller has compared the logs of its replicas. Run "
                   "quokka explain to see which brokers it waits for."};
}

}  // namespace quokka
