#include "broker/fetch/fetch_sessions.h"

#include <algorithm>
#include <limits>

#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"

namespace quokka {

namespace {
constexpr int32_t kNewSession = 0;    // session epoch: begin one
constexpr int32_t kNoSession = -1;    // session epoch: none, and close the one named

int32_t next_epoch(int32_t epoch) { return epoch == std::numeric_limits<int32_t>::max() ? 1 : epoch + 1; }

// What is kept is counted by partitions, not by the length of their names.
bool can_be_kept(const std::vector<FetchWish>& wishes) {
  return std::all_of(wishes.begin(), wishes.end(), [](const FetchWish& wish) { return !wish.topic || wish.topic->size() <= kTopicNameBytesMax; });
}
}  // namespace

std::strong_ordering FetchSession::Key::operator<=>(const Key& other) const {
  if (const auto order = id <=> other.id; order != 0) return order;
  if (topic != other.topic) {  // not the same string; two equal ones are the same topic all the same
    const std::string_view mine = topic ? std::string_view(*topic) : std::string_view();
    const std::string_view theirs = other.topic ? std::string_view(*other.topic) : std::string_view();
    if (const auto order = mine <=> theirs; order != 0) return order;
  }
  return partition <=> other.partition;
}

FetchSession::Key FetchSession::key_of(const FetchWish& wish) const {
  if (uses_topic_ids_) return {wish.topic_id, nullptr, wish.partition};
  return {{}, wish.topic, wish.partition};
}

// Those that it would grow by.
size_t FetchSession::count_new(const std::vector<FetchWish>& wishes) const {
  MutexLock lock(mutex_);
  size_t count = 0;
  for (const FetchWish& wish : wishes) {
    if (!entries_.contains(key_of(wish))) ++count;
  }
  return count;
}

void FetchSession::update(const std::vector<FetchWish>& wishes, const std::vector<FetchWish>& forgotten) {
  MutexLock lock(mutex_);
  for (const FetchWish& wish : wishes) {
    Key key = key_of(wish);
    if (const auto found = entries_.find(key); found != entries_.end()) {
      FetchWish& kept = found->second->wish;
      auto name = std::move(kept.topic);  // the key's
      kept = wish;
      if (!uses_topic_ids_) kept.topic = std::move(name);
      activate(found->second);
    } else {
      const auto at = order_.insert(order_.end(), Entry{wish});
      entries_.emplace(std::move(key), at);
    }
  }
  for (const FetchWish& wish : forgotten) {
    const auto found = entries_.find(key_of(wish));
    if (found == entries_.end()) continue;
    (found->second->is_quiet ? quiet_ : order_).erase(found->second);
    entries_.erase(found);
  }
}

size_t FetchSession::size() const {
  MutexLock lock(mutex_);
  return entries_.size();
}

// Those that were quiet are served first, since they have had no records for longer than any other.
void FetchSession::activate(std::list<Entry>::iterator entry) {
  if (!entry->is_quiet) return;
  entry->is_quiet = false;
  order_.splice(order_.begin(), quiet_, entry);
}

void FetchSession::wake_all() {
  MutexLock lock(mutex_);
  for (Entry& entry : quiet_) entry.is_quiet = false;
  order_.splice(order_.begin(), quiet_);
}

std::vector<FetchWish> FetchSession::take_woken() {
  const std::vector<Key> woken = news_->take();
  std::vector<FetchWish> active;
  if (woken.empty()) return active;
  MutexLock lock(mutex_);
  for (const Key& key : woken) {
    const auto found = entries_.find(key);
    if (found == entries_.end() || !found->second->is_quiet) continue;
    activate(found->second);
    active.push_back(found->second->wish);
  }
  return active;
}

std::shared_ptr<FetchSession::Watch> FetchSession::parked_watch(const FetchWish& wish) const {
  MutexLock lock(mutex_);
  const auto found = entries_.find(key_of(wish));
  if (found == entries_.end()) return nullptr;
  const std::shared_ptr<Watch>& watch = found->second->watch;
  return watch && !watch->is_woken() ? watch : nullptr;
}

std::shared_ptr<FetchSession::Watch> FetchSession::make_watch(const FetchWish& wish) const { return news_->make_watch(key_of(wish)); }

bool FetchSession::rest(const FetchWish& wish, std::shared_ptr<Watch> watch) {
  MutexLock lock(mutex_);
  const auto found = entries_.find(key_of(wish));
  if (found == entries_.end()) return false;
  Entry& entry = *found->second;
  entry.watch = std::move(watch);
  if (entry.is_quiet || entry.watch->is_woken()) return entry.is_quiet;
  entry.is_quiet = true;
  quiet_.splice(quiet_.end(), order_, found->second);
  return true;
}

bool FetchSession::has_reported(const FetchWish& wish, Offset high_watermark, Offset log_start) const {
  MutexLock lock(mutex_);
  const auto found = entries_.find(key_of(wish));
  return found != entries_.end() && found->second->high_watermark == high_watermark && found->second->log_start == log_start;
}

std::vector<FetchWish> FetchSession::wishes() const {
  MutexLock lock(mutex_);
  std::vector<FetchWish> all;
  all.reserve(order_.size());
  for (const Entry& entry : order_) all.push_back(entry.wish);
  return all;
}

std::vector<bool> FetchSession::note(const std::vector<FetchWish>& wishes, const std::vector<FetchNews>& news, bool incremental) {
  std::vector<bool> send(wishes.size(), true);
  MutexLock lock(mutex_);
  for (size_t i = 0; i < wishes.size(); ++i) {
    const auto found = entries_.find(key_of(wishes[i]));
    if (found == entries_.end()) continue;
    Entry& entry = *found->second;
    const FetchNews& told = news[i];
    const bool changed = told.has_records || told.must_send || told.error != ErrorCode::NONE || entry.high_watermark != told.high_watermark ||
                         entry.log_start != told.log_start;
    entry.high_watermark = told.high_watermark;
    entry.log_start = told.log_start;
    // So that the recovery from an error is news.
    if (told.error != ErrorCode::NONE) entry.high_watermark = Offset(-1);
    if (incremental) send[i] = changed;
    if (told.has_records && !entry.is_quiet) order_.splice(order_.end(), order_, found->second);
  }
  return send;
}

size_t FetchSessions::size() const {
  ReadLock lock(mutex_);
  return sessions_.size();
}

size_t FetchSessions::partitions() const {
  ReadLock lock(mutex_);
  return partitions_;
}

uint64_t FetchSessions::evictions() const {
  ReadLock lock(mutex_);
  return evictions_;
}

bool FetchSessions::has_room(size_t partitions) const {
  return sessions_.size() < settings_.sessions_max && partitions_ + partitions <= settings_.partitions_max;
}

// Idle sessions go first; then a bigger session, or a follower's, takes the place of those least recently used that are worth less.
bool FetchSessions::make_room(const Request& request, MonoTime now) {
  const size_t wanted = request.wishes.size();
  if (wanted > settings_.partitions_max) return false;
  if (has_room(wanted)) return true;
  std::vector<std::pair<MonoTime, int32_t>> by_last_use;
  for (const auto& [id, session] : sessions_) {
    const FetchSession& candidate = *session;
    const MonoTime last_used = candidate.last_used_;
    const bool idle = now - last_used > settings_.idle_before_eviction;
    const bool settled = now - candidate.created_ > settings_.idle_before_eviction;
    const bool worth_less = (!candidate.privileged_ && request.from_follower) ||
                            (candidate.privileged_ == request.from_follower && settled && candidate.cached_size_ < wanted);
    if (idle || worth_less) by_last_use.emplace_back(last_used, id);
  }
  std::ranges::sort(by_last_use);
  for (auto at = by_last_use.begin(); !has_room(wanted) && at != by_last_use.end(); ++at) {
    remove(at->second);
    ++evictions_;
  }
  return has_room(wanted);
}

// Returns how often a fetch reads all partitions of the session, including the idle ones. Each costs some microseconds, so a follower's session with
// more than 5,000 partitions gets 2 ms per partition, up to two minutes.
Duration FetchSessions::time_between_looks(const FetchSession& session) const {
  const int64_t scaled_ms = session.privileged_ ? std::min<int64_t>(2 * static_cast<int64_t>(session.cached_size_.load()), 120'000) : 0;
  return scaled_ms > 10'000 ? std::max(settings_.quiet_max, Duration::millis(scaled_ms)) : settings_.quiet_max;
}

FetchSessionPtr FetchSessions::create(const Request& request, MonoTime now) {
  if (!can_be_kept(request.wishes)) return nullptr;
  const auto id = static_cast<int32_t>(random_.next() & 0x7fffffff);
  auto session = std::make_shared<FetchSession>(id, request.uses_topic_ids, request.from_follower, now);
  {
    MutexLock lock(mutex_);
    // A drawn id that is taken, once in millions, costs a client its session this time.
    if (id == 0 || sessions_.contains(id)) return nullptr;
    if (!make_room(request, now)) {
      if (request.from_follower)
        log_warn_every(Duration::seconds(300),
                       "A follower gets no fetch session, so it keeps polling all its partitions. The cache holds {} of at most {} sessions "
                       "(max.incremental.fetch.session.cache.slots), with {} of at most {} partitions",
                       sessions_.size(), settings_.sessions_max, partitions_, settings_.partitions_max);
      return nullptr;
    }
    session->last_used_ = session->looked_at_all_ = now;
    session->cached_size_ = request.wishes.size();
    session->between_looks_ = settings_.quiet_max;
    partitions_ += request.wishes.size();
    sessions_.emplace(id, session);
  }
  // It has its room; nobody knows its id yet.
  session->update(request.wishes, {});
  return session;
}

void FetchSessions::remove(int32_t id) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) return;
  partitions_ -= found->second->cached_size_;
  sessions_.erase(found);
}

