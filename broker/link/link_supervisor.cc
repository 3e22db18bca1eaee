#include "broker/link/link_supervisor.h"

#include <utility>

#include "broker/link/acl_sync.h"
#include "broker/link/mirror_commands.h"
#include "coord/link/link_report.h"
#include "coord/link/topic_selection.h"

namespace quokka::links {
namespace {

constexpr Duration kSupervisorTick = Duration::millis(250), kPollInterval = Duration::seconds(5);
constexpr Duration kPromotionPollInterval = Duration::seconds(1), kFreshFor = Duration::millis(200);
constexpr Duration kSyncRetryMax = Duration::seconds(2);
constexpr size_t kListedClashesMax = 100;

}  // namespace

LinkSupervisor::LinkSupervisor(NodeContext& context, LinkStore& store, LinkPtr link)
    : control_(context, store, link),
      topics_(control_),
      configs_(control_),
      offsets_(control_),
      topic_task_(link->name, "topics", context.loop(),
                  [this](SyncTask::Done done) { topics_.run(std::move(done)); }),
      config_task_(link->name, "configs", context.loop(),
                   [this](SyncTask::Done done) {
                     configs_.run(std::exchange(is_next_config_sync_complete_, false),
                                  std::move(done));
                   }),
      offset_task_(link->name, "offsets", context.loop(),
                   [this](SyncTask::Done done) { offsets_.run(std::move(done)); }),
      acl_task_(link->name, "acls", context.loop(),
                [this](SyncTask::Done done) { sync_acls(control_, std::move(done)); }),
      promoter_(control_, {[this](SyncTask::Done done) { topic_task_.run(std::move(done)); },
                           [this](const auto& topics, SyncTask::Done done) {
                             sync_for_the_last_time(topics, std::move(done));
                           },
                           [this](const auto& topics) { return promotion_warnings(topics); },
                           [this] { return topics_.clashes(); }}) {
  // The brokers may know of promotions that a restored ZooKeeper lacks, so they are asked first.
  control_.poll({}, [this] { tick(); });
}

void LinkSupervisor::tick() {
  control_.scope().call_after(kSupervisorTick, [this] { tick(); });
  const LinkPtr link = control_.link();
  const MonoTime now = control_.context().loop().now();
  Duration interval = Duration::millis(link->options.sync_interval_ms);
  // A promotion goes on although its command was interrupted.
  const bool is_promoting = std::ranges::any_of(
      link->mirrors, [](const auto& each) { return each.second.state == MirrorState::promoting; });
  const Duration poll_interval = is_promoting ? kPromotionPollInterval : kPollInterval;
  if (now - control_.polled_at() >= std::min(interval, poll_interval) &&
      !std::exchange(is_polling_, true))
    control_.poll({}, [this] { is_polling_ = false; });
  if (std::ranges::any_of(syncs(), [](const SyncReport& each) { return !each.error.empty(); }))
    interval = std::min(interval, kSyncRetryMax);
  if (link->options == synced_options_ && now - synced_at_ < interval) return;
  synced_at_ = now;
  synced_options_ = link->options;
  run_syncs();
}

void LinkSupervisor::run_syncs() {
  const LinkPtr link = control_.link();
  topics_.forget_deleted_topics();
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

void LinkSupervisor::sync_for_the_last_time(const std::vector<std::string>& topics,
                                            Function<void(Status)> done) {
  const auto status = std::make_shared<Status>();
  const auto gathering = Gathering::begin(
      control_.context().loop(),
      control_.scope().bind([status, done = std::move(done)]() mutable { done(*status); }));
  const auto take = [status](const Status& each) {
    if (!each) *status = each;
  };
  const LinkOptions options = control_.link()->options;
  // A config that this cluster rejects loses no record. It is among the warnings.
  is_next_config_sync_complete_ = true;
  config_task_.run(gathering->expect<Status>([](const Status&) {}));
  if (options.copies_offsets) {
    offsets_.make_next_run_final(topics);
    offset_task_.run(gathering->expect<Status>(take));
  }
  if (options.copies_acls) acl_task_.run(gathering->expect<Status>(take));
  gathering->all_are_asked();
}

std::vector<std::string> LinkSupervisor::promotion_warnings(
    const std::vector<std::string>& topics) const {
  std::vector<std::string> warnings = offsets_.warnings(topics);
  if (const std::string error = config_task_.report().error; !error.empty())
    warnings.push_back("Some topic configs were not copied. " + error);
  add_clashes(warnings);
  return warnings;
}

void LinkSupervisor::add_clashes(std::vector<std::string>& warnings) const {
  const LinkPtr link = control_.link();
  const ClusterViewPtr view = control_.context().view().get();
  std::vector<std::string> deleted;
  for (const auto& [topic, mirror] : link->mirrors)
    if (is_deleted_after_promotion(*link, topic, *view)) deleted.push_back(topic);
  // Only an active link looks for clashes, which include these topics.
  if (link->state != LinkState::active && !deleted.empty())
    warnings.push_back("These topics were deleted after their promotion: " + list_text(deleted) +
                       ".");
  const std::vector<std::string>& clashes = topics_.clashes();
  warnings.insert(warnings.end(), clashes.begin(),
                  clashes.begin() + std::min<ptrdiff_t>(std::ssize(clashes), kListedClashesMax));
}

void LinkSupervisor::run(const LinkCommand& command, Reported done) {
  // Only a command that has removed the link, and with it this object, reports the link itself.
  auto with_link = [this, is_failover = command.action == LinkAction::failover,
                    done =
                        std::make_shared<Reported>(std::move(done))](Result<LinksReport> result) {
    if (result && is_failover) add_clashes(result->warnings);
    if (result && result->links.empty()) result->links.push_back(report(false));
    (*done)(std::move(result));
  };
  if (command.action == LinkAction::promote) return promoter_.run(command, std::move(with_link));
  const bool adds_topics =
      command.action == LinkAction::create || command.action == LinkAction::alter;
  if (!adds_topics || control_.link()->state != LinkState::active)
    return run_mirror_command(control_, command, std::move(with_link));
  topic_task_.run([this, command, with_link](const Status& synced) mutable {
    if (!synced) return with_link(LinksReport{.waits_for = synced.error().message});
    run_mirror_command(control_, command, [this, with_link](Result<LinksReport> result) {
      if (!result) return with_link(std::move(result));
      await_offsets(*std::move(result), with_link);
    });
  });
}

// The offsets that were copied earlier may be clamped to the ends of incomplete mirrors.
void LinkSupervisor::await_offsets(LinksReport progress, Reported done) {
  if (!progress.waits_for.empty() || !control_.link()->options.copies_offsets)
    return done(std::move(progress));
  offset_task_.run(
      [progress = std::move(progress), done = std::move(done)](const Status& copied) mutable {
        if (!copied)
          progress.waits_for = "The group offsets are being copied. " + copied.error().message;
        done(std::move(progress));
      });
}

void LinkSupervisor::refresh(Task done) {
  if (control_.context().loop().now() - control_.polled_at() < kFreshFor) return done();
  control_.poll({}, std::move(done));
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
  const LinkPtr link = control_.link();
  LinkReport made = report_of(*link, &control_.progress(), lists_partitions);
  made.syncs = syncs();
  if (link->state == LinkState::active) add_clashes(made.warnings);
  return made;
}

}  // namespace quokka::links
