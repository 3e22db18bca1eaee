#include "integration-tests/balance/balanced_cluster.h"

#include <fmt/core.h>

#include <stdexcept>

#include "integration-tests/clients/kafka_client.h"
#include "protocol/base/untrusted_text.h"
#include "tools/commands/balance/balancer_client.h"
#include "tools/commands/balance/report_text.h"

namespace quokka {
namespace {

ClusterOptions quick_options(int brokers, BrokerKeys keys) {
  // A throttle is checked before each fetch, so only small fetches let it slow down small moves.
  keys.merge(BrokerKeys{{"quokka.balance.check.interval.ms", "300"},
                        {"replica.fetch.max.bytes", "32768"},
                        {"replica.fetch.backoff.ms", "100"},
                        {"replication.quota.window.num", "2"},
                        {"auto.leader.rebalance.enable", "false"},
                        {"offsets.topic.num.partitions", "5"}});
  return {.brokers = brokers, .keys = std::move(keys), .session_timeout_ms = 4000};
}

}  // namespace

BalancedCluster::BalancedCluster(int brokers, BrokerKeys keys)
    : servers_(quick_options(brokers, std::move(keys))), znodes_(servers_.zookeeper_connect()) {}

std::future<ShellResult> BalancedCluster::start_tool(const std::string& words,
                                                     int timeout_s) const {
  return std::async(std::launch::async, shell,
                    fmt::format("timeout {} {} {} --bootstrap-server {}", timeout_s,
                                shell_quoted(built_programs_directory() + "/quokka-tools"), words,
                                servers_.bootstrap()));
}

std::string BalancedCluster::run(const std::string& words, int timeout_s) const {
  const ShellResult result = start_tool(words, timeout_s).get();
  if (result.status == 0) return result.output;
  throw std::runtime_error(
      fmt::format("{} has exit status {}:\n{}", words, result.status, result.output));
}

BalanceReport BalancedCluster::status() const {
  BlockingClient client({.servers = *parse_servers(servers_.bootstrap())},
                        [](const std::string&) {});
  Result<BalanceReport> report = query_balancer(client, BalanceQuery::status);
  if (!report) throw std::runtime_error(report.error().message);
  return *std::move(report);
}

BalanceReport BalancedCluster::await(
    const std::string& expectation,
    const std::function<bool(const BalanceReport&)>& condition) const {
  BalanceReport report;
  if (eventually_slowly(kTimeoutMs, [&] { return condition(report = status()); })) return report;
  throw std::runtime_error("Expected " + expectation + ", but:\n" + report_text(report));
}

BalanceReport BalancedCluster::await_copying() const {
  return await("a move that has copied a part of its partition", [](const BalanceReport& report) {
    return std::ranges::any_of(report.moves, [](const MoveReport& move) {
      return move.is_running && move.copied_bytes > 0 && move.copied_bytes < move.bytes;
    });
  });
}

void BalancedCluster::add_broker(int id) {
  servers_.start_broker(id);
  servers_.wait_until_ready(id);
}

void BalancedCluster::crash_controller() {
  const int controller = status().controller.value;
  servers_.kill_broker(controller);
  add_broker(controller);
}

void BalancedCluster::fill(const std::string& topic, int partitions, int64_t bytes) const {
  KafkaProducer producer(servers_.bootstrap(), {{"acks", "all"}, {"batch.size", "16000"}});
  for (int partition = 0; partition < partitions; ++partition) {
    for (int64_t sent = 0; sent < bytes; sent += 4000)
      producer.send(topic, partition, std::string(4000, 'x'));
    producer.flush_all_delivered(kTimeoutMs);
  }
}

void BalancedCluster::await_in_sync(const std::string& topic) {
  if (!eventually_slowly(kTimeoutMs, [&] { return znodes_.all_in_sync(topic); }))
    throw std::runtime_error(topic + " stays under-replicated:\n" + servers_.explanation());
}

BrokerReport broker_in(const BalanceReport& report, int id) {
  for (const BrokerReport& broker : report.brokers)
    if (broker.id == BrokerId(id)) return broker;
  throw std::runtime_error(fmt::format("Broker {} is missing in:\n{}", id, report_text(report)));
}

}  // namespace quokka
