#include "broker/net/server.h"

#include <signal.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>

#include "broker/metrics/process_metrics.h"
#include "broker/net/advertised_address.h"
#include "broker/net/connection.h"
#include "broker/net/connection_limits.h"
#include "broker/net/lane.h"
#include "broker/net/listener.h"
#include "broker/net/listening_sockets.h"
#include "broker/net/machine_share.h"
#include "broker/net/pending_logins.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

ServerSettings completed(ServerSettings settings) {
  rlimit files{};
  if (settings.open_files_max < 0 && getrlimit(RLIMIT_NOFILE, &files) == 0)
    settings.open_files_max = static_cast<int64_t>(std::min<rlim_t>(files.rlim_cur, INT32_MAX));
  if (settings.open_files_max >= 0)
    settings.unauthenticated_connections_max = std::clamp<int64_t>(settings.open_files_max / 8, 1, settings.unauthenticated_connections_max);
  return settings;
}

// Whether a socket that is open serves `wanted` as well. What clients are told does not matter to it.
bool is_same_socket(const ListenerSettings& open, const ListenerSettings& wanted) {
  return open.name == wanted.name && open.host == wanted.host && open.port == wanted.port && open.security_protocol == wanted.security_protocol &&
         open.one_family == wanted.one_family;
}

}  // namespace

struct Server::Core {
  using Listeners = std::vector<std::shared_ptr<Listener>>;

  Core(ServerSettings given, ServedKeys apis, Ports ports)
      : settings(completed(std::move(given))),
        served(std::move(apis)),
        budget(
            std::make_shared<RequestBudget>(settings.queued_max_request_bytes > 0 ? settings.queued_max_request_bytes : usable_memory_bytes() / 8)),
        context{settings, served, ports.pool, ports.handshake_pool, ports.cold_reads, ports.handler, ports.metrics, budget,
                ports.refusals, ports.loads},
        limits(std::make_shared<ConnectionLimits>(settings.connections)),
        logins(std::make_shared<PendingLogins>(settings.unauthenticated_connections_max, settings.authentication_min)),
        loops(ports.loops) {
    use_loops(loops.size());
    collector = ports.metrics.collect([this](MetricSink& sink) { collect(sink); });
    ports.metrics.gauge("kafka_network_SocketServer", "MemoryPoolUsed", {}, [b = budget] { return static_cast<double>(b->used()); });
    ports.metrics.gauge("kafka_network_SocketServer", "MemoryPoolAvailable", {}, [b = budget] { return static_cast<double>(b->available()); });
  }

  ~Core() { context.metrics.remove_collector(collector); }

  void collect(MetricSink& sink) EXCLUDES(mutex) {
    const MonoTime now = loops.at(0).now();
    double idle = 0, requests = 0, responses = 0;
    const std::vector<Lane*> all = every_lane();
    for (const Lane* lane : all) {
      idle += lane->idle_share(now) / static_cast<double>(all.size());
      requests += static_cast<double>(lane->requests_waiting);
      responses += static_cast<double>(lane->responses_waiting);
    }
    // One loop does what Kafka's network and request handler threads do.
    sink.sample("kafka_server_KafkaRequestHandlerPool", "OneMinuteRate", label_text("RequestHandlerAvgIdlePercent", {}), idle);
    sink.gauge("kafka_network_SocketServer", "NetworkProcessorAvgIdlePercent", {}, idle);
    sink.gauge("kafka_network_RequestChannel", "RequestQueueSize", {}, requests);
    sink.gauge("kafka_network_RequestChannel", "ResponseQueueSize", {}, responses);
    std::vector<std::string> names, secure_names;
    {
      MutexLock lock(mutex);
      for (const auto& listener : listeners) {
        const ListenerSettings& of = listener->settings();
        if (std::ranges::count(names, of.name) > 0) continue;  // a listener may have an IPv4 and an IPv6 entry
        names.push_back(of.name);
        if (of.tls || of.sasl) secure_names.push_back(of.name);
      }
    }
    limits->collect(sink, now);
    logins->collect(sink, secure_names);
    context.connections->collect(sink, names, now);
    // The node cannot report these, because it also runs in the simulation, which has no process of its own.
    collect_disk_bytes(sink);
  }

  std::vector<Lane*> every_lane() EXCLUDES(mutex) {
    MutexLock lock(mutex);
    std::vector<Lane*> all;
    for (const auto& lane : lanes) all.push_back(lane.get());
    return all;
  }

  void start_lane(Lane* lane) {
    // What is admitted is looked up there, so that an admit_all() in between is not missed.
    lane->loop.post([this, lane] { lane->start(admitted()); });
  }
  const ServedKeys* admitted() EXCLUDES(mutex) {
    MutexLock lock(mutex);
    return first.empty() || admits_all ? nullptr : &first;
  }

