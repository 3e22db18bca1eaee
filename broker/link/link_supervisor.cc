#include "broker/link/link_supervisor.h"

#include <utility>

#include "broker/link/acl_sync.h"
#include "broker/link/mirror_commands.h"
#include "broker/link/source_watch.h"
#include "coord/link/command_rules.h"
#include "coord/link/link_report.h"
#include "coord/link/topic_selection.h"

namespace quokka::links {
namespace {

constexpr Duration kSupervisorTick = Duration::millis(250), kPollInterval = Duration::seconds(5);
constexpr Duration kPromotionPollInterval = Duration::seconds(1), kFreshFor = Duration::millis(200);
constexpr Duration kSyncRetryMax = Duration::seconds(2),
                   kReversedWatchInterval = Duration::seconds(30);
// A failover must not depend on the source.
constexpr Duration kSourceCheckMax = Duration::seconds(3);

}  // namespace

LinkSupervisor::LinkSupervisor(NodeContext& context, LinkStore& store, LinkPtr link)
    : control_(context, store, link),
      topics_(control_),
      offsets_(control_),
      configs_(control_, offsets_.ledger()),
      topic_task_(link->name, "topics", context.loop(), [this] { return topics_.run(); }),
      config_task_(link->name, "configs", context.loop(), [this] { return configs_.run(); }),
      offset_task_(link->name, "offsets", context.loop(), [this] { return offsets_.run(); }),
      acl_task_(link->name, "acls", context.loop(), [this] { return sync_acls(control_); }),
      deletion_task_(link->name, "the deletion of mirrors", context.loop(),
                     [this] { return topics_.forget_deleted_topics(); }),
      watch_task_(link->name, "the state of its former source", context.loop(),
                  [this] { return watch_former_source(control_); }),
      promoter_(control_, {[this] { return topic_task_.run(); },
                           [this](const auto& topics) { return sync_for_the_last_time(topics); },
                           [this](const auto& topics) { return warnings_for(topics); }}),
      scope_(context.loop()) {
  // The brokers may know of promotions that a restored ZooKeeper lacks, so they are asked first.
  spawn(scope_, control_.poll(), [this](NoResult) { tick(); });
}

void LinkSupervisor::tick() {
  scope_.call_after(kSupervisorTick, [this] { tick(); });
  const LinkPtr link = control_.link();
  const MonoTime now = control_.context().loop().now();
  Duration interval = Duration::millis(link->options.sync_interval_ms);
  // A promotion goes on although its command was interrupted.
  const bool is_promoting = std::ranges::any_of(
      link->mirrors, [](const auto& each) { return each.second.state == MirrorState::promoting; });
  const Duration poll_interval = is_promoting ? kPromotionPollInterval : kPollInterval;
  if (now - control_.facts().polled_at >= std::min(interval, poll_interval) &&
      !std::exchange(is_polling_, true))
    spawn(scope_, control_.poll(), [this](NoResult) { is_polling_ = false; });
  if (std::ranges::any_of(syncs(), [](const SyncReport& each) { return !each.error.empty(); }))
    interval = std::min(interval, kSyncRetryMax);
  if (link->options == synced_options_ && link->state == synced_state_ &&
      now - synced_at_ < interval)
    return;
  synced_at_ = now;
  synced_state_ = link->state;
  synced_options_ = link->options;
  run_syncs();
}

void LinkSupervisor::run_syncs() {
  const LinkPtr link = control_.link();
  deletion_task_.run_if_idle();
  const bool may_split = std::ranges::any_of(link->mirrors, [](const auto& each) {
    return each.second.state == MirrorState::promoted && !each.second.is_reversed;
  });
  if (may_split || synced_at_ - watched_at_ > kReversedWatchInterval) {
    watched_at_ = synced_at_;
    watch_task_.run_if_idle();
  }
  const auto run_if = [&](bool is_wanted, SyncTask& task) {
    if (is_wanted && link->state == LinkState::active)
      task.run_if_idle();
    else
      task.skip();
  };
  run_if(true, topic_task_);
  run_if(true, config_task_);
  run_if(link->options.copies_offsets, offset_task_);
  run_if(link->options.copies_acls, acl_task_);
}

Async<Status> LinkSupervisor::sync_for_the_last_time(const std::vector<std::string>& topics) {
  const LinkOptions options = control_.link()->options;
  std::vector<Async<Status>> runs;
  if (options.copies_offsets) {
    offsets_.make_next_run_final(topics);
    runs.push_back(offset_task_.run());
  }
  if (options.copies_acls) runs.push_back(acl_task_.run());
  const Status status = co_await first_error(runs);
  // A config that this cluster rejects loses no record. It is among the warnings.
  configs_.make_next_run_complete();
  [[maybe_unused]] const Status configs = co_await config_task_.run();
  co_return status;
}

std::vector<std::string> LinkSupervisor::warnings_for(
    const std::vector<std::string>& topics) const {
  std::vector<std::string> warnings = promotion_warnings(topics, control_.facts());
  if (const auto groups = offsets_.ledger().active_groups(topics); !groups.empty())
    warnings.push_back(
        "These groups still have members in the source, and what they commit there after the "
        "promotion is not copied: " +
        list_text(groups) + ".");
  if (const std::string error = config_task_.report().error; !error.empty())
    warnings.push_back("Some configs were not copied. " + error);
  return warnings;
}

Async<Result<LinksReport>> LinkSupervisor::run(const LinkCommand& command) {
  const LinkAction action = command.action;
  if (!command.is_repeated && (action == LinkAction::promote || action == LinkAction::failover)) {
    const Status checked = co_await check_promotion(command);
    if (!checked) co_return checked.error();
  }
  const bool may_add_mirrors = action == LinkAction::create || action == LinkAction::alter ||
                               action == LinkAction::reverse || action == LinkAction::revert ||
                               (action == LinkAction::resume && command.is_repeated);
  Result<LinksReport> result = LinksReport();
  if (action == LinkAction::promote)
    result = co_await promoter_.run(command);
  else if (may_add_mirrors && control_.link()->state == LinkState::active)
    result = co_await await_protection(command);
  else
    result = co_await run_mirror_command(control_, command);
  if (result) result->links.push_back(report(false));
  co_return result;
}

Async<Status> LinkSupervisor::check_promotion(const LinkCommand& command) {
  const auto select = [&] {
    return select_existing_mirrors(*control_.link(), command.selected_topics, *control_.view());
  };
  Result<std::vector<std::string>> topics = select();
  if (topics && unpromoted(*control_.link(), *topics).empty()) {
    const Async<Status> watch =
        with_timeout(control_.loop(), kSourceCheckMax, watch_former_source(control_), {});
    const Status watched = co_await watch;
    if (!watched) co_return watched;
    topics = select();
  }
  co_return topics ? check_can_promote(*control_.link(), *topics, control_.all_links())
                   : topics.error();
}

Async<Result<LinksReport>> LinkSupervisor::await_protection(const LinkCommand& command) {
  const bool must_catch_up =
      command.action == LinkAction::create || command.action == LinkAction::alter;
  Status status = co_await topic_task_.run();
  if (!status && must_catch_up) co_return LinksReport{.waits_for = status.error().message};
  Result<LinksReport> result = co_await run_mirror_command(control_, command);
  if (!result || !result->waits_for.empty()) co_return result;
  // The offsets that were copied earlier may be clamped to the ends of incomplete mirrors.
  status = {};
  if (control_.link()->options.copies_offsets) status = co_await offset_task_.run();
  if (status && control_.link()->options.copies_acls) status = co_await acl_task_.run();
  if (!status)
    result->waits_for = "The group offsets and ACLs are being copied. " + status.error().message;
  if (must_catch_up && !control_.facts().obstacles.empty())
    result->waits_for = control_.facts().obstacles.front();
  if (!result->waits_for.empty()) co_return result;
  status = co_await config_task_.run();
  const LinkReport state = report(false);
  for (const MirrorReport& mirror : state.mirrors)
    if (mirror.protection.risk == Risk::incomplete)
      result->warnings.push_back(mirror.protection.reason);
  for (const LinkGap& gap : state.gaps) result->warnings.push_back(gap.cause);
  co_return result;
}

void LinkSupervisor::refresh(Task done) {
  if (control_.loop().now() - control_.facts().polled_at < kFreshFor) return done();
  spawn(scope_, control_.poll(), [done = std::move(done)](NoResult) mutable { done(); });
}

std::vector<SyncReport> LinkSupervisor::syncs() const {
  const LinkPtr link = control_.link();
  if (link->state != LinkState::active) return {};
  std::vector<SyncReport> all{topic_task_.report(), config_task_.report()};
  if (link->options.copies_offsets) all.push_back(offset_task_.report());
  if (link->options.copies_acls) all.push_back(acl_task_.report());
  return all;
}

LinkReport LinkSupervisor::report(bool lists_partitions) const {
  return report_of(*control_.link(), control_.facts(), syncs(), control_.loop().now(),
                   lists_partitions);
}

}  // namespace quokka::links
