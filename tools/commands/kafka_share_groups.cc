// kafka-share-groups: lists, describes and deletes share groups, and resets or deletes their
// offsets.
#include <algorithm>
#include <iostream>

#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "tools/cli/client_settings.h"
#include "tools/commands/reset_offsets.h"
#include "tools/commands/share_group_text.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_share_groups_tool {
namespace {

ToolUsage usage() {
  return {
      "kafka-share-groups",
      "Lists, describes and deletes share groups, and resets or deletes their offsets.",
      {bootstrap_server_option(),
       command_config_option(),
       {"timeout", Argument::LONG,
        "How long to retry, in ms, for example while a coordinator is loading. Default: 30000."},
       {"list", Argument::NONE, "List all share groups."},
       {"describe", Argument::NONE,
        "Describe groups. By default, list their partitions, start offsets and lag."},
       {"delete", Argument::NONE, "Delete groups that have no members, and their state."},
       {"reset-offsets", Argument::NONE,
        "Reset the start offsets of one group that has no members. The group forgets which later "
        "records it has acknowledged. Needs --dry-run or --execute."},
       {"delete-offsets", Argument::NONE,
        "Delete one group's state for the topics given by --topic. The group must have no "
        "members."},
       {"group", Argument::TEXTS, "The share group. May be repeated for --describe and --delete."},
       {"all-groups", Argument::NONE, "Describe or delete all share groups."},
       {"topic", Argument::TEXTS,
        "The topic. For --reset-offsets, topic:0,1,2 selects partitions. May be repeated."},
       {"all-topics", Argument::NONE, "Reset the offsets of all topics that the group has read."},
       {"offsets", Argument::NONE,
        "With --describe: list partitions, start offsets and lag. This is the default."},
       {"members", Argument::NONE, "With --describe: list the members and their assignments."},
       {"state", Argument::OPTIONAL_TEXT,
        "With --describe: print the group's state and coordinator. With --list: also print states, "
        "or list only groups in the given states: Empty, Stable, Dead."},
       {"verbose", Argument::NONE, "With --describe: also print epochs."},
       {"dry-run", Argument::NONE, "Print the new offsets without setting them."},
       {"execute", Argument::NONE, "Set the new offsets."},
       {"export", Argument::NONE, "Print the new offsets as CSV, which --from-file reads."},
       {"to-offset", Argument::LONG, "Reset to this offset, or to the nearest offset in the log."},
       {"from-file", Argument::TEXT, "Reset to the offsets in a CSV file: topic,partition,offset."},
       {"to-datetime", Argument::TEXT,
        "Reset to the first offset at or after this time: YYYY-MM-DDTHH:mm:SS.sss, in UTC unless "
        "it has a time zone."},
       {"to-earliest", Argument::NONE, "Reset to the earliest offset."},
       {"to-latest", Argument::NONE, "Reset to the latest offset."},
       {"to-current", Argument::NONE,
        "Reset to the start offset, or to the latest offset if there is none."}}};
}

// Returns the states that --state names, in lower case.
std::vector<std::string> states_in(const Options& options) {
  const std::string text = in_lower_case(options.text_or("state", ""));
  const auto words = between_commas(text);
  return {words.begin(), words.end()};
}

size_t count_given(const Options& options, const std::vector<std::string>& names) {
  return static_cast<size_t>(
      std::ranges::count_if(names, [&](const std::string& name) { return options.has(name); }));
}

std::optional<std::string> mistake_in_reset(const Options& options) {
  const std::string takes = "Option [reset-offsets] takes ";
  if (options.has("dry-run") && options.has("execute"))
    return "Option [reset-offsets] only accepts one of [execute] and [dry-run]";
  if (!options.has("dry-run") && !options.has("execute"))
    return takes + "the option: [execute] or [dry-run]";
  if (!options.has("group")) return takes + "the option: [group]";
  for (const std::vector<std::string>& choices :
       {std::vector<std::string>{"all-topics", "from-file", "topic"},
        {"from-file", "to-current", "to-datetime", "to-earliest", "to-latest", "to-offset"}}) {
    if (count_given(options, choices) == 0)
      return takes + "one of these options: [" + joined(choices, "], [") + "]";
    for (const std::string& choice : choices)
      if (auto conflict = options.conflict(choice, choices)) return conflict;
  }
  for (const std::string& topic : options.texts("topic"))
    if (const auto choice = parse_topic_choice(topic); !choice) return choice.error().message;
  return std::nullopt;
}

std::optional<std::string> mistake_in_action(const Options& options) {
  const bool has_groups = options.has("group") || options.has("all-groups");
  if (options.has("describe")) {
    if (!has_groups) return "Option [describe] takes one of these options: [all-groups], [group]";
    if (count_given(options, {"members", "offsets", "state"}) > 1)
      return "Option [describe] takes at most one of these options: [members], [offsets], [state]";
    if (!options.text_or("state", "").empty())
      return "Option [describe] does not take a value for [state]";
  } else if (options.has("delete")) {
    if (!has_groups) return "Option [delete] takes the options [group] or [all-groups].";
    if (options.has("topic") || options.has("all-topics"))
      return "Option [delete] does not take the options [topic] or [all-topics].";
  } else if (options.has("list")) {
    for (const std::string& state : states_in(options))
      if (state != "empty" && state != "stable" && state != "dead")
        return "Invalid state list '" + *options.text("state") +
               "'. Valid states are: Empty, Stable, Dead";
  } else if (options.texts("group").size() > 1) {
    return "Found multiple arguments for option group, but you asked for only one";
  } else if (options.has("reset-offsets")) {
    return mistake_in_reset(options);
  } else if (!options.has("group") || !options.has("topic")) {
    return "Option [delete-offsets] takes the following options: [group], [topic]";
  }
  return std::nullopt;
}

std::optional<std::string> mistake_in(const Options& options) {
  if (!options.has("bootstrap-server")) return "Missing required argument \"[bootstrap-server]\"";
  if (count_given(options, {"list", "describe", "delete", "reset-offsets", "delete-offsets"}) != 1)
    return "Command must include exactly one action: --list, --describe, --delete, "
           "--reset-offsets, --delete-offsets.";
  for (const std::string option : {"members", "offsets", "verbose", "state"})
    if (options.has(option) && !options.has("describe") &&
        !(option == "state" && options.has("list")))
      return "Option(s) [" + option + "] are unavailable given other options on the command line";
  for (const std::string option : {"export", "from-file", "to-current", "to-datetime",
                                   "to-earliest", "to-latest", "to-offset"})
    if (options.has(option) && !options.has("reset-offsets"))
      return "Option [" + option + "] needs [reset-offsets]";
  // Kafka's tool ignores --dry-run beside --delete, and deletes.
  if (auto conflict = options.conflict("dry-run", {"delete", "delete-offsets"})) return conflict;
  if (options.number("timeout").value_or(0) < 0) return "--timeout must not be negative";
  if (auto mistake = mistake_in_action(options)) return mistake;
  if (auto conflict = options.conflict("group", {"all-groups", "list"})) return conflict;
  return options.conflict("topic", {"list", "describe"});
}

// A missing group has the same error code, so only the message tells the two apart.
bool is_of_other_type(const Result<share_client::GroupDescription>& group) {
  return group.code() == ErrorCode::GROUP_ID_NOT_FOUND &&
         group.error().message.contains("is not a share group");
}

void print_error(const std::string& message) {
  std::cout << "\nError: " << escape_controls(message) << "\n";
}

void print_failure(const Error& error) {
  print_error("Executing share group command failed due to " + error.message);
}

// Each action returns false if it has printed why it could not do all of its work.
class ShareGroupsTool {
 public:
  ShareGroupsTool(const Options& options, BlockingClient& client)
      : options_(options), client_(client) {}

