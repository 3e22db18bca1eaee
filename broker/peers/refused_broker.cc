#include "broker/peers/refused_broker.h"

#include "coord/causes/acl_command.h"
#include "protocol/base/log.h"

namespace quokka {

void report_refusal(ErrorCode error, BrokerId by, ApiKey request, const std::string& user) {
  // A leader denies replica fetches with TOPIC_AUTHORIZATION_FAILED.
  if (error != ErrorCode::CLUSTER_AUTHORIZATION_FAILED &&
      error != ErrorCode::TOPIC_AUTHORIZATION_FAILED)
    return;
  const std::string who = user.empty() ? "the user of this broker, which server.log of broker " +
                                             std::to_string(by.value) + " names,"
                                       : user;
  log_error_every(
      Duration::seconds(60),
      "Broker {} refuses {} from this broker: {} lacks the operation ClusterAction on the cluster. "
      "Add it to super.users of all brokers, or "
      "run {}",
      by, name(request), who,
      acl_command(user.empty() ? "User:..." : user, "ClusterAction", "--cluster", std::nullopt));
}

}  // namespace quokka
