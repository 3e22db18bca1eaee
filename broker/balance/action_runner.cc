#include "broker/balance/action_runner.h"

#include <algorithm>
#include <iterator>

#include "broker/balance/kafka_throttles.h"
#include "coord/controller/runner.h"
#include "protocol/base/log.h"

namespace quokka {
namespace action_runner {
namespace {

std::set<KafkaThrottle> without(const std::set<KafkaThrottle>& all,
                                const std::set<KafkaThrottle>& excluded) {
  std::set<KafkaThrottle> rest;
  std::ranges::set_difference(all, excluded, std::inserter(rest, rest.end()));
  return rest;
}

ActionRunner::Rejections rejections_of(const std::vector<ReassignRequest>& requests,
                                       const PartitionOutcomes& outcomes) {
  ActionRunner::Rejections rejections;
  for (const ReassignRequest& request : requests) {
    const auto outcome = outcomes.find(request.tp);
    if (outcome == outcomes.end() || outcome->second.error == ErrorCode::NONE) continue;
    log_info("The controller rejected the balancer's reassignment of {}: {}", request.tp,
             outcome->second.message);
    rejections.emplace_back(request, outcome->second.error);
  }
  return rejections;
}

}  // namespace
}  // namespace action_runner

ActionRunner::ActionRunner(NodeContext& context, BrokerRequests& requests, IntentionWatch& watch)
    : context_(context),
      requests_(requests),
      watch_(watch),
      store_(context.services().get<ZookeeperSession>()) {}

void ActionRunner::load(Function<void(Status)> done) {
  store_.load([this, done = std::move(done)](Status status) mutable {
    owned_ = store_.moves().kafka_throttles;
    applied_.clear();
    watch_.refresh(
        [status = std::move(status), done = std::move(done)]() mutable { done(status); });
  });
}

void ActionRunner::run(const BalancerCore& core, MoveActions actions,
                       int32_t controller_epoch_version, Done done) {
  StoredMoves moves;
  moves.moves = core.executor().stored();
  std::set<KafkaThrottle> needed = needed_kafka_throttles(
      moves.moves, core.intentions().throttle, owned_, context_.services().get<ConfigStore>());
  owned_.insert(needed.begin(), needed.end());
  moves.kafka_throttles = owned_;
  const bool changes_intentions = core.intentions() != store_.intentions();
  // The first moves wait until the brokers have read the throttle, and until the long fetches that
  // they sent before have ended.
  const bool begins_work = core.intentions().throttle > 0 && store_.intentions().throttle == 0;
  const Duration delay = Duration::millis(
      begins_work ? std::clamp(context_.config().replica_fetch_wait_max_ms, 0, 500) : 0);
  store_.write(
      core.intentions(), std::move(moves), controller_epoch_version,
      [this, changes_intentions, delay, needed = std::move(needed), actions = std::move(actions),
       done = std::move(done)](const Status& written) mutable {
        if (!written) return done(written.error());
        Task next = [this, needed = std::move(needed), actions = std::move(actions),
                     done = std::move(done)]() mutable {
          update_kafka_throttles(
              needed, [this, actions = std::move(actions), done = std::move(done)]() mutable {
                perform(std::move(actions), std::move(done));
              });
        };
        if (!changes_intentions) return next();
        watch_.refresh([this, delay, next = std::move(next)]() mutable {
          context_.loop().call_after(delay, std::move(next));
        });
      });
}

// A change that fails is repeated in the next run.
void ActionRunner::update_kafka_throttles(const std::set<KafkaThrottle>& needed, Task done) {
  if (owned_.empty()) return done();
  ZookeeperSession& session = context_.services().get<ZookeeperSession>();
  auto add = [this, &session, missing = action_runner::without(needed, applied_),
              done = std::move(done)](const std::set<KafkaThrottle>& removed) mutable {
    owned_ = action_runner::without(owned_, removed);
    applied_ = action_runner::without(applied_, removed);
    change_kafka_throttles(session, context_.loop(), missing, false,
                           [this, done = std::move(done)](std::set<KafkaThrottle> added) mutable {
                             applied_.merge(added);
                             done();
                           });
  };
  change_kafka_throttles(session, context_.loop(), action_runner::without(owned_, needed), true,
                         std::move(add));
}

void ActionRunner::perform(MoveActions actions, Done done) {
  if (actions.empty()) return done(Rejections());
  const std::vector<MoveActions::Placement> placements = std::move(actions.placements);
  requests_.place(
      placements, [this, actions = std::move(actions), done = std::move(done)]() mutable {
        ControllerRunner& controller = context_.services().get<ControllerRunner>();
        // The controller handles its requests in order, so the response to the reassignments also
        // shows that these elections are over. An election that fails is left to the leader
        // imbalance check.
        if (!actions.elections.empty())
          controller.elect_leaders(ElectionType::preferred, std::move(actions.elections), {},
                                   [](const Result<PartitionOutcomes>&) {});
        controller.alter_reassignments(actions.reassignments, {},
                                       [requests = actions.reassignments, done = std::move(done)](
                                           const Result<PartitionOutcomes>& outcomes) mutable {
                                         if (!outcomes) return done(outcomes.error());
                                         done(action_runner::rejections_of(requests, *outcomes));
                                       });
      });
}

}  // namespace quokka
