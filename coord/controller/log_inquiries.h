// Elects leaders by comparing the replicas' logs when the state in ZooKeeper does not show which
// replica has all committed records. During such an inquiry, the replicas report their log end
// offsets in their LeaderAndIsr responses, and LogProber asks Kafka brokers for theirs. An inquiry
// starts in two cases:
//
// - The partition has no leader, because its whole ISR has failed, and a replica is live. The
//   controller waits a few seconds for offline replicas. LogComparison then names the leader, and
//   decides whether its election is clean.
// - ZooKeeper was restored, or a replica knows a newer state than ZooKeeper. Any broker may be the
//   only one with the last committed records, so the controller waits for all of them, without a
//   timeout, and has their records compared. RestoreComparison then names the leader. If a broker
//   stays away or the logs have diverged, only an unclean election that an operator requests yields
//   a leader.
//
// ControllerCore owns it and proposes the elected leaders.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coord/controller/election.h"
#include "coord/controller/log_comparison.h"
#include "coord/controller/outbox.h"
#include "coord/controller/picture.h"
#include "coord/controller/restore_comparison.h"
#include "protocol/base/result.h"

namespace quokka {

struct LogInquiry {
  ReplicaLogs logs;  // the logs of the replicas that have responded
  // True if the state in ZooKeeper is stale, false if all in-sync replicas failed.
  bool is_restored = false;
  bool is_half_over = false;    // half of the waiting time has passed
  bool is_overdue = false;      // the wait for offline replicas has timed out
  bool is_forced = false;       // an operator has requested an unclean election
  std::set<BrokerId> seen{};    // the replicas that have been online during the inquiry
  std::set<BrokerId> probed{};  // the replicas whose probe has begun
  // After a restore, the records are compared once the live replicas have reported their logs.
  std::optional<RecordQuery> query{};
  std::optional<RecordMismatches> mismatches{};  // the result of `query`
};

class LogInquiries {
 public:
  // Both arguments must outlive this object.
  LogInquiries(const Picture& picture, Outbox& outbox) : picture_(picture), outbox_(outbox) {}

  const std::map<TopicPartition, LogInquiry>& all() const { return inquiries_; }
  const LogInquiry* find(const TopicPartition& tp) const;
  bool contains(const TopicPartition& tp) const { return inquiries_.contains(tp); }

  // True if a live member of the ISR or ELR is not trusted yet, or the stored ISR is stale. Other
  // elections and reassignments rely on the ISR, so they must not run then.
  bool is_contested(const TopicPartition& tp) const;
  // False if no replica is live, or only one about whose integrity nothing is known.
  bool can_compare(const TopicPartition& tp) const;

  // Checks a leader's request for a higher leader epoch. The leader has found that epoch outside
  // the logs, so ZooKeeper is stale, and a replica that has not reported its log may have the last
  // records. Its return must still begin an inquiry, which a higher leader epoch would prevent.
  // The partition must have a state.
  ErrorCode check_epoch_request(BrokerId leader, const TopicPartition& tp,
                                const AlterIsr& asked) const;

  // The generation as the controller has read it at its election.
  const znodes::Generation& generation() const { return generation_; }
  void set_generation(znodes::Generation generation) { generation_ = std::move(generation); }
  // These brokers may have replicas that ZooKeeper lacks. Each one ends this controller's term when
  // it has added them, except for those in Generation::scanned that cannot do so.
  Replicas awaited_brokers() const;

  // This broker has only just connected to ZooKeeper. A registration may
  // then come from a backup, and its broker may have led in epochs that ZooKeeper has lost.
  void doubt_registrations(bool doubts) {
    responders_.reset();
    if (doubts) responders_.emplace();
  }
  bool is_doubted(BrokerId id) const { return responders_ && !responders_->contains(id); }

  // The partition must have a state.
  void begin(const TopicPartition& tp, bool is_restored);
  // Begins, continues or abandons the partition's inquiry according to its live replicas. Call it
  // before each decision. Returns true if it has abandoned one.
  bool update(const TopicPartition& tp);
  // An operator has requested an unclean election. It does nothing if there is no inquiry.
  void force(const TopicPartition& tp);
  // Handles a replica's response. Begins an inquiry if the replica knows a newer leader epoch than
  // ZooKeeper. Returns true if the partition must be decided again.
  bool on_log(BrokerId broker, const TopicPartition& tp, const ReplicaLog& log);
  // Handles a response of Kafka. If there is an inquiry, on_log() follows with the probed log.
  void on_unreported_log(BrokerId broker, const TopicPartition& tp);
  // Returns the partitions that have got a new LogInquiry::query.
  std::vector<TopicPartition> take_queries() { return std::exchange(queried_, {}); }
  // Returns true if the partition must be decided again.
  bool on_records_compared(const TopicPartition& tp, const RecordResult& result);
  // Must precede the removal of the brokers from the picture.
  void on_brokers_failed(const std::set<BrokerId>& brokers);
  // Must be called twice per timeout for offline ISR members. Returns the partitions whose wait has
  // timed out.
  std::vector<TopicPartition> on_half_over();
  // True if on_half_over must be called.
  bool has_any_to_end() const;
  // Returns false if the partition had no inquiry.
  bool end(const TopicPartition& tp);
  void end_all_of(const std::string& topic);

  enum class Progress {
    complete,       // a leader can be elected
    waits,          // some replicas will still respond, or may come back in time
    needs_unclean,  // an offline replica may have the last records, so only unclean election helps
  };
  // The partition must have an inquiry.
  Progress progress(const TopicPartition& tp) const;
  // Returns the new state of a partition that has an inquiry, or nullopt if nothing changes. If
  // `may_elect` is set, the replica with the most complete log leads. Otherwise there is no leader.
  std::optional<LeaderAndIsr> decide(const TopicPartition& tp, bool may_elect) const;

  // Returns the logs of the live replicas, beginning with the one that would be elected.
  std::vector<ReportedLog> ranked_logs(const TopicPartition& tp) const;
  // Decides whether a replica may keep its log when `elected` replaces a restored state.
  znodes::Distrust distrust_of(BrokerId id, const TopicPartition& tp,
                               const LeaderAndIsr& elected) const;

 private:
  void update_query(const TopicPartition& tp);
  LogComparison compare(const TopicPartition& tp) const;
  Progress progress_after_restore(const TopicPartition& tp) const;
  RestoreComparison compare_restored(const TopicPartition& tp) const;

  const Picture& picture_;
  Outbox& outbox_;
  std::map<TopicPartition, LogInquiry> inquiries_;
  znodes::Generation generation_;
  std::set<BrokerId> reporters_;  // the brokers that have reported logs since they registered
  std::optional<std::set<BrokerId>> responders_;  // since doubt_registrations()
  std::vector<TopicPartition> queried_;
  uint64_t last_serial_ = 0;
};

// ELIGIBLE_LEADERS_NOT_AVAILABLE, for requests about a partition that has an inquiry.
Error waits_for_logs(const TopicPartition& tp);

}  // namespace quokka
