// Takes the controller role from Kafka or an earlier release after a restore of ZooKeeper. Those
// controllers would act on the backup, and cannot elect a leader for a restored state.
#include "coord/controller/runner/shell.h"
#include "coord/recovery/znode_transaction.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/recovery.h"
#include "coord/znodes/removed_replica.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

bool may_have_restore_mark(const ClusterView& view, const znodes::Generation& generation) {
  // Release 0.4.0 omits marked partitions from the metadata. Only Quokka sends registrations.
  const BrokerView* controller = view.broker(view.controller());
  if (generation.number > 0 && controller != nullptr && controller->registration.value >= 0)
    return true;
  bool is_found = false;
  view.for_each_topic([&](const TopicView& topic) {
    for (const PartitionView& each : topic.partitions)
      is_found = is_found || (each.leader == kNoLeader && each.isr.empty());
  });
  return is_found;
}

}  // namespace

// /controller_epoch is read before /controller, and the election checks its version. A controller
// that wins after these reads is therefore not removed.
void ControllerRunner::Shell::replace_if_foreign(const ZnodeStat& controller) {
  if (controller.czxid == own_election_zxid_ || ports_.loop.now() < next_replacement_at_) return;
  const auto decide = [](Shell& self, const Result<StoredZnodes>& now) {
    if (!now || !self.registered_ || self.electing_ || self.is_unreachable()) return;
    const StoredZnode &epoch = (*now)[0], &holder = (*now)[1], &run = (*now)[2];
    if (!holder.exists) return;
    // Only this release and later ones write the run in the transaction of their election.
    if (run.exists && run.stat.mzxid >= holder.stat.czxid) {
      self.own_election_zxid_ = holder.stat.czxid;
      return;
    }
    const auto generation = znodes::parse_generation((*now)[3].data.value_or(""));
    if (!generation) return;
    const ClusterViewPtr view = self.ports_.view.get();
    const auto number = znodes::parse_controller_epoch(epoch.data.value_or(""));
    const bool is_view_current = number && *number == view->controller_epoch();
    const bool may_have_distrusted = generation->number > 0 && (*now)[4].stat.children > 0;
    if (generation->is_confirmed && !may_have_distrusted &&
        !(is_view_current && may_have_restore_mark(*view, *generation)))
      return;
    log_warn(
        "Replacing the controller, because ZooKeeper was restored. Kafka and releases up to 0.4.0 "
        "can neither compare the logs of the replicas nor replace those that differ");
    self.foreign_epoch_version_ = epoch.stat.version;
    self.begin_election();
  };
  read_znodes(ports_.session,
              {std::string(znodes::kControllerEpoch), std::string(znodes::kController),
               std::string(znodes::kControllerRun), std::string(znodes::kGeneration),
               std::string(znodes::kRemovedReplicas)},
              in_term(decide));
}

}  // namespace quokka
