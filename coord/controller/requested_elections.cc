#include "coord/controller/requested_elections.h"

namespace quokka {

void RequestedElections::request(ElectionType type, const std::vector<TopicPartition>& partitions) {
  answer_.emplace();
  for (const TopicPartition& tp : partitions) requested_.emplace(tp, type);
}

void RequestedElections::request_preferred(const std::vector<TopicPartition>& partitions) {
  for (const TopicPartition& tp : partitions) requested_.emplace(tp, ElectionType::preferred);
}

void RequestedElections::request_if_imbalanced(int percent) {
  struct Balance {
    size_t all = 0;
    std::vector<TopicPartition> led_by_others;
  };
  std::map<BrokerId, Balance> by_preferred;
  for (const auto& [name, topic] : picture_.topics()) {
    if (picture_.is_deleting(name)) continue;
    for (const auto& [index, partition] : topic.partitions) {
      if (partition.assignment.replicas.empty()) continue;
      const BrokerId preferred = partition.assignment.replicas.front();
      Balance& balance = by_preferred[preferred];
      ++balance.all;
      if (partition.state && partition.state->leader != preferred)
        balance.led_by_others.push_back({name, index});
    }
  }
  for (const auto& [id, balance] : by_preferred)
    if (balance.led_by_others.size() * 100 > balance.all * static_cast<size_t>(percent) &&
        !picture_.suspicions.on_probation.contains(id))
      request_preferred(balance.led_by_others);
}

std::vector<RequestedElections::Elected> RequestedElections::next() {
  std::vector<Elected> elected;
  for (const auto& [tp, type] : std::exchange(requested_, {})) {
    if (type == ElectionType::unclean && inquiries_.contains(tp) && !picture_.is_unreadable(tp) &&
        inquiries_.progress(tp) == LogInquiries::Progress::waits) {
      answer(tp, {});  // the inquiry elects the leader once the live replicas have responded
      continue;
    }
    Result<LeaderAndIsr> state = elect(tp, type);
    if (state)
      elected.push_back({tp, type, *std::move(state)});
    else
      answer(tp, {state.code(), state.error().message});
  }
  return elected;
}

Result<LeaderAndIsr> RequestedElections::elect(const TopicPartition& tp, ElectionType type) const {
  const PartitionPicture* partition = picture_.partition(tp);
  if (partition == nullptr)
    return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "The partition does not exist."};
  if (picture_.is_deleting(tp.topic))
    return Error{ErrorCode::INVALID_TOPIC_EXCEPTION, "The topic is being deleted"};
  if (picture_.is_unreadable(tp)) return unreadable_state(tp);
  const Error not_needed{ErrorCode::ELECTION_NOT_NEEDED,
                         "Leader election not needed for topic partition."};
  const Replicas& replicas = partition->assignment.replicas;
  const Replicas online = picture_.online(tp, *partition);
  if (inquiries_.contains(tp)) {
    if (type == ElectionType::unclean)
      if (auto elected = inquiries_.decide(tp, true); elected && elected->leader.value >= 0)
        return *std::move(elected);
    if (type == ElectionType::unclean || inquiries_.is_contested(tp)) return waits_for_logs(tp);
  }
  if (type == ElectionType::preferred) {
    if (partition->state && !replicas.empty() && partition->state->leader == replicas.front())
      return not_needed;
    const BrokerId leader = partition->state ? partition->state->leader : kNoLeader;
    if (!replicas.empty())
      if (const auto why = maintenance_.why_avoided(tp, replicas.front(), leader))
        return Error{ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE,
                     "The preferred leader of " + tp.str() + " " + *why + "."};
    if (partition->state)
      if (auto elected = elect_preferred(*partition->state, replicas, online))
        return *std::move(elected);
    return Error{ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE,
                 "The preferred leader of " + tp.str() + " is not live or not in sync."};
  }
  if (partition->state && picture_.is_eligible(partition->state->leader)) return not_needed;
  // A leader whose broker is shutting down still has every record.
  const bool may_lose = partition->state && !picture_.brokers().contains(partition->state->leader);
  if (partition->state)
    if (auto elected = elect_offline(*partition->state, replicas, online, may_lose))
      return *std::move(elected);
  return Error{ErrorCode::ELIGIBLE_LEADERS_NOT_AVAILABLE,
               "No replica of " + tp.str() + " is live."};
}

void RequestedElections::on_written(const TopicPartition& tp, BrokerId leader) {
  answer(tp, {ErrorCode::NONE, {}, leader});
}

void RequestedElections::answer(const TopicPartition& tp, PartitionOutcome outcome) {
  if (answer_) (*answer_)[tp] = std::move(outcome);
}

}  // namespace quokka
