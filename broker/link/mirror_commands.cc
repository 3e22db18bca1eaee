#include "broker/link/mirror_commands.h"

#include "broker/link/broker_orders.h"
#include "coord/link/command_rules.h"

namespace quokka::links {

Async<Result<LinksReport>> run_mirror_command(LinkControl& control, const LinkCommand& command) {
  const LinkFacts& facts = control.facts();
  const LinkAction action = command.action;
  if (!command.is_repeated || control.loop().now() - facts.polled_at > Duration::seconds(1))
    co_await control.poll();
  Result<LinksReport> report = plan_command(*control.link(), command, facts, *control.view());
  if (!report) co_return report;
  const std::vector<std::string> topics = report->selected_topics;
  if (action == LinkAction::remove) report->selected_topics = unpromoted(*control.link(), topics);
  if (command.accepts_differences && !command.is_repeated) {
    const ForkOffsets forks = forks_of_stopped(*control.link(), topics, facts);
    const auto checked = co_await check_tails(control.context(), command.name, forks);
    if (!checked) co_return checked.error();
  }
  if (!command.is_executed) co_return report;
  const LinkControl::Change apply = [&](Link& link) {
    return apply_command(link, command, facts, *control.view(), random_of(control.context()),
                         control.loop().wall_now());
  };
  const Status stored = co_await control.change(apply);
  if (!stored) co_return stored.error();
  const auto realignment = command.accepts_differences ? Realignment::any : Realignment::reversal;
  co_await control.poll(realigned_by(command, *control.link(), topics), realignment);
  if (action == LinkAction::failover || action == LinkAction::remove) {
    // The first poll seals the partitions, and the second confirms that the brokers know it.
    if (unpromoted(*control.link(), topics).empty()) co_await control.poll();
    report->waits_for = why_not_writable(*control.link(), topics, facts.progress, *control.view());
  } else if (action != LinkAction::pause) {
    const auto obstacle =
        why_not_copying(*control.link(), command, topics, facts, control.loop().now());
    if (!obstacle) co_return obstacle.error();
    report->waits_for = *obstacle;
    if (obstacle->empty() && (command.accepts_differences || action == LinkAction::reverse ||
                              action == LinkAction::revert)) {
      const LinkCommand any{.accepts_differences = true};
      co_await control.poll(realigned_by(any, *control.link(), topics), Realignment::ended);
    }
  }
  co_return report;
}

}  // namespace quokka::links
