// What other brokers and clients ask of the controller: an event each, answered when the core says so, or NOT_CONTROLLER.
#include <algorithm>

#include "coord/controller/runner/shell.h"
#include "coord/session/compare_and_set.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

Error not_controller() { return {ErrorCode::NOT_CONTROLLER, "This is not the correct controller for this cluster."}; }

}  // namespace

// `where` is the field of Effects in which the event's answer comes.
template <class Answer, class Told>
void ControllerRunner::Shell::ask(ControllerEvent event, std::optional<Answer> Effects::*where, Function<void(Told)> answered, Told refusal) {
  auto shared = std::make_shared<Function<void(Told)>>(std::move(answered));
  post(
      [this, event = std::move(event), where, shared]() mutable {
        answer_current_ = [where, shared](Effects& effects) {
          if (!(effects.*where)) return false;
          (*shared)(Told(*std::move(effects.*where)));
          return true;
        };
        perform(decide(event));
      },
      [shared, refusal = std::move(refusal)]() mutable { (*shared)(std::move(refusal)); });
}

void ControllerRunner::Shell::answer(Effects& effects) {
  if (!answer_current_) return;
  Function<bool(Effects&)> current = std::move(answer_current_);
  if (current(effects))
    refuse_current_ = nullptr;
  else
    answer_current_ = std::move(current);
}

void ControllerRunner::Shell::await_change(Duration timeout, Function<bool()> is_in_view, Function<void(ErrorCode)> done) {
  if (is_view_final_ && !is_in_view()) return done(ErrorCode::NOT_CONTROLLER);
  const MonoTime deadline = ports_.loop.now() + timeout;
  waits_.wait(timeout, std::move(is_in_view), [this, deadline, done = std::move(done)](ErrorCode code) mutable {
    if (code != ErrorCode::NONE) return done(code);
    propagation_.wait(deadline, [done = std::move(done)]() mutable { done(ErrorCode::NONE); });
  });
}

template <class T>
Function<void(Result<T>)> ControllerRunner::Shell::after_propagation(Duration timeout, Function<void(Result<T>)> answered) {
  return [this, deadline = ports_.loop.now() + timeout, answered = std::move(answered)](Result<T> result) mutable {
    if (!result) return answered(std::move(result));
    propagation_.wait(deadline, [result = std::move(result), answered = std::move(answered)]() mutable { answered(std::move(result)); });
  };
}

void ControllerRunner::Shell::alter_partition(AlterIsrRequest request, Function<void(AlterIsrAnswer)> answered) {
  alter_partitions_.add(std::move(request), [this, answered = std::move(answered)](AlterIsrAnswer response) mutable {
    response.stamp = term_stamp_;
    answered(std::move(response));
  });
  post(
      [this] {
        if (alter_partitions_.empty()) return event_over();  // an earlier event has merged the request
        const auto batch = std::make_shared<AlterPartitionQueue::Batch>(alter_partitions_.take(core_->picture()));
        refuse_current_ = [batch] { batch->respond({ErrorCode::NOT_CONTROLLER, {}}); };
        answer_current_ = [this, batch](Effects& effects) {
          if (!effects.alter_answer) return false;
          const AlterIsrRequest& asked = batch->event().request;
          const LiveBroker* leader = core_->picture().broker(asked.broker);
          if (leader != nullptr && fenced_responses_.withhold(asked, *leader, *effects.alter_answer, propagation_.has_pending_requests(asked.broker)))
            effects.alter_answer->error = ErrorCode::REQUEST_TIMED_OUT;
          batch->respond(*effects.alter_answer);
          return true;
        };
        perform(decide(batch->event()));
      },
      [this] { alter_partitions_.reject_oldest(); });
}

void ControllerRunner::Shell::controlled_shutdown(BrokerId broker, BrokerEpoch broker_epoch, Function<void(ShutdownAnswer)> answered) {
  ask<ShutdownAnswer, ShutdownAnswer>(ControlledShutdownRequested{broker, broker_epoch}, &Effects::shutdown_answer, std::move(answered),
                                      ShutdownAnswer{ErrorCode::NOT_CONTROLLER, {}});
}

void ControllerRunner::Shell::alter_reassignments(std::vector<ReassignRequest> requests, Duration timeout,
                                                  Function<void(Result<PartitionOutcomes>)> answered) {
  // The balancer passes no timeout, because it does not wait for the brokers.
  const bool may_postpone_metadata = timeout <= Duration();
  const ClusterViewPtr view = ports_.view.get();
  const bool are_targets_live = std::ranges::all_of(requests, [&](const ReassignRequest& each) {
    return !each.target || std::ranges::all_of(*each.target, [&](BrokerId id) { return view->is_live(id); });
  });
  auto request = [this, event = ReassignmentsRequested{std::move(requests), may_postpone_metadata},
                  answered = after_propagation(timeout, std::move(answered))](ErrorCode code) mutable {
    if (code != ErrorCode::NONE) return answered(not_controller());
    ask<PartitionOutcomes, Result<PartitionOutcomes>>(std::move(event), &Effects::reassign_answer, std::move(answered), not_controller());
  };
  if (are_targets_live || may_postpone_metadata) return request(ErrorCode::NONE);
  when_brokers_known(std::move(request));
}

