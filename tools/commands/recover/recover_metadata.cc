// quokka recover-metadata: writes what a stopped broker's logs prove to a ZooKeeper that lacks it.
#include <iostream>
#include <random>

#include "coord/link/link_znode.h"
#include "coord/remote/layout.h"
#include "coord/remote/stored_documents.h"
#include "coord/znodes/paths.h"
#include "protocol/base/text_parts.h"
#include "tools/cli/client_providers.h"
#include "tools/cli/tool_properties.h"
#include "tools/cli/zookeeper_session.h"
#include "tools/commands/recover/local_logs.h"
#include "tools/commands/remote/remote_options.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace recover_tool {
namespace {

ToolUsage usage() {
  return {"recover-metadata",
          "Adds the cluster id, the topics and the replicas that a broker's log directories have "
          "to a ZooKeeper that has lost its data. Stop all brokers, and run it on one of them. The "
          "others add their logs when they start, as all brokers do after a restore from a backup. "
          "Brokers of Kafka and of releases up to 0.4.0 cannot, so run it on each of those.",
          {{"config", Argument::TEXT, "REQUIRED: The broker's server.properties."},
           {"execute", Argument::NONE, "Makes the changes. Without it, they are only printed."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  if (options.has("config")) return std::nullopt;
  return "Missing required argument \"[config]\"";
}

// The other keys may refer to secrets that only the broker can read.
Result<Properties> needed_configs(const Options& options) {
  Result<Properties> configs = properties_of(options, "config", "");
  if (!configs) return configs;
  std::erase_if(*configs, [](const auto& each) {
    return !each.first.starts_with("zookeeper.") && !each.first.starts_with("log.dir") &&
           !each.first.starts_with("config.providers") &&
           each.first != "remote.log.storage.system.enable";
  });
  if (const Status resolved = resolve_client_configs(*configs); !resolved) return resolved.error();
  if (!configs->contains("log.dirs")) (*configs)["log.dirs"] = (*configs)["log.dir"];
  for (const char* key : {"zookeeper.connect", "log.dirs"})
    if (between_commas((*configs)[key]).empty())
      return invalid_config(*options.text("config") + " does not set " + key + ".");
  return configs;
}

using FindTiered = decltype(MetadataRecovery::Settings::find_tiered);

// A store that cannot be read is an error, because a tiered topic would come back as an untiered
// one.
Result<FindTiered> tiered_topics(const Options& options, bool has_store) {
  using Found = Result<std::optional<RemoteTopic>>;
  if (!has_store) return FindTiered();
  const Result<StoreConfigs> configs = store_configs(options, "config");
  if (!configs) return configs.error();
  auto opened = open_object_store(*configs);
  if (!opened) return opened.error();
  const std::shared_ptr<ObjectStore> store = *std::move(opened);
  return FindTiered([store](const LocalLogs::Topic& topic) -> Found {
    const auto marker = store->get(remote_layout::kMarkerKey, kRemoteDocumentBytesMax);
    if (!marker) return marker.error();
    if (!*marker)
      return invalid_config(store->url() +
                            " has no identity marker. Check quokka.remote.storage.url, and that a "
                            "shared directory is mounted.");
    const std::string key = remote_layout::topic_key(topic.name, topic.id);
    const auto object = store->get(key, kRemoteDocumentBytesMax);
    if (!object) return object.error();
    if (!*object) return std::optional<RemoteTopic>();
    const Result<RemoteTopic> described =
        parse_remote_topic(object_url(*store, key), (*object)->content);
    if (!described) return described.error();
    return std::optional(*described);
  });
}

// The result is shared, because the callback may still run after the wait has failed.
template <class Outcome, class Start>
Outcome await(ToolSession& session, Start start) {
  const auto outcome = std::make_shared<std::optional<Outcome>>();
  start([outcome](Outcome ended) { *outcome = std::move(ended); });
  // Many topics take longer than one wait.
  while (!outcome->has_value()) {
    const Status waited = session.wait([&] { return outcome->has_value(); });
    if (!waited && !session.session().is_connected()) return waited.error();
  }
  return **outcome;
}

Status check_brokers_stopped(ToolSession& session) {
  const auto read = await<Result<StoredZnodes>>(session, [&](auto done) {
    read_znodes(session.session(), {std::string(znodes::kBrokerIds)}, std::move(done));
  });
  if (!read) return read.error();
  if (read->front().stat.children == 0) return {};
  return invalid_request(
      "Brokers are registered in ZooKeeper. Stop all of them, and try again after "
      "zookeeper.session.timeout.ms, when the sessions in the backup have expired too.");
}

void report_lost_mirrors(ToolSession& session, const LocalLogs& logs, const std::string& link,
                         std::set<TopicId> lost) {
  const auto read = await<Result<StoredZnodes>>(session, [&](auto done) {
    read_znodes(session.session(), {links::link_path(link)}, std::move(done));
  });
  if (const auto stored = links::decode_link(link, read ? read->front().data.value_or("") : ""))
    for (const auto& [topic, mirror] : stored->mirrors) lost.erase(mirror.topic_id);
  if (lost.empty()) return;
  std::vector<std::string> names;
  for (const auto& [topic, partitions] : logs.topics)
    if (lost.erase(topic.id) > 0) names.push_back(topic.name);
  if (!lost.empty()) names.push_back(std::to_string(lost.size()) + " without a log on this broker");
  std::cout << "ZooKeeper no longer lists these topics as mirrors of link " << link << ": "
            << joined(names, ", ")
            << ". When the brokers have started, run `quokka link create --name " << link
            << "` again with its earlier options. It compares the topics with their source and "
               "continues them.\n";
}

Status recover(const Options& options) {
  Result<Properties> configs = needed_configs(options);
  if (!configs) return configs.error();
  const std::vector<std::string_view> directories = between_commas((*configs)["log.dirs"]);
  const Result<LocalLogs> logs = read_local_logs({directories.begin(), directories.end()});
  if (!logs) return logs.error();
  const auto find_tiered =
      tiered_topics(options, is_true((*configs)["remote.log.storage.system.enable"]));
  if (!find_tiered) return find_tiered.error();

  const bool executes = options.has("execute");
  const std::string ensemble(trimmed((*configs)["zookeeper.connect"]));
  if (Status created = executes ? create_chroot(ensemble, *configs) : Status(); !created)
    return created;
  const Result<std::unique_ptr<ToolSession>> session = ToolSession::open(ensemble, *configs);
  if (!session) return session.error();
  if (Status stopped = executes ? check_brokers_stopped(**session) : Status(); !stopped)
    return stopped;
  std::random_device random;
  MetadataRecovery recovery(
      (*session)->session(), *logs,
      {.random = std::uniform_int_distribution<uint64_t>()(random),
       .executes = executes,
       .find_tiered = *find_tiered,
       .report = [](const std::string& change) { std::cout << change << "\n"; }});
  if (Status recovered =
          await<Status>(**session, [&](auto done) { recovery.run(std::move(done)); });
      !recovered)
    return recovered;
  for (const auto& [link, topics] : read_recorded_mirrors(directories))
    report_lost_mirrors(**session, *logs, link, topics);
  std::cout << "After these changes, only a broker of this release can compare the logs and elect "
               "their leaders.\n";
  if (executes)
    std::cout << "ZooKeeper now lists every log of broker " << logs->broker.value << ".\n";
  else
    std::cout << "Nothing was changed. Add --execute to make these changes.\n";
  return {};
}

}  // namespace
}  // namespace recover_tool

int recover_metadata(const std::vector<std::string>& arguments) {
  Options options;
  if (const auto code =
          take_options(recover_tool::usage(), arguments, recover_tool::mistake_in, options))
    return *code;
  return exit_code_of(recover_tool::recover(options));
}

}  // namespace quokka
