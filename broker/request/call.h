// What a connection hands to a handler and what it gets back: the vocabulary that net and handlers share without knowing each other.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/disk/file_slice.h"
#include "protocol/base/bytes.h"
#include "protocol/base/function.h"
#include "protocol/base/loop.h"
#include "protocol/wire/encoded.h"

namespace quokka {

// The other end of a connection. Constant once the connection is authenticated.
struct Peer {
  std::string address;    // "127.0.0.1", the form Kafka shows as "/127.0.0.1"
  uint16_t port = 0;
  std::string listener;   // name of the listener it came in by, as in `listeners`
  std::string principal;  // "User:ANONYMOUS" without authentication
  bool has_delegation_token = false;  // by which it authenticated
  bool inter_broker = false;  // the listener is the one brokers talk on
  bool may_be_broker = false;    // the listener takes requests that only brokers send
  std::string software_name;     // from ApiVersions v3+, empty before
  std::string software_version;  // the same
  // The principal as releases up to 61bf79a spelled it, if that differs. ACLs, super.users and quotas match either spelling.
  std::string former_principal{};
  MonoTime connected_at{};  // when this broker accepted the connection
  // LateRequests keeps the arrival of the last request, and the latest pause between two requests.
  MonoTime last_request_at{}, pause_began{}, pause_ended{};
  MonoTime previous_request_at{};  // the arrival of the request before the last, or `connected_at`
  MonoTime awaits_close_until{};  // The possibly late requests after that pause share this deadline.
  MonoTime aborted_at{};  // when a KafkaJS producer last got the response to an abort on this connection
  bool sent_api_versions_0 = false;  // aiokafka does so on every connection, and KafkaJS on none.
  bool has_own_listener = false;     // The listener is that of the brokers, and clients have another one.
  // The connection was accepted beyond a limit, in case it is a broker's. Its first request after the handshake must show that.
  bool is_screened = false;
};

// The body of a response (no header), with the files that fill its holes, one slice a hole in order.
struct Response {
  Encoded body;
  std::vector<FileSlice> slices;
};

// How a peer goes while its request waits: it has closed its side and may still read, or the connection is gone and with it who could be answered.
// `next_request` is reported only for a follower's fetch: the follower has sent another request, which waits behind it.
enum class Departure { half_closed, closed, next_request };

// A client that times out closes its side of the connection, and repeats its request on a new one.
// Expensive work that has waited so long for such a client is dropped, so that retries do not add
// to the backlog.
inline constexpr Duration kHalfClosedWaitMax = Duration::seconds(1);

// A reason for Call::close() that is no fault of the peer, so the diagnosis omits it.
inline constexpr std::string_view kControllerMustRetry = "the controller must repeat its request after this broker has checked that ZooKeeper's data is current";
// Nor are these.
inline constexpr std::string_view kMetadataIsStale = "this broker is isolated, so the client must ask another one for metadata";
inline constexpr std::string_view kRequestMayBeLate = "its request may be a late copy, so a client that still waits must repeat it on a new connection";

// Where a listing reads. Each source has its own queue, so that an outage of ZooKeeper does not
// delay the listings that work without it.
enum class ListingSource : uint8_t { broker, zookeeper };

class AppendQueue;
class FetchMemory;

// One request from the arrival of its frame until it is answered. Exactly one of answer, answer_nothing, close is called, once, on any
// thread; a Call destroyed without that closes its connection. The bytes of the frame live as long as the Call, and the connection keeps
// them until the response, which may borrow from them, is sent.
class Call {
 public:
  virtual ~Call() = default;

  virtual int16_t api_key() const = 0;
  virtual int16_t version() const = 0;
  virtual std::string_view client_id() const = 0;  // "" for null
  // The bytes after the request header. Mutable: a produce patches base offsets in place.
  virtual MutableBytes body() = 0;
  virtual Peer& peer() = 0;  // the connection's own loop only
  // The connection's loop, on which the handler was called.
  virtual Loop& loop() = 0;
  virtual MonoTime arrived() const = 0;

