#include "tools/bench/polled_streams.h"

#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstring>
#include <optional>

#include "protocol/security/tls_socket.h"

namespace quokka {
namespace {

MonoTime polling_now() {
  return {std::chrono::duration_cast<std::chrono::microseconds>(
              std::chrono::steady_clock::now().time_since_epoch())
              .count()};
}

Error socket_error(const std::string& where, int number) {
  return {ErrorCode::NETWORK_EXCEPTION, where + ": " + std::strerror(number)};
}

}  // namespace

class PolledStream final : public Stream {
 public:
  PolledStream(PolledStreams& owner, int descriptor, std::string name, const std::string& host)
      : owner_(owner), descriptor_(descriptor), name_(std::move(name)) {
    if (owner_.streams_.size() <= static_cast<size_t>(descriptor))
      owner_.streams_.resize(static_cast<size_t>(descriptor) + 1);
    owner_.streams_[static_cast<size_t>(descriptor)] = this;
    if (owner_.tls_) tls_.emplace(owner_.tls_, descriptor, host);
  }
  ~PolledStream() override {
    owner_.streams_[static_cast<size_t>(descriptor_)] = nullptr;
    ::close(descriptor_);
  }

  void read_some(MutableBytes into, Function<void(Result<size_t>)> done) override {
    into_ = into;
    on_read_ = std::move(done);
    if ((watched_ & EPOLLIN) == 0) watch(watched_ | EPOLLIN);
    if (may_have_read_ahead_) owner_.deferred_.push_back(descriptor_);
  }

  void write(std::span<const Bytes> pieces, Function<void(Status)> done) override {
    unwritten_.clear();
    next_ = 0;
    // sendmsg() does not modify these bytes, but struct iovec has no const variant.
    for (const Bytes piece : pieces)
      unwritten_.push_back({const_cast<uint8_t*>(piece.data()), piece.size()});
    on_written_ = std::move(done);
    write_some();
  }

  // These handle the events that epoll reports.
  void on_readable() {
    // No read is pending. Stop watching, or epoll would report an EOF or error over and over.
    if (!on_read_) return watch(watched_ & ~EPOLLIN);
    if (tls_) return read_tls();
    const ssize_t count = ::recv(descriptor_, into_.data(), into_.size(), MSG_DONTWAIT);
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
    auto called = std::exchange(on_read_, nullptr);
    if (count < 0) return called(socket_error(name_, errno));
    called(static_cast<size_t>(count));
  }
  void on_writable() {
    if (on_written_ && next_ < unwritten_.size()) write_some();
  }
  // Runs at most one callback, because that may destroy this stream.
  void on_deferred() {
    if (on_written_ && next_ == unwritten_.size()) {
      auto called = std::exchange(on_written_, nullptr);
      called(std::exchange(failed_, Status()));
    } else if (on_read_ && may_have_read_ahead_) {
      read_tls();
    }
  }

  const std::string& name() const { return name_; }
  void watch(uint32_t events) {
    epoll_event event{};
    event.events = events;
    event.data.fd = descriptor_;
    const int action = watched_ == 0 ? EPOLL_CTL_ADD : events == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
    ::epoll_ctl(owner_.epoll_, action, descriptor_, &event);
    watched_ = events;
  }

 private:
  using Kind = TlsSocket::Moved::Kind;

  void read_tls() {
    const iovec into{into_.data(), into_.size()};
    const TlsSocket::Moved read =
        tls_failure_ ? TlsSocket::Moved{Kind::failed, 0} : tls_->read({&into, 1});
    may_have_read_ahead_ = read.kind == Kind::moved && read.bytes == into_.size();
    // A pending write may be waiting for the handshake, which this read has advanced.
    if (read.kind == Kind::wants_read || read.kind == Kind::wants_write) return on_writable();
    auto called = std::exchange(on_read_, nullptr);
    if (read.kind == Kind::failed) return called(tls_error());
    called(read.bytes);
  }

  // Returns the first error, because OpenSSL explains only that one.
  Error tls_error() {
    if (!tls_failure_)
      tls_failure_ = Error{ErrorCode::NETWORK_EXCEPTION, name_ + ": " + tls_->problem()};
    return *tls_failure_;
  }

  void write_some() {
    while (next_ < unwritten_.size()) {
      const TlsSocket::Moved sent =
          tls_ ? tls_->write(std::span(unwritten_).subspan(next_)) : send_plaintext();
      if (sent.kind == Kind::wants_read || sent.kind == Kind::wants_write)
        return watch_for_room(sent.kind == Kind::wants_write);
      if (sent.kind != Kind::moved) {
        failed_ = tls_ ? tls_error() : socket_error(name_, errno);
        break;
      }
      take(sent.bytes);
    }
    next_ = unwritten_.size();
    watch_for_room(false);
    owner_.deferred_.push_back(descriptor_);
  }

