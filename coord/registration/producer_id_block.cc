#include "coord/registration/producer_id_block.h"

#include <memory>
#include <utility>

#include "coord/session/compare_and_set.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/paths.h"

namespace quokka {
namespace {

Result<znodes::ProducerIdBlock> block_after(const StoredZnode& now, BrokerId owner) {
  if (!now.exists) return zookeeper_error("read", now.path, ZkOutcome::no_node);
  return znodes::next_producer_id_block(now.data.value_or(""), owner);
}

}  // namespace

void claim_producer_id_block(ZookeeperSession& session, BrokerId self,
                             Function<void(Result<znodes::ProducerIdBlock>)> done) {
  const auto claimed = std::make_shared<znodes::ProducerIdBlock>();
  const auto claim = [self, claimed](const StoredZnode& now) -> Result<ZnodeWrite> {
    const Result<znodes::ProducerIdBlock> next = block_after(now, self);
    if (!next) return next.error();
    *claimed = *next;
    // A write with an unknown outcome never counts as performed. That may waste a block, but never
    // hands one out twice.
    return ZnodeWrite{.ops = {now.put(znodes::encode(*next))}};
  };
  compare_and_set(session, std::string(znodes::kProducerIdBlock), claim,
                  [claimed, done = std::move(done)](const Status& status) mutable {
                    status ? done(*claimed) : done(status.error());
                  });
}

void skip_producer_ids(ZookeeperSession& session, int64_t last, Function<void(Status)> done) {
  const auto skip = [last](const StoredZnode& now) -> Result<ZnodeWrite> {
    const Result<znodes::ProducerIdBlock> next = block_after(now, BrokerId(0));
    if (!next) return next.error();
    if (next->first > last) return ZnodeWrite();
    // Kafka rejects a block with a negative broker id, or with more ids than an int can count.
    const znodes::ProducerIdBlock unused{BrokerId(0), last, last};
    return ZnodeWrite{.ops = {now.put(znodes::encode(unused))}};
  };
  compare_and_set(session, std::string(znodes::kProducerIdBlock), skip, std::move(done));
}

}  // namespace quokka