  virtual void answer(Response response) = 0;
  // Answers, and then closes the connection; `why` is logged.
  virtual void answer_and_close(Response response, std::string_view /*why*/) { answer(std::move(response)); }
  // A produce with acks=0: the request is done and nothing is sent.
  virtual void answer_nothing() = 0;
  // Closes the connection after the answers before this one; `why` is logged with the peer's address.
  virtual void close(std::string_view why) = 0;

  // Handlers keep these between requests; both are empty until a handler fills them. The first is shared by all connections of the loop, and the
  // second belongs to this connection. The connection's own loop only.
  virtual std::shared_ptr<AppendQueue>& append_queue() = 0;
  virtual std::shared_ptr<FetchMemory>& fetch_memory() = 0;
  // The pointer expires when the connection has closed and its last call has ended. Any thread may check it.
  virtual std::weak_ptr<const void> connection() = 0;
  // Returns a task that closes the connection, and does not keep it alive. Run it on the connection's loop.
  virtual Task connection_closer() {
    return [] {};
  }

  // Appends end after the handler has returned. The handler then reports the time that they took, which counts as local time and goes to the callback
  // that set_work_account() was given. `offloaded` is the part of it that ran as HeavyWork. The connection's own loop only.
  virtual void on_work_done(Duration took, Duration /*offloaded*/) {
    if (work_account_) work_account_(took);
  }
  void set_work_account(Function<void(Duration)> account) { work_account_ = std::move(account); }

  // Runs `work` on the connection's loop, after it has waited in that loop's ListingQueue for the
  // source. `work` must own this call, and must only read. It is dropped if the client has left
  // (kHalfClosedWaitMax). The connection's own loop only, once a call.
  virtual void run_as_listing(ListingSource /*source*/, Task work) { work(); }

  // A produce that must wait before it appends (verification of a transaction) holds what is behind it on its connection: hold_next within
  // on_call, allow_next on any thread once it has appended. Its answer allows as well.
  virtual void hold_next() {}
  virtual void allow_next() {}
  // Who parks a call learns that nobody waits for it any more: `told` runs for each departure that comes before the answer, never inline. The
  // connection's own loop only, once a call.
  virtual void on_departure(Function<void(Departure)> /*told*/) {}
  // Returns true if the end of the connection has arrived, even if it has not been read yet. The connection's own loop only.
  virtual bool has_peer_closed() const { return false; }
  // What the request holds in memory beyond its frame is `bytes` now, and counts with it against queued.max.request.bytes. False: there is no room
  // for so much, and nothing has changed. The connection's own loop only.
  virtual bool reserve_memory(size_t /*bytes*/) { return true; }
  // The client is above its quota: once this request is answered, the connection is muted for so long, that is, no request is read or handled. Of
  // several times the longest counts. Called before the answer.
  virtual void throttle(Duration /*time*/) {}
  virtual Duration throttled() const { return {}; }
  // A fetch that turns out to be a follower's is measured as such, and no quota of clients holds it. The connection's own loop only.
  virtual void measure_as_follower() {}
  // Only brokers send this request, and the sender may do so. Its connection gets precedence until another request follows. Within on_call only.
  virtual void count_as_inter_broker() {}

 private:
  Function<void(Duration)> work_account_;
};

using CallPtr = std::unique_ptr<Call>;

// Where connections deliver calls: on the connection's loop, in the order of arrival. Only Produce overlaps Produce on one connection; any
// other request is delivered when those before it are answered.
class CallHandler {
 public:
  virtual ~CallHandler() = default;
  virtual void on_call(CallPtr call) = 0;
  // Any thread. Returns true if a request that a handler still has may never get its response, and its client should look for another broker. The
  // connection then closes.
  virtual bool is_stranded(int16_t /*api_key*/, MonoTime /*arrived*/, MonoTime /*now*/) const { return false; }
};

}  // namespace quokka
