#include "broker/txn/coordinator_fence.h"

#include <functional>

#include "protocol/base/guard.h"

namespace quokka {

void CoordinatorFence::on_loaded(MonoTime now, bool has_predecessor) {
  start_.begin(now, has_predecessor);
  init_connections_ = {};
  requests_ = {};
}

// Several instances may compete for an id, so only an older connection counts as given up.
bool CoordinatorFence::admit_init(const std::string& id, bool is_known, const Sender& sender,
                                  MonoTime now) {
  if (sender.is_local()) return true;
  const size_t key = std::hash<std::string>()(id);
  const MonoTime* newest = init_connections_.find(key);
  if (newest != nullptr ? sender.connected_at < *newest : is_known && !start_.precedes(sender, now))
    return false;
  init_connections_.update(key, now) = sender.connected_at;
  return true;
}

void CoordinatorFence::on_initialized(TransactionalProducer producer, MonoTime now) {
  requests_.update({producer.id, producer.epoch}, now);
}

bool CoordinatorFence::admit(TransactionalProducer producer, const Sender& sender, MonoTime now) {
  if (sender.is_local() || !guard_on("A10")) return true;
  const LastRequest* last = requests_.find({producer.id, producer.epoch});
  if (last != nullptr ? !last->precedes(sender) : !start_.precedes(sender, now)) return false;
  requests_.update({producer.id, producer.epoch}, now) = {sender.connected_at, now};
  return true;
}

}  // namespace quokka
