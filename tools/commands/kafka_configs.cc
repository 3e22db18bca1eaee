// kafka-configs: shows and changes the configs of topics, brokers and groups, client quotas, and
// the SCRAM credentials of users.
#include <algorithm>
#include <iostream>
#include <map>
#include <set>

#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/describe_client_quotas.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/list_config_resources.h"
#include "protocol/messages/list_groups.h"
#include "tools/cli/client_settings.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/options.h"
#include "tools/cli/spelling.h"
#include "tools/cli/tool_properties.h"
#include "tools/commands/config_entities.h"
#include "tools/commands/new_credential.h"
#include "tools/commands/tools.h"
#include "tools/commands/zookeeper_configs.h"

namespace quokka {
namespace kafka_configs_tool {
namespace {

ToolUsage usage() {
  return {
      "kafka-configs",
      "Alters and describes the dynamic configs of topics, clients, users, brokers, IP addresses, "
      "client metrics and groups, including quotas and SCRAM credentials.",
      {{"bootstrap-server", Argument::TEXT,
        "The brokers to connect to, as a comma-separated list of host:port."},
       {"bootstrap-controller", Argument::TEXT,
        "For KRaft controllers, and therefore rejected: use --bootstrap-server."},
       command_config_option(),
       {"alter", Argument::NONE, "Alter the entity's configs."},
       {"describe", Argument::NONE, "List the entity's dynamic configs."},
       {"all", Argument::NONE, "With --describe: also list static configs and defaults."},
       {"add-config", Argument::TEXT,
        "The configs to set: k1=v1,k2=[v2,v3]. Put brackets around a value that contains commas."},
       {"add-config-file", Argument::TEXT, "Properties file with the configs to set."},
       {"delete-config", Argument::TEXTS,
        "The config keys to remove, which then return to their defaults: k1,k2."},
       {"entity-type", Argument::TEXTS,
        "topics, clients, users, brokers, broker-loggers, ips, client-metrics or groups."},
       {"entity-name", Argument::TEXTS,
        "The entity's name. Use --entity-default instead for the defaults of all clients, users, "
        "brokers or ips."},
       {"topic", Argument::TEXT, "Short for --entity-type topics --entity-name."},
       {"client", Argument::TEXT,
        "Short for --entity-type clients --entity-name. With --user: one client id of that user."},
       {"user", Argument::TEXT, "Short for --entity-type users --entity-name."},
       {"broker", Argument::TEXT,
        "Short for --entity-type brokers --entity-name. Takes a broker id."},
       {"broker-logger", Argument::TEXT,
        "Short for --entity-type broker-loggers --entity-name: the log levels of a broker."},
       {"ip", Argument::TEXT, "Short for --entity-type ips --entity-name."},
       {"group", Argument::TEXT, "Short for --entity-type groups --entity-name."},
       {"client-metrics", Argument::TEXT, "Short for --entity-type client-metrics --entity-name."},
       {"client-defaults", Argument::NONE, "Select the default configs of all clients."},
       {"user-defaults", Argument::NONE, "Select the default configs of all users."},
       {"broker-defaults", Argument::NONE, "Select the default configs of all brokers."},
       {"ip-defaults", Argument::NONE, "Select the default configs of all IP addresses."},
       {"zookeeper", Argument::TEXT,
        "Use ZooKeeper instead of --bootstrap-server, for SCRAM credentials and broker configs "
        "that are needed before the first broker starts."},
       {"zk-tls-config-file", Argument::TEXT,
        "With --zookeeper: properties file with zookeeper.ssl.client.enable=true and other "
        "zookeeper.ssl.* keys."},
       {"force", Argument::NONE, "Accepted for compatibility, and ignored."}}};
}

// Maps an entity type to its codes in the wire protocol.
struct ResourceKind {
  std::string_view type;
  int8_t code;
  int8_t own_source;  // the ConfigSource of the entity's own overrides; 0 shows all configs
};
constexpr int8_t kGroupResource = 32;
constexpr ResourceKind kResources[] = {{"topics", 2, 1},
                                       {"brokers", 4, 2},
                                       {"broker-loggers", 8, 0},
                                       {"client-metrics", 16, 7},
                                       {"groups", kGroupResource, 8}};
constexpr int8_t kOwnSourceOfBrokerDefaults = 3;
constexpr std::string_view kSources[] = {"UNKNOWN",
                                         "DYNAMIC_TOPIC_CONFIG",
                                         "DYNAMIC_BROKER_CONFIG",
                                         "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                         "STATIC_BROKER_CONFIG",
                                         "DEFAULT_CONFIG",
                                         "DYNAMIC_BROKER_LOGGER_CONFIG",
                                         "DYNAMIC_CLIENT_METRICS_CONFIG",
                                         "DYNAMIC_GROUP_CONFIG"};

struct QuotaKind {
  std::string_view type, code, shown;
};
constexpr QuotaKind kQuotas[] = {{"users", "user", "user-principal"},
                                 {"clients", "client-id", "client-id"},
                                 {"ips", "ip", "ip"}};

const QuotaKind& quota_kind(std::string_view type) {
  return *std::find_if(std::begin(kQuotas), std::end(kQuotas), [&](const QuotaKind& each) {
    return each.type == type || each.code == type;
  });
}

std::optional<std::string> mistake_in(const Options& options) {
  if (options.has("alter") == options.has("describe"))
    return "Command must include exactly one action: --describe, --alter";
  if (options.has("bootstrap-controller"))
    return "--bootstrap-controller is for KRaft controllers. Use --bootstrap-server instead";
  if (!options.has("bootstrap-server") && !options.has("zookeeper"))
    return "One of the required --bootstrap-server or --zookeeper arguments must be specified";
  if (options.has("bootstrap-server") && options.has("zookeeper"))
    return "Only one of --bootstrap-server and --zookeeper can be specified";
  if (options.has("all") && options.has("zookeeper"))
    return "--bootstrap-server must be specified for --all";
  if (options.has("add-config") && options.has("add-config-file"))
    return "Only one of --add-config or --add-config-file must be specified";
  if (options.has("alter") && !options.has("add-config") && !options.has("add-config-file") &&
      !options.has("delete-config"))
    return "At least one of --add-config, --add-config-file, or --delete-config must be specified "
           "with --alter";
  return std::nullopt;
}

// Adds the groups of every type that the brokers coordinate.
Status add_existing_groups(BlockingClient& client, std::set<std::string>& groups) {
  const auto metadata = client.metadata(std::vector<std::string>(), false);
  if (!metadata) return metadata.error();
  for (const auto& each : metadata->message.brokers) {
    const auto listed =
        client.call<ListGroupsResponse>(client.broker(each.node_id), ListGroupsRequest());
    if (Status complete = outcome_of(listed); !complete) return complete;
    for (const auto& group : listed->message.groups) groups.emplace(group.group_id);
  }
  return {};
}

// Adds the groups that have configs. Older brokers cannot list them, and some clients may not.
Status add_configured_groups(BlockingClient& client, std::set<std::string>& groups) {
  std::vector<int8_t> types = {kGroupResource};
  ListConfigResourcesRequest request;
  request.resource_types = types;
  const auto listed = client.call<ListConfigResourcesResponse>(client.any_broker(), request, 1, 1);
  if (!listed) return listed.error();
  for (const auto& each : listed->message.config_resources) groups.emplace(each.resource_name);
  return outcome_of(listed->message.error_code, std::nullopt, "");
}

using Configs = std::map<std::string, std::string>;

class ConfigsTool {
 public:
  ConfigsTool(const Options& options, BlockingClient& client, std::vector<ConfigEntity> entities)
      : options_(options),
        client_(client),
        entities_(std::move(entities)),
        type_(entities_.front().type) {}

