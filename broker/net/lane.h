// The connections of one event loop and what they share. The Server owns the lanes. All methods run on the loop, and members may be used there only,
// unless a comment says otherwise.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "broker/net/client_accounts.h"
#include "broker/net/connection_metrics.h"
#include "broker/net/event_loop.h"
#include "broker/net/handshake_queue.h"
#include "broker/net/idle_share.h"
#include "broker/net/listing_queue.h"
#include "broker/net/request_budget.h"
#include "broker/net/request_meters.h"
#include "broker/net/response_meters.h"
#include "broker/net/server_settings.h"
#include "broker/request/call.h"
#include "broker/request/refusals.h"

namespace quokka {

class ColdReadPool;
class Connection;

// What all lanes of a server share. It is constant, and the objects that it refers to may be used on any thread.
struct ServerContext {
  const ServerSettings& settings;
  const ServedKeys& served;
  Pool& pool;
  Pool& handshake_pool;
  ColdReadPool& cold_reads;
  CallHandler& handler;
  Registry& metrics;
  std::shared_ptr<RequestBudget> budget;
  Refusals* refusals = nullptr;  // of Server::Ports
  ClientLoads* loads = nullptr;  // the same
  std::shared_ptr<ConnectionMetrics> connections = std::make_shared<ConnectionMetrics>();

  void note_refusal(Refusal refusal) const {
    if (refusals != nullptr) refusals->note(std::move(refusal));
  }
};

class Lane {
 public:
  static constexpr size_t kScratchBytes = 256 << 10;

  Lane(EventLoop& on_loop, const ServerContext& of_server);
  ~Lane();

  // Begins to check the time limits of the connections. Requests of APIs that are not in `first` wait for admit_all(); with nullptr no request waits.
  void start(const ServedKeys* first);
  void admit_all();
  void add(std::shared_ptr<Connection> connection);
  void remove(Connection& connection);
  // Lets the connections of a listener answer the requests that have arrived, and then close; after `deadline` they close in any case.
  void drain_listener(const std::string& name, Duration deadline);
  // Lets all connections answer the requests that have arrived, and then close. `emptied` runs when none is left.
  void drain(Task emptied);
  // Closes the connections that are left.
  void close_all(const std::string& why);
  // Any thread. The share of the last minute in which the loop had nothing to do.
  double idle_share(MonoTime now) const { return idle_share_.mean(now); }

  EventLoop& loop;
  const ServerContext& server;
  const std::shared_ptr<RequestBudget> budget = with_own_count(server.budget);  // for leases
  RequestMeters meters;
  ResponseMeters response_meters;
  ClientAccounts accounts;
  HandshakeQueue handshakes{loop, server.handshake_pool};
  ListingQueue broker_listings{loop, ListingQueue::kWorkMax};
  // An early start gains nothing while ZooKeeper is down, so this limit exceeds a large listing.
  ListingQueue zookeeper_listings{loop, Duration::seconds(2)};
  Duration offloaded;  // the total time of its connections' HeavyWork and TLS handshakes, which counts as the loop's own in idle_share()
  // Any thread. Measured about once a second.
  std::atomic<size_t> requests_waiting{0};   // arrived, but no handler has them yet
  std::atomic<size_t> responses_waiting{0};  // not sent completely

  // All connections read into this buffer first, so that an idle connection needs none of its own.
  std::unique_ptr<uint8_t[]> scratch;
  std::shared_ptr<AppendQueue> append_queue;  // see Call::append_queue
  bool draining = false;
  const ServedKeys* admitted = nullptr;  // requests of other APIs wait; nullptr: all are admitted

 private:
  template <class Action>
  void for_each(Action action);
  void sweep();

  std::vector<std::shared_ptr<Connection>> connections_;
  Duration sweep_interval_;
  Task emptied_;
  IdleShare idle_share_;
};

}  // namespace quokka