  Result<bool> run() {
    if (options_.has("list")) return list();
    if (options_.has("describe")) return describe();
    if (options_.has("delete")) return remove();
    if (options_.has("reset-offsets")) return reset();
    return remove_offsets();
  }

 private:
  Result<std::vector<GroupListing>> share_groups() {
    Result<std::vector<GroupListing>> groups = list_all_groups(client_);
    if (groups) std::erase_if(*groups, [](const auto& group) { return group.type != "share"; });
    return groups;
  }

  Result<std::set<std::string>> chosen_groups() {
    const std::vector<std::string> named = options_.texts("group");
    std::set<std::string> ids(named.begin(), named.end());
    if (!options_.has("all-groups")) return ids;
    const auto groups = share_groups();
    if (!groups) return groups.error();
    for (const GroupListing& group : *groups) ids.insert(group.id);
    return ids;
  }

  Result<bool> list() {
    auto groups = share_groups();
    if (!groups) return groups.error();
    if (const std::vector<std::string> states = states_in(options_); !states.empty())
      std::erase_if(*groups, [&](const GroupListing& group) {
        return !std::ranges::contains(states, in_lower_case(group.state));
      });
    if (options_.has("state"))
      std::cout << share_group_text::listing(*groups);
    else
      for (const GroupListing& group : *groups) std::cout << escape_controls(group.id) << "\n";
    return true;
  }

  Result<bool> describe(const std::string& id) {
    const bool is_verbose = options_.has("verbose");
    const auto group = share_client::describe_group(client_, id);
    if (!group) return group.error();
    if (options_.has("members") || options_.has("state")) {
      if (group->state == "Empty")
        std::cerr << "\nShare group '" << escape_controls(id) << "' has no active members.\n";
      std::cout << (options_.has("state") ? share_group_text::state(*group, is_verbose)
                                          : share_group_text::members(*group, is_verbose));
      return true;
    }
    const auto progress = share_client::describe_offsets(client_, id);
    if (!progress) return progress.error();
    if (!progress->partitions.empty() || progress->errors.empty())
      std::cout << share_group_text::offsets(id, progress->partitions, is_verbose);
    for (const Error& error : progress->errors) print_error(error.message);
    return progress->errors.empty();
  }

