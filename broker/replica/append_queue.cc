#include "broker/replica/append_queue.h"

#include <algorithm>
#include <atomic>
#include <boost/container/small_vector.hpp>
#include <tuple>
#include <utility>

#include "protocol/base/log.h"

namespace quokka {
namespace {

// This is roughly the memory of a waiting request besides its batch.
constexpr size_t kBytesPerItem = 2 << 10;
constexpr size_t kItemsReservedMax = 256;

}  // namespace

AppendQueue& AppendQueue::in(std::shared_ptr<AppendQueue>& slot, Loop& loop) {
  if (!slot) slot = std::make_shared<AppendQueue>(loop);
  return *slot;
}

bool AppendQueue::is_backlogged(const Partition& partition) const {
  const bool has_backlog = std::ranges::any_of(disks_, [&](const DiskItems& each) {
    return each.submitted_bytes >= kBacklogBytes &&
           loop_.now() - each.submitted.front().at >= kBacklogAge &&
           each.disk == partition.log()->health().get();
  });
  if (has_backlog) {
    log_warn_every(Duration::seconds(10),
                   "Refusing records for {} until earlier writes to {} have finished. Check the "
                   "latency of that disk",
                   partition.name(), partition.log()->health()->path());
  }
  return has_backlog;
}

void AppendQueue::add(PartitionPtr partition, Partition::Append append,
                      std::shared_ptr<Requester> requester, size_t index) {
  if (!std::exchange(is_submit_posted_, true))
    loop_.post([self = shared_from_this()] { self->submit(); });
  const void* const disk = partition->log()->queue_append();
  auto of_disk = std::ranges::find(disks_, disk, &DiskItems::disk);
  if (of_disk == disks_.end()) of_disk = disks_.insert(of_disk, DiskItems{disk});
  of_disk->items.push_back({std::move(partition), std::move(append), std::move(requester), index});
}

void AppendQueue::submit() {
  is_submit_posted_ = false;
  for (size_t i = 0; i < disks_.size(); ++i) {
    DiskItems& each = disks_[i];
    if (each.items.empty()) continue;
    size_t bytes = 0;
    for (const Item& item : each.items) bytes += item.append.batch.bytes().size() + kBytesPerItem;
    each.submitted_bytes += bytes;
    std::vector<Item> items;
    items.reserve(std::min(each.items.size(), kItemsReservedMax));
    items.swap(each.items);
    each.submitted.push_back({loop_.now(), bytes, items});
    loop_.run_disk_work(
        each.disk, [self = shared_from_this(), i, items = std::move(items)]() mutable {
          Loop& loop = self->loop_;
          const MonoTime began = loop.now();
          append_all(items);
          const Duration took{(loop.now() - began).us / static_cast<int64_t>(items.size())};
          loop.post([self = std::move(self), i, items = std::move(items), took] {
            self->on_done(i, items, took);
          });
        });
  }
  check_later();
}

void AppendQueue::check_later() {
  if (std::exchange(is_check_pending_, true)) return;
  loop_.call_after(kCheckInterval, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->report_delayed_items();
  });
}

void AppendQueue::report_delayed_items() {
  is_check_pending_ = false;
  const MonoTime now = loop_.now();
  std::vector<Item*> delayed;
  for (const DiskItems& disk : disks_) {
    if (disk.submitted.empty()) continue;
    check_later();
    if (now - disk.submitted.front().at < kCheckInterval) continue;
    for (const Submitted& each : disk.submitted)
      for (Item& item : each.items)
        if (!item.is_reported && !item.has_leadership_ended) delayed.push_back(&item);
  }
  for (Item* const item : delayed) {
    // This is read first, so that a batch that was appended before the change keeps its result.
    const bool is_led = item->partition->offsets(LeaderEpoch(), true).ok();
    if (std::atomic_ref<bool>(item->is_appended).load(std::memory_order_acquire)) {
      item->is_reported = true;
      item->requester->on_appended(item->index, item->append, Duration());
    } else if (!is_led) {
      item->has_leadership_ended = true;
      item->requester->on_leadership_ended(item->index);
    }
  }
}

void AppendQueue::on_done(size_t disk_index, const std::vector<Item>& items, Duration took) {
  DiskItems& disk = disks_[disk_index];
  disk.submitted_bytes -= disk.submitted.front().bytes;
  disk.submitted.pop_front();
  for (const Item& item : items)
    if (!item.is_reported) item.requester->on_appended(item.index, item.append, took);
}

void AppendQueue::append_all(std::vector<Item>& items) {
  boost::container::small_vector<Item*, 32> sorted;
  for (Item& item : items) sorted.push_back(&item);
  // Names order the partitions, because addresses would make simulations differ from run to run.
  std::ranges::sort(sorted, [](const Item* a, const Item* b) {
    if (a->partition == b->partition) return a < b;
    const TopicPartition &first = a->partition->name(), &second = b->partition->name();
    return std::tie(first.partition, first.topic, a) < std::tie(second.partition, second.topic, b);
  });
  boost::container::small_vector<Partition::Append*, 32> together;
  for (size_t i = 0; i < sorted.size();) {
    Partition& partition = *sorted[i]->partition;
    together.clear();
    const size_t begin = i;
    for (; i < sorted.size() && sorted[i]->partition.get() == &partition; ++i)
      together.push_back(&sorted[i]->append);
    partition.append_together({together.data(), together.size()});
    for (size_t done = begin; done < i; ++done)
      std::atomic_ref<bool>(sorted[done]->is_appended).store(true, std::memory_order_release);
    partition.log()->end_queued_appends(together.size());
  }
}

}  // namespace quokka
