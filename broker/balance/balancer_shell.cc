#include "broker/balance/balancer_shell.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "broker/log/log_directories.h"
#include "coord/balance/intention_changes.h"
#include "coord/balance/reporting.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace balancer_shell {
namespace {

Error not_controller() {
  return {ErrorCode::NOT_CONTROLLER, "This broker is not the controller, or is still loading."};
}

// A change that can never finish with the present brokers is not stored.
std::optional<std::string> refusal_of(const BalanceCommand& command, const BalancerCore& core,
                                      const Picture& picture) {
  const size_t usable = usable_brokers(picture, core.intentions()).size();
  if (command.action != BalanceAction::replication_factor ||
      static_cast<size_t>(command.replication_factor) <= usable)
    return std::nullopt;
  return fmt::format(
      "Replication factor {} is not possible, because only {} of the brokers are live and not "
      "decommissioned. Start more brokers first.",
      command.replication_factor, usable);
}

}  // namespace
}  // namespace balancer_shell

BalancerShell::BalancerShell(NodeContext& context, BrokerRequests& requests, IntentionWatch& watch)
    : context_(context),
      controller_(context.services().get<ControllerRunner>()),
      requests_(requests),
      watch_(watch),
      jobs_(context, requests),
      actions_(context, requests, watch) {}

std::optional<ControllerRunner::Term> BalancerShell::term() const {
  std::optional<ControllerRunner::Term> current = controller_.term();
  if (!current || !core_ || current->epoch != epoch_) return std::nullopt;
  return current;
}

void BalancerShell::set_settings(BalancerSettings settings) {
  settings_ = std::move(settings);
  wake();
}

// ---- Turns

void BalancerShell::on_controller_event() {
  if (!term() || !core_->executor().is_idle()) wake();
}

void BalancerShell::wake() {
  is_woken_ = true;
  if (is_in_turn_ || is_scheduled_ || (!core_ && waiting_.empty() && !controller_.is_active()))
    return;
  is_scheduled_ = true;
  context_.loop().call_at(turn_ended_at_ + kTurnInterval, [this] { take_turn(); });
}

void BalancerShell::take_turn() {
  is_scheduled_ = is_woken_ = false;
  is_in_turn_ = true;
  if (!term()) {
    const std::optional<ControllerRunner::Term> current = controller_.term();
    if (current && !context_.is_stopping()) return load(current->epoch);
    return abandon(balancer_shell::not_controller());
  }
  // Somebody has edited or deleted the znode.
  if (watch_.intentions() != actions_.store().intentions()) return load(epoch_);
  settings_.awaits_restore_confirmation =
      context_.services().get<LogDirectories>().deletion_hold().awaits_confirmation();
  core_->set_settings(settings_);
  // Requests and moves take turns, so that neither starves the other.
  has_just_served_ = !has_just_served_ && !waiting_.empty();
  if (!has_just_served_) return advance();
  Request request = std::move(waiting_.front());
  waiting_.pop_front();
  serve(std::move(request));
}

void BalancerShell::end_turn(bool wants_another) {
  is_in_turn_ = false;
  turn_ended_at_ = context_.loop().now();
  if (wants_another || is_woken_ || !waiting_.empty()) wake();
}

void BalancerShell::abandon(const Error& error) {
  core_.reset();
  proposal_.reset();
  for (Request& request : std::exchange(waiting_, {})) request.done(error);
  is_woken_ = false;
  end_turn(false);
}

void BalancerShell::load(ControllerEpoch epoch) {
  core_.reset();
  actions_.load([this, epoch](const Status& loaded) {
    if (!loaded) {
      const bool is_damaged = loaded.code() == ErrorCode::INVALID_CONFIG;
      if (is_damaged)
        log_error_every(Duration::seconds(60), "The balancer has stopped. {}",
                        loaded.error().message);
      return abandon(is_damaged ? loaded.error()
                                : Error{ErrorCode::NOT_CONTROLLER, loaded.error().message});
    }
    const BalanceStore& store = actions_.store();
    epoch_ = epoch;
    core_ = std::make_shared<BalancerCore>(settings_, store.intentions(), store.moves().moves,
                                           context_.loop().now());
    measured_at_.reset();
    has_just_served_ = true;  // the core must see the cluster before it reports
    end_turn(true);
  });
}

