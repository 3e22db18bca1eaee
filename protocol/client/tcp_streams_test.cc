#include "protocol/client/tcp_streams.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <future>
#include <optional>
#include <thread>

#include "protocol/client/waiting_loop.h"
#include "protocol/security/tls_socket.h"

namespace quokka {
namespace {

// A listener on one address of this machine that takes connections from nobody: as long as its queue is full, the kernel answers no further one.
class SilentListener {
 public:
  explicit SilentListener(const char* host) {
    address_.sin_family = AF_INET;
    ::inet_pton(AF_INET, host, &address_.sin_addr);
    socklen_t size = sizeof address_;
    const int listener = open();
    EXPECT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address_), size), 0);
    EXPECT_EQ(::listen(listener, 0), 0);
    ::getsockname(listener, reinterpret_cast<sockaddr*>(&address_), &size);
    for (int i = 0; i < 4; ++i) ::connect(open(), reinterpret_cast<sockaddr*>(&address_), size);
  }
  ~SilentListener() {
    for (const int each : sockets_) ::close(each);
  }
  uint16_t port() const { return ntohs(address_.sin_port); }

 private:
  int open() { return sockets_.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)); }

  sockaddr_in address_{};
  std::vector<int> sockets_;
};

class Listener {
 public:
  Listener(const char* host, uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    ::inet_pton(AF_INET, host, &address.sin_addr);
    EXPECT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(::listen(socket_, 16), 0);
  }
  ~Listener() { ::close(socket_); }
  int accept() const { return ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC); }

 private:
  const int socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
};

class TcpStreamsTest : public ::testing::Test {
 protected:
  using Connected = Result<std::unique_ptr<Stream>>;

  Connected connect(TcpStreams& streams, const std::string& host, uint16_t port, Duration timeout) {
    std::optional<Connected> result;
    streams.connect(host, port, timeout, [&](Connected came) { result = std::move(came); });
    EXPECT_TRUE(loop.run_until([&] { return result.has_value(); }, Duration::seconds(60)));
    return std::move(*result);
  }

  WaitingLoop loop;
};

TEST_F(TcpStreamsTest, EveryAddressOfANameIsTried) {
  SilentListener silent("127.0.0.2");
  Listener listener("127.0.0.3", silent.port());
  NameLookups lookups([](const std::string&) { return Addresses{"127.0.0.2", "127.0.0.4", "127.0.0.3"}; });
  TcpStreams streams(loop.io_context(), loop, lookups);
  const Connected stream = connect(streams, "broker", silent.port(), Duration::seconds(3));
  EXPECT_TRUE(stream.ok()) << stream.error().message;
}

TEST_F(TcpStreamsTest, A10OnlyAnAbandonedConnectionIsReset) {
  SilentListener any("127.0.0.2");
  Listener listener("127.0.0.3", any.port());
  TcpStreams streams(loop.io_context(), loop, NameLookups::shared());
  for (const bool is_abandoned : {false, true}) {
    Connected stream = connect(streams, "127.0.0.3", any.port(), Duration::seconds(10));
    ASSERT_TRUE(stream.ok()) << stream.error().message;
    const int peer = listener.accept();
    if (is_abandoned) (*stream)->abandon();
    stream->reset();
    char byte = 0;
    EXPECT_EQ(::read(peer, &byte, 1) < 0 ? errno : 0, is_abandoned ? ECONNRESET : 0);
    ::close(peer);
  }
}

TEST_F(TcpStreamsTest, TheReceiveBufferIsThatOfTheSettings) {
  constexpr int bytes = 34567;
  SilentListener any("127.0.0.2");
  Listener listener("127.0.0.3", any.port());
  TcpStreams streams(loop.io_context(), loop, NameLookups::shared(), bytes);
  const Connected stream = connect(streams, "127.0.0.3", any.port(), Duration::seconds(10));
  ASSERT_TRUE(stream.ok()) << stream.error().message;
  size_t found = 0;
  for (int descriptor = 0; descriptor < 1024; ++descriptor) {
    int size = 0;
    socklen_t length = sizeof size;
    // Linux doubles it, for its own use.
    if (::getsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &size, &length) == 0 && size == 2 * bytes) ++found;
  }
  EXPECT_EQ(found, 1u);
}

TEST_F(TcpStreamsTest, ErrorsNameTheBrokerAndTheReason) {
  SilentListener silent("127.0.0.2");
  NameLookups lookups([](const std::string& host) { return host == "broker" ? Addresses{"127.0.0.2"} : Addresses{"127.0.0.4"}; });
  TcpStreams streams(loop.io_context(), loop, lookups);
  const std::string port = std::to_string(silent.port());
  EXPECT_EQ(connect(streams, "broker", silent.port(), Duration::millis(100)).error().message,
            "broker:" + port + ": no connection within the time allowed");
  EXPECT_EQ(connect(streams, "other", silent.port(), Duration::seconds(10)).error().message, "other:" + port + ": Connection refused");
}

