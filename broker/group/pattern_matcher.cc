#include "broker/group/pattern_matcher.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "protocol/base/log.h"
#include "protocol/base/re2_pattern.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace pattern_matcher {
namespace {

constexpr Duration kTick = Duration::seconds(1);
// An unused match stays for this many ticks, since its client is about to retry.
constexpr int kIdleTicksMax = 10;
// One step has this budget. An ACL check costs 1. A match costs more, because it can be slow.
constexpr size_t kStepBudget = 4'096, kMatchCost = 64;

bool has_result(const PatternMatch& match) {
  return match.topics() != nullptr || !match.validity();
}

void spend(size_t& budget, size_t cost) { budget -= std::min(budget, cost); }

}  // namespace
}  // namespace pattern_matcher

class PatternMatcher::Match final : public PatternMatch {
 public:
  Match(std::shared_ptr<const std::string> expression, TopicViewer client)
      : viewer(std::move(client)), expression_(std::move(expression)) {}

  const std::string& expression() const override { return *expression_; }
  TopicNamesPtr topics() const override {
    MutexLock lock(mutex_);
    return topics_;
  }
  Status validity() const override {
    MutexLock lock(mutex_);
    return validity_;
  }
  void reject(const Error& error) {
    MutexLock lock(mutex_);
    validity_ = error;
  }
  void publish(TopicNamesPtr names) {
    MutexLock lock(mutex_);
    topics_ = std::move(names);
  }

  const TopicViewer viewer;
  int idle_ticks = 0;  // guarded by the matcher's mutex

 private:
  const std::shared_ptr<const std::string> expression_;
  mutable Mutex mutex_;
  TopicNamesPtr topics_ GUARDED_BY(mutex_);
  Status validity_ GUARDED_BY(mutex_);
};

struct PatternMatcher::Pattern {
  explicit Pattern(const std::string& text)
      : expression(std::make_shared<const std::string>(text)) {}

  const std::shared_ptr<const std::string> expression;

  // The matcher's mutex guards these.
  std::map<std::string, std::shared_ptr<Match>> viewers;  // by identity
  std::vector<std::shared_ptr<Match>> new_viewers;
  bool is_queued = false;

  // Only work() uses the others. `matched` has those of `names` that match.
  std::optional<Result<Re2Pattern>> program;
  SortedNames names = std::make_shared<const std::vector<std::string>>();
  TopicNamesPtr matched = std::make_shared<const std::set<std::string>>();
  // A pass first matches the names that are new in `next_names`.
  SortedNames next_names;
  std::vector<std::string_view> unmatched;
  std::set<std::string> next_matched;
  // It then applies the ACLs of the viewers. `filtered` and `acls` are the inputs of the last pass.
  TopicNamesPtr filtered;
  std::shared_ptr<const void> acls;
  std::vector<std::shared_ptr<Match>> unfiltered;
  std::vector<std::pair<std::shared_ptr<Match>, TopicNamesPtr>> results;
};

Result<PatternMatchPtr> PatternMatcher::match(const std::string& expression,
                                              const TopicViewer& viewer) {
  if (const Status fits = Re2Pattern::check_length(expression); !fits) return fits.error();
  PatternMatchPtr result;
  bool starts_ticking = false;
  {
    MutexLock lock(mutex_);
    if (const auto known = patterns_.find(expression); known != patterns_.end()) {
      const auto& viewers = known->second->viewers;
      if (const auto own = viewers.find(viewer.identity); own != viewers.end()) {
        own->second->idle_ticks = 0;
        return PatternMatchPtr(own->second);
      }
    }
    const bool is_full =
        matches_ >= limits_.matches_max || patterns_.size() >= limits_.expressions_max;
    // Otherwise rejected heartbeats could use up the limits and lock out all other clients.
    if (is_full) forget_unused(0);
    if (matches_ >= limits_.matches_max ||
        (patterns_.size() >= limits_.expressions_max && !patterns_.contains(expression)))
      return Error{
          ErrorCode::INVALID_REGULAR_EXPRESSION,
          fmt::format("The coordinator has reached its limit of {} regular expressions, or "
                      "of {} clients that use them. Subscribe to topics by name.",
                      limits_.expressions_max, limits_.matches_max)};
    std::shared_ptr<Pattern>& pattern = patterns_[expression];
    if (pattern == nullptr) pattern = std::make_shared<Pattern>(expression);
    const auto own = std::make_shared<Match>(pattern->expression, viewer);
    pattern->viewers[viewer.identity] = own;
    ++matches_;
    pattern->new_viewers.push_back(own);
    enqueue(pattern);
    result = own;
    starts_ticking = !std::exchange(is_ticking_, true);
  }
  if (starts_ticking)
    loop_.post([this] { loop_.call_after(pattern_matcher::kTick, [this] { tick(); }); });
  start_work();
  return result;
}

