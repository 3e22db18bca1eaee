#include "coord/session/zookeeper_tunnel.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "protocol/base/bytes.h"
#include "protocol/base/log.h"
#include "protocol/base/mutex.h"
#include "protocol/base/scope.h"
#include "protocol/client/loopback_listener.h"
#include "protocol/client/tcp_streams.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr size_t kPassedBytesMax = 64 << 10;
constexpr size_t kLoginFrameBytesMax = 64 << 10;
constexpr Duration kRefusedFor = Duration::seconds(1);
constexpr int32_t kSaslRequest = 102;  // the opcode in ZooKeeper's protocol
constexpr int32_t kAuthFailed = -115, kLoginRequired = -124;

void append_int(std::vector<uint8_t>& to, int32_t value) {
  to.resize(to.size() + 4);
  store_be(to.data() + to.size() - 4, value);
}

// sasl-request := size:int32 xid:int32 type:int32 token:bytes
// bytes := length:int32 byte*
std::vector<uint8_t> sasl_request(int32_t xid, std::string_view token) {
  std::vector<uint8_t> frame;
  append_int(frame, static_cast<int32_t>(12 + token.size()));
  append_int(frame, xid);
  append_int(frame, kSaslRequest);
  append_int(frame, static_cast<int32_t>(token.size()));
  frame.insert(frame.end(), token.begin(), token.end());
  return frame;
}

struct SaslReply {
  int32_t xid = 0;
  int32_t error = 0;
  std::string token;
};

// sasl-reply := xid:int32 zxid:int64 error:int32 token:bytes
// After an error the token may be missing.
std::optional<SaslReply> parse_sasl_reply(Bytes frame) {
  if (frame.size() < 16) return std::nullopt;
  SaslReply reply{load_be<int32_t>(frame.data()), load_be<int32_t>(frame.data() + 12), {}};
  if (frame.size() < 20) return reply.error == 0 ? std::nullopt : std::optional(reply);
  const auto length = load_be<int32_t>(frame.data() + 16);
  if (length > 0 && static_cast<size_t>(length) > frame.size() - 20) return std::nullopt;
  if (length > 0) reply.token = text_of(frame.subspan(20, static_cast<size_t>(length)));
  return reply;
}

// confirmation := version:int32 timeout:int32 ...
// A timeout of 0 means that the session has expired, and the server closes the connection.
bool confirms_session(Bytes frame) {
  return frame.size() >= 8 && load_be<int32_t>(frame.data() + 4) > 0;
}

}  // namespace

struct ZookeeperTunnel::Core {
  Core(Loop& l, TcpStreams& s, Settings given) : loop(l), streams(s), settings(std::move(given)) {}

  void set_problem(std::string text) {
    MutexLock lock(mutex);
    problem.swap(text);
  }

  Loop& loop;
  TcpStreams& streams;
  const Settings settings;
  NameResolver names{loop, *settings.names};
  std::map<std::string, size_t> turns;  // the number of connections so far, by host and port
  const size_t first_turn = random_bytes(1).front();  // spreads the brokers over the servers
  std::vector<HostPort> entrances;
  std::set<std::shared_ptr<Passage>> passages;
  std::vector<std::unique_ptr<LoopbackListener>> listeners;
  mutable Mutex mutex;
  std::string problem GUARDED_BY(mutex);
  std::atomic<uint64_t> authentication_failures{0};
};

// One connection of the C client. It ends when either side closes, and the C client then
// reconnects.
struct ZookeeperTunnel::Passage : std::enable_shared_from_this<Passage> {
  Passage(Core& of, HostPort to, std::unique_ptr<Stream> from)
      : core(of), server(std::move(to)), client(std::move(from)) {}

  void begin() {
    read_from_client();
    set_deadline();
    core.names.resolve(server.host, scope.bind([this](Result<Addresses> found) {
      if (!found) return fail("the name does not resolve: " + found.error().message);
      on_resolved(*std::move(found));
    }));
  }

  void on_resolved(Addresses found) {
    timer.cancel();
    addresses = std::move(found);
    std::ranges::sort(addresses);  // The rotation of a DNS server could cancel out this one.
    const size_t turn = core.first_turn + core.turns[server.str()]++;
    std::rotate(addresses.begin(),
                addresses.begin() + static_cast<ptrdiff_t>(turn % addresses.size()),
                addresses.end());
    connect_by = core.loop.now() + core.settings.connect_timeout;
    connect();
  }

