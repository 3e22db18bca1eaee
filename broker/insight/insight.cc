#include "broker/insight/insight.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/insight/group_placement.h"
#include "broker/insight/worst_problems.h"
#include "broker/peers/authentication_finding.h"
#include "broker/subsystem/problem_gathering.h"
#include "coord/causes/broker_causes.h"
#include "coord/causes/lag_causes.h"
#include "coord/causes/partition_causes.h"
#include "coord/causes/problem_messages.h"
#include "coord/session/zookeeper_session.h"
#include "coord/znodes/paths.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka {
namespace {

constexpr int16_t kDescribeCluster = 0;  // supported since Apache Kafka 2.8
constexpr Duration kProblemsKept = Duration::seconds(2);
// The timeout for reading topic configs, and the times when partitions went offline, from
// ZooKeeper.
constexpr Duration kTimesPatience = Duration::millis(400);
constexpr size_t kTimesReadMax = 100;

}  // namespace

Insight::Insight(NodeContext& context, Subsystem& subsystems, const LogCleaner* cleaner)
    : self_(context.self()),
      loop_(context.loop()),
      view_(context.view()),
      accused_(context.services().get<const AccusedHolder>()),
      session_(context.services().get<ZookeeperSession>()),
      subsystems_(subsystems),
      client_(context.broker_client("insight", kPatience)),
      lags_(context, client_),
      figures_(self_, client_, context.services().get<Traffic>()),
      disks_(context),
      leftovers_(context),
      own_(context, cleaner, disks_, client_),
      min_insync_(self_, context.topic_configs(), session_),
      problems_(loop_, kProblemsKept,
                [this](Function<void(Problems)> done) { find_all_problems(std::move(done)); }) {
  context.services().provide(static_cast<Explainer&>(*this));
  context.metrics().collect([this](MetricSink& sink) { disks_.collect(sink); });
  context.metrics().collect([this](MetricSink& sink) { lags_.collect(sink); });
}

std::vector<BrokerId> Insight::brokers_to_ask() const {
  std::vector<BrokerId> others;
  const auto known = accused();
  const ClusterViewPtr view = view_.get();
  for (const BrokerView& each : view->brokers())
    if (each.id != self_ && !known->is_unreachable(each.id) &&
        !known->cuts.contains({self_, each.id}))
      others.push_back(each.id);
  return others;
}

void Insight::explain(Question question, ExplainScope scope, Function<void(Problems)> done) {
  loop_.post([this, question = std::move(question), scope, done = std::move(done)]() mutable {
    if (question.wants_figures) return subsystems_.find_problems(question, std::move(done));
    if (scope == ExplainScope::broker)
      return subsystems_.find_problems(question, [done = std::move(done)](Problems found) mutable {
        done(the_worst_of(std::move(found)));
      });
    if (!question.is_about_everything() || question.plan_id != 0)
      return spawn(scope_, explain_all(question), std::move(done));
    problems_.ask([done = std::move(done)](const Lookup<Problems>::FoundPtr& found) mutable {
      done(found->value);
    });
  });
}

void Insight::figures(WallTime after, Function<void(const std::vector<BrokerFigures>&)> done) {
  loop_.post(
      [this, after, done = std::move(done)]() mutable { figures_.ask(after, std::move(done)); });
}

void Insight::tick() {
  last_endpoints_.update(*view_.get());
  lags_.tick();
  figures_.tick();
  disks_.tick();
  leftovers_.tick();
}

void Insight::find_problems(const Question& question, Function<void(Problems)> done) {
  if (question.wants_figures) return done({});
  const ProblemGathering all(loop_, std::move(done));
  own_.explain(question, all.expect());
  leftovers_.explain(question, all.expect());
  all.gathering->all_are_asked();
}

std::vector<EndangeredPartition> Insight::endangered_by_stop() const {
  return quokka::endangered_by_stop(*view_.get(), self_, min_insync_replicas(), *accused());
}

void Insight::check_zookeeper(Function<void(bool)> done) const {
  loop_.post([this, done = std::move(done)]() mutable { done(session_.is_connected()); });
}

std::vector<Incident> Insight::incidents(const Problems& problems) const {
  return find_incidents(*view_.get(), problems, min_insync_replicas(), *accused());
}

MinInsyncReplicasOf Insight::min_insync_replicas() const {
  return [this](const std::string& topic) { return min_insync_.of(topic); };
}

// --- Problems of the whole cluster

Async<Problems> Insight::explain_all(Question question) {
  const auto found = std::make_shared<Problems>();
  const auto told = std::make_shared<std::set<BrokerId>>();
  Awaited<> asked(loop_);
  const auto gathering = Gathering::begin(loop_, asked.callback());
  subsystems_.find_problems(question,
                            gathering->expect<Problems>([this, found, told](Problems own) {
                              told->insert(self_);
                              std::ranges::move(own, std::back_inserter(*found));
                            }));
  for (const BrokerId each : brokers_to_ask()) ask_other(each, question, {found, told}, *gathering);
  gathering->all_are_asked();
  co_await asked;

  Awaited<> completed(loop_);
  const auto rest = Gathering::begin(loop_, completed.callback());
  rest->end_within(kTimesPatience);
  add_from_view(question, *told, found, rest);
  rest->all_are_asked();
  co_await completed;

  *found = the_worst_of(std::move(*found));
  const ClusterViewPtr view = view_.get();
  const bool all_have_told = std::ranges::all_of(
      view->brokers(), [&](const BrokerView& each) { return told->contains(each.id); });
  if (found->empty() && !question.is_about_everything())
    found->push_back(explain_no_findings(question, *view, all_have_told));
  Problems more = co_await async_call<Problems>(loop_, &Subsystem::draw_conclusions, subsystems_,
                                                question, *found);
  std::ranges::move(more, std::back_inserter(*found));
  co_return the_worst_of(std::move(*found));
}

