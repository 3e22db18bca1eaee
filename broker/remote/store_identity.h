// Proves that the object store is the one that belongs to this cluster.
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "coord/remote/documents.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"
#include "protocol/objects/store_probe.h"

namespace quokka {

// Compares the store's identity marker with the copy in ZooKeeper. A missing mount, a wrong bucket
// and a prefix that another cluster has taken over all fail the comparison. It also runs
// probe_store() until that has passed once. TieringSubsystem owns it. Any thread may call it; all
// methods but expect() block.
class StoreIdentity {
 public:
  // Tests that count or disturb the store's calls pass a shorter probe.
  StoreIdentity(ObjectStore& store, std::string cluster_id,
                Status (*run_probe)(ObjectStore&) = probe_store)
      : store_(store), cluster_id_(std::move(cluster_id)), run_probe_(run_probe) {}

  // Sets the copy from ZooKeeper.
  void expect(const StoreMarker& marker);
  // Must succeed before each deletion in either tier. It always reads the marker. A store that is
  // too full for the write probe passes, because deletions are the way to make room.
  Status check();
  // Must succeed before each upload and each write of a manifest. It includes check(), and returns
  // kStoreFull for as long as the write probe cannot pass for lack of room.
  Status check_writable();
  // The store has denied a write, so the next check finds out whether it denies all of them.
  void repeat_probe() { probe_ = Probe::pending; }
  // For a cluster that has no copy yet. Returns the marker, which it creates if there is none.
  Result<StoreMarker> establish(Random& random);

 private:
  enum class Probe { pending, found_full, passed };

  Result<std::optional<StoreMarker>> read_marker();
  Status check_marker();
  Status probe();

  ObjectStore& store_;
  const std::string cluster_id_;
  Status (*const run_probe_)(ObjectStore&);
  std::atomic<Probe> probe_{Probe::pending};
  Mutex mutex_;
  std::optional<StoreMarker> expected_ GUARDED_BY(mutex_);
};

}  // namespace quokka
