// Matches the regular expressions of subscriptions (KIP-848) against the topics of the cluster.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/consumer/pattern_match.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace quokka {

// A client, as far as it matters for the topics that it sees. Any thread may call the functions,
// which are empty if there is no authorizer.
struct TopicViewer {
  std::string identity;  // clients with the same identity have the same permissions
  std::function<bool(std::string_view topic)> may_describe{};
  // Returns another object whenever the ACLs have changed.
  std::function<std::shared_ptr<const void>()> acls{};
};

// Keeps one PatternMatch for each expression and viewer in use, shared by all groups of the broker,
// and updates them every second. Each topic name is matched once for each expression. Compiling and
// matching run on one thread of the pool at a time, so that no expression can stall an event loop,
// and the expressions are served round-robin in short steps.
// GroupCoordinator owns the matcher, and any thread may call it.
class PatternMatcher {
 public:
  struct Limits {
    size_t expressions_max = 2'000;
    size_t matches_max = 100'000;  // pairs of an expression and a viewer
  };
  // All three outlive it. When it is destroyed, the loop and the pool have stopped.
  PatternMatcher(Loop& loop, Pool& pool, const ViewHolder& view, Limits limits)
      : loop_(loop), pool_(pool), view_(view), limits_(limits) {}

  // Fails with INVALID_REGULAR_EXPRESSION if the expression is too long or the matcher is full. The
  // match reports other errors later.
  Result<PatternMatchPtr> match(const std::string& expression, const TopicViewer& viewer);
  // Calls `then`, on any thread, when `match` has topics or an error, or after two seconds.
  void when_ready(PatternMatchPtr match, Task then);
  // Ends the updates.
  void stop();

 private:
  class Match;
  struct Pattern;
  struct Waiter {
    PatternMatchPtr match;
    Task then;
    int ticks = 0;
  };
  using SortedNames = std::shared_ptr<const std::vector<std::string>>;

  void enqueue(const std::shared_ptr<Pattern>& pattern) REQUIRES(mutex_);
  void forget_unused(int idle_ticks_min) REQUIRES(mutex_);
  void start_work() EXCLUDES(mutex_);
  void tick();
  void release_waiters() EXCLUDES(mutex_);

  // Only work() calls these. Each returns false if the pattern needs another step.
  void work();
  bool compile_and_advance(Pattern& pattern, size_t& budget);
  bool advance(Pattern& pattern, size_t& budget);
  bool match_names(Pattern& pattern, size_t& budget);
  bool filter_for_viewers(Pattern& pattern, size_t& budget);
  void refresh_names();

  Loop& loop_;
  Pool& pool_;
  const ViewHolder& view_;
  const Limits limits_;

  Mutex mutex_;
  std::map<std::string, std::shared_ptr<Pattern>> patterns_ GUARDED_BY(mutex_);
  size_t matches_ GUARDED_BY(mutex_) = 0;
  std::deque<std::shared_ptr<Pattern>> queue_ GUARDED_BY(mutex_);
  std::vector<Waiter> waiters_ GUARDED_BY(mutex_);
  bool is_working_ GUARDED_BY(mutex_) = false;
  bool is_ticking_ GUARDED_BY(mutex_) = false;
  bool is_stopped_ GUARDED_BY(mutex_) = false;

  // Only work() uses these.
  SortedNames names_;  // of all topics; null until this broker knows them
  uint64_t names_revision_ = 0;
};

}  // namespace quokka