void Insight::find_all_problems(Function<void(Problems)> done) {
  const ProblemGathering all(loop_, [done = std::move(done)](Problems found) mutable {
    done(the_worst_of(std::move(found)));
  });
  spawn(scope_, explain_all({}), all.expect());
  lags_.groups([told = all.expect()](const LagReport& lags, Duration) mutable {
    told(find_late_groups(lags.groups));
  });
  all.gathering->all_are_asked();
}

void Insight::ask_other(BrokerId broker, const Question& question, const Answers& answers,
                        Gathering& gathering) {
  const std::string query = query_of(question);
  DescribeClusterRequest request;
  request.explain_alone = true;
  request.question = query;
  request.plan_id = question.plan_id;
  client_.send<DescribeClusterResponse>(
      broker, request, {kDescribeCluster, kPatience}, gathering,
      [this, broker, answers,
       asked_at = loop_.now()](const Result<Answer<DescribeClusterResponse>>& answer) {
        if (!answer && is_authentication_error(answer.error())) {
          answers.found->push_back(explain_failed_authentication(self_, broker, answer.error()));
          return answers.found->push_back(explain_unasked_brokers(self_));
        }
        // The finding about the suspicion already explains why the broker does not respond.
        if (!answer && accused()->suspects.contains(broker)) return;
        if (!answer)
          return answers.found->push_back(explain_silence(broker, kPatience, answer.error()));
        const DescribeClusterResponse& response = answer->message;
        if (response.wall_ms < 0) return;
        answers.told->insert(broker);
        for (const auto& each : response.problems) answers.found->push_back(problem_of(each));
        const int64_t travelled_ms = (loop_.now() - asked_at).to_millis() / 2;
        const int64_t ahead_ms = response.wall_ms + travelled_ms - loop_.wall_now().ms;
        if (auto differs = compare_clocks(broker, ahead_ms, self_))
          answers.found->push_back(*std::move(differs));
      });
}

// Adds partitions without a leader, those that depend on a suspect, and under-replicated partitions
// whose leaders did not respond.
void Insight::add_from_view(const Question& question, const std::set<BrokerId>& told,
                            const Gathered& found, const std::shared_ptr<Gathering>& gathering) {
  const ClusterViewPtr view = view_.get();
  if (!told.contains(view->controller())) own_.add_deletions(question, found, gathering);
  if (question.group)
    if (auto missing = explain_missing_coordinator(*view, *question.group))
      found->push_back(*std::move(missing));
  if (!question.client) min_insync_.refresh(*view, loop_.now(), *gathering);
  if (question.group || question.client) return;
  const auto known = accused();
  size_t times_read = 0;
  const auto look_at = [&](const TopicPartition& name, const PartitionView& partition) {
    if (!view->is_live(partition.leader)) {
      found->push_back(explain_offline(name, partition, *view, std::nullopt));
      if (++times_read > kTimesReadMax || !session_.is_connected()) return;
      // The problem is already recorded. Its start time is added if ZooKeeper responds in time.
      auto take = gathering->expect<std::optional<WallTime>>(
          [view, name, partition, found, at = found->size() - 1](std::optional<WallTime> since) {
            (*found)[at] = explain_offline(name, partition, *view, since);
          });
      return session_.exists(
          znodes::partition_state_path(name.topic, name.partition), Watch::no,
          [take = std::move(take)](ZkOutcome outcome, const ZnodeStat& stat) mutable {
            take(outcome == ZkOutcome::ok ? std::optional(WallTime{stat.mtime_ms}) : std::nullopt);
          });
    }
    if (auto dependent = explain_suspect_in_sync(name, partition, *known))
      found->push_back(*std::move(dependent));
    if (told.contains(partition.leader) || partition.isr.size() >= partition.replicas.size())
      return;
    std::vector<MissingReplica> missing = missing_replicas(*view, partition);
    for (MissingReplica& each : missing) {
      each.suspect = known->suspect_of(each.broker, name);
      each.is_cut = known->cuts.contains({each.broker, partition.leader});
    }
    found->push_back(quokka::explain(UnderReplicated{
        name, partition.leader, partition.isr.size(), 0, false, {}, std::move(missing)}));
  };
  view->for_each_topic([&](const TopicView& topic) {
    if (question.topic && *question.topic != topic.name) return;
    for (const PartitionView& each : topic.partitions)
      if (!question.partition || *question.partition == each.index)
        look_at({topic.name, each.index}, each);
  });
}

}  // namespace quokka
