// Leaders that are chosen by the logs of the replicas, because the state in ZooKeeper does not tell
// who has all committed records. While an inquiry lasts, the replicas of the partition are asked
// where their logs end, in their answers to LeaderAndIsr. There are two occasions:
//
// - All in-sync replicas failed at once, as in a power cut. Some may have lost the end of their
// log, which others still have. The controller waits for
//   the in-sync replicas that are not back yet, but only for a few seconds.
// - The state is older than what a replica knows, as after a backup of ZooKeeper was restored: its
// leader and in-sync set are of an earlier time. Any
//   replica may be the only one with the last committed records, so all of them are waited for,
//   without a limit. If one is away, somebody must allow an unclean election or ask for one.
//
// Of the logs that are known then, the one that ends last in the newest epoch has every committed
// record that any of them has (elect_by_logs).
//
// Owned by ControllerCore, which proposes the leaders.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coord/controller/election.h"
#include "coord/controller/outbox.h"
#include "coord/controller/picture.h"
#include "protocol/base/result.h"

namespace quokka {

struct LogInquiry {
  ReplicaLogs logs;           // of the replicas that have answered
  bool is_older = false;      // the state in ZooKeeper is older than what replicas know; else all
                              // in-sync replicas failed
  bool is_half_over = false;  // half of the waiting time has passed
  bool is_overdue = false;    // in-sync replicas that are away are not waited for any more
};

class LogInquiries {
 public:
  // Both outlive it.
  LogInquiries(const Picture& picture, Outbox& outbox) : picture_(picture), outbox_(outbox) {}

  const std::map<TopicPartition, LogInquiry>& all() const { return inquiries_; }
  const LogInquiry* find(const TopicPartition& tp) const;
  bool contains(const TopicPartition& tp) const { return inquiries_.contains(tp); }

  // Begins an inquiry if all in-sync replicas of the partition have failed and one of them is back.
  void begin_after_failure(const TopicPartition& tp);
  // A replica's answer. Begins an inquiry if the replica knows a newer leader epoch than ZooKeeper.
  // True if the partition must be decided again.
  bool on_log(BrokerId broker, const TopicPartition& tp, const ReplicaLog& log);
  void on_brokers_failed(const std::set<BrokerId>& brokers);
  // To be called twice in the time that absent in-sync replicas are waited for. Returns the
  // partitions that do not wait any more.
  std::vector<TopicPartition> on_half_over();
  // True if on_half_over must be called.
  bool has_any_to_end() const;
  // False if there was none.
  bool end(const TopicPartition& tp) { return inquiries_.erase(tp) > 0; }
  void end_all_of(const std::string& topic);

  enum class Progress {
    complete,       // a leader can be elected
    waits,          // for replicas that will answer, or may still come in time
    needs_unclean,  // a replica is away that may be the only one with the last records: only an
                    // unclean election goes on
  };
  // Of a partition that has an inquiry.
  Progress progress(const TopicPartition& tp) const;
  // The new state of a partition that has an inquiry: led by the most complete log if it
  // `may_elect`, else without leader. nullopt: nothing changes.
  std::optional<LeaderAndIsr> decide(const TopicPartition& tp, bool may_elect) const;

 private:
  void begin(const TopicPartition& tp, bool is_older);

  const Picture& picture_;
  Outbox& outbox_;
  std::map<TopicPartition, LogInquiry> inquiries_;
};

// ELIGIBLE_LEADERS_NOT_AVAILABLE, for requests about a partition that has an inquiry.
Error waits_for_logs(const TopicPartition& tp);

}  // namespace quokka
