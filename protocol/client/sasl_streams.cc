#include "protocol/client/sasl_streams.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "protocol/client/host_port.h"
#include "protocol/messages/headers.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace quokka {
namespace {

// All brokers since Kafka 2.2 support this version, and its response has the session lifetime.
constexpr int16_t kVersion = 1;
constexpr size_t kAnswerBytesMax = 1 << 20;

// A stream whose SASL session expires. Its user must open a new stream before that happens.
class SessionStream final : public Stream {
 public:
  SessionStream(std::unique_ptr<Stream> inner, Loop& loop, MonoTime renew_at)
      : inner_(std::move(inner)), loop_(loop), renew_at_(renew_at) {}
  void read_some(MutableBytes into, Function<void(Result<size_t>)> done) override {
    inner_->read_some(into, std::move(done));
  }
  void write(std::span<const Bytes> pieces, Function<void(Status)> done) override {
    inner_->write(pieces, std::move(done));
  }
  bool is_expiring() const override { return loop_.now() >= renew_at_; }

 private:
  const std::unique_ptr<Stream> inner_;
  Loop& loop_;
  const MonoTime renew_at_;
};

// The SASL authentication of one connection.
struct Login : std::enable_shared_from_this<Login> {
  using Done = Function<void(Result<std::unique_ptr<Stream>>)>;

  Login(Loop& on, std::shared_ptr<const SaslLogin> as, std::string id, HostPort to,
        std::unique_ptr<Stream> connected, Done called)
      : loop(on),
        login(std::move(as)),
        client_id(std::move(id)),
        host(to.host),
        name(to.str()),
        stream(std::move(connected)),
        done(std::move(called)) {}

  void start(Duration timeout, Serial* tickets) {
    timer = loop.call_after(timeout, [self = shared_from_this()] {
      self->timer = 0;
      self->fail(
          {ErrorCode::NETWORK_EXCEPTION,
           self->name + ": the broker did not answer the authentication within the time allowed"});
    });
    if (tickets == nullptr || !login->waits()) return begin(begin_login(*login, host));
    tickets->run([self = shared_from_this()] {
      auto begun = std::make_shared<Result<std::unique_ptr<SaslClient>>>(
          begin_login(*self->login, self->host));
      self->loop.post([self, begun] { self->begin(std::move(*begun)); });
    });
  }

  void begin(Result<std::unique_ptr<SaslClient>> begun) {
    if (!done) return;  // the attempt has timed out
    if (!begun) return fail({begun.code(), name + ": " + begun.error().message});
    client = *std::move(begun);
    SaslHandshakeRequest request;
    request.mechanism = login->mechanism;
    ask<SaslHandshakeResponse>(request, [](Login& self, const SaslHandshakeResponse& answer) {
      if (answer.error_code == ErrorCode::NONE) return self.say(self.client->begin());
      if (answer.error_code == ErrorCode::ILLEGAL_SASL_STATE)
        return self.fail({answer.error_code, self.name + " is a listener without SASL"});
      std::string offered;
      for (const std::string_view mechanism : answer.mechanisms)
        offered += (offered.empty() ? "" : ", ") + std::string(mechanism);
      self.fail({answer.error_code, self.name + " does not offer the SASL mechanism " +
                                        self.login->mechanism +
                                        (offered.empty() ? std::string() : ", but " + offered)});
    });
  }

  void say(std::string message) {
    said = std::move(message);
    SaslAuthenticateRequest request;
    request.auth_bytes = bytes_of(said);
    ask<SaslAuthenticateResponse>(request, [](Login& self, const SaslAuthenticateResponse& answer) {
      self.on_answer(answer);
    });
  }

  void on_answer(const SaslAuthenticateResponse& answer) {
    if (answer.error_code != ErrorCode::NONE)
      return fail(
          {answer.error_code,
           name + ": " + std::string(answer.error_message.value_or("authentication failed"))});
    Result<std::string> next = client->next(text_of(answer.auth_bytes));
    if (!next) return fail({next.code(), name + ": " + next.error().message});
    if (!client->is_complete()) return say(*std::move(next));
    if (answer.session_lifetime_ms > 0)
      // Like Kafka's clients, renew well before the session expires, so that no request arrives too
      // late.
      stream = std::make_unique<SessionStream>(
          std::move(stream), loop,
          loop.now() + Duration::millis(answer.session_lifetime_ms * 85 / 100));
    finish(std::move(stream));
  }

