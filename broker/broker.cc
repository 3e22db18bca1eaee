#include "broker/broker.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/admin/admin_endpoint.h"
#include "broker/admin/health_port.h"
#include "broker/admin/metrics_page.h"
#include "broker/admin/serving_probe.h"
#include "broker/config/config_key.h"
#include "broker/config/control_plane.h"
#include "broker/net/connection_limit_updater.h"
#include "broker/dashboard/balance_page.h"
#include "broker/dashboard/dashboard.h"
#include "broker/dashboard/detail_pages.h"
#include "broker/dashboard/group_pages.h"
#include "broker/dashboard/insight_pages.h"
#include "broker/dashboard/links_page.h"
#include "broker/disk/cold_read_pool.h"
#include "broker/disk/posix_disk.h"
#include "broker/handlers/dispatch.h"
#include "broker/insight/insight.h"
#include "broker/metrics/traffic.h"
#include "broker/net/listening_sockets.h"
#include "broker/net/machine_share.h"
#include "broker/net/server.h"
#include "broker/node/node.h"
#include "broker/replica/replica_table.h"
#include "broker/runtime/low_priority_pool.h"
#include "broker/runtime/remote_threads.h"
#include "broker/runtime/source_streams.h"
#include "broker/security/current_security.h"
#include "broker/start_summary.h"
#include "broker/subsystem/node_context.h"
#include "coord/causes/setting_causes.h"
#include "coord/session/zookeeper_client.h"
#include "protocol/base/log.h"
#include "protocol/client/sasl_streams.h"
#include "protocol/client/tcp_streams.h"

namespace quokka {

namespace {

// Of connections that have still to send answers.
constexpr Duration kStopDeadline = Duration::seconds(10), kStopExpected = Duration::seconds(1);

bool is_for_brokers(const ListenerEndpoint& bound, const Listeners& listeners) {
  return bound.listener == listeners.inter_broker || bound.listener == listeners.control_plane;
}

// With an authorizer, the operation ClusterAction decides. Without one, a plain listener for clients accepts inter-broker requests only from the
// registered brokers that use it (InterBrokerGate).
bool takes_brokers(const ListenerEndpoint& bound, const Listeners& listeners, bool has_authorizer) {
  return is_for_brokers(bound, listeners) || has_authorizer || bound.protocol != SecurityProtocol::PLAINTEXT;
}

std::vector<ListenerSettings> listener_settings(const Listeners& listeners, const SecurityByListener& security, bool has_authorizer) {
  std::vector<ListenerSettings> all;
  for (const ListenerEndpoint& bound : listeners.bound) {
    ListenerSettings& settings = all.emplace_back();
    settings.name = bound.listener;
    settings.host = bound.host;
    settings.port = bound.port;
    settings.security_protocol = name(bound.protocol);
    settings.one_family = bound.port != 0 && std::count_if(listeners.bound.begin(), listeners.bound.end(),
                                                           [&](const ListenerEndpoint& each) { return each.port == bound.port; }) > 1;
    settings.inter_broker = is_for_brokers(bound, listeners);
    settings.takes_brokers = takes_brokers(bound, listeners, has_authorizer);
    const ListenerSecurity& secured = security.at(bound.listener);
    settings.tls = secured.tls;
    settings.names = secured.names;
    settings.sasl = secured.sasl;
    for (const ListenerEndpoint& each : listeners.advertised) {
      if (each.listener != bound.listener) continue;
      settings.advertised_host = each.host;
      settings.advertised_port = each.port;
    }
  }
  return all;
}

ServerSettings server_settings(const BrokerConfig& config, ConnectionSettings limits) {
  ServerSettings settings;
  settings.socket_listen_backlog_size = config.socket_listen_backlog_size;
  settings.socket_send_buffer_bytes = config.socket_send_buffer_bytes;
  settings.socket_receive_buffer_bytes = config.socket_receive_buffer_bytes;
  settings.socket_request_max_bytes = config.socket_request_max_bytes;
  settings.queued_max_request_bytes = config.queued_max_request_bytes;
  settings.connections_max_idle = Duration::millis(config.connections_max_idle_ms);
  settings.connections = std::move(limits);
  settings.unauthenticated_connections_max = config.quokka_connections_unauthenticated_max;
  if (config.quokka_requests_in_flight_max > 0) settings.requests_in_flight_max = static_cast<size_t>(config.quokka_requests_in_flight_max);
  if (config.quokka_connection_bytes_max > 0) settings.connection_bytes_max = static_cast<size_t>(config.quokka_connection_bytes_max);
  return settings;
}

// The TLS and SASL state of connections to the control plane listeners of brokers. nullptr if there is no such listener.
Result<std::unique_ptr<CurrentSecurity>> control_plane_security(const LoadedConfig& loaded) {
  const std::optional<Listeners> listeners = control_plane_of(loaded.config.listeners);
  if (!listeners) return std::unique_ptr<CurrentSecurity>();
  if (const auto usable = security_of_peers(loaded.sources, *listeners); !usable)
    return invalid_config("control.plane.listener.name=" + listeners->inter_broker + ": " + usable.error().message);
  return std::make_unique<CurrentSecurity>(loaded.sources, *listeners);
}

}  // namespace

// The node's ports, as production has them. Members that run tasks of others are declared before them, so that they are destroyed after them; the
// loops are stopped before anything is destroyed.
struct Broker::Parts final : public CallSource {
  explicit Parts(LoadedConfig loaded);

