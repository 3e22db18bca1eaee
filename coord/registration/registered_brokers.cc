#include "coord/registration/registered_brokers.h"

#include "protocol/base/log.h"

namespace quokka {

void RegisteredBrokers::on_registrations(const Registrations& registrations) {
  // What cannot be read is no broker of ours.
  for (const auto& [id, broker] : registrations)
    if (!broker || !broker->has_consumer_protocol) return conclude(false, id);
  conclude(true, "");
}

void RegisteredBrokers::conclude(bool all_have_it, const std::string& who_lacks_it) {
  const bool before = all_have_it_.exchange(all_have_it);
  if (told_ && before == all_have_it) return;
  told_ = true;
  if (all_have_it)
    log_info("Every registered broker supports the consumer group protocol (KIP-848): it is offered to clients");
  else
    log_info(
        "Broker {} does not support the consumer group protocol (KIP-848): it is not offered to clients, and no group "
        "can begin to use it. Groups that already use it continue on coordinators that support it",
        who_lacks_it);
}

}  // namespace quokka
