// Reads and writes the znodes below /cluster/quokka_removed_replicas. They need neither watches nor
// version checks: the only other writer is MetadataRecovery, which ends the controller's term.
#include "coord/controller/runner/cluster_reader.h"
#include "coord/controller/runner/fenced_writes.h"
#include "coord/znodes/removed_replica.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {

void ClusterReader::removal_records(Function<void(RecordedRemovals)> done) {
  const std::string path(znodes::kRemovedReplicas);
  auto on_listed = [self = shared_from_this(), path, done = std::move(done)](
                       ZkOutcome outcome, const std::vector<std::string>& names,
                       const ZnodeStat&) mutable {
    if (!self->check(outcome, path)) return;
    std::vector<BrokerId> brokers;
    for (const std::string& name : names)
      if (const std::optional<int32_t> id = number_in<int32_t>(name)) brokers.emplace_back(*id);
    self->add_removal_records(std::move(brokers), std::make_shared<RecordedRemovals>(),
                              std::move(done));
  };
  session_.get_children(path, Watch::no, std::move(on_listed));
}

void ClusterReader::add_removal_records(std::vector<BrokerId> brokers,
                                        const std::shared_ptr<RecordedRemovals>& found,
                                        Function<void(RecordedRemovals)> done) {
  if (brokers.empty()) return done(std::move(*found));
  const BrokerId broker = brokers.back();
  brokers.pop_back();
  Task next = [this, brokers = std::move(brokers), found, done = std::move(done)]() mutable {
    add_removal_records(std::move(brokers), found, std::move(done));
  };
  auto on_listed = [self = shared_from_this(), broker, found, next = std::move(next)](
                       ZkOutcome listed, std::vector<std::string> topics,
                       const ZnodeStat&) mutable {
    if (!self->check(listed, znodes::removal_records_path(broker))) return;
    std::vector<std::string> paths;
    paths.reserve(topics.size());
    for (const std::string& topic : topics)
      paths.push_back(znodes::removal_record_path(broker, topic));
    auto on_read = [broker, found, topics = std::move(topics)](
                       size_t at, ZkOutcome read, const ZnodeData& data, const ZnodeStat&) {
      if (read != ZkOutcome::ok) return;
      const Result<znodes::RemovalRecord> record = znodes::parse_removal_record(
          znodes::removal_record_path(broker, topics[at]), data.value_or(""));
      if (!record)
        return log_error(
            "Ignoring the record of removed replicas of topic {} on broker {}, because it cannot "
            "be parsed. Their logs stay on disk: {}",
            topics[at], broker, record.error().message);
      for (const auto& [index, replica] : *record) (*found)[broker][{topics[at], index}] = replica;
    };
    self->get_all(std::move(paths), Watch::no, std::move(on_read), std::move(next));
  };
  session_.get_children(znodes::removal_records_path(broker), Watch::no, std::move(on_listed));
}

void FencedWrites::write_removal_record(const RemovalRecordWrite& write) {
  ++under_way_;
  auto paths = std::make_shared<std::vector<std::string>>(
      std::vector{znodes::removal_record_path(write.broker, write.topic),
                  znodes::removal_records_path(write.broker)});
  // The broker's znode stays if it has other children.
  if (write.record.empty()) return remove_in_order(std::move(paths), 0);
  set_or_create(paths->front(), znodes::encode_removal_record(write.record));
}

// Every step can be repeated, so a lost response needs no special handling.
void FencedWrites::set_or_create(const std::string& path, const std::string& data) {
  fenced({ZkOp::set(path, data, kAnyVersion)}, [this, path, data](ZkOutcome set) {
    if (set == ZkOutcome::ok) return finish_one();
    fenced({ZkOp::create(path, data)}, [this, path, data](ZkOutcome created) {
      if (created == ZkOutcome::ok) return finish_one();
      // ZooKeeper performs the requests of a session in order.
      for (size_t end = path.find('/', 1); end != std::string::npos; end = path.find('/', end + 1))
        fenced({ZkOp::create(path.substr(0, end), std::nullopt)}, [](ZkOutcome) {});
      set_or_create(path, data);
    });
  });
}

}  // namespace quokka