  void use_loops(size_t count) EXCLUDES(mutex);

  struct Change {
    Listeners listeners;  // in the order wanted; those that are open already among them
    Listeners opened, removed;
  };
  // Binds what is new. With `listens` false it only finds out whether that is possible.
  Result<Change> open(const std::vector<ListenerSettings>& wanted, bool listens) EXCLUDES(mutex);

  // On the pool: a name server may take its time.
  static void check(const std::shared_ptr<Listener>& listener, ListenerSettings of) {
    if (of.advertised_port == 0) of.advertised_port = listener->port();
    AdvertisedAddress found = check_advertised(of, listener->port(), Duration::seconds(5));
    const std::string bound = host_and_port(of.host, listener->port());
    if (found.problem.empty())
      log_info("Listener {} awaits connections on {}. Its address in advertised.listeners, {}:{}, can be reached", of.name, bound, of.advertised_host,
               of.advertised_port);
    else
      log_warn("Listener {} on {}: {}", of.name, bound, found.problem);
    listener->loop().post([listener, of, addresses = std::move(found.addresses)]() mutable { listener->set_advertised(of, std::move(addresses)); });
  }

  const ServerSettings settings;
  const ServedKeys served;
  const std::shared_ptr<RequestBudget> budget;
  const ServerContext context;
  const std::shared_ptr<ConnectionLimits> limits;
  const std::shared_ptr<PendingLogins> logins;
  EventLoops& loops;
  uint64_t collector = 0;
  // By the thread that sets the listeners.
  size_t listeners_opened = 0;          // each accepts on the next loop
  std::vector<ListenerSettings> asked;  // the last time

  Mutex mutex;
  bool started GUARDED_BY(mutex) = false, admits_all GUARDED_BY(mutex) = false, stopped GUARDED_BY(mutex) = false;
  ServedKeys first GUARDED_BY(mutex);  // constant from start() on
  std::vector<std::unique_ptr<Lane>> lanes GUARDED_BY(mutex);
  std::vector<Lane*> lanes_in_use GUARDED_BY(mutex);  // they get the new connections
  Listeners listeners GUARDED_BY(mutex);
  Listeners removed GUARDED_BY(mutex);  // until close_removed_listeners()
};

void Server::Core::use_loops(size_t count) {
  std::vector<std::unique_ptr<Lane>> added;
  for (size_t i = every_lane().size(); i < count; ++i) added.push_back(std::make_unique<Lane>(loops.at(i), context));
  std::vector<Lane*> to_start, in_use;
  Listeners told;
  {
    MutexLock lock(mutex);
    if (stopped) return;
    for (auto& lane : added) {
      if (started) to_start.push_back(lane.get());
      lanes.push_back(std::move(lane));
    }
    for (size_t i = 0; i < count; ++i) in_use.push_back(lanes[i].get());
    if (in_use == lanes_in_use) return;
    lanes_in_use = in_use;
    told = listeners;
  }
  for (Lane* lane : to_start) start_lane(lane);
  for (const auto& listener : told) listener->loop().post([listener, in_use] { listener->set_lanes(in_use); });
  if (!told.empty()) log_info("New connections are spread over {} event loops", count);
}

Result<Server::Core::Change> Server::Core::open(const std::vector<ListenerSettings>& wanted, bool listens) {
  Change change;
  std::vector<Lane*> in_use;
  {
    MutexLock lock(mutex);
    change.removed = listeners;
    in_use = lanes_in_use;
  }
  for (const ListenerSettings& each : wanted) {
    QUOKKA_CHECK(each.security_protocol == "PLAINTEXT" || each.tls || each.sasl, "a listener without the security that its protocol promises");
    const auto open =
        std::find_if(change.removed.begin(), change.removed.end(), [&](const auto& listener) { return is_same_socket(listener->settings(), each); });
    if (open != change.removed.end()) {
      change.listeners.push_back(*open);
      change.removed.erase(open);
      continue;
    }
    Lane& home = *in_use[(listeners_opened + change.opened.size()) % in_use.size()];
    change.opened.push_back(std::make_shared<Listener>(each, settings, in_use, home, limits, logins));
    change.listeners.push_back(change.opened.back());
  }
  // A new listener may take over the port of one that goes.
  const bool shares_ports = !change.opened.empty() && !change.removed.empty();
  for (const auto& listener : change.removed) listener->share_port(shares_ports);
  Status bound;
  for (const auto& listener : change.opened)
    if (bound) bound = listener->bind(shares_ports, listens);
  if (bound && listens) return change;
  for (const auto& listener : change.removed) listener->share_port(false);
  if (!bound) return bound.error();
  return change;
}

Server::Server(ServerSettings settings, ServedKeys served, Ports ports)
    : core_(std::make_unique<Core>(std::move(settings), std::move(served), ports)) {
  // A peer that has gone must be an error of sendfile, which knows no MSG_NOSIGNAL.
  ::signal(SIGPIPE, SIG_IGN);
}

