// Copies the offsets of the source's consumer groups and share groups.
#pragma once

#include <set>
#include <string>
#include <vector>
#include "broker/link/link_control.h"
#include "coord/link/offset_ledger.h"

namespace quokka::links {

// It performs the rounds of OffsetLedger. LinkSupervisor owns it, and it runs on the coordination
// loop, one run at a time.
class OffsetSync {
 public:
  explicit OffsetSync(LinkControl& control);

  Async<Status> run();
  // The next run is the last before the promotion of these mirrors. It copies all their offsets
  // again, and fails if one is in an open transaction or cannot be copied exactly. The run in
  // progress stops waiting.
  void make_next_run_final(const std::vector<std::string>& topics) {
    next_final_.insert(topics.begin(), topics.end());
  }
  const OffsetLedger& ledger() const { return ledger_; }

 private:
  // No broker lists a group whose coordinator is offline.
  Async<Status> check_unlisted_groups(const GroupsById& listed);
  // Returns the ends of the source's partitions, once the mirrors have them or lag too much.
  Async<SourceOffsets> await_ends(const SourceCluster& source);
  Async<Status> write(const Link& link, std::vector<CopiedGroup> groups);
  Async<Status> write_to(BrokerId coordinator, LinkOrders orders);

  LinkControl& control_;
  BrokerClient coordinators_;
  OffsetLedger ledger_;
  MonoTime next_resend_;
  std::set<std::string> next_final_, known_groups_;
};

}  // namespace quokka::links
