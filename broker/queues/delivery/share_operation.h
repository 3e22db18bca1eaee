// One ShareFetch or ShareAcknowledge, from its acknowledgements to its response.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "broker/fetch/fetch_query.h"
#include "broker/queues/delivery/share_partition.h"
#include "broker/queues/delivery/share_request.h"

namespace quokka {

// One partition of a request or of its session.
struct ShareSlot {
  ShareResponse::Part part;
  std::shared_ptr<SharePartition> partition{};  // null if the lookup has failed
  const ShareRequest::Named* named = nullptr;   // points into the operation's request
  bool is_fetched = false;
  // The error that the session's last response had for the partition. nullopt for a new partition.
  std::optional<ErrorCode> known_error{};
};

// Applies the acknowledgements, reserves records or waits for them, and responds when the share
// coordinator has confirmed both. That confirmation also proves that no other broker leads the
// partition, so a former leader cannot deliver a record that was accepted elsewhere.
//
// ShareShard owns it until it has responded, and all calls come on the shard's loop.
class ShareOperation final : public ShareWaiter,
                             public std::enable_shared_from_this<ShareOperation> {
 public:
  using Done = Function<void(std::vector<ShareSlot>)>;

  ShareOperation(Loop& loop, FetchReader& reader, ShareRequest request)
      : loop_(loop), reader_(reader), request_(std::move(request)) {}

  ShareRequest& request() { return request_; }
  // Visits the slots in a circle that begins at `first`. `done` may run within this call.
  void start(std::vector<ShareSlot> slots, size_t first, Done done);
  // The member will not get the response. It has no records then, and comes as soon as possible.
  void abandon();

  void on_deliverable(size_t slot) override;

 private:
  class Read;
  // The progress of one slot.
  struct Progress {
    std::optional<Scope::Ticket> generation{};  // of the read or the reservation
    bool is_confirmed = false;
    std::optional<SharePartition::Place> place{};
  };

  void acknowledge(size_t index);
  void begin_pass(const SharePartition* woken_by);
  void continue_pass();
  void read(size_t index);
  void on_read(size_t index, Offset from, PartitionRead* result);
  void take(size_t index, Offset from, SourceRecords& records);
  void end_pass();
  bool has_new_error() const;
  void wait();
  void stop_waiting();
  void on_stored();
  bool lock_reservations();
  void respond();

  Loop& loop_;
  FetchReader& reader_;
  ShareRequest request_;
  Done done_;
  std::vector<ShareSlot> slots_;
  std::vector<Progress> progress_;
  size_t first_ = 0;
  MonoTime deadline_;
  Loop::TimerId timer_ = 0;

  enum class Phase { collecting, waiting, storing } phase_ = Phase::storing;
  size_t pending_writes_ = 0;
  bool is_abandoned_ = false;

  // The state of one pass over the slots.
  struct Pass {
    const SharePartition* woken_by = nullptr;
    bool only_measures = false;  // it checks fetch.min.bytes and reserves nothing
    bool is_reading = false, is_in_loop = false, has_blocked = false;
    size_t visited = 0;
    int64_t records = 0, bytes = 0;
  } pass_;
};

}  // namespace quokka
