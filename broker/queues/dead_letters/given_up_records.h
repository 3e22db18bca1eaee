// Reads the records that need a dead letter.
#pragma once

#include "broker/fetch/fetch_reader.h"
#include "broker/queues/delivery/dead_letter_writer.h"

namespace quokka {

struct GivenUpRecords {
  SourceRecords records;  // in memory; empty if the log no longer has the offset
  Offset next;            // if they are empty, the next offset that the log may have
};

// Reads about 1 MiB from `offset` on, and at least one batch, from this broker's replica. It must
// be called on `loop`, where `done` runs, possibly before this returns.
void read_given_up_records(FetchReader& reader, Loop& loop, const DeadLetters& letters,
                           Offset offset, Function<void(Result<GivenUpRecords>)> done);

}  // namespace quokka
