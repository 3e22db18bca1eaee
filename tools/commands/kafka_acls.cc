// kafka-acls: adds, removes and lists ACLs.
#include <algorithm>
#include <iostream>
#include <map>
#include <set>

#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/describe_acls.h"
#include "protocol/security/access.h"
#include "tools/cli/client_settings.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/old_zookeeper.h"
#include "tools/cli/options.h"
#include "tools/cli/tool_properties.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_acls_tool {
namespace {

ToolUsage usage() {
  return {
      "kafka-acls",
      "Adds, removes and lists ACLs.",
      {bootstrap_server_option(),
       command_config_option(),
       {"add", Argument::NONE, "Add ACLs."},
       {"remove", Argument::NONE,
        "Remove ACLs. Without a principal, remove all ACLs of the resource."},
       {"list", Argument::NONE, "List ACLs. Without a resource, list all of them."},
       {"topic", Argument::TEXTS, "A topic, or * for all. Each resource option may be repeated."},
       {"group", Argument::TEXTS, "A consumer group, or * for all."},
       {"cluster", Argument::NONE, "The cluster resource."},
       {"transactional-id", Argument::TEXTS, "A transactional id, or * for all."},
       {"delegation-token", Argument::TEXTS, "A delegation token, or * for all."},
       {"user-principal", Argument::TEXTS,
        "A user on whose behalf delegation tokens may be created or described."},
       {"resource-pattern-type", Argument::TEXT,
        "literal (default) or prefixed. With --list and --remove, any and match select ACLs of "
        "both types."},
       {"operation", Argument::TEXTS,
        "The operation to allow or deny, such as Read, Write or Describe. Default: All. May be "
        "repeated."},
       {"allow-principal", Argument::TEXTS,
        "The principal to allow, such as User:alice, or User:* for all. May be repeated."},
       {"deny-principal", Argument::TEXTS,
        "The principal to deny, even if other ACLs allow it. May be repeated."},
       {"allow-host", Argument::TEXTS,
        "The IP address from which --allow-principal is allowed. Default: *."},
       {"deny-host", Argument::TEXTS,
        "The IP address from which --deny-principal is denied. Default: *."},
       {"principal", Argument::TEXTS, "List only the ACLs of this principal. May be repeated."},
       {"producer", Argument::NONE,
        "The ACLs that a producer needs: Write, Describe and Create on the topic."},
       {"idempotent", Argument::NONE, "With --producer: also IdempotentWrite on the cluster."},
       {"consumer", Argument::NONE,
        "The ACLs that a consumer needs: Read and Describe on the topic, and Read on the group."},
       {"force", Argument::NONE, "Remove ACLs without asking for confirmation."},
       {"authorizer", Argument::TEXT, "Accepted for compatibility, and ignored."},
       {"authorizer-properties", Argument::TEXTS,
        "DEPRECATED: use --bootstrap-server. Takes zookeeper.connect=host:port, and looks the "
        "brokers up there."}}};
}

struct Pattern {
  std::string_view word;
  PatternKind kind;
};
constexpr Pattern kPatterns[] = {{"any", PatternKind::any},
                                 {"match", PatternKind::match},
                                 {"literal", PatternKind::literal},
                                 {"prefixed", PatternKind::prefixed}};

std::optional<PatternKind> pattern_in(const Options& options) {
  std::string word = options.text_or("resource-pattern-type", "literal");
  std::transform(word.begin(), word.end(), word.begin(), [](char c) {
    return static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  });
  for (const Pattern& each : kPatterns)
    if (each.word == word) return each.kind;
  return std::nullopt;
}

// Both overloads use Java's format, because scripts search for it.
std::string text(const ResourcePattern& resource, bool is_filter) {
  const auto pattern =
      std::find_if(std::begin(kPatterns), std::end(kPatterns),
                   [&](const Pattern& each) { return each.kind == resource.kind; });
  return std::string(is_filter ? "ResourcePatternFilter" : "ResourcePattern") +
         "(resourceType=" + in_capitals(name(resource.type)) +
         ", name=" + escape_controls(resource.name) + ", patternType=" +
         (pattern == std::end(kPatterns) ? "UNKNOWN" : in_capitals(pattern->word)) + ")";
}
std::string text(const AccessRule& rule) {
  return "(principal=" + escape_controls(rule.principal) + ", host=" + escape_controls(rule.host) +
         ", operation=" + in_capitals(name(rule.operation)) +
         ", permissionType=" + in_capitals(name(rule.permission)) + ")";
}

using Rules = std::set<AccessRule>;
using RulesByResource = std::map<ResourcePattern, Rules>;

std::string text(const Rules& rules) {
  std::string lines;
  for (const AccessRule& rule : rules) lines += (lines.empty() ? "\t" : "\n\t") + text(rule);
  return lines;
}

std::optional<std::string> mistake_in(const Options& options) {
  if (!options.has("bootstrap-server") && !options.has("authorizer-properties"))
    return "--bootstrap-server must be specified";
  if (options.has("add") + options.has("remove") + options.has("list") != 1)
    return "Command must include exactly one action: --list, --add, --remove. ";
  if (auto conflict = options.conflict("list", {"producer", "consumer", "allow-host",
                                                "allow-principal", "deny-host", "deny-principal"}))
    return conflict;
  for (const char* role : {"producer", "consumer"})
    if (auto conflict = options.conflict(role, {"operation", "deny-principal", "deny-host"}))
      return conflict;
  if (options.has("principal") && !options.has("list"))
    return "The --principal option is only available if --list is set";
  if (options.has("producer") && !options.has("topic"))
    return "With --producer you must specify a --topic";
  if (options.has("idempotent") && !options.has("producer"))
    return "The --idempotent option is only available if --producer is set";
  const bool has_more =
      !options.has("producer") && (options.has("cluster") || options.has("transactional-id"));
  if (options.has("consumer") && (!options.has("topic") || !options.has("group") || has_more))
    return "With --consumer you must specify a --topic and a --group and no --cluster or "
           "--transactional-id option should be specified.";
  const std::optional<PatternKind> pattern = pattern_in(options);
  const std::string word = options.text_or("resource-pattern-type", "");
  if (!pattern) return "Unknown resource-pattern-type: " + word;
  if (options.has("add") && *pattern != PatternKind::literal && *pattern != PatternKind::prefixed)
    return "A '--resource-pattern-type' value of '" + word + "' is not valid when adding acls.";
  for (const std::string& operation : options.texts("operation"))
    if (!parse_operation(trimmed(operation)))
      return "--operation " + operation +
             " is not known: Read, Write, Create, Delete, Alter, Describe, ClusterAction, "
             "AlterConfigs, DescribeConfigs, IdempotentWrite, "
             "CreateTokens, DescribeTokens and All are";
  for (const char* option : {"allow-principal", "deny-principal", "principal"})
    for (const std::string& each : options.texts(option))
      if (const size_t colon = each.find(':'); colon == std::string::npos || colon == 0)
        return "--" + std::string(option) + " " + each +
               ": expected a string in format principalType:principalName, such as User:alice";
  return std::nullopt;
}

std::set<std::string> trimmed_texts(const Options& options, const std::string& name) {
  std::set<std::string> all;
  for (const std::string& each : options.texts(name)) all.emplace(trimmed(each));
  return all;
}

class AclsTool {
 public:
  AclsTool(const Options& options, BlockingClient& client) : options_(options), client_(client) {}

