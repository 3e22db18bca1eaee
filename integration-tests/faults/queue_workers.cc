#include "integration-tests/faults/queue_workers.h"

#include <fmt/format.h>

#include <list>
#include <random>
#include <stdexcept>

#include "integration-tests/queues/share_client.h"
#include "integration-tests/simulation/queue/queue_member.h"
#include "protocol/client/tcp_streams.h"
#include "protocol/client/waiting_loop.h"

namespace quokka {
namespace {

constexpr Duration kWorkersLock = Duration::seconds(4), kWorkersPatience = Duration::seconds(60);
// Each lost response may have used up a delivery. A high limit keeps them from excusing a loss.
constexpr int16_t kWorkersDeliveryLimit = 10;

struct WorkersRandom final : Random {
  explicit WorkersRandom(uint32_t seed) : engine(seed) {}
  uint64_t next() override { return engine(); }
  std::mt19937_64 engine;
};

Anomaly anomaly_of(QueueViolation::Kind kind) {
  switch (kind) {
    case QueueViolation::Kind::lost:
      return Anomaly::not_given;
    case QueueViolation::Kind::two_holders:
      return Anomaly::two_holders;
    case QueueViolation::Kind::delivered_again:
      return Anomaly::delivered_again;
    case QueueViolation::Kind::uncommitted:
      return Anomaly::phantom;
    case QueueViolation::Kind::delivery_count:
      return Anomaly::wrong_delivery_count;
  }
  return Anomaly::phantom;
}

}  // namespace

BrokerKeys QueueWorkers::broker_keys() {
  return {{"group.share.min.record.lock.duration.ms", "1000"},
          {"group.share.record.lock.duration.ms", std::to_string(kWorkersLock.to_millis())},
          {"group.share.delivery.count.limit", std::to_string(kWorkersDeliveryLimit)},
          {"group.share.min.heartbeat.interval.ms", "500"},
          {"group.share.heartbeat.interval.ms", "800"},
          {"group.share.min.session.timeout.ms", "6000"},
          {"group.share.session.timeout.ms", "6000"},
          {"share.coordinator.state.topic.num.partitions", "1"},
          {"share.coordinator.state.topic.prune.interval.ms", "3000"},
          {"share.coordinator.snapshot.update.records.per.snapshot", "50"}};
}

QueueWorkers::QueueWorkers(LocalCluster& cluster, std::string topic, uint32_t seed)
    : topic_(std::move(topic)), checker_(kWorkersLock, kWorkersDeliveryLimit) {
  set_group_configs(cluster, group, {{"share.auto.offset.reset", "earliest"}});
  std::map<int, std::string> addresses;
  for (const int id : cluster.broker_ids()) addresses[id] = cluster.address(id);
  thread_ = std::thread([this, addresses, seed] { run(addresses, seed); });
  if (wait_for_progress(static_cast<int>(kWorkersPatience.to_millis()))) return;
  phase_ = Phase::abandoned;
  thread_.join();
  throw std::runtime_error("the share group does not begin to work: " + last_error_);
}

QueueWorkers::~QueueWorkers() {
  phase_ = Phase::abandoned;
  if (thread_.joinable()) thread_.join();
}

void QueueWorkers::run(const std::map<int, std::string>& addresses, uint32_t seed) {
  WaitingLoop loop;
  TcpStreams streams(loop.io_context(), loop);
  WorkersRandom random(seed);
  QueueClient client{loop, streams, random, checker_, group, {topic_}, {}, Duration::millis(60)};
  for (const auto& [id, address] : addresses) {
    const HostPort server = parse_servers(address)->front();
    client.brokers[id].host = server.host;
    client.brokers[id].port = server.port;
    client.brokers[id].client_id = "queue-workers";
  }
  std::list<QueueMember> consumers;
  for (int i = 0; i < 3; ++i) consumers.emplace_back(client, fmt::format("worker{}", i));
  const auto work = [&] {
    loop.run_until([] { return false; }, Duration::millis(100));
    accepted_ = static_cast<int64_t>(checker_.counts().accepted);
  };
  while (phase_ == Phase::working) work();
  if (phase_ == Phase::draining) {
    for (const QueuedRecord& record : committed_) checker_.on_committed(record);
    client.is_draining = true;
    const MonoTime deadline = loop.now() + kWorkersPatience;
    while (!checker_.is_drained() && loop.now() < deadline) work();
  }
  last_error_ = client.last_error;
}

bool QueueWorkers::wait_for_progress(int timeout_ms) const {
  const int64_t wanted = accepted_ + 300;
  return eventually(timeout_ms, [&] { return accepted_ >= wanted; });
}

std::string QueueWorkers::str() const {
  return thread_.joinable() ? fmt::format("{} accepted", achieved()) : checker_.counts().str();
}

// check_history() requires that the final read has every acknowledged record.
std::vector<std::string> QueueWorkers::stop(const History& first) {
  for (const Polled& record : first.final_read) {
    committed_.push_back({{topic_, PartitionIndex(record.partition)}, Offset(record.offset)});
  }
  phase_ = Phase::draining;
  thread_.join();
  if (checker_.is_drained()) return {};
  return {"the share group does not drain its queue; the last error: " + last_error_};
}

Findings QueueWorkers::judge(const History&) const {
  Findings findings;
  for (const QueueViolation& each : checker_.violations()) {
    findings.add(anomaly_of(each.kind), each.text);
  }
  return findings;
}

}  // namespace quokka