  // A failure leaves its reason in errno.
  TlsSocket::Moved send_plaintext() {
    msghdr message{};
    message.msg_iov = unwritten_.data() + next_;
    message.msg_iovlen = std::min<size_t>(unwritten_.size() - next_, IOV_MAX);
    const ssize_t count = ::sendmsg(descriptor_, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count >= 0) return {Kind::moved, static_cast<size_t>(count)};
    return {errno == EAGAIN || errno == EINTR ? Kind::wants_write : Kind::failed, 0};
  }

  void watch_for_room(bool is_wanted) {
    if (is_wanted != ((watched_ & EPOLLOUT) != 0)) watch(watched_ ^ EPOLLOUT);
  }

  void take(size_t count) {
    while (next_ < unwritten_.size() && count >= unwritten_[next_].iov_len)
      count -= unwritten_[next_++].iov_len;
    if (count == 0) return;
    unwritten_[next_].iov_base = static_cast<uint8_t*>(unwritten_[next_].iov_base) + count;
    unwritten_[next_].iov_len -= count;
  }

  PolledStreams& owner_;
  const int descriptor_;
  const std::string name_;
  uint32_t watched_ = 0;  // the watched events; 0 if the socket is not in the epoll set

  std::optional<TlsSocket> tls_;
  std::optional<Error> tls_failure_;
  bool may_have_read_ahead_ = false;  // epoll does not report the bytes that OpenSSL has buffered

  MutableBytes into_;
  Function<void(Result<size_t>)> on_read_;  // empty if no read is pending

  std::vector<iovec> unwritten_;
  size_t next_ = 0;  // the first piece that is not completely written
  Function<void(Status)> on_written_;
  Status failed_;
};

PolledStreams::PolledStreams(std::shared_ptr<const TlsContext> tls)
    : tls_(std::move(tls)), epoll_(::epoll_create1(EPOLL_CLOEXEC)) {
  QUOKKA_CHECK(epoll_ >= 0, "the kernel gives no epoll set");
}

PolledStreams::~PolledStreams() {
  attempts_.clear();
  ::close(epoll_);
}

void PolledStreams::connect(const HostPort& broker, const std::string& address, OnConnected done) {
  const uint16_t port = broker.port;
  const std::string name = HostPort{address, port}.str();
  boost::system::error_code unreadable;
  const boost::asio::ip::tcp::endpoint endpoint(boost::asio::ip::make_address(address, unreadable),
                                                port);
  const int descriptor = unreadable ? -1
                                    : ::socket(endpoint.protocol().family(),
                                               SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return done(socket_error(name, unreadable ? EINVAL : errno));
  auto stream = std::make_unique<PolledStream>(*this, descriptor, name, broker.host);
  const int on = 1;
  ::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (::connect(descriptor, endpoint.data(), static_cast<socklen_t>(endpoint.size())) != 0 &&
      errno != EINPROGRESS)
    return done(socket_error(name, errno));
  stream->watch(EPOLLOUT);
  attempts_.emplace(descriptor, Attempt{std::move(stream), std::move(done)});
}

void PolledStreams::finish_attempt(int descriptor) {
  Attempt attempt = std::move(attempts_.extract(descriptor).mapped());
  int failure = 0;
  socklen_t size = sizeof failure;
  ::getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &size);
  attempt.stream->watch(0);
  if (failure != 0) return attempt.done(socket_error(attempt.stream->name(), failure));
  attempt.done(std::unique_ptr<Stream>(std::move(attempt.stream)));
}

void PolledStreams::wait(MonoTime end) {
  const int64_t left = deferred_.empty() ? std::max<int64_t>(end.us - polling_now().us, 0) : 0;
  const timespec patience{left / 1000000, left % 1000000 * 1000};
  std::array<epoll_event, 256> events;
  // glibc 2.34 has no wrapper for epoll_pwait2.
  long count =
      ::syscall(SYS_epoll_pwait2, epoll_, events.data(), events.size(), &patience, nullptr, 0L);
  // Linux before 5.11, qemu-user and older seccomp profiles lack the system call itself.
  if (count < 0 && (errno == ENOSYS || errno == EPERM)) {
    pollfd readable{epoll_, POLLIN, 0};
    ::ppoll(&readable, 1, &patience, nullptr);
    count = ::epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), 0);
  }
  QUOKKA_CHECK(count >= 0 || errno == EINTR, std::string("epoll: ") + std::strerror(errno));
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<size_t>(i)];
    if (attempts_.contains(event.data.fd)) {
      finish_attempt(event.data.fd);
      continue;
    }
    // A callback may have destroyed the stream, and a new stream may have reused its descriptor.
    // That one then just finds nothing to read.
    const auto at = static_cast<size_t>(event.data.fd);
    if (streams_[at] != nullptr && (event.events & ~static_cast<uint32_t>(EPOLLOUT)) != 0)
      streams_[at]->on_readable();
    if (streams_[at] != nullptr && (event.events & EPOLLOUT) != 0) streams_[at]->on_writable();
  }
  // Writes that these callbacks start are reported by the next call.
  running_.clear();
  running_.swap(deferred_);
  for (const int descriptor : running_)
    if (PolledStream* stream = streams_[static_cast<size_t>(descriptor)]) stream->on_deferred();
}

}  // namespace quokka
