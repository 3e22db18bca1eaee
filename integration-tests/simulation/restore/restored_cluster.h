// The machines of a simulated restore, and direct reads of their znodes and disks.
#pragma once

#include "coord/znodes/recovery.h"
#include "coord/znodes/topic.h"
#include "integration-tests/simulation/broker_machine.h"
#include "integration-tests/simulation/client.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka::simulation {

inline const std::string kRestoredLogDir = "/data";

struct RecordOnDisk {
  uint32_t number = 0;  // unique in the run
  LeaderEpoch epoch;
  bool operator==(const RecordOnDisk&) const = default;
};
using RecordsOnDisk = std::map<Offset, RecordOnDisk>;

// Returns the names in the log directory, which the next two functions take.
std::vector<std::string> log_names_on(BrokerMachine& broker);
RecordsOnDisk records_on(BrokerMachine& broker, const std::string& log);
// Returns zero if the log is missing.
TopicId topic_id_on(BrokerMachine& broker, const std::string& log);

// The world owns it, and it outlives the clients. Simulated time passes only in run_until() and
// run_for(), which return at once after a violation.
class RestoredCluster {
 public:
  RestoredCluster(uint64_t seed, bool traces);
  ~RestoredCluster();

  // Evaluates the condition once per `interval`. Returns false if it did not become true.
  bool run_until(Duration limit, const std::function<bool()>& condition,
                 Duration interval = Duration::millis(5));
  void run_for(Duration span);
  // Adds an event to the trace, and to the story that a violation prints.
  void note(const std::string& event);
  void violated(const std::string& what);
  const std::optional<std::string>& violation() const { return violation_; }

  BrokerMachine& broker(BrokerId id) const {
    return *brokers.at(static_cast<size_t>(id.value - 1));
  }
  std::vector<BrokerId> shuffled_brokers();
  // Prefers a broker that is up.
  BrokerId any_broker();
  // Returns true once after the broker has given up because of conflicting topic ids.
  bool take_topic_conflict(BrokerId id) { return conflicts_.erase(id) > 0; }

  // These return default values if the znode is missing.
  std::string znode(std::string_view path) const;
  znodes::Generation generation() const;
  znodes::Topic topic(const std::string& name) const;
  znodes::PartitionState state(const TopicPartition& tp) const;
  // Omits topics that are being deleted.
  std::vector<TopicPartition> partitions() const;

  Agenda agenda;
  Network network{agenda};
  Machine zookeeper_machine{agenda, "zookeeper", 2000};
  SimulatedLoop zookeeper_loop{zookeeper_machine};
  FakeZookeeper zookeeper{zookeeper_loop};
  ClusterShape shape;
  std::vector<std::unique_ptr<BrokerMachine>> brokers;

 private:
  std::string with_time(const std::string& event) const;

  std::unique_ptr<LogCapture> log_;  // only with a trace
  std::string story_;
  std::set<BrokerId> conflicts_;
  std::optional<std::string> violation_;
};

}  // namespace quokka::simulation