  Result<bool> describe() {
    const auto ids = chosen_groups();
    if (!ids) return ids.error();
    bool is_complete = true;
    for (const std::string& id : *ids) {
      const Result<bool> described = describe(id);
      if (!described && described.code() != ErrorCode::GROUP_ID_NOT_FOUND) return described;
      if (!described) print_failure(described.error());
      is_complete = is_complete && described && *described;
    }
    return is_complete;
  }

  // DeleteGroups would also delete a consumer group, so the type is checked first.
  Status remove(const std::string& id) {
    const auto group = share_client::describe_group(client_, id);
    if (is_of_other_type(group))
      return Error{group.code(), "Group '" + id + "' is not a share group."};
    if (!group) return group.error();
    if (group->state != "Empty")
      return Error{ErrorCode::NON_EMPTY_GROUP, "Share group '" + id + "' is not EMPTY."};
    return share_client::delete_group(client_, id);
  }

  Result<bool> remove() {
    const auto ids = chosen_groups();
    if (!ids) return ids.error();
    std::vector<std::string> deleted;
    std::string failures;
    for (const std::string& id : *ids) {
      const std::string quoted = "'" + escape_controls(id) + "'";
      if (const Status status = remove(id))
        deleted.push_back(quoted);
      else
        failures += "* Group " + quoted +
                    " could not be deleted due to: " + escape_controls(status.error().message) +
                    "\n";
    }
    const std::string names = joined(deleted, ", ");
    if (failures.empty()) {
      std::cout << "Deletion of requested share groups (" << names << ") was successful.\n";
      return true;
    }
    print_error("Deletion of some share groups failed:");
    std::cout << failures;
    if (!deleted.empty())
      std::cout << "\nThese share groups were deleted successfully: " << names << "\n";
    return false;
  }

  // A partition that the group has not begun to read has the start offset -1.
  Result<OffsetsByPartition> start_offsets(const std::string& id) {
    const auto progress = share_client::describe_offsets(client_, id);
    if (!progress) return progress.error();
    // A missing partition would be reset to its end, and lose its backlog.
    if (!progress->errors.empty()) return progress->errors.front();
    OffsetsByPartition offsets;
    for (const auto& [partition, each] : progress->partitions) offsets[partition] = each.start;
    return offsets;
  }

  Result<bool> reset() {
    const std::string id = *options_.text("group");
    OffsetReset planner(options_, client_,
                        [this](const std::string& group) { return start_offsets(group); });
    if (const Status prepared = planner.prepare(); !prepared) return prepared.error();
    const auto group = share_client::describe_group(client_, id);
    if (is_of_other_type(group) || (!group && group.code() != ErrorCode::GROUP_ID_NOT_FOUND))
      return group.error();
    if (group && group->state != "Empty" && group->state != "Dead") {
      std::cerr << "Share group '" << escape_controls(id) << "' is not empty.\n";
      return false;
    }
    const Result<OffsetsByPartition> planned = planner.plan(id);
    if (!planned) return planned.error();
    if (planned->empty())
      return Error{ErrorCode::INVALID_REQUEST,
                   "There is no partition to reset for share group '" + id +
                       "'. Check the group's name, or select topics with --topic."};
    if (options_.has("execute"))
      if (const Status set = share_client::alter_offsets(client_, id, *planned); !set)
        return set.error();
    if (options_.has("export"))
      std::cout << plan_text({{id, *planned}}, false) << "\n";
    else
      std::cout << share_group_text::new_offsets(id, *planned);
    return true;
  }

  Result<bool> remove_offsets() {
    const std::vector<std::string> topics = options_.texts("topic");
    auto outcomes = share_client::delete_offsets(client_, *options_.text("group"),
                                                 {topics.begin(), topics.end()});
    if (!outcomes) {
      print_error(outcomes.error().message);
      std::map<std::string, Status> failed;
      for (const std::string& topic : topics) failed[topic] = outcomes.error();
      outcomes = std::move(failed);
    }
    std::cout << share_group_text::deleted_offsets(*outcomes);
    return std::ranges::all_of(*outcomes, [](const auto& each) { return each.second.ok(); });
  }

  const Options& options_;
  BlockingClient& client_;
};

}  // namespace
}  // namespace kafka_share_groups_tool

int kafka_share_groups(const std::vector<std::string>& arguments) {
  namespace tool = kafka_share_groups_tool;
  Options options;
  if (const auto code = take_options(tool::usage(), arguments, tool::mistake_in, options))
    return *code;
  const Result<Properties> properties = client_properties_of(options, "command-config", "");
  if (!properties) return refuse(properties.error());
  auto settings =
      client_settings(*options.text("bootstrap-server"), *properties, "quokka-share-groups");
  if (!settings) return refuse(settings.error());
  if (options.has("timeout") || !properties->contains("default.api.timeout.ms"))
    settings->api_timeout =
        Duration::millis(std::min<int64_t>(options.number("timeout").value_or(30000), INT32_MAX));
  BlockingClient client(*std::move(settings), warn);
  const Result<bool> done = tool::ShareGroupsTool(options, client).run();
  if (!done) tool::print_failure(done.error());
  std::cout << std::flush;
  return done && *done && std::cout.good() ? 0 : 1;
}

}  // namespace quokka
