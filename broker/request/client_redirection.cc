#include "broker/request/client_redirection.h"

#include <utility>

namespace quokka {
namespace {

// Every release of librdkafka that sends this version drops unlisted brokers.
constexpr int16_t kMetadataVersionOfUnlisting = 13;

// Confluent's bindings for Python, Go, .NET and JavaScript report their own names.
bool is_librdkafka(const Peer& peer) {
  return peer.software_name.find("rdkafka") != std::string::npos ||
         peer.software_name.starts_with("confluent-kafka-");
}

}  // namespace

void ClientRedirection::begin_disconnects(MonoTime begin) {
  const MutexLock lock(mutex_);
  begin_ = begin;
  is_disconnecting_ = true;
}

bool ClientRedirection::take_disconnect(const Peer& peer, MonoTime accepted_at, MonoTime now) {
  if (!is_disconnecting() || !is_librdkafka(peer)) return false;
  const MutexLock lock(mutex_);
  if (now - begin_ >= kDisconnectTimeMax) is_disconnecting_ = false;
  if (!is_disconnecting() || now < begin_ || accepted_at >= begin_) return false;
  if (now >= second_ends_) {
    second_ends_ = now + Duration::seconds(1);
    disconnects_in_second_ = 0;
  }
  if (disconnects_in_second_ == kDisconnectsPerSecondMax) return false;
  ++disconnects_in_second_;
  return true;
}

void ClientRedirection::set_unlisted(std::set<BrokerId> brokers) {
  const MutexLock lock(mutex_);
  unlisted_ = std::move(brokers);
}

std::set<BrokerId> ClientRedirection::unlisted_for(const Peer& peer, int16_t version) const {
  if (version < kMetadataVersionOfUnlisting || !is_librdkafka(peer)) return {};
  const MutexLock lock(mutex_);
  return unlisted_;
}

}  // namespace quokka
