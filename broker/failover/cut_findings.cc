#include "broker/failover/cut_findings.h"

#include <fmt/core.h>

#include <algorithm>

namespace quokka {
namespace {

struct CutEffects {
  std::vector<BrokerId> unreachable, one_way;
  std::vector<std::string> blocked, under_replicated;
};

Problem cut_finding(BrokerId from, CutEffects effects) {
  std::string cause = fmt::format(
      "Broker {} cannot reach {} over the network, but gets responses through ZooKeeper.",
      from.value, brokers_text(effects.unreachable));
  cause += effects.one_way.empty() ? " The opposite direction is cut too."
                                   : " No cut is reported in the opposite direction, from " +
                                         brokers_text(effects.one_way) + ".";
  std::ranges::sort(effects.blocked);
  std::ranges::sort(effects.under_replicated);
  if (!effects.blocked.empty())
    cause += " The cut blocks writes with acks=all to " + list_text(effects.blocked) + ".";
  if (!effects.under_replicated.empty())
    cause += " The cut keeps it out of the ISR of " + list_text(effects.under_replicated) + ".";
  return {"network-cut",
          Severity::error,
          brokers_text({from}),
          std::nullopt,
          std::move(cause),
          fmt::format("Check the routes and firewalls from broker {} to the inter-broker listener "
                      "of {}.",
                      from.value, brokers_text(effects.unreachable))};
}

}  // namespace

Problems explain_cuts(const Cuts& cuts, const ClusterView& view, const Question& question) {
  if (cuts.empty()) return {};
  std::map<BrokerId, CutEffects> by_broker;
  for (const Cut& cut : cuts) {
    CutEffects& effects = by_broker[cut.from];
    effects.unreachable.push_back(cut.to);
    if (!cuts.contains({cut.to, cut.from})) effects.one_way.push_back(cut.to);
  }
  view.for_each_topic([&](const TopicView& topic) {
    for (const PartitionView& partition : topic.partitions) {
      for (const BrokerId id : partition.replicas) {
        if (!cuts.contains({id, partition.leader})) continue;
        const TopicPartition name{topic.name, partition.index};
        if (question.topic && !question.includes(name)) continue;
        CutEffects& effects = by_broker[id];
        const bool is_in_sync = std::ranges::contains(partition.isr, id);
        (is_in_sync ? effects.blocked : effects.under_replicated).push_back(name.str());
      }
    }
  });
  Problems problems;
  for (auto& [from, effects] : by_broker) problems.push_back(cut_finding(from, std::move(effects)));
  return problems;
}

Problem explain_control_plane_cut(BrokerId from, const std::set<BrokerId>& to) {
  const std::string others = brokers_text({to.begin(), to.end()});
  return {"control-plane-cut",
          Severity::warning,
          brokers_text({from}),
          std::nullopt,
          fmt::format("Broker {} cannot reach the control plane listener of {}. Its control "
                      "requests use the inter-broker listener or ZooKeeper instead.",
                      from.value, others),
          fmt::format("Check the routes and firewalls from broker {} to that listener of {}.",
                      from.value, others)};
}

}  // namespace quokka
