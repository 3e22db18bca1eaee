#include "broker/peers/registration_reads.h"

#include <memory>
#include <utility>

#include "coord/znodes/paths.h"

namespace quokka {

void read_registrations(ZookeeperSession& session, const std::set<BrokerId>& brokers,
                        Function<void(const RegisteredEpochs&)> done) {
  struct Reads {
    size_t expected;
    Function<void(const RegisteredEpochs&)> done;
    RegisteredEpochs found{};
  };
  const auto reads = std::make_shared<Reads>(Reads{brokers.size(), std::move(done)});
  for (const BrokerId id : brokers) {
    session.exists(znodes::broker_path(id), Watch::no,
                   [reads, id](ZkOutcome outcome, const ZnodeStat& stat) {
                     std::optional<BrokerEpoch>& epoch = reads->found[id];
                     if (outcome == ZkOutcome::ok) epoch = BrokerEpoch(stat.czxid);
                     if (outcome == ZkOutcome::no_node) epoch = BrokerEpoch();
                     if (reads->found.size() == reads->expected) reads->done(reads->found);
                   });
  }
}

}  // namespace quokka
