#include "broker/peers/replica_fetchers.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "broker/peers/discarded_offsets.h"
#include "broker/peers/disk_wait.h"
#include "broker/peers/fetch_retry.h"
#include "broker/peers/fetcher_constants.h"
#include "broker/peers/follower_session.h"
#include "broker/peers/leader_offsets.h"
#include "broker/peers/refused_broker.h"
#include "broker/quota/byte_rate.h"
#include "broker/replica/idle_fetch_factor.h"
#include "broker/replica/partition_follower.h"
#include "broker/replica/replica_space.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/scope.h"
#include "protocol/client/typed_call.h"
#include "protocol/messages/fetch.h"

namespace quokka {

// On the loop of its lane.
class ReplicaFetchers::Fetcher {
 public:
  // `fetchers` outlives what runs on the loop.
  Fetcher(ReplicaFetchers& fetchers, const Key& key, bool by_id, Lane lane)
      : fetchers_(fetchers),
        key_(key),
        settings_(fetchers.settings_),
        ports_(fetchers.ports_),
        loop_(lane.loop),
        source_(std::get<BrokerId>(key)),
        by_id_(by_id),
        link_(lane.loop, lane.streams, ports_.view, settings_.link_of(std::get<size_t>(key), by_id)) {}

  // Any thread.
  void post(Task task) { scope_.post(std::move(task)); }

  void add(PartitionPtr partition, uint64_t turn) {
    const TopicPartition name = partition->name();
    if (!fetchers_.is_current(name, turn)) return;
    Followed& followed = partitions_[name];
    followed.partition = std::move(partition);
    followed.turn = turn;
    followed.resting_until = {};
    followed.retry = {};
    followed.begun = false;
    followed.truncating = followed.appending = followed.syncing = false;
    followed.caught_up = false;
    followed.answered = false;
    on_partition_added(name);
    changed_.insert(name);
    // The leader may just have returned, so the connection's backoff and a hanging connection attempt must not delay it.
    if (std::exchange(has_link_failed_, false)) link_.drop("connecting again for a new partition");
    wake();
  }
  void remove(const TopicPartition& name) {
    const auto found = partitions_.find(name);
    if (found == partitions_.end()) return;
    if (found->second.in_session) session_.forget(name, found->second.partition->topic_id());
    partitions_.erase(found);
    changed_.erase(name);
    wake();
  }
  void remove_all() {
    partitions_.clear();
    changed_.clear();
  }
  void on_resized() { wake(); }
  void reconnect() {
    has_link_failed_ = false;
    link_.drop("connecting again, because the broker responds again");
    wake();
  }

  // Any thread. Successful fetch responses a second.
  double response_rate(MonoTime now) EXCLUDES(rate_mutex_) {
    MutexLock lock(rate_mutex_);
    return responses_.per_second(now);
  }

 private:
  struct Followed {
    PartitionPtr partition;
    uint64_t turn = 0;        // which follow() it is of: what was begun for one before, under another leader epoch, is dropped
    MonoTime resting_until;   // after an error
    FetchRetry retry;
    bool was_out_of_range = false;    // in the answer before
    bool was_around_the_end = false;  // the same
    bool begun = false;       // a first fetch was sent
    bool truncating = false;  // on the pool
    bool appending = false;   // as disk work, or left out until its disk is free
    bool syncing = false;     // its end is on its way to the device: the next fetch would acknowledge it
    bool in_session = false;
    bool caught_up = false;   // with the leader's high watermark, by the last answer that brought something
    bool answered = false;
    bool sent_paused = false;  // the session asks for a single byte, see is_paused()
    FetchFrom sent;  // as the session has it
  };
  using Response = FetchResponse::FetchableTopicResponse::PartitionData;
  struct Append {
    PartitionPtr partition;
    uint64_t turn;
    LeaderEpoch sent_under;
    const Response* data;
    Status status;
  };
  using AppendsByDisk = std::vector<std::pair<const void*, std::vector<Append>>>;

  void wake() {
    if (waking_ || (in_flight_ && !may_interrupt_)) return;
    waking_ = true;
    scope_.post([this] {
      waking_ = false;
      in_flight_ ? interrupt_fetch() : fetch();
    });
  }
  // The earliest time of several counts.
  void wake_at(MonoTime when) {
    if (timer_.is_pending() && timer_at_ <= when) return;
    timer_at_ = when;
    timer_.call_at(when, [this] { wake(); });
  }

  // The next request is a full fetch, which makes the leader close the session `to_close`.
  void end_session(int32_t to_close = 0) {
    session_.end(to_close);
    for (auto& [name, followed] : partitions_) followed.in_session = false;
    look_at_all_at_ = {};
  }

  // If num.replica.fetchers has changed since the partition was assigned, pass_on_partitions() must check all partitions again. Checking them
  // for every new partition would make topic creation quadratic.
  void on_partition_added(const TopicPartition& name) {
    if (settled_for_ > 0 && fetcher_of(name, settled_for_) != std::get<size_t>(key_)) settled_for_ = 0;
  }

