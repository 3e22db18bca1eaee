#include "coord/registration/kafka4_support.h"

#include <utility>

#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {

Kafka4Support::Kafka4Support(ZookeeperSession& session, Report report)
    : session_(session), report_(std::move(report)) {
  session_.add_listener(*this);
}

Kafka4Support::~Kafka4Support() { session_.remove_listener(*this); }

void Kafka4Support::on_session(SessionEvent event) {
  if (event == SessionEvent::established) read_all();
}

void Kafka4Support::on_watch(WatchEvent, const std::string& path) {
  if (path == znodes::kBrokerIds) read_all();
}

void Kafka4Support::read_all() {
  round_ = std::make_shared<bool>();
  session_.get_children(std::string(znodes::kBrokerIds), Watch::yes,
                        [this, round = std::weak_ptr(round_)](
                            ZkOutcome outcome, std::vector<std::string> ids, const ZnodeStat&) {
                          if (!round.expired() && outcome == ZkOutcome::ok) read(std::move(ids));
                        });
}

void Kafka4Support::read(std::vector<std::string> ids) {
  if (ids.empty()) return conclude("");
  const std::string path = znodes::child_path(znodes::kBrokerIds, ids.back());
  auto on_read = [this, ids = std::move(ids), round = std::weak_ptr(round_)](
                     ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) mutable {
    if (round.expired() || (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)) return;
    const auto broker = znodes::parse_broker(BrokerId(-1), data.value_or(""));
    if (outcome == ZkOutcome::ok && (!broker || !broker->has_kafka4_features))
      return conclude("broker " + ids.back() + " lacks the features of Kafka 4");
    ids.pop_back();
    read(std::move(ids));
  };
  session_.get(path, Watch::no, std::move(on_read));
}

void Kafka4Support::conclude(std::string obstacle) {
  if (obstacle_ == obstacle) return;
  obstacle_ = obstacle;
  if (obstacle.empty())
    log_info("Offering share groups and group configs: every broker has the features of Kafka 4");
  else
    log_info("Not offering share groups and group configs: {}", obstacle);
  report_(std::move(obstacle));
}

}  // namespace quokka
