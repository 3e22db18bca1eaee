#include "broker/link/local_mirrors.h"

#include <utility>

#include "broker/link/offset_rewind.h"
#include "broker/link/offset_writer.h"
#include "broker/link/source_queries.h"
#include "broker/link/tail_readers.h"
#include "broker/peers/producer_ids.h"
#include "broker/replica/replica_table.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/log.h"

namespace quokka::links {
namespace {

// A disk that hangs must not hold up a failover.
constexpr Duration kMarkWriteWait = Duration::seconds(1);
constexpr Duration kMarkRetryDelay = Duration::seconds(1);

// Returns the mirrors that are marked although the link does not have them as promoted.
std::vector<Uuid> forgotten_promotions(const Link& link, const std::set<Uuid>& marked) {
  std::vector<Uuid> ids;
  for (const auto& [topic, mirror] : link.mirrors)
    if (mirror.state != MirrorState::promoted && marked.contains(mirror.id))
      ids.push_back(mirror.id);
  return ids;
}

LinkPtr with_marks(const LinkPtr& link, const std::set<Uuid>& marked) {
  if (forgotten_promotions(*link, marked).empty()) return link;
  Link corrected = *link;
  for (auto& [topic, mirror] : corrected.mirrors)
    if (marked.contains(mirror.id)) mirror.state = MirrorState::promoted;
  return std::make_shared<const Link>(std::move(corrected));
}

}  // namespace

LocalMirrors::LocalMirrors(NodeContext& context, LinkStore& store, LinkMetrics& metrics)
    : context_(context), store_(store), metrics_(metrics), scope_(context.loop()) {
  for (const LoopWithStreams& each : context.ports().loops)
    hosts_.push_back(std::make_unique<MirrorHost>(context, each.loop, rewinder_));
}

size_t LocalMirrors::host_of(const std::string& link) const {
  return crc32c(bytes_of(link)) % hosts_.size();
}

void LocalMirrors::prepare(StepDone done) {
  const std::vector<Uuid> marks = context_.services().get<LogDirectories>().promoted_mirrors();
  marked_.insert(marks.begin(), marks.end());
  has_marks_ = true;
  spawn(scope_, read_links(), std::move(done));
}

Async<Status> LocalMirrors::read_links() {
  Awaited<Status> read(context_.loop());
  store_.refresh(read.callback());
  const Status status = co_await read;
  if (!awaits_marks_) co_return status;
  Awaited<> marked(context_.loop());
  awaiting_marks_.emplace_back(marked.callback());
  co_await marked;
  co_return status;
}

void LocalMirrors::apply() {
  if (!has_marks_ || awaits_marks_ || scope_.is_closed()) return;
  std::vector<Uuid> unmarked;
  for (const auto& [name, link] : store_.links())
    for (const auto& [topic, mirror] : link->mirrors)
      if (mirror.state == MirrorState::promoted && !marked_.contains(mirror.id))
        unmarked.push_back(mirror.id);
  if (!unmarked.empty() && !is_writing_marks_) return write_marks(unmarked);
  put_into_effect(store_.links());
  for (Task& waiting : std::exchange(awaiting_marks_, {})) waiting();
}

void LocalMirrors::write_marks(const std::vector<Uuid>& ids) {
  is_writing_marks_ = awaits_marks_ = true;
  marks_timer_.call_after(kMarkWriteWait, [this] { end_wait_for_marks(); });
  auto on_written = [this, ids](const Status& status) {
    if (status) {
      marked_.insert(ids.begin(), ids.end());
      is_writing_marks_ = false;
      marks_timer_.cancel();
    } else {
      log_warn_every(Duration::seconds(10),
                     "Cannot record the promotion of {} mirrors, so they still reject writes: {}",
                     ids.size(), status.error().message);
      marks_timer_.call_after(kMarkRetryDelay, [this] {
        is_writing_marks_ = false;
        apply();
      });
    }
    end_wait_for_marks();
  };
  context_.services().get<LogDirectories>().store_promoted_mirrors(
      ids, scope_.bind(std::move(on_written)));
}

void LocalMirrors::end_wait_for_marks() {
  awaits_marks_ = false;
  apply();
}

void LocalMirrors::put_into_effect(const LinkTable& stored) {
  // A new link has moved the next ids away from those of its source.
  const auto is_new = [this](const auto& each) {
    const auto known = effective_.find(each.first);
    return each.second->source_cluster_id !=
           (known == effective_.end() ? "" : known->second->source_cluster_id);
  };
  if (std::ranges::any_of(stored, is_new)) context_.services().get<ProducerIds>().discard_blocks();
  const bool had_links = !std::exchange(effective_, {}).empty();
  MirroredTopics::Links read_only, fenced;
  std::set<TopicId> known;
  std::vector<LinkTable> by_host(hosts_.size());
  for (const auto& [name, link] : stored) {
    const LinkPtr effective = with_marks(link, marked_);
    effective_[name] = by_host[host_of(name)][name] = effective;
    for (const auto& [topic, mirror] : effective->mirrors) {
      known.insert(mirror.topic_id);
      if (!marked_.contains(mirror.id)) read_only[mirror.topic_id] = name;
    }
    for (const auto& [topic, id] : link->fenced) fenced[id] = name;
  }
  context_.services().get<LogDirectories>().store_mirrors(read_only, known);
  if (stored.empty() && !had_links) return;
  context_.services().get<ReplicaTable>().mirrors().set(std::move(read_only), std::move(fenced));
  const int64_t bytes_max =
      context_.ports().request_memory_bytes / 2 / std::max<int64_t>(1, std::ssize(stored));
  metrics_.keep_only(effective_);
  for (size_t i = 0; i < hosts_.size(); ++i)
    hosts_[i]->loop().post([&host = *hosts_[i], links = std::move(by_host[i]), bytes_max] {
      host.set_links(links, bytes_max);
    });
}

void LocalMirrors::ask_host(const LinkOrders& orders, MirrorHost::Reported done) {
  MirrorHost& host = *hosts_[host_of(orders.link)];
  host.loop().post(
      [&host, orders, done = std::move(done)]() mutable { host.obey(orders, std::move(done)); });
}

void LocalMirrors::update_metrics() {
  for (const auto& [name, link] : effective_) {
    ask_host({name}, [this, of = link](std::vector<MirrorProgress> mirrors) {
      scope_.post([this, of, mirrors = std::move(mirrors)] {
        if (effective_.contains(of->name)) metrics_.set_progress(*of, mirrors);
      });
    });
  }
}

void LocalMirrors::obey(LinkOrders orders, Function<void(Result<OrderResults>)> done) {
  if (scope_.is_closed()) return done(Error{ErrorCode::BROKER_NOT_AVAILABLE, "it is stopping"});
  spawn(scope_, perform(std::move(orders)), std::move(done));
}

Async<OrderResults> LocalMirrors::perform(LinkOrders orders) {
  const auto find_link = [&] {
    return effective_.contains(orders.link) ? effective_.at(orders.link) : nullptr;
  };
  LinkPtr link = find_link();
  if (orders.revision > (link ? link->revision : 0)) {
    [[maybe_unused]] const Status read = co_await read_links();
    link = find_link();
  }
  OrderResults results{.revision = link ? link->revision : 0, .is_current = true};
  if (const LinkPtr stored = store_.find(orders.link))
    results.promoted = forgotten_promotions(*stored, marked_);
  if (link) results.cuts = rewinder_.unconfirmed_cuts(*link);
  if (orders.awaits_rewind)
    results.rewind = co_await rewind_before_truncation(context_, orders.cuts);
  else
    rewinder_.on_relayed(orders.cuts);
  if (orders.awaits_fsync) {
    const bool is_synced = co_await fsync_group_offsets(context_);
    results.has_failed_fsync = !is_synced;
  }
  if (orders.forgets_lost_mirrors)
    context_.services().get<LogDirectories>().forget_lost_mirrors(orders.link);
  std::vector<Async<GroupOutcome>> writes;
  if (link && link->revision >= orders.revision)
    for (const CopiedGroup& group : orders.groups)
      writes.push_back(write_copied_offsets(context_, link, group));
  for (int32_t index = 0; index < std::ssize(orders.groups); ++index) {
    GroupOutcome outcome = GroupOutcome::failed;
    if (!writes.empty()) outcome = co_await writes[static_cast<size_t>(index)];
    if (outcome == GroupOutcome::written) continue;
    (outcome == GroupOutcome::failed ? results.failed_groups : results.kept_groups)
        .push_back(index);
    if (outcome == GroupOutcome::overtaken) results.overtaken_groups.push_back(index);
  }
  if (orders.wants_progress) {
    Awaited<std::vector<MirrorProgress>> reported(context_.loop());
    ask_host(orders, reported.callback());
    results.mirrors = co_await reported;
  }
  if (!orders.forks.empty()) results.survey = co_await survey_tails(context_, orders.forks);
  if (orders.candidate) {
    const Status usable = co_await check_candidate(*orders.candidate);
    if (!usable) results.connection_error = usable.error().message;
  }
  co_return results;
}

Async<Status> LocalMirrors::check_candidate(const Link& candidate) {
  if (candidates_ >= kLinksMax)
    co_return invalid_request("Too many links are being checked at once.");
  ++candidates_;
  SourceClient source(context_, context_.loop(), candidate);
  const Status status = co_await check_connections(source);
  --candidates_;
  co_return status;
}

void LocalMirrors::stop(Task done) {
  scope_.close();
  rewinder_.stop();
  const auto gathering = Gathering::begin(context_.loop(), std::move(done));
  for (const std::unique_ptr<MirrorHost>& each : hosts_)
    each->loop().post([&host = *each, stopped = gathering->expect()]() mutable {
      host.stop(std::move(stopped));
    });
  gathering->all_are_asked();
}

}  // namespace quokka::links
