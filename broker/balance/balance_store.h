// Reads and writes the balancer's two znodes for one controller. Each write checks
// /controller_epoch and the versions of the znodes, so it overwrites neither a later controller's
// state nor an operator's edit. After a failed write, call load() again.
//
// BalancerShell owns it. It runs on the coordination loop, one operation at a time.
#pragma once

#include <cstdint>
#include <optional>

#include "coord/balance/stored_state.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/result.h"

namespace quokka {

class BalanceStore {
 public:
  // The session must outlive this object.
  explicit BalanceStore(ZookeeperSession& session) : session_(session) {}

  void load(Function<void(Status)> done);
  // Writes what differs from the stored state, in one transaction. If nothing does, `done` runs
  // before the call returns.
  void write(BalanceIntentions intentions, StoredMoves moves, int32_t controller_epoch_version,
             Function<void(Status)> done);

  const BalanceIntentions& intentions() const { return intentions_; }
  const StoredMoves& moves() const { return moves_; }

 private:
  using Version = std::optional<int32_t>;  // nullopt if the znode does not exist

  template <class State>
  void read(std::string_view path, Result<State> (*parse)(std::string_view), State& state,
            Version& version, Function<void(Status)> done);

  ZookeeperSession& session_;
  BalanceIntentions intentions_;
  StoredMoves moves_;
  Version intentions_version_, moves_version_;
};

}  // namespace quokka
