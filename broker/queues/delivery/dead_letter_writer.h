// The port through which given-up records reach a dead-letter topic (KIP-1191). PURE.
#pragma once

#include <string>
#include <vector>

#include "broker/queues/state/share_state.h"
#include "protocol/base/function.h"
#include "protocol/base/result.h"

namespace quokka {

struct DeadLetters {
  enum class Cause { rejected, delivery_limit, unknown };
  struct Range {
    Offset first, last;  // `last` is inclusive
    int16_t delivery_count = 0;
    Cause cause = Cause::unknown;  // the cause is not stored, so a new leader may not know it
  };
  SharePartitionKey source;
  std::string source_topic;
  std::string dead_letter_topic;
  bool copies_records = false;  // else a dead letter has only headers
  // Sorted. They can include offsets that hold no record, which get no dead letter.
  std::vector<Range> ranges;
};

// Any thread may call it. `done` is called once, on any thread, and never before the call returns.
class DeadLetterWriter {
 public:
  // Succeeds when all in-sync replicas have every dead letter. After an error, whose message tells
  // an operator what to do, the caller tries again later, so a dead letter can be written twice.
  virtual void write(DeadLetters letters, Function<void(Status)> done) = 0;

 protected:
  ~DeadLetterWriter() = default;
};

}  // namespace quokka
