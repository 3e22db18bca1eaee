// From bytes to a request and from a response to bytes: the two ends of every handler.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "broker/request/call.h"
#include "protocol/base/log.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace quokka {

// The bodies of reply() and decode_call(). They do not depend on the type of the message, so that they are compiled once.
void reply_with_object(CallPtr call, void* response, const ElementType& type, const MessageSchema& schema, std::vector<FileSlice> slices);
std::optional<Arena> decode_call_object(CallPtr& call, void* request, const ElementType& type, const MessageSchema& schema);

// Encodes and answers. A response that its version cannot carry is a programmer's error: logged, and the connection is closed.
template <class M>
void reply(CallPtr call, const M& response, std::vector<FileSlice> slices = {}) {
  if constexpr (requires(M m) { m.throttle_time_ms; }) {
    const auto throttle_ms = static_cast<int32_t>(call->throttled().to_millis());
    if (throttle_ms != response.throttle_time_ms) {
      M throttled = response;
      throttled.throttle_time_ms = throttle_ms;
      return reply(std::move(call), throttled, std::move(slices));
    }
  }
  reply_with_object(std::move(call), const_cast<M*>(&response), type_of<M>(), kSchemaOf<M>, std::move(slices));  // encoding changes nothing
}

// A decoded request with the memory of its arrays; strings and records borrow the call's frame, so it must not outlive the call.
template <class M>
struct Decoded {
  Arena arena;
  M request;
};

inline constexpr size_t kArenaFirstMax = 64 << 10;     // nearly every request decodes within
inline constexpr size_t kArenaUncountedMax = 16 << 10;  // small beside what a connection takes

// nullopt: the bytes are no such request, and the connection is closed (as Kafka does); or what they say takes more memory than requests may. A large
// message is decoded again with more room, all of which is reserved before it is used: bytes on the wire can stand for many times as many in memory.
template <class M>
std::optional<Decoded<M>> decode_call(CallPtr& call) {
  M request;
  std::optional<Arena> arena = decode_call_object(call, &request, type_of<M>(), kSchemaOf<M>);
  if (!arena) return std::nullopt;
  return Decoded<M>{*std::move(arena), request};
}

}  // namespace quokka
