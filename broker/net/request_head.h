// What a connection needs to know of a request: its header (protocol/messages/headers.h) and what follows from it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/net/server_settings.h"
#include "protocol/base/bytes.h"
#include "protocol/base/result.h"

namespace quokka {

struct RequestHead {
  int16_t api_key = 0;
  int16_t version = 0;
  int32_t correlation_id = 0;
  std::string_view client_id;   // borrows the frame; "" for null
  bool flexible_answer = false;  // the response header ends with tags
  bool is_bare = false;          // kBareMessage: neither the request nor its answer has a header
  size_t body_at = 0;
};

constexpr int16_t kProduceKey = 0;

// True if a request need not wait for the responses to earlier ones of this kind (RequestOrder).
// The result of WriteShareGroupState does not depend on the order of the requests.
constexpr bool is_pipelined(int16_t api_key) {
  constexpr int16_t kWriteShareGroupStateKey = 85;
  return api_key == kProduceKey || api_key == kWriteShareGroupStateKey;
}
constexpr int16_t kApiVersionsKey = 18;

// Any bytes. The error says what is wrong, for the log.
Result<RequestHead> parse_request_head(Bytes frame, const ServedKeys& served);

// "Metadata": the API that a frame asks for; "" if there is none of that key.
std::string_view name_of_api(Bytes frame);

// Takes part in a transaction: EndTxn and its like, or a Produce with a transactional id. Such a request must not run once the peer is gone: it
// may have been sent again on another connection, and would end a later transaction (A10).
bool is_transactional(const RequestHead& head, Bytes body);

}  // namespace quokka
