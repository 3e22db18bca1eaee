#include "coord/relay/relay.h"

#include <algorithm>
#include <array>
#include <optional>

#include "protocol/messages/api_table.h"

namespace quokka {
namespace {

using SegmentKind = RelaySegment::Kind;

constexpr std::array kRelayedApis{ApiKey::API_VERSIONS,
                                  ApiKey::LEADER_AND_ISR,
                                  ApiKey::STOP_REPLICA,
                                  ApiKey::UPDATE_METADATA,
                                  ApiKey::PREPARE_LEADER_CHANGE,
                                  ApiKey::ALTER_PARTITION,
                                  ApiKey::CONTROLLED_SHUTDOWN,
                                  ApiKey::ALLOCATE_PRODUCER_IDS,
                                  ApiKey::ADD_PARTITIONS_TO_TXN,
                                  ApiKey::WRITE_TXN_MARKERS,
                                  ApiKey::INITIALIZE_SHARE_GROUP_STATE,
                                  ApiKey::READ_SHARE_GROUP_STATE,
                                  ApiKey::WRITE_SHARE_GROUP_STATE,
                                  ApiKey::DELETE_SHARE_GROUP_STATE,
                                  ApiKey::READ_SHARE_GROUP_STATE_SUMMARY};
constexpr char kNotRelayed[] = "requests of this API are not relayed";
constexpr size_t kResponseReadBytes = size_t{16} << 10;

// Returns the size of the whole requests at the beginning of `bytes`, or nullopt if a request must
// not be relayed.
std::optional<size_t> size_of_whole_requests(std::string_view bytes) {
  size_t whole = 0;
  while (bytes.size() - whole >= sizeof(int32_t) + sizeof(int16_t)) {
    const Bytes request = bytes_of(bytes.substr(whole));
    const size_t size = sizeof(int32_t) + load_be<uint32_t>(request.data());
    const auto api = static_cast<ApiKey>(load_be<int16_t>(&request[sizeof(int32_t)]));
    if (!std::ranges::contains(kRelayedApis, api)) return std::nullopt;
    if (size > request.size()) break;
    whole += size;
  }
  return whole;
}

}  // namespace

struct ZookeeperRelay::Channel {
  Channel(Loop& loop, Key name) : key(std::move(name)), scope(loop) {}

  const Key key;
  int32_t sent = 0, received = 0;  // segments
  std::string input;
  std::optional<Error> end;
  // The side that has opened the stream uses these.
  Connected connected;
  std::function<void()> on_input;
  // The side that has accepted it uses these. The stream is destroyed before its buffers.
  std::string writing;
  std::vector<uint8_t> reading;
  std::unique_ptr<Stream> listener;
  Scope scope;
};

class ZookeeperRelay::RelayedStream final : public Stream {
 public:
  RelayedStream(ZookeeperRelay& relay, ChannelPtr channel)
      : relay_(relay), channel_(std::move(channel)), scope_(relay.ports_.loop) {
    channel_->on_input = [this] { scope_.post([this] { complete_read(); }); };
  }
  // A channel has ended before its relay is destroyed.
  ~RelayedStream() override {
    channel_->on_input = nullptr;
    if (!channel_->end) relay_.close(*channel_, "the stream was closed");
  }

  void read_some(MutableBytes into, Function<void(Result<size_t>)> done) override {
    into_ = into;
    on_read_ = std::move(done);
    channel_->on_input();
  }
  void write(std::span<const Bytes> pieces, Function<void(Status)> done) override {
    std::string requests;
    for (const Bytes piece : pieces) requests += text_of(piece);
    if (!channel_->end && size_of_whole_requests(requests) != requests.size())
      relay_.close(*channel_, kNotRelayed);
    if (!channel_->end) relay_.send(*channel_, SegmentKind::data, requests);
    scope_.post([done = std::move(done), end = channel_->end]() mutable {
      done(end ? Status(*end) : Status());
    });
  }
  bool is_authenticated() const override { return true; }

 private:
  void complete_read() {
    if (!on_read_) return;
    std::string& input = channel_->input;
    if (input.empty()) {
      if (channel_->end) std::exchange(on_read_, nullptr)(*channel_->end);
      return;
    }
    const size_t count = std::min(input.size(), into_.size());
    std::ranges::copy(bytes_of(input).first(count), into_.begin());
    input.erase(0, count);
    std::exchange(on_read_, nullptr)(count);
  }

