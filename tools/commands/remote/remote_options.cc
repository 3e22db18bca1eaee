#include "tools/commands/remote/remote_options.h"

#include <random>

#include "coord/remote/layout.h"
#include "protocol/base/config_providers.h"
#include "protocol/base/secret_text.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"
#include "tools/cli/tool_properties.h"

namespace quokka {
namespace {

using OptionSpecs = std::vector<OptionSpec>;

OptionSpecs with_store_options(OptionSpecs own) {
  own.insert(own.begin(),
             {{"url", Argument::TEXT,
               "The store to read: s3://bucket/prefix or file:///directory. It replaces the URL of "
               "--config."},
              {"config", Argument::TEXT,
               "A broker's server.properties, or any file with the quokka.remote.storage.* keys."},
              {"topic", Argument::TEXTS, "Selects a topic. It can be repeated."},
              {"topic-id", Argument::TEXT,
               "Selects one of several topics that had the name of --topic."}});
  return own;
}

OptionSpecs with_cluster_options(OptionSpecs own) {
  own.insert(
      own.begin(),
      {{"bootstrap-server", Argument::TEXT, "REQUIRED: The brokers to connect to, as host:port."},
       {"command-config", Argument::TEXT, "A file with client configs, such as TLS and SASL."}});
  return own;
}

OptionSpecs restore_options() {
  return {{"all", Argument::NONE, "Restores all topics of the store."},
          {"topic-config", Argument::TEXTS,
           "Overrides a topic config, as key=value. It can be repeated."},
          {"replication-factor", Argument::INTEGER, "Overrides the replication factor."},
          {"take-over", Argument::NONE,
           "Makes this cluster the owner of the whole store, if its brokers are configured with "
           "it. The former cluster can then no longer write to it."},
          {"target-url", Argument::TEXT,
           "The URL at which this machine reaches the cluster's own store. Default: the URL of "
           "--target-config, or else the one that the brokers report."},
          {"target-config", Argument::TEXT,
           "A file with the endpoint and credentials of the cluster's own store. Default: those of "
           "--config."},
          {"accept-gaps", Argument::NONE,
           "Restores the intact records even if offsets are missing. Consumers skip those."},
          {"superseded", Argument::TEXT,
           "Restores a partition as it was in this superseded manifest, or up to this unlisted "
           "upload. quokka remote verify prints the names."},
          {"dry-run", Argument::NONE, "Checks and prints the topics, and changes nothing."},
          {"timeout", Argument::INTEGER,
           "The seconds to wait for the cluster at each step. It does not limit the copy. Default: "
           "300."}};
}

Uuid random_store_id() {
  std::random_device device;
  std::uniform_int_distribution<uint64_t> bits;
  return Uuid::from_random(bits(device), bits(device));
}

}  // namespace

ToolUsage remote_usage(RemoteCommand command) {
  switch (command) {
    case RemoteCommand::list:
      return {"remote list",
              "Lists the topics in a store, with the offsets and the size of each partition. It "
              "needs --url or --config, and no cluster.",
              with_store_options({})};
    case RemoteCommand::verify:
      return {
          "remote verify",
          "Checks that consumers can read every record of a store. It needs --url or "
          "--config, and no cluster, but a cluster may be using the store. The exit status is "
          "0 if the store is intact, 2 if it is damaged, and 1 if it could not be checked.",
          with_store_options({{"deep", Argument::NONE,
                               "Also downloads every segment, and checks its checksums and the "
                               "CRC of each batch."},
                              {"accept-gaps", Argument::NONE,
                               "Does not count the gaps that a manifest records as problems."}})};
    case RemoteCommand::repair:
      return {"remote repair",
              "Rebuilds missing, damaged or outdated manifests and indexes from the segments in a "
              "store. It needs --url or --config, and no cluster, but a cluster may be using the "
              "store. It deletes nothing.",
              with_store_options(
                  {{"partition", Argument::INTEGER, "Selects one partition of --topic."},
                   {"end-offset", Argument::LONG,
                    "The offset at which the leader's local log of --partition begins. If the "
                    "objects end earlier, a gap follows them."},
                   {"execute", Argument::NONE, "Repairs. Without it, the plan is only printed."},
                   {"accept-gaps", Argument::NONE,
                    "Replaces missing or damaged segments with gaps, which consumers skip."},
                   {"deep", Argument::NONE, "Also downloads the segments that look intact."}})};
    case RemoteCommand::restore:
      return {"remote restore",
              "Creates topics from a store in a running cluster, with their ids, offsets and "
              "configs. If the cluster has another store, it copies the objects there and leaves "
              "the source unchanged. After an interruption, run it again.",
              with_cluster_options(with_store_options(restore_options()))};
    case RemoteCommand::recall:
      break;
  }
  return {"remote recall",
          "Turns tiered storage off for a topic without losing records. Every replica downloads "
          "its remote records, and then they are deleted from the store. After an interruption, "
          "run it again.",
          with_cluster_options({{"topic", Argument::TEXT, "REQUIRED: The topic."},
                                {"timeout", Argument::INTEGER,
                                 "The seconds after which to stop waiting. Default: no limit."}})};
}

std::optional<std::string> remote_mistake(RemoteCommand command, const Options& options) {
  const bool is_recall = command == RemoteCommand::recall;
  const bool is_restore = command == RemoteCommand::restore;
  if ((is_recall || is_restore) && !options.has("bootstrap-server"))
    return "Name the cluster with --bootstrap-server.";
  if (is_recall && !options.has("topic")) return "Name the topic with --topic.";
  if (!is_recall && !options.has("url") && !options.has("config"))
    return "Name the store with --url or --config.";
  if (is_restore && options.has("topic") == options.has("all"))
    return "Pass either --topic or --all.";
  for (const std::string& topic : options.texts("topic"))
    if (const Status valid = validate_topic_name(topic); !valid) return valid.error().message;
  if (const std::optional<std::string> id = options.text("topic-id")) {
    if (options.texts("topic").size() != 1) return "--topic-id needs exactly one --topic.";
    if (!TopicId::parse(*id)) return "--topic-id must be an id that quokka remote list shows.";
  }
  if (const std::optional<int64_t> index = options.number("partition")) {
    if (options.texts("topic").size() != 1) return "--partition needs exactly one --topic.";
    if (*index < 0 || *index >= kCatalogPartitionsMax) return "--partition is out of range.";
  }
  if (options.has("end-offset") && !options.has("partition"))
    return "--end-offset needs --partition.";
  if (options.number("end-offset").value_or(0) < 0) return "--end-offset must not be negative.";
  if (const std::optional<std::string> name = options.text("superseded")) {
    if (options.texts("topic").size() != 1) return "--superseded needs exactly one --topic.";
    if (!remote_layout::parse_name(*name))
      return "--superseded must be a name that quokka remote verify shows.";
  }
  for (const std::string& config : options.texts("topic-config"))
    if (!config.contains('=')) return "--topic-config must be key=value.";
  const int64_t factor = options.number("replication-factor").value_or(1);
  if (factor < 1 || factor > INT16_MAX) return "--replication-factor must be from 1 to 32767.";
  if (options.number("timeout").value_or(0) < 0) return "--timeout must not be negative.";
  return std::nullopt;
}

TopicSelection topic_selection(const Options& options) {
  return {options.texts("topic"), TopicId::parse(options.text_or("topic-id", ""))};
}

std::optional<Duration> wait_timeout(const Options& options) {
  const std::optional<int64_t> seconds = options.number("timeout");
  return seconds ? std::optional(Duration::seconds(*seconds)) : std::nullopt;
}

RepairOrder repair_order(const Options& options) {
  RepairOrder order{topic_selection(options), options.has("deep"), options.has("accept-gaps"),
                    options.has("execute")};
  if (const std::optional<int64_t> index = options.number("partition"))
    order.partition = static_cast<int32_t>(*index);
  order.end_min = Offset(options.number("end-offset").value_or(0));
  return order;
}

RestoreOrder restore_order(const Options& options) {
  RestoreOrder order{topic_selection(options)};
  add_arguments(order.overrides.configs, options.texts("topic-config"));
  if (const std::optional<int64_t> factor = options.number("replication-factor"))
    order.overrides.replication_factor = static_cast<int16_t>(*factor);
  if (options.has("take-over")) order.new_store_id = random_store_id();
  order.is_dry_run = options.has("dry-run");
  order.accepts_gaps = options.has("accept-gaps");
  order.superseded = remote_layout::parse_name(options.text_or("superseded", ""));
  order.timeout = wait_timeout(options).value_or(order.timeout);
  return order;
}

Result<StoreConfigs> store_configs(const Options& options, const std::string& file_option) {
  const Result<Properties> file = properties_of(options, file_option, "");
  if (!file) return file.error();
  ConfigProviders providers(*file);
  StoreConfigs configs;
  for (const auto& [key, value] : *file) {
    if (!key.starts_with(kStoreKeyPrefix)) continue;
    const ResolvedValue resolved = providers.resolve(value);
    if (resolved.outcome == ResolvedValue::Outcome::invalid_provider && !providers.errors().empty())
      return invalid_config(providers.errors().begin()->second);
    if (resolved.outcome != ResolvedValue::Outcome::resolved)
      return invalid_config(without_secret(key) + ": " + resolved.reason);
    configs[key] = trimmed(resolved.value);
  }
  return configs;
}

}  // namespace quokka
