// quokka confirm-restore: ends the hold on deletions that follows a restore of ZooKeeper.
#include <algorithm>
#include <iostream>
#include <random>

#include "coord/causes/incidents.h"
#include "coord/causes/problem_text.h"
#include "protocol/base/text_parts.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "tools/cli/client_tool.h"
#include "tools/commands/explanations.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace confirm_restore_tool {
namespace {

constexpr Duration kPollInterval = Duration::millis(500);

ToolUsage usage() {
  return {
      "confirm-restore",
      "After a restore of ZooKeeper, the brokers delete nothing until an operator confirms that "
      "the topics and configs are correct. This command shows what they would delete, and "
      "confirms.",
      {bootstrap_server_option(),
       command_config_option(),
       {"execute", Argument::NONE, "Confirm the restore. Without it, only the plan is printed."},
       {"force", Argument::NONE,
        "Confirm although brokers are missing or the plan is incomplete. Partitions that do not "
        "list a missing broker as a replica then get leaders without its records."}}};
}

struct RestorePlan {
  std::optional<int32_t> generation;  // the latest one that a broker reports as unconfirmed
  Problems deletions, awaited;
  std::string gaps;  // explains why findings may be missing; empty if none are
  bool has_offline_partitions = false;
  bool is_pending = false;       // A broker is still counting.
  bool has_lasting_gap = false;  // Waiting would not complete the plan.
};

bool hides_findings(const Problem& problem) {
  return problem.kind == "broker-silent" || problem.kind == "network-cut" ||
         problem.kind == "broker-suspected" || problem.kind == "authentication-fails" ||
         problem.kind == "zookeeper-unreachable" || problem.kind == "disk-hangs" ||
         problem.kind == "disk-failed" || problem.kind == "restore-plan-pending" ||
         problem.kind == "remote-store-unavailable" || problem.kind == "restore-config-unreadable";
}

Result<RestorePlan> read_plan(BlockingClient& client, int64_t plan_id = 0) {
  Question question;
  question.plan_id = plan_id;
  const Result<Explanations> report = ask_why(client, question);
  if (!report) return report.error();
  if (!report->are_told)
    return Error{ErrorCode::UNSUPPORTED_VERSION,
                 "No broker reported its state. The command needs a running Quokka broker, and "
                 "Describe on the cluster."};
  RestorePlan plan;
  for (const Problem& each : report->problems) {
    if (each.kind == "restore-would-delete") plan.deletions.push_back(each);
    if (each.kind == "restore-awaits-brokers") plan.awaited.push_back(each);
    if (each.kind == "offline") plan.has_offline_partitions = true;
    if (each.kind == "restore-plan-pending")
      plan.is_pending = true;
    else if (hides_findings(each))
      plan.has_lasting_gap = true;
    if (hides_findings(each)) plan.gaps += text_of(Problems{each}, client.wall_now());
    if (each.kind != "restore-unconfirmed") continue;
    // subject := "metadata generation " number
    const auto generation = number_in<int32_t>(each.subject.substr(each.subject.rfind(' ') + 1));
    if (!generation) return invalid_request("A broker reports a restore without its generation.");
    plan.generation = std::max(plan.generation, generation);
  }
  // A full report keeps some findings of every kind, and reserves half of its room for deletions.
  if (report->problems.size() >= kReportedProblemsMax &&
      plan.deletions.size() >= kReportedProblemsMax / 2)
    plan.gaps += "There are more pending deletions than a report can hold.\n";
  return plan;
}

// Any Quokka broker can confirm, and a repeated confirmation does no harm.
Status send_confirmation(BlockingClient& client, int32_t generation) {
  const auto metadata = client.await_metadata();
  if (!metadata) return metadata.error();
  AlterPartitionReassignmentsRequest request;
  request.confirmed_generation = generation;
  Error failure{ErrorCode::UNSUPPORTED_VERSION, "No running broker can confirm a restore."};
  for (const auto& broker : metadata->message.brokers) {
    const auto response =
        client.call<AlterPartitionReassignmentsResponse>(client.broker(broker.node_id), request);
    if (response && response->message.is_restore_confirmed) return {};
    const Status status = outcome_of(response);
    // Kafka and earlier releases see an empty reassignment.
    if (status || status.code() == ErrorCode::NOT_CONTROLLER) continue;
    if (status.code() == ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
      return Error{status.code(),
                   "Cluster authorization failed: the confirmation needs Alter on the cluster."};
    failure = status.error();
    if (response && !is_retriable(failure.code)) break;
  }
  return failure;
}

Status await_release(BlockingClient& client, bool accepts_gaps) {
  const MonoTime deadline = client.now() + client.settings().api_timeout;
  do {
    const Result<RestorePlan> plan = read_plan(client);
    if (plan && !plan->generation && (accepts_gaps || plan->gaps.empty())) return {};
    client.pause(kPollInterval);
  } while (client.now() < deadline);
  return Error{ErrorCode::REQUEST_TIMED_OUT,
               "The confirmation is stored, but not every broker has reported that it resumed "
               "deletions. Run `quokka explain --bootstrap-server HOST:PORT`."};
}

Status run(const Options& options, BlockingClient& client) {
  const int64_t plan_id = int64_t{std::random_device()()} + 1;
  Result<RestorePlan> plan = read_plan(client, plan_id);
  for (const MonoTime began = client.now(); plan && plan->is_pending;) {
    const Duration patience =
        plan->has_lasting_gap ? Duration::seconds(10) : client.settings().api_timeout;
    if (client.now() - began >= patience) break;
    client.pause(kPollInterval);
    plan = read_plan(client, plan_id);
  }
  if (!plan) return plan.error();
  if (!plan->gaps.empty()) std::cout << "This report is incomplete:\n" << plan->gaps << "\n";
  const WallTime now = client.wall_now();
  std::cout << text_of(plan->awaited, now);
  const bool is_incomplete = !plan->awaited.empty() || !plan->gaps.empty();
  if (!plan->generation) {
    if (is_incomplete)
      return invalid_request(
          "It is unknown whether a restore awaits confirmation. Fix the problems above first.");
    std::cout << "There is nothing to confirm: no broker reports an unconfirmed restore.\n";
    return {};
  }
  std::cout << "ZooKeeper was restored (metadata generation " << *plan->generation
            << "), and deletions are held.\n"
            << (plan->deletions.empty()
                    ? "No broker reports anything that the confirmation would delete.\n"
                    : "The confirmation would delete:\n" + text_of(plan->deletions, now))
            << (plan->has_offline_partitions
                    ? "The plan omits the remote records and the groups of offline partitions.\n"
                    : "")
            << std::flush;
  const std::string caution =
      std::string("More may be deleted than this plan shows.") +
      (options.has("force") ? "" : " Fix the problems above, or add --force.") +
      (plan->awaited.empty()
           ? ""
           : " --force gives up the unreported brokers, and works only if they are stopped. Topics "
             "and replicas that are newer than the backup then get leaders without their records.");
  if (!options.has("execute")) {
    if (is_incomplete) std::cout << caution << "\n";
    std::cout << "Nothing was changed. Check the topics and their configs, then add --execute.\n";
    return {};
  }
  if (is_incomplete && !options.has("force"))
    return invalid_request("The restore was not confirmed. " + caution);
  Status status = client.persist([&] { return send_confirmation(client, *plan->generation); });
  if (status) status = await_release(client, options.has("force"));
  if (status) std::cout << "The restore is confirmed, and deletions have resumed.\n";
  return status;
}

}  // namespace
}  // namespace confirm_restore_tool

int confirm_restore(const std::vector<std::string>& arguments) {
  namespace tool = confirm_restore_tool;
  return run_client_tool({tool::usage(), no_mistake, tool::run}, arguments);
}

}  // namespace quokka
