// Takes appends off the tasks of an event loop, and combines them into few writes.
#pragma once

#include <deque>
#include <memory>
#include <span>
#include <vector>

#include "broker/producer/early_batches.h"
#include "broker/replica/partition.h"
#include "protocol/base/loop.h"

namespace quokka {

// Collects the batches that the requests of one turn of an event loop bring, from all its
// connections. It appends them as disk work (Loop::run_disk_work), with one write for each
// partition. The batches of one partition are appended in the order in which they were added.
//
// The connections of a loop share it (Call::append_queue). All calls and callbacks are on the loop.
class AppendQueue : public std::enable_shared_from_this<AppendQueue> {
 public:
  class Requester {
   public:
    virtual ~Requester() = default;
    // Reports that a batch was appended or refused; `append.result` says which. `index` is the
    // value given to add(), and `took` is the time of the disk work divided by its batches.
    // Append::on_done may already have reported that the batch is committed.
    virtual void on_appended(size_t index, const Partition::Append& append, Duration took) = 0;
    // Reports that a batch still waits for its disk, and that this broker no longer leads
    // its partition. Unless its write has begun, the batch will be rejected, so the client
    // may be sent to the new leader at once. on_appended() follows when the disk responds.
    virtual void on_leadership_ended(size_t /*index*/) {}
  };

  // A disk is backlogged if its oldest queued append is older than kBacklogAge, and its queued
  // appends take more than kBacklogBytes.
  static constexpr Duration kBacklogAge = Duration::seconds(1);
  static constexpr size_t kBacklogBytes = 8 << 20;

  // While disk work is blocked, the queue checks at this interval for batches that it can report
  // early: those that are already appended, and those whose partition has another leader now.
  static constexpr Duration kCheckInterval = Duration::millis(250);

  explicit AppendQueue(Loop& loop) : loop_(loop) {}
  // Returns the queue in `slot`, and creates it on first use.
  static AppendQueue& in(std::shared_ptr<AppendQueue>& slot, Loop& loop);

  // Returns true, and logs a warning, if new batches for the partition must be refused because its
  // disk is backlogged. Clients that time out, reconnect and retry would otherwise fill
  // queued.max.request.bytes, and stop the producers of all other disks.
  bool is_backlogged(const Partition& partition) const;
  // The requester must keep the bytes of the batch alive until on_appended() has been called.
  void add(PartitionPtr partition, Partition::Append append, std::shared_ptr<Requester> requester,
           size_t index);

  EarlyBatches& early_batches() { return early_batches_; }

 private:
  struct Item {
    PartitionPtr partition;
    Partition::Append append;
    std::shared_ptr<Requester> requester;
    size_t index;
    bool is_appended = false;  // The disk work sets it last, through std::atomic_ref.
    bool is_reported = false;  // on_appended() was called before the disk work had ended
    bool has_leadership_ended = false;
  };
  struct Submitted {
    MonoTime at;
    size_t bytes;
    // The disk work owns them. The loop may read `append` only once `is_appended` is set.
    std::span<Item> items;
  };
  struct DiskItems {
    const void* disk;
    std::vector<Item> items{};  // not submitted yet
    std::deque<Submitted> submitted{};
    size_t submitted_bytes = 0;
  };

  void submit();
  void check_later();
  void report_delayed_items();
  void on_done(size_t disk_index, const std::vector<Item>& items, Duration took);
  static void append_all(std::vector<Item>& items);

  Loop& loop_;
  std::deque<DiskItems> disks_;  // one for each log directory that was used
  bool is_submit_posted_ = false;
  bool is_check_pending_ = false;
  EarlyBatches early_batches_;
};

}  // namespace quokka
