// What the controller's tasks and commands share for one link.
#pragma once

#include <string>
#include <vector>

#include "broker/link/link_store.h"
#include "broker/link/source_client.h"
#include "coord/link/link_progress.h"

namespace quokka::links {

// It has the client for the source, polls this cluster's brokers, and stores what follows from
// their reports. LinkSupervisor owns it, and it runs on the coordination loop. No callback runs
// after it is destroyed, which happens when the link is removed or its source's address changes.
class LinkControl {
 public:
  // The references must outlive this object.
  LinkControl(NodeContext& context, LinkStore& store, LinkPtr link);

  NodeContext& context() const { return context_; }
  const Scope& scope() const { return scope_; }
  Scope& scope() { return scope_; }
  SourceClient& source() { return source_; }
  const LinkTable& all_links() const { return store_.links(); }
  // The latest state, or the last one if the link has just been removed.
  LinkPtr link() const;
  // The result of the latest poll.
  const LinkProgress& progress() const { return progress_; }
  MonoTime polled_at() const { return polled_at_; }

  // Asks all brokers for their progress, and orders the seals of promoting mirrors. The mirrors in
  // `realigned` may set records aside. `done` runs after the resulting changes are stored.
  void poll(std::vector<Uuid> realigned, Task done);
  void change(Function<Status(Link&)> change, Function<void(Status)> done);
  void remove(Function<void(Status)> done);

 private:
  std::vector<SealOrder> seal_orders(const Link& link) const;
  void on_polled(LinkProgress progress, Task done);

  NodeContext& context_;
  LinkStore& store_;
  mutable LinkPtr link_;
  SourceClient source_;
  BrokerClient brokers_;
  LinkProgress progress_;
  MonoTime polled_at_;
  Scope scope_;
};

// Returns an id that Kafka would accept for a topic.
Uuid draw_id(Random& random);

}  // namespace quokka::links