void ControllerRunner::Shell::list_reassignments(std::optional<std::vector<TopicPartition>> partitions, Duration timeout,
                                                 Function<void(Result<std::map<TopicPartition, Assignment>>)> answered) {
  // Clients assume that a reassignment is complete once it is no longer listed, and then ask any broker for the replicas.
  auto shared = std::make_shared<Function<void(Result<std::map<TopicPartition, Assignment>>)>>(after_propagation(timeout, std::move(answered)));
  post(PostponedMetadataDue{});
  post(
      [this, partitions = std::move(partitions), shared] {
        refuse_current_ = nullptr;
        (*shared)(core_->reassignments(partitions));
        event_over();
      },
      [shared] { (*shared)(not_controller()); });
}

void ControllerRunner::Shell::elect_leaders(ElectionType type, std::vector<TopicPartition> partitions, Duration timeout,
                                            Function<void(Result<PartitionOutcomes>)> answered) {
  const MonoTime deadline = ports_.loop.now() + timeout;
  Function<void(Result<PartitionOutcomes>)> elected = [this, deadline, answered = std::move(answered)](Result<PartitionOutcomes> outcomes) mutable {
    if (!outcomes) return answered(std::move(outcomes));
    await_leaders(*std::move(outcomes), deadline - ports_.loop.now(), std::move(answered));
  };
  ask<PartitionOutcomes, Result<PartitionOutcomes>>(ElectionsRequested{type, std::move(partitions)}, &Effects::elect_answer, std::move(elected),
                                                    not_controller());
}

// Waits until the brokers have the leaders that were elected.
void ControllerRunner::Shell::await_leaders(PartitionOutcomes outcomes, Duration timeout, Function<void(Result<PartitionOutcomes>)> answered) {
  auto shared = std::make_shared<PartitionOutcomes>(std::move(outcomes));
  auto is_seen = [this](const TopicPartition& tp, const PartitionOutcome& outcome) {
    if (outcome.error != ErrorCode::NONE) return true;
    const ClusterViewPtr view = ports_.view.get();
    const PartitionView* partition = view->partition(tp.topic, tp.partition);
    return partition != nullptr && (outcome.leader.value < 0 ? partition->leader.value >= 0 : partition->leader == outcome.leader);
  };
  auto all_seen = [shared, is_seen] {
    return std::all_of(shared->begin(), shared->end(), [&](const auto& each) { return is_seen(each.first, each.second); });
  };
  await_change(timeout, std::move(all_seen), [shared, is_seen, answered = std::move(answered)](ErrorCode code) mutable {
    // NONE means that the view had all leaders. A later change of a leader does not make its election fail.
    for (auto& [tp, outcome] : *shared)
      if (code != ErrorCode::NONE && !is_seen(tp, outcome)) outcome = {ErrorCode::REQUEST_TIMED_OUT, {}};
    answered(std::move(*shared));
  });
}

void ControllerRunner::Shell::allocate_producer_ids(BrokerId broker, BrokerEpoch broker_epoch, Function<void(Result<ProducerIdRange>)> answered) {
  auto shared = std::make_shared<Function<void(Result<ProducerIdRange>)>>(std::move(answered));
  post([this, broker, broker_epoch, shared] { allocate(broker, broker_epoch, shared); }, [shared] { (*shared)(not_controller()); });
}

void ControllerRunner::Shell::allocate(BrokerId broker, BrokerEpoch broker_epoch, std::shared_ptr<Function<void(Result<ProducerIdRange>)>> answered) {
  auto answer = [answered](Shell& self, Result<ProducerIdRange> result) {
    (*answered)(std::move(result));
    self.event_over();
  };
  const LiveBroker* known = core_->picture().broker(broker);
  if (known == nullptr) return answer(*this, Error{ErrorCode::BROKER_ID_NOT_REGISTERED, "broker " + std::to_string(broker.value) + " is not registered"});
  if (known->epoch != broker_epoch) return answer(*this, Error{ErrorCode::STALE_BROKER_EPOCH, "the broker was registered anew"});
  const std::string path(znodes::kProducerIdBlock);
  const auto next = std::make_shared<Result<znodes::ProducerIdBlock>>(znodes::ProducerIdBlock());
  // A block whose write has an unknown outcome is skipped.
  const auto claim = [next, broker, epoch_version = epoch_version_](const StoredZnode& now) -> Result<ZnodeWrite> {
    if (!now.exists) return zookeeper_error("read", now.path, ZkOutcome::no_node);
    *next = znodes::next_producer_id_block(now.data.value_or(""), broker);
    if (!*next) return next->error();
    return ZnodeWrite{.ops = {ZkOp::check(std::string(znodes::kControllerEpoch), epoch_version), now.put(znodes::encode(**next))},
                      .if_check_fails = Error{ErrorCode::NOT_CONTROLLER, {}}};
  };
  compare_and_set(ports_.session, path, claim, in_term([next, path, answer](Shell& self, const Status& status) {
                    if (status.code() == ErrorCode::NOT_CONTROLLER) return void(self.on_writes_end(WritesEnd::deposed));
                    if (!*next) return answer(self, next->error());
                    const znodes::ProducerIdBlock& block = **next;
                    if (status) return answer(self, ProducerIdRange{ProducerId(block.first), static_cast<int32_t>(block.last - block.first + 1)});
                    log_error("Cannot allocate producer ids: {}", status.error().message);
                    answer(self, Error{ErrorCode::UNKNOWN_SERVER_ERROR, path + " cannot be updated"});
                  }));
}

