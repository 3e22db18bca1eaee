#include "broker/insight/own_causes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/insight/disk_monitor.h"
#include "broker/insight/log_facts.h"
#include "broker/insight/transaction_names.h"
#include "broker/log/log_directories.h"
#include "broker/metrics/process_metrics.h"
#include "broker/quota/client_quotas.h"
#include "broker/replica/replica_table.h"
#include "broker/request/client_loads.h"
#include "broker/request/refusals.h"
#include "broker/subsystem/accused_holder.h"
#include "broker/subsystem/problem_gathering.h"
#include "coord/causes/broker_causes.h"
#include "coord/causes/client_causes.h"
#include "coord/causes/partition_causes.h"
#include "coord/causes/setting_causes.h"
#include "coord/controller/runner.h"
#include "coord/session/zookeeper_session.h"
#include "coord/znodes/config.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"

namespace quokka {
namespace {

constexpr size_t kDeletionsMax = 100, kTransactionsMax = 100;
// Shorter transactions are normal, and are not reported.
constexpr Duration kTransactionLong = Duration::seconds(60);
constexpr Duration kRefusedLately = Duration::seconds(300);
// The timeout of all ZooKeeper reads together. A disconnected session would hold them until it
// reconnects.
constexpr Duration kZookeeperPatience = Duration::millis(500);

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

OwnCauses::OwnCauses(NodeContext& context, const LogCleaner* cleaner, const DiskMonitor& disks,
                     BrokerClient& client)
    : self_(context.self()),
      context_(context),
      session_(context.services().get<ZookeeperSession>()),
      controller_(context.services().get<ControllerRunner>()),
      cleaner_(cleaner),
      disks_(disks),
      client_(client) {}

void OwnCauses::explain(const Question& question, Function<void(Problems)> done) {
  const ProblemGathering all(context_.loop(), std::move(done));
  const Found& found = all.found;
  const std::shared_ptr<Gathering>& gathering = all.gathering;
  if (!question.group && !question.client) {
    // This visits every partition, which takes a few milliseconds for tens of thousands, so it runs
    // on the pool.
    context_.pool().run(
        [this, question,
         take =
             gathering->expect<OfPartitions>([this, found, gathering](OfPartitions of_partitions) {
               std::ranges::move(of_partitions.problems, std::back_inserter(*found));
               add_transactions(std::move(of_partitions.transactions), found, *gathering);
             })]() mutable { take(look_at_partitions(question)); });
  }
  if (question.is_about_everything() && !session_.is_connected())
    found->push_back(explain_lost_zookeeper(self_));
  // A broker that is still starting is not in its own view.
  if (question.is_about_everything() && session_.is_connected() && context_.broker_epoch() < 0 &&
      context_.view().get()->is_live(self_))
    found->push_back(explain_lost_registration(self_));
  if (!question.topic && !question.group) add_clients(question, *found);
  if (controller_.is_active()) {
    const auto deletions = Gathering::begin(context_.loop(), gathering->expect());
    deletions->end_within(kZookeeperPatience);
    add_deletions(question, found, deletions);
    deletions->all_are_asked();
  }
  gathering->all_are_asked();
}

// --- Partitions

OwnCauses::OfPartitions OwnCauses::look_at_partitions(const Question& question) const {
  OfPartitions found;
  if (!question.topic) {
    const Descriptors files = descriptors();
    if (auto risk = risk_of_descriptors(self_, files.open.value_or(0), files.allowed.value_or(0)))
      found.problems.push_back(*std::move(risk));
    for (const DirectoryHealthPtr& each : context_.services().get<LogDirectories>().directories())
      if (auto failed = quokka::explain(LogDirectoryFacts{self_, each->path(), each->offline()}))
        found.problems.push_back(*std::move(failed));
  }
  const auto accused = context_.services().get<const AccusedHolder>().get();
  std::set<std::string> directories;  // those with a replica of the topic in the question
  for (const PartitionPtr& partition : context_.services().get<ReplicaTable>().all()) {
    if (question.topic && !question.includes(partition->name())) continue;
    // Logs on a hung disk are skipped, because inspecting them could block this thread too.
    const Suspect* own = accused->suspect_of(self_, partition->name());
    if (own != nullptr && !own->is_unreachable) continue;
    if (question.topic) directories.insert(partition->log()->health()->path());
    if (auto missing = missing_replicas_of(*partition, *accused))
      found.problems.push_back(*std::move(missing));
    look_at_log(*partition, question.topic.has_value(), found);
  }
  for (const DiskFacts& disk : disks_.facts()) {
    if (question.topic && !directories.contains(disk.path)) continue;
    if (auto problem = quokka::explain(disk)) found.problems.push_back(*std::move(problem));
  }
  return found;
}

std::optional<Problem> OwnCauses::missing_replicas_of(const Partition& partition,
                                                      const AccusedBrokers& accused) const {
  const Partition::State state = partition.state();
  if (state.absent.empty()) return std::nullopt;
  const ClusterViewPtr view = context_.view().get();
  const PartitionView* seen = view->partition(partition.name());
  const MonoTime now = context_.loop().now();
  std::vector<MonoTime> left;  // when each missing replica left the ISR
  UnderReplicated facts{
      partition.name(), self_, state.in_sync, state.min_insync_replicas, state.reassigning, {}, {}};
  for (const OutOfSyncFollower& each : state.absent) {
    const bool is_registered = view->is_live(each.id);
    const bool has_failed_disk =
        seen != nullptr && std::ranges::contains(seen->offline_replicas, each.id);
    MissingReplica missing{each.id, is_registered, is_registered && has_failed_disk,
                           now - each.last_fetch.value_or(each.since), std::nullopt};
    if (each.log_end.value >= 0)
      missing.records_behind = std::max<int64_t>(state.log_end - each.log_end, 0);
    missing.has_full_disk =
        seen != nullptr && level_of(seen->full_replicas, each.id) != SpaceLevel::ample;
    missing.is_distrusted = seen != nullptr && std::ranges::contains(seen->distrusted, each.id);
    missing.suspect = accused.suspect_of(each.id, partition.name());
    missing.is_cut = accused.cuts.contains({each.id, self_});
    facts.missing.push_back(missing);
    left.push_back(each.since);
  }
  std::ranges::sort(left);
  // If the ISR is below min.insync.replicas, the problem began when it dropped below that size,
  // because produce requests have been rejected since then.
  const size_t replicas = state.in_sync + left.size(),
               needed = std::min(replicas, static_cast<size_t>(state.min_insync_replicas));
  const MonoTime since = left[state.in_sync < needed ? replicas - needed : 0];
  facts.since = WallTime{context_.loop().wall_now().ms - (now - since).to_millis()};
  return quokka::explain(facts);
}

// Every replica reports problems of its log cleaner. Retention and open transactions are the same
// on all replicas, so only the leader reports them.
void OwnCauses::look_at_log(const Partition& partition, bool is_asked, OfPartitions& found) const {
  const WallTime now = context_.loop().wall_now();
  const Partition::State state = partition.state();
  const bool leads = state.leader == self_;
  const auto add = [&found](std::optional<Problem> problem) {
    if (problem) found.problems.push_back(*std::move(problem));
  };
  if (auto facts = cleaning_facts(partition.log(), cleaner_, is_asked && leads))
    add(quokka::explain(*facts, is_asked));
  if (!leads) return;
  if (const auto facts = retention_facts(
          partition.log(), Duration::millis(context_.config().log_retention_check_interval_ms), now,
          is_asked))
    add(quokka::explain(*facts, now, is_asked));
  // The coordinators of a mirror's transactions are in another cluster.
  if (state.is_mirror || found.transactions.size() >= kTransactionsMax) return;
  const std::optional<OpenTransaction> open = oldest_transaction(partition.log());
  if (open && (is_asked || now.ms - open->last_written.ms > kTransactionLong.to_millis()))
    found.transactions.push_back(*open);
}

void OwnCauses::add_transactions(std::vector<OpenTransaction> open, const Found& found,
                                 Gathering& gathering) {
  if (open.empty()) return;
  std::vector<BrokerId> brokers;
  const ClusterViewPtr view = context_.view().get();
  for (const BrokerView& each : view->brokers()) brokers.push_back(each.id);
  TransactionNames::look(
      client_, brokers, std::move(open),
      gathering.expect<std::vector<OpenTransaction>>(
          [this, found](const std::vector<OpenTransaction>& named) {
            for (const OpenTransaction& each : named)
              found->push_back(quokka::explain(each, context_.loop().wall_now()));
          }));
}

// --- Clients

void OwnCauses::add_clients(const Question& question, Problems& found) const {
  for (const ClientQuotas::Throttled& each :
       context_.services().get<ClientQuotas>().throttled(context_.loop().now())) {
    const ThrottledClient facts = facts_of(each);
    if (!question.client || is_meant(*question.client, facts))
      found.push_back(quokka::explain(facts));
  }
  for (const ClientLoad& each :
       context_.services().get<ClientLoads>().heaviest(context_.loop().now())) {
    using Work = HeavyClient::Work;
    const WorkClass kind = each.main_class();
    const Work work = kind == WorkClass::admin       ? Work::requests
                      : kind == WorkClass::handshake ? Work::connections
                                                     : Work::records;
    const auto& [address, principal, client_id] = each.client;
    const HeavyClient facts{
        self_,        address,         principal, client_id, work, std::string(each.admin_api),
        each.total(), each.connections};
    if (!question.client || is_meant(*question.client, facts))
      found.push_back(quokka::explain(facts));
  }
  const WallTime now = context_.loop().wall_now();
  for (const Refusals::Noted& each : context_.services().get<Refusals>().all()) {
    const Refusal& refusal = each.refusal;
    const RefusedClient facts{refusal.address, refusal.principal, refusal.client_id,
                              refusal.cause,   refusal.advice,    each.first,
                              each.last,       each.times,        self_};
    const bool is_wanted = question.client ? is_meant(*question.client, facts)
                                           : now.ms - each.last.ms < kRefusedLately.to_millis();
    if (is_wanted) found.push_back(quokka::explain(facts));
  }
}

// --- Topic deletions, as recorded in ZooKeeper

void OwnCauses::add_deletions(const Question& question, const Found& found,
                              const std::shared_ptr<Gathering>& gathering) {
  if (question.group || question.client || !session_.is_connected()) return;
  auto take = gathering->expect<std::vector<std::string>>(
      [this, question, found, gathering](std::vector<std::string> topics) {
        if (question.topic)
          std::erase_if(topics, [&](const std::string& each) { return each != *question.topic; });
        topics.resize(std::min(topics.size(), kDeletionsMax));
        for (const std::string& each : topics) add_deletion(each, found, *gathering);
      });
  session_.get_children(
      std::string(znodes::kDeleteTopics), Watch::no,
      [take = std::move(take)](ZkOutcome, std::vector<std::string> topics,
                               const ZnodeStat&) mutable { take(std::move(topics)); });
}

void OwnCauses::add_deletion(const std::string& topic, const Found& found, Gathering& gathering) {
  const auto facts = std::make_shared<PendingDeletion>();
  const auto is_pending = std::make_shared<bool>(false);
  using Tell = Function<void(std::vector<BrokerId>)>;
  const auto tell = std::make_shared<Tell>(gathering.expect<std::vector<BrokerId>>(
      [this, facts, is_pending, found](std::vector<BrokerId> waits_for) {
        if (!*is_pending) return;
        const ClusterViewPtr view = context_.view().get();
        facts->waits_for = std::move(waits_for);
        std::ranges::copy_if(facts->waits_for, std::back_inserter(facts->unregistered),
                             [&](BrokerId id) { return !view->is_live(id); });
        found->push_back(quokka::explain(*facts));
      }));
  facts->topic = topic;
  session_.exists(
      znodes::delete_topic_path(topic), Watch::no,
      [this, topic, facts, is_pending, tell](ZkOutcome outcome, const ZnodeStat& stat) {
        if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_auth) return (*tell)({});
        *is_pending = true;
        if (outcome == ZkOutcome::ok) facts->since = WallTime{stat.ctime_ms};
        if (controller_.is_active())
          return controller_.deletion_waits_for(
              topic, [facts, tell](const std::set<BrokerId>& brokers, std::string znode) {
                facts->blocking_znode = std::move(znode);
                (*tell)({brokers.begin(), brokers.end()});
              });
        // The controller is an Apache Kafka broker. It deletes a topic once all brokers with
        // replicas of it are registered.
        session_.get(
            znodes::topic_path(topic), Watch::no,
            [this, topic, tell](ZkOutcome, const ZnodeData& data, const ZnodeStat&) {
              std::set<BrokerId> unregistered;
              const Result<znodes::Topic> read = znodes::parse_topic(topic, data.value_or(""));
              const ClusterViewPtr view = context_.view().get();
              if (read)
                for (const auto& [index, replicas] : read->partitions)
                  std::ranges::copy_if(replicas, std::inserter(unregistered, unregistered.end()),
                                       [&](BrokerId id) { return !view->is_live(id); });
              (*tell)({unregistered.begin(), unregistered.end()});
            });
      });
}

}  // namespace quokka
