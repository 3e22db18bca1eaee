// Carries requests through ZooKeeper between brokers that the network has cut from each other.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "coord/relay/relay_inbox.h"
#include "coord/relay/relay_outbox.h"
#include "protocol/base/loop.h"
#include "protocol/client/stream.h"

namespace quokka {

// A relayed stream behaves like a TCP connection to a listener of the other broker, which connects
// to that listener itself and forwards the bytes. As with TCP, connect() completes only after that
// connection exists, so the order of connections (protocol/base/sender.h) still holds. Both ends
// accept only control requests and those of transaction and share coordinators, never records.
//
// RelaySubsystem owns it and calls it on the coordination loop. Its streams may outlive it.
class ZookeeperRelay final : public ZookeeperListener {
 public:
  using Connected = Function<void(Result<std::unique_ptr<Stream>>)>;
  struct Ports {
    Loop& loop;
    ZookeeperSession& session;
    Random& random;
    std::function<void(const std::string& listener, Connected)> connect_to_self;
  };
  struct Listeners {
    std::function<void(BrokerId, bool is_taken)> on_receipt;  // see RelayOutbox
    std::function<void(BrokerId)> on_ping;
  };

  static constexpr size_t kStreamsMax = 4096;
  static constexpr size_t kBufferedBytesMax = size_t{128} << 20;  // for each stream

  // The references must outlive this object.
  ZookeeperRelay(BrokerId self, Ports ports);
  ~ZookeeperRelay();
  ZookeeperRelay(const ZookeeperRelay&) = delete;
  ZookeeperRelay& operator=(const ZookeeperRelay&) = delete;

  void set_listeners(Listeners listeners) { listeners_ = std::move(listeners); }
  // Starts the relay, and repeats what has failed. Call it regularly.
  void tick();
  // Call it before the listeners close, so that others do not take that for a network cut.
  void stop_receiving() { inbox_.stop(); }
  // Pings are taken in either case, because others would report this broker as absent.
  void set_accepts_streams(bool accepts) { accepts_streams_ = accepts; }
  void ping(BrokerId to) { outbox_.ping(to); }
  // Each write to the stream must consist of whole requests.
  void connect(BrokerId to, const std::string& listener, Duration timeout, Connected done);

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent, const std::string&) override {}

 private:
  class RelayedStream;
  using Key = std::pair<BrokerId, int64_t>;  // the other broker and RelaySegment::stream
  struct Channel;
  using ChannelPtr = std::shared_ptr<Channel>;

  void on_packet(BrokerId from, std::string_view packet);
  void on_segment(BrokerId from, const RelaySegment& segment);
  void accept(const Key& key, const std::string& listener);
  void forward_requests(Channel& channel);
  void forward_responses(Channel& channel);
  // These two can destroy the channel. send() then returns false.
  bool send(Channel& channel, RelaySegment::Kind kind, std::string_view payload = {});
  void close(Channel& channel, const std::string& cause);

  const Ports ports_;
  Listeners listeners_;
  bool accepts_streams_ = true;
  RelayInbox inbox_;
  RelayOutbox outbox_;
  std::map<Key, ChannelPtr> channels_;
  Scope scope_;
};

}  // namespace quokka
