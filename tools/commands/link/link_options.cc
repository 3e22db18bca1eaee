#include "tools/commands/link/link_options.h"

#include <algorithm>

#include "coord/link/link_json.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace link_options {
namespace {

using links::LinkAction;

constexpr Duration kDefaultTimeout = Duration::seconds(120);

struct LinkOption {
  OptionSpec spec;
  std::string_view verbs;  // that take it, or "" for all
};

std::vector<LinkOption> own_options() {
  constexpr std::string_view kSetups = "create alter reverse";
  constexpr std::string_view kChanges =
      "create alter pause resume promote failover reverse revert fence unfence delete";
  return {
      {{"name", Argument::TEXT, "The name of the link. Only status works without it."}, ""},
      {{"source-bootstrap-server", Argument::TEXT,
        "The brokers of the source cluster, as this cluster's brokers reach them."},
       kSetups},
      {{"source-config", Argument::TEXT,
        "Properties file with the TLS and SASL configs of a client of the source."},
       kSetups},
      {{"topic", Argument::TEXTS,
        "A regular expression that matches whole topic names. For create and alter it chooses the "
        "source's topics, for fence and unfence this cluster's, and otherwise some of the mirrors. "
        "The option can be repeated."},
       "create alter pause resume promote failover reverse revert fence unfence"},
      {{"exclude-topic", Argument::TEXTS, "A regular expression of source topics to leave out."},
       kSetups},
      {{"prefix", Argument::TEXT, "Text that precedes the names of the mirrors, such as east."},
       "create"},
      {{"group", Argument::TEXTS,
        "A regular expression of the consumer groups whose offsets are copied. The default is "
        "all."},
       kSetups},
      {{"copy-offsets", Argument::OPTIONAL_TEXT, "true (the default) or false."}, kSetups},
      {{"copy-acls", Argument::OPTIONAL_TEXT,
        "Also copy the ACLs of the topics, groups and transactional ids. false ends that."},
       kSetups},
      {{"follow-deletions", Argument::OPTIONAL_TEXT,
        "With false, a mirror follows neither the source's log start offset nor changes of its "
        "retention."},
       kSetups},
      {{"throttle", Argument::LONG,
        "The bytes per second that each broker may fetch for the link. 0 removes the limit."},
       kSetups},
      {{"connections", Argument::INTEGER,
        "The connections from each broker to each source broker. The default is 2."},
       kSetups},
      {{"sync-interval-ms", Argument::INTEGER,
        "How often new topics, configs, offsets and ACLs are copied. The default is 5000."},
       kSetups},
      {{"accept-differences", Argument::NONE,
        "Let a stopped mirror follow the source: records that the source lacks are set aside, and "
        "records that it has deleted are skipped."},
       "resume"},
      {{"adopt", Argument::NONE,
        "Compare existing topics with the source, and continue them as mirrors."},
       "create alter"},
      {{"check", Argument::NONE, "Exit with status 1 unless the link is protected."}, "status"},
      {{"partitions", Argument::NONE, "Show every partition."}, "status"},
      {{"execute", Argument::NONE, "Make the change. Without it, the command shows its plan."},
       kChanges},
      {{"wait", Argument::NONE,
        "Show the progress until the command is complete. Only create, alter, pause and resume "
        "return early without it."},
       kChanges},
      {{"timeout", Argument::INTEGER,
        "The seconds after which the command stops waiting and fails. The default is 120, or no "
        "limit with --wait."},
       ""},
      {{"json", Argument::NONE, "Print the report as JSON."}, ""}};
}

bool has_word(std::string_view words, const std::string& word) {
  return (" " + std::string(words) + " ").contains(" " + word + " ");
}

Status read_switch(const Options& options, const char* option, std::optional<bool>& value) {
  if (!options.has(option)) return {};
  const std::string text = options.text_or(option, "");
  value = text.empty() ? true : boolean_in(text);
  return value ? Status() : invalid_request("--" + std::string(option) + " takes true or false.");
}

Result<links::LinkChanges> changes_in(const Options& options, bool takes_topics) {
  links::LinkChanges changes;
  const auto list = [&](const char* option) -> std::optional<std::vector<std::string>> {
    if (!options.has(option)) return std::nullopt;
    std::vector<std::string> texts = options.texts(option);
    std::erase(texts, "");  // An empty value clears the list.
    return texts;
  };
  const auto small = [&](const char* option) -> std::optional<int32_t> {
    const std::optional<int64_t> number = options.number(option);
    return number ? std::optional(static_cast<int32_t>(*number)) : std::nullopt;
  };
  changes.source_servers = options.text("source-bootstrap-server");
  if (takes_topics) changes.topics = list("topic");
  changes.excluded_topics = list("exclude-topic");
  changes.groups = list("group");
  changes.prefix = options.text("prefix");
  changes.throttle = options.number("throttle");
  changes.connections = small("connections");
  changes.sync_interval_ms = small("sync-interval-ms");
  Status status = read_switch(options, "copy-offsets", changes.copies_offsets);
  if (status) status = read_switch(options, "copy-acls", changes.copies_acls);
  if (status) status = read_switch(options, "follow-deletions", changes.follows_deletions);
  if (!status) return status.error();
  return changes;
}

Result<links::LinkCommand> command_in(const std::string& verb, const Options& options) {
  links::LinkCommand command{.name = options.text_or("name", "")};
  while (name(command.action) != verb)
    command.action = static_cast<LinkAction>(static_cast<int>(command.action) + 1);
  if (command.name.empty()) return invalid_request(verb + " needs --name.");
  if (command.action == LinkAction::create && !options.has("source-bootstrap-server"))
    return invalid_request("create needs --source-bootstrap-server.");
  const bool sets_topics =
      command.action == LinkAction::create || command.action == LinkAction::alter;
  Result<links::LinkChanges> changes = changes_in(options, sets_topics);
  if (!changes) return changes.error();
  command.changes = *std::move(changes);
  if (!sets_topics) command.selected_topics = options.texts("topic");
  command.is_executed = options.has("execute");
  command.adopts = options.has("adopt");
  command.accepts_differences = options.has("accept-differences");
  return command;
}

}  // namespace
}  // namespace link_options