  template <class ResponseMessage, class RequestMessage>
  void ask(const RequestMessage& request, void (*on_response)(Login&, const ResponseMessage&)) {
    const ApiEntry& api = *api_entry(static_cast<int16_t>(RequestMessage::kApiKey));
    const Result<Encoded> body = encode(request, kVersion);
    QUOKKA_CHECK(body.ok(), "a request of SASL fits every version");
    const std::vector<uint8_t> header =
        encode_request_header({static_cast<int16_t>(api.key), kVersion, correlation, client_id},
                              api.request_header_version(kVersion));
    out.assign(4, 0);
    out.insert(out.end(), header.begin(), header.end());
    for (const Encoded::Chunk& chunk : body->chunks())
      out.insert(out.end(), chunk.bytes.begin(), chunk.bytes.end());
    store_be(out.data(), static_cast<int32_t>(out.size() - 4));
    const std::array<Bytes, 1> pieces = {Bytes(out)};
    stream->write(pieces, [self = shared_from_this(), on_response](const Status& status) {
      if (!status) return self->fail(status.error());
      self->in.clear();
      self->read([on_response](Login& login_, Bytes frame) {
        Arena arena(kAnswerBytesMax);
        size_t at = 0;
        const Result<ResponseHeader> answered = decode_response_header(frame, 0, at);
        const Result<ResponseMessage> response =
            decode<ResponseMessage>(frame.subspan(at), kVersion, arena);
        if (!answered || !response || answered->correlation_id != login_.correlation++)
          return login_.fail({ErrorCode::NETWORK_EXCEPTION,
                              login_.name + ": the answer to the authentication cannot be read"});
        on_response(login_, *response);
      });
    });
  }

  // Reads a whole frame, and passes it on without its size prefix.
  template <class OnFrame>
  void read(OnFrame on_frame) {
    const size_t wanted = in.size() < 4 ? 4 : 4 + static_cast<size_t>(load_be<int32_t>(in.data()));
    if (in.size() >= 4 && in.size() >= wanted) {
      const std::vector<uint8_t> frame = std::exchange(in, {});
      return on_frame(*this, Bytes(frame).subspan(4));
    }
    if (wanted > kAnswerBytesMax)
      return fail(
          {ErrorCode::NETWORK_EXCEPTION,
           name +
               ": the answer to the authentication is none. Is this the port of a SASL listener?"});
    const size_t had = in.size();
    in.resize(wanted);
    stream->read_some(MutableBytes(in).subspan(had), [self = shared_from_this(), had,
                                                      on_frame](const Result<size_t>& got) {
      if (!got) return self->fail(got.error());
      if (*got == 0)
        return self->fail(
            {ErrorCode::NETWORK_EXCEPTION,
             self->name + ": the broker closed the connection during the authentication"});
      self->in.resize(had + *got);
      self->read(on_frame);
    });
  }

  void fail(Error error) { finish(std::move(error)); }
  void finish(Result<std::unique_ptr<Stream>> result) {
    if (!done) return;
    if (timer != 0) loop.cancel(std::exchange(timer, 0));
    Done called = std::exchange(done, nullptr);
    // This may be running in a callback of the stream, so the stream is destroyed later.
    loop.post([gone = std::shared_ptr<Stream>(std::move(stream))] {});
    called(std::move(result));
  }

  Loop& loop;
  const std::shared_ptr<const SaslLogin> login;
  const std::string client_id, host, name;
  std::unique_ptr<Stream> stream;
  Done done;
  std::unique_ptr<SaslClient> client;
  std::string said;
  std::vector<uint8_t> out, in;
  int32_t correlation = 0;
  Loop::TimerId timer = 0;
};

}  // namespace

void SaslStreams::connect(const std::string& host, uint16_t port, Duration timeout,
                          Function<void(Result<std::unique_ptr<Stream>>)> done) {
  const std::shared_ptr<const SaslLogin> login = login_();
  if (!login->problem.empty())
    return loop_.post([error = Error{ErrorCode::SASL_AUTHENTICATION_FAILED,
                                     HostPort{host, port}.str() + ": " + login->problem},
                       done = std::move(done)]() mutable { done(std::move(error)); });
  const MonoTime end = loop_.now() + timeout;
  inner_.connect(host, port, timeout,
                 [&loop = loop_, login, client_id = client_id_, to = HostPort{host, port}, end,
                  tickets = tickets_,
                  done = std::move(done)](Result<std::unique_ptr<Stream>> connected) mutable {
                   if (!connected) return done(connected.error());
                   std::make_shared<Login>(loop, login, client_id, to, *std::move(connected),
                                           std::move(done))
                       ->start(end - loop.now(), tickets.get());
                 });
}

}  // namespace quokka
