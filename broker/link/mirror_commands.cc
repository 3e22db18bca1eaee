#include "broker/link/mirror_commands.h"

#include <utility>

#include "coord/causes/problem.h"
#include "coord/link/link_edits.h"
#include "coord/link/link_report.h"
#include "coord/link/topic_selection.h"

namespace quokka::links {
namespace {

// A mirror of a busy source never has a lag of zero records.
constexpr int64_t kCaughtUpLagMs = 1000;

struct MirrorCommand {
  LinkControl& control;
  LinkCommand command;
  Function<void(Result<LinksReport>)> done;
  LinksReport report{};
  std::vector<std::string> unpromoted_before{};
};
using MirrorCommandPtr = std::shared_ptr<MirrorCommand>;

std::vector<std::string> unpromoted(const Link& link, std::vector<std::string> topics) {
  std::erase_if(topics, [&](const std::string& topic) {
    const auto found = link.mirrors.find(topic);
    return found == link.mirrors.end() || found->second.state == MirrorState::promoted;
  });
  return topics;
}

void plan_failover(const Link& link, const std::vector<std::string>& selected,
                   const LinkProgress& progress, LinksReport& report) {
  std::vector<std::string> topics, uncreated;
  for (const std::string& topic : selected)
    (link.mirrors.at(topic).state == MirrorState::creating ? uncreated : topics).push_back(topic);
  if (!uncreated.empty())
    report.warnings.push_back(
        "These mirrors have not been created, so all their records are missing: " +
        list_text(uncreated) + ".");
  if (topics.empty()) return;
  report.steps.push_back(
      "Stop fetching, abort the open transactions, and make these topics writable: " +
      list_text(topics) + ".");
  const bool is_reachable = std::ranges::any_of(topics, [&](const std::string& topic) {
    const PartitionProgress* first = progress.find(link.mirrors.at(topic), 0);
    return first != nullptr && first->phase == PartitionPhase::copying && first->silent_ms == 0;
  });
  if (is_reachable)
    report.warnings.emplace_back(
        "The source still responds, and what it gets from now on is not copied. `quokka link "
        "promote` proves that nothing is missing.");
}

void plan(const Link& link, const LinkCommand& command, const LinkProgress& progress,
          LinksReport& report) {
  const std::vector<std::string> topics = unpromoted(link, report.selected_topics);
  const std::string listed = topics.empty() ? "none" : list_text(topics);
  const bool is_whole = command.selected_topics.empty();
  if (command.action == LinkAction::pause) {
    report.steps.push_back("Stop copying these topics, which stay read-only: " + listed + ".");
    report.warnings.emplace_back("The source may delete records during the pause.");
  } else if (command.action == LinkAction::resume) {
    report.steps.push_back("Compare these topics with the source and copy on: " + listed + ".");
    if (command.accepts_differences)
      report.steps.emplace_back(
          "Move records that the source lacks into directories with the suffix -stray, and skip "
          "records that the source has deleted.");
  } else {
    plan_failover(link, topics, progress, report);
    if (command.action != LinkAction::remove && is_whole && link.state <= LinkState::paused)
      report.steps.emplace_back("Create no further mirrors.");
    if (command.action != LinkAction::remove) return;
    report.steps.push_back("Delete link " + link.name + ". No record is deleted.");
    if (!link.mirrors.empty())
      report.warnings.emplace_back(
          "`quokka link reverse` needs this link. Without it, the source can become a mirror only "
          "by a new copy of its topics.");
  }
}

void copy_deleted_again(Link& link, const std::vector<std::string>& topics, NodeContext& context) {
  const ClusterViewPtr view = context.view().get();
  for (const std::string& topic : topics) {
    if (!link.mirrors.contains(topic) || !is_deleted_after_promotion(link, topic, *view)) continue;
    Mirror& mirror = link.mirrors.at(topic);
    mirror = {.id = draw_id(context.ports().random),
              .topic_id = draw_id(context.ports().random),
              .source_topic = mirror.source_topic,
              .source_topic_id = mirror.source_topic_id,
              .partition_count = mirror.partition_count,
              .since_ms = context.loop().wall_now().ms};
    if (link.state == LinkState::ended) link.state = LinkState::active;
  }
}

Status edit(Link& link, const LinkCommand& command, const LinkProgress& progress, WallTime now) {
  const auto topics = select_mirrors(link, command.selected_topics);
  if (!topics) return topics.error();
  const bool is_whole = command.selected_topics.empty();
  if (command.action == LinkAction::resume) return resume_mirrors(link, *topics, is_whole);
  if (command.action == LinkAction::pause) {
    pause_mirrors(link, *topics, is_whole);
    return {};
  }
  // An active link would create it again as a mirror.
  for (const std::string& topic : *topics)
    if (!is_whole && link.mirrors.at(topic).state == MirrorState::creating)
      return invalid_request(
          "The mirror " + topic +
          " has not been created yet. Leave it out, or fail over the whole link.");
  begin_promotion(link, *topics, true, progress, now);
  if (command.action == LinkAction::remove)
    link.state = LinkState::deleting;
  else if (is_whole && link.state <= LinkState::paused)
    link.state = LinkState::ended;
  return {};
}

// Returns the first mirror that does not copy yet, or with `needs_no_lag` still lags.
Result<std::string> why_not_copying(const Link& link, const MirrorCommand& running,
                                    bool needs_no_lag) {
  const LinkProgress& progress = running.control.progress();
  int64_t lag = 0;
  for (const std::string& topic : unpromoted(link, running.report.selected_topics)) {
    const Mirror& mirror = link.mirrors.at(topic);
    if (mirror.state == MirrorState::creating) return "Topic " + topic + " is being created.";
    for (int32_t index = 0; mirror.is_fetched() && index < mirror.partition_count; ++index) {
      const PartitionProgress* found = progress.find(mirror, index);
      const std::string partition = fmt::format("Partition {}-{}", topic, index);
      if (found == nullptr) return partition + " has no leader that responds.";
      if (found->phase == PartitionPhase::stopped && !running.command.accepts_differences &&
          running.command.action != LinkAction::reverse)
        return invalid_request(partition + " has stopped. " + found->problem +
                               " `quokka explain` shows the ways to go on.");
      if (found->phase == PartitionPhase::idle) return partition + " is paused.";
      if (found->phase == PartitionPhase::detached)
        return partition + " does not copy. " + found->problem +
               " If this lasts, `quokka explain` shows the ways to go on.";
      if (found->phase != PartitionPhase::copying)
        return partition + " is being compared with the source. " + found->problem;
      if (needs_no_lag && found->lag_records > 0 &&
          (found->lag_ms > kCaughtUpLagMs || !found->has_caught_up))
        lag += found->lag_records;
    }
    if (mirror.state == MirrorState::reversing)
      return "Topic " + topic + " has not yet copied past the point of the promotion.";
  }
  return lag > 0 ? fmt::format("The mirrors lack {} records of the source.", lag) : "";
}

void finish_failover(const MirrorCommandPtr& running) {
  LinkControl& control = running->control;
  const LinkPtr link = control.link();
  running->report.waits_for = why_not_writable(*link, running->report.selected_topics,
                                               control.progress(), *control.context().view().get());
  if (running->command.action != LinkAction::remove) return running->done(running->report);
  running->report.selected_topics = running->unpromoted_before;
  if (!running->report.waits_for.empty()) return running->done(running->report);
  running->report.links = {report_of(*link, nullptr, false)};
  control.remove([running](const Status& status) {
    running->done(status ? Result<LinksReport>(running->report) : status.error());
  });
}

void follow(const MirrorCommandPtr& running) {
  LinkControl& control = running->control;
  const LinkAction action = running->command.action;
  if (action == LinkAction::failover || action == LinkAction::remove)
    // The first poll seals the partitions, and the second confirms that the brokers know it.
    return control.poll({}, [running] {
      if (!unpromoted(*running->control.link(), running->report.selected_topics).empty())
        return finish_failover(running);
      running->control.poll({}, [running] { finish_failover(running); });
    });
  const LinkPtr link = control.link();
  std::vector<Uuid> realigned;
  for (const std::string& topic : unpromoted(*link, running->report.selected_topics))
    if (const Mirror& mirror = link->mirrors.at(topic);
        running->command.accepts_differences ||
        (action == LinkAction::reverse && mirror.state == MirrorState::reversing))
      realigned.push_back(mirror.id);
  control.poll(std::move(realigned), [running, action] {
    if (action == LinkAction::pause) return running->done(running->report);
    const bool needs_no_lag = action == LinkAction::create || action == LinkAction::alter;
    Result<std::string> obstacle =
        why_not_copying(*running->control.link(), *running, needs_no_lag);
    if (!obstacle) return running->done(obstacle.error());
    running->report.waits_for = *std::move(obstacle);
    running->done(running->report);
  });
}

// A leader stops if the source has deleted records that it lacks, and that stop may be stored just
// before the permission to differ arrives.
void follow_reversal(const MirrorCommandPtr& running) {
  Link resumed = *running->control.link();
  if (!running->command.is_executed || !resume_reversals(resumed, running->report.selected_topics))
    return follow(running);
  running->control.change(
      [running](Link& stored) {
        resume_reversals(stored, running->report.selected_topics);
        return Status();
      },
      [running](const Status& status) {
        if (!status) return running->done(status.error());
        follow(running);
      });
}

void on_progress_known(const MirrorCommandPtr& running) {
  LinkControl& control = running->control;
  const LinkCommand& command = running->command;
  const LinkPtr link = control.link();
  const ClusterViewPtr view = control.context().view().get();
  const bool may_copy_again = command.action == LinkAction::resume &&
                              !command.selected_topics.empty() &&
                              link->state != LinkState::deleting;
  const bool needs_topics = command.action == LinkAction::failover ||
                            (!may_copy_again && !command.selected_topics.empty());
  auto topics = needs_topics ? select_existing_mirrors(*link, command.selected_topics, *view)
                             : select_mirrors(*link, command.selected_topics);
  if (!topics) return running->done(topics.error());
  for (const std::string& topic : *topics)
    if (may_copy_again && is_deleted_after_promotion(*link, topic, *view))
      running->report.steps.push_back("Create the deleted topic " + topic + " again, as a mirror.");
  if (!running->report.steps.empty() && link->state == LinkState::ended)
    running->report.steps.emplace_back("Mirror new matching topics again.");
  running->report.selected_topics = *std::move(topics);
  running->unpromoted_before = unpromoted(*link, running->report.selected_topics);
  if (command.action == LinkAction::create || command.action == LinkAction::alter)
    return follow(running);
  if (command.action == LinkAction::reverse) return follow_reversal(running);
  plan(*link, command, control.progress(), running->report);
  if (!command.is_executed) return running->done(running->report);
  // A stop may be stored just before the permission to differ arrives.
  if (command.is_repeated && command.action == LinkAction::resume && !command.accepts_differences)
    return follow(running);
  control.change(
      [running, may_copy_again](Link& stored) {
        if (may_copy_again)
          copy_deleted_again(stored, running->report.selected_topics, running->control.context());
        return edit(stored, running->command, running->control.progress(),
                    running->control.context().loop().wall_now());
      },
      [running](const Status& status) {
        if (!status) return running->done(status.error());
        follow(running);
      });
}

}  // namespace

void run_mirror_command(LinkControl& control, const LinkCommand& command,
                        Function<void(Result<LinksReport>)> done) {
  const auto running =
      std::make_shared<MirrorCommand>(MirrorCommand{control, command, std::move(done)});
  const Duration age = control.context().loop().now() - control.polled_at();
  if (command.is_repeated && age < Duration::seconds(1)) return on_progress_known(running);
  control.poll({}, [running] { on_progress_known(running); });
}

}  // namespace quokka::links
