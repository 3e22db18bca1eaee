#include "protocol/client/client_connection.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "protocol/base/backoff.h"
#include "protocol/base/bytes.h"
#include "protocol/base/scope.h"
#include "protocol/client/host_port.h"
#include "protocol/messages/api_table.h"
#include "protocol/messages/headers.h"

namespace quokka {
namespace {

constexpr size_t kReadAhead = 16 << 10;

const ApiEntry& request_api(const ClientRequest& request) {
  const ApiEntry* api = api_entry(request.api_key);
  QUOKKA_CHECK(api != nullptr, "a request of an unknown API");
  return *api;
}

std::vector<uint8_t> encode_header(const ClientRequest& request, int32_t correlation, const std::string& client_id) {
  std::vector<uint8_t> header = encode_request_header({request.api_key, request.version, correlation, client_id},
                                                      request_api(request).request_header_version(request.version));
  std::array<uint8_t, 4> size;
  store_be(size.data(), static_cast<int32_t>(header.size() + request.body.size()));
  header.insert(header.begin(), size.begin(), size.end());
  return header;
}

}  // namespace

struct ClientConnection::Session : std::enable_shared_from_this<Session> {
  struct Pending {
    ClientRequest request;
    OnAnswer on_answer;
    MonoTime deadline;
    int32_t correlation = 0;
    std::vector<uint8_t> header;
    bool written = false;
    // A response waits here until the request's write has completed, because the stream reads the request's bytes until then.
    std::optional<Result<ClientResponse>> response{};
  };
  enum class State { idle, backing_off, connecting, connected };

  Session(Loop& l, Streams& s, ClientSettings given) : loop(l), streams(s), settings(std::move(given)) {}

  void send(ClientRequest request, Duration timeout, OnAnswer on_answer) {
    if (waiting.size() >= settings.requests_waiting_max) {
      later(std::move(on_answer), Error{ErrorCode::NETWORK_EXCEPTION, name() + ": too many requests wait for this broker"});
      return;
    }
    for ([[maybe_unused]] const Encoded::Chunk& chunk : request.body.chunks()) QUOKKA_CHECK_EQ(chunk.hole_bytes, 0u);
    waiting.push_back({std::move(request), std::move(on_answer), loop.now() + timeout, 0, {}, false});
    arm(waiting.back().deadline);
    if (state == State::idle) connect();
    write_more();
  }

  std::string name() const { return HostPort{settings.host, settings.port}.str(); }

  // A callback never runs inside the call that causes it.
  void later(OnAnswer on_answer, Result<ClientResponse> result) {
    loop.post([called = std::move(on_answer), result = std::move(result)]() mutable { called(std::move(result)); });
  }

  void connect() {
    state = State::connecting;
    connection.restart();
    streams.connect(settings.host, settings.port, connect_timeout.current(), connection.bind([this](Result<std::unique_ptr<Stream>> result) {
      result ? on_connected(std::move(*result)) : on_connect_failed(result.error());
    }));
  }

  void on_connect_failed(const Error& error) {
    ++connect_timeout.failures;
    authentication_failure = is_authentication_error(error) ? std::optional(error) : std::nullopt;
    fail_all(error);
    back_off();
  }

  // Requests that are sent during the backoff wait for the next connection attempt.
  void back_off() {
    state = State::backing_off;
    connection.call_after(backoff.next_delay(), [this] {
      state = State::idle;
      if (!waiting.empty()) connect();
    });
  }

  void on_connected(std::unique_ptr<Stream> connected) {
    stream = std::move(connected);
    state = State::connected;
    connect_timeout.reset();
    authentication_failure.reset();
    if (!was_closed_unheard) backoff.reset();
    frame.clear();
    filled = 0;
    has_heard = false;
    write_more();
    read_more();
  }

  // Writing: one write at a time takes what waits, as far as the window allows.

  void write_more() {
    if (state != State::connected || writing) return;
    std::vector<Bytes> pieces;
    size_t first = in_flight.size();
    while (!waiting.empty() && in_flight.size() < settings.requests_in_flight_max) {
      in_flight.push_back(std::move(waiting.front()));
      waiting.pop_front();
      Pending& pending = in_flight.back();
      pending.correlation = next_correlation;
      next_correlation = next_correlation == INT32_MAX ? 0 : next_correlation + 1;
      pending.header = encode_header(pending.request, pending.correlation, settings.client_id);
      pieces.push_back(pending.header);
      for (const Encoded::Chunk& chunk : pending.request.body.chunks())
        if (!chunk.bytes.empty()) pieces.push_back(chunk.bytes);
    }
    if (in_flight.size() == first) return;
    writing = true;
    stream->write(pieces, connection.bind([this](Status status) {
      writing = false;
      status ? on_written() : lose(status.error());
    }));
  }

