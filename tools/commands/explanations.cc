#include "tools/commands/explanations.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "coord/causes/problem_messages.h"
#include "tools/cli/client_tool.h"

namespace quokka {
namespace {

// The timeout for one broker. A healthy broker responds within two seconds, and a hung one may be
// the very problem that the user is investigating.
constexpr Duration kPatienceWithBrokers = Duration::seconds(5);
// Each attempt makes a broker ask all others, which a large cluster in trouble does not need.
constexpr size_t kFailedBrokersMax = 10;

Explanations explanations_in(const DescribeClusterResponse& response) {
  Explanations told;
  told.are_told = response.wall_ms >= 0;
  for (const auto& each : response.problems) told.problems.push_back(problem_of(each));
  return told;
}

// A broker that has lost its id to another process cannot be reached under that id, so only a user
// who names it as the bootstrap server can learn about it.
void add_lost_registration(BlockingClient& client, DescribeClusterRequest request,
                           Problems& problems) {
  request.explain_alone = true;
  const auto answer = client.call<DescribeClusterResponse>(client.any_broker(), request);
  if (!answer) return;
  for (Problem& each : explanations_in(answer->message).problems)
    if (each.kind == "registration-lost" && !std::ranges::contains(problems, each))
      problems.insert(problems.begin(), std::move(each));
}

}  // namespace

BlockingClientSettings impatient(BlockingClientSettings settings) {
  settings.request_timeout = std::min(settings.request_timeout, kPatienceWithBrokers);
  return settings;
}

Result<Explanations> ask_why(BlockingClient& patient, const Question& question) {
  BlockingClient client(impatient(patient.settings()), warn);
  const auto metadata = client.await_metadata();
  if (!metadata) return metadata.error();
  const std::string query = query_of(question);
  DescribeClusterRequest request;
  request.question = query;
  request.plan_id = question.plan_id;
  // The controller is asked first, because it is the broker most likely to respond. A frozen broker
  // stays in the metadata until its ZooKeeper session expires, and a request to it has to time out.
  // A frozen controller, however, is replaced within seconds.
  std::vector<BrokerId> brokers;
  for (const auto& each : metadata->message.brokers) {
    const bool is_controller = each.node_id == metadata->message.controller_id;
    brokers.insert(is_controller ? brokers.begin() : brokers.end(), each.node_id);
  }
  size_t failures = 0;
  for (const BrokerId id : brokers) {
    const auto answer = client.call<DescribeClusterResponse>(client.broker(id), request);
    if (!answer && ++failures == kFailedBrokersMax)
      return Error{answer.code(), std::to_string(failures) +
                                      " brokers did not respond, so the others were not asked. "
                                      "The last error: " +
                                      answer.error().message};
    if (!answer) continue;
    if (const Status refused =
            outcome_of(answer->message.error_code, answer->message.error_message, "");
        !refused)
      return refused.error();
    if (answer->message.wall_ms < 0) continue;
    Explanations told = explanations_in(answer->message);
    if (question.is_about_everything()) add_lost_registration(client, request, told.problems);
    return told;
  }
  return Explanations();
}

}  // namespace quokka
