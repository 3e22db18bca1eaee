#include "integration-tests/simulation/restore/restored_cluster.h"

#include <fmt/core.h>

#include <cstdio>

#include "broker/log/checkpoints.h"
#include "broker/log/log_names.h"
#include "coord/znodes/paths.h"
#include "protocol/records/record_batch.h"

namespace quokka::simulation {
namespace {

Properties restored_broker_configs(int id, bool has_heartbeats, bool syncs_rarely) {
  return {{"broker.id", std::to_string(id)},
          {"zookeeper.connect", "zookeeper:2181"},
          {"zookeeper.session.timeout.ms", "2000"},
          {"log.dirs", kRestoredLogDir},
          {"auto.create.topics.enable", "false"},
          {"log.segment.bytes", "1024"},
          {"log.retention.ms", "3600000"},
          {"log.initial.task.delay.ms", "300"},
          {"log.retention.check.interval.ms", "1000"},
          {"log.cleaner.enable", "false"},
          {"replica.lag.time.max.ms", "3000"},
          {"replica.fetch.wait.max.ms", "1000"},
          {"replica.socket.timeout.ms", "3000"},
          {"controller.socket.timeout.ms", "3000"},
          {"request.timeout.ms", "3000"},
          {"controlled.shutdown.retry.backoff.ms", "300"},
          {"quokka.log.sync.interval.ms", syncs_rarely ? "300000" : "1000"},
          {"quokka.log.dir.reserve.bytes", "4000"},
          {"quokka.failover.silence.ms", has_heartbeats ? "1500" : "-1"}};
}

std::string file_on(BrokerMachine& broker, const std::string& log, const std::string& file) {
  const auto content = broker.disk().read_file(kRestoredLogDir + "/" + log + "/" + file);
  return content ? content->value_or("") : "";
}

std::string describe_logs_on(BrokerMachine& broker) {
  std::string text;
  for (const std::string& log : log_names_on(broker)) {
    text += fmt::format("\n  {} {} id {}, offset#record:", broker.host(), log,
                        topic_id_on(broker, log).str());
    LeaderEpoch epoch{-1};
    for (const auto& [offset, record] : records_on(broker, log)) {
      if (std::exchange(epoch, record.epoch) != record.epoch)
        text += fmt::format(" (epoch {})", epoch.value);
      text += fmt::format(" {}#{}", offset.value, record.number);
    }
    std::string epochs = file_on(broker, log, "leader-epoch-checkpoint");
    std::ranges::replace(epochs, '\n', '|');
    text += "; epoch checkpoint " + epochs;
  }
  return text;
}

}  // namespace

std::vector<std::string> log_names_on(BrokerMachine& broker) {
  std::vector<std::string> names;
  if (const auto entries = broker.disk().list(kRestoredLogDir))
    for (const DirectoryEntry& entry : *entries)
      if (entry.is_directory && parse_directory_name(entry.name)) names.push_back(entry.name);
  return names;
}

RecordsOnDisk records_on(BrokerMachine& broker, const std::string& log) {
  RecordsOnDisk found;
  const auto files = broker.disk().list(kRestoredLogDir + "/" + log);
  if (!files) return found;
  for (const DirectoryEntry& file : *files) {
    if (!file.name.ends_with(".log")) continue;
    const std::string content = file_on(broker, log, file.name);
    BatchCursor batches(bytes_of(content));
    while (const auto batch = batches.next()) {
      RecordView record;  // Each batch has one.
      if (!batch->crc_is_valid() || !RecordCursor(*batch, batch->payload()).next(record)) break;
      if (const auto id = decode_value(record.value.value_or(Bytes())))
        found[batch->base_offset()] = {id->number, batch->leader_epoch()};
    }
  }
  return found;
}

TopicId topic_id_on(BrokerMachine& broker, const std::string& log) {
  const auto stored = decode_partition_metadata(file_on(broker, log, "partition.metadata"));
  return stored ? stored->topic_id : TopicId();
}

RestoredCluster::RestoredCluster(uint64_t seed, bool traces) : agenda(seed) {
  if (traces) log_ = std::make_unique<LogCapture>(LogLevel::info);
  agenda.has_long_delays = false;
  shape.brokers = agenda.draw.one_in(3) ? 4 : 3;
  const bool has_heartbeats = agenda.draw.one_in(8);  // They are expensive.
  for (int id = 1; id <= shape.brokers; ++id) {
    const auto on_event = [this, id](const std::string& event) {
      if (event.contains("different topic ids")) conflicts_.emplace(id);
      note(event);
    };
    BrokerMachine::Surroundings around{agenda,
                                       network,
                                       zookeeper,
                                       on_event,
                                       [](int, bool) { return false; },
                                       [](int) {},
                                       [](const Call&, const Response&) {}};
    brokers.push_back(std::make_unique<BrokerMachine>(
        std::move(around), id, restored_broker_configs(id, has_heartbeats, seed % 3 == 1)));
  }
}

RestoredCluster::~RestoredCluster() {
  for (const auto& each : brokers) each->kill();
}

bool RestoredCluster::run_until(Duration limit, const std::function<bool()>& condition,
                                Duration interval) {
  for (const MonoTime end = agenda.now() + limit; !violation_; run_for(interval)) {
    if (condition()) return true;
    if (agenda.now() >= end) break;
  }
  return false;
}

void RestoredCluster::run_for(Duration span) {
  const MonoTime end = agenda.now() + span;
  agenda.at(end, [] {});
  while (!violation_ && agenda.now() < end && agenda.run_next()) {
    if (!log_) continue;
    for (const FakeZookeeper::Write& write : zookeeper.writes())
      if (write.op.kind != ZkOp::Kind::check)
        std::puts(with_time(fmt::format("    b{} {} {} {}", agenda.touched,
                                        write.op.kind == ZkOp::Kind::remove ? "removes" : "writes",
                                        write.op.path, write.op.data.value_or("")))
                      .c_str());
    zookeeper.forget_writes();
    for (const std::string& line : log_->drain())
      std::puts(with_time(fmt::format("    b{} {}", agenda.touched, line)).c_str());
  }
  zookeeper.forget_writes();
  for (const auto& each : brokers) each->forget_operations();
}

std::string RestoredCluster::with_time(const std::string& event) const {
  return fmt::format("{:9.3f}  {}", static_cast<double>(agenda.now().us) / 1e6, event);
}

void RestoredCluster::note(const std::string& event) {
  story_ += "\n" + with_time(event);
  if (log_) std::puts(with_time(event).c_str());
}

void RestoredCluster::violated(const std::string& what) {
  if (violation_) return;
  violation_ = what + story_;
  for (const std::string& path : zookeeper.paths())
    for (const char* prefix :
         {"/admin/", "/brokers/topics/", "/cluster/quokka", "/config/topics/", "/controller"})
      if (path.starts_with(prefix) &&
          (!znode(path).empty() || path.starts_with("/admin/delete_topics/")))
        *violation_ += "\n  " + path + " " + znode(path);
  for (const auto& each : brokers) *violation_ += describe_logs_on(*each);
}

std::vector<BrokerId> RestoredCluster::shuffled_brokers() {
  std::vector<BrokerId> ids;
  for (int id = 1; id <= shape.brokers; ++id)
    ids.insert(ids.begin() + agenda.draw.between(0, id - 1), BrokerId(id));
  return ids;
}

BrokerId RestoredCluster::any_broker() {
  for (const BrokerId id : shuffled_brokers())
    if (broker(id).state() == BrokerMachine::State::up) return id;
  return BrokerId(1);
}

std::string RestoredCluster::znode(std::string_view path) const {
  return zookeeper.data(std::string(path)).value_or("");
}

znodes::Generation RestoredCluster::generation() const {
  return *znodes::parse_generation(znode(znodes::kGeneration));
}

znodes::Topic RestoredCluster::topic(const std::string& name) const {
  const auto stored = znodes::parse_topic(name, znode(znodes::topic_path(name)));
  return stored ? *stored : znodes::Topic();
}

znodes::PartitionState RestoredCluster::state(const TopicPartition& tp) const {
  const auto stored = znodes::parse_partition_state(
      tp, znode(znodes::partition_state_path(tp.topic, tp.partition)));
  return stored ? *stored : znodes::PartitionState();
}

std::vector<TopicPartition> RestoredCluster::partitions() const {
  std::vector<TopicPartition> all;
  for (const std::string& name : zookeeper.children("/brokers/topics")) {
    if (zookeeper.has(znodes::delete_topic_path(name))) continue;
    const znodes::Topic stored = topic(name);
    for (const auto& [index, replicas] : stored.partitions) all.push_back({name, index});
  }
  return all;
}

}  // namespace quokka::simulation