  // Those that expect no answer are done, once all before them are.
  void on_written() {
    for (Pending& pending : in_flight) pending.written = true;
    auto alive = shared_from_this();
    const Scope::Ticket same = connection.ticket();
    finish_completed();
    if (same.is_valid()) write_more();
  }

  static bool awaits_response(const Pending& pending) { return pending.request.expects_answer && !pending.response; }

  void finish_completed() {
    const Scope::Ticket same = connection.ticket();
    while (same.is_valid() && !in_flight.empty() && in_flight.front().written && !awaits_response(in_flight.front())) {
      Pending done = std::move(in_flight.front());
      in_flight.pop_front();
      done.on_answer(done.response ? *std::move(done.response) : ClientResponse{});
    }
  }

  // Reading: a little ahead for the size and small answers, then straight into the frame.

  void read_more() {
    if (frame.size() - filled < kReadAhead / 4) frame.resize(std::max(filled + kReadAhead, wanted()));
    stream->read_some(MutableBytes(frame).subspan(filled), connection.bind([this](Result<size_t> got) {
      if (!got) return lose(is_authentication_error(got.error()) ? got.error() : Error{got.code(), got.error().message + hint()});
      *got == 0 ? on_end() : on_read(*got);
    }));
  }

  void on_end() { lose({ErrorCode::NETWORK_EXCEPTION, name() + ": the broker closed the connection" + hint()}); }

  std::string hint() const {
    if (has_heard || stream->is_authenticated()) return "";
    return " before it answered anything; if this listener needs TLS or a login, give security.protocol in the client's settings";
  }

  // Bytes of the frame that arrives with its size, 0 if the size is not known. A long one grows as it arrives.
  size_t wanted() const {
    if (filled < 4) return 0;
    size_t whole = 4 + static_cast<size_t>(load_be<int32_t>(frame.data()));
    return std::min(whole, std::max<size_t>(filled * 2, 1 << 20));
  }

  void on_read(size_t count) {
    has_heard = true;
    backoff.reset();
    filled += count;
    auto alive = shared_from_this();
    const Scope::Ticket same = connection.ticket();
    while (same.is_valid() && filled >= 4) {
      auto length = load_be<int32_t>(frame.data());
      if (length < 4 || static_cast<size_t>(length) > settings.response_bytes_max)
        return lose({ErrorCode::NETWORK_EXCEPTION, name() + ": an answer of " + std::to_string(length) + " bytes was announced; is this the port of a broker's plaintext listener?"});
      size_t whole = 4 + static_cast<size_t>(length);
      if (filled < whole) break;
      std::vector<uint8_t> answer;
      const auto end = frame.begin() + static_cast<std::ptrdiff_t>(whole), filled_end = frame.begin() + static_cast<std::ptrdiff_t>(filled);
      if (whole > std::max(filled - whole, kReadAhead / 4)) {
        // The longer part is not copied.
        std::vector<uint8_t> rest(end, filled_end);
        answer = std::move(frame);
        answer.resize(whole);
        frame = std::move(rest);
      } else {
        // Copying a short response is cheaper than allocating and zeroing a new buffer.
        answer.assign(frame.begin(), end);
        std::copy(end, filled_end, frame.begin());
      }
      filled -= whole;
      on_answer(std::move(answer));
    }
    if (!same.is_valid()) return;
    read_more();
    write_more();
  }

  void on_answer(std::vector<uint8_t> answer) {
    auto correlation = load_be<int32_t>(answer.data() + 4);
    // Brokers answer in order.
    const auto oldest = std::find_if(in_flight.begin(), in_flight.end(), awaits_response);
    if (oldest == in_flight.end() || oldest->correlation != correlation)
      return lose({ErrorCode::NETWORK_EXCEPTION, name() + ": an answer to request " + std::to_string(correlation) + ", which is not the oldest one open"});
    Pending& done = *oldest;
    size_t header_bytes = 0;
    Result<ResponseHeader> header =
        decode_response_header(Bytes(answer).subspan(4), request_api(done.request).response_header_version(done.request.version), header_bytes);
    if (header) {
      done.response.emplace(ClientResponse{std::move(answer), 4 + header_bytes});
    } else {
      done.response.emplace(Error{ErrorCode::NETWORK_EXCEPTION, name() + ": " + header.error().message});
    }
    finish_completed();
  }

  // Ends.

