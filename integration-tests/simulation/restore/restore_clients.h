// The clients of a simulated restore. The world owns them.
#pragma once

#include "integration-tests/simulation/restore/restore_checker.h"

namespace quokka::simulation {

// Runs one idempotent producer after another. Each gets a producer id, and writes a few records to
// one partition with acks=all, so a reused id would meet the same sequence numbers again.
class ShortLivedProducers final : public Client {
 public:
  ShortLivedProducers(RestoredCluster& cluster, RestoreChecker& checker, int id,
                      int64_t old_percent);
  ~ShortLivedProducers() override { loop_.stop(); }

  // Sets the longest pause between two records. With zero, no further record is sent.
  void set_pause_max(Duration pause) { pause_max_ = pause; }

 private:
  void after_pause(void (ShortLivedProducers::*step)());
  void begin_producer();
  void find_leader();
  void write();
  void retry();

  RestoredCluster& cluster_;
  RestoreChecker& checker_;
  const int64_t old_percent_;
  Duration pause_max_;
  // The current producer.
  ProducerId producer_id_;
  std::optional<TopicPartition> tp_;
  BrokerId leader_;
  int32_t sequence_ = 0;
  int retries_left_ = 0;
  uint32_t number_ = 0;
  std::vector<uint8_t> batch_;  // empty after its acknowledgement
};

// Sends the operator's requests. Each method runs the cluster until the response or a timeout, and
// any request may fail.
class RestoreAdmin final : public Client {
 public:
  explicit RestoreAdmin(RestoredCluster& cluster)
      : Client(cluster.agenda, cluster.network, cluster.shape, 90), cluster_(cluster) {}
  ~RestoreAdmin() override { loop_.stop(); }

  void create_topic(const std::string& topic, const Properties& configs,
                    bool is_replicated = false);
  void delete_topic(const std::string& topic);
  void add_partition(const std::string& topic);
  void reassign(const TopicPartition& tp);
  void elect_unclean(const TopicPartition& tp);
  // Returns true if ZooKeeper has the value, and connected brokers have had time to read it.
  bool set_config(const std::string& topic, const std::string& key, const std::string& value);

 private:
  template <class Reply, class Request>
  void call(const std::string& what, const Request& request, int16_t version);

  RestoredCluster& cluster_;
};

}  // namespace quokka::simulation
