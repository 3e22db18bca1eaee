// What the controller's tasks and commands share for one link.
#pragma once

#include <functional>
#include <vector>
#include "broker/link/link_store.h"
#include "broker/link/source_client.h"
#include "coord/audit/change_audit.h"
#include "coord/link/protection.h"

namespace quokka::links {

// It has the client for the source, polls this cluster's brokers, and stores what follows from
// their reports. LinkSupervisor owns it, and it runs on the coordination loop. It is destroyed when
// the link is removed or its source's address changes, after all coroutines that use it.
class LinkControl {
 public:
  using Change = std::function<Status(Link&)>;
  using Update = std::function<void(Link&)>;

  // The references must outlive this object.
  LinkControl(NodeContext& context, LinkStore& store, LinkPtr link);

  NodeContext& context() const { return context_; }
  Loop& loop() const { return context_.loop(); }
  ClusterViewPtr view() const { return context_.view().get(); }
  const std::string& cluster_id() const;
  Requester requester() const { return {"link " + link_->name, "", "quokka-link"}; }
  SourceClient& source() { return source_; }
  const LinkTable& all_links() const { return store_.links(); }
  // The latest state, or the last one if the link has just been removed.
  LinkPtr link() const;
  LinkFacts& facts() { return facts_; }
  const LinkFacts& facts() const { return facts_; }

  // Asks all brokers for their progress, orders the seals of promoting mirrors, and stores the
  // changes that follow. The mirrors in `realigned` may set records aside.
  Async<NoResult> poll(std::vector<Uuid> realigned,
                       Realignment realignment = Realignment::reversal);
  Async<NoResult> poll() { return poll({}); }
  Async<Status> change(const Change& change);
  // The same for periodic work. It leaves ZooKeeper alone if link() would not change.
  Async<Status> update(const Update& update);
  // Creates the internal topics that the applications will need, because that is impossible with a
  // broker down, and notes which of them do not work.
  void prepare_coordinators();

 private:
  std::vector<SealOrder> seal_orders(const Link& link) const;

  NodeContext& context_;
  LinkStore& store_;
  mutable LinkPtr link_;
  SourceClient source_;
  BrokerClient brokers_;
  LinkFacts facts_;
  MonoTime next_creation_;
};

inline auto random_of(NodeContext& context) {
  return [&random = context.ports().random] { return random.next(); };
}

}  // namespace quokka::links
