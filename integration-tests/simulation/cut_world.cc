#include "integration-tests/simulation/cut_world.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "coord/controller/election.h"
#include "coord/znodes/paths.h"
#include "integration-tests/simulation/quiet_cluster.h"

namespace quokka::simulation {
namespace {

constexpr Duration kPromisedOutage = Duration::seconds(10);
constexpr Duration kDefaultSessionTimeout = Duration::seconds(18);

class CutWorld {
 public:
  CutWorld(uint64_t seed, bool trace)
      : brokers_(3 + static_cast<int>(seed % 4)),
        minimum_(1 + seed % 5 * 3 / 5),
        trace_(trace),
        cluster_(seed, brokers_, minimum_) {}

  CutReport run() {
    cluster_.network().back_off_retransmissions();
    cluster_.run_for(draw().span(Duration::seconds(1), Duration::seconds(2)));
    if (draw().one_in(2)) fail_brokers();
    draw_cuts();
    check_promise();
    // The sessions of the failed brokers expire meanwhile.
    if (!failed_.empty()) check_promise();
    cluster_.network().mend_all();
    draw_cuts();
    check_promise();
    cluster_.network().mend_all();
    for (const int id : failed_) {
      cluster_.broker(id).reconnect_session();
      cluster_.broker(id).start();
    }
    cluster_.finish();
    const Agenda& agenda = cluster_.agenda();
    return {counts_, cluster_.violation(), agenda.fingerprint(), agenda.events(),
            agenda.now() - MonoTime()};
  }

 private:
  Draw& draw() { return cluster_.agenda().draw; }
  size_t registered() {
    return cluster_.zookeeper().children(std::string(znodes::kBrokerIds)).size();
  }
  void trace(const std::string& text) const {
    if (trace_) fmt::print(stderr, "{} ms: {}\n", cluster_.now().us / 1000, text);
  }

  void fail_brokers() {
    for (int id = 1; id <= brokers_; ++id) {
      if (!draw().one_in(3)) continue;
      failed_.insert(id);
      BrokerMachine& machine = cluster_.broker(id);
      const int64_t kind = draw().between(1, 4);
      trace(machine.host() + (kind == 1   ? " is killed"
                              : kind == 2 ? " freezes"
                                          : " loses ZooKeeper"));
      if (kind == 1) machine.kill();
      if (kind == 2) machine.pause(Duration::seconds(60));
      if (kind >= 3) lose_zookeeper(machine);
    }
  }

  // As with the real client, the broker notices the silence after two thirds of the timeout.
  void lose_zookeeper(BrokerMachine& machine) {
    machine.hold_session(true);
    cluster_.agenda().after({kDefaultSessionTimeout.us * 2 / 3}, [&machine] {
      machine.disconnect_session(FakeSession::UnderWay::lost);
      machine.hold_session(false);
    });
    cluster_.agenda().after(kDefaultSessionTimeout, [&machine] { machine.expire_session(); });
  }

  void draw_cuts() {
    cuts_.clear();
    const int64_t percent = draw().between(0, 60);
    const bool is_symmetric = draw().one_in(2), has_rejections = draw().one_in(3);
    for (int from = 1; from <= brokers_; ++from)
      for (int to = 1; to <= brokers_; ++to)
        if (from != to && (is_symmetric && to < from ? cuts_.contains({to, from})
                                                     : draw().between(1, 100) <= percent))
          cuts_.emplace(from, to);
    const Duration spread = Duration::seconds(draw().one_in(2) ? 6 : 0);
    for (const auto& [from, to] : cuts_) {
      cluster_.run_for(draw().span({}, {spread.us / std::ssize(cuts_)}));
      const bool rejects = has_rejections && draw().one_in(2);
      trace(fmt::format("{} -> {} is {}", from, to, rejects ? "rejected" : "dropped"));
      cluster_.network().block(cluster_.broker(from).host(), cluster_.broker(to).host(),
                               rejects ? Network::Block::reject : Network::Block::drop);
    }
  }

  // Returns one of min.insync.replicas replicas that reach each other and ZooKeeper.
  std::optional<int> find_connected_replica(const Replicas& isr) const {
    for (size_t subset = 1; subset < size_t{1} << isr.size(); ++subset) {
      std::set<int> members;
      for (size_t i = 0; i < isr.size(); ++i)
        if ((subset >> i & 1) != 0 && !failed_.contains(isr[i].value)) members.insert(isr[i].value);
      const auto is_inside = [&](const auto& cut) {
        return members.contains(cut.first) && members.contains(cut.second);
      };
      if (members.size() >= minimum_ && std::ranges::none_of(cuts_, is_inside))
        return *members.begin();
    }
    return std::nullopt;
  }

  void check_promise() {
    const MonoTime began = cluster_.now();
    std::map<TopicPartition, WriteProbe*> probes;
    for (const auto& [name, state] : cluster_.observer().states()) {
      trace(fmt::format("{} has leader {} and ISR {}", name.str(), state.leader.value,
                        str(state.isr)));
      const std::optional<int> replica = find_connected_replica(state.isr);
      if (!replica) continue;
      probes[name] = &cluster_.add_probe();
      probes[name]->start(name.partition.value, *replica, Duration::millis(250));
    }
    cluster_.run_for({kPromisedOutage.us / 2});
    // The expiry of a session is a new event, which may move leaders again.
    const size_t members = registered();
    cluster_.run_for({kPromisedOutage.us / 2});
    const auto settled = cluster_.observer().states();
    cluster_.run_for(Duration::seconds(5));
    for (const auto& [name, probe] : probes) {
      probe->finish();
      const Duration outage = probe->longest_pause_since(began);
      counts_ += {1, outage};
      if (outage > kPromisedOutage)
        cluster_.violated(fmt::format("Availability: {} takes no write for {} ms", name.str(),
                                      outage.to_millis()));
      const BrokerId leader = settled.at(name).leader;
      if (cluster_.observer().states().at(name).leader != leader && registered() == members)
        cluster_.violated(fmt::format("Settled: the leader of {} still changes", name.str()));
    }
  }

  const int brokers_;
  const size_t minimum_;  // min.insync.replicas
  const bool trace_;
  QuietCluster cluster_;
  std::set<int> failed_;
  std::set<std::pair<int, int>> cuts_;
  CutCounts counts_;
};

}  // namespace

CutCounts& CutCounts::operator+=(const CutCounts& other) {
  promises += other.promises;
  longest_outage = std::max(longest_outage, other.longest_outage);
  return *this;
}

std::string CutCounts::str() const {
  return fmt::format("{} partitions had to take writes, and the longest outage was {} ms", promises,
                     longest_outage.to_millis());
}

CutReport run_cut_seed(uint64_t seed, bool trace) { return CutWorld(seed, trace).run(); }

}  // namespace quokka::simulation