  void start(Function<void(Status)> started, Function<void(std::string)> failed);
  void stop();

  Result<std::vector<ListenerEndpoint>> listen(const Listeners& listeners, CallHandler& handler, Registry& metrics) override;
  Result<std::vector<ListenerEndpoint>> set_listeners(const Listeners& listeners) override;
  Status try_listeners(const Listeners& listeners, const ConfigSources& wanted) override {
    const Result<SecurityByListener> secured = security.of(listeners, wanted, node.credentials());
    return secured ? server->try_listeners(listener_settings(listeners, *secured, config.has_authorizer)) : secured.error();
  }
  void close_removed_listeners() override { server->close_removed_listeners(kStopDeadline); }
  void follow_security() override;
  void prepare_inter_broker_security() override {
    security.follow(node.current_config()->sources, coordination.wall_now());
    security.certificates().look(coordination.wall_now());
    security.certificates().renew_token(coordination.wall_now());
  }
  Status try_security(const ConfigSnapshot& wanted) override;
  void start() override { server->start(keys_served_first()); }
  void admit_clients() override { server->admit_all(); }
  void reconfigure(const BrokerConfig& now) override;
  void limit_connections_of(const std::optional<std::string>& address, std::optional<int32_t> per_second) override {
    connection_limits.set_creation_rate(address, per_second, *server);
  }
  void stop(Task done) override;
  NodePorts node_ports();
  // The streams with the login of brokers, if they need one.
  Streams& with_login(Streams& plain, Loop& loop, const PeerSecurity& peers);
  // Calls `action` with the security of the inter-broker connections and listeners, and with that of the control plane connections.
  void for_each_security(const std::function<void(CurrentSecurity&)>& action);
  void look_at_certificates();
  void renew_tokens(Duration delay);
  void sample_history();
  bool is_serving();
  Status start_health();
  Status start_admin();
  void make_detail_pages();

  // What the ports are made by.
  const BrokerConfig config;
  CurrentSecurity security;
  const Result<std::unique_ptr<CurrentSecurity>> control_plane;  // an error fails the start
  bool started = false, stopped = false;
  MonoTime exec_at;

  SystemRandom random;
  PosixDisk disk;
  ThreadPool pool;
  ThreadPool control_thread{1, SIZE_MAX, "control"};
  ThreadPool read_threads;
  ColdReadPool cold_reads{read_threads};
  ThreadPool validation_threads{usable_cores(), SIZE_MAX, "validate"};
  ThreadPool metadata_threads{usable_cores(), SIZE_MAX, "metadata"};
  ThreadPool expansion_threads{usable_cores(), SIZE_MAX, "expand"};
  ThreadPool conversion_threads{usable_cores(), SIZE_MAX, "convert"};
  // Nice values have no effect on a cgroup's CPU quota, so a storm must leave a part of it to the loops.
  ThreadPool handshake_threads{std::max(1, usable_cores() / 2), SIZE_MAX, "handshake"};
  LowPriorityPool handshake_pool{handshake_threads, LowPriorityPool::kSlightly};
  LowPriorityPool validation_pool{validation_threads, LowPriorityPool::kSlightly}, metadata_pool{metadata_threads}, expansion_pool{expansion_threads};
  LowPriorityPool conversion_pool{conversion_threads};
  const Result<std::unique_ptr<RemoteThreads>> remote = RemoteThreads::open(config);  // an error fails the start
  ConnectionLimitUpdater connection_limits{pool};
  EventLoops loops;
  EventLoop coordination{"zookeeper"};
  std::vector<std::unique_ptr<TcpStreams>> loop_streams;
  TcpStreams coordination_streams{coordination.io_context(), coordination, NameLookups::shared(), -1, security.peers().tls};
  std::unique_ptr<TcpStreams> control_plane_streams;
  std::vector<std::unique_ptr<SaslStreams>> sasl_streams;
  SourceStreamOpener source_streams;
  Node node;

