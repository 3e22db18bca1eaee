// A cluster as a program sees it that does one thing at a time: found through any of the servers named, its brokers connected when needed,
// its metadata asked anew when an answer says that it is old.
//
//   BlockingClient client({.servers = *parse_servers("localhost:9092")}, warn);
//   auto topics = client.await_metadata(std::nullopt);
//   auto created = client.call_controller<CreateTopicsResponse>(request, is_elsewhere);
//   auto offsets = client.call<ListOffsetsResponse>(client.broker(leader), request);
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/client/blocking_connection.h"
#include "protocol/client/sasl_streams.h"
#include "protocol/client/tcp_streams.h"
#include "protocol/client/token_login.h"
#include "protocol/messages/metadata.h"

namespace quokka {

struct BlockingClientSettings {
  std::vector<HostPort> servers;
  std::string client_id = "quokka-tools";
  Duration connect_timeout = Duration::seconds(10);
  // Of several servers, one that takes longer to connect or to respond is tried again after the others.
  Duration first_attempt_timeout = Duration::seconds(2);
  Duration request_timeout = Duration::seconds(30);  // of one request (request.timeout.ms)
  Duration api_timeout = Duration::seconds(60);      // of what the user asked for, with all its attempts (default.api.timeout.ms)
  Duration retry_backoff = Duration::millis(100);
  std::shared_ptr<CurrentTls> tls = nullptr;        // without TLS
  std::optional<SaslLogin> login = std::nullopt;    // without SASL
  std::shared_ptr<TokenLogin> tokens = nullptr;     // instead, for OAUTHBEARER

  // The value for the timeout_ms field of an admin request, which tells the broker how long this client waits.
  int32_t request_timeout_ms() const { return static_cast<int32_t>(std::min<int64_t>(request_timeout.to_millis(), INT32_MAX)); }
};

// One thread. Nothing is sent before the first call.
// How connections of such a client log in; empty without SASL. It may wait for a new token.
// The deadline of `loop`, which must outlive the result, also ends a request for an OAuth token.
LoginSource login_source(const BlockingClientSettings& settings, const WaitingLoop* loop = nullptr);

class BlockingClient {
 public:
  // `warn` gets one line for whatever is tried again.
  BlockingClient(BlockingClientSettings settings, std::function<void(const std::string&)> warn) : settings_(std::move(settings)), warn_(std::move(warn)) {
    if (LoginSource login = login_source(settings_, &loop_)) sasl_streams_.emplace(plain_streams_, loop_, std::move(login), settings_.client_id);
  }

  const BlockingClientSettings& settings() const { return settings_; }
  // Calls that begin after this one end at the deadline with REQUEST_TIMED_OUT, and waits return
  // then. No request is sent after it. It does not limit the wait for an identity provider.
  void set_deadline(MonoTime deadline) { loop_.set_deadline(deadline); }

  // Connections stay valid until the next call for the same broker finds them broken. Errors: NETWORK_EXCEPTION naming what was tried, and those of
  // a refused login. INVALID_CONFIG if the certificate is rejected, or if no bootstrap server fits the client's security.protocol. A SASL listener
  // accepts a connection without credentials, so that mistake is reported by the first request instead.
  Result<BlockingConnection*> any_broker();
  // By the address that the last metadata gave. BROKER_NOT_AVAILABLE if it gave none.
  Result<BlockingConnection*> broker(BrokerId id);
  // Asks who it is.
  Result<BlockingConnection*> controller();

  // Who coordinates a group; remembered until a call_coordinator hears otherwise. Errors: COORDINATOR_NOT_AVAILABLE and what the broker says.
  struct Coordinator {
    BrokerId id;
    HostPort address;
  };
  Result<Coordinator> coordinator(const std::string& group);

  // nullopt: all topics.
  Result<Answer<MetadataResponse>> metadata(const std::optional<std::vector<std::string>>& topics, bool allow_auto_topic_creation);

  // The same with retries, and without creating topics. By default it asks only for the brokers.
  Result<Answer<MetadataResponse>> await_metadata(const std::optional<std::vector<std::string>>& topics = std::vector<std::string>());

  // One request with request_timeout, without retries. `connection` is what any_broker(), broker() or controller() returned; its error is passed on.
  template <class Response, class Request>
  Result<Answer<Response>> call(const Result<BlockingConnection*>& connection, const Request& request, int16_t version_max = Request::kVersionMax,
                                int16_t version_min = Request::kVersionMin) {
    if (!connection.ok()) return connection.error();
    return (*connection)->template call<Response>(request, settings_.request_timeout, version_max, version_min);
  }