void BalancerShell::advance() {
  const MonoTime now = context_.loop().now();
  BalancerCore::Effects effects = core_->advance(term()->picture, now);
  const bool has_actions = !effects.actions.empty();
  // In a large cluster, a survey for each status request would hold up the moves.
  if (has_actions && cache_time() < Duration::seconds(1)) measured_at_.reset();
  if (effects.job) {
    return jobs_.run(*std::move(effects.job), term()->picture, [this](PlanningOutcome outcome) {
      measured_at_ = context_.loop().now();
      core_->on_planned(std::move(outcome), *measured_at_);
      log_.on_planned(*core_);
      perform(core_, {}, [this](const Status& status) {
        if (status) end_turn(true);
      });
    });
  }
  log_.on_advanced(*core_, term()->picture, now);
  perform(core_, std::move(effects.actions), [this, has_actions](const Status& status) {
    if (!status) return;
    poll_progress();
    end_turn(has_actions);
  });
}

// On success `core` becomes the current core. A failure ends the turn.
void BalancerShell::perform(const CorePtr& core, MoveActions actions, Function<void(Status)> done) {
  auto finish = [this, core,
                 done = std::move(done)](const Result<ActionRunner::Rejections>& result) mutable {
    const std::optional<ControllerRunner::Term> current = term();
    if (!result || !current) {
      if (current) log_warn("The balancer reads its znodes again: {}", result.error().message);
      done(balancer_shell::not_controller());
      return abandon(balancer_shell::not_controller());
    }
    core_ = core;
    for (const auto& [request, error] : *result)
      core_->on_rejected(request, error, current->picture, context_.loop().now());
    done({});
  };
  if (!term()) return finish(balancer_shell::not_controller());
  actions_.run(*core, std::move(actions), term()->epoch_version, std::move(finish));
}

// It runs beside the turns, so that a broker that hangs does not delay other moves.
void BalancerShell::poll_progress() {
  const MoveExecutor& executor = core_->executor();
  if (is_polling_ || executor.running().empty()) return;
  is_polling_ = true;
  std::vector<StoredMove> asked = executor.stored();
  // Only a survey shows the end of a move between log directories.
  const Duration pause =
      Duration::millis(std::ranges::any_of(asked, &StoredMove::is_between_dirs) ? 200 : 1000);
  auto targets = executor.running().survey_targets(term()->picture);
  // A small move can complete between two surveys, so a destination's loss of the object store must
  // be known before the move starts. The request names a partition only to keep the response small.
  if (!executor.queue().empty())
    for (BrokerId id : core_->last_plan().with_store) targets[id].insert(asked.front().partition);
  requests_.survey(targets, BrokerRequests::kTimeout,
                   [this, pause, asked = std::move(asked)](const Survey& survey) {
                     if (const std::optional<ControllerRunner::Term> current = term())
                       core_->on_survey(asked, survey, current->picture, context_.loop().now());
                     wake();
                     context_.loop().call_after(pause, [this] {
                       is_polling_ = false;
                       wake();
                     });
                   });
}

// ---- Requests

void BalancerShell::run(BalanceCommand command, Requester requester, Balancer::Reported done) {
  enqueue({BalanceQuery::none, std::move(command), std::move(requester), std::move(done)});
}

void BalancerShell::report(BalanceQuery query, Balancer::Reported done) {
  enqueue({query, {}, {}, std::move(done)});
}

void BalancerShell::enqueue(Request request) {
  if (!controller_.is_active()) return request.done(balancer_shell::not_controller());
  // Commands go first and have their own limit, so that status requests cannot delay a pause.
  const auto is_query = [](const Request& each) { return each.query != BalanceQuery::none; };
  const bool is_command = !is_query(request);
  const auto first_query = std::ranges::find_if(waiting_, is_query);
  const auto count = is_command ? first_query - waiting_.begin() : waiting_.end() - first_query;
  if (static_cast<size_t>(count) >= kRequestsMax)
    return request.done(
        Error{ErrorCode::REQUEST_TIMED_OUT, "Too many requests wait for the balancer. Try again."});
  waiting_.insert(is_command ? first_query : waiting_.end(), std::move(request));
  wake();
}

