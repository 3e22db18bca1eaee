// A simulated SASL listener for tests of clients. It can misbehave at every step.
#pragma once

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/scope.h"
#include "protocol/client/stream.h"
#include "protocol/messages/headers.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "protocol/wire/writer.h"

namespace quokka::test {

// Accepts every credential, echoes the body of other requests, and enforces Kafka's rules for SASL
// sessions. Bytes move in random pieces after random delays, and a stream touches the caller's
// buffers as late as it may, so that ASan finds those that were freed. The test's thread calls it.
class ErraticServer final : public Streams {
 public:
  ErraticServer(Loop& loop, uint32_t seed) : random_(seed), scope_(loop) {}

  size_t draw(size_t count) { return random_() % count; }

  void connect(const std::string&, uint16_t, Duration,
               Function<void(Result<std::unique_ptr<Stream>>)> done) override {
    ++connections;
    scope_.call_after(delay(), [this, done = std::move(done)]() mutable {
      if (misbehaves()) return done(Error{ErrorCode::NETWORK_EXCEPTION, "refused"});
      done(std::unique_ptr<Stream>(std::make_unique<Socket>(*this)));
    });
  }

  size_t fault_odds = 0;  // one of so many steps misbehaves, or none if this is 0
  int64_t session_lifetime_ms = 0;
  bool needs_sasl = true, rejects_credentials = false;
  int connections = 0, authentications = 0;

 private:
  bool misbehaves() { return fault_odds > 0 && draw(fault_odds) == 0; }
  Duration delay() {
    return {static_cast<int64_t>(misbehaves() ? draw(5) * 1'000'000 : draw(2) * draw(500))};
  }
  int64_t extreme() {
    constexpr std::array<int64_t, 10> kValues{INT64_MIN, INT32_MIN, -368, -1,        0,
                                              1,         3,         4,    INT32_MAX, INT64_MAX};
    return kValues[draw(kValues.size())];
  }

  class Socket final : public Stream {
   public:
    explicit Socket(ErraticServer& server) : server_(server), scope_(server.scope_.loop()) {}

    void read_some(MutableBytes into, Function<void(Result<size_t>)> done) override {
      QUOKKA_CHECK(!on_read_ && !into.empty(), "one read at a time, with room for a byte");
      into_ = into;
      on_read_ = std::move(done);
      plan_read();
    }

    void write(std::span<const Bytes> pieces, Function<void(Status)> done) override {
      QUOKKA_CHECK(!std::exchange(is_writing_, true), "one write at a time");
      const std::vector<Bytes> borrowed(pieces.begin(), pieces.end());
      const std::string bytes = concatenated(borrowed);
      received_ += bytes;
      scope_.call_after(server_.delay(), [this] { serve(); });
      scope_.call_after(server_.delay(), [this, borrowed, bytes, done = std::move(done)]() mutable {
        QUOKKA_CHECK(concatenated(borrowed) == bytes, "the bytes of a pending write have changed");
        is_writing_ = false;
        done(server_.misbehaves() ? Error{ErrorCode::NETWORK_EXCEPTION, "reset"} : Status());
      });
    }

   private:
    static std::string concatenated(const std::vector<Bytes>& pieces) {
      std::string all;
      for (const Bytes piece : pieces) all += text_of(piece);
      return all;
    }
    template <class Response>
    static std::string encoded(const Response& response) {
      const Encoded body = encode(response, 1).value();
      std::string all;
      for (const Encoded::Chunk& chunk : body.chunks()) all += text_of(chunk.bytes);
      return all;
    }

    void plan_read() {
      scope_.call_after(server_.delay(), [this] {
        if (!on_read_ || (unsent_.empty() && !is_closed_)) return;
        auto done = std::move(on_read_);
        if (server_.misbehaves()) return done(Error{ErrorCode::NETWORK_EXCEPTION, "reset"});
        const size_t piece = server_.draw(2) == 0 ? 1 + server_.draw(12) : SIZE_MAX;
        const size_t count = std::min({piece, unsent_.size(), into_.size()});
        unsent_.copy(reinterpret_cast<char*>(into_.data()), count);
        unsent_.erase(0, count);
        done(count);
      });
    }

    void serve() {
      for (Bytes rest = bytes_of(received_); !rest.empty() && !is_closed_;) {
        const Bytes frame = rest.subspan(4, load_be<uint32_t>(rest.data()));
        rest = rest.subspan(4 + frame.size());
        size_t body_at = 0;
        const int32_t id = decode_request_header(frame, 1, body_at).value().correlation_id;
        const auto key = static_cast<ApiKey>(load_be<int16_t>(frame.data()));
        const auto body = response_to(key, text_of(frame.subspan(body_at)));
        is_closed_ = !body || server_.misbehaves();
        // A Produce request stands for one with acks=0.
        if (!is_closed_ && key != ApiKey::PRODUCE) respond(id, *body);
      }
      received_.clear();
      plan_read();
    }

    // Returns nullopt if Kafka would close the connection.
    std::optional<std::string> response_to(ApiKey key, std::string_view request) {
      const MonoTime now = scope_.loop().now();
      if (key == ApiKey::SASL_HANDSHAKE) {
        if (now < next_handshake_) return std::nullopt;
        if (session_end_ > MonoTime()) next_handshake_ = now + Duration::seconds(1);
        session_end_ = now;
        SaslHandshakeResponse response;
        if (server_.misbehaves()) response.error_code = static_cast<ErrorCode>(server_.extreme());
        return encoded(response);
      }
      if (key != ApiKey::SASL_AUTHENTICATE) {
        if (server_.needs_sasl && now >= session_end_) return std::nullopt;
        return std::string(request);
      }
      ++server_.authentications;
      SaslAuthenticateResponse response;
      if (server_.rejects_credentials || server_.misbehaves())
        response.error_code = ErrorCode::SASL_AUTHENTICATION_FAILED;
      if (server_.misbehaves()) response.auth_bytes = bytes_of("another challenge");
      const int64_t ms = server_.misbehaves() ? server_.extreme() : server_.session_lifetime_ms;
      response.session_lifetime_ms = ms;
      session_end_ = now + Duration::millis(ms > 0 ? ms : INT64_MAX);
      return encoded(response);
    }

    void respond(int32_t correlation_id, std::string body) {
      if (server_.misbehaves()) body.resize(server_.draw(body.size() + 1));
      std::array<uint8_t, 8> header{};
      const int64_t size = server_.misbehaves() ? server_.extreme() : 4 + std::ssize(body);
      const int64_t id = server_.misbehaves() ? server_.extreme() : correlation_id;
      store_be(header.data(), static_cast<int32_t>(size));
      store_be(header.data() + 4, static_cast<int32_t>(id));
      for (size_t copies = server_.misbehaves() ? server_.draw(3) : 1; copies > 0; --copies)
        unsent_ += std::string(text_of(header)) + body;
    }

    ErraticServer& server_;
    std::string received_, unsent_;
    MutableBytes into_;
    Function<void(Result<size_t>)> on_read_;
    bool is_writing_ = false, is_closed_ = false;
    MonoTime session_end_, next_handshake_;
    Scope scope_;
  };

  std::mt19937 random_;
  Scope scope_;
};

}  // namespace quokka::test