  Status run() {
    if (options_.has("list")) return list();
    const Result<RulesByResource> asked = rules_asked();
    if (!asked) return asked.error();
    return options_.has("add") ? add(*asked) : remove(*asked);
  }

 private:
  std::set<ResourcePattern> resources() const {
    const PatternKind pattern = *pattern_in(options_);
    std::set<ResourcePattern> all;
    for (const auto& [option, type] :
         {std::pair{"topic", ResourceType::topic}, std::pair{"group", ResourceType::group},
          std::pair{"transactional-id", ResourceType::transactional_id},
          std::pair{"delegation-token", ResourceType::delegation_token},
          std::pair{"user-principal", ResourceType::user}})
      for (const std::string& each : trimmed_texts(options_, option))
        all.insert({type, pattern, each});
    if (pattern == PatternKind::literal && (options_.has("cluster") || options_.has("idempotent")))
      all.insert(cluster());
    return all;
  }
  static ResourcePattern cluster() {
    return {ResourceType::cluster, PatternKind::literal, std::string(kClusterResource)};
  }

  // Returns one ACL for each combination of principal, host and operation.
  Rules rules_for(const std::set<Operation>& operations) const {
    Rules rules;
    for (const auto& [permission, who, from] :
         {std::tuple{Permission::allow, "allow-principal", "allow-host"},
          std::tuple{Permission::deny, "deny-principal", "deny-host"}}) {
      std::set<std::string> hosts = trimmed_texts(options_, from);
      if (hosts.empty()) hosts.emplace(kWildcard);
      for (const std::string& principal : trimmed_texts(options_, who))
        for (const std::string& host : hosts)
          for (const Operation operation : operations)
            rules.insert({principal, host, operation, permission});
    }
    return rules;
  }

