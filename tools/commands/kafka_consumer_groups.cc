// kafka-consumer-groups: lists, describes and deletes groups of consumers, and sets or deletes their offsets.
#include <algorithm>
#include <iostream>

#include "protocol/base/re2_pattern.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "tools/cli/client_settings.h"
#include "tools/cli/options.h"
#include "tools/cli/tool_properties.h"
#include "tools/commands/consumer_group_epochs.h"
#include "tools/commands/group_queries.h"
#include "tools/commands/reset_offsets.h"
#include "tools/commands/reset_plan.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_consumer_groups_tool {
namespace {

constexpr int64_t kTimeoutMs = 5000;

ToolUsage usage() {
  return {"kafka-consumer-groups",
          "Lists, describes and deletes consumer groups, and resets or deletes their offsets.",
          {{"bootstrap-server", Argument::TEXT, "REQUIRED: The brokers to connect to, as a comma-separated list of host:port."},
           {"command-config", Argument::TEXT, "Properties file with client configs, such as those for TLS and SASL."},
           {"timeout", Argument::LONG, "How long to retry, in ms, for example while a coordinator is loading. Default: 5000."},
           {"list", Argument::NONE, "List all consumer groups."},
           {"describe", Argument::NONE, "Describe groups. By default, list their partitions, offsets and lag."},
           {"delete", Argument::NONE, "Delete groups that have no members, and their offsets."},
           {"reset-offsets", Argument::NONE, "Reset the offsets of groups that have no members. Without --execute, only print the new offsets."},
           {"delete-offsets", Argument::NONE, "Delete one group's offsets for the topics given by --topic."},
           {"group", Argument::TEXTS, "The consumer group. May be repeated."},
           {"all-groups", Argument::NONE, "Apply to all consumer groups."},
           {"topic", Argument::TEXTS, "The topic, or topic:0,1,2 for some of its partitions. May be repeated."},
           {"all-topics", Argument::NONE, "Reset the offsets of all topics for which the group has committed offsets."},
           {"offsets", Argument::NONE, "With --describe: list partitions, offsets and lag. This is the default."},
           {"members", Argument::NONE, "With --describe: list the members of the group."},
           {"verbose", Argument::NONE, "With --describe: also print epochs, and with --members each member's assignment."},
           {"state", Argument::OPTIONAL_TEXT,
            "With --describe: print the group's state and coordinator. With --list: also print states, or list only groups in the given states."},
           {"explain", Argument::NONE, "With --describe: print the causes of the group's recent rebalances. The coordinator must be a Quokka broker."},
           {"type", Argument::OPTIONAL_TEXT, "With --list: also print group types, or list only groups of the given types: classic, consumer."},
           {"dry-run", Argument::NONE, "Print the new offsets without committing them."},
           {"execute", Argument::NONE, "Commit the new offsets."},
           {"export", Argument::NONE, "Print the new offsets as CSV, which --from-file reads."},
           {"to-offset", Argument::LONG, "Reset to this offset, or to the nearest offset in the log."},
           {"from-file", Argument::TEXT, "Reset to the offsets in a CSV file: topic,partition,offset or group,topic,partition,offset."},
           {"to-datetime", Argument::TEXT, "Reset to the first offset at or after this time: YYYY-MM-DDTHH:mm:SS.sss, in UTC unless it has a time zone."},
           {"by-duration", Argument::TEXT, "Reset to the first offset within this duration before now: PnDTnHnMnS."},
           {"to-earliest", Argument::NONE, "Reset to the earliest offset."},
           {"to-latest", Argument::NONE, "Reset to the latest offset."},
           {"to-current", Argument::NONE, "Reset to the committed offset, or to the latest offset if there is none."},
           {"shift-by", Argument::LONG, "Add this number to the committed offset. It may be negative."},
           {"validate-regex", Argument::TEXT, "Check the syntax of a subscription pattern, which is that of RE2. It needs no broker."},
           {"new-consumer", Argument::NONE, "Accepted for compatibility, and ignored."},
           {"zookeeper", Argument::TEXT, "Rejected: brokers manage consumer groups. Use --bootstrap-server."}}};
}

constexpr const char* kActions[] = {"list", "describe", "delete", "reset-offsets", "delete-offsets"};

std::optional<std::string> mistake_in_reset(const Options& options) {
  if (options.has("dry-run") && options.has("execute")) return "Option [reset-offsets] only accepts one of [execute] and [dry-run]";
  if (!options.has("group") && !options.has("all-groups")) return "Option [reset-offsets] takes one of these options: [group], [all-groups]";
  for (const std::string& scenario : reset_scenarios()) {
    if (auto conflict = options.conflict(scenario, reset_scenarios())) return conflict;
  }
  if (std::ranges::none_of(reset_scenarios(), [&](const std::string& scenario) { return options.has(scenario); })) {
    return "Option '[reset-offsets]' requires one of the following scenarios: [to-offset], [to-current], [to-datetime], [from-file], [by-duration], "
           "[to-earliest], [to-latest], [shift-by]";
  }
  if (!options.has("all-topics") && !options.has("topic") && !options.has("from-file")) {
    return "One of the reset scopes should be defined: --all-topics, --topic.";
  }
  return std::nullopt;
}

std::optional<std::string> mistake_in_describe(const Options& options) {
  if (!options.has("group") && !options.has("all-groups")) return "Option [describe] takes one of these options: [group], [all-groups]";
  const auto views = {"members", "offsets", "state", "explain"};
  if (std::ranges::count_if(views, [&](const char* view) { return options.has(view); }) > 1) {
    return "Option [describe] takes at most one of these options: [members], [offsets], [state], [explain]";
  }
  if (!options.text_or("state", "").empty()) return "Option [describe] does not take a value for [state]";
  return std::nullopt;
}

const std::vector<std::string> kStates{"PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling"};
const std::vector<std::string> kTypes{"Consumer", "Classic"};

// The words of --state or --type, each one of `known` in any case.
Result<std::vector<std::string>> filter_words(const Options& options, const std::string& option) {
  const bool is_state = option == "state";
  const auto& known = is_state ? kStates : kTypes;
  const auto lower = [](std::string text) {
    std::ranges::transform(text, text.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; });
    return text;
  };
  std::vector<std::string> words;
  const std::string text = options.text_or(option, "");
  for (const std::string_view word : between_commas(text)) {
    const auto match = std::ranges::find(known, lower(std::string(word)), lower);
    if (match == known.end()) {
      std::string all;
      for (const std::string& each : known) all += (all.empty() ? "" : ", ") + each;
      return Error{ErrorCode::INVALID_REQUEST, (is_state ? "Invalid state list '" + text + "'. Valid states are: " : "Invalid types list '" + text + "'. Valid types are: ") + all};
    }
    words.push_back(*match);
  }
  return words;
}

