// The checks that keep a restore of ZooKeeper from going unnoticed.
#pragma once

#include "protocol/base/function.h"
#include "protocol/base/loop.h"
#include "protocol/base/metadata_stamp.h"
#include "protocol/base/result.h"

namespace quokka {

// StampGuard implements it. Methods and callbacks run on the coordination loop, except for
// may_obey(). A callback may run inline.
class RestoreGuard {
 public:
  virtual ~RestoreGuard() = default;

  // Any thread. Returns false if this controller may have read a backup without knowing it: either
  // this broker has not compared its stamp since it lost its connection to ZooKeeper, or its
  // recovery has ended that controller's term.
  virtual bool may_obey(ControllerEpoch controller) const = 0;

  // Returns the term of the latest stamp that store() has written, or 0.
  virtual int64_t term() const = 0;

  // Writes the controller's stamp to the log directories, without a request to ZooKeeper. `done`
  // also runs if they are all full or offline, because they take no records then.
  virtual void store(const TermStamp& stamp, Task done) = 0;
  // Records on disk that this broker accepts roles from a controller of Kafka or an earlier
  // release. `done` runs as for store().
  virtual void store_foreign_roles(Task done) = 0;

  // Must precede each allocation of producer ids. At the start and after a reconnection it skips a
  // range of ids, because ZooKeeper may have lost an allocation that no stamp covers.
  virtual void prepare_producer_ids(Function<void(Status)> done) = 0;
  // Returns how often this broker has reconnected to ZooKeeper.
  virtual uint64_t reconnections() const = 0;
};

// Runs `allocate`, which passes a block of producer ids to its argument on any thread. A block is
// discarded if the broker has reconnected meanwhile, because the pending request may have read a
// backup. Call it on `coordination`, where `done` runs too.
template <class Block, class Allocate>
void allocate_unused_ids(RestoreGuard& guard, Loop& coordination, Allocate allocate,
                         Function<void(Result<Block>)> done) {
  auto check = [&guard, before = guard.reconnections(),
                done = std::move(done)](Result<Block> block) mutable {
    if (guard.reconnections() == before) return done(std::move(block));
    done(Error{ErrorCode::REQUEST_TIMED_OUT, "the connection to ZooKeeper was interrupted"});
  };
  guard.prepare_producer_ids([&coordination, allocate = std::move(allocate),
                              check = std::move(check)](const Status& status) mutable {
    if (!status) return check(status.error());
    allocate([&coordination, check = std::move(check)](Result<Block> block) mutable {
      coordination.post([check = std::move(check), block = std::move(block)]() mutable {
        check(std::move(block));
      });
    });
  });
}

}  // namespace quokka