ToolUsage link_usage() {
  ToolUsage usage{"link",
                  "Mirrors the topics of another cluster into this one, with the same offsets. "
                  "--bootstrap-server names this cluster, the destination.",
                  {bootstrap_server_option(), command_config_option()},
                  {"create", "status", "promote", "failover", "reverse", "revert", "fence",
                   "unfence", "alter", "pause", "resume", "delete"}};
  for (const link_options::LinkOption& each : link_options::own_options())
    usage.options.push_back(each.spec);
  return usage;
}

Result<LinkInvocation> link_invocation(const std::string& verb, const Options& options) {
  if (verb.empty())
    return invalid_request("Name a command: " + joined(link_usage().commands, ", ") + ".");
  if (!options.has("bootstrap-server"))
    return invalid_request("--bootstrap-server must name the destination cluster.");
  for (const link_options::LinkOption& each : link_options::own_options())
    if (options.has(each.spec.name) && !each.verbs.empty() &&
        !link_options::has_word(each.verbs, verb))
      return invalid_request("--" + each.spec.name + " does not apply to " + verb + ".");
  LinkInvocation invocation{.name = options.text_or("name", ""),
                            .shows_progress = options.has("wait"),
                            .prints_json = options.has("json"),
                            .lists_partitions = options.has("partitions")};
  if (options.number("timeout").value_or(1) <= 0)
    return invalid_request("--timeout must be a positive number of seconds.");
  if (const std::optional<int64_t> seconds = options.number("timeout"))
    invocation.timeout = Duration::seconds(*seconds);
  else if (!options.has("wait"))
    invocation.timeout = link_options::kDefaultTimeout;
  invocation.checks = options.has("check");
  if (verb == "status") return invocation;
  Result<links::LinkCommand> command = link_options::command_in(verb, options);
  if (!command) return command.error();
  if (options.has("wait") && !command->is_executed)
    return invalid_request("--wait needs --execute.");
  // Clients may switch as soon as these have succeeded, so they never return early.
  const bool must_wait =
      link_options::has_word("promote failover reverse revert fence unfence delete", verb) ||
      command->accepts_differences;
  invocation.waits = command->is_executed && (options.has("wait") || must_wait);
  invocation.command = *std::move(command);
  return invocation;
}

}  // namespace quokka
