// Sends requests to other brokers: by id, to a partition's leader or coordinator, or to the
// controller.
//
//   BrokerClient client = context.broker_client("purpose", Duration::seconds(5));
//   client.send<ListGroupsResponse>(broker, request, {kVersion},
//                                   [this](Result<Answer<ListGroupsResponse>> response) { ... });
#pragma once

#include <map>
#include <optional>
#include <utility>

#include "broker/peers/broker_link.h"
#include "broker/request/gathering.h"
#include "protocol/base/scope.h"
#include "protocol/client/typed_call.h"
#include "protocol/messages/api_table.h"

namespace quokka {

// Where a request goes. It is looked up in the cluster view when the request is sent. If no such
// broker is registered with the client's listener, the request fails with the code noted here.
class Recipient {
 public:
  Recipient(BrokerId broker) : broker_(broker) {}         // NOLINT: implicit. BROKER_NOT_AVAILABLE.
  static Recipient leader_of(TopicPartition partition) {  // LEADER_NOT_AVAILABLE
    return {Role::leader, std::move(partition)};
  }
  // `partition` belongs to an internal topic, such as __transaction_state.
  static Recipient coordinator_of(TopicPartition partition) {  // COORDINATOR_NOT_AVAILABLE
    return {Role::coordinator, std::move(partition)};
  }
  static Recipient controller() { return {Role::controller, {}}; }  // NOT_CONTROLLER

  bool is_controller() const { return role_ == Role::controller; }
  BrokerId find(const ClusterView& view) const;
  Error missing() const;

 private:
  enum class Role { broker, leader, coordinator, controller };

  Recipient(Role role, TopicPartition partition) : role_(role), partition_(std::move(partition)) {}

  Role role_ = Role::broker;
  BrokerId broker_;
  TopicPartition partition_;
};

struct SendOptions {
  int16_t version = 0;
  // The limit for this request. The default is the client's request timeout.
  std::optional<Duration> timeout{};
};

// Keeps one connection to each broker that it has used, and one that follows the controller. A
// broker responds in the order of a connection's requests, so requests that can wait for long need
// a client of their own. It never repeats a request, because only the caller knows whether that is
// safe and which error codes are retriable.
//
// It is called only on its loop. Callbacks run there once, never within the call, and not at all
// after the client is destroyed.
class BrokerClient {
 public:
  // The references must outlive the client.
  BrokerClient(Loop& loop, Streams& streams, const ViewHolder& view, LinkSettings settings);

  Loop& loop() const { return scope_.loop(); }
  ClusterViewPtr view() const { return view_.get(); }
  const LinkSettings& settings() const { return settings_; }

  // Encodes the request at once. Only the records of a Produce request must live until `done` runs.
  // After NETWORK_EXCEPTION or REQUEST_TIMED_OUT it is unknown whether the request was executed.
  template <class Response, class Request>
  void send(const Recipient& recipient, const Request& request, const SendOptions& options,
            Function<void(Result<Answer<Response>>)> done) {
    static_assert(Request::kApiKey == Response::kApiKey, "a response of another API");
    send_encoded(
        recipient, encode_request(request, options.version), options,
        [version = options.version, done = std::move(done)](Result<ClientResponse> bytes) mutable {
          if (!bytes) return done(bytes.error());
          done(decode_response<Response>(std::move(*bytes), version));
        });
  }
  // Sends one of several requests whose responses are gathered. `take` runs before the gathering
  // ends.
  template <class Response, class Request>
  void send(const Recipient& recipient, const Request& request, const SendOptions& options,
            Gathering& gathering, Function<void(Result<Answer<Response>>)> take) {
    send<Response>(recipient, request, options,
                   gathering.expect<Result<Answer<Response>>>(std::move(take)));
  }

  // Finds the highest version of `api` up to `version_max` that the broker supports, with an
  // ApiVersions request. The result is 0 if the broker does not list the API.
  void pick_version(BrokerId broker, ApiKey api, int16_t version_max,
                    Function<void(Result<int16_t>)> done);

  // Whether the recipient is registered with the client's listener. Like a request, this fails the
  // requests in flight to an address that the recipient has left.
  bool has_route(const Recipient& recipient) { return route(recipient) != nullptr; }
  // Whether the connection to the recipient is open now.
  bool is_connected(const Recipient& recipient);

 private:
  ClientConnection* route(const Recipient& recipient);
  void send_encoded(const Recipient& recipient, Result<ClientRequest> request,
                    const SendOptions& options, ClientConnection::OnAnswer done);

  Streams& streams_;
  const ViewHolder& view_;
  const LinkSettings settings_;
  std::map<BrokerId, BrokerLink> links_;
  BrokerLink controller_link_;
  Scope scope_;
};

}  // namespace quokka
