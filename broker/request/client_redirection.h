// Leads librdkafka clients away from a broker that has gone silent.
#pragma once

#include <atomic>
#include <cstdint>
#include <set>

#include "broker/request/call.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// librdkafka waits socket.timeout.ms for a frozen broker, and does not refresh its metadata
// meanwhile. It does refresh them when any of its connections closes, so healthy brokers close its
// connections once. Since 2.10 it also drops a broker that Metadata does not list, and then retries
// the requests in flight and looks for the new coordinator.
//
// SilentBrokers owns this object and controls it. Connections and the Metadata handler consult it.
// It is thread-safe.
class ClientRedirection {
 public:
  // These limit the reconnects, each of which may cost a TLS handshake and a Metadata request.
  static constexpr int kDisconnectsPerSecondMax = 100;
  static constexpr Duration kDisconnectTimeMax = Duration::seconds(30);

  // From `begin` on, connections that were accepted before it are closed.
  void begin_disconnects(MonoTime begin) EXCLUDES(mutex_);
  void end_disconnects() { is_disconnecting_ = false; }
  // This check is cheap enough for every response.
  bool is_disconnecting() const { return is_disconnecting_; }
  // Returns true if the connection is to be closed now, and counts that.
  bool take_disconnect(const Peer& peer, MonoTime accepted_at, MonoTime now) EXCLUDES(mutex_);

  void set_unlisted(std::set<BrokerId> brokers) EXCLUDES(mutex_);
  // The brokers that a Metadata response of this version to this client leaves out.
  std::set<BrokerId> unlisted_for(const Peer& peer, int16_t version) const EXCLUDES(mutex_);

 private:
  std::atomic<bool> is_disconnecting_{false};
  mutable Mutex mutex_;
  MonoTime begin_ GUARDED_BY(mutex_);
  MonoTime second_ends_ GUARDED_BY(mutex_);
  int disconnects_in_second_ GUARDED_BY(mutex_) = 0;
  std::set<BrokerId> unlisted_ GUARDED_BY(mutex_);
};

}  // namespace quokka
