// remote list, verify, repair, restore and recall: the commands for tiered storage.
#include <iostream>

#include "protocol/base/untrusted_text.h"
#include "tools/cli/client_tool.h"
#include "tools/commands/remote/connected_cluster.h"
#include "tools/commands/remote/remote_options.h"
#include "tools/commands/remote/store_listing.h"
#include "tools/commands/remote/store_repair.h"
#include "tools/commands/remote/store_verification.h"
#include "tools/commands/remote/topic_recall.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace remote_tool {
namespace {

constexpr int kDamagedExitStatus = 2;

constexpr std::string_view kOverview =
    "usage: quokka remote COMMAND [OPTION]...\n"
    "\n"
    "  list     lists the topics and partitions in an object store\n"
    "  verify   checks that the objects in a store are complete and intact\n"
    "  repair   rebuilds manifests and indexes from the segments in a store\n"
    "  restore  creates topics from a store in a running cluster\n"
    "  recall   brings a topic's records back to the brokers, and turns tiered storage off\n"
    "\n"
    "`quokka remote COMMAND --help` lists the options.\n";

Result<std::shared_ptr<ObjectStore>> open_source(const Options& options) {
  Result<StoreConfigs> configs = store_configs(options, "config");
  if (!configs) return configs.error();
  if (const auto url = options.text("url")) (*configs)[kStoreUrlKey] = *url;
  return open_object_store(*configs);
}

Result<std::shared_ptr<ObjectStore>> open_target(const Options& options, TieredCluster& cluster) {
  const Result<std::string> reported = cluster.store_url();
  if (!reported) return reported.error();
  const bool has_own_file = options.has("target-config");
  Result<StoreConfigs> configs = store_configs(options, has_own_file ? "target-config" : "config");
  if (!configs) return configs.error();
  std::string& url = (*configs)[kStoreUrlKey];
  url = options.text_or("target-url", has_own_file && !url.empty() ? url : *reported);
  if (url.empty() || url.contains("${"))
    return invalid_config("The brokers do not report the URL of their store. Pass --target-url");
  return open_object_store(*configs);
}

template <RemoteCommand kCommand>
std::optional<std::string> mistake_in(const Options& options) {
  return remote_mistake(kCommand, options);
}

int run_list(const Options& options, ObjectStore& store) {
  return exit_code_of(list_store(store, topic_selection(options), std::cout));
}

int exit_status_of(const Result<int64_t>& problems) {
  if (!problems) return refuse(problems.error());
  return *problems == 0 ? 0 : kDamagedExitStatus;
}

int run_verify(const Options& options, ObjectStore& store) {
  const VerifyOrder order{topic_selection(options),
                          options.has("deep") ? VerifyDepth::content : VerifyDepth::listing,
                          options.has("accept-gaps"), WaitingLoop().wall_now()};
  return exit_status_of(verify_store(store, order, std::cout));
}

int run_repair(const Options& options, ObjectStore& store) {
  return exit_status_of(
      repair_store(store, repair_order(options), WaitingLoop().wall_now(), std::cout));
}

Status run_restore(const Options& options, BlockingClient& client) {
  const auto source = open_source(options);
  if (!source) return source.error();
  const std::unique_ptr<TieredCluster> cluster = connected_cluster(client);
  const auto target = open_target(options, *cluster);
  if (!target) return target.error();
  return restore_topics(*cluster, **source, **target, restore_order(options), std::cout);
}

Status run_recall(const Options& options, BlockingClient& client) {
  return recall_topic(*connected_cluster(client), *options.text("topic"), wait_timeout(options),
                      std::cout);
}

template <RemoteCommand kCommand>
int with_store(int (*run)(const Options&, ObjectStore&), const std::vector<std::string>& words) {
  Options options;
  if (const auto code = take_options(remote_usage(kCommand), words, &mistake_in<kCommand>, options))
    return *code;
  const auto store = open_source(options);
  if (!store) return refuse(store.error());
  const int code = run(options, **store);
  return std::cout.flush().good() ? code : 1;
}

template <RemoteCommand kCommand>
int with_cluster(Status (*run)(const Options&, BlockingClient&),
                 const std::vector<std::string>& words) {
  return run_client_tool({remote_usage(kCommand), &mistake_in<kCommand>, run}, words);
}

int start(const std::string& command, const std::vector<std::string>& words) {
  if (command == "list") return with_store<RemoteCommand::list>(&run_list, words);
  if (command == "verify") return with_store<RemoteCommand::verify>(&run_verify, words);
  if (command == "repair") return with_store<RemoteCommand::repair>(&run_repair, words);
  if (command == "restore") return with_cluster<RemoteCommand::restore>(&run_restore, words);
  if (command == "recall") return with_cluster<RemoteCommand::recall>(&run_recall, words);
  if (command == "--version") return start("list", {command});
  if (command == "--help" || command == "-h") {
    std::cout << kOverview;
    return 0;
  }
  if (!command.empty() && !command.starts_with('-'))
    std::cerr << "There is no command '" << escape_controls(command) << "'.\n";
  std::cerr << kOverview;
  return 1;
}

}  // namespace
}  // namespace remote_tool

int remote_storage(const std::vector<std::string>& arguments) {
  if (arguments.empty()) return remote_tool::start("", {});
  return remote_tool::start(arguments.front(), {arguments.begin() + 1, arguments.end()});
}

}  // namespace quokka
