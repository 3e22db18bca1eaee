// Kafka's metrics about the connections of each listener (socket-server-metrics and Acceptor).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/metrics/registry.h"
#include "broker/quota/byte_rate.h"
#include "broker/request/call.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// The client library that a connection has named in its ApiVersions request.
struct ClientSoftware {
  // Clients choose these names, so their number and length are limited.
  static constexpr size_t kDistinctMax = 100;
  static constexpr size_t kLengthMax = 64;

  static ClientSoftware of(const Peer& peer);
  // Stands for all libraries beyond kDistinctMax.
  static ClientSoftware other() { return {"other", "other"}; }
  Labels labels() const {
    return {{"clientSoftwareName", name}, {"clientSoftwareVersion", version}};
  }
  auto operator<=>(const ClientSoftware&) const = default;

  std::string name = "unknown";
  std::string version = "unknown";
};

// The lanes of a server share one object. Any thread may call it.
class ConnectionMetrics {
 public:
  // The connection counts under a default ClientSoftware.
  void on_opened(const std::string& listener, MonoTime now) EXCLUDES(mutex_);
  // Moves a connection from `counted` to `named`, and returns the name under which it counts now.
  ClientSoftware on_software_named(const std::string& listener, const ClientSoftware& counted,
                                   ClientSoftware named) EXCLUDES(mutex_);
  void on_closed(const std::string& listener, const ClientSoftware& counted, MonoTime now)
      EXCLUDES(mutex_);
  void on_authentication_failed(const std::string& listener) EXCLUDES(mutex_);
  // The listener pauses, because a limit of connections or of their rate is reached.
  void on_accept_paused(const std::string& listener, Duration pause) EXCLUDES(mutex_);

  // Reports `listeners`, also those without a connection so far. It forgets all others once their
  // connections are closed.
  void collect(MetricSink& sink, const std::vector<std::string>& listeners, MonoTime now)
      EXCLUDES(mutex_);

 private:
  struct OfListener {
    void leave(const ClientSoftware& counted);

    int64_t opened = 0, closed = 0, failed_authentications = 0;
    ByteRate open_rate{6, Duration::seconds(10)};
    ByteRate close_rate{6, Duration::seconds(10)};
    Duration paused;
    std::map<ClientSoftware, int64_t> by_software;  // has no zeros
  };

  Mutex mutex_;
  std::map<std::string, OfListener> listeners_ GUARDED_BY(mutex_);
};

}  // namespace quokka