  // Each address gets its share of the remaining time, so that a silent one does not use it all.
  void connect() {
    const Duration share{(connect_by - core.loop.now()).us /
                         static_cast<int64_t>(addresses.size() - place)};
    core.streams.connect_to_address(
        {server.host, addresses[place], server.port, core.settings.certificate_may_name_address},
        share, scope.bind([this](Result<std::unique_ptr<Stream>> connected) {
          on_connected(std::move(connected));
        }));
  }

  void on_connected(Result<std::unique_ptr<Stream>> connected) {
    if (!connected) {
      if (place + 1 == addresses.size()) return fail(connected.error().message);
      // A refused address is normal for a name such as localhost, but a wrong certificate is not.
      if (connected.code() != ErrorCode::NETWORK_EXCEPTION) report(connected.error().message);
      ++place;
      return connect();
    }
    remote = *std::move(connected);
    set_deadline();
    send_to_server();
    read_frame([this](std::vector<uint8_t> frame) { on_confirmation(std::move(frame)); });
  }

  // Forwards data from the C client to the server. The client sends its session request, and then
  // nothing until it gets the confirmation.

  void read_from_client() {
    client->read_some(MutableBytes(outgoing), scope.bind([this](const Result<size_t>& got) {
      if (!got || *got == 0) return end();
      outgoing_bytes = *got;
      send_to_server();
    }));
  }

  void send_to_server() {
    if (remote == nullptr || is_logging_in || outgoing_bytes == 0) return;
    const std::array<Bytes, 1> pieces = {Bytes(outgoing).first(std::exchange(outgoing_bytes, 0))};
    remote->write(
        pieces, scope.bind([this](const Status& status) { status ? read_from_client() : end(); }));
  }

  // --- From the server to the C client

  // Reads exactly one frame, including its size prefix.
  template <class OnFrame>
  void read_frame(OnFrame on_frame) {
    const size_t wanted =
        incoming.size() < 4 ? 4 : 4 + static_cast<size_t>(load_be<uint32_t>(incoming.data()));
    if (incoming.size() >= 4 && incoming.size() == wanted)
      return on_frame(std::exchange(incoming, {}));
    if (wanted > kLoginFrameBytesMax)
      return fail("the response is not from ZooKeeper; is this the right port?");
    const size_t had = incoming.size();
    incoming.resize(wanted);
    remote->read_some(MutableBytes(incoming).subspan(had),
                      scope.bind([this, had, on_frame](const Result<size_t>& got) {
                        if (!got) return fail(got.error().message);
                        if (*got == 0)
                          return fail(is_logging_in
                                          ? "the server closed the connection during the login"
                                          : "the server closed the connection");
                        incoming.resize(had + *got);
                        read_frame(on_frame);
                      }));
  }

  void on_confirmation(std::vector<uint8_t> frame) {
    confirmation = std::move(frame);
    if (!core.settings.make_login || !confirms_session(Bytes(confirmation).subspan(4)))
      return open();
    is_logging_in = true;
    core.settings.make_login(
        {server.host, addresses[place], addresses.size() > 1},
        scope.bind([this](Result<std::unique_ptr<SaslClient>> made) {
          if (!made) return refuse(core.settings.user + " cannot log in: " + made.error().message);
          login = *std::move(made);
          say(login->begin());
        }));
  }

  void say(const std::string& token) {
    request = sasl_request(++xid, token);
    const std::array<Bytes, 1> pieces = {Bytes(request)};
    remote->write(pieces, scope.bind([this](const Status& status) {
      if (!status) return fail(status.error().message);
      read_frame([this](const std::vector<uint8_t>& frame) { on_reply(Bytes(frame).subspan(4)); });
    }));
  }

  void on_reply(Bytes frame) {
    const std::optional<SaslReply> reply = parse_sasl_reply(frame);
    if (!reply || reply->xid != xid) return fail("the answer to the login cannot be read");
    if (reply->error == kAuthFailed || reply->error == kLoginRequired)
      return refuse(
          "the server refused the login of " + core.settings.user +
          "; check its password, or its key tab, in the JAAS file here and at the server");
    if (reply->error != 0)
      return refuse("the login of " + core.settings.user + " ended with ZooKeeper's error " +
                    std::to_string(reply->error));
    if (reply->token.empty() && xid == 1)
      return fail("the server has no logins: its JAAS file needs a section Server");
    const Result<std::string> next = login->next(reply->token);
    if (!next)
      return refuse("the login of " + core.settings.user + " failed: " + next.error().message +
                    ". The section Client here and the section Server there must have the same "
                    "kind of login module");
    if (!login->is_complete()) return say(*next);
    is_logging_in = false;
    open();
  }