// Finds the session and takes its next epoch, so that of two requests with one epoch only the first goes on.
FetchSessionPtr FetchSessions::advance(const Request& request, MonoTime now, bool& looks_at_all, FetchContext& context) {
  FetchSessionPtr session;
  {
    ReadLock lock(mutex_);
    if (const auto found = sessions_.find(request.session_id); found != sessions_.end()) session = found->second;
  }
  if (!session) {
    context.error = ErrorCode::FETCH_SESSION_ID_NOT_FOUND;
    return nullptr;
  }
  MutexLock lock(session->mutex_);
  if (session->epoch_ != request.session_epoch) {
    context.error = ErrorCode::INVALID_FETCH_SESSION_EPOCH;
    return nullptr;
  }
  if (session->uses_topic_ids_ != request.uses_topic_ids) {
    context.error = ErrorCode::FETCH_SESSION_TOPIC_ID_ERROR;
    return nullptr;
  }
  session->epoch_ = next_epoch(session->epoch_);
  session->last_used_ = now;
  looks_at_all = now - session->looked_at_all_ >= session->between_looks_;
  if (looks_at_all) {
    session->looked_at_all_ = now;
    session->between_looks_ = time_between_looks(*session);
    session->idle_factor_ = request.idle_factor;
  }
  const bool is_large = session->between_looks_ > settings_.quiet_max;
  const Duration idle_max{settings_.idle_max.us * session->idle_factor_};
  context.idle_until = (is_large ? now : session->looked_at_all_) + idle_max;
  context.quiet_for = session->looked_at_all_ + (is_large ? session->between_looks_ : Duration()) + idle_max - now;
  return session;
}

