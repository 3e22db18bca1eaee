#include "protocol/client/blocking_client.h"

#include <algorithm>
#include <future>

#include "protocol/client/port_probe.h"
#include "protocol/messages/find_coordinator.h"

namespace quokka {
namespace {

constexpr Duration kProbeInterval = Duration::seconds(2);

}  // namespace

Result<std::unique_ptr<BlockingConnection>> BlockingClient::connect(const HostPort& address, std::optional<Duration> timeout) {
  ClientSettings settings;
  settings.host = address.host;
  settings.port = address.port;
  settings.client_id = settings_.client_id;
  settings.request_timeout = timeout.value_or(settings_.request_timeout);
  settings.connect_timeout = std::min(settings_.connect_timeout, settings.request_timeout);
  Streams& streams = sasl_streams_ ? static_cast<Streams&>(*sasl_streams_) : plain_streams_;
  if (const Status reloaded = settings_.tls ? settings_.tls->reload() : Status(); !reloaded)
    warn_once("the changed certificates cannot be used: " + reloaded.error().message);
  auto connection = BlockingConnection::open(loop_, streams, std::move(settings));
  has_connected_ = has_connected_ || connection.ok();
  // A running tool waits for a server to replace its expired certificate.
  if (has_connected_ && !connection && connection.error().authentication == AuthenticationFailure::expired_server_certificate)
    return Error{ErrorCode::NETWORK_EXCEPTION, connection.error().message, connection.error().authentication};
  if (!connection.ok() || sasl_streams_ || !(*connection)->serves(ApiKey::SASL_HANDSHAKE)) return connection;
  // A SASL listener responds to ApiVersions, and closes the connection at any other request.
  (*connection)->check_first_loss_with([this, address]() -> Status {
    const auto mistake = PortProbe(loop_, plain_streams_, settings_.tls != nullptr, address).explain_closed_connection();
    return mistake && !loop_.is_past_deadline() ? Status(invalid_config(*mistake)) : Status();
  });
  return connection;
}

LoginSource login_source(const BlockingClientSettings& settings, const WaitingLoop* loop) {
  if (settings.login) return [login = std::make_shared<const SaslLogin>(*settings.login)] { return login; };
  if (!settings.tokens) return {};
  // The renewal has its own thread, so that a slow provider does not stop a tool whose token is still valid.
  return [tokens = settings.tokens, loop, renewal = std::shared_future<Status>()]() mutable {
    const WallTime now = WaitingLoop().wall_now();
    if (!renewal.valid() || renewal.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
      const std::optional<Duration> time_max = loop != nullptr ? loop->time_left() : std::nullopt;
      renewal = std::async(std::launch::async, [tokens, now, time_max] { return tokens->renew(now, time_max); });
      renewal.wait_for(std::chrono::milliseconds(200));
    }
    if (!tokens->login()->problem_at(now).empty()) renewal.wait();
    // If there is no new token, the login says why.
    return tokens->login();
  };
}

void BlockingClient::warn_once(const std::string& text) {
  if (text != last_warning_) warn_(text);
  last_warning_ = text;
}

Result<BlockingConnection*> BlockingClient::any_broker() {
  loop_.run_ready();  // notices connections that were closed meanwhile
  if (bootstrap_ != nullptr && bootstrap_->is_open()) return bootstrap_.get();
  for (const auto& [id, connection] : connections_) {
    if (connection->is_open()) return connection.get();
  }
  std::vector<HostPort> candidates = settings_.servers;
  // A broker that has too many connections completes the handshake and then closes the connection, so the next server goes first.
  if (bootstrap_ != nullptr)
    std::rotate(candidates.begin(), std::find(candidates.rbegin(), candidates.rend(), bootstrap_->address()).base(), candidates.end());
  for (const auto& [id, address] : addresses_) candidates.push_back(address);
  std::vector<std::pair<HostPort, Error>> failures;
  // Each server first gets a short timeout. One that exceeds it goes to the end of the list, and then gets the whole request timeout.
  const Duration first_timeout = settings_.first_attempt_timeout;
  const size_t first_attempts = candidates.size() > 1 && first_timeout < settings_.request_timeout ? candidates.size() : 0;
  for (size_t i = 0; i < candidates.size(); ++i) {
    const HostPort address = candidates[i];
    const MonoTime began = now();
    auto connection = i < first_attempts ? connect(address, first_timeout) : connect(address);
    if (connection.ok()) return (bootstrap_ = std::move(*connection)).get();
    if (loop_.is_past_deadline())
      return Error{ErrorCode::REQUEST_TIMED_OUT, connection.error().message, connection.error().authentication};
    // The other brokers have the same users and would refuse this login as well, and their certificates are usually of the same authority.
    const ErrorCode code = connection.code();
    if (code == ErrorCode::SASL_AUTHENTICATION_FAILED || code == ErrorCode::UNSUPPORTED_SASL_MECHANISM || code == ErrorCode::INVALID_CONFIG)
      return connection.error();
    // Without an OAuth token, every server would fail. With Kerberos, the client may have a cached ticket for the next server.
    if (settings_.tokens && connection.error().authentication == AuthenticationFailure::no_credential) return connection.error();
    if (i < first_attempts && now() - began >= first_timeout)
      candidates.push_back(address);
    else
      failures.emplace_back(address, connection.error());
  }
  return explain_failures(failures);
}

Error BlockingClient::explain_failures(const std::vector<std::pair<HostPort, Error>>& failures) {
  // A client that has had metadata was configured correctly, so its brokers are only down.
  if (!addresses_.empty()) {
    port_mistakes_.clear();
  } else if (now() >= next_probe_) {
    port_mistakes_.clear();
    for (const auto& [address, error] : failures) {
      if (auto mistake = PortProbe(loop_, plain_streams_, settings_.tls != nullptr, address).explain_failed_connection(error))
        port_mistakes_[address.str()] = std::move(*mistake);
    }
    next_probe_ = now() + kProbeInterval;
  }
  // A probe that the deadline has ended proves nothing.
  if (loop_.is_past_deadline()) port_mistakes_.clear();
  std::string tried;
  bool may_pass = failures.empty();
  for (const auto& [address, error] : failures) {
    const auto mistake = port_mistakes_.find(address.str());
    may_pass = may_pass || mistake == port_mistakes_.end();
    tried += (tried.empty() ? "" : "; ") + (mistake == port_mistakes_.end() ? error.message : mistake->second);
  }
  if (!may_pass) return invalid_config(port_mistakes_.at(failures.front().first.str()));
  return Error{
      loop_.is_past_deadline() ? ErrorCode::REQUEST_TIMED_OUT : ErrorCode::NETWORK_EXCEPTION,
      "no broker can be reached: " + tried};
}

Result<BlockingConnection*> BlockingClient::broker(BrokerId id) {
  loop_.run_ready();
  const auto at = connections_.find(id);
  if (at != connections_.end() && at->second->is_open()) return at->second.get();
  const auto address = addresses_.find(id);
  if (address == addresses_.end()) {
    return Error{ErrorCode::BROKER_NOT_AVAILABLE, "broker " + std::to_string(id.value) + " is not in the cluster's metadata"};
  }
  auto connection = connect(address->second);
  if (!connection.ok()) return connection.error();
  return (connections_[id] = std::move(*connection)).get();
}

Result<Answer<MetadataResponse>> BlockingClient::metadata(const std::optional<std::vector<std::string>>& topics, bool allow_auto_topic_creation) {
  const Result<BlockingConnection*> connection = any_broker();
  if (!connection.ok()) return connection.error();
  std::vector<MetadataRequest::MetadataRequestTopic> wanted;
  MetadataRequest request;
  request.topics.reset();
  if (topics) {
    for (const std::string& topic : *topics) wanted.push_back({{}, topic});
    request.topics = wanted;
  }
  request.allow_auto_topic_creation = allow_auto_topic_creation;
  // Version 4 is the first that can ask without creating. Version 13 lets a proxy tell the client to
  // bootstrap again, which this client does not implement.
  auto answer = (*connection)->call<MetadataResponse>(request, settings_.request_timeout, 12, 4);
  if (!answer.ok()) return answer;
  addresses_.clear();
  for (const auto& broker : answer->message.brokers) {
    addresses_[broker.node_id] = {std::string(broker.host), static_cast<uint16_t>(broker.port)};
  }
  std::erase_if(connections_, [this](const auto& each) {
    const auto address = addresses_.find(each.first);
    return address == addresses_.end() || !(address->second == each.second->address());
  });
  return answer;
}

Result<Answer<MetadataResponse>> BlockingClient::await_metadata(const std::optional<std::vector<std::string>>& topics) {
  return persist([&] { return metadata(topics, false); });
}

Result<BlockingConnection*> BlockingClient::controller() {
  const auto answer = metadata(std::vector<std::string>(), false);
  if (!answer.ok()) return answer.error();
  const BrokerId id = answer->message.controller_id;
  if (id == BrokerId()) return Error{ErrorCode::LEADER_NOT_AVAILABLE, "the cluster has no controller at the moment"};
  // While it starts, a broker of Apache Kafka names the controller before it knows where that is.
  if (!addresses_.contains(id))
    return Error{ErrorCode::LEADER_NOT_AVAILABLE, "broker " + std::to_string(id.value) + " is the controller, and its address is not known yet"};
  return broker(id);
}

Result<BlockingClient::Coordinator> BlockingClient::coordinator(const std::string& group) {
  if (const auto known = coordinators_.find(group); known != coordinators_.end()) return known->second;
  const Result<BlockingConnection*> connection = any_broker();
  if (!connection.ok()) return connection.error();
  FindCoordinatorRequest request;
  request.key = group;
  constexpr int16_t kOneKeyVersionMax = 3;
  const auto answer = (*connection)->call<FindCoordinatorResponse>(request, settings_.request_timeout, kOneKeyVersionMax);
  if (!answer.ok()) return answer.error();
  const FindCoordinatorResponse& found = answer->message;
  if (found.error_code == ErrorCode::GROUP_AUTHORIZATION_FAILED) return Error{found.error_code, "Not authorized to access group: " + group};
  if (found.error_code != ErrorCode::NONE) return Error{found.error_code, "group " + group + " has no coordinator yet: " + std::string(name(found.error_code))};
  return coordinators_[group] = {found.node_id, {std::string(found.host), static_cast<uint16_t>(found.port)}};
}

Result<BlockingConnection*> BlockingClient::coordinating_broker(const std::string& group) {
  loop_.run_ready();
  const Result<Coordinator> found = coordinator(group);
  if (!found.ok()) return found.error();
  auto& kept = coordinator_connections_[group];
  if (kept != nullptr && kept->is_open() && kept->address() == found->address) return kept.get();
  auto connection = connect(found->address);
  if (!connection.ok()) {
    coordinators_.erase(group);  // another one may have taken over
    return connection.error();
  }
  return (kept = std::move(*connection)).get();
}

void BlockingClient::disconnect_coordinator(const std::string& group) { coordinator_connections_.erase(group); }

bool BlockingClient::lost_coordinator(const std::string& group, ErrorCode code) {
  const bool is_elsewhere = code == ErrorCode::NOT_COORDINATOR || code == ErrorCode::COORDINATOR_NOT_AVAILABLE;
  if (is_elsewhere || code == ErrorCode::NETWORK_EXCEPTION || code == ErrorCode::REQUEST_TIMED_OUT) coordinators_.erase(group);
  return is_elsewhere || code == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
}

}  // namespace quokka
