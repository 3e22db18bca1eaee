#include "coord/causes/group_causes.h"

#include <algorithm>
#include <vector>

namespace quokka {
namespace {

// Translates the rebalance reason that the coordinator recorded into advice for the operator.
std::string advice_for(const std::string& reason) {
  const auto tells = [&reason](std::string_view words) { return reason.contains(words); };
  if (tells("poll timeout"))
    return "The application took longer than max.poll.interval.ms to process what it had polled: "
           "raise that, or lower max.poll.records.";
  if (tells("no heartbeat"))
    return "The consumer crashed, was paused or lost its network for longer than "
           "session.timeout.ms. Look into its log.";
  if (tells("did not send SyncGroup"))
    return "The leader of the group took too long to compute the assignment, or has died. Look "
           "into the logs of the consumers.";
  return "";
}

// Lists the members that a rebalance in progress is waiting for.
std::string awaited_text(const ClassicGroupFacts& facts) {
  if (facts.awaited.empty()) return "";
  return std::string(" It waits until ") +
         (facts.is_joining ? "these members join again: "
                           : "these members ask for their assignment: ") +
         list_text(facts.awaited, 5) + ".";
}

}  // namespace

std::string member_text(const std::string& id, const std::string& client_id,
                        const std::string& host) {
  return id + (id.starts_with(client_id) ? "" : ", client id " + client_id) + " at " + host;
}

std::optional<Problem> explain(const ClassicGroupFacts& facts, WallTime now, bool is_asked) {
  const std::vector<ClassicGroupFacts::Rebalance>& notes = facts.rebalances;
  const std::string subject = "group " + facts.group;
  if (notes.empty()) {
    if (!is_asked) return std::nullopt;
    return Problem{"group-stable",
                   Severity::notice,
                   subject,
                   std::nullopt,
                   "The group has not rebalanced since this broker coordinates it. Its state is " +
                       facts.state + ".",
                   ""};
  }
  const ClassicGroupFacts::Rebalance& last = notes.back();
  const auto recent = static_cast<size_t>(
      std::ranges::count_if(notes, [now](const ClassicGroupFacts::Rebalance& each) {
        return now.ms - each.began.ms <= kRebalancesCounted.to_millis();
      }));
  Problem problem{"group-rebalancing",
                  Severity::notice,
                  subject,
                  last.began,
                  "The last rebalance began because: " + last.reason + ".",
                  advice_for(last.reason)};
  if (!last.has_ended) {
    problem.cause = "The group is rebalancing because: " + last.reason + "." + awaited_text(facts);
    if (now.ms - last.began.ms > Duration::seconds(60).to_millis())
      problem.severity = Severity::warning;
  }
  if (recent >= kRebalancesMany) {
    problem.kind = "group-rebalances-often";
    problem.severity = Severity::warning;
    problem.cause += " It has rebalanced " + std::to_string(recent) + " times within " +
                     duration_text(kRebalancesCounted) + ". Reasons before that:";
    for (size_t i = 2; i <= std::min<size_t>(recent, 4); ++i)
      problem.cause += (i == 2 ? " " : "; ") + notes[notes.size() - i].reason;
    problem.cause += ".";
  } else if (last.has_ended && !is_asked) {
    return std::nullopt;
  } else if (last.has_ended) {
    problem.kind = "group-rebalanced";
  }
  return problem;
}

std::optional<Problem> explain(const ConsumerGroupFacts& facts, bool is_asked) {
  const bool is_settled = facts.revoking.empty() && facts.unconfirmed.empty();
  if (is_settled && !is_asked) return std::nullopt;
  Problem problem{is_settled ? "group-stable" : "group-rebalancing",
                  Severity::notice,
                  "group " + facts.group,
                  std::nullopt,
                  "",
                  ""};
  if (is_settled)
    problem.cause =
        "All members have their partitions. The state of the group is " + facts.state + ".";
  if (!facts.revoking.empty())
    problem.cause = "The group is rebalancing: these members have still to give up partitions: " +
                    list_text(facts.revoking, 5) + ".";
  if (!facts.unconfirmed.empty() && facts.revoking.empty())
    problem.cause =
        "The group is rebalancing: these members have not confirmed their new assignment: " +
        list_text(facts.unconfirmed, 5) + ".";
  if (!is_settled)
    problem.advice =
        "If this lasts, look into the logs of these consumers: they have to poll within "
        "max.poll.interval.ms.";
  return problem;
}

}  // namespace quokka
