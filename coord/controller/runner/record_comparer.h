// Reads the records that the controller compares after a restore of ZooKeeper.
#pragma once

#include <cstddef>
#include <map>
#include <set>

#include "coord/controller/peers.h"
#include "coord/controller/runner/record_comparison.h"
#include "protocol/base/result.h"
#include "protocol/base/scope.h"

namespace quokka {

// The reads travel in the queue of control requests. The controller's shell owns one comparer for
// each term, and calls it on its loop.
class RecordComparer {
 public:
  using Results = std::map<TopicPartition, RecordResult>;
  struct Callbacks {
    // Returns the query that the partition's election depends on, or null. A query must be
    // withdrawn when one of its brokers fails, because Peers then drops the requests.
    Function<const RecordQuery*(const TopicPartition&)> current_query;
    // A query is repeated while it is current and failed reads may explain its mismatches.
    Function<void(Results)> on_results;
  };

  RecordComparer(Loop& loop, Peers& peers, Callbacks callbacks);

  void request(const TopicPartition& tp) {
    requested_.insert(tp);
    failing_since_.erase(tp);
  }
  // Drops the withdrawn queries and begins the requested ones. Call it after each event.
  void update();

 private:
  // The limit is low because LeaderAndIsr requests share a queue with the comparisons' reads.
  static constexpr size_t kRunningMax = 8;
  // A comparison is long once it has read this much. Long ones leave room for the short ones.
  static constexpr size_t kShortBytesMax = size_t{32} << 20, kLongRunningMax = 4;
  static constexpr int kRepeatsMax = 5;  // of one read
  // The elections of these partitions share their writes to ZooKeeper.
  static constexpr size_t kResultsMax = 500;
  static constexpr Duration kRetryPause = Duration::seconds(5);
  // After a timeout, the other reads from that broker fail at once for the same duration.
  static constexpr Duration kReadTimeout = Duration::seconds(30);
  // A pending unclean election would replace whole logs because of a result with failed reads.
  static constexpr Duration kFailureWithheldFor = Duration::seconds(40);

  using Read = RecordComparison::Read;
  struct Running {
    explicit Running(Loop& loop) : read(loop) {}
    Scope read;  // the response and the timeout of the read in flight
    bool is_long = false;
    int repeats = 0;
  };

  size_t long_running() const;
  bool drop_if_withdrawn(const TopicPartition& tp);
  void begin_first_of(std::set<TopicPartition>& waiting);
  void advance(const TopicPartition& tp);
  void finish(const TopicPartition& tp, bool has_failed);
  void send(const TopicPartition& tp, const Read& read, ControlRequest request);
  Status on_fetched(const TopicPartition& tp, const Read& read, Bytes body);
  Status on_log_start(const TopicPartition& tp, const Read& read, Bytes body);
  void on_read(const TopicPartition& tp, const Read& read, const Status& status);

  Loop& loop_;
  Peers& peers_;
  Callbacks callbacks_;
  std::set<TopicPartition> requested_, postponed_, failed_;
  std::map<TopicPartition, RecordComparison> comparisons_;  // also the postponed and failed ones
  std::map<TopicPartition, Running> running_;
  std::map<BrokerId, MonoTime> silent_until_;
  std::map<TopicPartition, MonoTime> failing_since_;
  Results results_;
  DecompressionScratch scratch_;
  Scope scope_;
  Scope::Timer retry_{scope_};
};

}  // namespace quokka