  Status describe() {
    const ResourceKind* const kind = resource_kind();
    if (kind == nullptr) return describe_quotas_and_users();
    if (type_ == "groups") return describe_groups(*kind);
    if (entities_.front().name) return describe_resource(*kind, *entities_.front().name);
    const Result<std::vector<std::string>> names = all_names();
    if (!names) return names.error();
    for (const std::string& each : *names)
      if (const Status described = describe_resource(*kind, each); !described) return described;
    return {};
  }

  Status alter(const Configs& added, const std::set<std::string>& removed) {
    const std::string& name = *entities_.front().name;
    const ResourceKind* const kind = resource_kind();
    const Status altered = kind != nullptr ? alter_resource(*kind, name, added, removed)
                                           : alter_quotas_or_user(added, removed);
    if (!altered) return altered;
    if (name.empty())
      std::cout << "Completed updating default config for " << type_ << " in the cluster.\n";
    else
      std::cout << "Completed updating config for " << type_.substr(0, type_.size() - 1) << " "
                << name << ".\n";
    return {};
  }

 private:
  // Returns nullptr for quota entities.
  const ResourceKind* resource_kind() const {
    const auto found = std::find_if(std::begin(kResources), std::end(kResources),
                                    [&](const ResourceKind& each) { return each.type == type_; });
    return found == std::end(kResources) ? nullptr : found;
  }

