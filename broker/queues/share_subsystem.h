// The subsystem that delivers records to share groups.
#pragma once

#include "broker/queues/dead_letters/topic_dead_letter_writer.h"
#include "broker/queues/delivery/share_delivery.h"
#include "broker/queues/diagnosis/queue_inspector.h"
#include "broker/queues/diagnosis/share_monitor.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Owns the share sessions and share partitions of this broker, the writer of dead letters and the
// diagnosis of queues. The node owns it and calls it on the coordination loop.
class ShareSubsystem final : public Subsystem {
 public:
  // Needs the parts of ShareStateSubsystem and RequestSubsystem.
  ShareSubsystem(NodeContext& context, Insight& insight);

  void tick() override {
    delivery_.tick();
    monitor_.tick();
  }
  void find_problems(const Question& question, Function<void(Problems)> done) override {
    monitor_.explain(question, std::move(done));
  }
  void draw_conclusions(const Question& question, const Problems& found,
                        Function<void(Problems)> done) override {
    inspector_.explain(question, found, std::move(done));
  }

 private:
  TopicDeadLetterWriter dead_letters_;
  ShareDelivery delivery_;
  ShareMonitor monitor_;
  QueueInspector inspector_;
};

}  // namespace quokka