  Result<RulesByResource> rules_asked() const {
    const std::set<ResourcePattern> all = resources();
    if (all.empty())
      return invalid_request(
          "You must provide at least one resource: --topic <topic> or --cluster or --group <group> "
          "or --delegation-token <Delegation Token ID>");
    RulesByResource asked;
    const auto put = [&](ResourceType type, const std::set<Operation>& operations) {
      for (const ResourcePattern& each : all)
        if (each.type == type) asked[each].merge(rules_for(operations));
    };
    if (options_.has("producer")) {
      put(ResourceType::topic, {Operation::write, Operation::describe, Operation::create});
      put(ResourceType::transactional_id, {Operation::write, Operation::describe});
      if (options_.has("idempotent"))
        asked[cluster()].merge(rules_for({Operation::idempotent_write}));
    }
    if (options_.has("consumer")) {
      put(ResourceType::topic, {Operation::read, Operation::describe});
      put(ResourceType::group, {Operation::read});
    }
    if (!options_.has("producer") && !options_.has("consumer")) {
      std::set<Operation> operations;
      for (const std::string& each : options_.texts("operation"))
        operations.insert(*parse_operation(trimmed(each)));
      if (operations.empty()) operations.insert(Operation::all);
      for (const ResourcePattern& each : all) asked[each] = rules_for(operations);
    }
    for (const auto& [resource, rules] : asked)
      for (const AccessRule& rule : rules)
        if (!has_operation(resource.type, rule.operation))
          return invalid_request("ResourceType " + in_capitals(name(resource.type)) +
                                 " does not support the operation " +
                                 std::string(name(rule.operation)));
    return asked;
  }

  Status add(const RulesByResource& asked) {
    for (const auto& [resource, rules] : asked)
      if (rules.empty())
        return invalid_request(
            "You must specify one of: --allow-principal, --deny-principal when trying to add "
            "ACLs.");
    for (const auto& [resource, rules] : asked) {
      std::cout << "Adding ACLs for resource `" << text(resource, false) << "`: \n " << text(rules)
                << " \n\n";
      std::vector<CreateAclsRequest::AclCreation> creations;
      for (const AccessRule& rule : rules)
        creations.push_back({static_cast<int8_t>(resource.type), resource.name,
                             static_cast<int8_t>(resource.kind), rule.principal, rule.host,
                             static_cast<int8_t>(rule.operation),
                             static_cast<int8_t>(rule.permission)});
      CreateAclsRequest request;
      request.creations = creations;
      const auto answer = client_.call_controller<CreateAclsResponse>(
          request, [](const CreateAclsResponse&) { return false; });
      if (!answer) return answer.error();
      for (const auto& result : answer->message.results)
        if (const Status created = outcome_of(result.error_code, result.error_message, "");
            !created)
          return created;
    }
    return {};
  }

  Status remove(const RulesByResource& asked) {
    for (const auto& [resource, rules] : asked) {
      const std::string filter = "resource filter `" + text(resource, true) + "`? (y/n)";
      const Result<bool> confirmed =
          is_confirmed(rules.empty() ? "Are you sure you want to delete all ACLs for " + filter
                                     : "Are you sure you want to remove ACLs: \n " + text(rules) +
                                           " \n from " + filter);
      if (!confirmed) return confirmed.error();
      if (!*confirmed) continue;
      std::vector<DeleteAclsRequest::DeleteAclsFilter> filters;
      for (const AccessRule& rule : rules)
        filters.push_back({static_cast<int8_t>(resource.type), resource.name,
                           static_cast<int8_t>(resource.kind), rule.principal, rule.host,
                           static_cast<int8_t>(rule.operation),
                           static_cast<int8_t>(rule.permission)});
      if (rules.empty())
        filters.push_back({static_cast<int8_t>(resource.type), resource.name,
                           static_cast<int8_t>(resource.kind), std::nullopt, std::nullopt,
                           static_cast<int8_t>(Operation::any),
                           static_cast<int8_t>(Permission::any)});
      DeleteAclsRequest request;
      request.filters = filters;
      const auto answer = client_.call_controller<DeleteAclsResponse>(
          request, [](const DeleteAclsResponse&) { return false; });
      if (!answer) return answer.error();
      for (const auto& result : answer->message.filter_results) {
        if (const Status removed = outcome_of(result.error_code, result.error_message, "");
            !removed)
          return removed;
        for (const auto& rule : result.matching_acls)
          if (const Status removed = outcome_of(rule.error_code, rule.error_message, ""); !removed)
            return removed;
      }
    }
    return {};
  }

