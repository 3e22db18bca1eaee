#include "broker/queues/diagnosis/queue_inspector.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "broker/config/kafka4_features.h"
#include "broker/journal/coordinator_partition.h"
#include "broker/queues/state/share_coordinator.h"
#include "coord/causes/problem_messages.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace queue_inspector {
namespace {

void add_subscriptions(const GroupSnapshot& group, const ClusterView& view, QueueFacts& facts) {
  for (const std::string& name : group.share->subscribed_topics) {
    const TopicView* topic = view.topic(name);
    if (topic == nullptr) {
      facts.missing_topics.push_back(name);
      continue;
    }
    for (const PartitionView& each : topic->partitions)
      facts.partitions[{name, each.index}].is_subscribed = true;
  }
  for (const GroupSnapshot::Member& member : group.members)
    for (const auto& [topic, indexes] : member.assignment)
      for (const PartitionIndex each : indexes)
        if (const auto found = facts.partitions.find({topic, each});
            found != facts.partitions.end())
          found->second.is_assigned = true;
}

void add_state_partitions(const ClusterView& view, const MinInsyncReplicasOf& min_insync_replicas,
                          QueueFacts& facts) {
  const TopicView* state = view.topic(kShareGroupStateTopic);
  facts.has_state_topic = state != nullptr && !state->partitions.empty();
  if (!facts.has_state_topic) return;
  const auto needed = static_cast<size_t>(min_insync_replicas(state->name));
  for (const auto& [name, partition] : facts.partitions) {
    const std::string key =
        share_coordinator_key({facts.group, view.topic(name.topic)->id, name.partition});
    const PartitionView* holder =
        state->partition(coordinator_partition(key, state->partitions.back().index.value + 1));
    if (holder != nullptr)
      facts.state_partitions[{state->name, holder->index}] = {
          view.is_live(holder->leader), holder->isr.size(),
          std::min(needed, holder->replicas.size())};
  }
}

}  // namespace
}  // namespace queue_inspector

QueueFacts queue_facts(const MeasuredGroup& group, const ShareFiguresByPartition& figures,
                       const ClusterView& view, const MinInsyncReplicasOf& min_insync_replicas) {
  QueueFacts facts;
  facts.group = group.snapshot.group;
  facts.members = group.snapshot.members.size();
  facts.are_members_known = !group.snapshot.is_stale;
  facts.incomplete_reason = sum_up_lag(group).incomplete_reason;
  facts.live_brokers = view.brokers().size();
  for (const ReadPosition& each : group.positions) {
    if (view.partition(each.partition) == nullptr) continue;
    QueuePartition& partition = facts.partitions[each.partition];
    partition.backlog = unread_count(each);
    partition.oldest_s = each.seconds;
    // After a truncation, only the group's next fetch finds out where it continues.
    if (each.end && each.committed > *each.end) partition.backlog.reset();
  }
  queue_inspector::add_subscriptions(group.snapshot, view, facts);
  for (auto& [name, partition] : facts.partitions) {
    partition.has_leader = view.is_live(view.partition(name)->leader);
    const auto found = figures.find(name);
    if (found == figures.end()) continue;
    partition.sessions = found->second.sessions;
    partition.in_flight = found->second.in_flight;
    partition.delivered = found->second.delivered;
    partition.skipped_at_start = found->second.skipped;
  }
  queue_inspector::add_state_partitions(view, min_insync_replicas, facts);
  return facts;
}

void QueueInspector::figures(const MeasuredGroup& group,
                             Function<void(ShareFiguresByPartition)> done) {
  const UnreadRecords::Ports& ports = insight_.lags().lookup_ports();
  const ClusterViewPtr view = ports.view.get();
  std::map<BrokerId, std::set<TopicPartition>> by_leader;
  for (const ReadPosition& each : group.positions)
    if (const PartitionView* partition = view->partition(each.partition))
      by_leader[partition->leader].insert(each.partition);
  Question question;
  question.group = group.snapshot.group;
  question.wants_figures = true;
  const std::string query = query_of(question);
  DescribeClusterRequest request;
  request.explain_alone = true;
  request.question = query;
  const auto found = std::make_shared<ShareFiguresByPartition>();
  const auto gathering = Gathering::begin(
      ports.loop, [found, done = std::move(done)]() mutable { done(std::move(*found)); });
  for (auto& each : by_leader) {
    auto take = [found, led = std::move(each.second)](
                    const Result<Answer<DescribeClusterResponse>>& answer) {
      if (!answer || answer->message.wall_ms < 0) return;
      for (const TopicPartition& name : led) (*found)[name] = ShareFigures();
      for (const auto& notice : answer->message.problems)
        if (const auto read = figures_in(problem_of(notice)); read && led.contains(read->first))
          (*found)[read->first] = read->second;
    };
    ports.client.send<DescribeClusterResponse>(each.first, request, {0, Insight::kPatience},
                                               *gathering, std::move(take));
  }
  gathering->all_are_asked();
}

void QueueInspector::explain(const Question& question, const Problems& found,
                             Function<void(Problems)> done) {
  Problems of_gate = explain_gate(question, found);
  if (!question.group || std::ranges::none_of(found, is_share_group_description))
    return done(std::move(of_gate));
  spawn(scope_, explain_group(*question.group, std::move(of_gate)), std::move(done));
}

Async<Problems> QueueInspector::explain_group(std::string name, Problems found) {
  Awaited<std::optional<MeasuredGroup>> lookup(context_.loop());
  insight_.lags().group(name, [take = lookup.callback()](const MeasuredGroup* group, const auto&) {
    group != nullptr ? take(*group) : take();
  });
  const std::optional<MeasuredGroup> measured = co_await lookup;
  if (!measured || !measured->snapshot.share) co_return found;
  const auto reported = co_await async_call<ShareFiguresByPartition>(
      context_.loop(), &QueueInspector::figures, *this, *measured);
  QueueFacts facts =
      queue_facts(*measured, reported, *context_.view().get(), insight_.min_insync_replicas());
  facts.state_replication_factor = static_cast<size_t>(
      context_.configuration().get()->config.share_coordinator_state_topic_replication_factor);
  std::ranges::move(explain_queue(facts), std::back_inserter(found));
  co_return found;
}

Problems QueueInspector::explain_gate(const Question& question, const Problems& found) const {
  const Kafka4Gate* gate = context_.services().get<const Kafka4Features>().gate;
  if (gate->offered()) return {};
  const auto not_offered = [gate](std::string subject, Severity severity) {
    return Problems{explain_shares_not_offered(std::move(subject),
                                               why_not_offered("share groups", gate), severity)};
  };
  if (question.group && std::ranges::any_of(found, is_share_group_description))
    return not_offered("group " + *question.group, Severity::error);
  // A share group cannot come into existence while the gate is closed, so it may be the missing
  // one.
  const bool matters = question.is_about_everything()
                           ? context_.view().get()->topic(kShareGroupStateTopic) != nullptr
                           : std::ranges::contains(found, "group-missing", &Problem::kind);
  return matters ? not_offered("share groups", Severity::notice) : Problems();
}

}  // namespace quokka
