#include "coord/balance/balancer.h"

#include <fmt/core.h>

namespace quokka {

Error controller_has_no_balancer(BrokerId controller) {
  return {ErrorCode::UNSUPPORTED_VERSION,
          fmt::format("The controller, broker {0}, runs Apache Kafka or an older Quokka and has no "
                      "balancer. Replace broker {0} with this release of Quokka, or restart it so "
                      "that another broker becomes the controller. Until then, move replicas with "
                      "kafka-reassign-partitions.sh.",
                      controller.value)};
}

}  // namespace quokka