// Takes room for so many more, if there is.
bool FetchSessions::grow(const FetchSession& session, size_t partitions) {
  if (partitions == 0) return true;
  MutexLock lock(mutex_);
  const auto kept = sessions_.find(session.id());
  if (kept == sessions_.end() || kept->second.get() != &session) return true;  // evicted meanwhile: this request is its last
  if (partitions_ + partitions > settings_.partitions_max) return false;
  partitions_ += partitions;
  kept->second->cached_size_ += partitions;
  return true;
}

FetchContext FetchSessions::open(Request request, MonoTime now) {
  FetchContext context;
  if (request.session_epoch == kNewSession || request.session_epoch == kNoSession) {
    if (request.session_id != 0) {
      MutexLock lock(mutex_);
      remove(request.session_id);
    }
    if (request.session_epoch == kNewSession) context.session = create(request, now);
    if (context.session) context.quiet_for = settings_.idle_max;
    context.wishes = std::move(request.wishes);
    return context;
  }
  bool looks_at_all = false;
  FetchSessionPtr session = advance(request, now, looks_at_all, context);
  if (!session) return context;
  if (!can_be_kept(request.wishes) || !grow(*session, session->count_new(request.wishes))) {
    MutexLock lock(mutex_);
    remove(session->id());
    context.error = ErrorCode::FETCH_SESSION_ID_NOT_FOUND;
    return context;
  }
  session->update(request.wishes, request.forgotten);
  if (looks_at_all)
    session->wake_all();
  else
    session->take_woken();
  context.wishes = session->wishes();
  const size_t size = session->size();
  if (size > context.wishes.size()) context.quiet = session;
  if (size == 0 || size != session->cached_size_) {
    MutexLock lock(mutex_);
    if (size == 0) {  // the client forgot all of it: the session ends
      remove(session->id());
      return context;
    }
    const auto kept = sessions_.find(session->id());
    if (kept != sessions_.end() && kept->second == session) {
      partitions_ += size - session->cached_size_;
      session->cached_size_ = size;
    }
  }
  context.session = std::move(session);
  context.incremental = true;
  return context;
}

}  // namespace quokka
