#include "integration-tests/links/site.h"

#include <fmt/core.h>

#include <chrono>
#include <filesystem>
#include <stdexcept>
#include <utility>

#include "coord/link/link_json.h"
#include "protocol/base/untrusted_text.h"
#include "tools/commands/link/link_client.h"
#include "tools/commands/link/link_text.h"

namespace quokka::link_tests {
namespace {

ClusterOptions site_options(int brokers, BrokerKeys keys,
                            std::function<BrokerKeys(int, int)> keys_of) {
  keys.merge(
      BrokerKeys{{"auto.create.topics.enable", "false"},
                 {"auto.leader.rebalance.enable", "false"},
                 {"default.replication.factor", std::to_string(brokers)},
                 {"offsets.topic.num.partitions", "1"},
                 {"transaction.state.log.num.partitions", "1"},
                 {"share.coordinator.state.topic.num.partitions", "1"},
                 {"share.coordinator.state.topic.replication.factor", std::to_string(brokers)},
                 {"share.coordinator.state.topic.min.isr", "1"},
                 {"group.share.assignment.interval.ms", "0"},
                 {"replica.fetch.backoff.ms", "100"},
                 {"replica.fetch.wait.max.ms", "100"}});
  // On a busy machine, a short session could expire.
  return {.brokers = brokers,
          .keys = std::move(keys),
          .session_timeout_ms = 18'000,
          .keys_of = std::move(keys_of)};
}

std::string output_with_status(const ShellResult& result, int status, const std::string& words) {
  if (result.status == status) return result.output;
  throw std::runtime_error(fmt::format("`{}` has exit status {} instead of {}:\n{}", words,
                                       result.status, status, result.output));
}

}  // namespace

Site::Site(int brokers, BrokerKeys keys, std::function<BrokerKeys(int, int)> keys_of)
    : servers_(site_options(brokers, std::move(keys), std::move(keys_of))),
      znodes_(servers_.zookeeper_connect()) {}

ShellResult Site::tool(const std::string& words) const {
  return shell(fmt::format("timeout 150 {} {} --bootstrap-server {}",
                           shell_quoted(built_programs_directory() + "/quokka-tools"), words,
                           bootstrap()));
}

std::string Site::run(const std::string& words) const {
  return output_with_status(tool(words), 0, words);
}

std::string Site::run_rejected(const std::string& words) const {
  return output_with_status(tool(words), 1, words);
}

void Site::link_from(const Site& source, const std::string& link, const std::string& more) const {
  run(create_command(link, source.bootstrap()) + " --execute --wait --timeout 60 " + more);
}

void Site::delete_links() {
  for (const std::string& link : znodes_.children(std::string(links::kLinksPath)))
    run("link delete --execute --name " + link);
}

links::LinkReport Site::status(const std::string& link) const {
  BlockingClient client({.servers = *parse_servers(bootstrap())}, [](const std::string&) {});
  const Result<links::LinksReport> report =
      query_links(client, {link, links::LinkQuery::Detail::partitions});
  if (!report) throw std::runtime_error(report.error().message);
  return report->links.at(0);
}

links::LinkReport Site::await(
    const std::string& link, const std::string& expectation,
    const std::function<bool(const links::LinkReport&)>& condition) const {
  links::LinkReport report;
  if (eventually_slowly(kWaitMs, [&] { return condition(report = status(link)); })) return report;
  throw std::runtime_error("Expected " + expectation + ", but:\n" +
                           link_status_text({.links = {report}}, true));
}

links::MirrorReport Site::await_state(const std::string& link, const std::string& topic,
                                      const std::string& state) const {
  const auto has_state = [&](const links::LinkReport& report) {
    return std::ranges::any_of(report.mirrors, [&](const links::MirrorReport& each) {
      return each.topic == topic && each.state == state;
    });
  };
  return mirror_in(await(link, "that " + topic + " is " + state, has_state), topic);
}

void Site::await_protection(const std::string& link) const {
  await(link, "that the link is protected", &links::LinkReport::is_protected);
}

links::LinkGap Site::await_gap(const std::string& link, const std::string& kind) const {
  const links::LinkReport report = await(link, kind, [&](const links::LinkReport& each) {
    return std::ranges::contains(each.gaps, kind, &links::LinkGap::kind);
  });
  return *std::ranges::find(report.gaps, kind, &links::LinkGap::kind);
}

// The run that ends first may have begun before the call, so this waits for two.
void Site::await_syncs(const std::string& link) const {
  using Clock = std::chrono::steady_clock;
  for (int round = 0; round < 2; ++round) {
    const Clock::time_point began = Clock::now();
    Clock::time_point asked = began;
    await(link, "that all syncs run", [&](const links::LinkReport& report) {
      const Clock::duration waited = std::exchange(asked, Clock::now()) - began;
      return std::ranges::all_of(report.syncs, [&](const links::SyncReport& each) {
        return each.error.empty() && std::chrono::milliseconds(each.age_ms) < waited;
      });
    });
  }
}

void Site::create_topic(const std::string& topic, int partitions, const ClientKeys& configs) const {
  admin().create_topic_and_wait(topic, partitions, static_cast<int>(servers_.broker_ids().size()),
                                configs);
}

int Site::leader_of(const std::string& topic, int32_t partition) {
  return znodes_.partition_state(topic, partition).value().leader.value;
}

void Site::await_in_sync(const std::string& topic) {
  if (!eventually_slowly(kWaitMs, [&] { return znodes_.all_in_sync(topic); }))
    throw std::runtime_error(topic + " stays under-replicated:\n" + servers_.explanation());
}

void Site::start_broker(int id, const BrokerKeys& keys) {
  servers_.start_broker(id, keys);
  servers_.wait_until_ready(id);
}

void Site::restart_broker(int id, const Child::Variables& variables) {
  if (servers_.stop_broker(id) != 0) throw std::runtime_error(servers_.broker(id).last_lines());
  servers_.start_broker(id, {}, variables);
  servers_.wait_until_ready(id);
}

std::string Site::logs() {
  std::string all;
  for (const int id : servers_.broker_ids()) all += servers_.broker(id).output();
  return all;
}

std::string create_command(const std::string& link, const std::string& source_servers) {
  return fmt::format(
      "link create --name {0} --source-bootstrap-server {1} --topic '{0}.*' --sync-interval-ms 200",
      link, source_servers);
}

links::MirrorReport mirror_in(const links::LinkReport& link, const std::string& topic) {
  for (const links::MirrorReport& mirror : link.mirrors)
    if (mirror.topic == topic) return mirror;
  throw std::runtime_error(topic + " is missing in:\n" + link_status_text({.links = {link}}, true));
}

links::LinksReport report_in(const std::string& output) {
  const size_t begin = std::min(output.find('{'), output.size());
  Result<links::LinksReport> report =
      links::parse_links_report(output.substr(begin, output.find('\n', begin) - begin));
  if (!report) throw std::runtime_error(report.error().message + "\n" + output);
  return *std::move(report);
}

BrokerKeys tiering_keys(const std::string& store) {
  std::filesystem::create_directory(store);
  return {{"remote.log.storage.system.enable", "true"},
          {"quokka.remote.storage.url", "file://" + store},
          {"remote.log.manager.task.interval.ms", "100"}};
}

}  // namespace quokka::link_tests
