#include "coord/causes/partition_causes.h"

#include <algorithm>

#include "coord/causes/suspect_causes.h"

namespace quokka {
namespace {

using std::ranges::contains;

std::string capitalized(std::string text) {
  if (!text.empty() && text.front() >= 'a' && text.front() <= 'z')
    text.front() = static_cast<char>(text.front() - 'a' + 'A');
  return text;
}

struct Explanation {
  std::string cause, advice;
};

std::string disk_advice(const std::vector<BrokerId>& brokers) {
  return "If the log of " + brokers_text(brokers) +
         " reports a disk error, repair or replace the disk, then restart.";
}

Explanation explain_replica(const MissingReplica& replica, BrokerId leader, bool is_reassigning) {
  const std::string who = "broker " + std::to_string(replica.broker.value),
                    whom = "broker " + std::to_string(leader.value);
  if (!replica.is_registered)
    return {capitalized(who) +
                " is not registered in ZooKeeper: it was stopped, has crashed, or cannot reach "
                "ZooKeeper.",
            start_or_decommission({replica.broker})};
  if (replica.is_cut)
    return {capitalized(who) + " cannot reach the leader, " + whom + ", over the network.",
            "Check the routes and firewalls from " + who + " to " + whom + "."};
  if (replica.suspect != nullptr)
    return {suspicion_text(replica.broker, *replica.suspect),
            suspicion_advice(replica.broker, *replica.suspect)};
  if (replica.has_full_disk)
    return {"The disk with the replica on " + who + " is full, so replication to it is paused.",
            "Free space on " + who + ". The replica then catches up without a restart."};
  if (replica.is_distrusted)
    return {"The log on " + who +
                " has lost an election after a restore of ZooKeeper, and is being replaced with "
                "the leader's.",
            "If this lasts, look into the logs of " + who + " and the controller."};
  // Replicas are listed as offline after a disk failure, but also during a controlled shutdown.
  if (replica.has_failed_disk)
    return {"The log directory with the replica on " + who +
                " has failed, unless a controlled shutdown is in progress there.",
            disk_advice({replica.broker})};
  if (!replica.silence)
    return {capitalized(who) + " is registered but not in sync. The leader, " + whom +
                ", has not reported the cause.",
            "Look into the logs of " + who + " and " + whom + "."};
  if (*replica.silence >= (is_reassigning ? kSilentInReassignmentAfter : kSilentAfter))
    return {capitalized(who) + " is registered but has not fetched from the leader, " + whom +
                ", for " + duration_text(*replica.silence) + ".",
            "Look into the log of " + who + ", and check the network between it and " + whom + "."};
  const std::string behind =
      replica.records_behind.value_or(0) > 0
          ? std::to_string(*replica.records_behind) + " records behind the leader, " + whom
          : "not in sync yet";
  if (is_reassigning)
    return {capitalized(who) + " is copying the partition and is " + behind + ".",
            "Wait until the reassignment is complete. If it is too slow, raise its throttle."};
  return {capitalized(who) + " fetches but is " + behind + ".",
          "Wait until " + who +
              " has caught up. If it does not, look for a slow disk, a full network or a "
              "replication throttle."};
}

// Returns sentences that end with a space, or nothing if all live replicas' logs are known.
std::string unread_log_advice(const PartitionView& partition) {
  std::vector<BrokerId> brokers;
  for (const ReportedLog& log : partition.logs)
    if (log.end.value < 0) brokers.push_back(log.broker);
  if (brokers.empty()) return "";
  return "If the controller logs TOPIC_AUTHORIZATION_FAILED for " + brokers_text(brokers) +
         ", grant the brokers' user Read on the topic. ";
}

// The controller has compared the logs of the live replicas, and none is known to be complete.
void explain_election_cost(const TopicPartition& name, const PartitionView& partition,
                           Problem& problem) {
  const ReportedLog& winner = partition.logs.front();
  const Eligibility& facts = partition.eligibility;
  const bool has_shared = facts.shared_end.value >= 0 && winner.end >= facts.shared_end &&
                          contains(partition.isr, winner.broker);
  std::vector<BrokerId> absent, holders;
  for (const BrokerId id : partition.replicas) {
    if (contains(partition.logs, id, &ReportedLog::broker)) continue;
    if (contains(partition.distrusted, id)) continue;
    absent.push_back(id);
    if (contains(partition.isr, id) || contains(facts.eligible, id) ||
        contains(has_shared ? facts.receivers : facts.last_known, id))
      holders.push_back(id);
  }
  // Any replica may have more records than a log that was lost.
  const std::string needed = brokers_text(
      holders.empty() || winner.integrity == LogIntegrity::recreated ? absent : holders);
  problem.cause +=
      " No live replica is known to have every committed record. " + describe_logs(partition.logs);
  if (absent.empty() && !unread_log_advice(partition).empty()) {
    problem.advice = "If that does not help";
  } else if (absent.empty() && !partition.distrusted.empty()) {
    problem.advice = "If you accept that";
  } else if (absent.empty()) {
    problem.cause += " The records that would show which log is the newest have expired.";
    problem.advice = "If consumers can accept that offsets are used again";
  } else {
    problem.cause += " The log end offset is unknown for " + brokers_text(absent) + ".";
    const auto is_not_eligible = [&](BrokerId id) { return !contains(facts.eligible, id); };
    if (problem.advice.empty())
      problem.advice = "Start or repair " + needed + ".";
    else if (std::erase_if(holders, is_not_eligible); !holders.empty())
      problem.advice +=
          " You can also start " + brokers_text(holders) + ", which may have all records.";
    problem.advice += " If the data of " + needed + " is lost for good";
  }
  problem.advice.insert(0, unread_log_advice(partition));
  problem.advice +=
      ", kafka-leader-election.sh --bootstrap-server HOST:PORT --election-type unclean --topic " +
      name.topic + " --partition " + std::to_string(name.partition.value) + " elects broker " +
      std::to_string(winner.broker.value) + ", and any records " +
      (winner.end.value < 0 ? "that it lacks"
                            : "from offset " + std::to_string(winner.end.value) + " on") +
      " are lost.";
}

// Mirrors ControllerCore::are_all_records_distrusted().
bool may_elect_distrusted(const PartitionView& partition) {
  return !partition.distrusted.empty() &&
         std::ranges::all_of(partition.logs, [&](const ReportedLog& log) {
           const bool is_holder = contains(partition.isr, log.broker) ||
                                  contains(partition.eligibility.eligible, log.broker);
           return may_have_lost_all_records(log.end, log.integrity, is_holder);
         });
}

// Returns true if the explanation is complete. It names no winner, because the controller reads a
// distrusted log only during the election.
bool explain_distrusted(const TopicPartition& name, const PartitionView& partition,
                        Problem& problem) {
  if (!partition.distrusted.empty())
    problem.cause += " The log on " + brokers_text(partition.distrusted) +
                     " has lost an election after a restore of ZooKeeper, and is replaced as soon "
                     "as another replica leads.";
  if (!may_elect_distrusted(partition)) return false;
  if (!partition.logs.empty()) problem.cause += " " + describe_logs(partition.logs);
  if (!partition.eligibility.eligible.empty())
    problem.cause +=
        " It has eligible leader replicas on " + brokers_text(partition.eligibility.eligible) + ".";
  if (partition.logs.empty() && partition.offline_replicas != partition.replicas)
    problem.advice.insert(
        0,
        "Run quokka explain again in a minute, because the controller may still elect a leader. ");
  problem.advice +=
      std::string(problem.advice.empty() || problem.advice.ends_with(" ") ? "" : " ") +
      "If no other replica with records can be started, run kafka-leader-election.sh "
      "--bootstrap-server HOST:PORT "
      "--election-type unclean --topic " +
      name.topic + " --partition " + std::to_string(name.partition.value) +
      ". If the other live replicas have lost their logs, it also considers " +
      brokers_text(partition.distrusted) +
      ", and all records since the earlier election may be lost. The logs that lose are replaced, "
      "and Kafka deletes them, so copy the partition's directories first.";
  return true;
}

void explain_restored(const TopicPartition& name, const PartitionView& partition,
                      Problem& problem) {
  problem.cause +=
      " ZooKeeper was restored, so the controller waits for every broker that had replicas, and "
      "elects only a log that contains all others.";
  if (!partition.offline_replicas.empty())
    problem.cause += " It lacks the log of " + brokers_text(partition.offline_replicas) + ".";
  problem.advice =
      "If the logs of a broker have not been reported (restore-awaits-brokers), follow that advice "
      "first, because it may have the best log. Start all replicas. If a broker is lost for good, "
      "or if all are running but no log has the records of all others, run "
      "kafka-leader-election.sh --bootstrap-server HOST:PORT "
      "--election-type unclean --topic " +
      name.topic + " --partition " + std::to_string(name.partition.value) + ".";
  if (partition.offline_replicas == partition.replicas)
    problem.advice +=
        " If all replicas are lost, first move the partition to a live broker with "
        "kafka-reassign-partitions.sh.";
  if (partition.logs.empty()) {
    problem.advice.insert(0,
                          "Wait while the controller logs that it is comparing records. If a Kafka "
                          "broker has led or followed since the restore, restart it now. ");
    return;
  }
  problem.advice.insert(0, unread_log_advice(partition));
  problem.cause += " " + describe_logs(partition.logs);
  std::vector<BrokerId> mismatched;
  for (const ReportedLog& log : partition.logs)
    if (log.is_mismatched || log.end.value < 0) mismatched.push_back(log.broker);
  std::erase(mismatched, partition.logs.front().broker);
  const auto differs = [](const ReportedLog& log) { return log.differs_at.value >= 0; };
  if (std::ranges::any_of(partition.logs, differs)) {
    problem.cause +=
        " Records differ if Kafka or an earlier release was the controller on the restored "
        "ZooKeeper while clients were writing.";
  } else {
    if (partition.offline_replicas.empty())
      problem.cause +=
          " A shorter log can end in records that the others lack. Retention and compaction can "
          "also "
          "remove the records that would show it.";
    if (contains(partition.logs, LogIntegrity::unknown, &ReportedLog::integrity))
      problem.advice.insert(0,
                            "If a Kafka broker has led or followed since the restore, restart it, "
                            "which may end the wait. ");
  }
  problem.advice += " It elects broker " + std::to_string(partition.logs.front().broker.value) +
                    ", and the other replicas set aside the records that this one lacks.";
  if (!mismatched.empty())
    problem.advice += " The whole log is replaced on " + brokers_text(mismatched) + ".";
  problem.advice +=
      " A Kafka broker deletes such records instead, also if it returns later, so copy its "
      "directory of the partition first. To keep another log, run no election: stop the brokers "
      "whose records you give up, move the partition's directory out of their log directories, and "
      "start them again.";
}

}  // namespace

std::string start_or_decommission(const std::vector<BrokerId>& brokers) {
  if (brokers.size() != 1)
    return "Start " + brokers_text(brokers) +
           ". For those that are lost for good, run `quokka decommission --broker IDS --execute`.";
  return "Start " + brokers_text(brokers) +
         ". If it is lost for good, run `quokka decommission --broker " +
         std::to_string(brokers.front().value) + " --execute`.";
}

Problem explain(const UnderReplicated& facts) {
  Problem problem;
  problem.kind = "under-replicated";
  problem.subject = facts.partition.str();
  problem.since = facts.since;
  const auto copies = [](const MissingReplica& each) {
    return each.is_registered && each.suspect == nullptr && !each.is_cut && each.silence &&
           *each.silence < kSilentInReassignmentAfter;
  };
  const bool is_being_copied = facts.is_reassigning && std::ranges::all_of(facts.missing, copies);
  if (is_being_copied) problem.kind = "reassigning";
  problem.severity = is_being_copied ? Severity::notice : Severity::warning;
  if (static_cast<int64_t>(facts.in_sync) < facts.min_insync_replicas) {
    problem.kind = "under-min-isr";
    problem.severity = Severity::error;
    problem.cause = "Producers with acks=all are refused: the number of in-sync replicas is " +
                    std::to_string(facts.in_sync) + ", and min.insync.replicas is " +
                    std::to_string(facts.min_insync_replicas) + ".";
  }
  for (const MissingReplica& replica : facts.missing) {
    const Explanation found = explain_replica(replica, facts.leader, facts.is_reassigning);
    problem.cause += (problem.cause.empty() ? "" : " ") + found.cause;
    problem.advice += (problem.advice.empty() ? "" : " ") + found.advice;
  }
  return problem;
}

std::vector<MissingReplica> missing_replicas(const ClusterView& view,
                                             const PartitionView& partition) {
  std::vector<MissingReplica> missing;
  for (const BrokerId id : partition.replicas) {
    if (contains(partition.isr, id)) continue;
    const bool is_registered = view.is_live(id);
    missing.push_back(
        {id, is_registered, is_registered && contains(partition.offline_replicas, id)});
    missing.back().is_distrusted = contains(partition.distrusted, id);
    missing.back().has_full_disk = level_of(partition.full_replicas, id) != SpaceLevel::ample;
  }
  return missing;
}

Problem explain_offline(const TopicPartition& name, const PartitionView& partition,
                        const ClusterView& view, std::optional<WallTime> since) {
  std::vector<BrokerId> gone, failed, full, behind;
  for (const BrokerId id : partition.replicas) {
    if (contains(partition.distrusted, id)) continue;
    const bool is_in_sync = contains(partition.isr, id);
    if (is_in_sync && !view.is_live(id)) gone.push_back(id);
    if (is_in_sync && view.is_live(id) && contains(partition.offline_replicas, id))
      (level_of(partition.full_replicas, id) == SpaceLevel::ample ? failed : full).push_back(id);
    if (!is_in_sync && view.is_live(id) && !contains(partition.offline_replicas, id))
      behind.push_back(id);
  }
  Problem problem{"offline",
                  Severity::error,
                  name.str(),
                  since,
                  "Nobody can read or write the partition: it has no leader.",
                  ""};
  if (partition.eligibility.is_restored) {
    explain_restored(name, partition, problem);
    return problem;
  }
  // Kafka's metadata has no other sign of a restored state.
  if (partition.isr.empty()) {
    problem.cause +=
        " Its ISR is empty because ZooKeeper was restored, and the controller cannot compare the "
        "logs.";
    problem.advice =
        "Start a Quokka broker of a release after 0.4.0, which takes the controller role.";
    return problem;
  }
  if (!gone.empty()) {
    problem.cause +=
        " Its in-sync replicas are on " + brokers_text(gone) + ", not registered in ZooKeeper.";
    problem.advice = "Start " + brokers_text(gone) + ".";
  }
  if (!failed.empty()) {
    problem.cause += " The log directory with the in-sync replica has failed on " +
                     brokers_text(failed) + ", unless a controlled shutdown is in progress there.";
    problem.advice += (problem.advice.empty() ? "" : " ") + disk_advice(failed);
  }
  if (!full.empty()) {
    problem.cause += " The disk of " + brokers_text(full) + " has no room to create its log.";
    problem.advice += (problem.advice.empty() ? "" : " ") +
                      ("Free space on " + brokers_text(full) + ". No restart is needed.");
    if (gone.empty() && failed.empty() && partition.logs.empty()) return problem;
  }
  if (explain_distrusted(name, partition, problem)) return problem;
  if (!partition.logs.empty()) {
    explain_election_cost(name, partition, problem);
    return problem;
  }
  if (!partition.eligibility.eligible.empty()) {
    problem.cause += " It has eligible leader replicas on " +
                     brokers_text(partition.eligibility.eligible) +
                     ". One of them leads once it is live and its log is known to be complete.";
    std::erase_if(behind,
                  [&](BrokerId id) { return contains(partition.eligibility.eligible, id); });
  }
  if (gone.empty() && failed.empty()) {
    problem.cause += " The controller has not elected one yet.";
    problem.advice = "If this lasts, look into the log of the controller, broker " +
                     std::to_string(view.controller().value) + ".";
  }
  if (!behind.empty() && !(gone.empty() && failed.empty())) {
    problem.cause += " The replicas on " + brokers_text(behind) + " were not in sync.";
    problem.advice +=
        " If the in-sync replicas are lost for good, kafka-leader-election.sh --bootstrap-server "
        "HOST:PORT --election-type "
        "unclean --topic " +
        name.topic + " --partition " + std::to_string(name.partition.value) +
        " elects one that was not in sync, and records are lost.";
  }
  const auto is_live = [&](BrokerId id) { return view.is_live(id); };
  if (!gone.empty() && std::ranges::none_of(partition.replicas, is_live))
    problem.advice +=
        " If all replicas are lost for good, move the partition to a live broker with "
        "kafka-reassign-partitions.sh, and then run kafka-leader-election.sh --bootstrap-server "
        "HOST:PORT --election-type "
        "unclean --topic " +
        name.topic + " --partition " + std::to_string(name.partition.value) +
        ". The partition then starts empty.";
  return problem;
}

Problem explain(const PendingDeletion& facts) {
  Problem problem{"topic-not-deleted", Severity::warning, facts.topic, facts.since, "", ""};
  std::vector<BrokerId> registered;
  for (const BrokerId id : facts.waits_for)
    if (!contains(facts.unregistered, id)) registered.push_back(id);
  if (!facts.unregistered.empty()) {
    problem.cause = "The deletion waits for " + brokers_text(facts.unregistered) +
                    ", not registered in ZooKeeper: the replicas there have to be deleted before "
                    "the name is free.";
    problem.advice = start_or_decommission(facts.unregistered);
  }
  if (!registered.empty()) {
    problem.cause +=
        (problem.cause.empty() ? "" : " ") +
        ("The log directory with a replica of the topic has failed on " + brokers_text(registered) +
         ", unless a controlled shutdown is in progress there.");
    problem.advice += (problem.advice.empty() ? "" : " ") + disk_advice(registered);
  }
  if (problem.cause.empty() && !facts.blocking_znode.empty()) {
    problem.cause = "The topic's replicas are deleted, but znode " + facts.blocking_znode +
                    " blocks the removal of its znodes.";
    problem.advice =
        "Remove that znode if it is foreign, and otherwise its children, or correct its ACL and "
        "its parent's. Do not remove the topic's own znode, because its config and any remote "
        "objects would then remain.";
  }
  if (problem.cause.empty()) {
    problem.severity = Severity::notice;
    problem.cause =
        "The controller is deleting the topic: its brokers have not confirmed yet that their "
        "replicas are gone.";
  }
  return problem;
}

}  // namespace quokka
