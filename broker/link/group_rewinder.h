// Rewinds the consumer groups of the whole cluster to the cuts of mirrors.
#pragma once

#include <map>
#include <vector>

#include "broker/subsystem/node_context.h"
#include "coord/link/orders.h"
#include "protocol/base/async.h"

namespace quokka::links {

// A leader orders the rewind from all brokers before it truncates, so no crash can leave a group
// beyond the cut. LocalMirrors owns it, and it runs on the coordination loop.
//
// Release 0.4.0 instead reports its cuts afterwards, and the controller relays them to the
// coordinators. This class takes part in that too, for rolling upgrades.
class GroupRewinder {
 public:
  explicit GroupRewinder(NodeContext& context) : context_(context), scope_(context.loop()) {}

  // `done` gets a success once no committed offset of the partition is above the cut. While a
  // broker runs release 0.4.0, a success only means that no broker has reported a failure. Any
  // thread may call it.
  void rewind(MirrorCut cut, Function<void(Status)> done);
  // Applies the cuts that the controller has relayed, in the background.
  void on_relayed(std::vector<MirrorCut> cuts);
  // The recent cuts that a broker of release 0.4.0 has not confirmed. The controller relays them.
  std::vector<MirrorCut> unconfirmed_cuts(const Link& link) const;
  void stop() { scope_.close(); }

 private:
  struct Batch {
    std::vector<MirrorCut> cuts;
    std::vector<Function<void(Status)>> waiting;
  };

  Async<NoResult> send_batches();
  Async<std::vector<Status>> order_rewinds(std::vector<MirrorCut> cuts);

  NodeContext& context_;
  Batch next_;
  bool is_sending_ = false;
  std::map<MirrorCut, MonoTime> unconfirmed_, applied_;
  Scope scope_;
};

}  // namespace quokka::links
