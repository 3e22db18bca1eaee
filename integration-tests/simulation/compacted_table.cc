#include "integration-tests/simulation/compacted_table.h"

#include <algorithm>

#include <fmt/core.h>

#include "broker/replica/replica_table.h"
#include "tools/client/fetched_records.h"

namespace quokka::simulation {

CompactedTable::CompactedTable(Agenda& agenda, Network& network, int brokers, History& history)
    : shape_{brokers, "table", 1, false, true},
      history_(history),
      topic_maker_(agenda, network, shape_, 200) {
  for (const int id : {201, 202})
    writers_.push_back(
        std::make_unique<TransactionWriter>(agenda, network, shape_, id, transactions_, history));
}

void CompactedTable::start() {
  topic_maker_.start({{"cleanup.policy", "compact"},
                      {"delete.retention.ms", "200"},
                      {"file.delete.delay.ms", "500"},
                      {"min.cleanable.dirty.ratio", "0.01"},
                      {"segment.ms", "500"}},
                     [this] {
                       for (const auto& writer : writers_) writer->start();
                     });
}

void CompactedTable::finish() {
  for (const auto& writer : writers_) writer->finish();
}

std::vector<PartitionPtr> CompactedTable::in_sync_replicas(const Brokers& brokers) const {
  std::map<BrokerId, PartitionPtr> replicas;
  PartitionPtr leader;
  for (const auto& broker : brokers) {
    if (broker->state() != BrokerMachine::State::up) continue;
    const PartitionPtr replica = broker->node()->replicas()->find(shape_.topic, PartitionIndex(0));
    if (!replica) continue;
    replicas[BrokerId(broker->id())] = replica;
    if (replica->state().is_leader) leader = replica;
  }
  if (!leader) return {};
  std::vector<PartitionPtr> found{leader};
  for (const auto& [id, replica] : replicas)
    if (replica != leader && leader->standing(id).is_in_sync) found.push_back(replica);
  return found;
}

bool CompactedTable::is_at_rest(const Brokers& brokers) const {
  if (!std::ranges::all_of(writers_, &TransactionWriter::is_done)) return false;
  const std::vector<PartitionPtr> replicas = in_sync_replicas(brokers);
  if (replicas.size() < 3) return false;
  const auto leader = replicas.front()->offsets(LeaderEpoch(), true);
  return leader && leader->last_stable_offset == leader->log_end &&
         std::ranges::all_of(replicas, [&](const PartitionPtr& each) {
           return each->state().high_watermark == leader->log_end;
         });
}

Result<CompactedTable::Values> CompactedTable::read_committed(Partition& replica) {
  const Partition::State state = replica.state();
  Partition::Read request;
  request.offset = state.log_start;
  request.bytes_max = 1 << 20;
  request.isolation = Isolation::read_committed;
  request.leader_only = false;
  Values values;
  const auto apply = [&](const FetchedRecord& each) {
    const std::string key(quokka::text_of(*each.record.key));
    values[key] = each.record.offset;
    if (!each.record.value) values.erase(key);
    return true;
  };
  DecompressionScratch scratch;
  while (request.offset < state.log_end) {
    const auto planned = replica.read(request);
    const auto read = planned ? planned->plan.run() : planned.error();
    if (!read) return read.error();
    if (read->slice.length == 0)
      return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                   fmt::format("a consumer hangs at offset {}", request.offset.value)};
    std::vector<uint8_t> bytes(static_cast<size_t>(read->slice.length));
    if (const Status status = read_slice(read->slice, bytes); !status) return status.error();
    const auto next =
        visit_records(bytes, request.offset, true, read->aborted, true, scratch, apply);
    if (!next) return next.error();
    request.offset = *next;
  }
  return values;
}

void CompactedTable::check(const Brokers& brokers) {
  std::optional<Values> of_leader;
  for (const PartitionPtr& replica : in_sync_replicas(brokers)) {
    const Result<Values> values = read_committed(*replica);
    if (!values) return history_.violated("SameValues: " + values.error().message);
    if (!of_leader) of_leader = *values;
    Values differing;
    std::ranges::set_symmetric_difference(*values, *of_leader,
                                          std::inserter(differing, differing.end()));
    if (differing.empty()) continue;
    history_.violated(
        fmt::format("SameValues: only some in-sync replicas serve offset {} for key {}",
                    differing.begin()->second.value, differing.begin()->first));
  }
}

}  // namespace quokka::simulation
