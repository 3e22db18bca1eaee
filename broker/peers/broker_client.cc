#include "broker/peers/broker_client.h"

#include <algorithm>

#include "protocol/messages/api_versions.h"

namespace quokka {

BrokerId Recipient::find(const ClusterView& view) const {
  if (role_ == Role::broker) return broker_;
  if (role_ == Role::controller) return view.controller();
  const PartitionView* partition = view.partition(partition_);
  return partition != nullptr ? partition->leader : kNoLeader;
}

Error Recipient::missing() const {
  if (role_ == Role::broker)
    return {ErrorCode::BROKER_NOT_AVAILABLE, "the broker is not registered"};
  if (role_ == Role::controller)
    return {ErrorCode::NOT_CONTROLLER, "the controller is unknown or cannot be reached"};
  return {role_ == Role::leader ? ErrorCode::LEADER_NOT_AVAILABLE
                                : ErrorCode::COORDINATOR_NOT_AVAILABLE,
          partition_.str() + " has no live leader"};
}

BrokerClient::BrokerClient(Loop& loop, Streams& streams, const ViewHolder& view,
                           LinkSettings settings)
    : streams_(streams),
      view_(view),
      settings_(std::move(settings)),
      controller_link_(loop, streams, view, settings_),
      scope_(loop) {}

void BrokerClient::pick_version(BrokerId broker, ApiKey api, int16_t version_max,
                                Function<void(Result<int16_t>)> done) {
  send<ApiVersionsResponse>(
      broker, ApiVersionsRequest(), {0},
      [api, version_max,
       done = std::move(done)](const Result<Answer<ApiVersionsResponse>>& response) mutable {
        if (!response) return done(response.error());
        int16_t version = 0;
        for (const ApiVersionsResponse::ApiVersion& each : response->message.api_keys)
          if (each.api_key == static_cast<int16_t>(api))
            version = std::clamp<int16_t>(each.max_version, 0, version_max);
        done(version);
      });
}

bool BrokerClient::is_connected(const Recipient& recipient) {
  const ClientConnection* connection = route(recipient);
  return connection != nullptr && connection->connected();
}

ClientConnection* BrokerClient::route(const Recipient& recipient) {
  const BrokerId broker = recipient.find(*view_.get());
  if (recipient.is_controller()) return controller_link_.to(broker);
  return links_.try_emplace(broker, loop(), streams_, view_, settings_).first->second.to(broker);
}

void BrokerClient::send_encoded(const Recipient& recipient, Result<ClientRequest> request,
                                const SendOptions& options, ClientConnection::OnAnswer done) {
  QUOKKA_CHECK(request.ok(), request.ok() ? std::string() : request.error().message);
  ClientConnection* connection = route(recipient);
  if (connection == nullptr)
    return scope_.post(
        [done = std::move(done), missing = recipient.missing()]() mutable { done(missing); });
  connection->send(std::move(*request), options.timeout.value_or(settings_.request_timeout),
                   scope_.bind(std::move(done)));
}

}  // namespace quokka
