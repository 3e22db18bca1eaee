// explain: reports why partitions, topics, groups and clients misbehave.
#include <iostream>

#include "coord/causes/problem_text.h"
#include "tools/cli/client_tool.h"
#include "tools/commands/explanations.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace explain_tool {
namespace {

ToolUsage usage() {
  return {
      "explain",
      "Reports the problems of a cluster: when each began, its cause, and how to fix it. Without a "
      "topic, group or client, it reports all problems and lists the groups that lag.",
      {bootstrap_server_option(),
       command_config_option(),
       {"topic", Argument::TEXT,
        "Explain why this topic has under-replicated or offline partitions, why its records are "
        "not deleted, compacted or consumed, or why its deletion is pending."},
       {"partition", Argument::INTEGER, "With --topic: explain only this partition."},
       {"group", Argument::TEXT,
        "Explain why this consumer group lags or rebalances, or why this share group does not "
        "move."},
       {"client", Argument::TEXT,
        "Explain why a client is throttled or rejected. Give its client id, user or IP address."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  if (options.has("partition") && !options.has("topic")) return "--partition needs --topic";
  if (options.number("partition").value_or(0) < 0) return "--partition is not negative";
  if (auto conflict = options.conflict("topic", {"group", "client"})) return conflict;
  return options.conflict("group", {"client"});
}

Status run(const Options& options, BlockingClient& client) {
  Question question;
  question.topic = options.text("topic");
  question.group = options.text("group");
  question.client = options.text("client");
  if (const auto partition = options.number("partition"))
    question.partition = PartitionIndex(static_cast<int32_t>(*partition));
  const Result<Explanations> told = ask_why(client, question);
  if (!told) return told.error();
  if (!told->are_told)
    return Error{ErrorCode::UNSUPPORTED_VERSION,
                 "No broker explains: either all run Apache Kafka, or you may not describe the "
                 "cluster (operation Describe on the cluster)"};
  std::cout << (told->problems.empty() ? "Nothing is wrong.\n"
                                       : text_of(told->problems, client.wall_now()));
  return {};
}

}  // namespace
}  // namespace explain_tool

int explain(const std::vector<std::string>& arguments) {
  namespace tool = explain_tool;
  return run_client_tool({tool::usage(), tool::mistake_in, tool::run}, arguments);
}

}  // namespace quokka
