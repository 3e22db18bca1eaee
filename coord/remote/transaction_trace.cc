#include "coord/remote/transaction_trace.h"

#include "protocol/records/control_record.h"

namespace quokka {

void TransactionTrace::add(const BatchView& batch) {
  if (is_producer_reset(batch)) {
    open.clear();
    has_reset = true;
  }
  if (!batch.has_producer_id()) return;
  has_transactions |= batch.is_transactional();
  const ProducerId id = batch.producer_id();
  if (const std::optional<EndTransactionMarker> marker = read_end_transaction_marker(batch)) {
    const bool is_abort = marker->type == ControlRecordType::ABORT;
    if (!has_reset) first_markers.try_emplace(id, Marker{batch.base_offset(), is_abort});
    const auto ended = open.extract(id);
    if (ended && is_abort)
      aborted.push_back({id, ended.mapped().first_offset, batch.base_offset(), Offset(0)});
  } else if (batch.is_transactional() && !batch.is_control()) {
    const UnendedTransaction begun{id, batch.producer_epoch(), batch.base_offset(), false};
    open.try_emplace(id, begun).first->second.producer_epoch = batch.producer_epoch();
  }
}

}  // namespace quokka