TEST_F(TcpStreamsTest, ANameThatHangsKeepsNoOtherConnectionWaiting) {
  std::promise<void> end;
  NameLookups lookups([ended = end.get_future().share()](const std::string&) {
    ended.wait();
    return Addresses{"127.0.0.4"};
  });
  TcpStreams streams(loop.io_context(), loop, lookups);
  std::optional<Connected> hanging;
  streams.connect("slow", 9092, Duration::millis(500), [&](Connected came) { hanging = std::move(came); });
  SilentListener any("127.0.0.2");
  Listener listener("127.0.0.3", any.port());
  EXPECT_TRUE(connect(streams, "127.0.0.3", any.port(), Duration::seconds(10)).ok());
  ASSERT_TRUE(loop.run_until([&] { return hanging.has_value(); }, Duration::seconds(60)));
  EXPECT_EQ(hanging->error().message, "slow:9092: the name was not resolved within the time allowed");
  end.set_value();
}

constexpr size_t kRecordBytes = 16384;

// A TLS server that reads nothing before it is told to, and greets its client then.
class SlowServer {
 public:
  SlowServer() {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener_, 1), 0);
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    port_ = ntohs(address.sin_port);
    TlsSettings settings;
    settings.keystore_location = "protocol/security/testdata/broker.pem";
    context_ = *TlsContext::make(settings, TlsContext::Side::server);
    thread_ = std::thread([this] { serve(); });
  }
  ~SlowServer() {
    thread_.join();
    ::close(listener_);
  }
  uint16_t port() const { return port_; }
  // Returns when it has greeted the client and read so many bytes.
  void greet_and_read(size_t bytes) {
    bytes_.set_value(bytes);
    done_.get_future().wait();
  }

 private:
  void serve() {
    const int socket = ::accept(listener_, nullptr, nullptr);
    const timeval patience{30, 0};
    ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    {
      TlsSocket client(context_, socket);
      std::vector<char> buffer(kRecordBytes);  // it waits until it has as much
      const auto read = [&] {
        const iovec into{buffer.data(), buffer.size()};
        return client.read({&into, 1}).bytes;
      };
      size_t had = read();  // the handshake, and the first that the client writes
      const size_t wanted = bytes_.get_future().get();
      char greeting[] = "hello";
      const iovec from{greeting, 5};
      EXPECT_EQ(client.write({&from, 1}).bytes, 5U);
      while (had < wanted) {
        const size_t got = read();
        EXPECT_GT(got, 0U);
        if (got == 0) break;
        had += got;
      }
      done_.set_value();
      while (read() > 0) {
      }
    }
    ::close(socket);
  }

  const int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  uint16_t port_ = 0;
  std::shared_ptr<const TlsContext> context_;
  std::promise<size_t> bytes_;
  std::promise<void> done_;
  std::thread thread_;
};

// What arrives together with room for a write is received first, and decrypted after the write's callback, which may destroy the stream.
TEST_F(TcpStreamsTest, ADestroyedStreamWritesNothingMoreIntoTheReadersMemory) {
  SlowServer server;
  TlsSettings settings;
  settings.truststore_location = "protocol/security/testdata/authority.pem";
  settings.checks_host_name = false;
  const auto tls = std::make_shared<CurrentTls>(*TlsContext::make(settings, TlsContext::Side::client));
  TcpStreams streams(loop.io_context(), loop, NameLookups::shared(), -1, tls);
  Connected connected = connect(streams, "127.0.0.1", server.port(), Duration::seconds(10));
  ASSERT_TRUE(connected.ok()) << connected.error().message;
  std::unique_ptr<Stream> stream = *std::move(connected);
  std::array<uint8_t, 5> read{};
  bool is_read = false;
  stream->read_some(MutableBytes(read), [&](const Result<size_t>&) { is_read = true; });
  const std::vector<uint8_t> record(kRecordBytes);
  const std::array<Bytes, 1> pieces{Bytes(record)};
  size_t written = 0;
  bool is_full = false;  // the kernel takes no more, so that a write waits
  while (!is_full) {
    stream->write(pieces, [&](const Status&) {
      ++written;
      if (is_full) stream.reset();
    });
    is_full = !loop.run_until([&, before = written] { return written > before; }, Duration::millis(200));
  }
  server.greet_and_read(written * record.size());
  loop.run_until([&] { return stream == nullptr; });
  loop.run_ready();
  EXPECT_FALSE(is_read);
  EXPECT_EQ(read, (std::array<uint8_t, 5>{}));
}

}  // namespace
}  // namespace quokka
