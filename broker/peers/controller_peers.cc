#include "broker/peers/controller_peers.h"

#include "broker/peers/refused_broker.h"
#include "protocol/base/log.h"
#include "protocol/base/scope.h"
#include "protocol/messages/api_table.h"

namespace quokka {

struct ControllerPeers::Queue {
  struct Entry {
    ControlRequest request;
    Answered answered;
  };
  Queue(Loop& loop, PeerAddress to) : address(std::move(to)), scope(loop) {}
  PeerAddress address;
  std::deque<Entry> entries;
  std::unique_ptr<ClientConnection> connection;
  bool in_flight = false;
  bool falls_back = false;  // the first entry has just failed on the control plane
  Scope scope;
};

ControllerPeers::ControllerPeers(Loop& loop, Streams& streams, Streams& control_plane, Settings settings)
    : loop_(loop), streams_(streams), control_plane_(control_plane), settings_(std::move(settings)) {}

ControllerPeers::~ControllerPeers() = default;

void ControllerPeers::set_brokers(const std::vector<PeerAddress>& brokers) {
  std::map<BrokerId, std::unique_ptr<Queue>> kept;
  for (const PeerAddress& address : brokers) {
    const auto found = queues_.find(address.id);
    if (found != queues_.end() && found->second->address.epoch == address.epoch) {
      found->second->address = address;
      kept.insert(queues_.extract(found));
    } else {
      kept[address.id] = std::make_unique<Queue>(loop_, address);
    }
  }
  queues_.swap(kept);
}

void ControllerPeers::send(BrokerId to, ControlRequest request, Answered answered) {
  const auto found = queues_.find(to);
  if (found == queues_.end()) return;
  found->second->entries.push_back({std::move(request), std::move(answered)});
  // Nothing is called inline, and a failing connection must not be asked within its own call.
  advance_soon(found->second.get());
}

void ControllerPeers::advance_soon(Queue* queue) {
  queue->scope.post([this, queue] { advance(queue); });
}

void ControllerPeers::advance(Queue* queue) {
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
  queue->connection->send(std::move(out), queue->scope.bind([this, queue](Result<ClientResponse> in) {
    queue->in_flight = false;
    queue->falls_back = !in && !queue->falls_back && queue->address.fallback;
    if (queue->falls_back) return advance_soon(queue);
    if (!in) {
      const std::string& host = queue->address.host;
      log_warn_every(Duration::seconds(5), "The controller failed to send {} to broker {} ({}:{}). Retrying. Cause: {}",
                     name(static_cast<ApiKey>(queue->entries.front().request.api_key)), queue->address.id, host, queue->address.port,
                     in.error().message);
      return queue->scope.call_after(settings_.retry_pause, [this, queue] { advance(queue); });
    }
    Queue::Entry done = std::move(queue->entries.front());
    queue->entries.pop_front();
    // All answers of brokers to their controller begin with the error.
    const Bytes body = in->body();
    if (body.size() >= 2)
      report_refusal(static_cast<ErrorCode>(load_be<int16_t>(body.data())), queue->address.id, static_cast<ApiKey>(done.request.api_key),
                     settings_.user);
    const Scope::Ticket ticket = queue->scope.ticket();
    done.answered(body);
    // The next request may replace the connection, which must not be destroyed inside its own callback.
    if (ticket.is_valid()) advance_soon(queue);
  }));
}

}  // namespace quokka