  // `attempt` returns a Result or Status: again while its error may pass and api_timeout lasts, with a line for each new reason.
  template <class Attempt>
  auto persist(Attempt attempt) {
    const MonoTime end = now() + settings_.api_timeout;
    while (true) {
      auto outcome = attempt();
      if (outcome.ok() || !is_retriable(outcome.code()) || now() >= end) return outcome;
      if (!loop_.is_past_deadline())
        warn_once(outcome.error().message + "; trying again for " + std::to_string(settings_.api_timeout.to_millis()) + " ms (default.api.timeout.ms)");
      pause(settings_.retry_backoff);
      if (loop_.is_past_deadline())
        return decltype(outcome)(Error{ErrorCode::REQUEST_TIMED_OUT, outcome.error().message, outcome.error().authentication});
    }
  }

  // One request to the controller, again while it answers that it is not (`is_elsewhere` of the response) or cannot be reached.
  template <class Response, class Request, class IsElsewhere>
  Result<Answer<Response>> call_controller(const Request& request, IsElsewhere is_elsewhere) {
    return persist([&]() -> Result<Answer<Response>> {
      const Result<BlockingConnection*> connection = controller();
      if (!connection.ok()) return connection.error();
      auto answer = (*connection)->template call<Response>(request, settings_.request_timeout);
      if (answer.ok() && is_elsewhere(answer->message)) return Error{ErrorCode::NOT_CONTROLLER, (*connection)->address().str() + " is not the controller"};
      return answer;
    });
  }

  // The same for a response with an error code for the whole request.
  template <class Response, class Request>
  Result<Answer<Response>> call_controller(const Request& request) {
    return call_controller<Response>(request, [](const Response& response) { return response.error_code == ErrorCode::NOT_CONTROLLER; });
  }

  // One request to a group's coordinator, again while that is elsewhere, not there yet or cannot be reached. `code_of` the response is its error for
  // the whole group.
  template <class Response, class Request, class CodeOf>
  Result<Answer<Response>> call_coordinator(const std::string& group, const Request& request, CodeOf code_of,
                                            int16_t version_max = Request::kVersionMax, int16_t version_min = Request::kVersionMin) {
    return persist([&]() -> Result<Answer<Response>> {
      const Result<BlockingConnection*> connection = coordinating_broker(group);
      if (!connection.ok()) return connection.error();
      auto answer = (*connection)->template call<Response>(request, settings_.request_timeout, version_max, version_min);
      const ErrorCode code = answer.ok() ? code_of(answer->message) : answer.code();
      if (!answer.ok() || !lost_coordinator(group, code)) return answer;
      return Error{code, "group " + group + ": " + (*connection)->address().str() + " answers " + std::string(name(code))};
    });
  }
  // A connection to it, apart from others: a request to it may wait for the whole group.
  Result<BlockingConnection*> coordinating_broker(const std::string& group);
  // Gives that connection up, and what waits there.
  void disconnect_coordinator(const std::string& group);
  // Whether that error says that the group has no coordinator there or none yet; then the next call asks anew who it is.
  bool lost_coordinator(const std::string& group, ErrorCode code);

  MonoTime now() const { return loop_.now(); }
  WallTime wall_now() const { return loop_.wall_now(); }
  // Runs what was started until `condition` holds.
  void wait(const std::function<bool()>& condition) { wait(condition, {Duration::us_max}); }
  // The same; false when `patience` ended first.
  bool wait(const std::function<bool()>& condition, Duration patience) { return loop_.run_until(condition, patience); }
  // Handles the responses that have arrived, without waiting.
  void run_ready() { loop_.run_ready(); }
  void pause(Duration duration) {
    wait([] { return false; }, duration);
  }

 private:
  Result<std::unique_ptr<BlockingConnection>> connect(const HostPort& address, std::optional<Duration> timeout = std::nullopt);
  // Returns the error for a round in which no server could be reached.
  Error explain_failures(const std::vector<std::pair<HostPort, Error>>& failures);
  void warn_once(const std::string& text);

  const BlockingClientSettings settings_;
  const std::function<void(const std::string&)> warn_;
  std::string last_warning_;
  WaitingLoop loop_;
  TcpStreams plain_streams_{loop_.io_context(), loop_, NameLookups::shared(), -1, settings_.tls};
  std::optional<SaslStreams> sasl_streams_;  // above the plain ones, if the user logs in
  std::map<BrokerId, HostPort> addresses_;
  std::map<std::string, std::string> port_mistakes_;  // by address, from the last probes
  bool has_connected_ = false;
  MonoTime next_probe_{};
  std::unique_ptr<BlockingConnection> bootstrap_;
  std::map<BrokerId, std::unique_ptr<BlockingConnection>> connections_;
  std::map<std::string, Coordinator> coordinators_;  // by group, as its connection
  std::map<std::string, std::unique_ptr<BlockingConnection>> coordinator_connections_;
};

}  // namespace quokka
