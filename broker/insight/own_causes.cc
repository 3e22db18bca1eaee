#include "broker/insight/own_causes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/group/consumer/classic_words.h"
#include "broker/group/group_coordinator.h"
#include "broker/group/view_topics.h"
#include "broker/insight/disk_monitor.h"
#include "broker/insight/group_facts.h"
#include "broker/insight/log_facts.h"
#include "broker/insight/tiering_monitor.h"
#include "broker/insight/transaction_names.h"
#include "broker/insight/unread_records.h"
#include "broker/log/log_directories.h"
#include "broker/metrics/process_metrics.h"
#include "broker/quota/client_quotas.h"
#include "broker/replica/replica_table.h"
#include "broker/request/refusals.h"
#include "coord/causes/broker_causes.h"
#include "coord/causes/client_causes.h"
#include "coord/causes/partition_causes.h"
#include "coord/causes/queue_causes.h"
#include "coord/causes/setting_causes.h"
#include "coord/controller/runner.h"
#include "coord/session/zookeeper_session.h"
#include "coord/znodes/config.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"

namespace quokka {
namespace {

constexpr size_t kGroupsDescribedMax = 200, kDeletionsMax = 100, kTransactionsMax = 100;
// Shorter transactions are normal, and are not reported.
constexpr Duration kTransactionLong = Duration::seconds(60);
constexpr Duration kRefusedLately = Duration::seconds(300);
// The timeout of each request about unread records. The broker that queries this one waits only
// Insight::kPatience for all of them.
constexpr Duration kLeaderPatience = Duration::millis(500);
// The timeout of all ZooKeeper reads together. A disconnected session would hold them until it
// reconnects.
constexpr Duration kZookeeperPatience = Duration::millis(500);

bool is_rebalancing(const GroupOverview& group) {
  return group.state != GroupState::STABLE && group.state != GroupState::EMPTY &&
         group.state != GroupState::DEAD;
}

struct QuotaUnit {
  const char* key;
  const char* unit;
  double size;
};

QuotaUnit unit_of(QuotaKind kind) {
  switch (kind) {
    case QuotaKind::produce:
      return {"producer_byte_rate", "bytes a second", 1};
    case QuotaKind::fetch:
      return {"consumer_byte_rate", "bytes a second", 1};
    case QuotaKind::request:
      return {"request_percentage", "percent of an event loop", 10'000};
    case QuotaKind::mutation:
      break;
  }
  return {"controller_mutation_rate", "partitions a second", 1};
}

ThrottledClient facts_of(const ClientQuotas::Throttled& throttled) {
  const QuotaUnit unit = unit_of(throttled.kind);
  return {znodes::desanitize(throttled.user).value_or(throttled.user),
          znodes::desanitize(throttled.client).value_or(throttled.client),
          unit.key,
          unit.unit,
          throttled.use.per_second / unit.size,
          throttled.use.limit / unit.size,
          throttled.use.throttled};
}

}  // namespace

void OwnCauses::explain(const Question& question, Function<void(Problems)> done) {
  const auto found = std::make_shared<Problems>();
  const auto gathering = Gathering::begin(
      ports_.loop, [found, done = std::move(done)]() mutable { done(std::move(*found)); });
  shares_.explain(question, gathering->expect<Problems>([found](Problems of_shares) {
    std::ranges::move(of_shares, std::back_inserter(*found));
  }));
  if (!question.group && !question.client) {
    // This visits every partition, which takes a few milliseconds for tens of thousands, so it runs
    // on the pool.
    ports_.pool.run([this, question,
                     take = gathering->expect<OfPartitions>([this, found, gathering](
                                                                OfPartitions of_partitions) {
                       std::ranges::move(of_partitions.problems, std::back_inserter(*found));
                       add_transactions(std::move(of_partitions.transactions), found, *gathering);
                     })]() mutable { take(look_at_partitions(question)); });
  }
  if (question.is_about_everything() && !ports_.session.is_connected())
    found->push_back(explain_lost_zookeeper(self_));
  if (!question.topic && !question.client) add_groups(question, found, gathering);
  if (!question.topic && !question.group) add_clients(question, *found);
  if (ports_.controller.is_active()) {
    const auto deletions = Gathering::begin(ports_.loop, gathering->expect());
    deletions->end_within(kZookeeperPatience);
    add_deletions(question, found, deletions);
    deletions->all_are_asked();
  }
  gathering->all_are_asked();
}

// --- Partitions

OwnCauses::OfPartitions OwnCauses::look_at_partitions(const Question& question) const {
  OfPartitions found;
  found.problems = quokka::explain(ports_.tiering.facts(), question, ports_.loop.wall_now());
  if (!question.topic) {
    const Descriptors files = descriptors();
    if (auto risk = risk_of_descriptors(self_, files.open.value_or(0), files.allowed.value_or(0)))
      found.problems.push_back(*std::move(risk));
    for (const DirectoryHealthPtr& each : ports_.directories.directories())
      if (auto failed = quokka::explain(LogDirectoryFacts{self_, each->path(), each->offline()}))
        found.problems.push_back(*std::move(failed));
  }
  std::set<std::string> directories;  // those with a replica of the topic in the question
  for (const PartitionPtr& partition : ports_.replicas.all()) {
    if (question.topic && !question.includes(partition->name())) continue;
    if (question.topic) directories.insert(partition->log()->health()->path());
    if (auto missing = missing_replicas_of(*partition))
      found.problems.push_back(*std::move(missing));
    look_at_log(*partition, question.topic.has_value(), found);
  }
  for (const DiskFacts& disk : ports_.disks.facts()) {
    if (question.topic && !directories.contains(disk.path)) continue;
    if (auto problem = quokka::explain(disk)) found.problems.push_back(*std::move(problem));
  }
  return found;
}

std::optional<Problem> OwnCauses::missing_replicas_of(const Partition& partition) const {
  const Partition::State state = partition.state();
  if (state.absent.empty()) return std::nullopt;
  const ClusterViewPtr view = ports_.view.get();
  const PartitionView* seen = view->partition(partition.name());
  const MonoTime now = ports_.loop.now();
  std::vector<MonoTime> left;  // when each missing replica left the ISR
  UnderReplicated facts{
      partition.name(), self_, state.in_sync, state.min_insync_replicas, state.reassigning, {}, {}};
  for (const Leader::Absent& each : state.absent) {
    const bool is_registered = view->is_live(each.id);
    const bool has_failed_disk =
        seen != nullptr &&
        std::ranges::find(seen->offline_replicas, each.id) != seen->offline_replicas.end();
    MissingReplica missing{each.id, is_registered, is_registered && has_failed_disk,
                           now - each.last_fetch.value_or(each.since), std::nullopt};
    if (each.log_end.value >= 0)
      missing.records_behind = std::max<int64_t>(state.log_end - each.log_end, 0);
    missing.has_full_disk =
        seen != nullptr && level_of(seen->full_replicas, each.id) != SpaceLevel::ample;
    facts.missing.push_back(missing);
    left.push_back(each.since);
  }
  std::ranges::sort(left);
  // If the ISR is below min.insync.replicas, the problem began when it dropped below that size,
  // because produce requests have been rejected since then.
  const size_t replicas = state.in_sync + left.size(),
               needed = std::min(replicas, static_cast<size_t>(state.min_insync_replicas));
  const MonoTime since = left[state.in_sync < needed ? replicas - needed : 0];
  facts.since = WallTime{ports_.loop.wall_now().ms - (now - since).to_millis()};
  return quokka::explain(facts);
}

// Every replica reports problems of its log cleaner. Retention and open transactions are the same
// on all replicas, so only the leader reports them.
void OwnCauses::look_at_log(const Partition& partition, bool is_asked, OfPartitions& found) const {
  const WallTime now = ports_.loop.wall_now();
  const bool leads = partition.state().leader == self_;
  const auto add = [&found](std::optional<Problem> problem) {
    if (problem) found.problems.push_back(*std::move(problem));
  };
  if (auto facts = cleaning_facts(partition.log(), ports_.cleaner, is_asked && leads))
    add(quokka::explain(*facts, is_asked));
  if (!leads) return;
  if (const auto facts =
          retention_facts(partition.log(), ports_.retention_check_interval, now, is_asked))
    add(quokka::explain(*facts, now, is_asked));
  if (found.transactions.size() >= kTransactionsMax) return;
  const std::optional<OpenTransaction> open = oldest_transaction(partition.log());
  if (open && (is_asked || now.ms - open->last_written.ms > kTransactionLong.to_millis()))
    found.transactions.push_back(*open);
}

void OwnCauses::add_transactions(std::vector<OpenTransaction> open, const Found& found,
                                 Gathering& gathering) {
  if (open.empty()) return;
  std::vector<BrokerId> brokers;
  const ClusterViewPtr view = ports_.view.get();
  for (const BrokerView& each : view->brokers()) brokers.push_back(each.id);
  TransactionNames::look(ports_.loop, lookups_.links, brokers, std::move(open),
                         gathering.expect<std::vector<OpenTransaction>>(
                             [this, found](const std::vector<OpenTransaction>& named) {
                               for (const OpenTransaction& each : named)
                                 found->push_back(quokka::explain(each, ports_.loop.wall_now()));
                             }));
}

// --- Groups

void OwnCauses::add_groups(const Question& question, const Found& found,
                           const std::shared_ptr<Gathering>& gathering) {
  auto take = gathering->expect<std::vector<GroupOverview>>(
      [this, question, found, gathering](std::vector<GroupOverview> all) {
        const auto is_interesting = [&](const GroupOverview& each) {
          return question.group ? *question.group == each.group
                                : is_rebalancing(each) || each.rebalances >= kRebalancesMany;
        };
        std::erase_if(all, [&](const GroupOverview& each) { return !is_interesting(each); });
        if (question.group && all.empty()) add_loading_group(*question.group, found, *gathering);
        std::stable_partition(all.begin(), all.end(), is_rebalancing);
        all.resize(std::min(all.size(), kGroupsDescribedMax));
        for (const GroupOverview& each : all)
          add_group(each, question.group.has_value(), found, gathering);
      });
  ports_.groups.list([take = std::move(take)](ErrorCode, std::vector<GroupOverview> all) mutable {
    take(std::move(all));
  });
}

// A coordinator does not list the groups that it is loading, but they exist.
void OwnCauses::add_loading_group(const std::string& group, const Found& found,
                                  Gathering& gathering) {
  auto take = [this, group, found](const Result<GroupDescription>& described) {
    if (described.code() != ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) return;
    found->push_back(explain_unavailable_group(
        group, "Its coordinator, broker " + std::to_string(self_.value) + ", is still loading."));
  };
  ports_.groups.describe(group, gathering.expect<Result<GroupDescription>>(std::move(take)));
}

void OwnCauses::add_group(const GroupOverview& group, bool is_asked, const Found& found,
                          const std::shared_ptr<Gathering>& gathering) {
  // A share group does not rebalance. The broker that was asked gathers its other facts.
  if (group.is_share) {
    if (is_asked) found->push_back(describe_share_group(group.group, group.members));
    return;
  }
  auto tell = [this,
               reading = GroupReading{group.group, group.members > 0, is_rebalancing(group), {}},
               is_asked, found,
               gathering](std::optional<Problem> problem, const auto& description) mutable {
    if (problem) found->push_back(*std::move(problem));
    if (!is_asked) return;
    add_readers(description, reading);
    add_lag(std::move(reading), found, gathering);
  };
  if (group.is_consumer_protocol) {
    auto take = gathering->expect<Result<ConsumerGroupDescription>>(
        [name = group.group, is_asked,
         tell](const Result<ConsumerGroupDescription>& described) mutable {
          if (described) tell(quokka::explain(group_facts(name, *described), is_asked), *described);
        });
    return ports_.groups.describe_consumer_group(group.group, std::move(take));
  }
  auto take = gathering->expect<Result<GroupDescription>>(
      [name = group.group, is_asked, tell,
       now = ports_.loop.wall_now()](const Result<GroupDescription>& described) mutable {
        if (described)
          tell(quokka::explain(group_facts(name, *described), now, is_asked), *described);
      });
  ports_.groups.describe(group.group, std::move(take));
}

void OwnCauses::add_readers(const GroupDescription& description, GroupReading& reading) const {
  for (const GroupDescription::Member& each : description.members) {
    const auto assigned = read_classic_assignment(each.assignment, ViewTopics(ports_.view));
    if (assigned)
      add_reader(member_text(each.id, each.client_id, each.client_host), *assigned, reading);
  }
}

void OwnCauses::add_readers(const ConsumerGroupDescription& description,
                            GroupReading& reading) const {
  for (const ConsumerGroupDescription::Member& each : description.members)
    add_reader(member_text(each.id, each.subscription.client_id, each.subscription.client_host),
               each.assigned, reading);
}

void OwnCauses::add_reader(const std::string& member, const AssignedPartitions& assigned,
                           GroupReading& reading) const {
  const ClusterViewPtr view = ports_.view.get();
  for (const auto& [id, partitions] : assigned) {
    const TopicView* topic = view->topic(id);
    if (topic == nullptr) continue;
    for (const PartitionIndex each : partitions)
      reading.partitions[{topic->name, each}].member = member;
  }
}

void OwnCauses::add_lag(GroupReading reading, const Found& found,
                        const std::shared_ptr<Gathering>& gathering) {
  const auto known = std::make_shared<GroupReading>(std::move(reading));
  Task tell = gathering->expect([this, known, found] {
    std::ranges::move(explain_lag(*known, ports_.loop.wall_now()), std::back_inserter(*found));
  });
  auto look = [this, known,
               tell = std::move(tell)](const Result<std::vector<FetchedOffset>>& offsets) mutable {
    if (!offsets) return tell();
    for (const FetchedOffset& each : *offsets) {
      PartitionLag& lag = known->partitions[each.partition];
      lag.committed = Offset(each.offset);
      lag.committed_at = each.committed_at;
      lag.read_per_second = each.read_per_second;
    }
    std::vector<ReadPosition> positions;
    for (const auto& [name, lag] : known->partitions)
      positions.push_back({known->group, name, lag.committed.value_or(Offset(-1))});
    UnreadRecords::look(
        lookups_, std::move(positions), kLeaderPatience, {},
        [known, tell = std::move(tell)](const std::vector<ReadPosition>& bounds) mutable {
          for (const ReadPosition& each : bounds) {
            PartitionLag& lag = known->partitions[each.partition];
            lag.is_incomplete = !each.is_end_current;
            if (!each.end) continue;
            lag.start = each.start.value_or(Offset(0));
            lag.end = *each.end;
            lag.oldest_s = each.seconds;
          }
          tell();
        });
  };
  ports_.groups.fetch_offsets(
      {known->group, std::nullopt},
      gathering->expect<Result<std::vector<FetchedOffset>>>(std::move(look)));
}

// --- Clients

void OwnCauses::add_clients(const Question& question, Problems& found) const {
  for (const ClientQuotas::Throttled& each : ports_.quotas.throttled(ports_.loop.now())) {
    const ThrottledClient facts = facts_of(each);
    if (!question.client || is_meant(*question.client, facts))
      found.push_back(quokka::explain(facts));
  }
  const WallTime now = ports_.loop.wall_now();
  for (const Refusals::Noted& each : ports_.refusals.all()) {
    const Refusal& refusal = each.refusal;
    const RefusedClient facts{refusal.address, refusal.principal, refusal.client_id, refusal.cause,
                              refusal.advice,  each.first,        each.last,         each.times};
    const bool is_wanted = question.client ? is_meant(*question.client, facts)
                                           : now.ms - each.last.ms < kRefusedLately.to_millis();
    if (is_wanted) found.push_back(quokka::explain(facts));
  }
}

// --- Topic deletions, as recorded in ZooKeeper

void OwnCauses::add_deletions(const Question& question, const Found& found,
                              const std::shared_ptr<Gathering>& gathering) {
  if (question.group || question.client || !ports_.session.is_connected()) return;
  auto take = gathering->expect<std::vector<std::string>>(
      [this, question, found, gathering](std::vector<std::string> topics) {
        if (question.topic)
          std::erase_if(topics, [&](const std::string& each) { return each != *question.topic; });
        topics.resize(std::min(topics.size(), kDeletionsMax));
        for (const std::string& each : topics) add_deletion(each, found, *gathering);
      });
  ports_.session.get_children(
      std::string(znodes::kDeleteTopics), Watch::no,
      [take = std::move(take)](ZkOutcome, std::vector<std::string> topics,
                               const ZnodeStat&) mutable { take(std::move(topics)); });
}

void OwnCauses::add_deletion(const std::string& topic, const Found& found, Gathering& gathering) {
  const auto facts = std::make_shared<PendingDeletion>();
  using Tell = Function<void(std::vector<BrokerId>)>;
  const auto tell = std::make_shared<Tell>(gathering.expect<std::vector<BrokerId>>(
      [this, facts, found](std::vector<BrokerId> waits_for) {
        if (!facts->since) return;  // the deletion has finished
        const ClusterViewPtr view = ports_.view.get();
        facts->waits_for = std::move(waits_for);
        std::ranges::copy_if(facts->waits_for, std::back_inserter(facts->unregistered),
                             [&](BrokerId id) { return !view->is_live(id); });
        found->push_back(quokka::explain(*facts));
      }));
  facts->topic = topic;
  ports_.session.exists(
      znodes::delete_topic_path(topic), Watch::no,
      [this, topic, facts, tell](ZkOutcome outcome, const ZnodeStat& stat) {
        if (outcome != ZkOutcome::ok) return (*tell)({});
        facts->since = WallTime{stat.ctime_ms};
        if (ports_.controller.is_active())
          return ports_.controller.deletion_waits_for(topic,
                                                      [tell](const std::set<BrokerId>& brokers) {
                                                        (*tell)({brokers.begin(), brokers.end()});
                                                      });
        // The controller is an Apache Kafka broker. It deletes a topic once all brokers with
        // replicas of it are registered.
        ports_.session.get(
            znodes::topic_path(topic), Watch::no,
            [this, topic, tell](ZkOutcome, const ZnodeData& data, const ZnodeStat&) {
              std::set<BrokerId> unregistered;
              const Result<znodes::Topic> read = znodes::parse_topic(topic, data.value_or(""));
              const ClusterViewPtr view = ports_.view.get();
              if (read)
                for (const auto& [index, replicas] : read->partitions)
                  std::ranges::copy_if(replicas, std::inserter(unregistered, unregistered.end()),
                                       [&](BrokerId id) { return !view->is_live(id); });
              (*tell)({unregistered.begin(), unregistered.end()});
            });
      });
}

}  // namespace quokka
