// Encodes requests as whole frames, which can be reused, and sends them over a connection.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "protocol/client/stream.h"
#include "protocol/messages/api_table.h"
#include "protocol/messages/headers.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace quokka {

inline void append(std::vector<uint8_t>& bytes, const Encoded& message) {
  for (const Encoded::Chunk& chunk : message.chunks())
    bytes.insert(bytes.end(), chunk.bytes.begin(), chunk.bytes.end());
}

// Encodes a whole request in wire format, with its length and header. Fails if encode() does.
template <class Request>
Result<std::vector<uint8_t>> frame_of(const Request& request, int16_t version,
                                      const std::string& client_id) {
  const Result<Encoded> body = encode(request, version);
  if (!body) return body.error();
  const int16_t key = static_cast<int16_t>(Request::kApiKey);
  const std::vector<uint8_t> header = encode_request_header(
      {key, version, 0, client_id}, api_entry(key)->request_header_version(version));
  std::vector<uint8_t> frame(4);
  store_be(frame.data(), static_cast<int32_t>(header.size() + body->size()));
  frame.insert(frame.end(), header.begin(), header.end());
  append(frame, *body);
  return frame;
}

// Decodes a response that a FrameConnection delivered. The message borrows from `answer` and
// `arena`.
template <class Response>
Result<Response> message_in(Bytes answer, int16_t version, Arena& arena) {
  size_t body_at = 0;
  const int16_t header_version =
      api_entry(static_cast<int16_t>(Response::kApiKey))->response_header_version(version);
  const Result<ResponseHeader> header = decode_response_header(answer, header_version, body_at);
  if (!header) return header.error();
  return decode<Response>(answer.subspan(body_at), version, arena);
}

// Returns the position of a field, given two encodings of a message that first differ in the first
// byte of that field.
inline size_t place_of_difference(Bytes one, Bytes other) {
  return static_cast<size_t>(std::ranges::mismatch(one, other).in1 - one.begin());
}

// This class is used on one thread. Requests that are sent from response callbacks are written
// together, after the last buffered response has been handled.
class FrameConnection {
 public:
  // `answer` begins with the response header, and is valid only during the call. `began` is the
  // value that was passed to send().
  using OnAnswer = std::function<void(Bytes answer, MonoTime began)>;
  // Called at most once. No other callback follows it.
  using OnLost = std::function<void(const Error&)>;

  // A response above `inbox_bytes` makes the connection allocate memory, which takes time.
  FrameConnection(std::unique_ptr<Stream> stream, OnAnswer on_answer, OnLost on_lost,
                  size_t inbox_bytes = 0);

  // Queues a request until flush(). `frame` comes from frame_of(). `tail` continues it, must be
  // counted in its length, and is borrowed as in send_borrowed().
  void send(std::vector<uint8_t> frame, MonoTime began, Bytes tail = {});
  // Does the same for a frame that is sent many times. It must stay unchanged until the response
  // has arrived, and outlive the connection, because a faulty server may respond during the write.
  void send_borrowed(Bytes frame, MonoTime began);
  void flush();
  size_t unanswered() const { return unanswered_.size(); }

 private:
  // A frame begins with its length, API key, version and correlation id.
  static constexpr size_t kCorrelationAt = 8, kHeadBytes = 12;
  struct Frame {
    std::array<uint8_t, kHeadBytes> head;
    Bytes rest, tail;
    std::vector<uint8_t> owned;  // holds `rest`, unless that is borrowed
  };
  struct Request {
    MonoTime began;
    int32_t correlation;
  };

  void read_more();
  void on_read(size_t count);

  const std::unique_ptr<Stream> stream_;
  const OnAnswer on_answer_;
  const OnLost on_lost_;
  std::deque<Request> unanswered_;
  std::vector<Frame> unsent_;   // of the last requests of unanswered_
  std::vector<Frame> writing_;  // of the pending write
  int32_t next_correlation_ = 0;
  std::vector<Bytes> pieces_;
  std::vector<uint8_t> inbox_;
  // The range of inbox_ that has been received but not handled yet.
  size_t begin_ = 0, end_ = 0;
};

}  // namespace quokka
