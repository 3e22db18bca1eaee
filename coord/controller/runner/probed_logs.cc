// Connects the LogProber of each Kafka broker, and the RecordComparer, to the core's log inquiries.
#include <utility>

#include "coord/controller/runner/shell.h"

namespace quokka {

const LeaderAndIsr* ControllerRunner::Shell::state_awaiting_log(BrokerId broker,
                                                                const TopicPartition& tp) const {
  const auto inquiry = core_->inquiries().find(tp);
  if (inquiry == core_->inquiries().end()) return nullptr;
  const PartitionPicture* partition = core_->picture().partition(tp);
  if (partition == nullptr || !partition->state || partition->state->leader.value >= 0 ||
      !contains(partition->assignment.replicas, broker))
    return nullptr;
  return &*partition->state;
}

void ControllerRunner::Shell::probe_unreported_logs(BrokerId broker, BrokerEpoch epoch,
                                                    ReplicaAnswers& answers) {
  const LiveBroker* live = core_->picture().broker(broker);
  if (live == nullptr || live->epoch != epoch || live->has_eligibility) return;
  LogProber::Callbacks callbacks{
      [this, broker](const TopicPartition& tp) { return state_awaiting_log(broker, tp); },
      [this, broker, epoch](LogProber::Logs logs) {
        post(LogsProbed{broker, epoch, std::move(logs)});
      }};
  LogProber& prober =
      probers_.try_emplace({broker, epoch}, ports_.loop, ports_.peers, broker, std::move(callbacks))
          .first->second;
  for (auto& [tp, answer] : answers) {
    // Kafka responds to a repeated state with STALE_CONTROLLER_EPOCH. After any other error, it has
    // no log of this topic.
    const bool has_log =
        answer.error == ErrorCode::NONE || answer.error == ErrorCode::STALE_CONTROLLER_EPOCH;
    answer.needs_probe = has_log && answer.log.end.value < 0;
    if (answer.needs_probe) prober.probe(tp);
  }
}

void ControllerRunner::Shell::compare_records(const TopicPartition& tp) {
  const auto current_query = [this](const TopicPartition& partition) -> const RecordQuery* {
    const auto inquiry = core_->inquiries().find(partition);
    if (inquiry == core_->inquiries().end() || !inquiry->second.query) return nullptr;
    return &*inquiry->second.query;
  };
  const auto on_results = [this](RecordComparer::Results results) {
    post(RecordsCompared{std::move(results)});
  };
  if (!comparer_)
    comparer_.emplace(ports_.loop, ports_.peers,
                      RecordComparer::Callbacks{current_query, on_results});
  comparer_->request(tp);
}

}  // namespace quokka
