#include "tools/commands/preflight/steps.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "tools/commands/preflight/file_rules.h"

namespace quokka::preflight_tool {
namespace {

// More than one, so that the commands work while a broker is stopped.
constexpr size_t kBootstrapServersMax = 3;
constexpr const char* kPreflightCommand = R"("$QUOKKA_SCRIPTS"/quokka.sh preflight)";

// Quotes only where it is needed, which keeps the commands readable.
std::string shell_word(const std::string& text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:,";
  return text.find_first_not_of(kPlain) == std::string::npos ? text : shell_quoted(text);
}

class StepWriter {
 public:
  StepWriter(const Facts& facts, const Intent& intent, const Route& route)
      : facts_(facts), cluster_(*facts.cluster), intent_(intent), route_(route) {
    for (const BrokerFacts& broker : cluster_.brokers) all_.push_back(broker.id);
    all_.insert(all_.end(), route.down.begin(), route.down.end());
    std::ranges::sort(all_);
    replaced_ = route.order;
    replaced_.insert(replaced_.end(), route.down.begin(), route.down.end());
    std::ranges::sort(replaced_);
  }

  std::vector<Step> write() && {
    if (must_pin_protocol()) pin_protocol();
    check_files();
    if (!intent_.is_back) wait();
    if (route_.way == Way::live)
      replace_one_at_a_time();
    else
      replace_all_at_once();
    if (!intent_.is_back && *route_.protocol < kNewestRelease)
      steps_.push_back(
          {{},
           fmt::format("The protocol version stays at {}, which keeps the way back open. To give "
                       "that up and use all features, later write {}={} into every file and "
                       "restart the brokers one at a time.",
                       route_.protocol->str(), kProtocolVersionKey, kNewestRelease.str())});
    return std::move(steps_);
  }

 private:
  bool must_pin_protocol() const {
    // Kafka defaults to the version of its own release.
    if (intent_.is_back) return route_.target != route_.protocol;
    // Quokka asks a running Kafka broker for the protocol version. If all brokers stop, or the
    // cluster has only one, none is running, so the file must give the version.
    if (route_.way == Way::offline || all_.size() == 1) return true;
    // If an ACL denies DescribeConfigs, Quokka assumes the protocol version of Kafka's release.
    // That is wrong for a cluster that is pinned to a lower one.
    return std::ranges::all_of(cluster_.brokers, [&](const BrokerFacts& broker) {
      return broker.protocol == route_.protocol &&
             (broker.kind == BrokerKind::quokka || broker.release > *route_.protocol);
    });
  }

  void pin_protocol() {
    steps_.push_back(
        {replaced_,
         "Write the cluster's protocol version into the broker's file, unless it is there.",
         fmt::format(R"(printf '\n{}={}\n' >> "$CONFIG")", kProtocolVersionKey,
                     route_.protocol->str())});
  }

  void check_files() {
    std::vector<BrokerId> unchecked = replaced_;
    if (facts_.file && facts_.file->broker_id) std::erase(unchecked, *facts_.file->broker_id);
    if (unchecked.empty()) return;
    std::string command = std::string(kPreflightCommand) + R"( --config "$CONFIG")";
    if (route_.target) command += " --back " + route_.target->str();
    if (!intent_.user.empty()) command += " --user " + shell_word(intent_.user);
    steps_.push_back({unchecked,
                      "Check the broker's file and directories, in the broker's environment. Go on "
                      "only if the exit status is 0.",
                      command});
  }

  void replace_one_at_a_time() {
    // A broker that is down goes first, because the others cannot be stopped safely without it.
    if (!route_.down.empty()) {
      start(route_.down);
      wait();
    }
    for (const BrokerId id : order_by_health()) {
      stop(id);
      start({id});
      wait();
      if (balances_leaders()) elect_leaders();
    }
  }

  // Stopping a broker that is already out of sync does the least harm, and on the way back it may
  // not catch up before it has been replaced.
  std::vector<BrokerId> order_by_health() const {
    std::vector<BrokerId> order = route_.order;
    if (!intent_.is_back) return order;
    std::stable_partition(order.begin(), order.end(), [&](BrokerId id) {
      bool lags = false;
      cluster_.view->for_each_topic([&](const TopicView& topic) {
        for (const PartitionView& each : topic.partitions)
          lags = lags || std::ranges::count(each.replicas, id) > std::ranges::count(each.isr, id);
      });
      return lags;
    });
    return order;
  }