  void fetch();
  void interrupt_fetch();
  void pass_on_partitions();
  void take_over(const TopicPartition& name, Followed followed);
  bool collect_wishes(FetchRequest& request);
  void change_all_when_due(MonoTime now);
  std::optional<FetchFrom> fetch_from(const TopicPartition& name, Followed& followed, MonoTime now);
  void on_fetched(Result<Answer<FetchResponse>> answer);
  void on_partition(const TopicPartition& name, Followed& followed, const Response& data, AppendsByDisk& appends);
  void append(const std::shared_ptr<const Answer<FetchResponse>>& answer, const void* disk, std::vector<Append> appends);
  void on_disk_appended(const void* disk, const std::vector<Append>& appends);
  void on_appended(const TopicPartition& name, Followed& followed, const Response& data, const Status& status);
  void on_disk_done(DiskWait::Round round);
  bool waits_for_disk();
  Duration wait_max() const;
  bool is_interruptible() const;
  Duration idle_wait(Duration wait_max) const;
  void rest(Followed& followed, Duration duration) {
    followed.resting_until = loop_.now() + duration;
    wake_at(followed.resting_until);
  }
  void rest(Followed& followed) { rest(followed, settings_.backoff); }
  bool is_throttled_new_replica(const Followed& followed) const {
    return ports_.throttle.has_limit() && followed.partition->standing(settings_.self).is_adding;
  }
  bool is_paused(const Followed& followed, const FetchFrom& from) const { return lacks_room(*followed.partition, settings_.self, from.space, ports_.view); }
  bool await_sync(Followed& followed);  // false: there is nothing to wait for
  template <class Truncation>
  void truncate(const TopicPartition& name, Followed& followed, Truncation truncation);
  void ask_bounds(const TopicPartition& name, uint64_t turn, LeaderEpoch epoch);
  void skip_remote_records(const TopicPartition& name, uint64_t turn, LeaderEpoch epoch);
  void give_up_cutting(Followed& followed);
  Followed* still_followed(const TopicPartition& name, uint64_t turn);  // null: it is another's turn by now
  void ask_offset(const TopicPartition& name, LeaderEpoch epoch, int64_t timestamp, Function<void(Result<Offset>)> done);
  void on_topic(const FetchResponse::FetchableTopicResponse& topic, AppendsByDisk& appends);

