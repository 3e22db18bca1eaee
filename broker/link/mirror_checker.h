// Performs the steps of MirrorCursor that precede copying.
#pragma once

#include <memory>
#include <vector>

#include "broker/link/mirrored_partition.h"
#include "broker/link/source_client.h"
#include "broker/link/tail_remover.h"
#include "protocol/messages/fetch.h"

namespace quokka::links {

// It gathers the partitions that need the same step from the same source broker into one request.
// LinkFetcher owns it, and it runs on that event loop.
class MirrorChecker {
 public:
  // All references must outlive this object.
  MirrorChecker(SourceClient& source, Pool& pool, TailRemover& tails, const PlacePartition& place)
      : source_(source), pool_(pool), tails_(tails), place_(place), scope_(source.loop()) {}

  // The partition must have a route. It is busy until it is handed back to `place`.
  void add(const MirroredPartitionPtr& partition);

 private:
  struct Item {
    MirroredPartitionPtr partition;
    uint64_t round = 0;
    MirroredPartition::Route route;
    Offset offset;
    std::optional<BatchPrint> local{};
  };
  using Items = std::vector<Item>;

  void begin_steps();
  void ask_bounds(Items items);
  void read_local(Items items);
  // Compares the last few of the items, and then the others.
  void compare(Items items);
  void on_probed(const Items& probed, const FetchResponse& response);
  void fill(const Item& item);
  // Applies the outcome of a step, unless the partition has been restarted since it began.
  void finish(const Item& item, const Status& status, const std::function<void()>& apply = {});

  SourceClient& source_;
  Pool& pool_;
  TailRemover& tails_;
  const PlacePartition& place_;
  Items queued_;
  Scope scope_;
};

}  // namespace quokka::links
