#include "coord/registration/tiering_gate.h"

#include "coord/znodes/broker.h"
#include "protocol/base/text_parts.h"

namespace quokka {

void TieringGate::on_registrations(const Registrations& registrations) {
  std::vector<std::string> found;
  for (const auto& [id, broker] : registrations) {
    if (!broker)
      found.push_back("the registration of broker " + id + " cannot be parsed");
    else if (!broker->is_quokka && !broker->has_consumer_protocol)
      found.push_back("broker " + id + " runs Apache Kafka");
    else if (!broker->has_tiering)
      found.push_back("broker " + id + " has tiered storage disabled or runs an older release");
  }
  const MutexLock lock(mutex_);
  obstacles_ = std::move(found);
}

std::vector<std::string> TieringGate::obstacles() const {
  const MutexLock lock(mutex_);
  return obstacles_.value_or(std::vector<std::string>());
}

Status TieringGate::check() const {
  const std::string rejection = "Tiered storage cannot be enabled: ";
  if (const auto error = store_().error; error && error->code == ErrorCode::INVALID_CONFIG)
    return invalid_config(rejection + error->message);
  const MutexLock lock(mutex_);
  if (!obstacles_)
    return invalid_config(rejection + "this broker has not read the registrations yet. Try again.");
  if (obstacles_->empty()) return {};
  return invalid_config(rejection + joined(*obstacles_, "; ") +
                        ". Every broker must run this release of Quokka with "
                        "remote.log.storage.system.enable=true.");
}

}  // namespace quokka