  ReplicaFetchers& fetchers_;
  const Key key_;
  const Settings& settings_;
  const Ports& ports_;
  Loop& loop_;
  const BrokerId source_;
  const bool by_id_;  // all its partitions have topic ids; else none has
  BrokerLink link_;
  FetchRetry link_retry_;
  std::map<TopicPartition, Followed> partitions_;
  // Those that the next request may have to name anew. Of the others the session knows all, and they have nothing new to fetch.
  std::set<TopicPartition> changed_;
  MonoTime look_at_all_at_;
  int32_t settled_for_ = 0;                                 // the number of fetchers for which all partitions are known to be this one's
  FollowerSession session_;
  DiscardedOffsets discarded_;
  DiskWait disk_wait_;
  // The disks that are appending a response, each with the partitions (and their turns) that were left out of later ones.
  std::map<const void*, std::vector<std::pair<TopicPartition, uint64_t>>> blocked_disks_;
  bool in_flight_ = false;
  bool may_interrupt_ = false;    // the fetch in flight may wait for long, and has not been interrupted yet
  bool is_idle_wait_ = false;     // the leader may hold that fetch for longer than replica.fetch.wait.max.ms
  bool reports_purges_ = true;  // Every release that has heartbeats also reports purged records.
  bool has_link_failed_ = false;  // the last fetch got no response
  bool waking_ = false;
  bool holds_back_ = false;  // a partition was left out of the last request by the throttle
  bool reports_progress_ = false;  // the last request has a higher fetch offset for some partition than the one before
  Scope scope_{loop_};
  Scope::Timer timer_{scope_}, disk_timer_{scope_};
  MonoTime timer_at_;
  Mutex rate_mutex_;
  ByteRate responses_ GUARDED_BY(rate_mutex_){6, Duration::seconds(5)};
};

// Called while no request is under way. A truncation must end before another fetcher goes on: it would cut off what that one has copied by then.
void ReplicaFetchers::Fetcher::pass_on_partitions() {
  const int32_t per_source = fetchers_.per_source_;
  if (settled_for_ == per_source) return;
  bool all = true;
  for (auto at = partitions_.begin(); at != partitions_.end();) {
    auto& [name, followed] = *at;
    const bool is_busy = (guard_on("H7 e") && followed.truncating) || followed.appending || followed.syncing;
    if (is_busy) all = false;
    Fetcher* const next = is_busy ? nullptr : fetchers_.successor(name, followed.turn, key_, by_id_);
    if (!next) {
      ++at;
      continue;
    }
    if (followed.in_session) session_.forget(name, followed.partition->topic_id());
    next->post([next, name = name, moved = std::move(followed)]() mutable { next->take_over(name, std::move(moved)); });
    changed_.erase(name);
    at = partitions_.erase(at);
  }
  if (all) settled_for_ = per_source;
}

// It goes on where the other fetcher was: what was copied under this leader epoch must not be truncated as if the following began now.
void ReplicaFetchers::Fetcher::take_over(const TopicPartition& name, Followed followed) {
  if (!fetchers_.is_current(name, followed.turn)) return;
  followed.in_session = false;
  if (!guard_on("H1 c")) followed.begun = false;
  partitions_.insert_or_assign(name, std::move(followed));
  changed_.insert(name);
  on_partition_added(name);
  wake();
}

void ReplicaFetchers::Fetcher::change_all_when_due(MonoTime now) {
  if (now < look_at_all_at_) return;
  look_at_all_at_ = now + std::max(kQuietMax, Duration{kQuietPerPartition.us * std::ssize(partitions_)});
  for (const auto& [name, followed] : partitions_) changed_.insert(changed_.end(), name);
}

// nullopt: the partition is not fetched now.
std::optional<FetchFrom> ReplicaFetchers::Fetcher::fetch_from(const TopicPartition& name, Followed& followed, MonoTime now) {
  // The fetcher has one backoff timer for all partitions. It may have expired for another one, so it is set again for this one.
  if (followed.resting_until > now) wake_at(followed.resting_until);
  if (followed.truncating || followed.appending || followed.resting_until > now) return std::nullopt;
  std::optional<FetchFrom> from = followed.partition->follower().fetch_from();
  // If the partition was synced between these two calls, nothing else would wake this fetcher.
  if (!from && !await_sync(followed)) from = followed.partition->follower().fetch_from();
  if (!from) return std::nullopt;
  if (from->has_doubtful_start || (from->has_no_epochs && !followed.begun)) {
    followed.sent = *from;
    followed.truncating = true;
    // ask_bounds() may reconnect to the leader, so it runs later: the fetch that is being built holds a pointer to the current connection.
    if (from->has_doubtful_start) scope_.post([this, name, turn = followed.turn, epoch = from->leader_epoch] { ask_bounds(name, turn, epoch); });
    else truncate(name, followed, [](PartitionFollower& partition, LeaderEpoch epoch) { return partition.truncate_without_epochs(epoch); });
    return std::nullopt;
  }
  if (!followed.caught_up && ports_.throttle.holds_back(name.topic, name.partition, now, is_throttled_new_replica(followed))) {
    holds_back_ = true;
    return std::nullopt;
  }
  return from;
}

Duration ReplicaFetchers::Fetcher::wait_max() const {
  Duration wait = settings_.wait_max;
  if (reports_progress_ || disk_wait_.has_unfinished()) wait = std::min(wait, kWaitAfterRecordsMax);
  if (!ports_.throttle.has_balancer_limit()) return wait;
  // The balancer changes many leaders, and a fetch from Kafka or an earlier release cannot be interrupted for them. Nor does a fetch end
  // when the throttle lets a partition go on. So fetches are short meanwhile. The time grows with the cluster, so that all idle fetchers
  // together send at most 500 requests a second.
  const auto fetchers = std::ssize(ports_.view.get()->brokers()) * std::max(1, settings_.fetchers_per_source);
  return std::min(wait, Duration::millis(std::max<int64_t>(10, 2 * fetchers)));
}

bool ReplicaFetchers::Fetcher::is_interruptible() const {
  const ClusterViewPtr view = ports_.view.get();
  const BrokerView* leader = view->broker(source_);
  return leader != nullptr && leader->has_heartbeats;
}

// The wait is long if the session has all partitions as they are, so that only the leader or a call of wake() can bring a change. Except in a large
// cluster it is half of the timeout, so that a leader that has stopped responding is noticed as early as with short waits.
Duration ReplicaFetchers::Fetcher::idle_wait(Duration wait_max) const {
  if (!is_interruptible()) return {};
  const bool is_settled = changed_.empty() && !reports_progress_ && !disk_wait_.has_unfinished();
  return is_settled ? Duration{settings_.link.request_timeout.us / 2 * idle_fetch_factor(ports_.view.get()->brokers().size())} : wait_max;
}

// Names what changed since the session's last request; false if there is nothing to fetch now.
bool ReplicaFetchers::Fetcher::collect_wishes(FetchRequest& request) {
  const MonoTime now = loop_.now();
  session_.begin_request();
  change_all_when_due(now);
  bool any = changed_.size() < partitions_.size();
  holds_back_ = reports_progress_ = false;
  for (auto at = changed_.begin(); at != changed_.end();) {
    const auto found = partitions_.find(*at);
    const TopicPartition& name = found->first;
    Followed& followed = found->second;
    const std::optional<FetchFrom> from = fetch_from(name, followed, now);
    followed.begun = followed.begun || from.has_value();
    if (!from) {
      if (followed.in_session) session_.forget(name, followed.partition->topic_id());
      followed.in_session = false;
      ++at;
      continue;
    }
    // A partition that is behind is looked at each time while there is a throttle, which may hold it back at any time.
    at = !followed.caught_up && ports_.throttle.has_limit() ? std::next(at) : changed_.erase(at);
    any = true;
    const bool paused = is_paused(followed, *from), was_paused = std::exchange(followed.sent_paused, paused);
    const bool same = followed.in_session && paused == was_paused && followed.sent.offset == from->offset && followed.sent.leader_epoch == from->leader_epoch &&
                      followed.sent.last_fetched_epoch == from->last_fetched_epoch && followed.sent.log_start == from->log_start;
    session_.keep(name, followed.partition->topic_id());
    reports_progress_ = reports_progress_ || (followed.answered && from->offset > followed.sent.offset);
    followed.in_session = true;
    followed.sent = *from;
    if (same) continue;
    FollowerSession::Entry wish;
    wish.partition = name.partition;
    wish.current_leader_epoch = from->leader_epoch;
    wish.fetch_offset = from->offset;
    wish.last_fetched_epoch = from->last_fetched_epoch;
    wish.log_start_offset = from->log_start;
    wish.partition_max_bytes = paused ? 1 : settings_.partition_bytes_max;
    session_.add(name, followed.partition->topic_id(), wish);
  }
  session_.fill(request, [this](const std::string& topic) {
    const auto next = partitions_.lower_bound({topic, PartitionIndex(0)});
    return next != partitions_.end() && next->first.topic == topic;
  });
  return any;
}

void ReplicaFetchers::Fetcher::fetch() {
  if (in_flight_ || waits_for_disk()) return;
  pass_on_partitions();
  if (partitions_.empty()) {
    end_session(session_.id());
    return link_.drop();
  }
  // While another broker may be registered under this id, the leader would take this replica's offsets for that broker's.
  if (guard_on("H33 i") && ports_.broker_epoch.load() < 0) return wake_at(loop_.now() + kRegistrationPause);
  ClientConnection* connection = link_.to(source_);
  if (connection == nullptr) {
    end_session(session_.id());
    const FetchRetry::Decision decision = link_retry_.on_refused(ErrorCode::BROKER_NOT_AVAILABLE, loop_.now(), settings_.backoff);
    if (decision.warn)
      log_warn_every(Duration::seconds(10), "Waiting for leader broker {}: it is unavailable, so its partitions cannot be fetched", source_);
    return wake_at(loop_.now() + decision.rest);
  }
  link_retry_.on_served();
  if (discarded_.are_needed_by(partitions_)) end_session(session_.id());
  FetchRequest request;
  if (!collect_wishes(request)) {
    if (holds_back_) wake_at(loop_.now() + std::min(settings_.backoff, ports_.throttle.retry_interval_max()));
    return;  // the timer or an added partition wakes it
  }
  const int16_t version = by_id_ ? settings_.versions.fetch : kFetchVersionOfNames;
  if (version >= kFirstOfReplicaState) {
    request.replica_state.replica_id = settings_.self;
    request.replica_state.replica_epoch = BrokerEpoch(ports_.broker_epoch.load());
  } else {
    request.replica_id = settings_.self;
  }
  request.max_wait_ms = static_cast<int32_t>(wait_max().to_millis());
  request.min_bytes = settings_.bytes_min;
  request.max_bytes = settings_.response_bytes_max;
  const Duration idle = idle_wait(Duration::millis(request.max_wait_ms));
  const Duration timeout = std::max(settings_.link.request_timeout, idle + Duration{settings_.link.request_timeout.us / 2});
  request.idle_wait_ms = static_cast<int32_t>(std::min<int64_t>(idle.to_millis(), INT32_MAX));
  is_idle_wait_ = request.idle_wait_ms > request.max_wait_ms;
  in_flight_ = true;
  may_interrupt_ = is_idle_wait_ || request.max_wait_ms > kWaitAfterRecordsMax.to_millis();
  send<FetchResponse>(*connection, request, version, timeout, scope_.bind([this](Result<Answer<FetchResponse>> answer) { on_fetched(std::move(answer)); }));
  session_.on_sent();
  discarded_.clear();
}

// The request is a follower's fetch because client quotas apply to most other requests, and would mute the connection. It has no session and no
// partitions. Leaders without heartbeats are Kafka brokers or earlier releases, which would read it only after their wait.
void ReplicaFetchers::Fetcher::interrupt_fetch() {
  if (!std::exchange(may_interrupt_, false)) return;
  ClientConnection* connection = link_.to(source_);
  if (connection == nullptr || (!is_idle_wait_ && !is_interruptible())) return;
  FetchRequest request;
  request.replica_id = settings_.self;
  send<FetchResponse>(*connection, request, kFetchVersionOfNames, [](const Result<Answer<FetchResponse>>&) {});
}

void ReplicaFetchers::Fetcher::on_topic(const FetchResponse::FetchableTopicResponse& topic, AppendsByDisk& appends) {
  TopicPartition name{std::string(topic.topic), {}};
  if (name.topic.empty()) {
    const std::string* known = session_.topic_name(topic.topic_id);
    if (known == nullptr) return;
    name.topic = *known;
  }
  for (const Response& data : topic.partitions) {
    name.partition = data.partition_index;
    const auto found = partitions_.find(name);
    if (found == partitions_.end())
      discarded_.add(name, data);  // it may be followed again before the next request
    else if (topic.topic_id.is_zero() || found->second.partition->topic_id() == topic.topic_id)
      on_partition(found->first, found->second, data, appends);
  }
}

void ReplicaFetchers::Fetcher::on_fetched(Result<Answer<FetchResponse>> answer) {
  in_flight_ = false;
  const bool had_link_failed = std::exchange(has_link_failed_, !answer);
  const ErrorCode error = answer ? answer->message.error_code : answer.code();
  if (error != ErrorCode::NONE) {
    const bool session_lost = error == ErrorCode::FETCH_SESSION_ID_NOT_FOUND || error == ErrorCode::INVALID_FETCH_SESSION_EPOCH ||
                              error == ErrorCode::FETCH_SESSION_TOPIC_ID_ERROR;
    end_session(answer ? 0 : session_.id());  // A late copy of the request then finds no session.
    if (session_lost) return wake();
    log_warn_every(Duration::seconds(10), "Error in response for fetch request: fetching from broker {} failed. Retrying. Cause: {}", source_,
                   answer ? std::string(name(error)) : answer.error().message);
    // A single lost connection does not show that the leader is in trouble, and acks=all waits meanwhile.
    const bool is_first_loss = !answer && !had_link_failed;
    return wake_at(loop_.now() + (is_first_loss ? std::min(FetchRetry::kFirstRest, settings_.backoff) : settings_.backoff));
  }
  {
    const MonoTime now = loop_.now();
    MutexLock lock(rate_mutex_);
    responses_.record(1, now);
  }
  const auto kept = std::make_shared<const Answer<FetchResponse>>(*std::move(answer));
  const FetchResponse& response = kept->message;
  if (!session_.on_response(response.session_id)) end_session();
  if (const ClusterViewPtr view = ports_.view.get(); view->is_live(source_)) reports_purges_ = view->broker(source_)->has_heartbeats;
  AppendsByDisk appends;
  for (const auto& topic : response.responses) on_topic(topic, appends);
  for (auto& [disk, of_disk] : appends) append(kept, disk, std::move(of_disk));
  wake();
}

void ReplicaFetchers::Fetcher::on_partition(const TopicPartition& name, Followed& followed, const Response& data, AppendsByDisk& appends) {
  changed_.insert(name);
  if (followed.appending) return;
  const LeaderEpoch sent_under = followed.sent.leader_epoch;
  const auto now_from = followed.partition->follower().fetch_from();
  const bool is_answer = now_from && now_from->leader_epoch == sent_under && now_from->offset == followed.sent.offset;  // to the question asked last
  if (!now_from || (guard_on("H7 c") && !is_answer)) return discarded_.add(name, data);
  switch (data.error_code) {
    case ErrorCode::NONE: break;
    case ErrorCode::OFFSET_OUT_OF_RANGE:
      followed.truncating = true;
      return guard_on("H21 e") ? ask_bounds(name, followed.turn, sent_under) : rest(followed);
    case ErrorCode::OFFSET_MOVED_TO_TIERED_STORAGE:
      if (is_paused(followed, *now_from)) return rest(followed, kFullDiskPause);
      followed.truncating = true;
      return skip_remote_records(name, followed.turn, sent_under);
    default: {
      report_refusal(data.error_code, source_, ApiKey::FETCH, settings_.link.user);
      const FetchRetry::Decision decision = followed.retry.on_refused(data.error_code, loop_.now(), settings_.backoff);
      if (decision.warn)
        log_warn_every(Duration::seconds(10), "Leader broker {} does not serve {} to this follower: {}. Retrying", source_, name,
                       quokka::name(data.error_code));
      return rest(followed, decision.rest);
    }
  }
  followed.retry.on_served();
  followed.was_out_of_range = false;
  const bool was_around_the_end = std::exchange(followed.was_around_the_end, false);
  if (guard_on("H9") && (data.diverging_epoch.epoch >= 0 || data.diverging_epoch.end_offset.value >= 0)) {
    discarded_.add(name, data);
    if (data.purged_end.value > 0)
      return truncate(name, followed, [](PartitionFollower& partition, LeaderEpoch epoch) { return partition.copy_again(epoch); });
    const EpochEnd leader{LeaderEpoch(data.diverging_epoch.epoch), data.diverging_epoch.end_offset};
    return truncate(name, followed, [name, leader, start = data.log_start_offset](PartitionFollower& partition, LeaderEpoch epoch) {
      const Offset end = partition.log_end();
      const Status status = partition.truncate_diverging(epoch, leader, start);
      if (partition.log_end() < end)
        log_info("Truncated {} from offset {} to {}: its log diverges from the leader's log at leader epoch {}, which ends at offset {} there", name,
                 end, partition.log_end(), leader.epoch, leader.end_offset);
      return status;
    });
  }
  const Bytes records = data.records.bytes.value_or(Bytes());
  if (!records.empty() && is_paused(followed, *now_from)) {
    (void)followed.partition->follower().append_fetched(sent_under, {}, data.high_watermark, data.log_start_offset);
    followed.caught_up = false;
    return rest(followed, kFullDiskPause);
  }
  if (!records.empty() && followed.partition->follower().detect_missed_purge({source_, reports_purges_, data.purged_end}, records, data.high_watermark))
    return truncate(name, followed, [](PartitionFollower& partition, LeaderEpoch epoch) { return partition.copy_again_if_room(epoch); });
  if (!records.empty() && followed.partition->follower().begin_before_the_end(records)) {
    log_info_every(Duration::seconds(10),
                   "Truncating {} to the start of a batch: the leader has one batch around offset {}, where this replica's log ends", name,
                   followed.sent.offset);
    followed.was_around_the_end = true;
    if (was_around_the_end) rest(followed);  // the cut before this one did not help
    return truncate(name, followed,
                    [copy = std::vector<uint8_t>(records.begin(), records.end()), high_watermark = data.high_watermark,
                     log_start = data.log_start_offset, purged_end = data.purged_end](PartitionFollower& partition, LeaderEpoch epoch) {
                      return partition.append_around_the_end(epoch, copy, high_watermark, log_start, purged_end);
                    });
  }
  if (records.empty())
    return on_appended(name, followed, data, followed.partition->follower().append_fetched(sent_under, {}, data.high_watermark, data.log_start_offset));
  followed.appending = true;
  const void* const disk = followed.partition->log()->queue_append();
  auto of_disk = std::ranges::find(appends, disk, &AppendsByDisk::value_type::first);
  if (of_disk == appends.end()) of_disk = appends.insert(of_disk, {disk, {}});
  of_disk->second.push_back({followed.partition, followed.turn, sent_under, &data, {}});
}

void ReplicaFetchers::Fetcher::append(const std::shared_ptr<const Answer<FetchResponse>>& answer, const void* disk, std::vector<Append> appends) {
  if (const auto blocked = blocked_disks_.find(disk); blocked != blocked_disks_.end()) {
    // Their records are fetched again later, so that a blocked disk holds on to only one response.
    for (const Append& each : appends) {
      each.partition->log()->end_queued_appends(1);
      blocked->second.emplace_back(each.partition->name(), each.turn);
    }
    return;
  }
  blocked_disks_.try_emplace(disk);
  auto then = scope_.bind([this, disk, round = disk_wait_.begin(loop_.now())](const std::vector<Append>& appended) {
    on_disk_appended(disk, appended);
    on_disk_done(round);
  });
  loop_.run_disk_work(disk, [&loop = loop_, answer, appends = std::move(appends), then = std::move(then)]() mutable {
    for (const Append& each : appends) each.partition->follower().prepare_append(each.sent_under, *each.data->records.bytes, each.data->high_watermark);
    for (Append& each : appends) {
      each.status = each.partition->follower().append_fetched(each.sent_under, *each.data->records.bytes, each.data->high_watermark,
                                                              each.data->log_start_offset, each.data->purged_end);
      each.partition->log()->end_queued_appends(1);
    }
    loop.post([answer = std::move(answer), appends = std::move(appends), then = std::move(then)]() mutable { then(appends); });
  });
}

void ReplicaFetchers::Fetcher::on_disk_appended(const void* disk, const std::vector<Append>& appends) {
  for (const Append& each : appends) {
    if (each.status.code() == ErrorCode::FENCED_LEADER_EPOCH) discarded_.add_despite_records(each.partition->name(), *each.data);
    Followed* followed = still_followed(each.partition->name(), each.turn);
    if (followed == nullptr) continue;
    followed->appending = false;
    on_appended(each.partition->name(), *followed, *each.data, each.status);
  }
  const auto left_out = blocked_disks_.extract(disk);
  for (const auto& [name, turn] : left_out.mapped())
    if (Followed* followed = still_followed(name, turn)) followed->appending = false;
}

void ReplicaFetchers::Fetcher::on_appended(const TopicPartition& name, Followed& followed, const Response& data, const Status& status) {
  const size_t bytes = data.records.size();
  if (!status) discarded_.add(name, data);
  if (!status && status.code() != ErrorCode::FENCED_LEADER_EPOCH) {
    log_error_every(Duration::seconds(10), "Error while processing fetched data: records from broker {} for {} cannot be appended: {}", source_, name,
                    status.error().message);
    rest(followed);
  }
  if (status && (bytes > 0 || !followed.answered)) {
    followed.answered = true;
    followed.caught_up = followed.partition->follower().log_end() >= data.high_watermark;
    fetchers_.bytes_in_.mark(bytes);
    ports_.throttle.record(name.topic, name.partition, bytes, loop_.now(), !followed.caught_up && is_throttled_new_replica(followed));
  }
  await_sync(followed);
}

bool ReplicaFetchers::Fetcher::await_sync(Followed& followed) {
  if (followed.syncing) return true;
  auto then = scope_.bind([this, name = followed.partition->name(), turn = followed.turn, round = disk_wait_.round()] {
    if (Followed* still = still_followed(name, turn)) still->syncing = false;
    on_disk_done(round);
  });
  followed.syncing = followed.partition->follower().await_sync([&loop = loop_, then = std::move(then)](ErrorCode) { loop.post(then); });
  if (followed.syncing) disk_wait_.begin(loop_.now());
  return followed.syncing;
}

void ReplicaFetchers::Fetcher::on_disk_done(DiskWait::Round round) {
  disk_wait_.end(round);
  wake();
}

bool ReplicaFetchers::Fetcher::waits_for_disk() {
  const std::optional<MonoTime> until = disk_wait_.hold_until(loop_.now());
  if (!until) return false;
  if (disk_timer_.is_pending()) return true;
  disk_timer_.call_at(*until, [this] {
    if (disk_wait_.is_waiting()) wake();
  });
  return true;
}

template <class Truncation>
void ReplicaFetchers::Fetcher::truncate(const TopicPartition& name, Followed& followed, Truncation truncation) {
  followed.truncating = true;
  auto work = [name, partition = followed.partition, epoch = followed.sent.leader_epoch, truncation]() mutable {
    const Status status = truncation(partition->follower(), epoch);
    if (!status && status.code() != ErrorCode::FENCED_LEADER_EPOCH)
      log_error_every(Duration::seconds(10), "Failed to truncate the log of {} to match the leader's log: {}", name, status.error().message);
    return !status;
  };
  scope_.on_pool(ports_.pool, std::move(work), [this, name, turn = followed.turn](bool failed) {
    Followed* still = still_followed(name, turn);
    if (still == nullptr) return;
    still->truncating = false;
    if (failed) rest(*still);
    wake();
  });
}

// The leader does not have the offset asked for: where does its log lie?
void ReplicaFetchers::Fetcher::ask_bounds(const TopicPartition& name, uint64_t turn, LeaderEpoch epoch) {
  ask_offset(name, epoch, OffsetLookup::kLatest, [this, name, turn, epoch](Result<Offset> latest) {
    Followed* followed = still_followed(name, turn);
    if (followed == nullptr) return;
    if (!latest) return give_up_cutting(*followed);
    ask_offset(name, epoch, OffsetLookup::kEarliest, [this, name, turn, latest = *latest](Result<Offset> earliest) {
      Followed* still = still_followed(name, turn);
      if (still == nullptr) return;
      if (!earliest) return give_up_cutting(*still);
      if (std::exchange(still->was_out_of_range, true)) rest(*still);  // the cut before this one did not help
      if (!still->sent.has_doubtful_start)
        log_warn_every(Duration::seconds(10), "The fetch offset of {} is out of range: the leader's log has offsets [{}, {}). Resetting the fetch offset",
                       name, *earliest, latest);
      truncate(name, *still, [start = *earliest, latest](PartitionFollower& p, LeaderEpoch sent_under) {
        return p.truncate_out_of_range(sent_under, start, latest);
      });
    });
  });
}

void ReplicaFetchers::Fetcher::give_up_cutting(Followed& followed) {
  followed.truncating = false;
  rest(followed);
}

ReplicaFetchers::Fetcher::Followed* ReplicaFetchers::Fetcher::still_followed(const TopicPartition& name, uint64_t turn) {
  const auto found = partitions_.find(name);
  return found == partitions_.end() || (guard_on("H7 d") && found->second.turn != turn) ? nullptr : &found->second;
}

void ReplicaFetchers::Fetcher::ask_offset(const TopicPartition& name, LeaderEpoch epoch, int64_t timestamp, Function<void(Result<Offset>)> done) {
  request_leader_offset({link_.to(source_), settings_.self, name, epoch}, settings_.versions.list_offsets, timestamp, scope_.bind(std::move(done)));
}

void ReplicaFetchers::Fetcher::skip_remote_records(const TopicPartition& name, uint64_t turn, LeaderEpoch epoch) {
  request_remote_prefix({link_.to(source_), settings_.self, name, epoch}, scope_.bind([this, name, turn](Result<RemotePrefix> remote) {
    Followed* followed = still_followed(name, turn);
    if (followed == nullptr) return;
    if (!remote) {
      log_warn_every(Duration::seconds(10), "Failed to get the local log start offset of {} from its leader: {}. Retrying", name, remote.error().message);
      return give_up_cutting(*followed);
    }
    truncate(name, *followed, [prefix = *std::move(remote)](PartitionFollower& partition, LeaderEpoch sent_under) {
      return partition.restart_after(sent_under, prefix);
    });
  }));
}

ReplicaFetchers::ReplicaFetchers(Settings settings, Ports ports)
    : settings_(std::move(settings)),
      ports_(std::move(ports)),
      per_source_(settings_.fetchers_per_source),
      bytes_in_(ports_.metrics.meter("kafka_server_BrokerTopicMetrics", "ReplicationBytesInPerSec")) {}

ReplicaFetchers::~ReplicaFetchers() = default;

// Leaders are assigned to brokers in turn, so a broker leads every second or third partition of a topic. Their hashes are mixed, or they would all
// have the same remainder, and the same fetcher.
size_t ReplicaFetchers::fetcher_of(const TopicPartition& partition, int32_t fetchers_per_source) {
  uint64_t mixed = std::hash<TopicPartition>()(partition);
  for (const uint64_t factor : {0xFF51AFD7ED558CCD, 0xC4CEB9FE1A85EC53}) mixed = (mixed ^ (mixed >> 33)) * factor;  // as MurmurHash3 ends
  return (mixed ^ (mixed >> 33)) % static_cast<size_t>(fetchers_per_source);
}

ReplicaFetchers::Fetcher* ReplicaFetchers::fetcher_at(const Key& key, bool by_id) {
  std::unique_ptr<Fetcher>& fetcher = fetchers_[key];
  if (!fetcher) {
    const size_t lane = (static_cast<size_t>(std::get<BrokerId>(key).value) + std::get<size_t>(key)) % ports_.lanes.size();
    fetcher = std::make_unique<Fetcher>(*this, key, by_id, ports_.lanes[lane]);
  }
  return fetcher.get();
}

void ReplicaFetchers::follow(PartitionPtr partition, BrokerId leader) {
  const TopicPartition name = partition->name();
  unfollow(name);
  const bool by_id = !partition->topic_id().is_zero() && settings_.versions.fetch > kFetchVersionOfNames;
  const Key key{leader, index_of(name), by_id || !guard_on("H17 f")};
  Fetcher* fetcher = nullptr;
  uint64_t turn = 0;
  {
    MutexLock lock(mutex_);
    if (stopped_) return;
    fetcher = fetcher_at(key, by_id);
    turn = ++turns_;
    assigned_.insert_or_assign(name, Assignment{key, turn});
  }
  fetcher->post([fetcher, partition = std::move(partition), turn]() mutable { fetcher->add(std::move(partition), turn); });
}

void ReplicaFetchers::unfollow(const TopicPartition& name) {
  Fetcher* fetcher = nullptr;
  {
    MutexLock lock(mutex_);
    const auto found = assigned_.find(name);
    if (found == assigned_.end()) return;
    fetcher = fetchers_.at(found->second.key).get();
    assigned_.erase(found);
  }
  fetcher->post([fetcher, name] { fetcher->remove(name); });
}

bool ReplicaFetchers::is_current(const TopicPartition& name, uint64_t turn) {
  MutexLock lock(mutex_);
  const auto found = assigned_.find(name);
  return !stopped_ && found != assigned_.end() && found->second.turn == turn;
}

ReplicaFetchers::Fetcher* ReplicaFetchers::successor(const TopicPartition& name, uint64_t turn, const Key& key, bool by_id) {
  const Key wanted{std::get<BrokerId>(key), index_of(name), std::get<bool>(key)};
  if (wanted == key) return nullptr;
  MutexLock lock(mutex_);
  const auto found = assigned_.find(name);
  if (stopped_ || found == assigned_.end() || found->second.turn != turn) return nullptr;  // it will be removed here
  found->second.key = wanted;
  return fetcher_at(wanted, by_id);
}

void ReplicaFetchers::resize(int32_t fetchers_per_source) {
  if (per_source_.exchange(fetchers_per_source) == fetchers_per_source) return;
  std::vector<Fetcher*> all;
  {
    MutexLock lock(mutex_);
    for (const auto& [key, fetcher] : fetchers_) all.push_back(fetcher.get());
  }
  for (Fetcher* fetcher : all) fetcher->post([fetcher] { fetcher->on_resized(); });
}

void ReplicaFetchers::reconnect(BrokerId source) {
  MutexLock lock(mutex_);
  for (const auto& [key, each] : fetchers_)
    if (std::get<BrokerId>(key) == source && !stopped_) each->post([fetcher = each.get()] { fetcher->reconnect(); });
}

void ReplicaFetchers::collect(MetricSink& sink, MonoTime now) {
  std::map<Key, Fetcher*> in_use;
  {
    MutexLock lock(mutex_);
    for (const auto& [name, assignment] : assigned_)
      if (Fetcher*& fetcher = in_use[assignment.key]; !fetcher) fetcher = fetchers_.at(assignment.key).get();
  }
  std::optional<double> slowest;
  for (const auto& [key, fetcher] : in_use) {
    const double rate = fetcher->response_rate(now);
    slowest = std::min(slowest.value_or(rate), rate);
  }
  sink.gauge("kafka_server_ReplicaFetcherManager", "MinFetchRate", {{"clientId", "Replica"}}, slowest.value_or(0));
}

void ReplicaFetchers::stop(Task stopped) {
  std::vector<Fetcher*> all;
  {
    MutexLock lock(mutex_);
    stopped_ = true;
    for (const auto& [key, fetcher] : fetchers_) all.push_back(fetcher.get());
  }
  struct Stopping {
    std::atomic<size_t> left{0};
    Task stopped;
  };
  const auto stopping = std::make_shared<Stopping>();
  stopping->left = all.size() + 1;
  stopping->stopped = std::move(stopped);
  const auto one_less = [stopping] {
    if (--stopping->left == 0) stopping->stopped();
  };
  for (Fetcher* fetcher : all) {
    fetcher->post([fetcher, one_less] {
      fetcher->remove_all();
      one_less();
    });
  }
  one_less();
}

}  // namespace quokka