// What is wrong with the combination of options, if anything.
std::optional<std::string> mistake_in(const Options& options) {
  if (options.has("validate-regex")) return options.conflict("validate-regex", {std::begin(kActions), std::end(kActions)});
  if (options.has("zookeeper")) return "--zookeeper is not supported: name brokers with --bootstrap-server";
  if (!options.has("bootstrap-server")) return "Missing required argument \"[bootstrap-server]\"";
  if (std::ranges::count_if(kActions, [&](const char* action) { return options.has(action); }) != 1) {
    return "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, --delete-offsets";
  }
  std::string unavailable;
  for (const char* option : {"members", "verbose", "offsets", "explain", "state", "type"}) {
    const bool is_of_list = std::string_view(option) == "state" || std::string_view(option) == "type";
    const bool is_of_describe = std::string_view(option) != "type";
    if (options.has(option) && !(is_of_describe && options.has("describe")) && !(is_of_list && options.has("list"))) {
      unavailable += (unavailable.empty() ? "" : ", ") + std::string(option);
    }
  }
  if (!unavailable.empty()) return "Option(s) [" + unavailable + "] are unavailable given other options on the command line";
  std::optional<std::string> mistake;
  if (options.has("describe")) mistake = mistake_in_describe(options);
  if (options.has("delete")) {
    if (!options.has("group") && !options.has("all-groups")) return "Option [delete] takes one of these options: [group], [all-groups]";
    if (options.has("topic")) return "The consumer does not support topic-specific offset deletion from a consumer group.";
  }
  if (options.has("delete-offsets") && (!options.has("group") || !options.has("topic"))) {
    return "Option [delete-offsets] takes the following options: [group], [topic]";
  }
  if (options.has("reset-offsets")) mistake = mistake_in_reset(options);
  if (!mistake) mistake = options.conflict("group", {"all-groups", "list"});
  if (!mistake) mistake = options.conflict("topic", {"list", "describe"});
  if (mistake) return mistake;
  for (const char* filter : {"state", "type"}) {
    if (const auto words = filter_words(options, filter); !words.ok()) return words.error().message;
  }
  for (const std::string& topic : options.texts("topic")) {
    if (const auto choice = parse_topic_choice(topic); !choice.ok()) return choice.error().message;
  }
  return std::nullopt;
}

