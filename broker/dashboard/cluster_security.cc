#include "broker/dashboard/cluster_security.h"

#include <memory>
#include <string>
#include <utility>

#include "broker/config/record_viewer_config.h"
#include "broker/request/gathering.h"
#include "coord/znodes/acl.h"

namespace quokka {
namespace {

Error needs_records_password(const std::string& reason) {
  return {ErrorCode::POLICY_VIOLATION,
          "Records are closed because " + reason +
              ". Set quokka.admin.records.password in server.properties and restart the broker."};
}

}  // namespace

void check_cluster_is_unsecured(const PagePorts& ports, Function<void(Status)> done) {
  if (const std::string own = client_security_of(ports.configuration.get()->config); !own.empty())
    return done(needs_records_password("this broker has " + own));
  const ClusterViewPtr view = ports.view.get();
  for (const BrokerView& broker : view->brokers())
    for (const Endpoint& each : broker.endpoints)
      if (each.security_protocol != static_cast<int16_t>(SecurityProtocol::PLAINTEXT))
        return done(needs_records_password("broker " + std::to_string(broker.id.value) +
                                           " has the secure listener " + each.listener));

  const auto status = std::make_shared<Status>(
      Error{ErrorCode::REQUEST_TIMED_OUT,
            "Records are closed until ZooKeeper confirms that the cluster has no ACLs."});
  if (!ports.session.is_connected()) return done(*status);
  const auto gathering =
      Gathering::begin(ports.loop, [status, done = std::move(done)]() mutable { done(*status); });
  gathering->end_within(Duration::seconds(1));
  auto take = gathering->expect<ZkOutcome>([status](ZkOutcome outcome) {
    if (outcome == ZkOutcome::no_node) *status = {};
    if (outcome == ZkOutcome::ok)
      *status = needs_records_password("a broker of this cluster has or had an authorizer");
  });
  // Every authorizer creates this znode when it starts. Counting ACLs would not do, because an
  // authorizer without any denies access to all topics.
  ports.session.exists(
      znodes::acl_type_path(znodes::PatternType::literal, "Topic"), Watch::no,
      [take = std::move(take)](ZkOutcome outcome, const ZnodeStat&) mutable { take(outcome); });
  gathering->all_are_asked();
}

}  // namespace quokka