void ControllerRunner::Shell::unclean_election_enabled(std::optional<std::string> topic) { post(UncleanElectionEnabled{std::move(topic)}); }

std::optional<ControllerRunner::Term> ControllerRunner::Shell::term() const {
  if (!core_) return std::nullopt;
  return Term{core_->picture(), epoch_, epoch_version_};
}

void ControllerRunner::Shell::set_maintenance(std::set<BrokerId> brokers) {
  if (brokers == maintenance_) return;
  maintenance_ = std::move(brokers);
  post(MaintenanceChanged{maintenance_});
}

void ControllerRunner::Shell::set_retired(std::set<BrokerId> brokers) {
  if (brokers == retired_) return;
  retired_ = std::move(brokers);
  post(RetiredBrokersChanged{retired_});
}

void ControllerRunner::Shell::set_suspicions(Suspicions suspicions) {
  if (suspicions == suspicions_) return;
  const bool was_unreachable = is_unreachable();
  const bool has_news = suspicions.suspects != suspicions_.suspects || suspicions.cuts != suspicions_.cuts;
  suspicions_ = std::move(suspicions);
  if (has_news) hurry_preparation();
  propagation_.set_suspicions(suspicions_);
  if (was_unreachable && !is_unreachable()) look_at_controller();
  marks_.suspicions = true;
  pump();
}

ControllerCounts ControllerRunner::Shell::counts() {
  if (core_ && !counts_) counts_ = core_->counts();
  ControllerCounts counts = counts_.value_or(ControllerCounts());
  counts.unclean_leader_elections += unclean_leader_elections_;
  counts.queued_events = waiting_.size();
  return counts;
}

void ControllerRunner::Shell::on_listeners_closing() {
  is_view_final_ = true;
  waits_.end_all(ErrorCode::NOT_CONTROLLER);
}

void ControllerRunner::Shell::when_brokers_known(Function<void(ErrorCode)> done) {
  if (!is_active() || is_view_final_) return done(ErrorCode::NOT_CONTROLLER);
  const auto registered = std::make_shared<std::optional<std::vector<std::string>>>();
  ports_.session.get_children(std::string(znodes::kBrokerIds), Watch::no,
                              in_term([registered](Shell& self, ZkOutcome, std::vector<std::string> names, const ZnodeStat&) {
                                *registered = std::move(names);
                                self.waits_.look();
                              }));
  auto is_over = [this, registered] {
    if (!is_active()) return true;
    if (!*registered) return false;
    const ClusterViewPtr now = ports_.view.get();
    return std::ranges::all_of(**registered, [&](const std::string& name) {
      const std::optional<int32_t> id = number_in<int32_t>(name);
      return !id || now->is_live(BrokerId(*id));
    });
  };
  // The controller never adds a broker whose registration it cannot parse, so a timeout is no error.
  waits_.wait(kNewBrokerWait, std::move(is_over), [this, done = std::move(done)](ErrorCode) mutable {
    done(is_active() && !is_view_final_ ? ErrorCode::NONE : ErrorCode::NOT_CONTROLLER);
  });
}

void ControllerRunner::Shell::when_topic_led(std::string topic, size_t partitions, Duration timeout, Function<void(ErrorCode)> done) {
  if (!running_) return done(ErrorCode::NOT_CONTROLLER);
  auto is_led = [&view = ports_.view, topic = std::move(topic), partitions] {
    const ClusterViewPtr now = view.get();
    const TopicView* found = now->topic(topic);
    if (found == nullptr || found->partitions.size() < partitions) return false;
    for (const PartitionView& partition : found->partitions)
      if (partition.leader.value < 0) return false;
    return true;
  };
  await_change(timeout, std::move(is_led), std::move(done));
}

void ControllerRunner::Shell::when_topic_deleted(std::string topic, Duration timeout, Function<void(ErrorCode)> done) {
  if (!running_) return done(ErrorCode::NOT_CONTROLLER);
  auto is_gone = [this, topic = std::move(topic)] {
    if (ports_.view.get()->topic(topic) != nullptr) return false;
    if (!core_ || core_->picture().topic(topic) == nullptr) return true;
    return core_->picture().is_deleting(topic) && core_->is_deletion_stuck(topic);
  };
  await_change(timeout, std::move(is_gone), std::move(done));
}

}  // namespace quokka
