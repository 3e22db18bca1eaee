#include "integration-tests/simulation/failover_faults.h"

#include <fmt/core.h>

#include "coord/znodes/paths.h"

namespace quokka::simulation {
namespace {

// Forged reports use ids from this one on for witnesses that do not exist.
constexpr int kFirstStranger = 100;

}  // namespace

Duration FailoverFaults::any_span() {
  Draw& draw = around_.agenda.draw;
  const Duration longest = Duration::seconds(draw.one_in(2) ? 3 : 15);
  return draw.span(Duration::millis(50), longest);
}

// The epoch is 0 if the broker is not registered, and no registration has that epoch.
Incarnation FailoverFaults::incarnation_of(int broker) const {
  const BrokerId id(broker);
  return {id, BrokerEpoch(around_.zookeeper.stat(znodes::broker_path(id)).czxid)};
}

void FailoverFaults::accuse(int broker) {
  Draw& draw = around_.agenda.draw;
  accuse_one(broker);
  if (!draw.one_in(4)) return;
  for (int other = 1; other <= shape_.brokers; ++other)
    if (other != broker && draw.one_in(2)) accuse_one(other);
}

void FailoverFaults::accuse_one(int broker) {
  const Duration span = any_span();
  const int64_t kind = around_.agenda.draw.between(1, 6);
  if (kind <= 3) return forge_lost_contact(incarnation_of(broker), span);
  if (kind == 4) return forge_hung_disk(incarnation_of(broker), span);
  BrokerMachine& machine = *brokers_[static_cast<size_t>(broker - 1)];
  around_.trace(fmt::format("{} ignores heartbeats for {} ms", machine.host(), span.to_millis()));
  machine.hold_heartbeats(true);
  around_.agenda.after(span, [&machine] { machine.hold_heartbeats(false); });
}

// A broker at once deletes a forged report that names it as the witness. So real witnesses give
// suspicions of a few milliseconds, and witnesses that do not exist give lasting ones.
void FailoverFaults::forge_lost_contact(Incarnation subject, Duration span) {
  Draw& draw = around_.agenda.draw;
  std::vector<int> others;
  for (int id = 1; id <= shape_.brokers; ++id)
    if (id != subject.id.value) others.push_back(id);
  const int witnesses = draw.one_in(4) ? 1 : 2;
  for (int i = 0; i < witnesses; ++i) {
    const int witness = draw.one_in(2) ? kFirstStranger + i : draw.one_of(others);
    std::erase(others, witness);
    FailureReport report{subject, incarnation_of(witness)};
    report.evidence = draw.one_in(2) ? Evidence::refused : Evidence::silence;
    forge(report, span);
  }
}

void FailoverFaults::forge_hung_disk(Incarnation subject, Duration span) {
  Draw& draw = around_.agenda.draw;
  FailureReport report{subject, subject, Evidence::disk};
  report.disks.directories.emplace_back("/data");
  if (draw.one_in(2)) {
    const PartitionIndex index(static_cast<int32_t>(draw.between(0, shape_.partitions - 1)));
    report.disks.partitions = std::set<TopicPartition>{TopicPartition{shape_.topic, index}};
  }
  forge(report, span);
}

void FailoverFaults::forge(const FailureReport& report, Duration span) {
  const std::string name = znodes::failure_report_name(report);
  const std::string path = znodes::child_path(znodes::kFailureReports, name);
  around_.trace(fmt::format("the report {} is forged for {} ms", name, span.to_millis()));
  ZnodeData content;
  if (report.evidence == Evidence::disk) content = znodes::encode(report.disks);
  around_.zookeeper.put(path, std::move(content));
  forged_.insert(path);
  around_.agenda.after(span, [this, path] { withdraw(path); });
}

// A real report may have taken the name meanwhile. Only real reports are ephemeral.
void FailoverFaults::withdraw(const std::string& path) {
  if (around_.zookeeper.has(path) && around_.zookeeper.stat(path).ephemeral_owner == 0)
    around_.zookeeper.erase(path);
}

void FailoverFaults::cut_connections(int broker) {
  Draw& draw = around_.agenda.draw;
  const std::string& host = brokers_[static_cast<size_t>(broker - 1)]->host();
  const Duration span = any_span();
  const bool is_inbound = !draw.one_in(3);
  const bool is_rejected = draw.one_in(3);
  around_.trace(fmt::format("the brokers' connections {} {} are {} for {} ms",
                            is_inbound ? "to" : "from", host, is_rejected ? "refused" : "dropped",
                            span.to_millis()));
  for (const auto& other : brokers_) {
    if (other->id() == broker) continue;
    const std::string from = is_inbound ? other->host() : host;
    const std::string to = is_inbound ? host : other->host();
    around_.network.block(from, to, is_rejected ? Network::Block::reject : Network::Block::drop);
    around_.agenda.after(span, [this, from, to] { around_.network.unblock(from, to); });
  }
}

void FailoverFaults::heal() {
  for (const std::string& path : forged_) withdraw(path);
  for (const auto& each : brokers_) each->hold_heartbeats(false);
}

}  // namespace quokka::simulation