void PatternMatcher::when_ready(PatternMatchPtr match, Task then) {
  {
    MutexLock lock(mutex_);
    if (!pattern_matcher::has_result(*match) && !is_stopped_)
      return waiters_.push_back({std::move(match), std::move(then), 0});
  }
  then();
}

void PatternMatcher::stop() {
  {
    MutexLock lock(mutex_);
    is_stopped_ = true;
  }
  release_waiters();
}

void PatternMatcher::release_waiters() {
  std::vector<Task> due;
  {
    MutexLock lock(mutex_);
    for (Waiter& waiter : std::exchange(waiters_, {})) {
      if (is_stopped_ || waiter.ticks >= 2 || pattern_matcher::has_result(*waiter.match))
        due.push_back(std::move(waiter.then));
      else
        waiters_.push_back(std::move(waiter));
    }
  }
  for (Task& then : due) then();
}

void PatternMatcher::enqueue(const std::shared_ptr<Pattern>& pattern) {
  if (!std::exchange(pattern->is_queued, true)) queue_.push_back(pattern);
}

void PatternMatcher::start_work() {
  {
    MutexLock lock(mutex_);
    if (is_stopped_ || queue_.empty() || std::exchange(is_working_, true)) return;
  }
  pool_.run([this] { work(); });
}

void PatternMatcher::forget_unused(int idle_ticks_min) {
  for (const auto& [expression, pattern] : patterns_) {
    matches_ -= std::erase_if(pattern->viewers, [&](const auto& viewer) {
      return viewer.second.use_count() == 1 && viewer.second->idle_ticks >= idle_ticks_min;
    });
  }
  std::erase_if(patterns_, [](const auto& each) { return each.second->viewers.empty(); });
}

void PatternMatcher::tick() {
  bool continues = false;
  {
    MutexLock lock(mutex_);
    for (const auto& [expression, pattern] : patterns_) {
      for (const auto& [identity, match] : pattern->viewers)
        match->idle_ticks = match.use_count() > 1 ? 0 : match->idle_ticks + 1;
    }
    forget_unused(pattern_matcher::kIdleTicksMax + 1);
    for (const auto& [expression, pattern] : patterns_) enqueue(pattern);
    for (Waiter& waiter : waiters_) ++waiter.ticks;
    continues = is_ticking_ = !patterns_.empty() && !is_stopped_;
  }
  release_waiters();
  start_work();
  if (continues) loop_.call_after(pattern_matcher::kTick, [this] { tick(); });
}

void PatternMatcher::work() {
  refresh_names();
  for (size_t budget = pattern_matcher::kStepBudget; budget > 0;) {
    std::shared_ptr<Pattern> pattern;
    {
      MutexLock lock(mutex_);
      if (queue_.empty()) break;
      pattern = std::move(queue_.front());
      queue_.pop_front();
      pattern->is_queued = false;
    }
    pattern_matcher::spend(budget, 1);
    const bool is_done = compile_and_advance(*pattern, budget);
    MutexLock lock(mutex_);
    if (!is_done || (names_ != nullptr && !pattern->new_viewers.empty())) enqueue(pattern);
  }
  {
    MutexLock lock(mutex_);
    is_working_ = false;
  }
  release_waiters();
  start_work();
}

// Most changes of the view concern leaders and ISRs. `names_` then stays the same object.
void PatternMatcher::refresh_names() {
  const ClusterViewPtr view = view_.get();
  // A view without this topic is that of a broker that has just started. It would match nothing.
  if (view->topic(kGroupMetadataTopic) == nullptr) return;
  if (names_ != nullptr && view->revision() == names_revision_) return;
  names_revision_ = view->revision();
  const auto exists = [&](const std::string& name) { return view->topic(name) != nullptr; };
  if (names_ != nullptr && names_->size() == view->topic_count() &&
      std::ranges::all_of(*names_, exists))
    return;
  std::vector<std::string> names;
  view->for_each_topic([&](const TopicView& topic) { names.push_back(topic.name); });
  std::ranges::sort(names);
  names_ = std::make_shared<const std::vector<std::string>>(std::move(names));
}

