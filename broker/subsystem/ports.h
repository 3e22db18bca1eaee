// What a broker needs of the world beside disk, pool and random numbers: loops with their streams, ZooKeeper sessions, and a source of calls. Production
// implements them on Asio and ZooKeeper's C client (broker.cc), a simulator on queues.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/listeners.h"
#include "broker/disk/disk.h"
#include "broker/metrics/registry.h"
#include "broker/request/call.h"
#include "broker/request/heavy_work.h"
#include "coord/session/session_file.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/loop.h"
#include "protocol/base/properties.h"
#include "protocol/client/stream.h"

namespace quokka {

class ColdReadPool;
class ObjectStore;
struct BrokerConfig;
struct ConfigSnapshot;
struct ConfigSources;

// Where calls come from: the listeners and their connections.
class CallSource {
 public:
  virtual ~CallSource() = default;

  // On a pool thread, before listen(); may block. Applies the dynamic configs to connections to other brokers.
  virtual void prepare_inter_broker_security() {}
  // Once, on a pool thread; may block. Opens the listeners; no call comes before start(). Returns `listeners.advertised` with every host and port
  // filled in. `handler` and `metrics` outlive the source's last call.
  virtual Result<std::vector<ListenerEndpoint>> listen(const Listeners& listeners, CallHandler& handler, Registry& metrics) = 0;
  // While it runs, on a pool thread, one of these five at a time. They may block.
  // Opens those of `listeners` that are not open yet, and returns what listen() returns. Those that are not among them stay open until
  // close_removed_listeners(). After an error all are as they were.
  virtual Result<std::vector<ListenerEndpoint>> set_listeners(const Listeners& listeners) { return listeners.advertised; }
  // Whether set_listeners() would succeed if the settings were `wanted`.
  virtual Status try_listeners(const Listeners& /*listeners*/, const ConfigSources& /*wanted*/) { return {}; }
  virtual void close_removed_listeners() {}
  // The settings may have changed: certificates and logins of new connections follow them.
  virtual void follow_security() {}
  // Whether follow_security() would succeed if the settings were `wanted`.
  virtual Status try_security(const ConfigSnapshot& /*wanted*/) { return {}; }
  // Any thread. From now on brokers' calls come, and ApiVersions; those of clients wait for admit_clients(), within limits.
  virtual void start() = 0;
  virtual void admit_clients() = 0;
  // One thread. Limits of connections, the number of event loops and the size of the pool, whenever they change; also before listen().
  virtual void reconfigure(const BrokerConfig& /*config*/) {}
  // The same thread, after listen(). connection_creation_rate of an ip address, or of all that have none of their own; without a value there is no
  // limit.
  virtual void limit_connections_of(const std::optional<std::string>& /*address*/, std::optional<int32_t> /*per_second*/) {}
  // Any thread. Takes no more calls, answers those under way as far as it goes within a time, closes. `done` runs once, on any thread.
  virtual void stop(Task done) = 0;
};

// One event loop with the streams of its sockets.
struct LoopWithStreams {
  Loop& loop;
  Streams& streams;
};

// The object store of tiered storage, and the threads that wait for it. They do nothing else, so an
// outage of the store cannot delay other work.
struct RemotePorts {
  ObjectStore& store;
  Pool& transfers;  // uploads and recalls of whole segments
  Pool& upkeep;     // manifests, retention and checks of the store
  Pool& reads;      // downloads for clients
  int transfers_max = 1;  // the number of threads of `transfers`
};

struct NodePorts {
  std::vector<LoopWithStreams> loops;  // of connections and fetchers; at least one
  LoopWithStreams coordination;        // of the ZooKeeper session and the controller
  Pool& pool;
  ColdReadPool& cold_reads;  // on other threads than `pool`
  Disk& disk;
  Random& random;
  // On the coordination loop. `connect` is a connect string.
  std::function<std::unique_ptr<ZookeeperSession>(const std::string& connect, const SessionFile& file)> open_session;
  CallSource& calls;
  // On the coordination loop, with the TLS and SASL configs of the control plane listener. nullptr: those of `coordination` serve.
  Streams* control_plane = nullptr;
  // Set exactly if remote.log.storage.system.enable is true.
  std::optional<RemotePorts> remote = std::nullopt;
  // Runs the controller's requests, which must go on when a disk has blocked all threads of `pool`. nullptr: `pool` runs them.
  Pool* control_pool = nullptr;
  // On a pool thread. Returns the streams of one of `loops`, or of the coordination loop, to the source cluster of a link. `security` has the
  // configs of a Kafka client.
  std::function<Result<std::unique_ptr<Streams>>(Loop& loop, const Properties& security)> open_source_streams = nullptr;
  // The value of queued.max.request.bytes that is in effect. The responses of links may use half as much.
  int64_t request_memory_bytes = int64_t{1} << 30;
  HeavyWork heavy_work{};
};

}  // namespace quokka
