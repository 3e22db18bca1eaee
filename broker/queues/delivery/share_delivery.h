// The entry point of this folder: the delivery of records to the members of share groups.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/queues/delivery/share_ports.h"
#include "broker/queues/delivery/share_request.h"
#include "broker/queues/delivery/share_status.h"

namespace quokka {

class Loop;
class ShareShard;
struct ShareSessionBudget;

// Serves ShareFetch and ShareAcknowledge for the partitions that this broker leads, by passing each
// request to the shard of its group. ShareSubsystem owns it, and any thread may call it. The loops
// must have stopped when it is destroyed.
class ShareDelivery {
 public:
  ShareDelivery(const std::vector<Loop*>& loops, const SharePorts& ports, int64_t sessions_max);
  ~ShareDelivery();

  // `request.partitions` must be sorted by id, without duplicates. `done` is called once, on any
  // thread, and never before the call returns.
  void handle(ShareRequest request, ShareResponded done);
  // The member has closed its connection while a request was waiting.
  void on_departure(std::string group, std::string member, std::weak_ptr<const void> connection);
  // Call it once a second.
  void tick();

  // `done` is called once, on any thread.
  void status(Function<void(ShareStatus)> done);

 private:
  ShareShard& shard_of(const std::string& group);
  void gather_status(size_t next_shard, ShareStatus status, Function<void(ShareStatus)> done);

  const std::unique_ptr<ShareSessionBudget> budget_;
  std::vector<std::unique_ptr<ShareShard>> shards_;
};

}  // namespace quokka
