#include "integration-tests/simulation/link/site.h"

#include <fmt/core.h>

#include <algorithm>

#include "broker/group/group_records.h"
#include "broker/link/mirror_log.h"
#include "broker/replica/replica_table.h"
#include "coord/link/link_znode.h"
#include "coord/znodes/paths.h"
#include "integration-tests/simulation/link/link_observer.h"
#include "protocol/base/topic_name.h"

namespace quokka::simulation {
namespace {

Properties site_broker_configs(int id, int brokers) {
  return {{"broker.id", std::to_string(id)},
          {"zookeeper.connect", "zookeeper:2181"},
          {"zookeeper.session.timeout.ms", "2000"},
          {"log.dirs", "/data"},
          {"default.replication.factor", std::to_string(brokers)},
          {"offsets.topic.replication.factor", std::to_string(brokers)},
          {"offsets.topic.num.partitions", "1"},
          {"auto.create.topics.enable", "false"},
          {"log.retention.ms", "-1"},
          {"log.cleaner.backoff.ms", "1000"},
          {"replica.lag.time.max.ms", "3000"},
          {"quota.window.num", "2"},
          {"quokka.log.dir.reserve.bytes", "4000"},
          {"quokka.failover.silence.ms", "-1"}};
}

void read_tree(Disk& disk, const std::string& directory, std::map<std::string, std::string>& into) {
  const auto entries = disk.list(directory);
  for (const DirectoryEntry& entry : *entries) {
    const std::string path = directory + "/" + entry.name;
    if (entry.is_directory)
      read_tree(disk, path, into);
    else
      into[path] = disk.read_file(path)->value_or("");
  }
}

}  // namespace

bool SiteLog::supersedes(const std::string& key, Offset offset) const {
  return !key.empty() && std::any_of(records.upper_bound(offset), records.end(),
                                     [&](const auto& each) { return each.second.key == key; });
}

Site::Site(const SitePorts& ports, int index, int brokers)
    : ports_(ports),
      name_(1, static_cast<char>('A' + index)),
      shape_{.brokers = brokers, .host_offset = 10 * (index + 1)},
      zookeeper_machine_(ports.agenda, "zookeeper", 2000) {
  const auto on_response = [this](const Call& call, const Response&) {
    if (call.throttled() == Duration()) return;
    ++ports_.tally["throttled responses"];
    ports_.trace(fmt::format("  {} throttles {} for {} ms", name_, call.client_id(),
                             call.throttled().to_millis()));
  };
  const BrokerMachine::Surroundings around{
      ports.agenda, ports.network, zookeeper_, ports.trace, [](int, bool) { return false; },
      [](int) {},   on_response};
  for (int id = 1; id <= brokers; ++id)
    brokers_.emplace_back(around, shape_.host_offset + id, site_broker_configs(id, brokers));
}

Site::~Site() {
  for (BrokerMachine& broker : brokers_) broker.kill();
}

std::string Site::bootstrap_server() const {
  return fmt::format("{}:{}", brokers_.front().host(), BrokerServer::kPort);
}

std::vector<std::string> Site::topics() const {
  std::vector<std::string> all = zookeeper_.children("/brokers/topics");
  std::erase_if(all, [](const std::string& topic) { return is_internal_topic(topic); });
  return all;
}

bool Site::start_brokers() {
  for (BrokerMachine& broker : brokers_) broker.start();
  if (std::ranges::count(brokers_, BrokerMachine::State::up, &BrokerMachine::state) <
      shape_.brokers)
    return false;
  cluster_id_ = brokers_.front().node()->cluster_id();
  return true;
}

void Site::back_up() {
  look();
  backup_ = {zookeeper_.backup(), {}, promoted_, state_.purged};
  for (BrokerMachine& broker : brokers_)
    read_tree(broker.disk(), "/data", backup_.disks.emplace_back());
}

void Site::restore(bool has_zookeeper, bool has_disks) {
  look();
  for (BrokerMachine& broker : brokers_) broker.kill();
  for (auto& [partition, log] : state_.logs) log.epoch = LeaderEpoch();
  if (has_zookeeper) zookeeper_.restore(backup_.zookeeper, FakeZookeeper::Zxids::next_epoch);
  if (has_disks) {
    for (size_t index = 0; index < brokers_.size(); ++index) {
      Disk& disk = brokers_[index].disk();
      Status status = disk.remove_tree("/data");
      for (const auto& [path, content] : backup_.disks[index]) {
        if (status) status = disk.make_directories(path.substr(0, path.rfind('/')));
        if (status) status = disk.replace_file(path, bytes_of(content));
      }
      QUOKKA_CHECK(status.ok(), "a disk cannot be restored");
    }
    state_.logs.clear();
    state_.commits.clear();
    state_.purged = backup_.purged;
    promoted_ = backup_.promoted;
  }
  read_zookeeper();
}

void Site::look() {
  if (!zookeeper_.writes().empty()) read_zookeeper();
  for (BrokerMachine& broker : brokers_) {
    broker.forget_operations();
    if (broker.node() == nullptr || broker.node()->replicas() == nullptr) continue;
    for (const PartitionPtr& replica : broker.node()->replicas()->all()) read_log(broker, *replica);
  }
}

void Site::read_zookeeper() {
  zookeeper_.forget_writes();
  const size_t deleted = std::erase_if(state_.logs, [this](const auto& each) {
    return !zookeeper_.has(znodes::topic_path(each.first.topic));
  });
  if (deleted > 0) state_.deleted_at = ports_.agenda.now();
  std::erase_if(state_.links,
                [this](const auto& each) { return !zookeeper_.has(links::link_path(each.first)); });
  const std::string parent(links::kLinksPath);
  if (!zookeeper_.has(parent)) return read_feeds();
  for (const std::string& link : zookeeper_.children(parent)) {
    const std::string json = zookeeper_.data(links::link_path(link)).value_or("");
    if (std::exchange(link_znodes_[link], json) == json && state_.links.contains(link)) continue;
    ports_.trace(fmt::format("  {} stores link {}: {}", name_, link, json));
    links::Link stored = links::decode_link(link, json).value();
    if (stored.options != state_.links[link].options) state_.relinked_at = ports_.agenda.now();
    state_.links[link] = std::move(stored);
  }
  read_feeds();
}

void Site::read_feeds() {
  const MonoTime now = ports_.agenda.now();
  auto earlier = std::exchange(state_.feeds, {});
  for (const auto& [link_name, link] : state_.links) {
    for (const auto& [topic, mirror] : link.mirrors) {
      const bool is_new = mirrors_.insert(mirror.id).second;
      if (is_new && !mirror.is_adopted) handed_over_at_[topic] = now;
      // The brokers remember a promotion that a restored ZooKeeper lacks.
      if (mirror.state == links::MirrorState::promoted && promoted_.insert(mirror.id).second)
        state_.relinked_at = now;  // Only now can the topic get records of its own.
      if (mirror.state == links::MirrorState::promoting || promoted_.contains(mirror.id)) continue;
      const auto known = earlier.extract(topic);
      const MonoTime seen_at = known && !is_new ? known.mapped().seen_at : now;
      state_.feeds[topic] = {link.source_cluster_id, mirror.source_topic, seen_at};
      state_.relinked_at = std::max(state_.relinked_at, seen_at);
    }
  }
  if (!earlier.empty()) state_.relinked_at = now;
}

void Site::read_log(const BrokerMachine& broker, Partition& replica) {
  const Partition::State found = replica.state();
  if (!found.is_leader) return;
  const MonoTime now = ports_.agenda.now();
  SiteLog& log = state_.logs[replica.name()];
  const bool has_commits = replica.name().topic == kGroupMetadataTopic;
  if (log.topic_id != replica.topic_id()) {
    if (has_commits) state_.commits.clear();
    log = {};
    log.topic_id = replica.topic_id();
    log.rewritten_at = now;
  }
  if (found.leader_epoch < log.epoch) return;
  // The records are read again after compaction, because no mirror can compare a removed one.
  const Offset compacted_end = links::facts_of(replica).compacted_end;
  const bool is_new = found.leader_epoch != log.epoch || broker.life() != log.life ||
                      compacted_end != log.compacted_end;
  if (!is_new && found.high_watermark <= log.end && found.log_start == log.start) return;
  const Offset from = is_new && !has_commits ? found.log_start : std::max(log.end, found.log_start);
  if (found.log_end < log.end) log.rewritten_at = now;
  log.leader = broker.id() - shape_.host_offset;
  log.epoch = found.leader_epoch;
  log.life = broker.life();
  log.start = found.log_start;
  log.compacted_end = compacted_end;
  // The high watermark of a new leader may be behind the committed records.
  log.end = std::max(found.high_watermark, std::min(log.end, found.log_end));
  while (!log.records.empty() && log.records.begin()->first < log.start)
    state_.purged.insert(log.records.extract(log.records.begin()).mapped().id);
  std::map<Offset, SiteLog::Record> earlier;
  if (is_new) earlier.swap(log.records);
  visit_batches(replica, from, log.end, [&](const BatchView& batch) {
    RecordCursor cursor(batch, batch.payload());
    for (RecordView record; !batch.is_control() && cursor.next(record);) {
      if (has_commits)
        read_commit(record);
      else if (record.offset >= from)
        log.records[record.offset] = {
            record.timestamp_ms, std::string(quokka::text_of(record.key.value_or(Bytes()))), now};
    }
  });
  for (const auto& [offset, record] : earlier) {
    const auto kept = log.records.find(offset);
    if (kept != log.records.end() && kept->second.id == record.id)
      kept->second.seen_at = record.seen_at;
    else if (kept != log.records.end() || !log.supersedes(record.key, offset))
      log.rewritten_at = now;
    else
      log.compacted[offset] = record.seen_at;
  }
  if (log.rewritten_at == now) log.compacted.clear();
  log.compacted.erase(log.compacted.begin(), log.compacted.lower_bound(log.start));
  ports_.trace(fmt::format("  {} has {} from {} to {} in epoch {}", name_, replica.name().str(),
                           log.start.value, log.end.value, log.epoch.value));
}

void Site::read_commit(const RecordView& record) {
  const auto stored = decode_group_record(record.key.value_or(Bytes()), record.value).value();
  if (!stored || !stored->partition) return;
  const TopicPartition& partition = *stored->partition;
  if (!stored->offset) {
    state_.commits.erase({stored->group, partition});
    return;
  }
  const OffsetRecord& value = *stored->offset;
  const MonoTime at{(value.commit_timestamp_ms - kWallStartMs) * 1000};
  // A commit can return to its site as a copy.
  const bool is_own = value.metadata.starts_with(name_) &&
                      first_committed_at_.try_emplace(value.metadata, at).first->second == at;
  const SiteCommit before =
      std::exchange(state_.commits[{stored->group, partition}],
                    {value.offset, value.metadata, is_own, at, ports_.agenda.now()});
  ports_.trace(fmt::format("  {} has commit {} of {} on {}: {}", name_, value.metadata,
                           stored->group, partition.str(), value.offset));
  if (is_own && state_.feeds.contains(partition.topic)) ++ports_.tally["own commits on mirrors"];
  const bool is_rewritten = value.metadata == before.metadata;
  if (is_own && (!is_rewritten || (allows_rewinds_ && value.offset <= before.offset))) return;
  ++ports_.tally["checked: copied commits"];
  if (before.is_own && before.at > handed_over_at_[partition.topic])
    ports_.history.violated(fmt::format("OwnCommit: {} on {} in {} is overwritten with {}",
                                        before.metadata, partition.str(), name_, value.metadata));
}

}  // namespace quokka::simulation
