#include "broker/peers/controller_peers.h"

#include "broker/peers/refused_broker.h"
#include "protocol/base/log.h"
#include "protocol/messages/api_table.h"

namespace quokka {

struct ControllerPeers::Queue {
  struct Entry {
    ControlRequest request;
    Answered answered;
  };
  PeerAddress address;
  std::deque<Entry> entries;
  std::unique_ptr<ClientConnection> connection;
  bool in_flight = false;
  bool falls_back = false;  // the first entry has just failed on the control plane
};

ControllerPeers::ControllerPeers(Loop& loop, Streams& streams, Streams& control_plane, Settings settings)
    : loop_(loop), streams_(streams), control_plane_(control_plane), settings_(std::move(settings)) {}

ControllerPeers::~ControllerPeers() = default;

void ControllerPeers::set_brokers(const std::vector<PeerAddress>& brokers) {
  std::map<BrokerId, QueuePtr> kept;
  for (const PeerAddress& address : brokers) {
    const auto found = queues_.find(address.id);
    if (found != queues_.end() && found->second->address.epoch == address.epoch) {
      found->second->address = address;
      kept[address.id] = found->second;
    } else {
      auto queue = std::make_shared<Queue>();
      queue->address = address;
      kept[address.id] = std::move(queue);
    }
  }
  queues_.swap(kept);
}

void ControllerPeers::send(BrokerId to, ControlRequest request, Answered answered) {
  const auto found = queues_.find(to);
  if (found == queues_.end()) return;
  found->second->entries.push_back({std::move(request), std::move(answered)});
  // Nothing is called inline, and a failing connection must not be asked within its own call.
  advance_soon(found->second);
}

void ControllerPeers::advance_soon(const QueuePtr& queue) {
  loop_.post([this, weak = std::weak_ptr(queue)] {
    if (const QueuePtr alive = weak.lock()) advance(alive);
  });
}

void ControllerPeers::advance(const QueuePtr& queue) {
  if (queue->in_flight || queue->entries.empty()) return;
  PeerAddress address = queue->address;
  if (queue->falls_back && address.fallback) {
    address.host = address.fallback->host;
    address.port = address.fallback->port;
    address.is_control_plane = false;
  }
  if (queue->connection && (queue->connection->settings().host != address.host || queue->connection->settings().port != address.port))
    queue->connection.reset();
  if (!queue->connection) {
    ClientSettings settings;
    settings.host = address.host;
    settings.port = static_cast<uint16_t>(address.port);
    settings.client_id = settings_.client_id;
    settings.connect_timeout = settings_.connect_timeout;
    settings.connect_timeout_max = settings_.connect_timeout_max;
    settings.request_timeout = settings_.request_timeout;
    // The reconnect backoff is constant. A Kafka broker registers before it listens, and then gives
    // clients empty metadata until our first request reaches it.
    settings.reconnect_backoff_min = settings.reconnect_backoff_max = settings_.retry_pause;
    queue->connection = std::make_unique<ClientConnection>(loop_, address.is_control_plane ? control_plane_ : streams_, std::move(settings));
  }
  const ControlRequest& request = queue->entries.front().request;
  ClientRequest out;
  out.api_key = request.api_key;
  out.version = request.version;
  // The entry stays in front, and with it the bytes, until the answer is here.
  out.body.append_borrowed(bytes_of(request.head));
  if (request.tail) out.body.append_borrowed(bytes_of(*request.tail));
  queue->in_flight = true;
  queue->connection->send(std::move(out), [this, weak = std::weak_ptr(queue)](Result<ClientResponse> in) {
    const QueuePtr alive = weak.lock();
    if (!alive) return;
    alive->in_flight = false;
    alive->falls_back = !in && !alive->falls_back && alive->address.fallback;
    if (alive->falls_back) return advance_soon(alive);
    if (!in) {
      const std::string& host = alive->address.host;
      log_warn_every(Duration::seconds(5), "The controller failed to send {} to broker {} ({}:{}). Retrying. Cause: {}",
                     name(static_cast<ApiKey>(alive->entries.front().request.api_key)), alive->address.id, host, alive->address.port,
                     in.error().message);
      loop_.call_after(settings_.retry_pause, [this, weak] {
        if (const QueuePtr again = weak.lock()) advance(again);
      });
      return;
    }
    Queue::Entry done = std::move(alive->entries.front());
    alive->entries.pop_front();
    // All answers of brokers to their controller begin with the error.
    const Bytes body = in->body();
    if (body.size() >= 2)
      report_refusal(static_cast<ErrorCode>(load_be<int16_t>(body.data())), alive->address.id, static_cast<ApiKey>(done.request.api_key),
                     settings_.user);
    done.answered(body);
    // The next request may replace the connection, which must not be destroyed inside its own callback.
    advance_soon(alive);
  });
}

}  // namespace quokka
