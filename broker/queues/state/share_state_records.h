// Converts the records of __share_group_state to and from Kafka's bytes.
#pragma once

#include "broker/journal/journal.h"
#include "broker/queues/state/share_state_core.h"

namespace quokka {

JournalEntry encode_share_state_record(const ShareStateRecord& record);
// Accepts any bytes. Fails for an unknown type and for an invalid state.
Result<ShareStateRecord> decode_share_state_record(Bytes key, std::optional<Bytes> value);

}  // namespace quokka