  std::unique_ptr<Server> server;
  std::unique_ptr<Dashboard> dashboard;
  std::unique_ptr<DetailPages> detail_pages;
  // These threads decompress records and format the dashboard's topic and broker pages. They are
  // separate from `pool`, which a hung disk can block. They must stop before `detail_pages` is
  // destroyed.
  std::unique_ptr<ThreadPool> page_threads;
  const std::shared_ptr<AllowedHosts> admin_hosts = std::make_shared<AllowedHosts>();
  std::unique_ptr<AdminEndpoint> admin;
  std::vector<uint16_t> ports;
  uint16_t admin_port = 0;
  bool admin_uses_tls = false;
  std::atomic<bool> ready{false};
  ServingProbe serving_probe;
  std::unique_ptr<AdminEndpoint> health;
};

Broker::Parts::Parts(LoadedConfig loaded)
    : config(loaded.config),
      security(loaded.sources, config.listeners),
      control_plane(control_plane_security(loaded)),
      pool(std::max(2, config.background_threads)),
      read_threads(std::max(2, config.background_threads), ColdReadPool::kPendingMax, "read"),
      loops(config.num_network_threads + config.num_io_threads),
      node(std::move(loaded), node_ports()) {
  exec_at = coordination.now();
}

void Broker::Parts::for_each_security(const std::function<void(CurrentSecurity&)>& action) {
  action(security);
  if (control_plane && *control_plane) action(**control_plane);
}

void Broker::Parts::look_at_certificates() {
  coordination.call_after(CertificateRenewal::kInterval, [this] {
    pool.run([this] {
      for_each_security([this](CurrentSecurity& each) { each.certificates().look(coordination.wall_now()); });
      // Only now, as an identity provider that does not answer makes a look take longer than the interval.
      coordination.post([this] { look_at_certificates(); });
    });
  });
}

// Tokens have their own timer, because a short one would expire between two checks of the certificates.
void Broker::Parts::renew_tokens(Duration delay) {
  coordination.call_after(delay, [this] {
    pool.run([this] {
      bool has_token = false;
      for_each_security([&](CurrentSecurity& each) { has_token |= each.certificates().renew_token(coordination.wall_now()); });
      coordination.post([this, has_token] { renew_tokens(has_token ? TokenLogin::kCheckInterval : CertificateRenewal::kInterval); });
    });
  });
}

// Runs on the pool, because asking for the free space blocks when a disk hangs.
void Broker::Parts::sample_history() {
  MetricHistory::MachineUse use{cpu_and_memory()};
  for (const std::string& directory : config.log_dirs) {
    const Result<DiskSpace> space = disk.space(directory);
    if (!space || (use.disk_bytes > 0 && static_cast<double>(space->free_bytes) >= use.disk_free_bytes)) continue;
    use.disk_bytes = static_cast<double>(space->total_bytes);
    use.disk_free_bytes = static_cast<double>(space->free_bytes);
  }
  node.traffic()->history().sample(coordination.now(), coordination.wall_now(), use);
  coordination.post([this] { coordination.call_after(MetricHistory::kInterval, [this] { pool.run([this] { sample_history(); }); }); });
}

NodePorts Broker::Parts::node_ports() {
  std::vector<LoopWithStreams> with_streams;
  for (size_t i = 0; i < loops.size(); ++i) {
    // Replica fetchers connect by them.
    loop_streams.push_back(std::make_unique<TcpStreams>(loops.at(i).io_context(), loops.at(i), NameLookups::shared(),
                                                        config.replica_socket_receive_buffer_bytes.value_or(-1), security.peers().tls));
    with_streams.push_back({loops.at(i), with_login(*loop_streams.back(), loops.at(i), security.peers())});
  }
  const auto open_session = [this](const std::string& connect, const SessionFile& session_file) {
    ZookeeperSettings settings;
    settings.servers = connect;
    settings.session_timeout_ms = config.zookeeper_session_timeout_ms;
    if (config.zookeeper_max_in_flight_requests) settings.in_flight_max = static_cast<size_t>(*config.zookeeper_max_in_flight_requests);
    settings.session_file = session_file;
    return std::make_unique<ZookeeperClient>(coordination, pool, settings);
  };
  Streams& inter_broker = with_login(coordination_streams, coordination, security.peers());
  NodePorts made{std::move(with_streams), {coordination, inter_broker}, pool, cold_reads, disk, random, open_session, *this};
  if (control_plane && *control_plane) {
    const PeerSecurity& peers = (*control_plane)->peers();
    control_plane_streams = std::make_unique<TcpStreams>(coordination.io_context(), coordination, NameLookups::shared(), -1, peers.tls);
    made.control_plane = &with_login(*control_plane_streams, coordination, peers);
  }
  made.control_pool = &control_thread;
  made.heavy_work = {&validation_pool, &metadata_pool, &expansion_pool, &conversion_pool};
  made.request_memory_bytes = config.queued_max_request_bytes > 0 ? config.queued_max_request_bytes : usable_memory_bytes() / 8;
  made.open_source_streams = [this](Loop& loop, const Properties& client) { return source_streams.open(dynamic_cast<EventLoop&>(loop), client); };
  if (remote && *remote) made.remote.emplace((*remote)->ports());
  return made;
}

Streams& Broker::Parts::with_login(Streams& plain, Loop& loop, const PeerSecurity& peers) {
  const std::shared_ptr<const Current<LoginSource>> login = peers.login;
  if (!login) return plain;
  LoginSource current = [login] { return (*login->get())(); };
  sasl_streams.push_back(std::make_unique<SaslStreams>(plain, loop, std::move(current), "broker-" + std::to_string(config.broker_id.value), &pool));
  return *sasl_streams.back();
}

void Broker::Parts::start(Function<void(Status)> on_started, Function<void(std::string)> failed) {
  if (!control_plane) return on_started(control_plane.error());
  if (!remote) return on_started(remote.error());
  if (Status serving = start_health(); !serving) return on_started(std::move(serving));
  started = true;
  look_at_certificates();  // Sets a timer. Once the loop runs, only its own thread may do that.
  renew_tokens(TokenLogin::kCheckInterval);
  loops.start();
  coordination.start();
  node.start(
      [this, on_started = std::move(on_started)](Status status) mutable {
        if (status) {
          ready.store(true);
          log_start_summary({node.config(), node.config().broker_id, node.cluster_id(), ports, admin_port, admin_uses_tls, coordination.now() - exec_at});
        }
        on_started(std::move(status));
      },
      std::move(failed));
}

Result<std::vector<ListenerEndpoint>> Broker::Parts::listen(const Listeners& listeners, CallHandler& handler, Registry& metrics) {
  if (const Status resolved = connection_limits.resolve_hosts(node.config()); !resolved) return resolved.error();
  server = std::make_unique<Server>(server_settings(node.config(), connection_limits.limits(node.config())), handled_keys(),
                                    Server::Ports{loops, pool, cold_reads, handler, metrics, &node.refusals(),
                                                  &node.context().services().get<ClientLoads>(), handshake_pool});
  // The loops were made before the settings in ZooKeeper were read.
  server->use_loops(node.config().num_network_threads + node.config().num_io_threads);
  // Logins to other brokers were made before the settings in ZooKeeper were read, and may need a first token of the identity provider.
  follow_security();
  for_each_security([this](CurrentSecurity& each) {
    each.certificates().look(coordination.wall_now());
    each.certificates().renew_token(coordination.wall_now());
  });
  Result<std::vector<ListenerEndpoint>> told = set_listeners(listeners);
  if (!told) return told;
  metrics.collect([this](MetricSink& sink) { security.certificates().collect(sink, coordination.wall_now()); });
  pool.run([this] { sample_history(); });
  if (const Status status = start_admin(); !status) return status.error();
  return told;
}

Result<std::vector<ListenerEndpoint>> Broker::Parts::set_listeners(const Listeners& listeners) {
  Result<SecurityByListener> secured = security.of(listeners, node.current_config()->sources, node.credentials());
  if (!secured) return secured.error();
  Result<std::vector<uint16_t>> bound = server->set_listeners(listener_settings(listeners, *secured, config.has_authorizer));
  if (!bound) return bound.error();
  security.open(*std::move(secured), coordination.wall_now());
  ports = *std::move(bound);
  std::vector<ListenerEndpoint> told = listeners.advertised;
  for (ListenerEndpoint& each : told) {
    // A port that the kernel picked is what is advertised.
    for (size_t i = 0; i < ports.size(); ++i)
      if (each.port == 0 && each.listener == listeners.bound[i].listener) each.port = ports[i];
    each.host = advertised_host(each);
    admin_hosts->add(each.host);
  }
  for (const ListenerEndpoint& each : listeners.bound) admin_hosts->add(each.host);
  return told;
}

void Broker::Parts::reconfigure(const BrokerConfig& now) {
  pool.resize(std::max(2, now.background_threads));
  read_threads.resize(std::max(2, now.background_threads));
  if (!server) return;
  server->use_loops(now.num_network_threads + now.num_io_threads);
  server->set_connection_limits(connection_limits.limits(now));
}

// These two run on the pool after or before each change of the configs, so they also resolve the hosts that connection limits name.
void Broker::Parts::follow_security() {
  const ConfigSnapshotPtr now = node.current_config();
  for_each_security([&](CurrentSecurity& each) { each.follow(now->sources, coordination.wall_now()); });
  connection_limits.apply(now->config, *server);
}

Status Broker::Parts::try_security(const ConfigSnapshot& wanted) {
  if (Status resolved = connection_limits.resolve_hosts(wanted.config); !resolved) return resolved;
  Status usable;
  for_each_security([&](CurrentSecurity& each) {
    if (usable) usable = each.try_out(wanted.sources, coordination.wall_now());
  });
  return usable;
}

// The health pages need no password, so only the log names the partition.
bool Broker::Parts::is_serving() {
  if (!ready.load()) return false;
  const BrokerId self = node.config().broker_id;
  const auto obstacle = serving_probe.obstacle(*node.view().get(), self, node.broker_epoch() >= 0, [&](const TopicPartition& name) {
    const PartitionPtr partition = node.context().services().get<ReplicaTable>().find(name.topic, name.partition);
    return partition && partition->standing(self).is_adding;
  }, coordination.now());
  if (obstacle) log_warn_every(Duration::seconds(60), "/health/serving does not pass yet: {}", *obstacle);
  return !obstacle;
}

// This is the first step of the start, so that a liveness probe does not kill the broker during a long log recovery.
Status Broker::Parts::start_health() {
  if (config.quokka_health_port < 0) return {};
  health = make_health_port(config.quokka_health_host, static_cast<uint16_t>(config.quokka_health_port),
                            [this] { return ready.load() && node.broker_epoch() >= 0; }, [this] { return is_serving(); });
  const Result<uint16_t> port = health->start();
  if (!port) return port.error();
  log_info("Serving /health/live and /health/ready on {}", host_and_port(config.quokka_health_host, *port));
  return {};
}

void Broker::Parts::make_detail_pages() {
  NodeContext& context = node.context();
  const Services& services = context.services();
  page_threads =
      std::make_unique<ThreadPool>(DetailPages::kThreads, DetailPages::kQueueMax, "pages");
  const PagePorts page_ports{coordination,
                             *page_threads,
                             context.streams(),
                             context.view(),
                             services.get<ZookeeperSession>(),
                             services.get<const Authorizer>(),
                             context.configuration(),
                             context.topic_configs()};
  detail_pages = std::make_unique<DetailPages>(
      page_ports, context.link_settings("dashboard", ClusterQueries::kTimeout));
}

Status Broker::Parts::start_admin() {
  if (config.quokka_admin_port < 0) return {};
  std::map<std::string, AdminEndpoint::Page> pages;
  pages["/metrics"] = [this](const std::string& query) { return metrics_page(node.metrics(), query); };
  pages["/health/live"] = [](const std::string&) { return AdminAnswer{200, "text/plain; charset=utf-8", "live\n"}; };
  pages["/health/ready"] = [this](const std::string&) {
    const bool registered = node.broker_epoch() >= 0;
    if (ready.load() && registered) return AdminAnswer{200, "text/plain; charset=utf-8", "ready\n"};
    return AdminAnswer{503, "text/plain; charset=utf-8", registered ? "starting\n" : "not registered in ZooKeeper\n"};
  };
  pages["/health/serving"] = [this](const std::string&) {
    return is_serving() ? AdminAnswer{200, "text/plain; charset=utf-8", "serving\n"} : AdminAnswer{503, "text/plain; charset=utf-8", "not ready\n"};
  };
  const auto ask_figures = [this](WallTime after, auto done) { node.insight()->figures(after, std::move(done)); };
  dashboard = std::make_unique<Dashboard>(Dashboard::Ports{node.config().broker_id, node.cluster_id(), node.view(), node.replicas(), ask_figures,
                                                           [this] { return coordination.wall_now(); }, node.insight()->min_insync_replicas(),
                                                           node.insight()->last_endpoints()});
  dashboard->add_to(pages);
  make_detail_pages();
  std::map<std::string, AdminEndpoint::PrivatePage> private_pages;
  detail_pages->add_to(pages, private_pages);
  pages["/api/balance"] = [this](const std::string& query) {
    return balance_page(node.context().services().get<Balancer>(), *page_threads, query);
  };
  pages["/api/links"] = [this](const std::string& query) {
    return links_page(node.context().services().get<ClusterLinks>(), *page_threads, query);
  };
  AdminSettings settings;
  settings.host = config.quokka_admin_host;
  settings.port = static_cast<uint16_t>(config.quokka_admin_port);
  if (config.quokka_admin_tls) {
    const Result<AdminSecurity> secured = security.open_admin(node.current_config()->sources);
    if (!secured) return secured.error();
    settings.tls = secured->tls;
  }
  settings.user = config.quokka_admin_user;
  settings.password = config.quokka_admin_password;
  settings.hosts = admin_hosts;
  admin_hosts->add(config.quokka_admin_host);
  for (const std::string& host : config.quokka_admin_allowed_hosts) admin_hosts->add(host);
  if (config.has_authorizer && settings.password.empty()) {
    const Problem risk = risk_of_open_http_port({node.config().broker_id});
    log_warn("{} {}", risk.cause, risk.advice);
  }
  add_group_pages(pages, node.insight()->lags(), node.context().services().get<QueueInspector>());
  add_insight_pages(pages, *node.insight(), !settings.password.empty());
  admin_uses_tls = config.quokka_admin_tls;
  admin = std::make_unique<AdminEndpoint>(settings, pages, private_pages);
  Result<uint16_t> port = admin->start();
  if (!port && !config.quokka_admin_port_given) {
    // Another broker on this machine has the default port: any other will do.
    settings.port = 0;
    admin = std::make_unique<AdminEndpoint>(settings, std::move(pages), std::move(private_pages));
    port = admin->start();
  }
  if (!port) return port.error();
  admin_port = *port;
  return {};
}

void Broker::Parts::stop(Task done) {
  if (!server) return done();
  const auto ended = std::make_shared<std::atomic<bool>>(false);
  coordination.post([this, ended] {
    coordination.call_after(kStopExpected, [ended] {
      if (!*ended)
        log_info("Waiting for clients that have not read their answers yet. Their connections are closed at the latest {} s after the stop began",
                 kStopDeadline.to_millis() / 1000);
    });
  });
  server->stop(kStopDeadline, [ended, done = std::move(done)]() mutable {
    *ended = true;
    done();
  });
}

void Broker::Parts::stop() {
  if (!started || stopped) return;
  stopped = true;
  ready.store(false);
  const auto ended = std::make_shared<std::promise<void>>();
  node.stop([ended] { ended->set_value(); });
  ended->get_future().get();
  loops.stop();
  coordination.stop();
  control_thread.stop();
  pool.stop();
  read_threads.stop();
  validation_threads.stop();
  expansion_threads.stop();
  conversion_threads.stop();
  metadata_threads.stop();
  handshake_threads.stop();
  if (*remote) (*remote)->stop();
  if (page_threads) page_threads->stop();
  if (admin) admin->stop();
  if (health) health->stop();
}

Broker::Broker(LoadedConfig config) : parts_(std::make_unique<Parts>(std::move(config))) {}

Broker::~Broker() { stop(); }

void Broker::renew_certificates(std::string owner, TlsSettings settings, std::shared_ptr<CurrentTls> tls) {
  parts_->security.certificates().watch(std::move(owner), std::move(settings), TlsContext::Side::client, std::move(tls));
}

void Broker::start(Function<void(Status)> started, Function<void(std::string why)> failed) {
  parts_->start(std::move(started), std::move(failed));
}

void Broker::reread(Properties file) { parts_->node.reread(std::move(file)); }

void Broker::stop() { parts_->stop(); }

}  // namespace quokka
