// The interface through which request handlers, the dashboard and topic creation reach the
// balancer. BalanceSubsystem provides it on every broker.
#pragma once

#include <set>

#include "coord/audit/change_audit.h"
#include "coord/balance/command.h"
#include "coord/balance/report.h"
#include "protocol/base/function.h"
#include "protocol/base/result.h"

namespace quokka {

// The values travel in DescribeCluster.
enum class BalanceQuery : int8_t {
  none = 0,
  status = 1,
  // The dry run of `quokka balance`. The result may be up to a minute old.
  proposal = 2,
};

// Any thread may call it. Each `done` is called once, on the coordination loop.
class Balancer {
 public:
  using Reported = Function<void(Result<BalanceReport>)>;

  virtual ~Balancer() = default;

  // These two fail with NOT_CONTROLLER unless this broker is the controller and has read the
  // balancer's znodes.
  virtual void run(BalanceCommand command, Requester requester, Reported done) = 0;
  virtual void report(BalanceQuery query, Reported done) = 0;
  // Like report(), but it asks the controller if that is another broker. It fails with
  // UNSUPPORTED_VERSION if the controller has no balancer.
  virtual void ask_controller(BalanceQuery query, Reported done) = 0;

  // The brokers that get no new partitions.
  virtual std::set<BrokerId> decommissioned_brokers() const = 0;
  virtual std::set<BrokerId> brokers_in_maintenance() const = 0;
};

// The error for a controller that ignores the balancer's tagged fields. It says what to do.
Error controller_has_no_balancer(BrokerId controller);

}  // namespace quokka
