#include "integration-tests/simulation/link/linked_cluster.h"

#include <fmt/core.h>

#include "broker/replica/replica_table.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"

namespace quokka::simulation {
namespace {

Properties linked_broker_configs(int id) {
  return {{"broker.id", std::to_string(id)},
          {"zookeeper.connect", "zookeeper:2181"},
          {"zookeeper.session.timeout.ms", "6000"},
          {"log.dirs", "/data"},
          {"default.replication.factor", "3"},
          {"min.insync.replicas", "2"},
          {"auto.create.topics.enable", "false"},
          {"log.segment.bytes", "20000"},
          {"log.retention.ms", "-1"},
          {"log.cleaner.backoff.ms", "1000"},
          {"replica.lag.time.max.ms", "4000"},
          {"replica.socket.timeout.ms", "6000"},
          {"replica.high.watermark.checkpoint.interval.ms", "2000"},
          {"controller.socket.timeout.ms", "6000"},
          {"request.timeout.ms", "6000"},
          {"controlled.shutdown.retry.backoff.ms", "2000"},
          {"leader.imbalance.check.interval.seconds", "20"},
          {"quokka.log.dir.reserve.bytes", "40000"},
          {"transaction.state.log.num.partitions", "1"},
          {"offsets.topic.num.partitions", "1"}};
}

}  // namespace

LinkedCluster::LinkedCluster(Agenda& agenda, Network& network, int index, const Trace& trace)
    : index_(static_cast<size_t>(index)),
      zookeeper_machine_(agenda, "zookeeper", 2000),
      topics_{{{kBrokers, "events", 2, false, false, index * kBrokers},
               {kBrokers, "ledger", 2, false, false, index * kBrokers},
               {kBrokers, "table", 1, false, true, index * kBrokers}}} {
  for (const ClusterShape& topic : topics_)
    for (int partition = 0; partition < topic.partitions; ++partition)
      partitions_.push_back({topic.topic, PartitionIndex(partition)});
  const BrokerMachine::Surroundings around{agenda,
                                           network,
                                           zookeeper_,
                                           trace,
                                           [](int, bool) { return false; },
                                           [](int) {},
                                           [](const Call&, const Response&) {}};
  for (int id = 1; id <= kBrokers; ++id)
    brokers_.push_back(
        std::make_unique<BrokerMachine>(around, index * kBrokers + id, linked_broker_configs(id)));
}

std::string LinkedCluster::bootstrap_servers() const {
  std::string servers;
  for (const auto& broker : brokers_)
    servers +=
        fmt::format("{}{}:{}", servers.empty() ? "" : ",", broker->host(), BrokerServer::kPort);
  return servers;
}

BrokerMachine* LinkedCluster::controller() const {
  const ZnodeData json = zookeeper_.data(std::string(znodes::kController));
  const Result<znodes::Controller> parsed = znodes::parse_controller(json.value_or(""));
  return parsed ? brokers_.at(static_cast<size_t>(parsed->broker.value - 1)).get() : nullptr;
}

bool LinkedCluster::start_brokers() {
  bool are_up = true;
  for (const auto& broker : brokers_) {
    broker->start();
    are_up = are_up && broker->state() == BrokerMachine::State::up;
  }
  return are_up;
}

PartitionPtr replica_on(const BrokerMachine& broker, const TopicPartition& partition) {
  const Node* node = broker.node();
  if (node == nullptr || node->replicas() == nullptr) return nullptr;
  return node->replicas()->find(partition.topic, partition.partition);
}

std::vector<PartitionPtr> LinkedCluster::replicas(const TopicPartition& partition) const {
  std::vector<PartitionPtr> found;
  for (const auto& broker : brokers_)
    if (PartitionPtr replica = replica_on(*broker, partition)) found.push_back(std::move(replica));
  return found;
}

std::vector<uint8_t> LinkedCluster::stray_batches(const TopicPartition& partition) const {
  std::vector<uint8_t> batches;
  for (const auto& broker : brokers_) {
    Disk& disk = broker->disk();
    const auto directories = disk.list("/data");
    for (const DirectoryEntry& directory : *directories) {
      if (!directory.name.starts_with(partition.str() + ".") || !directory.name.ends_with("-stray"))
        continue;
      const std::string path = "/data/" + directory.name;
      const auto files = disk.list(path);
      for (const DirectoryEntry& file : *files) {
        if (!file.name.ends_with(".log")) continue;
        const std::string content = disk.read_file(path + "/" + file.name)->value_or("");
        batches.insert(batches.end(), content.begin(), content.end());
      }
    }
  }
  return batches;
}

}  // namespace quokka::simulation