  void lose(const Error& error) {
    drop_stream();
    state = State::idle;
    fail_all(error);
    // A server may accept each connection and then close it, as TLS 1.3 does for an expired client certificate. One such loss causes no
    // backoff, because a broker that is being killed does the same.
    const bool is_closed_unheard = !has_heard && error.code != ErrorCode::REQUEST_TIMED_OUT;
    if (std::exchange(was_closed_unheard, is_closed_unheard) && is_closed_unheard) back_off();
  }

  void drop_stream() {
    if (stream && std::any_of(in_flight.begin(), in_flight.end(), awaits_response)) stream->abandon();
    connection.restart();
    stream.reset();
    writing = false;
    frame = {};
    filled = 0;
  }

  // Everything unanswered, in order; what callbacks send meanwhile is not touched.
  void fail_all(const Error& error) {
    std::deque<Pending> failed = std::move(in_flight);
    in_flight.clear();
    for (Pending& pending : waiting) failed.push_back(std::move(pending));
    waiting.clear();
    auto alive = shared_from_this();
    for (Pending& pending : failed) later(std::move(pending.on_answer), pending.response ? *std::move(pending.response) : error);
  }

  void arm(MonoTime deadline) {
    if (timer.is_pending() && timer_for <= deadline) return;
    timer_for = deadline;
    timer.call_at(deadline, [this] { on_timer(); });
  }

  void on_timer() {
    MonoTime now = loop.now();
    bool timed_out = std::any_of(in_flight.begin(), in_flight.end(), [now](const Pending& p) { return p.deadline <= now; });
    if (timed_out) {
      // The answers behind the late one cannot come before it.
      lose({ErrorCode::REQUEST_TIMED_OUT, name() + ": no answer within the time allowed"});
    }
    for (auto at = waiting.begin(); at != waiting.end();) {
      if (at->deadline > now) {
        ++at;
        continue;
      }
      Error error = authentication_failure.value_or(Error{.message = name() + ": not sent within the time allowed"});
      error.code = ErrorCode::REQUEST_TIMED_OUT;
      later(std::move(at->on_answer), std::move(error));
      at = waiting.erase(at);
    }
    std::optional<MonoTime> next;
    auto look = [&next](const std::deque<Pending>& all) {
      for (const Pending& pending : all)
        if (!next || pending.deadline < *next) next = pending.deadline;
    };
    look(in_flight);
    look(waiting);
    if (next) arm(*next);
  }

  Loop& loop;
  Streams& streams;
  const ClientSettings settings;
  State state = State::idle;
  Backoff connect_timeout{.first = settings.connect_timeout, .cap = std::max(settings.connect_timeout, settings.connect_timeout_max)};
  Backoff backoff{.first = settings.reconnect_backoff_min, .cap = settings.reconnect_backoff_max};
  std::unique_ptr<Stream> stream;
  bool writing = false;
  bool has_heard = false;  // anything on this connection
  std::optional<Error> authentication_failure;  // explains the timeouts during the next attempt, which may wait for the same KDC
  bool was_closed_unheard = false;  // the last connection ended before its first response
  int32_t next_correlation = 0;
  std::deque<Pending> waiting;
  std::deque<Pending> in_flight;
  std::vector<uint8_t> frame;  // what has been read and not been cut into answers: `filled` bytes
  size_t filled = 0;
  Scope connection{loop};  // restarts with every connection: callbacks of an old one do nothing
  Scope scope{loop};
  Scope::Timer timer{scope};
  MonoTime timer_for{};
};

ClientConnection::ClientConnection(Loop& loop, Streams& streams, ClientSettings settings)
    : session_(std::make_shared<Session>(loop, streams, std::move(settings))) {}

ClientConnection::~ClientConnection() {
  // One of its own callbacks may be what destroys it: the session is then still on the stack.
  session_->drop_stream();
  session_->scope.close();
  session_->in_flight.clear();
  session_->waiting.clear();
}

void ClientConnection::send(ClientRequest request, OnAnswer on_answer) { send(std::move(request), settings().request_timeout, std::move(on_answer)); }

void ClientConnection::send(ClientRequest request, Duration timeout, OnAnswer on_answer) {
  session_->send(std::move(request), timeout, std::move(on_answer));
}

void ClientConnection::disconnect(const std::string& why) {
  session_->backoff.reset();
  session_->drop_stream();
  session_->state = Session::State::idle;
  session_->fail_all({ErrorCode::NETWORK_EXCEPTION, session_->name() + ": " + why});
}

bool ClientConnection::connected() const { return session_->state == Session::State::connected; }

size_t ClientConnection::unanswered() const { return session_->waiting.size() + session_->in_flight.size(); }

const ClientSettings& ClientConnection::settings() const { return session_->settings; }

}  // namespace quokka
