// Quokka's own keys.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr ConfigKey kQuokkaRows[] = {
    {"quokka.admin.allowed.hosts", list, "", read_only, any_value, at_start(COMPUTED(BrokerConfig, quokka_admin_allowed_hosts)),
     "Host names and addresses under which the HTTP port answers without a password, besides those of this machine and its listeners. "
     "`*.example.com` allows a domain, `*` every name."},
    {"quokka.admin.host", text, "127.0.0.1", read_only, not_empty, at_start(FIELD(BrokerConfig, quokka_admin_host)),
     "Address of the metrics and health pages."},
    {"quokka.admin.password", password, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, quokka_admin_password)),
     "Password of the metrics page; without one everybody who reaches the port may read it."},
    {"quokka.admin.port", int32, "9644", read_only, between(-1, 65535), at_start(FIELD(BrokerConfig, quokka_admin_port)),
     "Port of the metrics and health pages; 0: a free one; -1: none. If the default is taken, a free port is used."},
    {"quokka.admin.tls", boolean, "false", read_only, any_value, at_start(FIELD(BrokerConfig, quokka_admin_tls)),
     "Whether these pages are served by HTTPS, with the key in ssl.keystore.location."},
    {"quokka.admin.user", text, "admin", read_only, not_empty, at_start(FIELD(BrokerConfig, quokka_admin_user)),
     "User name that belongs to quokka.admin.password."},
    {"quokka.connection.bytes.max", int64, "134217728", read_only, at_least(1048576), at_start(FIELD(BrokerConfig, quokka_connection_bytes_max)),
     "Bytes of requests and answers of one connection in memory; above it the connection is not read."},
    {"quokka.connections.unauthenticated.max", int32, "1000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, quokka_connections_unauthenticated_max)),
     "Connections of one secure listener that have not logged in; above it the oldest is closed for a new one."},
    {"quokka.requests.in.flight.max", int32, "256", read_only, at_least(1), at_start(FIELD(BrokerConfig, quokka_requests_in_flight_max)),
     "Unanswered requests of one connection; above it the connection is not read."},
    {"quokka.strict.config", boolean, "false", read_only, any_value, on_loading(FIELD(BrokerConfig, quokka_strict_config)),
     "Whether an unknown key refuses the start instead of giving a warning."},
};

}  // namespace

constinit const KeyTable kQuokkaKeys = {"Quokka", kQuokkaRows};

}  // namespace quokka
