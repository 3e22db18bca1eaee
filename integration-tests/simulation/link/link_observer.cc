#include "integration-tests/simulation/link/link_observer.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "coord/link/link_znode.h"
#include "protocol/base/crc32c.h"
#include "protocol/records/control_record.h"
#include "protocol/records/producer_era.h"

namespace quokka::simulation {
namespace {

using links::MirrorState;

constexpr size_t kLeaderEpochEnd = 16;

}  // namespace

void visit_batches(const Partition& replica, Offset from, Offset end,
                   const std::function<void(const BatchView&)>& visit) {
  const PartitionLog& shared = *replica.log();
  while (from < end) {
    const Result<ReadPlan> plan = [&] {
      const MutexLock lock(*shared.mutex);
      return shared.log->reader().plan_read(
          {.offset = from, .end = end, .bytes_max = 1 << 20, .min_one_message = true});
    }();
    const Result<LogRead> read = plan ? plan->run() : plan.error();
    if (!read || read->slice.length == 0) return;
    std::vector<uint8_t> bytes(static_cast<size_t>(read->slice.length));
    if (!read_slice(read->slice, bytes)) return;
    const Offset before = from;
    BatchCursor cursor(bytes);
    while (const std::optional<BatchView> batch = cursor.next()) {
      if (batch->next_offset() <= from || batch->next_offset() > end) continue;
      visit(*batch);
      from = batch->next_offset();
    }
    if (from == before) return;
  }
}

Status visit_committed(Partition& replica, const std::function<void(const RecordView&)>& visit) {
  const Partition::State state = replica.state();
  Partition::Read request;
  request.offset = state.log_start;
  request.bytes_max = 1 << 20;
  request.isolation = Isolation::read_committed;
  request.leader_only = false;
  DecompressionScratch scratch;
  while (request.offset < state.log_end) {
    const auto planned = replica.read(request);
    const auto read = planned ? planned->plan.run() : planned.error();
    if (!read) return read.error();
    if (read->slice.length == 0)
      return invalid_request(fmt::format("a consumer hangs at offset {}", request.offset.value));
    std::vector<uint8_t> bytes(static_cast<size_t>(read->slice.length));
    if (Status status = read_slice(read->slice, bytes); !status) return status;
    const auto next = visit_records(bytes, request.offset, true, read->aborted, true, scratch,
                                    [&](const FetchedRecord& each) {
                                      visit(each.record);
                                      return true;
                                    });
    if (!next) return next.error();
    request.offset = *next;
  }
  return {};
}

LinkObserver::Batch::Batch(const BatchView& view)
    : base(view.base_offset()),
      next(view.next_offset()),
      crc(crc32c(view.bytes().subspan(kLeaderEpochEnd))),
      producer(view.producer_id()),
      timestamp(view.max_timestamp_ms()),
      era(era_of(view.leader_epoch())),
      is_control(view.is_control()),
      is_reset(is_producer_reset(view)) {
  const auto marker = is_control ? read_end_transaction_marker(view) : std::nullopt;
  is_abort = marker && marker->type == ControlRecordType::ABORT;
  RecordCursor cursor(view, view.payload());
  for (RecordView record; cursor.next(record);) {
    const Bytes value = record.value.value_or(Bytes());
    records[record.offset] = crc32c(record.key.value_or(Bytes())) * 31 + crc32c(value);
    if (const auto id = decode_value(value); id && !is_control) ids[record.offset] = *id;
  }
}

bool LinkObserver::Batch::is_copy_of(const Batch& original, bool is_compacted) const {
  if (next != original.next || producer != original.producer) return false;
  // Both clusters may abort a transaction at the same offset.
  if (is_control && timestamp != original.timestamp) return false;
  return is_compacted ? std::ranges::includes(original.records, records) : crc == original.crc;
}

LinkObserver::LinkObserver(Agenda& agenda, std::array<LinkedCluster*, 2> clusters, History& history,
                           Trace trace)
    : agenda_(agenda),
      history_(history),
      trace_(std::move(trace)),
      sides_{Side{clusters[0]}, Side{clusters[1]}} {
  for (const TopicPartition& partition : clusters[0]->partitions()) {
    sides_[0].logs[partition].role = Role::writable;
    sides_[1].logs[partition].role = Role::mirror;
  }
}

LinkedCluster* LinkObserver::look() {
  const int touched = std::exchange(agenda_.touched, 0);
  LinkedCluster* changed = nullptr;
  for (Side& side : sides_)
    if (!side.cluster->zookeeper().writes().empty() && read_writes(side)) changed = side.cluster;
  if (touched < 1 || touched > 2 * LinkedCluster::kBrokers) return changed;
  const auto machine = static_cast<size_t>(touched - 1);
  Side& side = sides_[machine / LinkedCluster::kBrokers];
  BrokerMachine& broker = *side.cluster->brokers()[machine % LinkedCluster::kBrokers];
  for (const TopicPartition& partition : side.cluster->partitions())
    look_at_leader(side, broker, partition);
  broker.forget_operations();
  return changed;
}

bool LinkObserver::read_writes(Side& side) {
  bool is_stored = false;
  FakeZookeeper& zookeeper = side.cluster->zookeeper();
  for (const FakeZookeeper::Write& write : zookeeper.writes()) {
    if (!write.op.data) continue;
    if (write.op.path.ends_with("/state"))
      trace_(fmt::format("  {} {}: {}", side.cluster->name(), write.op.path, *write.op.data));
    if (write.op.path != links::link_path(kLinkName)) continue;
    trace_(fmt::format("  {} stores {}", side.cluster->name(), *write.op.data));
    const Result<links::Link> link = links::decode_link(kLinkName, *write.op.data);
    QUOKKA_CHECK(link.ok(), "a broker has stored a link that cannot be parsed");
    is_stored = true;
    std::set<MirrorState> states;
    for (const TopicPartition& partition : side.cluster->partitions()) {
      const auto mirror = link->mirrors.find(partition.topic);
      if (mirror == link->mirrors.end()) continue;
      states.insert(mirror->second.state);
      on_mirror_stored(side, partition, mirror->second);
    }
    if (states.size() == 1) side.znodes[*states.begin()] = *write.op.data;
  }
  zookeeper.forget_writes();
  return is_stored;
}

void LinkObserver::on_mirror_stored(Side& side, const TopicPartition& partition,
                                    const links::Mirror& mirror) {
  CommittedLog& log = side.logs.at(partition);
  if (mirror.state == MirrorState::mirroring && !mirror.stopped_partitions.empty())
    violated(side, partition, "FalseStop: " + mirror.stop_reason);
  if (mirror.state == MirrorState::promoted && log.role != Role::writable) {
    if (log.role == Role::mirror) log.fork = committed_end(*side.cluster, partition);
    log.role = Role::writable;
    log.client_era.reset();
  }
  const auto index = static_cast<size_t>(partition.partition.value);
  if (mirror.state == MirrorState::promoted && index < mirror.fork_offsets.size() &&
      mirror.fork_offsets[index] != log.fork.value)
    violated(side, partition,
             fmt::format("ReportedEnd: the mirrored records end at offset {}, and not at {}",
                         log.fork.value, mirror.fork_offsets[index]));
  const bool is_new = std::exchange(log.mirror, mirror.id) != mirror.id;
  log.stored = is_new ? mirror.state : std::max(log.stored, mirror.state);
  if (is_new && mirror.state == MirrorState::reversing) {
    log.role = Role::reversing;
    const Offset fork = other_log(side, partition).fork;
    for (auto at = log.batches.lower_bound(fork); at != log.batches.end();)
      log.set_aside.insert(log.batches.extract(at++));
  }
  if (log.role != Role::reversing || log.stored == MirrorState::reversing) return;
  log.role = Role::mirror;
  log.first_epoch = log.last_epoch;
}

void LinkObserver::look_at_leader(Side& side, const BrokerMachine& broker,
                                  const TopicPartition& partition) {
  const PartitionPtr replica = replica_on(broker, partition);
  if (!replica) return;
  const Partition::State state = replica->state();
  if (!state.is_leader) return;
  CommittedLog& log = side.logs.at(partition);
  if (state.leader_epoch < log.first_epoch) return;
  log.last_epoch = std::max(log.last_epoch, state.leader_epoch);
  Reading& reading = log.leaders[broker.id()];
  if (reading.epoch != state.leader_epoch) reading = {state.leader_epoch};
  if (reading.next >= state.high_watermark) return;
  visit_batches(*replica, reading.next, state.high_watermark, [&](const BatchView& batch) {
    const bool has_hole = batch.base_offset() != reading.next && !is_compacted(partition);
    const std::string wrong =
        has_hole ? "Committed: records are missing" : on_committed(side, partition, Batch(batch));
    if (!wrong.empty())
      violated(
          side, partition,
          fmt::format("{}, at offset {} on {}", wrong, batch.base_offset().value, broker.host()));
    reading.next = batch.next_offset();
  });
}

std::string LinkObserver::on_committed(Side& side, const TopicPartition& partition, Batch batch) {
  CommittedLog& log = side.logs.at(partition);
  if (has_original(log.batches, partition, batch)) return "";
  const bool is_copied = log.role != Role::writable && log.role != Role::sealing &&
                         has_original(other_log(side, partition).batches, partition, batch);
  // Clients can write until the leader has read the link.
  if (log.role == Role::reversing && !is_copied) {
    for (const auto& [offset, id] : batch.ids) log.appended.emplace(id, offset);
    log.set_aside.emplace(batch.base, batch);
    return "";
  }
  if (log.batches.contains(batch.base)) return "Committed: a committed batch has changed";
  if (is_copied) {
    ++mirrored_batches_;
  } else if (std::string wrong = on_own_batch(log, batch); !wrong.empty()) {
    return wrong;
  }
  log.batches.emplace(batch.base, batch);
  return "";
}

std::string LinkObserver::on_own_batch(CommittedLog& log, const Batch& batch) {
  if (batch.is_reset) return "NoReset: some consumers would deliver a producer reset";
  if (log.role != Role::writable) {
    if (log.stored < MirrorState::promoting || !batch.is_abort)
      return "SameBatches: the mirror has a batch that its source has not committed";
    if (log.role == Role::mirror) log.fork = batch.base;
    log.role = Role::sealing;
    ++forced_aborts_;
    return "";
  }
  if (batch.is_control) return "";
  if (std::exchange(log.client_era, batch.era).value_or(batch.era) != batch.era)
    return "OneEra: live producers are reset";
  for (const auto& [offset, id] : batch.ids) log.appended.emplace(id, offset);
  return "";
}

LinkObserver::CommittedLog& LinkObserver::other_log(const Side& side,
                                                    const TopicPartition& partition) {
  return sides_[1 - side.cluster->index()].logs.at(partition);
}

bool LinkObserver::has_original(const Batches& batches, const TopicPartition& partition,
                                const Batch& batch) const {
  const auto found = batches.find(batch.base);
  return found != batches.end() && batch.is_copy_of(found->second, is_compacted(partition));
}

bool LinkObserver::is_compacted(const TopicPartition& partition) const {
  return partition.topic == sides_[0].cluster->table().topic;
}

void LinkObserver::violated(const Side& side, const TopicPartition& partition,
                            const std::string& what) {
  history_.violated(fmt::format("{} in {}: {}", partition.str(), side.cluster->name(), what));
}

Offset LinkObserver::committed_end(const LinkedCluster& cluster,
                                   const TopicPartition& partition) const {
  const Batches& batches = sides_[cluster.index()].logs.at(partition).batches;
  return batches.empty() ? Offset(0) : batches.rbegin()->second.next;
}

void LinkObserver::on_acknowledged(const LinkedCluster& cluster, const TopicPartition& partition,
                                   RecordId id, Offset offset) {
  const Side& side = sides_[cluster.index()];
  if (side.logs.at(partition).appended.contains({id, offset})) return;
  violated(side, partition,
           fmt::format("Acknowledged: {} is not committed at offset {}", id.str(), offset.value));
}

const std::string& LinkObserver::znode_with(const LinkedCluster& cluster, MirrorState state) const {
  return sides_[cluster.index()].znodes.at(state);
}

void LinkObserver::check_nothing_is_missing(const LinkedCluster& promoted) {
  const Side& side = sides_[promoted.index()];
  for (const auto& [partition, log] : side.logs)
    for (const auto& [base, batch] : other_log(side, partition).batches)
      if (!batch.is_control && base >= log.fork)
        return violated(side, partition,
                        fmt::format("NothingMissing: the source has records at offset {}, and the "
                                    "mirror was promoted at {}",
                                    base.value, log.fork.value));
}

void LinkObserver::check_replicas(const LinkedCluster& cluster) {
  const Side& side = sides_[cluster.index()];
  for (const TopicPartition& partition : cluster.partitions()) {
    const Batches& committed = side.logs.at(partition).batches;
    const Offset end = committed_end(cluster, partition);
    for (const PartitionPtr& replica : cluster.replicas(partition)) {
      size_t count = 0;
      visit_batches(*replica, Offset(0), end, [&](const BatchView& batch) {
        ++count;
        if (!has_original(committed, partition, Batch(batch)))
          violated(side, partition,
                   fmt::format("Committed: a replica has another batch at offset {}",
                               batch.base_offset().value));
      });
      if (replica->state().log_end != end || (count < committed.size() && !is_compacted(partition)))
        violated(side, partition, "Committed: a replica lacks committed batches");
    }
  }
}

void LinkObserver::check_consumers_see_the_same() {
  for (const TopicPartition& partition : sides_[0].cluster->partitions()) {
    std::optional<std::map<std::string, Offset>> first;
    for (const Side& side : sides_) {
      for (const PartitionPtr& replica : side.cluster->replicas(partition)) {
        std::map<std::string, Offset> values;  // by key, or by offset if there are no keys
        const Status read = visit_committed(*replica, [&](const RecordView& record) {
          const std::string key = record.key ? std::string(quokka::text_of(*record.key))
                                             : std::to_string(record.offset.value);
          values[key] = record.offset;
          if (!record.value) values.erase(key);
        });
        if (!read) return violated(side, partition, "SameValues: " + read.error().message);
        if (!first) first = values;
        if (values != first) violated(side, partition, "SameValues: consumers get other records");
      }
    }
  }
}

uint64_t LinkObserver::check_strays(const LinkedCluster& reversed) {
  const Side& side = sides_[reversed.index()];
  uint64_t count = 0;
  for (const auto& [partition, log] : side.logs) {
    if (is_compacted(partition)) continue;
    std::set<std::pair<Offset, uint32_t>> kept;
    const std::vector<uint8_t> bytes = reversed.stray_batches(partition);
    BatchCursor cursor(bytes);
    while (const std::optional<BatchView> batch = cursor.next())
      kept.emplace(batch->base_offset(), Batch(*batch).crc);
    for (const auto& [base, batch] : log.set_aside) {
      if (batch.is_control) continue;
      ++count;
      if (!kept.contains({base, batch.crc}))
        violated(side, partition,
                 fmt::format("Strays: the former batch at offset {} is not kept", base.value));
    }
  }
  return count;
}

}  // namespace quokka::simulation
