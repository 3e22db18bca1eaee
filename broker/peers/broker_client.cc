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

struct BrokerClient::Exchange {
  Recipient recipient;
  ClientRequest request;
  SendOptions options;
  ClientConnection::OnAnswer done;
};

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

void BrokerClient::send_encoded(Recipient recipient, Result<ClientRequest> request,
                                const SendOptions& options, ClientConnection::OnAnswer done) {
  QUOKKA_CHECK(request.ok(), request.ok() ? std::string() : request.error().message);
  attempt(std::make_shared<Exchange>(
      Exchange{std::move(recipient), std::move(*request), options, std::move(done)}));
}

void BrokerClient::attempt(const std::shared_ptr<Exchange>& exchange) {
  ClientConnection* connection = route(exchange->recipient);
  if (connection == nullptr)
    return scope_.post([this, exchange] { on_result(exchange, exchange->recipient.missing()); });
  // The exchange keeps the bytes for the next attempt.
  ClientRequest borrowed{exchange->request.api_key, exchange->request.version, true, {}};
  for (const Encoded::Chunk& chunk : exchange->request.body.chunks())
    borrowed.body.append_borrowed(chunk.bytes);
  connection->send(std::move(borrowed),
                   exchange->options.timeout.value_or(settings_.request_timeout),
                   scope_.bind([this, exchange](Result<ClientResponse> result) {
                     on_result(exchange, std::move(result));
                   }));
}

void BrokerClient::on_result(const std::shared_ptr<Exchange>& exchange,
                             Result<ClientResponse> result) {
  std::optional<Backoff>& retry = exchange->options.retry;
  const auto next = !result && retry ? retry->next_attempt(loop().now()) : std::nullopt;
  if (next) return scope_.call_at(*next, [this, exchange] { attempt(exchange); });
  exchange->done(std::move(result));
}

}  // namespace quokka
