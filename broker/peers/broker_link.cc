#include "broker/peers/broker_link.h"

#include "protocol/base/guard.h"

namespace quokka {
namespace {

ClientSettings connection_settings(const LinkSettings& link, const std::string& host, int32_t port) {
  ClientSettings settings;
  settings.host = host;
  settings.port = static_cast<uint16_t>(port);
  settings.client_id = link.client_id;
  settings.connect_timeout = link.connect_timeout;
  settings.connect_timeout_max = link.connect_timeout_max;
  settings.request_timeout = link.request_timeout;
  settings.response_bytes_max = link.response_bytes_max;
  return settings;
}

}  // namespace

ClientConnection* BrokerLink::to(BrokerId id) {
  const ClusterViewPtr view = view_.get();
  const Endpoint* endpoint = view->endpoint(id, settings_.listener);
  if (endpoint == nullptr) {
    drop();
    return nullptr;
  }
  const bool same = connection_ && id_ == id && connection_->settings().host == endpoint->host && connection_->settings().port == endpoint->port;
  if (!same && (guard_on("H13 a") || !connection_)) {
    drop();
    connection_ = std::make_unique<ClientConnection>(loop_, streams_, connection_settings(settings_, endpoint->host, endpoint->port));
    id_ = id;
  }
  return connection_.get();
}

void BrokerLink::drop(const std::string& why) {
  if (!connection_) return;
  if (guard_on("H13 b")) connection_->disconnect(why);
  connection_.reset();
}

}  // namespace quokka
