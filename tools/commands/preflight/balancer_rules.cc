#include "tools/commands/preflight/balancer_rules.h"

#include <fmt/format.h>

#include "tools/commands/preflight/findings.h"

namespace quokka::preflight_tool {

void check_balancer_for_kafka(const BalanceReport& status, Problems& problems) {
  const bool has_work = status.progress.moves_left > 0 || (status.state != BalanceState::idle &&
                                                           status.state != BalanceState::paused);
  if (has_work)
    problems.push_back(warning(
        "balancer-unfinished", "cluster",
        "The balancer has unfinished work. A Kafka controller completes the running reassignments, "
        "but starts no others, and leaves the throttle configs that the balancer has set for Kafka "
        "brokers.",
        "Wait until `quokka balance --status` reports that it is idle, or run `quokka balance "
        "--cancel --execute`."));
  if (status.is_automatic)
    problems.push_back(warning("balancer-automatic", "cluster",
                               "quokka.balance.mode is auto. The balancer may start moves while "
                               "you replace brokers, and a Kafka controller repairs nothing.",
                               "Set quokka.balance.mode=manual before you stop the first broker."));
  for (const BrokerReport& broker : status.brokers) {
    if (broker.is_in_maintenance)
      problems.push_back(warning(
          "broker-in-maintenance", subject_of(broker.id),
          "The broker is in maintenance, but a Kafka controller elects it as a leader again.",
          fmt::format("Finish the maintenance, and run `quokka maintenance --undo --broker {} "
                      "--execute`.",
                      broker.id.value)));
    // An empty broker that is switched off has left for Kafka too.
    if (broker.is_decommissioned && (broker.is_live || broker.now.replicas > 0))
      problems.push_back(warning(
          "broker-decommissioned", subject_of(broker.id),
          "The broker is decommissioned, but Kafka does not empty it, and places new partitions on "
          "it while it runs.",
          fmt::format("Wait until it is empty and switch it off, or keep it with `quokka "
                      "decommission --undo --broker {} --execute`.",
                      broker.id.value)));
  }
}

}  // namespace quokka::preflight_tool