  Result<bool> is_confirmed(const std::string& question) const {
    if (options_.has("force")) return true;
    std::cout << question << std::endl;
    std::string answer;
    if (!std::getline(std::cin, answer))
      return invalid_request("nobody answers; --force does not ask");
    return trimmed(answer) == "y" || trimmed(answer) == "Y";
  }

  Status list() {
    std::set<ResourcePattern> filters = resources();
    const bool is_all = filters.empty();
    if (is_all) filters.insert({ResourceType::any, PatternKind::any, ""});
    RulesByResource found;
    for (const ResourcePattern& filter : filters) {
      DescribeAclsRequest request;
      request.resource_type_filter = static_cast<int8_t>(filter.type);
      request.pattern_type_filter = static_cast<int8_t>(filter.kind);
      request.resource_name_filter =
          is_all ? std::nullopt : std::optional<std::string_view>(filter.name);
      request.principal_filter = request.host_filter = std::nullopt;
      request.operation = static_cast<int8_t>(Operation::any);
      request.permission_type = static_cast<int8_t>(Permission::any);
      const auto answer = client_.persist(
          [&] { return client_.call<DescribeAclsResponse>(client_.any_broker(), request); });
      if (const Status described = outcome_of(answer); !described) return described;
      for (const auto& resource : answer->message.resources) {
        Rules& rules = found[{static_cast<ResourceType>(resource.resource_type),
                              static_cast<PatternKind>(resource.pattern_type),
                              std::string(resource.resource_name)}];
        for (const auto& rule : resource.acls)
          rules.insert({std::string(rule.principal), std::string(rule.host),
                        static_cast<Operation>(rule.operation),
                        static_cast<Permission>(rule.permission_type)});
      }
    }
    if (!options_.has("principal")) print(found, std::nullopt);
    for (const std::string& principal : trimmed_texts(options_, "principal")) {
      std::cout << "ACLs for principal `" << principal << "`\n";
      print(found, principal);
    }
    return {};
  }

  static void print(const RulesByResource& found, const std::optional<std::string>& principal) {
    for (const auto& [resource, all] : found) {
      Rules rules = all;
      std::erase_if(
          rules, [&](const AccessRule& rule) { return principal && rule.principal != *principal; });
      if (!rules.empty())
        std::cout << "Current ACLs for resource `" << text(resource, false) << "`: \n "
                  << text(rules) << " \n\n";
    }
  }

  const Options& options_;
  BlockingClient& client_;
};

Result<std::string> servers(const Options& options) {
  if (const auto given = options.text("bootstrap-server")) return *given;
  const std::string property = *options.text("authorizer-properties");
  constexpr std::string_view kKey = "zookeeper.connect=";
  if (!property.starts_with(kKey))
    return invalid_request("--authorizer-properties " + property +
                           ": only zookeeper.connect=host:port is understood");
  warn("--authorizer-properties is deprecated: use --bootstrap-server to name brokers");
  return servers_registered_in(property.substr(kKey.size()));
}

}  // namespace
}  // namespace kafka_acls_tool

int kafka_acls(const std::vector<std::string>& arguments) {
  namespace tool = kafka_acls_tool;
  Options options;
  if (const auto code = take_options(tool::usage(), arguments, tool::mistake_in, options))
    return *code;
  const Result<Properties> properties = client_properties_of(options, "command-config", "");
  if (!properties) return refuse(properties.error());
  const Result<std::string> addresses = tool::servers(options);
  if (!addresses) return refuse(addresses.error());
  Result<BlockingClientSettings> settings = client_settings(*addresses, *properties, "kafka-acls");
  if (!settings) return refuse(settings.error());
  BlockingClient client(*std::move(settings), warn);
  return exit_code_of(tool::AclsTool(options, client).run());
}

}  // namespace quokka
