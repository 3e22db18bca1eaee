#include "protocol/client/loopback_listener.h"

#include <sys/socket.h>

#include <boost/asio/ip/tcp.hpp>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "protocol/base/log.h"
#include "protocol/client/tcp_stream.h"

namespace quokka {
namespace {

using boost::asio::ip::tcp;

constexpr Duration kAcceptAgain = Duration::millis(100);

// The addresses of both ends identify one connection on this machine. So the other end belongs to
// this process if one of the process's sockets has these addresses.
bool is_of_this_process(const tcp::socket& accepted) {
  boost::system::error_code failed;
  const tcp::endpoint here = accepted.local_endpoint(failed),
                      there = accepted.remote_endpoint(failed);
  if (failed) return false;
  const auto has = [](int descriptor, decltype(&::getsockname) end, const tcp::endpoint& wanted) {
    tcp::endpoint found;
    auto length = static_cast<socklen_t>(found.capacity());
    return end(descriptor, found.data(), &length) == 0 && length == wanted.size() &&
           found == wanted;
  };
  std::error_code ended;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", ended), end;
       !ended && entry != end; entry.increment(ended)) {
    const int descriptor = std::atoi(entry->path().filename().c_str());
    if (has(descriptor, &::getsockname, there) && has(descriptor, &::getpeername, here))
      return true;
  }
  return false;
}

}  // namespace

struct LoopbackListener::Core : std::enable_shared_from_this<Core> {
  Core(boost::asio::io_context& io, Loop& on_loop, OnAccepted called)
      : loop(on_loop), acceptor(io), accepted(std::move(called)) {}

  void accept() {
    acceptor.async_accept([self = shared_from_this()](const boost::system::error_code& error,
                                                      tcp::socket socket) {
      if (self->is_closed) return;
      if (error) {
        // Most likely there are too many open files.
        log_warn_every(Duration::seconds(10),
                       "Cannot accept a connection of this process to itself: {}", error.message());
        self->loop.call_after(kAcceptAgain, [self] {
          if (!self->is_closed) self->accept();
        });
        return;
      }
      self->take(std::move(socket));
      self->accept();
    });
  }

  void take(tcp::socket socket) {
    if (!is_of_this_process(socket))
      return log_warn_every(
          Duration::seconds(10),
          "Closed a connection of another process to port {}, which is for this process only",
          port);
    boost::system::error_code ignored;
    socket.set_option(tcp::no_delay(true), ignored);
    accepted(std::make_unique<TcpStream<tcp::socket>>(
        std::make_shared<tcp::socket>(std::move(socket)), "port " + std::to_string(port)));
  }

  Loop& loop;
  tcp::acceptor acceptor;
  OnAccepted accepted;
  uint16_t port = 0;
  bool is_closed = false;
};

Result<std::unique_ptr<LoopbackListener>> LoopbackListener::open(boost::asio::io_context& io,
                                                                 Loop& loop, OnAccepted accepted) {
  auto core = std::make_shared<Core>(io, loop, std::move(accepted));
  try {
    const tcp::endpoint any_port(boost::asio::ip::address_v4::loopback(), 0);
    core->acceptor.open(any_port.protocol());
    core->acceptor.bind(any_port);
    core->acceptor.listen();
    core->port = core->acceptor.local_endpoint().port();
  } catch (const boost::system::system_error& failed) {
    return network_error("127.0.0.1", std::string("cannot listen: ") + failed.code().message());
  }
  core->accept();
  return std::unique_ptr<LoopbackListener>(new LoopbackListener(std::move(core)));
}

LoopbackListener::~LoopbackListener() {
  core_->is_closed = true;
  boost::system::error_code ignored;
  core_->acceptor.close(ignored);
}

uint16_t LoopbackListener::port() const { return core_->port; }

}  // namespace quokka
