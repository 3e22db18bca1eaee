#include "broker/link/local_mirrors.h"

#include <utility>

#include "broker/link/connection_check.h"
#include "broker/link/offset_clamp.h"
#include "broker/link/offset_writer.h"
#include "broker/link/tail_survey.h"
#include "broker/peers/producer_ids.h"
#include "broker/replica/replica_table.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/log.h"

namespace quokka::links {
namespace {

// A disk that hangs must not hold up a failover.
constexpr Duration kMarkWriteWait = Duration::seconds(1);
constexpr Duration kMarkRetryDelay = Duration::seconds(1);
// A cut is reported for this long, so that it also reaches a coordinator that was loading.
constexpr Duration kCutLifetime = Duration::seconds(120);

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
    hosts_.push_back(std::make_unique<MirrorHost>(context, each.loop, [this](MirrorCut cut) {
      scope_.post([this, cut = std::move(cut)] { own_cuts_[cut] = context_.loop().now(); });
    }));
}

size_t LocalMirrors::host_of(const std::string& link) const {
  return crc32c(bytes_of(link)) % hosts_.size();
}

void LocalMirrors::prepare(StepDone done) {
  const std::vector<Uuid> marks = context_.services().get<LogDirectories>().promoted_mirrors();
  marked_.insert(marks.begin(), marks.end());
  has_marks_ = true;
  store_.refresh([this, done = std::move(done)](Status status) mutable {
    awaiting_marks_.push_back([status = std::move(status), done = std::move(done)]() mutable {
      done(std::move(status));
    });
    apply();
  });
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
  if (stored.empty() && effective_.empty()) return;
  // LinkSetup has moved the next ids away from those of the source.
  if (std::ranges::any_of(stored,
                          [this](const auto& each) { return !effective_.contains(each.first); }))
    context_.services().get<ProducerIds>().discard_blocks();
  effective_.clear();
  MirroredTopics::Links read_only;
  std::vector<LinkTable> by_host(hosts_.size());
  for (const auto& [name, link] : stored) {
    const LinkPtr effective = with_marks(link, marked_);
    effective_[name] = by_host[host_of(name)][name] = effective;
    for (const auto& [topic, mirror] : effective->mirrors)
      if (!marked_.contains(mirror.id)) read_only[mirror.topic_id] = name;
  }
  context_.services().get<ReplicaTable>().mirrors().set(std::move(read_only));
  metrics_.keep_only(effective_);
  for (size_t i = 0; i < hosts_.size(); ++i)
    hosts_[i]->loop().post(
        [&host = *hosts_[i], links = std::move(by_host[i])] { host.set_links(links); });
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

void LocalMirrors::obey(LinkOrders orders, Function<void(OrderResults)> done) {
  const auto known = effective_.find(orders.link);
  if (orders.revision <= (known == effective_.end() ? 0 : known->second->revision))
    return perform(orders, std::move(done));
  store_.refresh([this, orders = std::move(orders), done = std::move(done)](const Status&) mutable {
    Task go_on = [this, orders = std::move(orders), done = std::move(done)]() mutable {
      perform(orders, std::move(done));
    };
    if (!awaits_marks_) return go_on();
    awaiting_marks_.push_back(std::move(go_on));
  });
}

void LocalMirrors::perform(const LinkOrders& orders, Function<void(OrderResults)> done) {
  const auto results = std::make_shared<OrderResults>();
  const auto gathering = Gathering::begin(
      context_.loop(), [results, done = std::move(done)]() mutable { done(std::move(*results)); });
  const auto known = effective_.find(orders.link);
  const LinkPtr link = known == effective_.end() ? nullptr : known->second;
  results->revision = link ? link->revision : 0;
  if (const LinkPtr stored = store_.find(orders.link))
    results->promoted = forgotten_promotions(*stored, marked_);
  for (const auto& [cut, at] : own_cuts_)
    if (link && link->mirrors.contains(cut.topic)) results->cuts.push_back(cut);
  clamp_offsets(orders.cuts);
  if (orders.wants_progress)
    ask_host(orders, gathering->expect<std::vector<MirrorProgress>>(
                         [results](auto mirrors) { results->mirrors = std::move(mirrors); }));
  for (int32_t index = 0; index < std::ssize(orders.groups); ++index) {
    auto note = gathering->expect<GroupOutcome>([results, index](GroupOutcome outcome) {
      if (outcome == GroupOutcome::kept) results->kept_groups.push_back(index);
      if (outcome == GroupOutcome::failed) results->failed_groups.push_back(index);
    });
    if (results->revision < orders.revision || !link)
      note(GroupOutcome::failed);
    else
      write_copied_offsets(context_, link, orders.groups[static_cast<size_t>(index)],
                           std::move(note));
  }
  if (!orders.forks.empty())
    survey_tails(context_, orders.forks, gathering->expect<TailSurvey>([results](TailSurvey found) {
      results->survey = std::move(found);
    }));
  if (orders.candidate)
    check_candidate(*orders.candidate, gathering->expect<Status>([results](const Status& status) {
      if (!status) results->connection_error = status.error().message;
    }));
  gathering->all_are_asked();
}

void LocalMirrors::clamp_offsets(std::vector<MirrorCut> cuts) {
  const MonoTime now = context_.loop().now();
  std::erase_if(own_cuts_, [now](const auto& each) { return now - each.second > kCutLifetime; });
  std::erase_if(clamped_cuts_,
                [now](const auto& each) { return now - each.second > kCutLifetime; });
  std::erase_if(cuts,
                [&](const MirrorCut& cut) { return !clamped_cuts_.emplace(cut, now).second; });
  if (cuts.empty()) return;
  clamp_group_offsets(context_.services().get<GroupCoordinator>(), context_.loop(), cuts,
                      scope_.bind([this, cuts](bool is_complete) {
                        if (is_complete) return;
                        for (const MirrorCut& cut : cuts) clamped_cuts_.erase(cut);
                      }));
}

void LocalMirrors::check_candidate(const Link& candidate, Function<void(Status)> done) {
  if (candidates_.size() >= kLinksMax)
    return done(invalid_request("Too many links are being checked at once."));
  const auto source = candidates_.emplace(candidates_.end(), context_, context_.loop(), candidate);
  check_connections(*source, [this, source, done = std::move(done)](Status status) mutable {
    scope_.post([this, source] { candidates_.erase(source); });
    done(std::move(status));
  });
}

void LocalMirrors::stop(Task done) {
  scope_.close();
  candidates_.clear();
  const auto gathering = Gathering::begin(context_.loop(), std::move(done));
  for (const std::unique_ptr<MirrorHost>& each : hosts_)
    each->loop().post([&host = *each, stopped = gathering->expect()]() mutable {
      host.stop(std::move(stopped));
    });
  gathering->all_are_asked();
}

}  // namespace quokka::links
