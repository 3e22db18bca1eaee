#include "coord/controller/log_inquiries.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka {

const LogInquiry* LogInquiries::find(const TopicPartition& tp) const {
  const auto found = inquiries_.find(tp);
  return found == inquiries_.end() ? nullptr : &found->second;
}

void LogInquiries::begin(const TopicPartition& tp, bool is_older) {
  inquiries_[tp].is_older = is_older;
  outbox_.tell_replicas(tp);  // the responses carry the log end offsets
}

void LogInquiries::begin_after_failure(const TopicPartition& tp) {
  const PartitionPicture& partition = *picture_.partition(tp);
  if (!guard_on("H32 g") || !partition.state || picture_.is_deleting(tp.topic) || contains(tp))
    return;
  // If all in-sync replicas fail, they stay in the ISR (without_replicas).
  const LeaderAndIsr& state = *partition.state;
  if (state.leader.value >= 0 || state.isr.size() < 2 ||
      intersection(state.isr, picture_.online(tp, partition)).empty())
    return;
  begin(tp, false);
}

bool LogInquiries::on_log(BrokerId broker, const TopicPartition& tp, const ReplicaLog& log) {
  const PartitionPicture& partition = *picture_.partition(tp);
  if (!partition.state || picture_.is_deleting(tp.topic) || picture_.is_unreadable(tp))
    return false;
  const bool is_newer =
      log.newest_epoch > partition.state->leader_epoch && log.newest_epoch.value < INT32_MAX;
  const LogInquiry* known = find(tp);
  if (guard_on("H21 h") && is_newer && (known == nullptr || !known->is_older)) begin(tp, true);
  const auto inquiry = inquiries_.find(tp);
  if (inquiry == inquiries_.end()) return false;
  inquiry->second.logs[broker] = log;
  return true;
}

void LogInquiries::on_brokers_failed(const std::set<BrokerId>& brokers) {
  for (auto& [tp, inquiry] : inquiries_)
    std::erase_if(inquiry.logs, [&](const auto& each) { return brokers.contains(each.first); });
}

std::vector<TopicPartition> LogInquiries::on_half_over() {
  std::vector<TopicPartition> overdue;
  for (auto& [tp, inquiry] : inquiries_) {
    inquiry.is_overdue = inquiry.is_half_over;
    inquiry.is_half_over = true;
    if (inquiry.is_overdue) overdue.push_back(tp);
  }
  return overdue;
}

bool LogInquiries::has_any_to_end() const {
  return std::any_of(inquiries_.begin(), inquiries_.end(), [](const auto& each) {
    return !each.second.is_older && !each.second.is_overdue;
  });
}

void LogInquiries::end_all_of(const std::string& topic) {
  std::erase_if(inquiries_, [&](const auto& each) { return each.first.topic == topic; });
}

LogInquiries::Progress LogInquiries::progress(const TopicPartition& tp) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  const LogInquiry& inquiry = *find(tp);
  Replicas silent = inquiry.is_older ? partition.assignment.replicas : partition.state->isr;
  std::erase_if(silent, [&](BrokerId id) { return inquiry.logs.contains(id); });
  if (silent.empty()) return Progress::complete;
  if (!intersection(silent, picture_.present(tp, partition)).empty()) return Progress::waits;
  if (inquiry.is_older) return Progress::needs_unclean;
  return inquiry.is_overdue ? Progress::complete : Progress::waits;
}

std::optional<LeaderAndIsr> LogInquiries::decide(const TopicPartition& tp, bool may_elect) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  const LeaderAndIsr& state = *partition.state;
  if (may_elect || !guard_on("H21 i"))
    if (auto elected = elect_by_logs(state, partition.assignment.replicas,
                                     picture_.online(tp, partition), find(tp)->logs))
      return elected;
  if (state.leader.value < 0) return std::nullopt;
  LeaderAndIsr none = state;
  none.leader = kNoLeader;
  none.leader_epoch = state.leader_epoch.next();
  return none;
}

Error waits_for_logs(const TopicPartition& tp) {
  return Error{ErrorCode::ELIGIBLE_LEADERS_NOT_AVAILABLE,
               "The replicas of " + tp.str() +
                   " are being asked where their logs end; then one of them leads."};
}

}  // namespace quokka