  Status describe_groups(const ResourceKind& kind) {
    const std::optional<std::string>& name = entities_.front().name;
    if (name && options_.has("all")) return describe_resource(kind, *name);
    std::set<std::string> groups;
    const auto add = [&](auto add_groups) -> Status {
      return client_.persist([&] { return add_groups(client_, groups); });
    };
    Status configured = add(add_configured_groups);
    if (name && (!configured || groups.contains(*name))) return describe_resource(kind, *name);
    if (!configured && configured.code() != ErrorCode::UNSUPPORTED_VERSION &&
        configured.code() != ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
      return configured;
    const std::set<std::string> with_configs = groups;
    if (Status existing = add(add_existing_groups); !existing) return existing;
    if (name && groups.contains(*name)) return describe_resource(kind, *name);
    if (name) {
      std::cout << "The group '" << escape_controls(*name)
                << "' doesn't exist and doesn't have dynamic config.\n";
      return {};
    }
    groups.erase("");  // A classic group may have this id, but it cannot have configs.
    for (const std::string& group : groups) {
      Status described = describe_resource(kind, group);
      // In a mixed cluster, DescribeConfigs rejects a group that has no dynamic configs.
      const bool is_withheld = described.code() == ErrorCode::INVALID_REQUEST && configured &&
                               !with_configs.contains(group);
      if (!described && !is_withheld) return described;
    }
    return {};
  }

  Result<std::vector<std::string>> all_names() {
    std::vector<std::string> names;
    const auto metadata = client_.await_metadata(
        type_ == "topics" ? std::nullopt : std::optional(std::vector<std::string>()));
    if (!metadata) return metadata.error();
    if (type_ == "topics")
      for (const auto& topic : metadata->message.topics)
        names.emplace_back(topic.name.value_or(""));
    else if (type_ == "brokers")
      for (const auto& broker : metadata->message.brokers)
        names.push_back(std::to_string(broker.node_id.value));
    else
      return invalid_request("--entity-name is needed with " + type_);
    std::sort(names.begin(), names.end());
    if (type_ == "brokers") names.emplace_back();
    return names;
  }

  // A request about a broker goes to that broker. Any broker serves the other requests.
  template <class Response, class Request>
  Result<Answer<Response>> call_for(const std::string& name, const Request& request) {
    const bool is_of_broker = !name.empty() && type_.starts_with("broker");
    auto answer = client_.persist([&]() -> Result<Answer<Response>> {
      // The broker may be restarting, so every attempt looks it up again.
      if (is_of_broker)
        if (const auto metadata = client_.metadata(std::vector<std::string>(), false); !metadata)
          return metadata.error();
      const Result<BlockingConnection*> broker =
          is_of_broker ? client_.broker(BrokerId(*number_in<int32_t>(name))) : client_.any_broker();
      return client_.call<Response>(broker, request);
    });
    if (answer || answer.code() != ErrorCode::BROKER_NOT_AVAILABLE || type_ != "brokers")
      return answer;
    return Error{answer.code(), answer.error().message +
                                    ". For a broker that is not running, use --zookeeper in place "
                                    "of --bootstrap-server"};
  }

  // Names the entity if the broker gives no reason.
  Status outcome_for(const std::string& name, ErrorCode code,
                     std::optional<std::string_view> message) const {
    if (type_ == "topics" && code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
      return Error{code, "topic " + name + " does not exist"};
    return outcome_of(
        code, message,
        message.value_or("").empty() ? type_.substr(0, type_.size() - 1) + " " + name : "");
  }

  using Entries =
      std::vector<DescribeConfigsResponse::DescribeConfigsResult::DescribeConfigsResourceResult>;

  // Calls `see` with all configs of the entity or with its own, by name.
  template <class See>
  Status with_configs(const ResourceKind& kind, const std::string& name, bool wants_all, See see) {
    DescribeConfigsRequest::DescribeConfigsResource resource{kind.code, name, std::nullopt};
    DescribeConfigsRequest request;
    request.resources = {&resource, 1};
    request.include_synonyms = true;
    const auto answer = call_for<DescribeConfigsResponse>(name, request);
    if (!answer) return answer.error();
    const auto& result = answer->message.results.front();
    if (const Status described = outcome_for(name, result.error_code, result.error_message);
        !described)
      return described;
    const int8_t own =
        type_ == "brokers" && name.empty() ? kOwnSourceOfBrokerDefaults : kind.own_source;
    Entries entries;
    for (const auto& each : result.configs)
      if (wants_all || own == 0 || each.config_source == own) entries.push_back(each);
    std::sort(entries.begin(), entries.end(),
              [](const auto& a, const auto& b) { return a.name < b.name; });
    see(entries);
    return {};
  }

  Status describe_resource(const ResourceKind& kind, const std::string& name) {
    return with_configs(kind, name, options_.has("all"), [&](const Entries& entries) {
      if (name.empty())
        std::cout << "Default configs for " << type_ << " in the cluster are:\n";
      else
        std::cout << (options_.has("all") ? "All" : "Dynamic") << " configs for "
                  << type_.substr(0, type_.size() - 1) << " " << escape_controls(name) << " are:\n";
      for (const auto& each : entries) {
        std::vector<std::string> synonyms;
        for (const auto& synonym : each.synonyms) {
          const auto source = static_cast<size_t>(synonym.source);
          synonyms.push_back(
              std::string(source < std::size(kSources) ? kSources[source] : kSources[0]) + ":" +
              std::string(synonym.name) + "=" + std::string(synonym.value.value_or("null")));
        }
        std::cout << "  " << each.name << "=" << each.value.value_or("null")
                  << " sensitive=" << (each.is_sensitive ? "true" : "false") << " synonyms={"
                  << joined(synonyms, ", ") << "}\n";
      }
    });
  }

  // Brokers store unknown keys without an error, because they may be those of a plugin. The warning
  // is only advice, so one broker gets one short attempt, and a failure is ignored.
  void warn_of_mistyped_broker_keys(const ResourceKind& kind, std::string broker,
                                    const Configs& added) {
    BlockingClientSettings settings = client_.settings();
    settings.request_timeout = std::min(settings.request_timeout, Duration::seconds(2));
    BlockingClient client(settings, [](const std::string&) {});
    const auto metadata = client.metadata(std::vector<std::string>(), false);
    if (!metadata || metadata->message.brokers.empty()) return;
    if (broker.empty()) broker = std::to_string(metadata->message.brokers.front().node_id.value);
    const BrokerId id(*number_in<int32_t>(broker));
    DescribeConfigsRequest::DescribeConfigsResource resource{kind.code, broker, std::nullopt};
    DescribeConfigsRequest request;
    request.resources = {&resource, 1};
    const auto answer = client.call<DescribeConfigsResponse>(client.broker(id), request);
    if (!answer || answer->message.results.empty()) return;
    std::set<std::string_view> known;
    for (const auto& entry : answer->message.results.front().configs) known.insert(entry.name);
    for (const auto& [key, value] : added) {
      if (known.contains(key) || key.starts_with("listener.name.")) continue;
      if (const std::string advice = did_you_mean(key, known); !advice.empty())
        warn("broker " + broker + " does not list the config " + key + advice);
    }
  }

  Status alter_resource(const ResourceKind& kind, const std::string& name, const Configs& added,
                        const std::set<std::string>& removed) {
    std::vector<std::string> unknown;
    std::string advice;
    const Status described =
        with_configs(kind, name, options_.has("all"), [&](const Entries& entries) {
          std::set<std::string_view> present;
          for (const auto& entry : entries) present.insert(entry.name);
          for (const std::string& each : removed)
            if (!present.contains(each)) unknown.push_back(each);
          if (!unknown.empty()) advice = did_you_mean(unknown.front(), present);
        });
    if (!described) return described;
    // The tool of Kafka 4, which introduced group configs, ignores keys that are not set.
    if (!unknown.empty() && type_ != "groups")
      return invalid_request("Invalid config(s): " + joined(unknown, ",") + advice);
    if (type_ == "brokers" && !added.empty()) warn_of_mistyped_broker_keys(kind, name, added);
    constexpr int8_t kSet = 0, kDelete = 1;
    std::vector<IncrementalAlterConfigsRequest::AlterConfigsResource::AlterableConfig> changes;
    for (const auto& [key, value] : added) changes.push_back({key, kSet, value});
    for (const std::string& key : removed) changes.push_back({key, kDelete, std::nullopt});
    IncrementalAlterConfigsRequest::AlterConfigsResource resource{kind.code, name, changes};
    IncrementalAlterConfigsRequest request;
    request.resources = {&resource, 1};
    const auto answer = call_for<IncrementalAlterConfigsResponse>(name, request);
    if (!answer) return answer.error();
    const auto& result = answer->message.responses.front();
    return outcome_for(name, result.error_code, result.error_message);
  }

  Status describe_quotas_and_users() {
    if (const Status described = with_quotas([](const auto& entry) {
          std::vector<std::string> entity, values;
          for (const QuotaKind& kind : kQuotas)  // users before clients
            for (const auto& part : entry.entity)
              if (part.entity_type == kind.code)
                entity.push_back(part.entity_name ? std::string(kind.shown) + " '" +
                                                        escape_controls(*part.entity_name) + "'"
                                                  : "the default " + std::string(kind.shown));
          for (const auto& value : entry.values)
            values.push_back(std::string(value.key) + "=" + java_number(value.value));
          std::sort(values.begin(), values.end());
          std::cout << "Quota configs for " << joined(entity, ", ") << " are "
                    << joined(values, ", ") << "\n";
        });
        !described)
      return described;
    const bool has_credentials =
        entities_.size() == 1 && type_ == "users" && entities_.front().name != "";
    return has_credentials ? describe_credentials() : Status();
  }

  template <class See>
  Status with_quotas(See see) {
    constexpr int8_t kExact = 0, kDefault = 1, kAny = 2;
    std::vector<DescribeClientQuotasRequest::ComponentData> components;
    for (const ConfigEntity& each : entities_) {
      if (!each.name)
        components.push_back({quota_kind(each.type).code, kAny, std::nullopt});
      else if (each.name->empty())
        components.push_back({quota_kind(each.type).code, kDefault, std::nullopt});
      else
        components.push_back({quota_kind(each.type).code, kExact, *each.name});
    }
    DescribeClientQuotasRequest request;
    request.components = components;
    request.strict = true;
    const auto answer = call_for<DescribeClientQuotasResponse>("", request);
    if (const Status described = outcome_of(answer); !described) return described;
    if (answer->message.entries)
      for (const auto& entry : *answer->message.entries) see(entry);
    return {};
  }

  Status describe_credentials() {
    std::vector<DescribeUserScramCredentialsRequest::UserName> users;
    if (entities_.front().name) users.push_back({*entities_.front().name});
    DescribeUserScramCredentialsRequest request;
    request.users = users;
    const auto answer = client_.call_controller<DescribeUserScramCredentialsResponse>(request);
    if (const Status described = outcome_of(answer); !described) return described;
    for (const auto& user : answer->message.results) {
      if (user.error_code == ErrorCode::RESOURCE_NOT_FOUND) continue;
      if (const Status described = outcome_of(user.error_code, user.error_message, ""); !described)
        return described;
      std::vector<std::string> credentials;
      for (const auto& each : user.credential_infos)
        credentials.push_back(mechanism_numbered(each.mechanism) +
                              "=iterations=" + std::to_string(each.iterations));
      std::cout << "SCRAM credential configs for user-principal '" << escape_controls(user.user)
                << "' are " << joined(credentials, ", ") << "\n";
    }
    return {};
  }

  // The error shows no values, because the value of a mistyped SCRAM mechanism contains a password.
  Status check_quotas(const std::vector<std::string>& keys) const {
    std::vector<std::string_view> known = {"producer_byte_rate", "consumer_byte_rate",
                                           "request_percentage", "controller_mutation_rate",
                                           "connection_creation_rate"};
    if (type_ == "users") known.insert(known.end(), {"SCRAM-SHA-256", "SCRAM-SHA-512"});
    for (const std::string& key : keys)
      if (!std::ranges::contains(known, key))
        return invalid_request(
            "Only quota" + std::string(type_ == "users" ? " and SCRAM credential" : "") +
            " configs can be changed for '" + type_ + "'. Unexpected config names: " + key +
            ". There are " + joined(known, ", ") + did_you_mean(key, known));
    return {};
  }

  Status alter_quotas_or_user(const Configs& added, const std::set<std::string>& removed) {
    std::vector<std::string> credentials, quotas;
    for (const auto& [key, value] : added)
      (mechanism_number(key) ? credentials : quotas).push_back(key);
    for (const std::string& key : removed)
      (mechanism_number(key) ? credentials : quotas).push_back(key);
    if (const Status known = check_quotas(quotas); !known) return known;
    if (credentials.empty()) return alter_quotas(added, removed);
    if (entities_.size() > 1 || type_ != "users")
      return invalid_request("Only quota configs can be changed for '" + entities_.back().type +
                             "', not " + joined(credentials, ", "));
    if (entities_.front().name->empty())
      return invalid_request(
          "The use of --entity-default or --user-defaults is not allowed with User SCRAM "
          "Credentials using --bootstrap-server.");
    if (!quotas.empty())
      return invalid_request(
          "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using "
          "--bootstrap-server.");
    return alter_credentials(*entities_.front().name, added, removed);
  }

  Status alter_quotas(const Configs& added, const std::set<std::string>& removed) {
    std::set<std::string, std::less<>> there;
    if (const Status described = with_quotas([&](const auto& entry) {
          for (const auto& value : entry.values) there.emplace(value.key);
        });
        !described)
      return described;
    std::vector<AlterClientQuotasRequest::EntryData::OpData> changes;
    for (const auto& [key, value] : added) {
      const std::optional<double> number = number_in<double>(value);
      if (!number)
        return invalid_request("Cannot parse quota configuration value for " + key + ": " + value);
      changes.push_back({key, *number, false});
    }
    for (const std::string& key : removed) {
      if (!there.contains(key))
        return invalid_request("Invalid config(s): " + key + did_you_mean(key, there));
      changes.push_back({key, 0, true});
    }
    std::vector<AlterClientQuotasRequest::EntryData::EntityData> parts;
    for (const ConfigEntity& each : entities_)
      parts.push_back(
          {quota_kind(each.type).code,
           each.name->empty() ? std::nullopt : std::optional<std::string_view>(*each.name)});
    AlterClientQuotasRequest::EntryData entry{parts, changes};
    AlterClientQuotasRequest request;
    request.entries = {&entry, 1};
    const auto answer = client_.call_controller<AlterClientQuotasResponse>(
        request, [](const AlterClientQuotasResponse& response) {
          return response.entries.front().error_code == ErrorCode::NOT_CONTROLLER;
        });
    if (!answer) return answer.error();
    return outcome_of(answer->message.entries.front().error_code,
                      answer->message.entries.front().error_message, "");
  }

  Status alter_credentials(const std::string& user, const Configs& added,
                           const std::set<std::string>& removed) {
    std::vector<NewCredential> made;
    for (const auto& [mechanism, words] : added) {
      Result<NewCredential> credential = new_credential(mechanism, words);
      if (!credential) return credential.error();
      made.push_back(*std::move(credential));
    }
    std::vector<AlterUserScramCredentialsRequest::ScramCredentialUpsertion> upsertions;
    for (const NewCredential& each : made)
      upsertions.push_back({user, *mechanism_number(each.mechanism), each.iterations, each.salt,
                            each.salted_password});
    std::vector<AlterUserScramCredentialsRequest::ScramCredentialDeletion> deletions;
    for (const std::string& mechanism : removed)
      deletions.push_back({user, *mechanism_number(mechanism)});
    AlterUserScramCredentialsRequest request;
    request.upsertions = upsertions;
    request.deletions = deletions;
    const auto answer = client_.call_controller<AlterUserScramCredentialsResponse>(
        request, [](const AlterUserScramCredentialsResponse& response) {
          return response.results.front().error_code == ErrorCode::NOT_CONTROLLER;
        });
    if (!answer) return answer.error();
    return outcome_of(answer->message.results.front().error_code,
                      answer->message.results.front().error_message, "");
  }

  const Options& options_;
  BlockingClient& client_;
  const std::vector<ConfigEntity> entities_;
  const std::string type_;
};

Result<Configs> added_configs(const Options& options) {
  if (const auto text = options.text("add-config")) return parse_added_configs(*text);
  const Result<Properties> properties = properties_of(options, "add-config-file", "");
  if (!properties) return properties.error();
  return Configs(properties->begin(), properties->end());
}

std::set<std::string> removed_configs(const Options& options) {
  std::set<std::string> removed;
  for (const std::string& text : options.texts("delete-config"))
    for (const std::string_view each : between_commas(text)) removed.emplace(each);
  return removed;
}

Status run(const Options& options) {
  Result<std::vector<ConfigEntity>> entities = config_entities(options);
  if (!entities) return entities.error();
  const Result<Configs> added = added_configs(options);
  if (!added) return added.error();
  const std::set<std::string> removed = removed_configs(options);
  if (const auto ensemble = options.text("zookeeper")) {
    std::cout
        << "Warning: --zookeeper is deprecated and will be removed in a future version of Kafka.\n"
           "Use --bootstrap-server instead to specify a broker to connect to.\n";
    const Result<Properties> tls = properties_of(options, "zk-tls-config-file", "");
    if (!tls) return tls.error();
    return options.has("alter") ? alter_in_zookeeper(*ensemble, *tls, *entities, *added, removed)
                                : describe_in_zookeeper(*ensemble, *tls, *entities);
  }
  const Result<Properties> properties = client_properties_of(options, "command-config", "");
  if (!properties) return properties.error();
  Result<BlockingClientSettings> settings =
      client_settings(*options.text("bootstrap-server"), *properties, "kafka-configs");
  if (!settings) return settings.error();
  BlockingClient client(*std::move(settings), warn);
  ConfigsTool tool(options, client, *std::move(entities));
  return options.has("alter") ? tool.alter(*added, removed) : tool.describe();
}

}  // namespace
}  // namespace kafka_configs_tool

int kafka_configs(const std::vector<std::string>& arguments) {
  namespace tool = kafka_configs_tool;
  Options options;
  if (const auto code =
          take_options(tool::usage(), with_default_as_name(arguments), tool::mistake_in, options))
    return *code;
  return exit_code_of(tool::run(options));
}

}  // namespace quokka
