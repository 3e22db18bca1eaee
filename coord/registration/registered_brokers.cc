#include "coord/registration/registered_brokers.h"

#include <utility>

#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {

RegisteredBrokers::RegisteredBrokers(ZookeeperSession& session, std::atomic<bool>& all_have_it) : session_(session), all_have_it_(all_have_it) {
  session_.add_listener(*this);
}

RegisteredBrokers::~RegisteredBrokers() { session_.remove_listener(*this); }

void RegisteredBrokers::on_session(SessionEvent event) {
  if (event == SessionEvent::established) look();
}

// Also when the list is as it was: an id may have changed hands between two looks.
void RegisteredBrokers::on_watch(WatchEvent, const std::string& path) {
  if (path == znodes::kBrokerIds) look();
}

void RegisteredBrokers::look() {
  look_.restart();
  session_.get_children(std::string(znodes::kBrokerIds), Watch::yes, look_.bind([this](ZkOutcome outcome, std::vector<std::string> ids, const ZnodeStat&) {
                          if (outcome == ZkOutcome::ok) read(0, std::move(ids));
                        }));
}

void RegisteredBrokers::read(size_t next, std::vector<std::string> ids) {
  if (next == ids.size()) return conclude(true, "");
  const std::string path = std::string(znodes::kBrokerIds) + "/" + ids[next];
  session_.get(path, Watch::no,
               look_.bind([this, next, ids = std::move(ids)](ZkOutcome outcome, ZnodeData data, const ZnodeStat&) mutable {
                 if (outcome == ZkOutcome::no_node) return read(next + 1, std::move(ids));  // gone meanwhile
                 if (outcome != ZkOutcome::ok) return;
                 const Result<znodes::Broker> broker = znodes::parse_broker(BrokerId(-1), data.value_or(std::string()));
                 // What cannot be read is no broker of ours.
                 if (!broker || !broker->has_consumer_protocol) return conclude(false, ids[next]);
                 read(next + 1, std::move(ids));
               }));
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
