// The checks that keep a restore of ZooKeeper from going unnoticed.
#pragma once

#include "protocol/base/function.h"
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
  // Writes in the same way that this broker accepts roles from a controller that has no stamp.
  virtual void store_foreign_roles(Task done) = 0;

  // Must precede each allocation of producer ids. After a reconnection it skips a range of ids,
  // because ZooKeeper may have lost an allocation that no stamp covers.
  virtual void prepare_producer_ids(Function<void(Status)> done) = 0;
};

}  // namespace quokka