Duration BalancerShell::cache_time() const {
  const auto partitions = static_cast<int64_t>(context_.view().get()->partition_count());
  return Duration::millis(std::min<int64_t>(500 + partitions / 5, 60'000));
}

void BalancerShell::serve(Request request) {
  if (request.query == BalanceQuery::status) return serve_status(std::move(request));
  if (request.query == BalanceQuery::proposal && proposal_ &&
      context_.loop().now() - proposal_->first < cache_time()) {
    request.done(proposal_->second);
    return end_turn(false);
  }
  serve_command(std::move(request));
}

void BalancerShell::serve_status(Request request) {
  auto respond = [this, done = std::move(request.done)]() mutable {
    const std::optional<ControllerRunner::Term> current = term();
    if (!current) {
      done(balancer_shell::not_controller());
      return end_turn(true);
    }
    BalanceReport report = report_of(*core_, current->picture, {}, context_.loop().now());
    report.controller = context_.self();
    std::erase_if(waiting_, [&](Request& other) {
      if (other.query == BalanceQuery::status) other.done(report);
      return other.query == BalanceQuery::status;
    });
    done(std::move(report));
    end_turn(false);
  };
  if (measured_at_ && context_.loop().now() - *measured_at_ < cache_time()) return respond();
  jobs_.run(core_->measuring_job(term()->picture), term()->picture,
            [this, respond = std::move(respond)](const PlanningOutcome& outcome) mutable {
              core_->on_measured(outcome);
              measured_at_ = context_.loop().now();
              respond();
            });
}

// The command changes a copy of the core, which replaces the core only with --execute.
void BalancerShell::serve_command(Request request) {
  const auto core = std::make_shared<BalancerCore>(*core_);
  const Picture& picture = term()->picture;
  Result<BalancerCore::Effects> effects =
      core->on_command(request.command, picture, context_.loop().now());
  if (!effects) {
    request.done(effects.error());
    return end_turn(false);
  }
  std::optional<std::string> refusal = balancer_shell::refusal_of(request.command, *core, picture);
  const bool plans = effects->job.has_value();
  // An operator who pauses or cancels must not wait for a survey.
  if (!plans && request.command.action != BalanceAction::maintenance && request.command.execute)
    return finish_command(std::move(request), core, std::move(effects->actions), refusal);
  jobs_.run(plans ? *std::move(effects->job) : core->measuring_job(picture), picture,
            [this, core, plans, request = std::move(request),
             refusal = std::move(refusal)](PlanningOutcome outcome) mutable {
              if (request.command.action == BalanceAction::replication_factor &&
                  !outcome.changes.back().selection) {
                request.done(outcome.changes.back().selection.error());
                return end_turn(false);
              }
              if (plans)
                core->on_planned(std::move(outcome), context_.loop().now());
              else
                core->on_measured(outcome);
              finish_command(std::move(request), core, {}, refusal);
            });
}

void BalancerShell::finish_command(Request request, const CorePtr& core, MoveActions actions,
                                   const std::optional<std::string>& refusal) {
  if (!term()) {
    request.done(balancer_shell::not_controller());
    return end_turn(true);
  }
  const BalanceCommand& command = request.command;
  const MonoTime now = context_.loop().now();
  std::set<BrokerId> leaving_maintenance = core_->intentions().maintenance;
  for (BrokerId id : core->intentions().maintenance) leaving_maintenance.erase(id);
  BalanceReport report = report_of(*core, term()->picture, leaving_maintenance, now);
  report.controller = context_.self();
  report.is_dry_run = !command.execute || refusal;
  if (refusal) report.notes = {*refusal};
  if (command.undo) {
    const BalanceIntentions& before = core_->intentions();
    const bool is_maintenance = command.action == BalanceAction::maintenance;
    for (BrokerId id : command.brokers)
      if (!(is_maintenance ? before.maintenance : before.decommissioned).contains(id))
        report.notes.push_back(fmt::format("Broker {} is not {}, so there is nothing to undo.",
                                           id.value,
                                           is_maintenance ? "in maintenance" : "decommissioned"));
  }
  if (command.action == BalanceAction::cancel) {
    const MoveExecutor& before = core_->executor();
    report.notes.insert(report.notes.begin(),
                        fmt::format("Cancelling reverts {} running moves and drops {} queued ones.",
                                    before.running().all().size(), before.queue().size()));
  }
  if (report.is_dry_run) {
    if (request.query == BalanceQuery::proposal) proposal_ = {now, report};
    request.done(std::move(report));
    return end_turn(false);
  }
  perform(core, std::move(actions),
          [this, request = std::move(request),
           report = std::move(report)](const Status& status) mutable {
            if (!status) return request.done(status.error());
            std::string change = describe(request.command);
            if (!request.command.topic_patterns.empty())
              change += " for " + audit_quoted(joined(request.command.topic_patterns, " "));
            audit_request(change, request.requester);
            log_.on_planned(*core_);
            proposal_.reset();
            request.done(std::move(report));
            end_turn(true);
          });
}

}  // namespace quokka
