#include "broker/link/link_coordinator.h"

#include <utility>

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
          command.action == LinkAction::reverse);
}

void audit(const LinkCommand& command, const Requester& requester) {
  std::string change = fmt::format("Link {}: {}", command.name, name(command.action));
  if (command.accepts_differences) change += " --accept-differences";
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

uint64_t LinkCoordinator::admit(Reported done) {
  if (requests_.size() >= kRequestsMax) {
    done(Error{ErrorCode::REQUEST_TIMED_OUT, "The controller has too many requests about links."});
    return 0;
  }
  const uint64_t request = ++last_request_;
  requests_[request].done = std::move(done);
  scope_.call_after(kResponseTimeMax, [this, request] {
    respond(request, Error{ErrorCode::REQUEST_TIMED_OUT,
                           "The controller has not finished in time, because ZooKeeper or the "
                           "source responds too slowly"});
  });
  return request;
}

void LinkCoordinator::respond(uint64_t request, Result<LinksReport> result) {
  auto found = requests_.extract(request);
  if (found.empty()) return;
  // The setup may be the caller.
  scope_.post([ended = std::move(found.mapped().setup)] {});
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
  const uint64_t request = admit(std::move(done));
  if (request == 0) return;
  auto finish = scope_.bind([this, request, command, requester](Result<LinksReport> result) {
    if (result && command.is_executed && !command.is_repeated) audit(command, requester);
    respond(request, std::move(result));
  });
  if (is_setup(command)) {
    std::unique_ptr<LinkSetup>& setup = requests_.at(request).setup;
    setup = std::make_unique<LinkSetup>(context_, store_, command);
    return setup->run(std::move(finish));
  }
  const auto supervisor = supervisors_.find(command.name);
  if (supervisor != supervisors_.end()) {
    if (command.action != LinkAction::remove)
      requests_.at(request).supervisor = supervisor->second.get();
    return supervisor->second->run(command, std::move(finish));
  }
  const bool is_deleted = command.action == LinkAction::remove && command.is_repeated;
  respond(request, is_deleted ? Result<LinksReport>(LinksReport()) : no_such_link(command.name));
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
  return problems;
}

void LinkCoordinator::update_metrics(LinkMetrics& metrics) const {
  for (const auto& [name, supervisor] : supervisors_) metrics.set_syncs(name, supervisor->syncs());
}

}  // namespace quokka::links
