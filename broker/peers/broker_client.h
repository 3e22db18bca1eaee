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
#include <vector>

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
    return {Role::leader, {}, {std::move(partition)}};
  }
  // `partition` belongs to an internal topic, such as __transaction_state.
  static Recipient coordinator_of(TopicPartition partition) {  // COORDINATOR_NOT_AVAILABLE
    return {Role::coordinator, {}, {std::move(partition)}};
  }
  static Recipient controller() { return {Role::controller, {}, {}}; }  // NOT_CONTROLLER
  // A broker that the caller has chosen because it leads `partitions`. BROKER_NOT_AVAILABLE.
  static Recipient leading(BrokerId broker, std::vector<TopicPartition> partitions) {
    return {Role::broker, broker, std::move(partitions)};
  }

  bool is_controller() const { return role_ == Role::controller; }
  BrokerId find(const ClusterView& view) const;
  Error missing() const;
  // Whether the request is for the controller or a leader, rather than for one particular broker.
  bool has_role() const { return is_controller() || !partitions_.empty(); }
  // Whether `broker` has lost that role for all of the partitions. While it leads one, it may still
  // execute the request, and a transaction marker that was sent twice could end a later
  // transaction.
  bool has_moved_from(BrokerId broker, const ClusterView& view) const;

 private:
  enum class Role { broker, leader, coordinator, controller };

  Recipient(Role role, BrokerId broker, std::vector<TopicPartition> partitions)
      : role_(role), broker_(broker), partitions_(std::move(partitions)) {}

  Role role_ = Role::broker;
  BrokerId broker_;
  std::vector<TopicPartition> partitions_;
};

struct SendOptions {
  int16_t version = 0;
  // The limit for this request. The default is the client's request timeout.
  std::optional<Duration> timeout{};
  // The request waits for its timeout even if the broker seems to have failed.
  bool outlasts_failover = false;
};

// Keeps one connection to each broker that it has used, and one that follows the controller. A
// broker responds in the order of a connection's requests, so requests that can wait for long need
// a client of their own. It never repeats a request, because only the caller knows whether that is
// safe and which error codes are retriable.
//
// A frozen broker stays registered for a while, and would hold up the caller until the timeout. So
// the client closes a connection early, which fails all its requests with NETWORK_EXCEPTION, if
//   - the broker is no longer registered,
//   - a request's role has moved away, and the broker is suspected or takes kOverdue to respond, or
//   - a suspect takes kOverdue to respond to a request without a role.
// A request to a suspect that keeps its role, such as the only in-sync replica, is not affected.
//
// It is called only on its loop. Callbacks run there once, never within the call, and not at all
// after the client is destroyed.
class BrokerClient {
 public:
  static constexpr Duration kOverdue = Duration::seconds(1);
  // Pending requests are compared with the cluster view this often.
  static constexpr Duration kCheckInterval = Duration::millis(100);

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
  struct PendingRequest {
    Recipient recipient;
    BrokerId broker;
    BrokerLink* link = nullptr;
    MonoTime sent_at;

    // Returns nullptr if the request should go on waiting.
    const char* reason_to_abandon(const ClusterView& cluster, MonoTime now) const;
  };

  BrokerLink& link_for(const Recipient& recipient, BrokerId broker);
  ClientConnection* route(const Recipient& recipient);
  void plan_check();
  void abandon_hopeless_requests();
  void send_encoded(const Recipient& recipient, Result<ClientRequest> request,
                    const SendOptions& options, ClientConnection::OnAnswer done);

  Streams& streams_;
  const ViewHolder& view_;
  const LinkSettings settings_;
  std::map<BrokerId, BrokerLink> links_;
  BrokerLink controller_link_;
  std::map<uint64_t, PendingRequest> pending_;  // by number. The connections limit their count.
  uint64_t last_number_ = 0;
  bool is_check_planned_ = false;
  Scope scope_;
};

}  // namespace quokka