bool PatternMatcher::compile_and_advance(Pattern& pattern, size_t& budget) {
  if (!pattern.program) {
    pattern.program = Re2Pattern::compile(*pattern.expression);
    budget = 0;  // Compiling can take long, so it is a step of its own.
    return false;
  }
  if (pattern.program->ok()) return names_ == nullptr || advance(pattern, budget);
  MutexLock lock(mutex_);
  for (const auto& match : std::exchange(pattern.new_viewers, {}))
    match->reject(pattern.program->error());
  return true;
}

bool PatternMatcher::advance(Pattern& pattern, size_t& budget) {
  if (pattern.unfiltered.empty()) {
    if (!match_names(pattern, budget)) return false;
    MutexLock lock(mutex_);
    if (pattern.viewers.empty()) return true;
    const TopicViewer& any = pattern.viewers.begin()->second->viewer;
    std::shared_ptr<const void> acls = any.acls ? any.acls() : nullptr;
    pattern.unfiltered = std::exchange(pattern.new_viewers, {});
    if (pattern.filtered != pattern.matched || pattern.acls != acls) {
      pattern.unfiltered.clear();
      for (const auto& [identity, match] : pattern.viewers) pattern.unfiltered.push_back(match);
    }
    pattern.filtered = pattern.matched;
    pattern.acls = std::move(acls);
  }
  return filter_for_viewers(pattern, budget);
}

bool PatternMatcher::match_names(Pattern& pattern, size_t& budget) {
  if (pattern.next_names == nullptr) {
    if (pattern.names == names_) return true;
    pattern.next_names = names_;
    std::ranges::set_difference(*names_, *pattern.names, std::back_inserter(pattern.unmatched));
    std::ranges::set_intersection(*pattern.matched, *names_,
                                  std::inserter(pattern.next_matched, pattern.next_matched.end()));
    pattern_matcher::spend(budget, names_->size() / 16);
  }
  while (!pattern.unmatched.empty()) {
    if ((*pattern.program)->matches(pattern.unmatched.back()))
      pattern.next_matched.emplace(pattern.unmatched.back());
    pattern.unmatched.pop_back();
    pattern_matcher::spend(budget, pattern_matcher::kMatchCost);
    if (budget == 0) return false;
  }
  pattern.unmatched.shrink_to_fit();
  pattern.names = std::exchange(pattern.next_names, nullptr);
  std::set<std::string> matched = std::exchange(pattern.next_matched, {});
  if (matched != *pattern.matched)
    pattern.matched = std::make_shared<const std::set<std::string>>(std::move(matched));
  return true;
}

bool PatternMatcher::filter_for_viewers(Pattern& pattern, size_t& budget) {
  while (!pattern.unfiltered.empty()) {
    std::shared_ptr<Match> match = std::move(pattern.unfiltered.back());
    pattern.unfiltered.pop_back();
    TopicNamesPtr visible = pattern.matched;
    if (match->viewer.may_describe) {
      std::vector<std::string_view> names;
      std::ranges::copy_if(*pattern.matched, std::back_inserter(names), match->viewer.may_describe);
      pattern_matcher::spend(budget, pattern.matched->size());
      // Equal results share one object, which saves memory and lets groups compare pointers.
      const auto is_same = [&](const TopicNamesPtr& other) {
        return other != nullptr && std::ranges::equal(*other, names);
      };
      if (!pattern.results.empty() && is_same(pattern.results.back().second))
        visible = pattern.results.back().second;
      else if (const TopicNamesPtr before = match->topics(); is_same(before))
        visible = before;
      else if (names.size() != pattern.matched->size())
        visible = std::make_shared<const std::set<std::string>>(names.begin(), names.end());
    }
    pattern.results.emplace_back(std::move(match), std::move(visible));
    if (budget == 0 && !pattern.unfiltered.empty()) return false;
  }
  // The members of a group see a new topic together, so that it causes one rebalance.
  for (auto& [match, visible] : std::exchange(pattern.results, {})) match->publish(visible);
  return true;
}

}  // namespace quokka