void print_error(const std::string& message) { std::cout << "\nError: " << escape_controls(message) << "\n"; }

class GroupsTool {
 public:
  GroupsTool(const Options& options, BlockingClient& client) : options_(options), client_(client) {}

  // False: something that was asked for was not done, and the user knows. Errors: nothing more could be done.
  Result<bool> run() {
    if (options_.has("list")) return list();
    if (options_.has("describe")) return describe();
    if (options_.has("delete")) return remove();
    if (options_.has("reset-offsets")) return reset();
    return remove_offsets();
  }

 private:
  Result<bool> list() {
    const auto states = filter_words(options_, "state"), types = filter_words(options_, "type");
    if (!states.ok()) return states.error();
    if (!types.ok()) return types.error();
    const auto groups = list_consumer_groups(client_, {*states, *types});
    if (!groups.ok()) return groups.error();
    if (options_.has("state") || options_.has("type")) {
      std::cout << listing_text(*groups, options_.has("type"), options_.has("state"));
    } else {
      for (const ListedGroup& group : *groups) std::cout << escape_controls(group.id) << "\n";
    }
    return true;
  }

  // Those of --group, or all, sorted, each once.
  Result<std::vector<std::string>> chosen_groups() {
    std::vector<std::string> ids = options_.texts("group");
    if (options_.has("all-groups")) {
      const auto groups = list_consumer_groups(client_, {});
      if (!groups.ok()) return groups.error();
      for (const ListedGroup& group : *groups) ids.push_back(group.id);
    }
    std::ranges::sort(ids);
    ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
    return ids;
  }

  Result<bool> describe() {
    const auto ids = chosen_groups();
    if (!ids.ok()) return ids.error();
    std::vector<DescribedConsumerGroup> groups;
    for (const std::string& id : *ids) {
      auto group = describe_consumer_group(client_, id, options_.has("explain"));
      if (!group.ok()) return group.error();
      groups.push_back(std::move(*group));
    }
    bool all_exist = true;
    for (const DescribedConsumerGroup& group : groups) {
      Status status;
      all_exist = show_state(group) && all_exist;
      if (options_.has("verbose") && group.state != "Dead" && (options_.has("members") || options_.has("state"))) {
        const auto text = options_.has("members") ? verbose_members_text(client_, group) : verbose_state_text(client_, group);
        if (!text.ok()) return text.error();
        std::cout << *text;
      } else if (options_.has("members")) {
        std::cout << members_text(group, options_.has("verbose"));
      } else if (options_.has("state")) {
        if (group.state != "Dead") std::cout << state_text(group);
      } else if (options_.has("explain")) {
        show_rebalances(group);
      } else {
        status = show_offsets(group);
      }
      if (!status.ok()) return status.error();
      std::cout << std::flush;
    }
    return all_exist;
  }

  // What is worth saying before the group's table. False if there is no such group.
  static bool show_state(const DescribedConsumerGroup& group) {
    if (group.state == "Dead") print_error("Consumer group '" + group.id + "' does not exist.");
    std::cout << std::flush;
    if (group.state == "Empty") std::cerr << "\nConsumer group '" << escape_controls(group.id) << "' has no active members.\n";
    if (group.state == "PreparingRebalance" || group.state == "CompletingRebalance") {
      std::cerr << "\nWarning: Consumer group '" << escape_controls(group.id) << "' is rebalancing.\n";
    }
    return group.state != "Dead";
  }

  static void show_rebalances(const DescribedConsumerGroup& group) {
    if (!group.rebalances.empty()) {
      std::cout << rebalances_text(group);
    } else if (group.state != "Dead") {
      std::cerr << "\nThe coordinator of consumer group '" << escape_controls(group.id) << "' remembers no rebalance of it.\n";
    }
  }

