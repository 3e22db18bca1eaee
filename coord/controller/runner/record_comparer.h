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

// Each request reads one batch, and travels in the queue of control requests. The controller's
// shell owns one comparer for each term, and calls it on its loop.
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
  // The elections of these partitions share their writes to ZooKeeper.
  static constexpr size_t kResultsMax = 500;
  static constexpr Duration kRetryPause = Duration::seconds(5);
  // After a timeout, the other reads from that broker fail at once for the same duration.
  static constexpr Duration kReadTimeout = Duration::seconds(30);
  // A pending unclean election would replace whole logs because of a result with failed reads.
  static constexpr Duration kFailureWithheldFor = Duration::seconds(40);

  struct Running {
    Running(Loop& loop, const RecordQuery& query) : comparison(query), read(loop) {}
    RecordComparison comparison;
    Scope read;  // the response and the timeout of the read in flight
  };

  void advance(const TopicPartition& tp);
  void on_read(const TopicPartition& tp, const RecordComparison::Read& read,
               Result<RecordComparison::Sample> sample);

  Loop& loop_;
  Peers& peers_;
  Callbacks callbacks_;
  std::set<TopicPartition> requested_, failed_;
  std::map<TopicPartition, Running> running_;
  std::map<BrokerId, MonoTime> silent_until_;
  std::map<TopicPartition, MonoTime> failing_since_;
  Results results_;
  Scope scope_;
  Scope::Timer retry_{scope_};
};

}  // namespace quokka
