// Tells whether the sender of a request may have given it up. PURE.
//
// A client that gives up on a request also gives up its connection, but the network can still
// deliver the request. See docs/internals/late-requests.md.
#pragma once

#include <cstdint>

#include "protocol/base/error_code.h"
#include "protocol/base/time.h"

namespace quokka {

// The request was not executed, and its handler must close the connection. It is never sent.
inline constexpr ErrorCode kLateRequest = ErrorCode::NETWORK_EXCEPTION;
// connections.max.idle.ms and TCP's retransmissions both end long before this by default.
inline constexpr Duration kRequestDelayMax = Duration::seconds(3600);

enum class ClientLibrary : uint8_t { other, java, librdkafka, franz_go };

struct Sender {
  // When this broker accepted the connection, which also identifies it. It is zero for the broker's
  // own work, which is never late.
  MonoTime connected_at{};
  // The client retries this request after a rejection, so it may be rejected as a precaution.
  bool retries = false;
  ClientLibrary library = ClientLibrary::other;
  bool may_be_kafkajs = false;  // It sends no name, so its library is `other`.
  MonoTime aborted_at{};        // see Peer
  bool may_be_aiokafka = false;
  bool is_librdkafka_2 = false;       // or later
  bool has_harmless_offsets = false;  // They cannot undo a later commit.

  // These clients give the sequence numbers of a failed batch to other records, even if it was
  // stored.
  bool reuses_sequences() const { return may_be_kafkajs || library == ClientLibrary::franz_go; }
  bool is_local() const { return connected_at == MonoTime(); }
  bool operator==(const Sender&) const = default;
};

// The latest admitted request of a sender that has one request in flight, or one connection.
struct LastRequest {
  MonoTime connected_at{};
  MonoTime admitted_at{};

  // A request was certainly sent after this one if it follows on the same connection, or if its
  // connection was opened afterwards. Any other connection, also of a pool, may hold an older one.
  bool precedes(const Sender& next) const {
    return next.is_local() || next.connected_at == connected_at || next.connected_at >= admitted_at;
  }
};

// When this broker took over from a leader or coordinator whose requests it has not seen.
class RoleStart {
 public:
  // `has_predecessor` is false for a new partition.
  void begin(MonoTime now, bool has_predecessor) { at_ = has_predecessor ? now : MonoTime(); }
  MonoTime time() const { return at_; }
  // Returns false if a request from `sender` must be rejected, because it may be older than those
  // that the predecessor has executed.
  bool precedes(const Sender& sender, MonoTime now) const {
    return sender.is_local() || !sender.retries || sender.connected_at >= at_ ||
           now - at_ > kRequestDelayMax;
  }

 private:
  MonoTime at_{};
};

}  // namespace quokka
