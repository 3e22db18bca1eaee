// The invariants of a simulated restore.
#pragma once

#include "integration-tests/simulation/restore/restored_cluster.h"

namespace quokka::simulation {

// Knows the records and the operator's decisions, which no restore takes back, and compares them
// with the logs. The world owns it.
class RestoreChecker {
 public:
  explicit RestoreChecker(RestoredCluster& cluster) : cluster_(cluster) {}

  // Returns the number of a new record. A limited retention expires only the old ones.
  uint32_t on_first_send(const TopicPartition& tp, bool is_old);
  void on_acknowledged(uint32_t number, BrokerId leader, Offset offset);
  void on_retention_set(const std::string& topic, bool is_limited);
  void on_topic_deleted(TopicId id) { deleted_.insert(id); }
  void on_unclean_election(const TopicPartition& tp);
  // Cuts the power of a broker, and excuses only the records that no log has afterwards.
  void lose_power(BrokerMachine& victim);

  bool has_limited_retention(const std::string& topic) const { return limited_.contains(topic); }
  bool is_deleted(TopicId id) const { return deleted_.contains(id); }
  uint64_t acknowledged() const { return acknowledged_; }

  // Returns an empty text if all brokers run and have reported their logs, or else the obstacle.
  std::string broker_unrest() const;
  // The same, and every partition must have a leader and all its replicas in sync.
  std::string unrest() const;
  // True if a replica has a record that the one with the highest log end offset lacks.
  bool has_diverged(const TopicPartition& tp) const;
  // Returns the records from the leader's log start offset on.
  RecordsOnDisk leader_records(const TopicPartition& tp) const;
  // Reports a violation if a record is missing or repeated. The cluster must be at rest.
  void check_records(const std::string& when);

 private:
  struct SentRecord {
    TopicPartition tp;
    TopicId topic_id;
    bool is_old = false;
    bool is_expired = false;
    bool may_be_stray = false;
    bool has_lost_last_copy = false;
    std::string acknowledgement{};  // empty if there was none
  };
  std::set<uint32_t> stray_records() const;

  RestoredCluster& cluster_;
  std::vector<SentRecord> records_;  // by number
  std::set<std::string> limited_;
  std::set<TopicId> deleted_;
  uint64_t acknowledged_ = 0;
};

}  // namespace quokka::simulation