Server::~Server() = default;

Result<std::vector<uint16_t>> Server::set_listeners(const std::vector<ListenerSettings>& wanted) {
  const Result<Core::Change> change = core_->open(wanted, true);
  if (!change) return change.error();
  for (const ListenerSettings& each : wanted) core_->limits->add_listener(each.name, each.inter_broker);
  bool accepts = false;
  {
    MutexLock lock(core_->mutex);
    if (core_->stopped) return Error{ErrorCode::BROKER_NOT_AVAILABLE, "the broker stops"};
    core_->listeners = change->listeners;
    core_->removed.insert(core_->removed.end(), change->removed.begin(), change->removed.end());
    accepts = core_->started;
  }
  core_->listeners_opened += change->opened.size();
  std::vector<uint16_t> ports;
  for (size_t i = 0; i < wanted.size(); ++i) {
    const std::shared_ptr<Listener>& listener = change->listeners[i];
    ports.push_back(listener->port());
    if (!accepts) continue;
    listener->loop().post([listener] { listener->start(); });
    const bool is_new = std::find(core_->asked.begin(), core_->asked.end(), wanted[i]) == core_->asked.end();
    if (is_new && !wanted[i].advertised_host.empty()) core_->context.pool.run([listener, of = wanted[i]] { Core::check(listener, of); });
  }
  core_->asked = wanted;
  return ports;
}

Status Server::try_listeners(const std::vector<ListenerSettings>& wanted) {
  const Result<Core::Change> change = core_->open(wanted, false);
  return change ? Status() : change.error();
}

void Server::close_removed_listeners(Duration deadline) {
  Core::Listeners removed, left;
  {
    MutexLock lock(core_->mutex);
    removed.swap(core_->removed);
    left = core_->listeners;
  }
  for (const auto& listener : removed) {
    const std::string& name = listener->settings().name;
    const bool has_moved = std::any_of(left.begin(), left.end(), [&](const auto& each) { return each->settings().name == name; });
    listener->loop().post([core = core_.get(), listener, left, has_moved, deadline] {
      listener->stop();
      for (const auto& each : left) each->share_port(false);
      if (has_moved) return;
      const std::string& gone = listener->settings().name;
      core->limits->remove_listener(gone);
      log_info("Listener {} is closed, and so are its connections", gone);
      for (Lane* lane : core->every_lane()) lane->loop.post([lane, gone, deadline] { lane->drain_listener(gone, deadline); });
    });
  }
}

void Server::start(ServedKeys first) {
  Core::Listeners listeners;
  {
    MutexLock lock(core_->mutex);
    core_->first = std::move(first);
    core_->started = true;
    listeners = core_->listeners;
  }
  for (Lane* lane : core_->every_lane()) core_->start_lane(lane);
  for (const auto& listener : listeners) {
    listener->loop().post([listener] { listener->start(); });
    if (!listener->settings().advertised_host.empty()) core_->context.pool.run([listener] { Core::check(listener, listener->settings()); });
  }
}

void Server::admit_all() {
  {
    MutexLock lock(core_->mutex);
    core_->admits_all = true;
  }
  for (Lane* lane : core_->every_lane()) lane->loop.post([lane] { lane->admit_all(); });
}

void Server::stop(Duration deadline, Task done) {
  struct Stopping {
    std::atomic<size_t> lanes_left;
    Task done;
  };
  Core::Listeners listeners;
  {
    MutexLock lock(core_->mutex);
    core_->stopped = true;
    listeners = core_->listeners;
    listeners.insert(listeners.end(), core_->removed.begin(), core_->removed.end());
  }
  const std::vector<Lane*> lanes = core_->every_lane();
  auto stopping = std::make_shared<Stopping>();
  stopping->lanes_left = lanes.size();
  stopping->done = std::move(done);
  for (const auto& listener : listeners) listener->loop().post([listener] { listener->stop(); });
  for (Lane* lane : lanes) {
    lane->loop.post([lane, stopping, deadline] {
      lane->drain([stopping] {
        if (--stopping->lanes_left == 0) stopping->done();
      });
      lane->loop.call_after(deadline, [lane] { lane->close_all("the broker stops and does not wait any longer"); });
    });
  }
}

void Server::use_loops(int count) { core_->use_loops(core_->loops.grow(count)); }

void Server::set_connection_limits(ConnectionSettings settings) { core_->limits->set(std::move(settings)); }

void Server::set_ip_connection_rate(const std::optional<std::string>& address, std::optional<int32_t> per_second) {
  core_->limits->set_ip_rate(address, per_second);
}

size_t Server::connections() const { return static_cast<size_t>(core_->limits->total()); }

int64_t Server::queued_request_bytes() const { return core_->budget->used(); }

}  // namespace quokka
