#include "coord/link/rewind_rules.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

#include "protocol/base/guard.h"
#include "protocol/base/untrusted_text.h"

namespace quokka::links {
namespace {

Status check_coordinators(const std::vector<OrderResults>& brokers, int32_t partition_count) {
  // Release 0.4.0 rewinds its groups in the background, and does not say which ones it has.
  if (!std::ranges::all_of(brokers, &OrderResults::is_current)) return {};
  std::set<int32_t> checked;
  for (const OrderResults& each : brokers)
    checked.insert(each.rewind.offsets_partitions.begin(), each.rewind.offsets_partitions.end());
  for (int32_t index = 0; index < partition_count; ++index)
    if (!checked.contains(index) && guard_on("L17 coordinators"))
      return Error{ErrorCode::COORDINATOR_NOT_AVAILABLE,
                   fmt::format("Its groups must be rewound before its extra records are set aside, "
                               "but __consumer_offsets-{} is offline, is loading, or cannot "
                               "replicate its records.",
                               index)};
  return {};
}

Error error_of(const UnrewoundGroup& failure, const MirrorCut& cut) {
  const auto code = static_cast<ErrorCode>(failure.error);
  const std::string group = escape_controls(failure.group);
  const std::string intro =
      fmt::format("Group {} must be rewound to offset {} before the extra records are set aside",
                  group, cut.offset);
  if (code == ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC)
    return {code, intro + ", but it has members. Stop its consumers."};
  if (code == ErrorCode::UNSTABLE_OFFSET_COMMIT)
    return {code, intro +
                      ", but a consumer or an open transaction is committing its offsets. "
                      "Stop that application. Its transaction ends after transaction.timeout.ms."};
  return {ErrorCode::COORDINATOR_NOT_AVAILABLE,
          fmt::format("The offsets of group {} must be checked before the extra records are set "
                      "aside, but that has failed with {}.",
                      group, name(code))};
}

}  // namespace

std::vector<Status> check_rewinds(const std::vector<MirrorCut>& cuts,
                                  const std::vector<OrderResults>& brokers,
                                  int32_t offsets_partition_count) {
  std::map<std::pair<std::string, int32_t>, const UnrewoundGroup*> failures;
  for (const OrderResults& each : brokers)
    for (const UnrewoundGroup& failure : each.rewind.failures)
      failures[{failure.topic, failure.partition}] = &failure;
  const Status coordinated = check_coordinators(brokers, offsets_partition_count);
  std::vector<Status> statuses;
  statuses.reserve(cuts.size());
  for (const MirrorCut& cut : cuts) {
    const auto found = failures.find({cut.topic, cut.partition});
    const bool has_failed = found != failures.end() && guard_on("L17 groups");
    statuses.push_back(has_failed ? error_of(*found->second, cut) : coordinated);
  }
  return statuses;
}

}  // namespace quokka::links
