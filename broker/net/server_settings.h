// What listeners and connections are told: the keys of server.properties that concern them, and the APIs served.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "broker/config/connection_bounds.h"
#include "protocol/base/time.h"

namespace quokka {

class Authenticator;
class CurrentTls;
class PrincipalMapping;

struct ListenerSettings {
  std::string name = "PLAINTEXT";  // as in `listeners`
  std::string host;                // an address, a name, or "": see listening_sockets.h
  uint16_t port = 9092;            // 0: the kernel picks one
  std::string security_protocol = "PLAINTEXT";
  bool one_family = false;         // another listener has this port of the other address family
  bool inter_broker = false;       // inter.broker.listener.name or control.plane.listener.name
  bool takes_brokers = false;      // everyone may send inter-broker requests here
  std::string advertised_host;     // what clients are told; "" if nothing is
  uint16_t advertised_port = 0;
  // Of the protocol; null where it has none.
  std::shared_ptr<const CurrentTls> tls;
  std::shared_ptr<const PrincipalMapping> names;  // of clients that show a certificate
  std::shared_ptr<Authenticator> sasl;

  bool operator==(const ListenerSettings&) const = default;
};

struct ConnectionSettings {
  ConnectionBounds all;
  std::map<std::string, ConnectionBounds> listeners;  // by name; a listener that is not here has the bounds of `all` for itself
  int32_t per_ip = INT32_MAX;                         // max.connections.per.ip
  std::map<std::string, int32_t> per_ip_overrides;    // by address
  Duration rate_window = Duration::seconds(10);       // over which rates are averages
  Duration delay_max = Duration::seconds(1);          // quota.window.size.seconds
};

// Keys of Kafka's server.properties, unless said otherwise.
struct ServerSettings {
  int socket_listen_backlog_size = 4096;
  int socket_send_buffer_bytes = -1;     // -1: the kernel tunes it, which is faster than any fixed size
  int socket_receive_buffer_bytes = -1;
  int32_t socket_request_max_bytes = 104857600;
  int64_t queued_max_request_bytes = -1;                     // -1: an eighth of the memory this process may use (Kafka: no limit)
  Duration connections_max_idle = Duration::millis(600000);  // negative: for ever
  ConnectionSettings connections;
  // Ours.
  Duration authentication_max = Duration::seconds(30);  // from accepting a client until the handshake of TLS is done and the client has logged in
  // Connections of one secure listener whose clients have not logged in. At most an eighth of open_files_max.
  int64_t unauthenticated_connections_max = 1000;
  Duration authentication_min = Duration::seconds(3);  // no connection is closed for a new one before this time
  // Brokers that share a listener with clients must get in when it is full (Peer::is_screened). At max.connections, new connections first wait
  // for `screening_delay`. A screened one is closed after `screening_max`, or after `screening_min` if another one needs its place.
  Duration screening_delay = Duration::seconds(3);
  Duration screening_min = Duration::millis(500), screening_max = Duration::seconds(5);
  int64_t open_files_max = -1;                   // of the process; -1: RLIMIT_NOFILE. Connections leave a quarter of it to the logs
  size_t requests_in_flight_max = 256;           // on one connection; then reading stops
  size_t connection_bytes_max = 128u << 20;      // requests and answers of one connection in memory; then reading stops
  // A frame begun is complete by then, plus its bytes at the rate below, and no longer silent than this in the middle of it.
  Duration frame_timeout = Duration::seconds(30);
  int64_t frame_bytes_per_second_min = 16384;
  Duration half_closed_max = Duration::seconds(30);  // a peer that sends no more and still reads has its answers by then
  // How long a request waits for Server::admit_all. Clients give up after 30 s (Java) or 60 s (librdkafka); a connection that is closed before that
  // has them ask another broker.
  Duration admission_wait_max = Duration::seconds(10);
};

// Keys of the APIs that are served, in all versions of api_table: anything else closes the connection. ApiVersions is delivered in every version,
// so that it can be answered.
using ServedKeys = std::set<int16_t>;

}  // namespace quokka
