#include "tools/commands/preflight/recovery_wait.h"

#include <fmt/format.h>

#include "tools/cli/options.h"
#include "tools/commands/metadata_view.h"
#include "tools/commands/preflight/findings.h"

namespace quokka::preflight_tool {
namespace {

constexpr Duration kPollInterval = Duration::millis(500);
constexpr Duration kProgressInterval = Duration::seconds(10);

// The error BROKER_NOT_AVAILABLE has the reason for which the cluster has not recovered.
Status check_recovery(BlockingClient& client, const std::vector<BrokerId>& brokers) {
  // This request updates the addresses of the brokers.
  if (const auto known = client.metadata(std::vector<std::string>(), false); !known)
    return known.error();
  for (const BrokerId id : brokers) {
    MetadataRequest request;
    request.topics.reset();
    const auto answer = client.call<MetadataResponse>(client.broker(id), request);
    if (!answer) return answer.error();
    if (auto reason = why_not_recovered(*view_of(answer->message), brokers))
      return Error{ErrorCode::BROKER_NOT_AVAILABLE, *std::move(reason)};
  }
  return {};
}

}  // namespace

std::optional<std::string> why_not_recovered(const ClusterView& view,
                                             const std::vector<BrokerId>& brokers) {
  for (const BrokerId id : brokers)
    if (!view.is_live(id)) return subject_of(id) + " is not in the cluster's metadata";
  if (!view.is_live(view.controller())) return "the cluster has no controller";
  size_t count = 0;
  std::string example;
  view.for_each_topic([&](const TopicView& topic) {
    for (const PartitionView& each : topic.partitions) {
      if (view.is_live(each.leader) && each.isr.size() >= each.replicas.size()) continue;
      if (count++ == 0) example = fmt::format("{}-{}", topic.name, each.index.value);
    }
  });
  if (count == 0) return std::nullopt;
  return fmt::format("partitions that are offline or under-replicated: {}, such as {}", count,
                     example);
}

Status wait_for_recovery(BlockingClient& client, const std::vector<BrokerId>& brokers,
                         Duration timeout) {
  const MonoTime end = client.now() + timeout;
  MonoTime next_progress = client.now() + kProgressInterval;
  while (true) {
    // A broker that has just started may also reject a login, until it has read the credentials.
    const Status recovered = check_recovery(client, brokers);
    if (recovered) return {};
    if (client.now() >= end)
      return Error{ErrorCode::REQUEST_TIMED_OUT,
                   fmt::format("The cluster has not recovered within {}: {}. Do not stop another "
                               "broker.",
                               duration_text(timeout), recovered.error().message)};
    if (client.now() >= next_progress) {
      warn("Still waiting: " + recovered.error().message);
      next_progress = client.now() + kProgressInterval;
    }
    client.pause(kPollInterval);
  }
}

}  // namespace quokka::preflight_tool
