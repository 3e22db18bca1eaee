#include "broker/request/reply.h"

#include <algorithm>
#include <cstring>
#include <string>

#include "protocol/base/log.h"

namespace quokka {

void reply_with_object(CallPtr call, void* response, const ElementType& type,
                       const MessageSchema& schema, std::vector<FileSlice> slices) {
  Result<Encoded> encoded = encode_object(response, type, schema, call->version());
  if (!encoded) {
    log_error("{}", encoded.error().message);
    return call->close(encoded.error().message);
  }
  call->answer({*std::move(encoded), std::move(slices)});
}

std::optional<Arena> decode_call_object(CallPtr& call, void* request, const ElementType& type,
                                        const MessageSchema& schema) {
  const size_t most = call->body().size() * Arena::kExpansionMax;
  size_t allowed = std::min(most, kArenaFirstMax);
  std::string why;
  while (true) {
    Arena arena(allowed);
    const Result<size_t> read =
        decode_object(request, type, schema, call->body(), call->version(), arena);
    if (read) {
      if (arena.bytes_used() > kArenaUncountedMax) (void)call->reserve_memory(arena.bytes_used());
      return arena;
    }
    why = read.error().message;
    if (allowed == most) break;
    allowed = std::min(most, allowed * 8);
    if (!call->reserve_memory(allowed)) {
      why = "a request of " + std::to_string(call->body().size()) + " bytes takes more than " +
            std::to_string(arena.bytes_used()) +
            " in memory, and there is no room for that within queued.max.request.bytes";
      break;
    }
    // The fields that were read point into the arena that is about to be freed.
    std::memcpy(request, type.defaults, type.size);
  }
  call->close(why);
  call.reset();
  return std::nullopt;
}

}  // namespace quokka