  void open() {
    timer.cancel();
    core.set_problem({});
    const std::array<Bytes, 1> pieces = {Bytes(confirmation)};
    client->write(
        pieces, scope.bind([this](const Status& status) { status ? read_from_server() : end(); }));
    incoming.resize(kPassedBytesMax);
    send_to_server();
  }

  void read_from_server() {
    remote->read_some(MutableBytes(incoming), scope.bind([this](const Result<size_t>& got) {
      if (!got || *got == 0) return end();
      const std::array<Bytes, 1> pieces = {Bytes(incoming).first(*got)};
      client->write(pieces, scope.bind([this](const Status& status) {
        status ? read_from_server() : end();
      }));
    }));
  }

  // --- Timeouts and closing

  void set_deadline() {
    timer.call_after(core.settings.connect_timeout, [this] {
      if (addresses.empty())
        fail("the name was not resolved within the time allowed");
      else if (is_logging_in && login == nullptr)
        fail("no ticket for " + core.settings.user + " came from the KDC within the time allowed");
      else
        fail(std::string("the server did not ") +
             (is_logging_in ? "answer the login" : "confirm the session") +
             " within the time allowed");
    });
  }

  void report(const std::string& why) {
    const std::string name = server.str();
    std::string text = why.starts_with(name) ? why : name + ": " + why;
    if (addresses.size() > 1) text += " (address " + addresses[place] + ")";
    log_warn_every_for(name, Duration::seconds(10), "Cannot connect to ZooKeeper server {}", text);
    core.set_problem(text);
  }

  void fail(const std::string& why) {
    report(why);
    end();
  }

  // Closes the connection after a delay, because the C client would otherwise retry many times a
  // second.
  void refuse(const std::string& why) {
    ++core.authentication_failures;
    report(why);
    timer.call_after(kRefusedFor, [this] { end(); });
  }

  // The passage is destroyed later, because this may run in a callback of one of its streams.
  void end() {
    if (scope.is_closed()) return;
    scope.close();
    core.loop.post([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->core.passages.erase(self);
    });
  }

  Core& core;
  const HostPort server;
  const std::unique_ptr<Stream> client;
  Addresses addresses;  // of the server's name, in the order of this connection's attempts
  size_t place = 0;     // of the address in use
  MonoTime connect_by;
  std::unique_ptr<Stream> remote;
  std::unique_ptr<SaslClient> login;
  bool is_logging_in = false;
  int32_t xid = 0;
  std::vector<uint8_t> request, confirmation;
  std::vector<uint8_t> outgoing = std::vector<uint8_t>(kPassedBytesMax);
  size_t outgoing_bytes = 0;  // read from the client, but not yet sent to the server
  std::vector<uint8_t> incoming;
  Scope scope{core.loop};  // is closed when the passage ends
  Scope::Timer timer{scope};
};

ZookeeperTunnel::ZookeeperTunnel(boost::asio::io_context& io, Loop& loop, TcpStreams& streams,
                                 Settings settings)
    : core_(std::make_shared<Core>(loop, streams, std::move(settings))) {
  for (const HostPort& server : core_->settings.servers) {
    auto listener = LoopbackListener::open(
        io, loop, [core = core_.get(), server](std::unique_ptr<Stream> accepted) {
          const auto passage = std::make_shared<Passage>(*core, server, std::move(accepted));
          core->passages.insert(passage);
          passage->begin();
        });
    if (!listener) {
      core_->set_problem(listener.error().message);
      core_->entrances.clear();
      return;
    }
    core_->entrances.push_back({"127.0.0.1", (*listener)->port()});
    log_info("Connections to ZooKeeper server {} go through {}, which only this process can use",
             server.str(), core_->entrances.back().str());
    core_->listeners.push_back(*std::move(listener));
  }
}

ZookeeperTunnel::~ZookeeperTunnel() {
  core_->listeners.clear();
  core_->passages.clear();
}

const std::vector<HostPort>& ZookeeperTunnel::entrances() const { return core_->entrances; }

std::string ZookeeperTunnel::problem() const {
  MutexLock lock(core_->mutex);
  return core_->problem;
}

uint64_t ZookeeperTunnel::authentication_failures() const { return core_->authentication_failures; }

}  // namespace quokka
