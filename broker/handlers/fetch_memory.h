// What a connection remembers of its fetches, so that a poll costs only what has changed.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "broker/fetch/fetch_memory_budget.h"
#include "broker/fetch/fetch_query.h"
#include "broker/metrics/traffic.h"
#include "protocol/messages/fetch_layout.h"

namespace quokka {

// A client without a fetch session, such as librdkafka, names all its partitions in every request
// and expects all of them in every response. This class keeps the request entry and the response
// entry of each idle partition as bytes. While the client sends the same entry and the partition
// has no news, it is not decoded, authorized, looked up, read or encoded again. The response is the
// same as without the memory, with two exceptions that fetch sessions have too: a log start offset
// that retention has raised may be reported `idle_max` late, and a partition that gets records
// while the fetch waits has the last claim on the fetch's byte limit.
//
// The connection owns it (Call::fetch_memory), and its event loop calls it. A connection has one
// fetch at a time, which calls recognize(), then the methods of IdlePartitions, and then encode().
class FetchMemory final : public IdlePartitions {
 public:
  // A smaller fetch is cheaper without the memory.
  static constexpr size_t kPartitionsMin = 16;

  // A change of any of these makes the memory forget everything.
  struct Client {
    int16_t version = 0;
    Isolation isolation = Isolation::read_uncommitted;
    BrokerId replica;
    BrokerEpoch replica_epoch;
    bool has_rack = false;
    bool operator==(const Client&) const = default;
  };
  // All partitions are looked up again when one of these immutable objects has been replaced.
  struct Surroundings {
    std::weak_ptr<const void> cluster_view, acls, config;
  };
  using Entry = FetchResponse::FetchableTopicResponse::PartitionData;

  // Every partition is read at least once per `idle_max`.
  FetchMemory(std::shared_ptr<FetchMemoryBudget> budget, Duration idle_max)
      : budget_(std::move(budget)), idle_max_(idle_max) {}
  ~FetchMemory() override { forget(); }
  FetchMemory(const FetchMemory&) = delete;
  FetchMemory& operator=(const FetchMemory&) = delete;

  // Returns the partitions that have to be read, in the order of the request. Returns nullopt if
  // the request cannot be remembered: it names a partition twice, a topic name is too long, or the
  // budget is used up.
  std::optional<std::vector<FetchWish>> recognize(const FetchRequestLayout& request,
                                                  const Client& client, Surroundings surroundings,
                                                  MonoTime now);
  bool has_idle() const { return read_.size() < named_.size(); }
  // Even idle partitions cost both sides their bytes in every request and response. So a wide poll
  // that finds only a few records at once gathers more for this long after its arrival.
  Duration gathering_time() const;
  std::vector<FetchWish> take_woken() override;
  bool wait(const FetchWaiterPtr& waiter) override { return news_->wait(waiter); }

  // The place in the request of the partition with this index in the FetchResult.
  size_t position_of(size_t index) const { return slots_[read_[index]].position; }
  // Returns the response with all partitions of the request, and remembers the idle ones. `frame`
  // is the response without topics. `entries` belong to the partitions of `result` with the indexes
  // `order`: first the known ones in the order of the request, then the unknown ones.
  Result<Encoded> encode(const FetchResponse& frame, const FetchResult& result,
                         std::span<const size_t> order, std::span<const Entry> entries,
                         Traffic& traffic);

 private:
  using Index = uint32_t;
  static constexpr Index kNone = UINT32_MAX;

  struct Topic {
    std::string key;  // see FetchRequestLayout::Topic
    TopicId id;
    std::shared_ptr<const std::string> name;  // nullptr while only the id is known
    Traffic::TopicPtr traffic;                // set when a partition becomes idle
    std::unordered_map<int32_t, Index> slots;
  };
  struct Slot {
    std::array<uint8_t, FetchRequestLayout::kEntryBytesMax> asked{};
    std::array<uint8_t, FetchResponseJoiner::kPlainEntryBytesMax> told{};  // valid while idle
    uint8_t told_bytes = 0;
    bool is_idle = false;
    // Clients keep or rotate the order of their partitions, so this saves most lookups.
    Index named_next = kNone;
    Index position = 0;
    uint64_t named_in = 0;  // the number of the last request that named it
    Topic* topic = nullptr;
    std::shared_ptr<PartitionNews<Index>::Watch> watch;
  };

  void forget();
  void prepare(const FetchRequestLayout& request, const Client& client, Surroundings surroundings,
               MonoTime now);
  bool name(const FetchRequestLayout::Topic& named, std::vector<FetchWish>& wishes);
  Topic* find_topic(std::string_view key, Index expected);
  Index find_slot(Topic& topic, int32_t partition);
  FetchWish begin_reading(Index index);
  std::vector<Index> response_order(const FetchResult& result, std::span<const size_t> order) const;
  void rest(Index index, const FetchWish& wish, const FetchedPartition& partition,
            const Encoded& entry, Traffic& traffic);

  const std::shared_ptr<FetchMemoryBudget> budget_;
  const Duration idle_max_;
  Client client_;
  Surroundings surroundings_;
  MonoTime read_all_at_;
  FetchRequestLayout format_;  // only its version and entry size are set
  std::shared_ptr<PartitionNews<Index>> news_;

  std::deque<Topic> topics_;
  std::unordered_map<std::string_view, Topic*> topics_by_key_;
  std::vector<Slot> slots_;

  // These describe the current request.
  uint64_t request_number_ = 0;
  std::vector<Index> named_;  // in the order of the request
  std::vector<Index> read_;   // in the order of the FetchResult
};

// Converts an entry of a request.
FetchWish fetch_wish(std::shared_ptr<const std::string> topic, TopicId topic_id,
                     const FetchRequest::FetchTopic::FetchPartition& entry);

}  // namespace quokka
