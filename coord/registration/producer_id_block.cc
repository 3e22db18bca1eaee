#include "coord/registration/producer_id_block.h"

#include <utility>

#include "coord/session/ensure_path.h"
#include "coord/znodes/paths.h"

namespace quokka {

void claim_producer_id_block(ZookeeperSession& session, BrokerId self,
                             Function<void(Result<znodes::ProducerIdBlock>)> done) {
  const std::string path(znodes::kProducerIdBlock);
  auto on_read = [&session, self, path, done = std::move(done)](
                     ZkOutcome read, const ZnodeData& data, const ZnodeStat& stat) mutable {
    if (read != ZkOutcome::ok) return done(zookeeper_error("read", path, read));
    const Result<znodes::ProducerIdBlock> next =
        znodes::next_producer_id_block(data.value_or(""), self);
    if (!next) return done(next.error());
    auto on_written = [&session, self, path, next, done = std::move(done)](
                          ZkOutcome written, const ZnodeStat&) mutable {
      // A write with an unknown outcome may waste a block, but never hands one out twice.
      if (written == ZkOutcome::bad_version || written == ZkOutcome::connection_loss)
        return claim_producer_id_block(session, self, std::move(done));
      if (written != ZkOutcome::ok) return done(zookeeper_error("write", path, written));
      done(next);
    };
    session.set(path, znodes::encode(*next), stat.version, std::move(on_written));
  };
  session.get(path, Watch::no, std::move(on_read));
}

void skip_producer_ids(ZookeeperSession& session, int64_t last, Function<void(Status)> done) {
  const std::string path(znodes::kProducerIdBlock);
  auto on_read = [&session, last, path, done = std::move(done)](
                     ZkOutcome read, const ZnodeData& data, const ZnodeStat& stat) mutable {
    if (read != ZkOutcome::ok) return done(zookeeper_error("read", path, read));
    const auto next = znodes::next_producer_id_block(data.value_or(""), BrokerId(0));
    if (!next) return done(next.error());
    if (next->first > last) return done({});
    auto on_written = [&session, last, path, done = std::move(done)](ZkOutcome written,
                                                                     const ZnodeStat&) mutable {
      if (written == ZkOutcome::bad_version || written == ZkOutcome::connection_loss)
        return skip_producer_ids(session, last, std::move(done));
      done(written == ZkOutcome::ok ? Status() : zookeeper_error("write", path, written));
    };
    // Kafka rejects a block with a negative broker id, or with more ids than an int can count.
    const znodes::ProducerIdBlock unused{BrokerId(0), last, last};
    session.set(path, znodes::encode(unused), stat.version, std::move(on_written));
  };
  session.get(path, Watch::no, std::move(on_read));
}

}  // namespace quokka
