#include "coord/failover/depose_controller.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "protocol/base/guard.h"

namespace quokka {

// The three reads are performed in order. An election after the first one changes the version of
// /controller_epoch, and so fails the transaction.
void depose_controller(ZookeeperSession& session, Incarnation suspect,
                       Function<void(ControllerEpoch)> done) {
  struct Found {
    ControllerEpoch epoch;
    int32_t epoch_version = kAnyVersion;
    int64_t owner = 0;  // the session that has /controller
  };
  const auto found = std::make_shared<Found>();
  session.get(std::string(znodes::kControllerEpoch), Watch::no,
              [found](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) {
                const auto epoch = znodes::parse_controller_epoch(data.value_or(""));
                if (outcome == ZkOutcome::ok && epoch) *found = {*epoch, stat.version};
              });
  session.exists(std::string(znodes::kController), Watch::no,
                 [found](ZkOutcome outcome, const ZnodeStat& stat) {
                   if (outcome == ZkOutcome::ok) found->owner = stat.ephemeral_owner;
                 });
  auto on_registration = [&session, suspect, found, done = std::move(done)](
                             ZkOutcome outcome, const ZnodeStat& stat) mutable {
    if (outcome != ZkOutcome::ok || found->epoch_version == kAnyVersion || found->owner == 0 ||
        stat.czxid != suspect.epoch.value || stat.ephemeral_owner != found->owner)
      return done(ControllerEpoch(-1));
    std::vector<ZkOp> ops;
    if (guard_on("W2"))
      ops.push_back(ZkOp::check(std::string(znodes::kControllerEpoch), found->epoch_version));
    ops.push_back(ZkOp::remove(std::string(znodes::kController), kAnyVersion));
    session.multi(std::move(ops),
                  [found, done = std::move(done)](const MultiResult& result) mutable {
                    done(result.outcome == ZkOutcome::ok ? found->epoch : ControllerEpoch(-1));
                  });
  };
  session.exists(znodes::broker_path(suspect.id), Watch::no, std::move(on_registration));
}

}  // namespace quokka
