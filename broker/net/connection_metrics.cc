#include "broker/net/connection_metrics.h"

#include <algorithm>

namespace quokka {

ClientSoftware ClientSoftware::of(const Peer& peer) {
  if (peer.software_name.empty()) return {};
  return {peer.software_name.substr(0, kLengthMax), peer.software_version.substr(0, kLengthMax)};
}

void ConnectionMetrics::OfListener::leave(const ClientSoftware& counted) {
  if (--by_software[counted] == 0) by_software.erase(counted);
}

void ConnectionMetrics::on_opened(const std::string& listener, MonoTime now) {
  MutexLock lock(mutex_);
  OfListener& of = listeners_[listener];
  ++of.opened;
  of.open_rate.record(1, now);
  ++of.by_software[ClientSoftware()];
}

ClientSoftware ConnectionMetrics::on_software_named(const std::string& listener,
                                                    const ClientSoftware& counted,
                                                    ClientSoftware named) {
  MutexLock lock(mutex_);
  OfListener& of = listeners_[listener];
  of.leave(counted);
  if (of.by_software.size() >= ClientSoftware::kDistinctMax && !of.by_software.contains(named))
    named = ClientSoftware::other();
  ++of.by_software[named];
  return named;
}

void ConnectionMetrics::on_closed(const std::string& listener, const ClientSoftware& counted,
                                  MonoTime now) {
  MutexLock lock(mutex_);
  OfListener& of = listeners_[listener];
  ++of.closed;
  of.close_rate.record(1, now);
  of.leave(counted);
}

void ConnectionMetrics::on_authentication_failed(const std::string& listener) {
  MutexLock lock(mutex_);
  ++listeners_[listener].failed_authentications;
}

void ConnectionMetrics::on_accept_paused(const std::string& listener, Duration pause) {
  MutexLock lock(mutex_);
  Duration& paused = listeners_[listener].paused;
  paused = paused + pause;
}

void ConnectionMetrics::collect(MetricSink& sink, const std::vector<std::string>& listeners,
                                MonoTime now) {
  constexpr std::string_view kFamily = "kafka_server_socket_server_metrics";
  MutexLock lock(mutex_);
  std::erase_if(listeners_, [&](const auto& each) {
    return each.second.by_software.empty() && !std::ranges::contains(listeners, each.first);
  });
  for (const std::string& listener : listeners) {
    OfListener& of = listeners_[listener];
    const Labels labels{{"listener", listener}};
    sink.gauge(kFamily, "connection-count", labels, static_cast<double>(of.opened - of.closed));
    sink.gauge(kFamily, "connection-creation-total", labels, static_cast<double>(of.opened));
    sink.gauge(kFamily, "connection-creation-rate", labels, of.open_rate.per_second(now));
    sink.gauge(kFamily, "connection-close-total", labels, static_cast<double>(of.closed));
    sink.gauge(kFamily, "connection-close-rate", labels, of.close_rate.per_second(now));
    sink.gauge(kFamily, "failed-authentication-total", labels,
               static_cast<double>(of.failed_authentications));
    // Despite its name, Kafka's meter counts nanoseconds.
    sink.sample("kafka_network_Acceptor", "Count", label_text("AcceptorBlockedPercent", labels),
                static_cast<double>(of.paused.us) * 1000);
    for (const auto& [software, connections] : of.by_software) {
      Labels with_software = software.labels();
      with_software.push_back(labels.front());
      sink.gauge(kFamily, "connections", with_software, static_cast<double>(connections));
    }
  }
}

}  // namespace quokka
