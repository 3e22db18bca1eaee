// Incremental fetch sessions (KIP-227): a client names its partitions once and afterwards only what changed; answers carry only partitions with
// news. A cache of bounded size; what does not fit is served without a session.
//
// In a large fetch session most partitions are quiet: the client has read all committed records, and no new ones come. A quiet partition is not
// looked at until it wakes its Watch, so that a fetch costs what its active partitions cost. Every few seconds a session looks at all of its
// partitions, so that the leader learns that a follower still fetches them, and clients learn of the log start offsets that retention has raised.
#pragma once

#include <atomic>
#include <compare>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "broker/fetch/idle_partitions.h"
#include "broker/replica/partition.h"
#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"
#include "protocol/base/per_loop.h"
#include "protocol/base/uuid.h"

namespace quokka {

// What a client wants of one partition. The name is null while only an unknown id is given.
struct FetchWish {
  std::shared_ptr<const std::string> topic;
  TopicId topic_id;
  PartitionIndex partition;
  LeaderEpoch current_leader_epoch;
  LeaderEpoch last_fetched_epoch;
  Offset fetch_offset{0};
  Offset follower_log_start;
  int32_t partition_bytes_max = 0;
};

// The part of an answer that a session remembers, so that it is sent only when it changes.
struct FetchNews {
  ErrorCode error = ErrorCode::NONE;
  Offset high_watermark;
  Offset log_start;
  bool has_records = false;
  bool must_send = false;  // a diverging epoch, a preferred read replica
};

class FetchSession;
using FetchSessionPtr = std::shared_ptr<FetchSession>;

// One fetch request's relation to its session.
struct FetchContext {
  ErrorCode error = ErrorCode::NONE;  // FETCH_SESSION_ID_NOT_FOUND and its like: the whole answer
  FetchSessionPtr session;            // null without a session
  bool incremental = false;           // only partitions with news are sent
  std::vector<FetchWish> wishes;      // in the order in which they are to be served, without those of quiet partitions
  std::shared_ptr<IdlePartitions> quiet;  // null if there are none
  MonoTime idle_until{};                  // an incremental fetch of only quiet partitions may wait until then
  Duration quiet_for{};                   // the longest time until the next look at all partitions
};

class FetchSessions {
 public:
  struct Settings {
    size_t sessions_max = 1000;  // max.incremental.fetch.session.cache.slots
    Duration idle_before_eviction = Duration::seconds(120);
    // Of all sessions together: some 300 bytes each, and at most as many again for its name.
    size_t partitions_max = 500'000;
    Duration quiet_max = Duration::seconds(10);  // then every partition of a session is looked at
    Duration idle_max = Duration::seconds(15);   // the longest time between two such looks while a follower's fetch waits
  };
  FetchSessions(Settings settings, Random& random) : settings_(settings), random_(random) {}

  struct Request {
    int32_t session_id = 0;
    int32_t session_epoch = -1;
    bool uses_topic_ids = false;
    bool from_follower = false;
    std::vector<FetchWish> wishes;     // named in the request
    std::vector<FetchWish> forgotten;  // only topic, topic_id and partition count
    int64_t idle_factor = 1;           // multiplies Settings::idle_max, see idle_fetch_factor()
  };
  // Any thread. Finds, creates or advances the session of a request. A request with partitions that there is no room for, or with a name that no
  // topic can have, gets no session. If it belongs to a session already, that one ends (FETCH_SESSION_ID_NOT_FOUND), and the client begins anew.
  FetchContext open(Request request, MonoTime now);
  size_t size() const;
  // Of all sessions together.
  size_t partitions() const;
  // The number of sessions that were removed to make room for others.
  uint64_t evictions() const;
  const Settings& settings() const { return settings_; }

 private:
  Duration time_between_looks(const FetchSession& session) const;
  FetchSessionPtr create(const Request& request, MonoTime now) EXCLUDES(mutex_);
  FetchSessionPtr advance(const Request& request, MonoTime now, bool& looks_at_all, FetchContext& context) EXCLUDES(mutex_);
  void remove(int32_t id) REQUIRES(mutex_);
  bool has_room(size_t partitions) const REQUIRES(mutex_);
  bool make_room(const Request& request, MonoTime now) REQUIRES(mutex_);
  bool grow(const FetchSession& session, size_t partitions) EXCLUDES(mutex_);

