// Performs the steps of MirrorCursor that precede copying.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/link/fetch_budget.h"
#include "broker/link/mirrored_partition.h"
#include "broker/link/source_client.h"
#include "broker/link/tail_remover.h"
#include "broker/link/uploaded_batches.h"
#include "protocol/messages/fetch.h"

namespace quokka::links {

// It gathers the partitions that need the same step from the same source broker into one request.
// LinkFetcher owns it, and it runs on that event loop.
class MirrorChecker {
 public:
  // All references must outlive this object.
  MirrorChecker(SourceClient& source, FetchBudget& budget, Pool& pool, TailRemover& tails,
                FetchReader& fetch_reader, const PlacePartition& place)
      : source_(source),
        budget_(budget),
        pool_(pool),
        tails_(tails),
        fetch_reader_(fetch_reader),
        place_(place),
        scope_(source.loop()) {}

  // The partition must have a route. It is busy until it is handed back to `place`.
  void add(const MirroredPartitionPtr& partition);

 private:
  struct Item {
    MirroredPartitionPtr partition;
    uint64_t round = 0;
    MirroredPartition::Route route;
    ComparedRange range;
  };
  using Items = std::vector<Item>;
  // The source broker's address, and whether the mirror's records are in remote storage. Those have
  // a queue of their own, so that an outage of the object store delays no other partition.
  using QueueKey = std::pair<std::string, bool>;

  void begin_steps();
  Async<NoResult> ask_bounds(Items items);
  Async<NoResult> ask_expiry(Items items);
  // Returns the first offset of each source partition that its mirror's retention.ms would still
  // keep after `margin`. That is 0 if nothing expires.
  Async<ListedOffsets> list_unexpired(Items items, Duration margin);
  Async<NoResult> compare_all(QueueKey key);
  // If the request fails, `waiting` fails too.
  Async<NoResult> compare(Items items, Items& waiting);
  Async<NoResult> compare_fetched(const Item& item, bool is_first, Bytes fetched,
                                  Offset source_end);
  void fill(const Item& item);
  // Applies the outcome of a step, unless the partition has been restarted since it began.
  void finish(const Item& item, const Status& status, const std::function<void()>& apply = {});

  SourceClient& source_;
  FetchBudget& budget_;
  Pool& pool_;
  TailRemover& tails_;
  FetchReader& fetch_reader_;
  const PlacePartition& place_;
  std::map<QueueKey, Items> uncompared_;  // Each queue has a comparison in flight.
  Items queued_;
  Scope scope_;
};

}  // namespace quokka::links
