#include "broker/handlers/fetch_memory.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "protocol/base/topic_name.h"
#include "protocol/wire/writer.h"

namespace quokka {
namespace {

// FetchMemoryBudget counts partitions. A remembered topic is charged as this many of them, which
// covers the memory of the longest topic name.
constexpr size_t kSlotsPerTopic = 3;

bool is_same_object(const std::weak_ptr<const void>& a, const std::weak_ptr<const void>& b) {
  return !a.owner_before(b) && !b.owner_before(a);
}

}  // namespace

FetchWish fetch_wish(std::shared_ptr<const std::string> topic, TopicId topic_id,
                     const FetchRequest::FetchTopic::FetchPartition& entry) {
  // Every negative epoch means that the client knows none.
  const auto known = [](LeaderEpoch epoch) { return epoch.value < 0 ? LeaderEpoch() : epoch; };
  return {std::move(topic),
          topic_id,
          entry.partition,
          known(entry.current_leader_epoch),
          known(entry.last_fetched_epoch),
          entry.fetch_offset,
          entry.log_start_offset,
          entry.partition_max_bytes};
}

void FetchMemory::forget() {
  budget_->give_back(slots_.size() + kSlotsPerTopic * topics_.size());
  // The watches that are still parked must not refer to the slots that replace theirs.
  news_.reset();
  slots_ = std::vector<Slot>();
  named_ = std::vector<Index>();
  read_ = std::vector<Index>();
  topics_by_key_.clear();
  topics_.clear();
}

void FetchMemory::prepare(const FetchRequestLayout& request, const Client& client,
                          Surroundings surroundings, MonoTime now) {
  // Clients leave out partitions for a while when their queues are full, so the slots of those are
  // kept until they are the great majority.
  constexpr size_t kSlotsPerNamedMax = 4;
  if (std::exchange(client_, client) != client ||
      slots_.size() > kSlotsPerNamedMax * request.partitions)
    forget();
  if (!news_) news_ = std::make_shared<PartitionNews<Index>>();
  format_.version = request.version;
  format_.entry_bytes = request.entry_bytes;
  if (now >= read_all_at_ ||
      !is_same_object(surroundings.cluster_view, surroundings_.cluster_view) ||
      !is_same_object(surroundings.acls, surroundings_.acls) ||
      !is_same_object(surroundings.config, surroundings_.config)) {
    for (Slot& slot : slots_) slot.is_idle = false;
    surroundings_ = std::move(surroundings);
    read_all_at_ = now + idle_max_;
  }
  for (const Index changed : news_->take()) slots_[changed].is_idle = false;
  ++request_number_;
  named_.clear();
  read_.clear();
}

std::optional<std::vector<FetchWish>> FetchMemory::recognize(const FetchRequestLayout& request,
                                                             const Client& client,
                                                             Surroundings surroundings,
                                                             MonoTime now) {
  prepare(request, client, std::move(surroundings), now);
  std::vector<FetchWish> wishes;
  for (const FetchRequestLayout::Topic& topic : request.topics) {
    if (name(topic, wishes)) continue;
    forget();
    return std::nullopt;
  }
  return wishes;
}

bool FetchMemory::name(const FetchRequestLayout::Topic& named, std::vector<FetchWish>& wishes) {
  const size_t entry_bytes = format_.entry_bytes;
  Index expected = named_.empty() ? kNone : slots_[named_.back()].named_next;
  Topic* const topic = find_topic(named.key, expected);
  if (topic == nullptr) return false;
  for (size_t at = 0; at < named.entries.size(); at += entry_bytes) {
    const uint8_t* const entry = named.entries.data() + at;
    Index index = expected;
    if (index == kNone || slots_[index].topic != topic ||
        std::memcmp(slots_[index].asked.data(), entry, entry_bytes) != 0) {
      index = find_slot(*topic, load_be<int32_t>(entry));
      if (index == kNone) return false;
      if (!named_.empty()) slots_[named_.back()].named_next = index;
      if (std::memcmp(slots_[index].asked.data(), entry, entry_bytes) != 0)
        slots_[index].is_idle = false;
      std::memcpy(slots_[index].asked.data(), entry, entry_bytes);
    }
    Slot& slot = slots_[index];
    if (std::exchange(slot.named_in, request_number_) == request_number_) return false;
    slot.position = static_cast<Index>(named_.size());
    named_.push_back(index);
    if (!slot.is_idle) wishes.push_back(begin_reading(index));
    expected = slot.named_next;
  }
  return true;
}

FetchMemory::Topic* FetchMemory::find_topic(std::string_view key, Index expected) {
  if (expected != kNone && slots_[expected].topic->key == key) return slots_[expected].topic;
  if (const auto found = topics_by_key_.find(key); found != topics_by_key_.end())
    return found->second;
  if (key.size() > kTopicNameBytesMax || !budget_->try_take(kSlotsPerTopic)) return nullptr;
  const FetchRequest::FetchTopic decoded = format_.decode_key(key);
  Topic& topic = topics_.emplace_back();
  topic.key = key;
  topic.id = decoded.topic_id;
  if (decoded.topic == key) topic.name = std::make_shared<const std::string>(key);
  topics_by_key_.emplace(topic.key, &topic);
  return &topic;
}

FetchMemory::Index FetchMemory::find_slot(Topic& topic, int32_t partition) {
  if (const auto found = topic.slots.find(partition); found != topic.slots.end())
    return found->second;
  if (!budget_->try_take(1)) return kNone;
  const auto index = static_cast<Index>(slots_.size());
  slots_.emplace_back().topic = &topic;
  topic.slots.emplace(partition, index);
  return index;
}

FetchWish FetchMemory::begin_reading(Index index) {
  read_.push_back(index);
  const Slot& slot = slots_[index];
  return fetch_wish(slot.topic->name, slot.topic->id,
                    format_.decode_entry(Bytes(slot.asked).first(format_.entry_bytes)));
}

Duration FetchMemory::gathering_time() const {
  constexpr int64_t kMicrosPerPartition = 2;
  constexpr Duration kWorthATimer = Duration::micros(500), kGatheringMax = Duration::millis(10);
  const Duration time{kMicrosPerPartition * static_cast<int64_t>(named_.size() - read_.size())};
  return time < kWorthATimer ? Duration() : std::min(time, kGatheringMax);
}

std::vector<FetchWish> FetchMemory::take_woken() {
  std::vector<FetchWish> wishes;
  for (const Index changed : news_->take()) {
    Slot& slot = slots_[changed];
    if (std::exchange(slot.is_idle, false) && slot.named_in == request_number_)
      wishes.push_back(begin_reading(changed));
  }
  return wishes;
}

// Returns an empty vector if that is the order of the request.
std::vector<FetchMemory::Index> FetchMemory::response_order(const FetchResult& result,
                                                            std::span<const size_t> order) const {
  std::vector<Index> unknown;
  for (const size_t i : order)
    if (result.partitions[i].is_unknown()) unknown.push_back(read_[i]);
  if (unknown.empty()) return {};
  std::vector<Index> slots = named_;
  for (const Index index : unknown) slots[slots_[index].position] = kNone;
  std::erase(slots, kNone);
  slots.insert(slots.end(), unknown.begin(), unknown.end());
  return slots;
}

Result<Encoded> FetchMemory::encode(const FetchResponse& frame, const FetchResult& result,
                                    std::span<const size_t> order, std::span<const Entry> entries,
                                    Traffic& traffic) {
  const Result<Encoded> encoded_frame = quokka::encode(frame, client_.version);
  if (!encoded_frame) return encoded_frame.error();
  size_t bytes = (named_.size() - entries.size()) * FetchResponseJoiner::kPlainEntryBytesMax;
  std::vector<Encoded> encoded;
  encoded.reserve(entries.size());
  for (const Entry& entry : entries) {
    Result<Encoded> one = encode_fetch_entry(entry, client_.version);
    if (!one) return one.error();
    bytes += one->size() - entry.records.size();
    encoded.push_back(*std::move(one));
  }

  const std::vector<Index> reordered = response_order(result, order);
  const std::vector<Index>& slots = reordered.empty() ? named_ : reordered;
  std::vector<size_t> topic_ends;
  for (size_t i = 0; i < slots.size(); ++i) {
    const Topic* const topic = slots_[slots[i]].topic;
    if (i + 1 < slots.size() && slots_[slots[i + 1]].topic == topic) continue;
    topic_ends.push_back(i + 1);
    bytes += topic->key.size();
  }

  FetchResponseJoiner joiner(*encoded_frame, client_.version, topic_ends.size(), bytes);
  size_t at = 0, next_entry = 0;
  for (const size_t end : topic_ends) {
    const Topic& topic = *slots_[slots[at]].topic;
    joiner.begin_topic(topic.key, end - at);
    uint64_t idle = 0;
    for (; at < end; ++at) {
      if (const Slot& slot = slots_[slots[at]]; slot.is_idle) {
        joiner.add_plain({slot.told.data(), slot.told_bytes});
        ++idle;
      } else {
        joiner.add(encoded[next_entry], entries[next_entry].records.size());
        ++next_entry;
      }
    }
    if (idle > 0) traffic.on_idle_fetched(*topic.traffic, idle);
  }

  for (size_t i = 0; i < order.size(); ++i)
    rest(read_[order[i]], result.wishes[order[i]], result.partitions[order[i]], encoded[i],
         traffic);
  // Partitions that do not exist or are denied never become idle, and must not hold the budget.
  const auto missing = std::ranges::count(result.partitions, nullptr, &FetchedPartition::replica);
  if (2 * static_cast<size_t>(missing) > named_.size()) forget();
  return joiner.finish();
}

void FetchMemory::rest(Index index, const FetchWish& wish, const FetchedPartition& partition,
                       const Encoded& entry, Traffic& traffic) {
  Slot& slot = slots_[index];
  if (!partition.is_idle || entry.size() > slot.told.size()) return;
  // A watch that is still parked has seen no change since before the partition was read.
  if (!slot.watch || slot.watch->is_woken()) {
    slot.watch = news_->make_watch(index);
    if (!partition.replica->park(slot.watch, client_.isolation, partition.read.end,
                                 wish.current_leader_epoch))
      return slot.watch.reset();
  }
  std::ranges::copy(entry.chunks().front().bytes, slot.told.begin());
  slot.told_bytes = static_cast<uint8_t>(entry.size());
  slot.is_idle = true;
  Topic& topic = *slot.topic;
  topic.name = wish.topic;
  if (!topic.traffic || topic.traffic->is_forgotten) topic.traffic = traffic.of(*wish.topic);
}

}  // namespace quokka
