// The subsystem that delivers records to share groups.
#pragma once

#include "broker/queues/dead_letters/topic_dead_letter_writer.h"
#include "broker/queues/delivery/share_delivery.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Owns the share sessions and share partitions of this broker, and the writer of dead letters. The
// node owns it and calls it on the coordination loop.
class ShareSubsystem final : public Subsystem {
 public:
  // Needs the parts of ShareStateSubsystem and RequestSubsystem.
  explicit ShareSubsystem(NodeContext& context);

  void tick() override { delivery_.tick(); }

 private:
  TopicDeadLetterWriter dead_letters_;
  ShareDelivery delivery_;
};

}  // namespace quokka