  ZookeeperRelay& relay_;
  const ChannelPtr channel_;
  MutableBytes into_;
  Function<void(Result<size_t>)> on_read_;
  Scope scope_;
};

ZookeeperRelay::ZookeeperRelay(BrokerId self, Ports ports)
    : ports_(std::move(ports)),
      inbox_(ports_.session, self,
             [this](BrokerId from, std::string_view packet) { on_packet(from, packet); }),
      outbox_(ports_.session, ports_.loop, self,
              [this](BrokerId to, bool is_taken) {
                if (listeners_.on_receipt) listeners_.on_receipt(to, is_taken);
              }),
      scope_(ports_.loop) {
  ports_.session.add_listener(*this);
}

ZookeeperRelay::~ZookeeperRelay() {
  ports_.session.remove_listener(*this);
  for (const auto& [key, channel] : channels_) {
    channel->end = Error{ErrorCode::NETWORK_EXCEPTION, "this broker has stopped"};
    channel->scope.close();
  }
}

void ZookeeperRelay::tick() {
  inbox_.tick();
  outbox_.tick();
}

void ZookeeperRelay::on_session(SessionEvent event) {
  while (event == SessionEvent::expired && !channels_.empty())
    close(*channels_.begin()->second, "the ZooKeeper session has expired");
}

void ZookeeperRelay::connect(BrokerId to, const std::string& listener, Duration timeout,
                             Connected done) {
  const Key key{to, static_cast<int64_t>(ports_.random.next())};
  Channel& channel = *(channels_[key] = std::make_shared<Channel>(ports_.loop, key));
  channel.connected = std::move(done);
  channel.scope.call_after(timeout,
                           [this, &channel] { close(channel, "the connection timed out"); });
  send(channel, SegmentKind::open, listener);
}

void ZookeeperRelay::on_packet(BrokerId from, std::string_view packet) {
  if (packet.empty() && listeners_.on_ping) listeners_.on_ping(from);
  for (const RelaySegment& segment : parse_relay_packet(packet)) on_segment(from, segment);
}

void ZookeeperRelay::on_segment(BrokerId from, const RelaySegment& segment) {
  const auto found = channels_.find({from, segment.stream});
  if (found == channels_.end()) {
    if (segment.kind == SegmentKind::open && accepts_streams_ && channels_.size() < kStreamsMax)
      accept({from, segment.stream}, segment.payload);
    else if (segment.kind != SegmentKind::close)
      outbox_.send(from, {SegmentKind::close, segment.stream});
    return;
  }
  const ChannelPtr channel = found->second;
  if (segment.kind == SegmentKind::close) return close(*channel, "it has closed the connection");
  if (segment.sequence < channel->received) return;
  if (segment.sequence > channel->received++) return close(*channel, "a packet was lost");
  if (segment.kind == SegmentKind::accept && channel->connected) {
    channel->scope.restart();
    std::unique_ptr<Stream> stream = std::make_unique<RelayedStream>(*this, channel);
    return std::exchange(channel->connected, nullptr)(std::move(stream));
  }
  if (segment.kind != SegmentKind::data) return;
  channel->input += segment.payload;
  if (channel->input.size() > kBufferedBytesMax) return close(*channel, "a message is too large");
  if (channel->on_input) channel->on_input();
  if (channel->listener) forward_requests(*channel);
}

// If the other broker fails, connections.max.idle.ms ends the channel.
void ZookeeperRelay::accept(const Key& key, const std::string& listener) {
  Channel& channel = *(channels_[key] = std::make_shared<Channel>(ports_.loop, key));
  channel.received = 1;
  const auto on_connected = [this, &channel](Result<std::unique_ptr<Stream>> stream) {
    if (!stream) return close(channel, stream.error().message);
    channel.listener = *std::move(stream);
    channel.reading.resize(kResponseReadBytes);
    if (send(channel, SegmentKind::accept)) forward_responses(channel);
  };
  ports_.connect_to_self(listener, channel.scope.bind(on_connected));
}

void ZookeeperRelay::forward_requests(Channel& channel) {
  if (!channel.writing.empty()) return;
  const std::optional<size_t> whole = size_of_whole_requests(channel.input);
  if (!whole) return close(channel, kNotRelayed);
  if (*whole == 0) return;
  channel.writing = channel.input.substr(0, *whole);
  channel.input.erase(0, *whole);
  const std::array pieces{bytes_of(channel.writing)};
  channel.listener->write(pieces, channel.scope.bind([this, &channel](const Status& status) {
    channel.writing.clear();
    status ? forward_requests(channel) : close(channel, status.error().message);
  }));
}

void ZookeeperRelay::forward_responses(Channel& channel) {
  const auto on_read = [this, &channel](const Result<size_t>& count) {
    if (!count || *count == 0) return close(channel, "the listener has closed the connection");
    if (send(channel, SegmentKind::data, text_of(Bytes(channel.reading).first(*count))))
      forward_responses(channel);
  };
  channel.listener->read_some(channel.reading, channel.scope.bind(on_read));
}

bool ZookeeperRelay::send(Channel& channel, SegmentKind kind, std::string_view payload) {
  do {
    const std::string_view part = payload.substr(0, RelaySegment::kPayloadMax);
    payload.remove_prefix(part.size());
    if (channel.sent == INT32_MAX ||
        !outbox_.send(channel.key.first,
                      {kind, channel.key.second, channel.sent++, std::string(part)})) {
      close(channel, "too much data is waiting");
      return false;
    }
  } while (!payload.empty());
  return true;
}

void ZookeeperRelay::close(Channel& channel, const std::string& cause) {
  const Key key = channel.key;
  channel.end =
      Error{ErrorCode::NETWORK_EXCEPTION, "relaying to broker " + std::to_string(key.first.value) +
                                              " through ZooKeeper failed: " + cause};
  channel.scope.close();
  outbox_.send(key.first, {SegmentKind::close, key.second});
  if (channel.connected)
    scope_.post([done = std::exchange(channel.connected, nullptr), error = *channel.end]() mutable {
      done(error);
    });
  if (channel.on_input) channel.on_input();
  channels_.erase(key);
}

}  // namespace quokka
