#include "broker/insight/group_causes.h"

#include <algorithm>
#include <vector>

namespace quokka {
namespace {

// What the reasons that the coordinator notes mean to whoever runs the consumers.
std::string advice_for(const std::string& reason) {
  const auto tells = [&reason](std::string_view words) {
    return reason.find(words) != std::string::npos;
  };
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

// Of a rebalance that is under way: who has still to do something.
std::string awaited_text(const GroupDescription& description) {
  std::vector<std::string> awaited;
  for (const GroupDescription::Member& each : description.members)
    if (each.is_awaited) awaited.push_back(member_text(each.id, each.client_id, each.client_host));
  if (awaited.empty()) return "";
  const bool is_joining = description.state == GroupState::PREPARING_REBALANCE;
  return std::string(" It waits until ") +
         (is_joining ? "these members join again: " : "these members ask for their assignment: ") +
         list_text(awaited, 5) + ".";
}

bool has_member(const AssignedPartitions& partitions, const TopicId& topic, PartitionIndex index) {
  const auto found = partitions.find(topic);
  return found != partitions.end() && found->second.contains(index);
}

bool has_to_revoke(const ConsumerGroupDescription::Member& member) {
  return std::ranges::any_of(member.assigned, [&member](const auto& topic) {
    return std::ranges::any_of(topic.second, [&](PartitionIndex index) {
      return !has_member(member.target, topic.first, index);
    });
  });
}

}  // namespace

std::string member_text(const std::string& id, const std::string& client_id,
                        const std::string& host) {
  return id + (id.starts_with(client_id) ? "" : ", client id " + client_id) + " at " + host;
}

std::optional<Problem> explain(const std::string& group, const GroupDescription& description,
                               WallTime now, bool is_asked) {
  const std::vector<RebalanceNote>& notes = description.rebalances;
  const std::string subject = "group " + group;
  if (notes.empty()) {
    if (!is_asked) return std::nullopt;
    return Problem{"group-stable",
                   Severity::notice,
                   subject,
                   std::nullopt,
                   "The group has not rebalanced since this broker coordinates it. Its state is " +
                       std::string(name(description.state)) + ".",
                   ""};
  }
  const RebalanceNote& last = notes.back();
  const auto recent =
      static_cast<size_t>(std::ranges::count_if(notes, [now](const RebalanceNote& each) {
        return now.ms - each.began.ms <= kRebalancesCounted.to_millis();
      }));
  Problem problem{"group-rebalancing",
                  Severity::notice,
                  subject,
                  last.began,
                  "The last rebalance began because: " + last.reason + ".",
                  advice_for(last.reason)};
  if (!last.ended) {
    problem.cause =
        "The group is rebalancing because: " + last.reason + "." + awaited_text(description);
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
  } else if (last.ended && !is_asked) {
    return std::nullopt;
  } else if (last.ended) {
    problem.kind = "group-rebalanced";
  }
  return problem;
}

std::optional<Problem> explain(const std::string& group,
                               const ConsumerGroupDescription& description, bool is_asked) {
  std::vector<std::string> revoking, following;
  for (const ConsumerGroupDescription::Member& each : description.members) {
    const std::string who =
        member_text(each.id, each.subscription.client_id, each.subscription.client_host);
    if (has_to_revoke(each)) {
      revoking.push_back(who);
    } else if (each.epoch != description.assignment_epoch) {
      following.push_back(who);
    }
  }
  const bool is_settled = revoking.empty() && following.empty();
  if (is_settled && !is_asked) return std::nullopt;
  Problem problem{is_settled ? "group-stable" : "group-rebalancing",
                  Severity::notice,
                  "group " + group,
                  std::nullopt,
                  "",
                  ""};
  if (is_settled)
    problem.cause = "All members have their partitions. The state of the group is " +
                    std::string(description.state) + ".";
  if (!revoking.empty())
    problem.cause = "The group is rebalancing: these members have still to give up partitions: " +
                    list_text(revoking, 5) + ".";
  if (!following.empty() && revoking.empty())
    problem.cause =
        "The group is rebalancing: these members have not confirmed their new assignment: " +
        list_text(following, 5) + ".";
  if (!is_settled)
    problem.advice =
        "If this lasts, look into the logs of these consumers: they have to poll within "
        "max.poll.interval.ms.";
  return problem;
}

}  // namespace quokka
