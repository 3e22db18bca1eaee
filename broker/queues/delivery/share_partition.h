// One partition as one share group consumes it, on the partition's leader.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/group_config.h"
#include "broker/fetch/record_source.h"
#include "broker/queues/delivery/core/delivery_core.h"
#include "broker/queues/delivery/share_ports.h"
#include "broker/queues/delivery/share_state_load.h"
#include "broker/queues/delivery/share_waiter.h"
#include "protocol/base/scope.h"

namespace quokka {

// The shell of a DeliveryCore. It loads and stores the state, expires locks, sends dead letters,
// and wakes the waiting fetches one at a time. ShareShard owns it, and all calls come on the
// shard's loop.
//
// At most one write is in flight, and the next one carries all changes that were made meanwhile.
class SharePartition {
 public:
  using Stored = Function<void(Status)>;
  using Place = ShareWaiter::Queue::iterator;

  SharePartition(Loop& loop, const SharePorts& ports, SharePartitionKey key, std::string topic)
      : loop_(loop), ports_(ports), key_(std::move(key)), topic_(std::move(topic)) {}

  // Checks that this broker leads the partition, and starts a load if one is needed. Call it before
  // the methods below in each task. Returns an error for the client.
  Status refresh();
  bool is_loaded() const { return core_.has_value(); }
  bool is_led_here() const { return replica_ != nullptr; }
  // Returns the error of the last load, if it failed and waiting will not help.
  Status load_error() const;

  // --- Delivery. A reservation belongs to the current generation, and is void in a later one.
  Scope::Ticket generation() const { return generation_.ticket(); }
  // Returns the offset to read from, or nullopt if nothing can be delivered now.
  std::optional<Offset> begin_read();
  // The bytes to read for this many records.
  int64_t bytes_for(int64_t records) const;
  Isolation isolation() const;
  // Ends the read, and reserves records out of its result. If they are still being downloaded,
  // the waiters are served when the download ends.
  std::vector<AcquiredRange> end_read(Offset from, const SourceRecords& records,
                                      AcquireLimit limit);
  void lock(const std::vector<AcquiredRange>& reserved, const std::string& member);
  void unreserve(const std::vector<AcquiredRange>& reserved);

  Place enqueue(ShareWaiter::Entry entry);
  void dequeue(Place place) { waiters_.erase(place); }
  bool has_waiters() const { return !waiters_.empty(); }
  // Serves the waiters and stores the changes in a later task.
  void schedule_work();

  // --- Acknowledgements.
  Status acknowledge(const std::string& member, const std::vector<Acknowledgement>& all);
  // Calls `done` later, when a write that began after this call has ended. Success means that all
  // changes so far are durable, and that no other leader had taken over when this was called.
  void store(Stored done);

  // --- Sessions.
  void add_session();
  void remove_session();
  void release_all(const std::string& member);

  // Called once a second. Returns true if the owner may drop the share partition.
  bool on_tick();
  SharePartitionStatus status() const;
  // Includes the counts of earlier generations.
  DeliveryCounts counts() const;

 private:
  class Watch;

  template <class T, class Step>
  Function<void(Result<T>)> on_loop(Step step);
  void load();
  void on_loaded(Result<LoadedShareState> loaded);
  void unload(const Error& why);
  bool can_deliver();
  void work();
  void serve_waiters();
  void watch_log();
  void watch_download(Offset from, AwaitedRecords& download);
  void arm_lock_timer();
  void write();
  void on_written(const Status& status, std::vector<DeadLetters::Range> letters);
  void send_dead_letters(std::vector<DeadLetters::Range> letters);
  void retry_later();
  void log_discarded_records();

  Loop& loop_;
  const SharePorts ports_;
  const SharePartitionKey key_;
  const std::string topic_;

  // These are as of the last refresh().
  PartitionPtr replica_;
  Partition::OffsetView offsets_;
  std::shared_ptr<const GroupConfig> config_;

  // They own no timers, because an operation may release the partition while its loop is destroyed.
  Scope lifetime_;
  Scope generation_;  // restarts when the state is dropped
  std::optional<DeliveryCore> core_;
  int32_t state_epoch_ = 0;
  std::string epoch_history_;
  LeaderEpoch history_stored_in_;  // Only the first write of a leader epoch carries the history.
  DeliveryCounts earlier_counts_;
  int64_t skipped_at_start_ = 0;
  int64_t exhausted_at_last_tick_ = 0;

  bool is_loading_ = false, is_reading_ = false, is_writing_ = false;
  bool is_sending_dead_letters_ = false, is_work_scheduled_ = false;
  bool wants_write_ = false;
  std::vector<Stored> awaiting_next_write_, awaiting_this_write_;
  Status state_status_, dead_letter_status_;
  MonoTime retry_state_at_, retry_dead_letters_at_;
  std::optional<MonoTime> lock_timer_at_;

  ShareWaiter::Queue waiters_;
  std::shared_ptr<FetchWaiter> watch_;           // set while it is parked at the replica
  std::shared_ptr<FetchWaiter> download_watch_;  // set while it is parked at a download
  Offset downloading_from_;
  double bytes_per_offset_ = 0;  // in the last read
  int32_t sessions_ = 0;
  MonoTime unused_since_;
};

}  // namespace quokka
