#include "tools/commands/balance/balance_options.h"

#include <fmt/core.h>

#include <set>

#include "coord/balance/balance_json.h"
#include "protocol/base/java_pattern.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"
#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace balance_options {
namespace {

constexpr int64_t kThrottleMin = 1024;

ToolUsage own_usage(BalanceAction tool) {
  const std::string tool_name(name(tool));
  const OptionSpec broker{"broker", Argument::TEXTS,
                          "REQUIRED: The id of the broker, or a comma-separated list of ids."};
  if (tool == BalanceAction::decommission)
    return {tool_name,
            "Moves all replicas off a live or dead broker, keeps new partitions away from it, and "
            "reports when it may be switched off.",
            {broker, {"undo", Argument::NONE, "Let the broker hold replicas again."}}};
  if (tool == BalanceAction::maintenance)
    return {tool_name,
            "Moves all leaderships off a broker and keeps them away. Its replicas stay.",
            {broker, {"undo", Argument::NONE, "Let the broker lead partitions again."}}};
  if (tool == BalanceAction::replication_factor)
    return {
        tool_name,
        "Changes the replication factor of topics.",
        {{"topic", Argument::TEXTS,
          "The name of a topic, or a regular expression that matches whole names. The option "
          "can be repeated."},
         {"internal", Argument::NONE,
          "Change __consumer_offsets, __transaction_state and __share_group_state, if they exist."},
         {"to", Argument::INTEGER, "REQUIRED: The new replication factor."}}};
  return {tool_name,
          "Evens out replicas, leaders, bytes and traffic over brokers, racks and log directories.",
          {{"status", Argument::NONE, "Show what moves, what is left and what is blocked."},
           {"pause", Argument::NONE, "Start no further moves. Running moves finish."},
           {"resume", Argument::NONE, "End a pause. With --throttle, also change the rate."},
           {"cancel", Argument::NONE,
            "Stop balancing and replication factor changes, and revert the running moves."}}};
}

Status read_brokers(const Options& options, BalanceCommand& command) {
  std::set<BrokerId> brokers;
  for (const std::string& list : options.texts("broker")) {
    for (const std::string_view word : between_commas(list)) {
      const std::optional<int32_t> id = number_in<int32_t>(word);
      if (!id || *id < 0)
        return invalid_request(fmt::format(
            "--broker: '{}' is not a broker id. Write --broker 4, or --broker 4,5 for several.",
            escape_controls(word)));
      brokers.emplace(*id);
    }
  }
  if (brokers.empty()) return invalid_request("Name the broker with --broker, as in --broker 4.");
  command.brokers.assign(brokers.begin(), brokers.end());
  command.undo = options.has("undo");
  return {};
}

Status read_topics(const Options& options, BalanceCommand& command) {
  command.topic_patterns = options.texts("topic");
  for (const std::string& pattern : command.topic_patterns) {
    if (pattern.empty()) return invalid_request("--topic needs a name or a regular expression.");
    if (const Result<JavaPattern> compiled = JavaPattern::compile(pattern); !compiled)
      return invalid_request(escape_controls("--topic: " + compiled.error().message) +
                             ". For all topics, write --topic '.*'.");
  }
  if (options.has("internal"))
    for (const std::string_view topic :
         {kGroupMetadataTopic, kTransactionStateTopic, kShareGroupStateTopic})
      command.topic_patterns.emplace_back(topic);
  if (command.topic_patterns.empty())
    return invalid_request("Name the topics with --topic or --internal.");
  const std::optional<int64_t> factor = options.number("to");
  if (!factor) return invalid_request("Name the new replication factor with --to, as in --to 3.");
  if (*factor < 1 || *factor > INT16_MAX)
    return invalid_request(
        fmt::format("--to {}: a replication factor is between 1 and {}.", *factor, INT16_MAX));
  command.replication_factor = static_cast<int32_t>(*factor);
  return {};
}

Status read_action(const Options& options, BalanceCommand& command) {
  for (const auto action : {BalanceAction::pause, BalanceAction::resume, BalanceAction::cancel}) {
    const std::string option(name(action));
    if (const auto conflict = options.conflict(option, {"status", "pause", "resume", "cancel"}))
      return invalid_request(*conflict);
    if (options.has(option)) command.action = action;
  }
  if (const auto conflict = options.conflict("status", {"execute"}))
    return invalid_request(*conflict);
  return {};
}

Status read_throttle(const Options& options, BalanceCommand& command) {
  const std::optional<int64_t> throttle = options.number("throttle");
  if (!throttle) return {};
  if (const auto conflict = options.conflict("throttle", {"status", "pause", "cancel", "undo"}))
    return invalid_request(*conflict);
  if (*throttle < kThrottleMin)
    return invalid_request(
        fmt::format("--throttle {}: the rate is in bytes per second, and must be at least {}.",
                    *throttle, kThrottleMin));
  command.throttle = *throttle;
  return {};
}

}  // namespace
}  // namespace balance_options

ToolUsage balance_usage(BalanceAction tool) {
  ToolUsage usage = balance_options::own_usage(tool);
  usage.purpose += " Without --execute, it only prints the plan.";
  std::vector<OptionSpec>& options = usage.options;
  options.insert(options.begin(), {bootstrap_server_option(), command_config_option()});
  options.push_back({"execute", Argument::NONE, "Make the change."});
  options.push_back({"wait", Argument::NONE,
                     "Follow the work until it ends. Ctrl-C ends the waiting, but not the work."});
  if (tool != BalanceAction::maintenance)
    options.push_back({"throttle", Argument::LONG,
                       "Bytes per second that each broker copies, until the balancer is idle "
                       "(default: quokka.balance.throttle.bytes.per.second)."});
  options.push_back({"json", Argument::NONE, "Print the report as JSON."});
  return usage;
}

Result<BalanceInvocation> balance_invocation(BalanceAction tool, const Options& options) {
  BalanceCommand command{.action = tool, .execute = options.has("execute")};
  const auto read_own = tool == BalanceAction::balance              ? balance_options::read_action
                        : tool == BalanceAction::replication_factor ? balance_options::read_topics
                                                                    : balance_options::read_brokers;
  if (const Status read = read_own(options, command); !read) return read.error();
  if (const Status read = balance_options::read_throttle(options, command); !read)
    return read.error();
  BalanceInvocation invocation{std::nullopt, options.has("wait"), options.has("json")};
  if (options.has("status")) return invocation;
  if (invocation.waits && !command.execute)
    return invalid_request(
        "--wait needs --execute. To follow work that is in progress, run quokka balance --status "
        "--wait.");
  invocation.command = std::move(command);
  return invocation;
}

}  // namespace quokka
