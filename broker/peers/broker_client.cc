#include "broker/peers/broker_client.h"

#include <algorithm>

#include "protocol/messages/api_versions.h"

namespace quokka {

BrokerId Recipient::find(const ClusterView& view) const {
  if (role_ == Role::broker) return broker_;
  if (role_ == Role::controller) return view.controller();
  const PartitionView* partition = view.partition(partitions_.front());
  return partition != nullptr ? partition->leader : kNoLeader;
}

Error Recipient::missing() const {
  if (role_ == Role::broker)
    return {ErrorCode::BROKER_NOT_AVAILABLE, "the broker is not registered"};
  if (role_ == Role::controller)
    return {ErrorCode::NOT_CONTROLLER, "the controller is unknown or cannot be reached"};
  return {role_ == Role::leader ? ErrorCode::LEADER_NOT_AVAILABLE
                                : ErrorCode::COORDINATOR_NOT_AVAILABLE,
          partitions_.front().str() + " has no live leader"};
}

bool Recipient::has_moved_from(BrokerId broker, const ClusterView& view) const {
  if (is_controller()) return view.controller() != broker;
  return std::ranges::all_of(partitions_, [&](const TopicPartition& name) {
    const PartitionView* partition = view.partition(name);
    return partition == nullptr || partition->leader != broker;
  });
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

BrokerLink& BrokerClient::link_for(const Recipient& recipient, BrokerId broker) {
  if (recipient.is_controller()) return controller_link_;
  return links_.try_emplace(broker, loop(), streams_, view_, settings_).first->second;
}

ClientConnection* BrokerClient::route(const Recipient& recipient) {
  const BrokerId broker = recipient.find(*view_.get());
  return link_for(recipient, broker).to(broker);
}

void BrokerClient::send_encoded(const Recipient& recipient, Result<ClientRequest> request,
                                const SendOptions& options, ClientConnection::OnAnswer done) {
  QUOKKA_CHECK(request.ok(), request.ok() ? std::string() : request.error().message);
  const BrokerId broker = recipient.find(*view_.get());
  BrokerLink& link = link_for(recipient, broker);
  ClientConnection* connection = link.to(broker);
  if (connection == nullptr)
    return scope_.post(
        [done = std::move(done), missing = recipient.missing()]() mutable { done(missing); });
  const uint64_t number = ++last_number_;
  if (!options.outlasts_failover) {
    pending_.emplace(number, PendingRequest{recipient, broker, &link, loop().now()});
    plan_check();
  }
  connection->send(
      std::move(*request), options.timeout.value_or(settings_.request_timeout),
      scope_.bind([this, number, then = std::move(done)](Result<ClientResponse> response) mutable {
        pending_.erase(number);
        then(std::move(response));
      }));
}

const char* BrokerClient::PendingRequest::reason_to_abandon(const ClusterView& cluster,
                                                            MonoTime now) const {
  const BrokerView* peer = cluster.broker(broker);
  if (peer == nullptr) return "the broker is no longer registered";
  const bool is_overdue = now - sent_at >= kOverdue;
  if (!recipient.has_role())
    return peer->is_suspected && is_overdue ? "the broker is suspected to have failed" : nullptr;
  if (!(peer->is_suspected || is_overdue) || !recipient.has_moved_from(broker, cluster))
    return nullptr;
  return "the broker does not respond, and is no longer the leader or controller";
}

void BrokerClient::plan_check() {
  if (pending_.empty() || std::exchange(is_check_planned_, true)) return;
  scope_.call_after(kCheckInterval, [this] {
    is_check_planned_ = false;
    abandon_hopeless_requests();
    plan_check();
  });
}

// The callbacks run later, so pending_ does not change meanwhile.
void BrokerClient::abandon_hopeless_requests() {
  const ClusterViewPtr cluster = view_.get();
  const MonoTime now = loop().now();
  for (const auto& [number, request] : pending_)
    if (const char* why = request.reason_to_abandon(*cluster, now)) request.link->drop(why);
}

}  // namespace quokka
