#include "broker/net/lane.h"

#include <algorithm>

#include "broker/net/connection.h"
#include "protocol/base/timer_grid.h"

namespace quokka {
namespace {

// A deadline is seen at most a fifth late.
Duration sweep_interval_of(const ServerSettings& settings) {
  int64_t shortest = std::min(settings.admission_wait_max.us, settings.frame_timeout.us);
  if (settings.connections_max_idle >= Duration()) shortest = std::min(shortest, settings.connections_max_idle.us);
  return Duration::micros(std::clamp<int64_t>(shortest / 5, 10000, 1000000));
}

}  // namespace

Lane::Lane(EventLoop& on_loop, const ServerContext& of_server)
    : loop(on_loop), server(of_server), meters(of_server.metrics), response_meters(of_server.metrics), scratch(new uint8_t[kScratchBytes]),
      sweep_interval_(sweep_interval_of(of_server.settings)), idle_share_(sweep_interval_) {}

Lane::~Lane() = default;

void Lane::start(const ServedKeys* first) {
  admitted = first;
  loop.call_at(on_grid(loop.now(), sweep_interval_), [this] { sweep(); });
}

void Lane::admit_all() {
  admitted = nullptr;
  for_each([](Connection& connection) { connection.on_admission(); });
}

// The action may close the connection. From the back: what closes is replaced by one that has been looked at.
template <class Action>
void Lane::for_each(Action action) {
  for (size_t i = connections_.size(); i-- > 0;) {
    if (i >= connections_.size()) continue;
    const std::shared_ptr<Connection> connection = connections_[i];
    action(*connection);
  }
}

void Lane::add(std::shared_ptr<Connection> connection) {
  connection->lane_index = connections_.size();
  connections_.push_back(std::move(connection));
}

void Lane::remove(Connection& connection) {
  size_t index = connection.lane_index;
  std::shared_ptr<Connection> removed = std::move(connections_[index]);
  if (index + 1 < connections_.size()) {
    connections_[index] = std::move(connections_.back());
    connections_[index]->lane_index = index;
  }
  connections_.pop_back();
  if (connections_.empty() && emptied_) loop.post(std::move(emptied_));
}

void Lane::sweep() {
  MonoTime now = loop.now();
  ThreadTimes times = thread_times();
  times.running = times.running + offloaded;
  const Duration waited = handshakes.take_pool_wait();
  const double waited_share = static_cast<double>(waited.us) / static_cast<double>(sweep_interval_.us);
  // Accounts have wall time, and a loop that waits for a slow disk is not the fault of a client.
  const bool needs_cpu = idle_share_.measure(now, times) + waited_share >= ClientAccounts::kSaturatedShare / 2;
  if (auto loads = accounts.measure(now, waited); loads && needs_cpu && server.loads != nullptr) server.loads->report(this, *std::move(loads), now);
  size_t requests = 0, responses = 0;
  for_each([&](Connection& connection) {
    connection.check_deadlines(now);
    requests += connection.requests_waiting();
    responses += connection.responses_waiting();
  });
  requests_waiting.store(requests, std::memory_order_relaxed);
  responses_waiting.store(responses, std::memory_order_relaxed);
  server.budget->nudge();
  loop.call_at(on_grid(loop.now(), sweep_interval_), [this] { sweep(); });
}

void Lane::drain_listener(const std::string& name, Duration deadline) {
  for_each([&](Connection& connection) {
    if (connection.listener() == name) connection.drain();
  });
  loop.call_after(deadline, [this, name] {
    for_each([&](Connection& connection) {
      // A new listener may have the name by now.
      if (connection.listener() == name && connection.is_ending()) connection.close("its listener was removed, and requests are not answered yet");
    });
  });
}

void Lane::drain(Task emptied) {
  draining = true;
  if (connections_.empty()) return emptied();
  emptied_ = std::move(emptied);
  for_each([](Connection& connection) { connection.drain(); });
}

void Lane::close_all(const std::string& why) {
  while (!connections_.empty()) {
    std::shared_ptr<Connection> connection = connections_.back();
    connection->close(why);
  }
}

}  // namespace quokka