  void replace_all_at_once() {
    steps_.push_back({{}, "The downtime begins. Stop the clients that cannot wait for its end."});
    for (const BrokerId id : route_.order) stop(id);
    start(replaced_);
    wait();
  }

  void stop(BrokerId id) {
    steps_.push_back(
        {{id},
         fmt::format("Stop {} with SIGTERM, and wait until its process has exited.{}",
                     intent_.is_back ? "Quokka" : "Kafka",
                     intent_.is_back ? "" : " Kafka's script stops every broker on the machine."),
         intent_.is_back
             ? fmt::format(R"("$QUOKKA_SCRIPTS"/kafka-server-stop.sh --node-id={})", id.value)
             : R"("$KAFKA_HOME"/bin/kafka-server-stop.sh)"});
  }

  void change_owner(const std::vector<BrokerId>& brokers) {
    if (!facts_.file) return;
    std::string paths;
    for (const DirectoryFacts& directory : facts_.file->directories)
      if (needs_new_owner(directory, intent_)) paths += " " + shell_word(directory.path);
    if (paths.empty()) return;
    steps_.push_back({brokers,
                      "As root, change the owner of the log directories. Adapt the paths to the "
                      "broker's log.dirs.",
                      "chown -R " + shell_word(intent_.user) + paths});
  }

  void start(const std::vector<BrokerId>& brokers) {
    change_owner(brokers);
    steps_.push_back(
        {brokers,
         fmt::format("Start {} as {}, with the same KAFKA_OPTS and --override options.",
                     intent_.is_back ? "Kafka " + route_.target->str() : "Quokka",
                     intent_.user.empty() ? "the same user" : "the user " + intent_.user),
         fmt::format(R"({}/kafka-server-start.sh -daemon "$CONFIG")",
                     intent_.is_back ? R"("$KAFKA_HOME"/bin)" : R"("$QUOKKA_SCRIPTS")")});
  }

  void wait() {
    std::vector<std::string> ids;
    for (const BrokerId id : all_) ids.push_back(std::to_string(id.value));
    steps_.push_back({{},
                      "Wait until all brokers run and all replicas are in sync.",
                      fmt::format("{} {} --wait-for-brokers {}", kPreflightCommand,
                                  connection("command-config"), joined(ids, ","))});
  }

  // An operator who has turned the automatic election off places the leaders by other means.
  bool balances_leaders() const {
    return std::ranges::none_of(cluster_.brokers, [](const BrokerFacts& broker) {
      const auto found = broker.static_configs.find("auto.leader.rebalance.enable");
      return found != broker.static_configs.end() && boolean_in(found->second) == false;
    });
  }

  void elect_leaders() {
    steps_.push_back({{},
                      "Give the broker its leaderships back, and check that your clients work.",
                      fmt::format(R"("$QUOKKA_SCRIPTS"/kafka-leader-election.sh {} )"
                                  "--election-type preferred --all-topic-partitions",
                                  connection("admin.config"))});
  }

  std::string connection(const std::string& config_option) const {
    std::vector<std::string> servers;
    for (const BrokerFacts& broker : cluster_.brokers)
      if (servers.size() < kBootstrapServersMax) servers.push_back(broker.address.str());
    std::string words = "--bootstrap-server " + shell_word(joined(servers, ","));
    if (!intent_.command_config.empty())
      words += " --" + config_option + " " + shell_word(intent_.command_config);
    return words;
  }

  const Facts& facts_;
  const ClusterFacts& cluster_;
  const Intent& intent_;
  const Route& route_;
  std::vector<BrokerId> all_, replaced_;  // in ascending order, with those that are down
  std::vector<Step> steps_;
};

}  // namespace

std::vector<Step> steps_of(const Facts& facts, const Intent& intent, const Route& route) {
  return StepWriter(facts, intent, route).write();
}

}  // namespace quokka::preflight_tool
