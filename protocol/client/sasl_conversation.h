// The client's requests of one SASL authentication: SaslHandshake, then SaslAuthenticate until the
// mechanism is complete.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/time.h"
#include "protocol/security/sasl_client.h"

namespace quokka {

// Encodes requests and interprets responses, without any I/O. A SaslStream owns it.
class SaslConversation {
 public:
  // Kerberos needs three rounds, and the other mechanisms fewer.
  static constexpr int kRoundsMax = 16;

  // `server` is the host and port for error messages. All requests have the same correlation id.
  SaslConversation(std::string mechanism, std::unique_ptr<SaslClient> client, std::string client_id,
                   std::string server, int32_t correlation_id);

  int32_t correlation_id() const { return correlation_id_; }
  // The frame of the next request. It is valid until on_response() is called.
  Bytes request() const { return request_; }
  // `body` is the response without its size and header.
  Status on_response(Bytes body);
  // Has a value once the client is authenticated. Zero means that the session does not expire.
  std::optional<Duration> session_lifetime() const { return session_lifetime_; }

 private:
  template <class Request>
  void set_request(const Request& request);
  Status on_handshake(Bytes body);
  Status on_challenge(Bytes body);
  Status send_token(const std::string& token);
  Error malformed() const;

  std::string mechanism_;
  std::unique_ptr<SaslClient> client_;
  std::string client_id_, server_;
  int32_t correlation_id_;
  std::vector<uint8_t> request_;
  int rounds_ = 0;  // the number of SaslAuthenticate requests so far
  std::optional<Duration> session_lifetime_;
};

}  // namespace quokka