  Status show_offsets(const DescribedConsumerGroup& group) {
    const auto committed = committed_offsets(client_, group.id, std::nullopt, false);
    if (!committed.ok()) return committed.error();
    std::vector<TopicPartition> partitions;
    for (const auto& [partition, offset] : *committed) partitions.push_back(partition);
    for (const DescribedGroupMember& member : group.members) partitions.insert(partitions.end(), member.assignment.begin(), member.assignment.end());
    std::ranges::sort(partitions);
    partitions.erase(std::unique(partitions.begin(), partitions.end()), partitions.end());
    const auto ends = listed_offsets(client_, partitions, kLatestTimestamp);
    if (!ends.ok()) return ends.error();
    OffsetsByPartition log_ends;
    for (const auto& [partition, end] : *ends) {
      if (end.ok()) log_ends[partition] = *end;
    }
    const auto rows = group_offsets(group, *committed, log_ends);
    if (rows.empty() || group.state == "Dead") return {};
    const auto epochs = options_.has("verbose") ? committed_leader_epochs(client_, group.id) : std::map<TopicPartition, LeaderEpoch>();
    if (!epochs.ok()) return epochs.error();
    std::cout << offsets_text(group.id, rows, options_.has("verbose") ? &*epochs : nullptr);
    return {};
  }

  Result<bool> remove() {
    const auto ids = chosen_groups();
    if (!ids.ok()) return ids.error();
    std::vector<std::string> deleted;
    std::vector<std::pair<std::string, std::string>> failed;
    for (const std::string& id : *ids) {
      if (const Status status = delete_consumer_group(client_, id); status.ok()) deleted.push_back(id);
      else failed.emplace_back(id, status.error().message);
    }
    std::string names;
    for (const std::string& id : deleted) names += (names.empty() ? "'" : ", ") + escape_controls(id);
    if (names.empty()) names = "'";
    names += "'";
    if (failed.empty()) {
      std::cout << "Deletion of requested consumer groups (" << names << ") was successful.\n";
      return true;
    }
    print_error("Deletion of some consumer groups failed:");
    for (const auto& [id, why] : failed) std::cout << "* Group '" << escape_controls(id) << "' could not be deleted due to: " << escape_controls(why) << "\n";
    if (!deleted.empty()) std::cout << "\nThese consumer groups were deleted successfully: " << names << "\n";
    return false;
  }

  Result<bool> reset() {
    if (!options_.has("dry-run") && !options_.has("execute")) {
      std::cerr << "WARN: No action will be performed as the --execute option is missing. Give --dry-run to say that this is meant.\n";
    }
    const auto ids = chosen_groups();
    if (!ids.ok()) return ids.error();
    OffsetReset offsets(options_, client_, [this](const std::string& id) { return committed_offsets(client_, id, std::nullopt, false); });
    if (Status status = offsets.prepare(); !status.ok()) return status.error();
    ResetPlan plan;
    bool all_reset = true;
    for (const std::string& id : *ids) {
      const auto group = describe_consumer_group(client_, id, false);
      if (!group.ok()) return group.error();
      if (group->state != "Empty" && group->state != "Dead") {
        print_error("Assignments can only be reset if the group '" + id + "' is inactive, but the current state is " + group->state + ".");
        plan[id];
        all_reset = false;
        continue;
      }
      const auto wanted = offsets.plan(id);
      if (!wanted.ok()) return wanted.error();
      all_reset = !wanted->empty() && all_reset;
      if (options_.has("execute")) {
        if (Status status = commit_offsets(client_, id, *wanted); !status.ok()) return status.error();
      }
      plan[id] = *wanted;
    }
    const bool names_groups = options_.texts("group").size() != 1;
    if (options_.has("export")) std::cout << plan_text(plan, names_groups) << "\n";
    else if (!plan.empty()) std::cout << reset_text(plan);
    return all_reset;
  }

