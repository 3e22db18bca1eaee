#include "broker/link/link_coordinator.h"

#include <utility>

#include "broker/link/broker_orders.h"
#include "broker/log/log_directories.h"
#include "coord/link/link_edits.h"
#include "coord/link/link_json.h"
#include "coord/link/link_report.h"
#include "protocol/base/text_parts.h"

namespace quokka::links {
namespace {

constexpr Duration kResponseTimeMax = Duration::seconds(50);
constexpr size_t kRequestsMax = 256;

bool is_setup(const LinkCommand& command) {
  return !command.is_repeated &&
         (command.action == LinkAction::create || command.action == LinkAction::alter ||
          command.action == LinkAction::reverse || command.action == LinkAction::revert);
}

bool has_lost_mirrors(NodeContext& context, const std::string& link) {
  const auto lost = context.services().get<LogDirectories>().lost_mirrors();
  return std::ranges::any_of(lost, [&](const auto& each) { return each.second == link; });
}

void audit(const LinkCommand& command, const Requester& requester) {
  std::string change = fmt::format("Link {}: {}", command.name, name(command.action));
  if (command.accepts_differences) change += " --accept-differences";
  if (command.adopts) change += " --adopt";
  if (!command.selected_topics.empty())
    change += " of topics " + audit_quoted(joined(command.selected_topics, ", "));
  if (command.changes.source_servers)
    change += " from " + audit_quoted(*command.changes.source_servers);
  audit_request(change, requester);
}

}  // namespace

void LinkCoordinator::follow_store() {
  std::erase_if(supervisors_, [this](const auto& each) {
    const LinkPtr link = store_.find(each.first);
    if (link && each.second->serves(*link)) return false;
    std::vector<uint64_t> orphans;
    for (const auto& [number, request] : requests_)
      if (request.supervisor == each.second.get()) orphans.push_back(number);
    for (const uint64_t number : orphans)
      respond(number, Error{ErrorCode::REQUEST_TIMED_OUT, "The link has changed meanwhile"});
    return true;
  });
  for (const auto& [name, link] : store_.links())
    if (!supervisors_.contains(name))
      supervisors_[name] = std::make_unique<LinkSupervisor>(context_, store_, link);
}

uint64_t LinkCoordinator::admit(Reported done, int64_t timeout_ms) {
  if (requests_.size() >= kRequestsMax) {
    done(Error{ErrorCode::REQUEST_TIMED_OUT, "The controller has too many requests about links."});
    return 0;
  }
  const uint64_t request = ++last_request_;
  requests_[request] = {std::move(done), std::make_unique<Scope>(context_.loop())};
  const bool is_shorter = timeout_ms > 0 && timeout_ms < kResponseTimeMax.to_millis();
  scope_.call_after(is_shorter ? Duration::millis(timeout_ms) : kResponseTimeMax, [this, request] {
    respond(request, Error{ErrorCode::REQUEST_TIMED_OUT,
                           "The controller has not finished in time, because ZooKeeper or the "
                           "source responds too slowly"});
  });
  return request;
}

void LinkCoordinator::respond(uint64_t request, Result<LinksReport> result) {
  auto found = requests_.extract(request);
  if (found.empty()) return;
  found.mapped().done(std::move(result));
}

void LinkCoordinator::resign() {
  for (auto& [number, request] : std::exchange(requests_, {}))
    request.done(Error{ErrorCode::NOT_CONTROLLER, "The controller has changed."});
}

void LinkCoordinator::run(const LinkCommand& command, const Requester& requester, Reported done) {
  if (const Status valid = check_link_name(command.name); !valid) return done(valid.error());
  if (command.action == LinkAction::remove && !command.selected_topics.empty())
    return done(invalid_request("`delete` concerns the whole link, and takes no --topic."));
  const uint64_t request = admit(std::move(done), command.timeout_ms);
  if (request == 0) return;
  spawn(*requests_.at(request).scope, perform(request, command),
        [this, request, command, requester](Result<LinksReport> result) {
          if (result && command.is_executed && !command.is_repeated) audit(command, requester);
          respond(request, std::move(result));
        });
}

Async<Result<LinksReport>> LinkCoordinator::perform(uint64_t request, LinkCommand command) {
  const LinkAction action = command.action;
  if (is_setup(command)) co_return co_await set_up_link(context_, store_, command);
  Result<LinksReport> result = no_such_link(command.name);
  if (action == LinkAction::fence || action == LinkAction::unfence) {
    result = co_await fence_topics(context_, store_, command);
  } else if (supervisors_.contains(command.name)) {
    LinkSupervisor& supervisor = *supervisors_.at(command.name);
    requests_.at(request).supervisor = &supervisor;
    result = co_await supervisor.run(command);
    requests_.at(request).supervisor = nullptr;
  }
  if (action == LinkAction::remove && !store_.find(command.name) &&
      has_lost_mirrors(context_, command.name)) {
    const LinkOrders orders{.link = command.name, .forgets_lost_mirrors = command.is_executed};
    const auto forgotten = co_await ask_all_brokers(context_, orders);
    if (!forgotten) co_return forgotten.error();
    result = LinksReport();
    result->steps.emplace_back("Keep the former mirrors of this link as ordinary topics.");
  }
  if (action != LinkAction::remove && action != LinkAction::unfence) co_return result;
  if (!result && command.is_repeated && !store_.find(command.name)) co_return LinksReport();
  if (!result || !command.is_executed || !result->waits_for.empty()) co_return result;
  const LinkStore::Edit remove = [action](std::optional<Link>& link) {
    if (link &&
        (action == LinkAction::remove ? link->state == LinkState::deleting
                                      : link->source_cluster_id.empty() && link->fenced.empty()))
      link.reset();
    return Status();
  };
  const Status removed = co_await store_.edit(command.name, remove);
  co_return removed ? result : removed.error();
}

void LinkCoordinator::report(const LinkQuery& query, Reported done) {
  if (!query.name.empty() && !supervisors_.contains(query.name))
    return done(no_such_link(query.name));
  const uint64_t request = admit(std::move(done));
  if (request == 0) return;
  const auto gathering = Gathering::begin(context_.loop(), scope_.bind([this, request, query] {
    LinksReport all;
    for (const auto& [name, supervisor] : supervisors_)
      if (query.name.empty() || name == query.name)
        all.links.push_back(supervisor->report(query.detail == LinkQuery::Detail::partitions));
    respond(request, std::move(all));
  }));
  // A supervisor may be replaced while it polls.
  gathering->end_within(Duration::seconds(6));
  for (const auto& [name, supervisor] : supervisors_)
    if (query.name.empty() || name == query.name) supervisor->refresh(gathering->expect());
  gathering->all_are_asked();
}

Problems LinkCoordinator::find_problems(const Question& question) const {
  Problems problems;
  if (!question.is_about_everything() && !question.topic) return problems;
  for (const auto& [name, supervisor] : supervisors_)
    for (Problem& each : problems_of(supervisor->report(false), question))
      problems.push_back(std::move(each));
  const auto lost = context_.services().get<LogDirectories>().lost_mirrors();
  for (Problem& each : problems_of_lost_mirrors(lost, *context_.view().get(), question))
    problems.push_back(std::move(each));
  return problems;
}

void LinkCoordinator::update_metrics(LinkMetrics& metrics) const {
  for (const auto& [name, supervisor] : supervisors_)
    metrics.set_report(name, supervisor->report(false));
}

}  // namespace quokka::links
