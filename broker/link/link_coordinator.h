// The controller's work for all links.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "broker/link/link_metrics.h"
#include "broker/link/link_setup.h"
#include "broker/link/link_supervisor.h"
#include "coord/audit/change_audit.h"
#include "coord/causes/problem.h"

namespace quokka::links {

// It keeps a supervisor for each link, and responds to every command and query within a time limit.
// LinkSubsystem owns it while this broker is the controller, and it runs on the coordination loop.
class LinkCoordinator {
 public:
  using Reported = Function<void(Result<LinksReport>)>;

  // The references must outlive this object.
  LinkCoordinator(NodeContext& context, LinkStore& store)
      : context_(context), store_(store), scope_(context.loop()) {}

  // Makes the supervisors match the store's links.
  void follow_store();
  void run(const LinkCommand& command, const Requester& requester, Reported done);
  void report(const LinkQuery& query, Reported done);
  Problems find_problems(const Question& question) const;
  void update_metrics(LinkMetrics& metrics) const;
  // Fails all requests with NOT_CONTROLLER. The coordinator must then be destroyed.
  void resign();

 private:
  struct Request {
    Reported done;
    std::unique_ptr<Scope> scope{};              // owns the command's coroutine
    const LinkSupervisor* supervisor = nullptr;  // that the coroutine uses
  };

  // Returns the request's number, or 0 if it was rejected.
  uint64_t admit(Reported done, int64_t timeout_ms = 0);
  Async<Result<LinksReport>> perform(uint64_t request, LinkCommand command);
  // Only the first call for a request counts.
  void respond(uint64_t request, Result<LinksReport> result);

  NodeContext& context_;
  LinkStore& store_;
  std::map<std::string, std::unique_ptr<LinkSupervisor>> supervisors_;
  std::map<uint64_t, Request> requests_;
  uint64_t last_request_ = 0;
  Scope scope_;
};

}  // namespace quokka::links
