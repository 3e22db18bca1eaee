#include "protocol/client/port_probe.h"

#include <array>
#include <memory>

#include "protocol/base/text_parts.h"
#include "protocol/client/blocking_connection.h"
#include "protocol/client/tcp_streams.h"
#include "protocol/messages/sasl_handshake.h"

namespace quokka {
namespace {

constexpr Duration kProbeTimeout = Duration::seconds(10);
constexpr size_t kProbeResponseBytesMax = 256;
constexpr const char* kWhereToSetIt =
    " in the client's properties file (--command-config, --producer.config or --consumer.config)";

// The TLS alerts with which a server rejects a client's certificate, in OpenSSL's words.
bool is_client_certificate_alert(const std::string& message) {
  for (const char* alert : {"alert certificate ", "alert bad certificate", "alert unknown ca"})
    if (message.contains(alert)) return true;
  return false;
}

std::string sasl_remedy(const char* protocol, const std::string& mechanisms) {
  return "Set security.protocol=" + std::string(protocol) + ", sasl.mechanism (the broker offers " +
         mechanisms + ") and sasl.jaas.config" + kWhereToSetIt;
}

}  // namespace

std::optional<std::string> PortProbe::explain_failed_connection(const Error& error) {
  if (error.code == ErrorCode::ILLEGAL_SASL_STATE)
    return address_.str() + " is a listener without SASL. Set security.protocol=" +
           (uses_tls_ ? "SSL" : "PLAINTEXT") + kWhereToSetIt +
           ", or use the port of a SASL listener";
  if (is_client_certificate_alert(error.message))
    return address_.str() +
           ": SSL handshake failed: the broker requires a valid client certificate from a CA that "
           "it trusts. Check ssl.keystore.location" +
           kWhereToSetIt;
  // A server that is silent or down would give the probes no response either.
  if (error.code != ErrorCode::NETWORK_EXCEPTION || error.message.ends_with("the time allowed") ||
      error.message.ends_with("Connection refused"))
    return std::nullopt;
  TcpStreams tcp(loop_.io_context(), loop_);
  if (!connect(tcp)) return std::nullopt;
  if (auto mistake = wrong_transport(tcp)) return mistake;
  if (auto mistake = other_service(tcp)) return mistake;
  return uses_tls_ ? other_service(transport_) : std::nullopt;
}

std::optional<std::string> PortProbe::explain_closed_connection() {
  const std::optional<std::string> mechanisms = sasl_mechanisms(transport_);
  if (!mechanisms || mechanisms->empty()) return std::nullopt;
  return address_.str() + " requires SASL authentication, and the client has no credentials. " +
         sasl_remedy(uses_tls_ ? "SASL_SSL" : "SASL_PLAINTEXT", *mechanisms);
}

std::optional<std::string> PortProbe::wrong_transport(Streams& tcp) {
  if (uses_tls_) {
    const std::optional<std::string> mechanisms = sasl_mechanisms(tcp);
    if (!mechanisms) return std::nullopt;
    return address_.str() + " is a listener without SSL. " +
           (mechanisms->empty() ? std::string("Set security.protocol=PLAINTEXT") + kWhereToSetIt
                                : sasl_remedy("SASL_PLAINTEXT", *mechanisms)) +
           ", or use the port of an SSL listener";
  }
  auto context = TlsContext::make({}, TlsContext::Side::client);
  if (!context) return std::nullopt;
  TcpStreams tls(loop_.io_context(), loop_, NameLookups::shared(), -1,
                 std::make_shared<CurrentTls>(*std::move(context)));
  // A certificate that this context rejects also shows that the port uses TLS.
  const auto secured = connect(tls);
  if (!secured && secured.code() != ErrorCode::INVALID_CONFIG) return std::nullopt;
  return address_.str() +
         " requires SSL, and the client does not use it. Set security.protocol=SSL or SASL_SSL, "
         "and ssl.truststore.location" +
         kWhereToSetIt;
}

std::optional<std::string> PortProbe::other_service(Streams& streams) {
  const std::string remedy = ", not a Kafka listener. Use a port from the broker's `listeners`";
  // Quokka's own Kafka listeners respond to HTTP with status 400.
  const std::string page =
      response_to(streams, "GET / HTTP/1.0\r\nHost: " + address_.str() + "\r\n\r\n");
  if (page.starts_with("HTTP/")) {
    if (page.find(" 400") == std::string_view("HTTP/1.1").size()) return std::nullopt;
    return address_.str() + " is an HTTP port" + remedy;
  }
  // ZooKeeper responds with its version, or reports that it does not serve or allow the command.
  const std::string status = response_to(streams, "srvr");
  for (const char* start : {"Zookeeper version", "This ZooKeeper", "srvr is not executed"})
    if (status.starts_with(start)) return address_.str() + " is the port of ZooKeeper" + remedy;
  return std::nullopt;
}

std::optional<std::string> PortProbe::sasl_mechanisms(Streams& streams) {
  ClientSettings settings;
  settings.host = address_.host;
  settings.port = address_.port;
  settings.client_id = "quokka-tools";
  settings.connect_timeout = settings.request_timeout = kProbeTimeout;
  const auto connection = BlockingConnection::open(loop_, streams, std::move(settings));
  if (!connection) return std::nullopt;
  // A SASL listener rejects an unknown mechanism with the list of its own.
  SaslHandshakeRequest request;
  request.mechanism = "NONE";
  const auto response = (*connection)->call<SaslHandshakeResponse>(request, kProbeTimeout);
  if (!response) return std::nullopt;
  if (response->message.error_code != ErrorCode::UNSUPPORTED_SASL_MECHANISM) return "";
  return joined(response->message.mechanisms, ", ");
}

Result<std::unique_ptr<Stream>> PortProbe::connect(Streams& streams) {
  std::optional<Result<std::unique_ptr<Stream>>> connected;
  streams.connect(
      address_.host, address_.port, loop_.limited(kProbeTimeout),
      [&connected](Result<std::unique_ptr<Stream>> made) { connected.emplace(std::move(made)); });
  loop_.run_until([&connected] { return connected.has_value(); });
  return *std::move(connected);
}

std::string PortProbe::response_to(Streams& streams, const std::string& request) {
  std::array<uint8_t, kProbeResponseBytesMax> buffer{};
  std::optional<size_t> received;
  const std::array<Bytes, 1> pieces = {bytes_of(request)};
  // The stream is destroyed before the variables above, which its callbacks use.
  const Result<std::unique_ptr<Stream>> stream = connect(streams);
  if (!stream) return {};
  (*stream)->write(pieces, [&](const Status& written) {
    if (written)
      (*stream)->read_some(buffer, [&](const Result<size_t>& got) { received = got ? *got : 0; });
    else
      received = 0;
  });
  loop_.run_until([&received] { return received.has_value(); }, kProbeTimeout);
  return std::string(text_of(Bytes(buffer).first(received.value_or(0))));
}

}  // namespace quokka
