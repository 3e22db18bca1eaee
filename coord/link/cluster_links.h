// The interface through which request handlers and the dashboard reach the links of the cluster.
#pragma once

#include <string>

#include "coord/audit/change_audit.h"
#include "protocol/base/function.h"
#include "protocol/base/result.h"

namespace quokka {

// LinkSubsystem provides it on every broker. The arguments and results are the JSON documents of
// link_json.h. Any thread may call it, and each `done` is called once, on the coordination loop.
class ClusterLinks {
 public:
  using Responded = Function<void(Result<std::string>)>;

  virtual ~ClusterLinks() = default;

  // Takes a LinkCommand and returns a LinksReport. Other brokers fail with NOT_CONTROLLER.
  virtual void run(std::string command, Requester requester, Responded done) = 0;
  // Takes a LinkQuery and returns a LinksReport. It asks the controller if that is another broker.
  virtual void report(std::string query, Responded done) = 0;
  // Takes LinkOrders and returns OrderResults.
  virtual void obey(std::string orders, Responded done) = 0;
};

}  // namespace quokka
