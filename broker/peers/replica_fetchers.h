// Copies partitions from their leaders: one connection and one incremental fetch session per source broker and fetcher (num.replica.fetchers),
// one fetch in flight on each. Partitions without a topic id, of a controller older than KIP-516, have their own: a request that names topics cannot
// carry the broker epoch (KIP-903), which the others must not lose for it. A partition in trouble is left out for a while and does not hold up the
// others; so is one that is throttled and not in sync, while the rate is above the limit (KIP-73).
//
// A partition must not wait for the end of an idle fetch that was sent without it. The fetcher then sends an empty fetch behind that one, and a Quokka
// leader responds to both at once. Such a leader may therefore hold a fetch for many seconds while all its partitions are idle.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "broker/peers/broker_link.h"
#include "broker/quota/replication_throttle.h"
#include "broker/replica/replica_table.h"
#include "protocol/messages/inter_broker_versions.h"

namespace quokka {

class ReplicaFetchers final : public Fetchers {
 public:
  struct Settings {
    BrokerId self;
    InterBrokerVersions versions{};
    LinkSettings link;                                  // request_timeout: replica.socket.timeout.ms
    int32_t fetchers_per_source = 1;                    // num.replica.fetchers, to begin with
    Duration wait_max = Duration::millis(500);          // replica.fetch.wait.max.ms
    int32_t bytes_min = 1;                              // replica.fetch.min.bytes
    int32_t response_bytes_max = 10 << 20;              // replica.fetch.response.max.bytes
    int32_t partition_bytes_max = 1 << 20;              // replica.fetch.max.bytes
    Duration backoff = Duration::millis(1000);          // replica.fetch.backoff.ms

    // A leader recognizes a late fetch by its client id, so each fetcher needs its own.
    LinkSettings link_of(size_t index, bool by_id) const {
      LinkSettings own = link;
      own.client_id += "-" + std::to_string(index) + (by_id ? "" : "-by-name");
      return own;
    }
  };
  // A loop with the streams of its sockets.
  struct Lane {
    Loop& loop;
    Streams& streams;
  };
  struct Ports {
    std::vector<Lane> lanes;  // fetchers are spread over them
    Pool& pool;               // truncation
    const ViewHolder& view;
    std::atomic<int64_t>& broker_epoch;  // of this broker's registration; -1 while it has none, then nothing is fetched
    ReplicationThrottle& throttle;  // of what is copied
    Registry& metrics;
  };

  ReplicaFetchers(Settings settings, Ports ports);
  // The lanes' loops have stopped.
  ~ReplicaFetchers() override;

  void follow(PartitionPtr partition, BrokerId leader) override;
  void unfollow(const TopicPartition& partition) override;
  // Changes num.replica.fetchers. Any thread. Each fetcher passes on the partitions that are another's now, once its request under way is answered: a
  // partition is always fetched by one of them.
  void resize(int32_t fetchers_per_source);
  // Any thread. Call it when `source` responds again after a cut, because TCP may back off for long on the old connections.
  void reconnect(BrokerId source);
  // Which of so many fetchers copies the partition.
  static size_t fetcher_of(const TopicPartition& partition, int32_t fetchers_per_source);
  // Once. Follows nothing any more and appends nothing once `stopped` runs, on a thread of one of the loops or the caller's.
  void stop(Task stopped);
  // Any thread. Reports MinFetchRate: the responses a second of the slowest fetcher that has partitions, or 0 if there is no such fetcher.
  void collect(MetricSink& sink, MonoTime now) EXCLUDES(mutex_);

 private:
  class Fetcher;
  using Key = std::tuple<BrokerId, size_t, bool>;  // source, index below fetchers_per_source, by id
  struct Assignment {
    Key key;
    uint64_t turn;  // which follow() it is of
  };

  size_t index_of(const TopicPartition& partition) const { return fetcher_of(partition, per_source_); }
  Fetcher* fetcher_at(const Key& key, bool by_id) REQUIRES(mutex_);
  // For fetchers, on their loops. A partition that is no longer followed, or anew, must not be added by a task that was overtaken.
  bool is_current(const TopicPartition& partition, uint64_t turn) EXCLUDES(mutex_);
  // Who fetches the partition instead of the fetcher at `key`; nullptr if it goes on.
  Fetcher* successor(const TopicPartition& partition, uint64_t turn, const Key& key, bool by_id) EXCLUDES(mutex_);

  const Settings settings_;
  const Ports ports_;
  std::atomic<int32_t> per_source_;
  Meter& bytes_in_;

  Mutex mutex_;
  std::map<Key, std::unique_ptr<Fetcher>> fetchers_ GUARDED_BY(mutex_);  // never erased
  std::map<TopicPartition, Assignment> assigned_ GUARDED_BY(mutex_);
  uint64_t turns_ GUARDED_BY(mutex_) = 0;
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace quokka
