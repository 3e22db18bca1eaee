// How many connections there are and how fast new ones come: in all, by listener and by address, as Kafka's ConnectionQuotas limits them.
//
//   max.connections, max.connection.creation.rate                      of the broker
//   the same with the prefix listener.name.<name>.                     of one listener; unset, the broker's value counts for each by itself
//   max.connections.per.ip, max.connections.per.ip.overrides           of an address
//   connection_creation_rate of the entity type ips (KIP-612)          of an address
//
// The listener that brokers use among themselves has only its own limits, if clients have another one. Rates are averages over ten seconds
// (quota.window.num, quota.window.size.seconds), so that ten times the rate may come at once.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "broker/metrics/registry.h"
#include "broker/net/server_settings.h"
#include "broker/quota/byte_rate.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// Any thread.
class ConnectionLimits : public std::enable_shared_from_this<ConnectionLimits> {
 public:
  static constexpr int64_t kExtraMax = 2000;

  explicit ConnectionLimits(ConnectionSettings settings) : settings_(std::move(settings)) {}

  // One connection's share of the counts, which go down when it is destroyed, whatever closed the connection.
  class Place {
   public:
    Place() = default;
    Place(Place&& other) noexcept = default;
    Place& operator=(Place&& other) noexcept = delete;
    ~Place() {
      if (limits_) limits_->leave(*this);
    }
    explicit operator bool() const { return limits_ != nullptr; }

   private:
    friend class ConnectionLimits;
    std::shared_ptr<ConnectionLimits> limits_;
    std::string listener_, address_;
    bool is_extra_ = false;
  };

  struct Admission {
    enum class Kind { admitted, too_many, too_fast };
    Kind kind = Kind::admitted;
    Place place;        // of an admitted connection
    int32_t limit = 0;  // of the address, if it has too many connections or makes them too fast
    // admitted: for how long its listener accepts no other. too_fast: when it is to be closed, so that the client does not come again at once.
    Duration wait{};
  };

  void add_listener(const std::string& name, bool inter_broker) EXCLUDES(mutex_);
  void remove_listener(const std::string& name) EXCLUDES(mutex_);

  // True if new connections to the listener have to wait until others close.
  bool is_full(const std::string& listener) const EXCLUDES(mutex_);
  // True if the listener's own max.connections is reached, so that only closing one of its own connections makes room.
  bool has_own_limit_reached(const std::string& listener) const EXCLUDES(mutex_);
  // True for the listener of the brokers if clients have another one.
  bool is_protected(const std::string& listener) const EXCLUDES(mutex_);
  // Counts a connection that was accepted. An extra one was accepted beyond a limit, in case it is a broker's. It takes no client's place.
  Admission admit(const std::string& listener, const std::string& address, MonoTime now, bool is_extra = false) EXCLUDES(mutex_);
  bool has_room_for_extra() const EXCLUDES(mutex_);

  void set(ConnectionSettings settings) EXCLUDES(mutex_);
  // connection_creation_rate of an address, or of all that have none of their own. nullopt: no limit.
  void set_ip_rate(const std::optional<std::string>& address, std::optional<int32_t> per_second) EXCLUDES(mutex_);

  int64_t total() const EXCLUDES(mutex_);
  // The address with the most connections, or "" if none has a quarter of them. This visits all addresses.
  std::string dominant_address() const EXCLUDES(mutex_);
  void collect(MetricSink& sink, MonoTime now) EXCLUDES(mutex_);

 private:
  // Connections that count against a rate. Their number falls with time, as fast as the rate allows.
  struct Recent {
    // Counts one more. Returns how long it takes until the average is within the rate again.
    Duration add(int32_t per_second, const ConnectionSettings& settings, MonoTime now);
    double count = 0;
    MonoTime at{};
  };
  struct OfListener {
    bool inter_broker = false;
    int64_t connections = 0;  // without extra ones
    Recent recent;
    ByteRate accepted{11, Duration::seconds(1)};
  };

  void leave(const Place& place) EXCLUDES(mutex_);
  const ConnectionBounds& bounds_of(const std::string& listener) const REQUIRES(mutex_);
  bool protects(const OfListener& listener) const REQUIRES(mutex_) { return listener.inter_broker && listeners_.size() > 1; }
  bool exceeds_ip_rate(const std::string& address, MonoTime now, Admission& refused) REQUIRES(mutex_);

  mutable Mutex mutex_;
  ConnectionSettings settings_ GUARDED_BY(mutex_);
  std::map<std::string, OfListener> listeners_ GUARDED_BY(mutex_);
  Recent recent_ GUARDED_BY(mutex_);
  int64_t total_ GUARDED_BY(mutex_) = 0;
  int64_t extra_ GUARDED_BY(mutex_) = 0;  // the part of total_ that was accepted beyond a limit
  std::unordered_map<std::string, int32_t> by_address_ GUARDED_BY(mutex_);

  std::optional<int32_t> ip_rate_ GUARDED_BY(mutex_);
  std::unordered_map<std::string, int32_t> ip_rates_ GUARDED_BY(mutex_);
  std::unordered_map<std::string, Recent> recent_by_ip_ GUARDED_BY(mutex_);  // of addresses with a rate
};

}  // namespace quokka
