// A stream of Kafka requests that authenticates with SASL, and re-authenticates on the open
// connection before its session expires (KIP-368).
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/scope.h"
#include "protocol/base/serial.h"
#include "protocol/client/host_port.h"
#include "protocol/client/response_filter.h"
#include "protocol/client/sasl_conversation.h"
#include "protocol/client/stream.h"

namespace quokka {

// The state that the connections of one SaslStreams share.
struct SaslIdentity {
  LoginSource login;
  std::string client_id;
  // Fetches tickets one at a time, so that an unresponsive KDC blocks at most one pool thread.
  std::optional<Serial> tickets{};
  bool has_authenticated = false;

  // Before the first success, a missing credential is probably a config error, and ends a tool.
  // Later it is probably an outage of the issuer, so the error is retriable.
  Error no_credential(const std::string& cause) const;
};

// As in Kafka's client, a write starts the re-authentication and waits for it. An idle connection
// needs none, because brokers accept SaslHandshake after a session has expired. The user does not
// see the SASL responses, but must follow these rules:
//
//   - Each write consists of whole requests, whose correlation ids are not negative.
//   - A read is pending while a write is, and has room for a header between two responses.
//   - The user has its own request timeout, which also limits a re-authentication.
//
// SaslStreams owns it until the first authentication has ended. Only its loop calls it.
class SaslStream final : public Stream {
 public:
  // Kafka brokers reject a re-authentication that follows another sooner than this.
  static constexpr Duration kRenewalIntervalMin = Duration::seconds(1);

  SaslStream(std::unique_ptr<Stream> inner, Loop& loop, std::shared_ptr<SaslIdentity> identity,
             HostPort server);

  // Performs the first authentication. `done` runs in a later task, and may destroy this stream.
  void authenticate(MonoTime deadline, Function<void(Status)> done);

  void read_some(MutableBytes into, Function<void(Result<size_t>)> done) override;
  void write(std::span<const Bytes> pieces, Function<void(Status)> done) override;
  bool is_authenticated() const override { return !on_authenticated_; }
  void abandon() override {
    if (inner_) inner_->abandon();
  }

 private:
  // Starts the next read and write. It calls no callback of the user, but it may call fail().
  void advance();
  void write_next();
  void write_inner(std::span<const Bytes> pieces, bool is_of_user);
  void on_read(const Result<size_t>& count);
  void fetch_credential();
  void on_credential(const std::string& mechanism, Result<std::unique_ptr<SaslClient>> client);
  void on_sasl_response(Bytes body);
  void begin_session(Duration lifetime);
  // Closes the connection. The pending callbacks, and all later ones, get the error.
  void fail(Error error);
  void report_failure();
  Error failure(const std::string& cause) const;

  const std::shared_ptr<SaslIdentity> identity_;
  const HostPort server_;
  std::optional<Error> failure_;

  Function<void(Status)> on_authenticated_;  // set during the first authentication
  std::array<uint8_t, 256> own_buffer_{};    // for the reads of the first authentication
  MutableBytes into_;
  Function<void(Result<size_t>)> on_read_;
  std::vector<Bytes> pieces_;
  Function<void(Status)> on_written_;

  bool is_reading_ = false, is_writing_ = false, is_fetching_credential_ = false;
  ResponseFilter filter_;
  std::optional<SaslConversation> conversation_;
  MonoTime sasl_sent_at_;  // the session begins no earlier than its last SASL request
  MonoTime renew_at_;      // a write from this time on starts a re-authentication
  MonoTime usable_until_;  // a write from this time on might arrive after the session's end

  std::unique_ptr<Stream> inner_;  // null after a failure. It borrows the buffers above.
  Scope scope_;
  Scope::Timer timer_{scope_};
};

}  // namespace quokka
