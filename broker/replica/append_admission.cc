#include "broker/replica/append_admission.h"

#include "protocol/base/guard.h"

namespace quokka {

Error not_leader(const TopicPartition& name) {
  return {ErrorCode::NOT_LEADER_OR_FOLLOWER, "this broker does not lead " + name.str()};
}

Error log_is_offline(const TopicPartition& name) {
  return {ErrorCode::KAFKA_STORAGE_ERROR, "the log of " + name.str() + " is offline"};
}

AppendAdmission::Verdict AppendAdmission::admit_to_queue(const Facts& facts, bool for_all,
                                                         bool is_backlogged, const Batch& batch,
                                                         MonoTime now) {
  if (facts.is_offline) return {log_is_offline(name_)};
  // Clients do not retry kTopicIsMirror, and a former leader may have missed a mirror's promotion.
  if (!facts.writable && check_leader(facts, false)) return {facts.writable};
  if (const Status status = check_leader(facts, guard_on("H18 b") && for_all); !status) {
    on_rejected(batch, status.code(), now);
    return {status};
  }
  // Only admit_to_log() checks the order, because earlier batches may still be in the queue.
  if (!is_backlogged) return {};
  const Error error{ErrorCode::KAFKA_STORAGE_ERROR,
                    "too much data of " + name_.str() + " waits for a write or an upload"};
  on_rejected(batch, error.code, now);
  return {error};
}

AppendAdmission::Verdict AppendAdmission::admit_to_log(const Facts& facts, bool for_all,
                                                       bool is_from_client, const Batch& batch,
                                                       MonoTime now) {
  // The ISR may have shrunk while the batch was queued.
  Verdict verdict{check_leader(facts, guard_on("H18 c") && for_all)};
  if (verdict.status && !facts.writable && !facts.passes_fence) verdict.status = facts.writable;
  if (verdict.status && is_from_client) {
    verdict.status = check_space(facts);
    verdict.lacks_space = !verdict.status;
  }
  if (verdict.status) return {check_order(facts, batch, now)};
  on_rejected(batch, verdict.status.code(), now);
  return verdict;
}

Status AppendAdmission::admit_mirrored(const Facts& facts, bool may_use_reserve) const {
  const Status status = check_leader(facts, false);
  return status && !may_use_reserve ? check_space(facts) : status;
}

Status AppendAdmission::admit_deletion(const Facts& facts) const {
  const Status status = check_leader(facts, false);
  return status ? facts.writable : status;
}

void AppendAdmission::on_rejected(const Batch& batch, ErrorCode error, MonoTime now) {
  if (batch) refused_.refuse(*batch, error, now);
}

Status AppendAdmission::check_leader(const Facts& facts, bool for_all) const {
  // A broker that lost its registration may have a successor, which would lack these records.
  if (facts.leader == nullptr || (guard_on("H33 h") && !facts.is_confirmed))
    return not_leader(name_);
  if (!for_all || facts.leader->has_enough_replicas()) return {};
  return Error{ErrorCode::NOT_ENOUGH_REPLICAS, "the in-sync replicas of " + name_.str() +
                                                   " are fewer than min.insync.replicas " +
                                                   std::to_string(facts.min_insync_replicas)};
}

Status AppendAdmission::check_space(const Facts& facts) const {
  if (!facts.is_disk_full && !facts.leader->followers_lack_space()) return {};
  const std::string disks = facts.is_disk_full
                                ? "The disk of the leader of " + name_.str() + " is"
                                : "The disks of the followers of " + name_.str() + " are";
  return Error{ErrorCode::KAFKA_STORAGE_ERROR,
               disks + " full. Records are accepted again when there is free space."};
}

Status AppendAdmission::check_order(const Facts& facts, const Batch& batch, MonoTime now) {
  if (!guard_on("A5 a") || !batch || refused_.empty()) return {};
  const ErrorCode error = refused_.check(*batch, facts.producers.find(batch->producer_id), now);
  if (error == ErrorCode::NONE) return {};
  return Error{error, "an earlier batch of this producer was refused, and was not sent to " +
                          name_.str() + " again"};
}

}  // namespace quokka
