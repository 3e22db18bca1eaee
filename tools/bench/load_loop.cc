#include "tools/bench/load_loop.h"

#include <sys/prctl.h>
#include <sys/resource.h>

#include <utility>

#include "protocol/client/name_resolver.h"

namespace quokka {

LoadLoop::LoadLoop(const BlockingClientSettings& client) : client_(client) {
  if (LoginSource login = login_source(client))
    sasl_.emplace(asio_, loop_, std::move(login), client.client_id);
  if (!sasl_) polled_ = std::make_unique<PolledStreams>(client.tls ? client.tls->get() : nullptr);
  // A load may need more connections than the soft limit of open files allows.
  rlimit descriptors{};
  ::getrlimit(RLIMIT_NOFILE, &descriptors);
  descriptors.rlim_cur = descriptors.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &descriptors);
  // Records are sent on a schedule, and by default the kernel may delay a thread's timers by 50
  // microseconds.
  ::prctl(PR_SET_TIMERSLACK, 1UL, 0UL, 0UL, 0UL);
}

void LoadLoop::wait(MonoTime end) {
  if (polled_) return polled_->wait(end);
  // The loop's own wait has millisecond resolution, but its timers are more precise.
  const Loop::TimerId timer = loop_.call_at(end, [] {});
  bool has_waited = false;
  loop_.run_until([&has_waited] { return std::exchange(has_waited, true); });
  loop_.cancel(timer);
  loop_.run_ready();
}

void LoadLoop::start_connect(const HostPort& broker, OnConnected done) {
  if (polled_) return polled_->connect(broker, addresses_.at(broker.str()), std::move(done));
  sasl_->connect(broker.host, broker.port, client_.connect_timeout, std::move(done));
}

Result<std::unique_ptr<Stream>> LoadLoop::connect(const HostPort& broker) {
  if (polled_ && !addresses_.contains(broker.str()))
    if (const Status found = find_address(broker); !found) return found.error();
  return wait_for_connection([&](OnConnected done) { start_connect(broker, std::move(done)); });
}

Status LoadLoop::find_address(const HostPort& broker) {
  NameResolver names(loop_);
  std::optional<Result<Addresses>> addresses;
  names.resolve(broker.host,
                [&addresses](Result<Addresses> found) { addresses.emplace(std::move(found)); });
  if (!loop_.run_until([&addresses] { return addresses.has_value(); }, client_.connect_timeout))
    return Error{ErrorCode::NETWORK_EXCEPTION,
                 broker.str() + ": the name was not resolved within the time allowed"};
  if (!*addresses) return addresses->error();
  Status tried;
  for (const std::string& address : **addresses) {
    const auto connected = wait_for_connection(
        [&](OnConnected done) { polled_->connect(broker, address, std::move(done)); });
    tried = connected ? Status() : Status(connected.error());
    if (!tried) continue;
    addresses_[broker.str()] = address;
    break;
  }
  return tried;
}

Result<std::unique_ptr<Stream>> LoadLoop::wait_for_connection(
    const std::function<void(OnConnected)>& start) {
  // The result is shared, because an attempt that timed out may still complete later.
  const auto connected = std::make_shared<std::optional<Result<std::unique_ptr<Stream>>>>();
  start([connected](Result<std::unique_ptr<Stream>> stream) {
    connected->emplace(std::move(stream));
  });
  const MonoTime end = now() + client_.connect_timeout;
  while (!*connected && now() < end) wait(end);
  if (!*connected)
    return Error{ErrorCode::NETWORK_EXCEPTION, "no connection within the time allowed"};
  return std::move(**connected);
}

}  // namespace quokka