  Result<bool> remove_offsets() {
    const std::string group = *options_.text("group");
    std::string topics;
    for (const std::string& topic : options_.texts("topic")) topics += (topics.empty() ? "" : ", ") + topic;
    std::vector<TopicPartition> partitions;
    std::vector<std::pair<TopicPartition, std::optional<std::string>>> outcomes;
    for (const std::string& text : options_.texts("topic")) {
      const auto chosen = chosen_partitions(client_, text);
      if (!chosen.ok() && chosen.code() != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return chosen.error();
      if (chosen.ok()) partitions.insert(partitions.end(), chosen->begin(), chosen->end());
      else outcomes.emplace_back(TopicPartition{text, PartitionIndex(-1)}, text_of_group_error(chosen.code()));
    }
    const auto deleted = delete_offsets(client_, group, partitions);
    if (!deleted.ok() && is_retriable(deleted.code())) return deleted.error();
    bool all_deleted = deleted.ok();
    for (const TopicPartition& partition : partitions) {
      ErrorCode code = deleted.code();
      if (deleted.ok()) {
        const auto outcome = deleted->find(partition);
        code = outcome == deleted->end() ? ErrorCode::UNKNOWN_SERVER_ERROR : outcome->second;
      }
      all_deleted = all_deleted && code == ErrorCode::NONE;
      outcomes.emplace_back(partition, code == ErrorCode::NONE ? std::nullopt : std::optional(text_of_group_error(code)));
    }
    if (!deleted.ok()) print_error(text_of_refusal(group, deleted.code()));
    else if (!all_deleted) print_error("Encounter some partition level error, see the follow-up details:");
    else std::cout << "Request succeed for deleting offsets with topic " << topics << " group " << group << "\n";
    std::ranges::sort(outcomes);
    std::cout << deleted_offsets_text(outcomes);
    return all_deleted && outcomes.size() == partitions.size();
  }

  static std::string text_of_refusal(const std::string& group, ErrorCode code) {
    switch (code) {
      case ErrorCode::INVALID_GROUP_ID: return "'" + group + "' is not valid.";
      case ErrorCode::GROUP_ID_NOT_FOUND: return "'" + group + "' does not exist.";
      case ErrorCode::GROUP_AUTHORIZATION_FAILED: return "Access to '" + group + "' is not authorized.";
      case ErrorCode::NON_EMPTY_GROUP: return "Deleting offsets of a consumer group '" + group + "' is forbidden if the group is not empty.";
      default: return "Encounter some unknown error: " + std::string(name(code));
    }
  }

  const Options& options_;
  BlockingClient& client_;
};

Result<BlockingClientSettings> settings_of(const Options& options) {
  const auto properties = client_properties_of(options, "command-config", "");
  if (!properties.ok()) return properties.error();
  auto settings = client_settings(*options.text("bootstrap-server"), *properties, "quokka-consumer-groups");
  if (!settings.ok()) return settings;
  const int64_t timeout_ms = options.number("timeout").value_or(kTimeoutMs);
  if (timeout_ms < 0) return Error{ErrorCode::INVALID_CONFIG, "--timeout " + std::to_string(timeout_ms) + ": a time is not negative"};
  settings->api_timeout = Duration::millis(std::min<int64_t>(timeout_ms, INT64_MAX / 4000));
  return settings;
}

int validate_regex(const std::string& expression) {
  const auto pattern = Re2Pattern::compile(expression);
  // The error is a sentence that quotes the expression, and then the reason.
  constexpr std::string_view kBeforeReason = "RE2 syntax: ";
  std::string reason = pattern.ok() ? "" : pattern.error().message;
  if (const size_t at = reason.find(kBeforeReason); at != std::string::npos) reason.erase(0, at + kBeforeReason.size());
  std::cout << escape_controls("The regular expression `" + expression + "` is " + (pattern.ok() ? "valid" : "invalid: " + reason)) << ".\n";
  return pattern.ok() ? 0 : 1;
}

int run(const std::vector<std::string>& arguments) {
  Options options;
  if (const auto code = take_options(usage(), arguments, mistake_in, options)) return *code;
  if (const auto expression = options.text("validate-regex")) return validate_regex(*expression);
  auto settings = settings_of(options);
  if (!settings.ok()) return refuse(settings.error());
  BlockingClient client(std::move(*settings), warn);
  const auto done = GroupsTool(options, client).run();
  if (!done.ok()) print_error("Executing consumer group command failed due to " + done.error().message);
  std::cout << std::flush;
  return done.ok() && *done && std::cout.good() ? 0 : 1;
}

}  // namespace
}  // namespace kafka_consumer_groups_tool

int kafka_consumer_groups(const std::vector<std::string>& arguments) { return kafka_consumer_groups_tool::run(arguments); }

}  // namespace quokka