  const Settings settings_;
  Random& random_;
  mutable ReadMostlyMutex mutex_;
  std::unordered_map<int32_t, FetchSessionPtr> sessions_ GUARDED_BY(mutex_);
  size_t partitions_ GUARDED_BY(mutex_) = 0;
  uint64_t evictions_ GUARDED_BY(mutex_) = 0;
};

// The partitions of one client. A client with one request in flight is the rule, but nothing breaks with more.
class FetchSession final : public IdlePartitions {
 public:
  FetchSession(int32_t id, bool uses_topic_ids, bool privileged, MonoTime now)
      : id_(id), uses_topic_ids_(uses_topic_ids), privileged_(privileged), created_(now) {}

  int32_t id() const { return id_; }

  // Shares the wish's name, which is looked at only where ids are not used.
  struct Key {
    TopicId id;
    std::shared_ptr<const std::string> topic;  // null where ids are used
    PartitionIndex partition;
    std::strong_ordering operator<=>(const Key& other) const;
  };
  using Watch = PartitionNews<Key>::Watch;

  bool wait(const FetchWaiterPtr& waiter) override { return news_->wait(waiter); }
  std::vector<FetchWish> take_woken() override;
  // Returns the watch that is parked at the partition of this wish, or nullptr. The partition wakes it at its next change.
  std::shared_ptr<Watch> parked_watch(const FetchWish& wish) const;
  std::shared_ptr<Watch> make_watch(const FetchWish& wish) const;
  // The partition is quiet from here on, unless its watch was woken since it was parked. Returns whether it is quiet.
  bool rest(const FetchWish& wish, std::shared_ptr<Watch> watch);
  // Returns true if an earlier response has reported these offsets of the partition.
  bool has_reported(const FetchWish& wish, Offset high_watermark, Offset log_start) const;

  // Keeps what was told and answers, wish by wish, whether it must be sent. Partitions with records go to the end of the order, so that none starves.
  std::vector<bool> note(const std::vector<FetchWish>& wishes, const std::vector<FetchNews>& news, bool incremental);

 private:
  friend class FetchSessions;
  struct Entry {
    FetchWish wish;
    Offset high_watermark{-1};
    Offset log_start{-1};
    bool is_quiet = false;
    std::shared_ptr<Watch> watch{};
  };
  Key key_of(const FetchWish& wish) const;
  size_t count_new(const std::vector<FetchWish>& wishes) const;
  void update(const std::vector<FetchWish>& wishes, const std::vector<FetchWish>& forgotten);
  std::vector<FetchWish> wishes() const;
  size_t size() const;
  void wake_all();
  void activate(std::list<Entry>::iterator entry) REQUIRES(mutex_);

  const int32_t id_;
  const bool uses_topic_ids_;
  const bool privileged_;  // a follower's: while it is used, no session of a consumer takes its place
  const MonoTime created_;
  std::atomic<MonoTime> last_used_{MonoTime{0}};
  std::atomic<size_t> cached_size_{0};  // It changes under the mutex of FetchSessions.
  // Guarded by mutex_, once FetchSessions has listed the session.
  int32_t epoch_ = 1;  // expected next
  MonoTime looked_at_all_{0};
  // These two change only when a fetch reads all partitions, because only then does each learn how long the follower may be silent.
  Duration between_looks_;
  int64_t idle_factor_ = 1;

  mutable Mutex mutex_;
  std::list<Entry> order_ GUARDED_BY(mutex_);  // the active partitions, in the order in which they are served
  std::list<Entry> quiet_ GUARDED_BY(mutex_);
  std::map<Key, std::list<Entry>::iterator> entries_ GUARDED_BY(mutex_);  // of both lists
  const std::shared_ptr<PartitionNews<Key>> news_ = std::make_shared<PartitionNews<Key>>();
};

}  // namespace quokka
