#include "integration-tests/simulation/link/link_faults.h"

#include <fmt/core.h>

#include <utility>

namespace quokka::simulation {

LinkFaults::LinkFaults(Agenda& agenda, Network& network, std::array<LinkedCluster*, 2> clusters,
                       Trace trace)
    : agenda_(agenda), network_(network), clusters_(clusters), trace_(std::move(trace)) {
  // Each run has its own mix, because a rare fault is frequent in a run that has few others.
  for (int kind = 0; kind <= static_cast<int>(Kind::reset); ++kind)
    if (agenda_.draw.one_in(2)) chosen_.push_back(static_cast<Kind>(kind));
  if (chosen_.empty()) chosen_ = {Kind::kill};
  pace_ = agenda_.draw.span(Duration::millis(700), Duration::seconds(4));
}

void LinkFaults::disturb_for(Duration span) {
  until_ = agenda_.now() + span;
  is_active_ = agenda_.has_long_delays = true;
  ++round_;
  disturb_later();
}

void LinkFaults::heal() {
  trace_("all faults are healed");
  ++round_;
  is_active_ = agenda_.has_long_delays = false;
  network_.mend_all();
  for (const LinkedCluster* cluster : clusters_) {
    for (const auto& broker : cluster->brokers()) {
      broker->lose_zookeeper_writes(0, false);
      broker->reconnect_session();
    }
  }
}

void LinkFaults::disturb_later() {
  const Duration delay_max = agenda_.draw.one_in(4) ? Duration::millis(100) : pace_;
  agenda_.after(agenda_.draw.span({}, delay_max), [this, round = round_] {
    if (round != round_ || agenda_.now() > until_) return;
    disturb(*agenda_.draw.one_of(clusters_));
    disturb_later();
  });
}

void LinkFaults::on_link_stored(LinkedCluster& cluster) {
  if (!is_active_ || agenda_.draw.one_in(2)) return;
  const Duration delay_max = Duration::millis(agenda_.draw.one_in(2) ? 5 : 400);
  agenda_.after(agenda_.draw.span({}, delay_max), [this, &cluster] {
    if (is_active_) disturb(cluster);
  });
}

void LinkFaults::disturb(LinkedCluster& cluster) {
  Draw& draw = agenda_.draw;
  const Kind kind = draw.one_of(chosen_);
  BrokerMachine* broker = draw.one_in(3) ? cluster.controller() : nullptr;
  if (broker == nullptr) broker = draw.one_of(cluster.brokers()).get();
  const Duration span_max = Duration::seconds(draw.one_in(3) ? 10 : 2);
  const Duration span = draw.span(Duration::millis(10), span_max);
  if (kind >= Kind::isolation)
    disturb_network(kind, cluster, broker->host(), span);
  else if (broker->state() != BrokerMachine::State::down)
    disturb_broker(kind, cluster, *broker, span);
}

void LinkFaults::start_later(BrokerMachine& broker, Duration delay) {
  agenda_.after(delay, [&broker] { broker.start(); });
}

void LinkFaults::disturb_broker(Kind kind, LinkedCluster& cluster, BrokerMachine& broker,
                                Duration span) {
  Draw& draw = agenda_.draw;
  ++count_;
  if (kind == Kind::kill_cluster && draw.one_in(3)) {
    for (const auto& each : cluster.brokers()) {
      each->kill();
      start_later(*each, draw.span({}, span));
    }
  } else if (kind == Kind::kill || kind == Kind::kill_cluster) {
    broker.kill();
    start_later(broker, span);
  } else if (kind == Kind::stop) {
    broker.stop();
    start_later(broker, span + Duration::seconds(1));
  } else if (kind == Kind::pause) {
    trace_(fmt::format("{} stands still for {} ms", broker.host(), span.to_millis()));
    if (!broker.is_paused()) broker.pause(span);
  } else if (kind == Kind::session_expiry) {
    trace_("the session of " + broker.host() + " expires");
    broker.expire_session();
  } else if (kind == Kind::zookeeper_cut) {
    trace_(fmt::format("{} loses ZooKeeper for {} ms", broker.host(), span.to_millis()));
    broker.disconnect_session(static_cast<FakeSession::UnderWay>(draw.between(0, 2)));
    agenda_.after(span, [&broker] { broker.reconnect_session(); });
  } else {
    trace_(broker.host() + " loses two writes to ZooKeeper");
    broker.lose_zookeeper_writes(2, draw.one_in(2));
  }
}

void LinkFaults::disturb_network(Kind kind, LinkedCluster& cluster, const std::string& host,
                                 Duration span) {
  Draw& draw = agenda_.draw;
  ++count_;
  if (kind == Kind::separation) return separate_clusters(span);
  if (kind == Kind::isolation) {
    // The other cluster still reaches this broker, and gets its outdated view.
    trace_(fmt::format("{} is cut off from its cluster for {} ms", host, span.to_millis()));
    Ways ways;
    for (const auto& other : cluster.brokers())
      if (other->host() != host)
        ways.insert(ways.end(), {{host, other->host()}, {other->host(), host}});
    return cut_for(ways, span);
  }
  const LinkedCluster& other = *draw.one_of(clusters_);
  const std::string& peer = draw.one_of(other.brokers())->host();
  if (kind == Kind::reset) {
    if (network_.reset_one(host, peer, draw.one_in(2)))
      trace_(fmt::format("a connection between {} and {} is reset", host, peer));
    return;
  }
  trace_(fmt::format("nothing gets from {} to {} for {} ms", host, peer, span.to_millis()));
  cut_for({{host, peer}}, span);
}

void LinkFaults::separate_clusters(Duration span) {
  trace_(fmt::format("the clusters are cut off from each other for {} ms", span.to_millis()));
  Ways ways;
  for (const auto& west : clusters_[0]->brokers())
    for (const auto& east : clusters_[1]->brokers())
      ways.insert(ways.end(), {{west->host(), east->host()}, {east->host(), west->host()}});
  cut_for(ways, span);
}

void LinkFaults::cut_for(const Ways& ways, Duration span) {
  for (const auto& [from, to] : ways) network_.cut(from, to);
  agenda_.after(span, [this, ways] {
    for (const auto& [from, to] : ways) network_.mend(from, to);
  });
}

}  // namespace quokka::simulation
