#include "broker/net/connection_limits.h"

#include <algorithm>
#include <utility>

namespace quokka {
namespace {

constexpr int32_t kNoLimit = INT32_MAX;
constexpr size_t kRecentAddressesMax = 10000;

}  // namespace

Duration ConnectionLimits::Recent::add(int32_t per_second, const ConnectionSettings& settings,
                                       MonoTime now) {
  const double rate = per_second, window = static_cast<double>(settings.rate_window.us) / 1e6;
  count = std::max(0.0, count - rate * static_cast<double>((now - at).us) / 1e6);
  // After the rate is lowered, earlier connections must not count for longer than the window.
  count = std::min(count, rate * (window + 1)) + 1;
  at = now;
  const double above = count - rate * window;
  if (above <= 0) return {};
  return rate > 0 ? std::min(settings.delay_max,
                             Duration::micros(static_cast<int64_t>(above / rate * 1e6)))
                  : settings.delay_max;
}

void ConnectionLimits::add_listener(const std::string& name, bool inter_broker) {
  MutexLock lock(mutex_);
  listeners_[name].inter_broker = inter_broker;
}

void ConnectionLimits::remove_listener(const std::string& name) {
  MutexLock lock(mutex_);
  listeners_.erase(name);
}

const ConnectionBounds& ConnectionLimits::bounds_of(const std::string& listener) const {
  const auto own = settings_.listeners.find(listener);
  return own == settings_.listeners.end() ? settings_.all : own->second;
}

bool ConnectionLimits::is_full(const std::string& listener) const {
  MutexLock lock(mutex_);
  const auto found = listeners_.find(listener);
  if (found == listeners_.end()) return false;
  if (found->second.connections >= bounds_of(listener).connections) return true;
  return !protects(found->second) && total_ - extra_ >= settings_.all.connections;
}

bool ConnectionLimits::has_room_for_extra() const {
  MutexLock lock(mutex_);
  return extra_ < kExtraMax;
}

bool ConnectionLimits::has_own_limit_reached(const std::string& listener) const {
  MutexLock lock(mutex_);
  const auto found = listeners_.find(listener);
  return found != listeners_.end() && found->second.connections >= bounds_of(listener).connections;
}

bool ConnectionLimits::is_protected(const std::string& listener) const {
  MutexLock lock(mutex_);
  const auto found = listeners_.find(listener);
  return found != listeners_.end() && protects(found->second);
}

// A rejected connection is not counted, so that a client that retries continuously is admitted as
// soon as its rate allows.
bool ConnectionLimits::exceeds_ip_rate(const std::string& address, MonoTime now,
                                       Admission& refused) {
  if (!ip_rate_ && ip_rates_.empty()) return false;
  const auto own = ip_rates_.find(address);
  const int32_t rate = own != ip_rates_.end() ? own->second : ip_rate_.value_or(kNoLimit);
  if (rate == kNoLimit) return false;
  if (recent_by_ip_.size() >= kRecentAddressesMax && !recent_by_ip_.contains(address))
    recent_by_ip_.erase(recent_by_ip_.begin());
  Recent& recent = recent_by_ip_[address];
  const Duration wait = recent.add(rate, settings_, now);
  if (wait == Duration()) return false;
  recent.count -= 1;
  refused.kind = Admission::Kind::too_fast;
  refused.limit = rate;
  refused.wait = wait;
  return true;
}

ConnectionLimits::Admission ConnectionLimits::admit(const std::string& listener,
                                                    const std::string& address, MonoTime now,
                                                    bool is_extra) {
  Admission admission;
  MutexLock lock(mutex_);
  if (exceeds_ip_rate(address, now, admission)) return admission;
  OfListener& to = listeners_[listener];
  if (const int32_t rate = bounds_of(listener).new_per_second; rate != kNoLimit)
    admission.wait = to.recent.add(rate, settings_, now);
  if (const int32_t rate = settings_.all.new_per_second; rate != kNoLimit && !protects(to))
    admission.wait = std::max(admission.wait, recent_.add(rate, settings_, now));

  const auto own = settings_.per_ip_overrides.find(address);
  const int32_t limit = own == settings_.per_ip_overrides.end() ? settings_.per_ip : own->second;
  const auto at = by_address_.find(address);
  if ((at == by_address_.end() ? 0 : at->second) >= limit) {
    admission.kind = Admission::Kind::too_many;
    admission.limit = limit;
    return admission;
  }
  ++by_address_[address];
  ++(is_extra ? extra_ : to.connections);
  ++total_;
  to.accepted.record(1, now);
  admission.place.limits_ = shared_from_this();
  admission.place.listener_ = listener;
  admission.place.address_ = address;
  admission.place.is_extra_ = is_extra;
  return admission;
}

void ConnectionLimits::leave(const Place& place) {
  MutexLock lock(mutex_);
  --total_;
  const auto found = listeners_.find(place.listener_);
  if (place.is_extra_)
    --extra_;
  else if (found != listeners_.end() && found->second.connections > 0)
    --found->second.connections;
  const auto at = by_address_.find(place.address_);
  if (--at->second == 0) by_address_.erase(at);
}

void ConnectionLimits::set(ConnectionSettings settings) {
  MutexLock lock(mutex_);
  settings_ = std::move(settings);
}

void ConnectionLimits::set_ip_rate(const std::optional<std::string>& address,
                                   std::optional<int32_t> per_second) {
  MutexLock lock(mutex_);
  if (!address)
    ip_rate_ = per_second;
  else if (per_second)
    ip_rates_[*address] = *per_second;
  else
    ip_rates_.erase(*address);
  if (!ip_rate_ && ip_rates_.empty()) recent_by_ip_.clear();
}

int64_t ConnectionLimits::total() const {
  MutexLock lock(mutex_);
  return total_;
}

std::string ConnectionLimits::dominant_address() const {
  MutexLock lock(mutex_);
  const auto most =
      std::ranges::max_element(by_address_, {}, [](const auto& each) { return each.second; });
  return most != by_address_.end() && int64_t{most->second} * 4 >= total_ ? most->first : "";
}

void ConnectionLimits::collect(MetricSink& sink, MonoTime now) {
  MutexLock lock(mutex_);
  sink.gauge("kafka_server_socket_server_metrics", "connection_count", {},
             static_cast<double>(total_));
  for (auto& [name, listener] : listeners_)
    sink.gauge("kafka_server_socket_server_metrics", "connection-accept-rate", {{"listener", name}},
               listener.accepted.per_second(now));
}

}  // namespace quokka
