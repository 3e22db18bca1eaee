#include "broker/runtime/source_streams.h"

#include <optional>
#include <utility>

#include "protocol/base/log.h"
#include "protocol/base/scope.h"
#include "protocol/client/client_security.h"
#include "protocol/client/sasl_streams.h"
#include "protocol/client/tcp_streams.h"

namespace quokka {
namespace {

constexpr int kLoginThreads = 4;

class SourceStreams final : public Streams {
 public:
  // `logins` is nullptr unless the login may block.
  SourceStreams(EventLoop& loop, const ClientSecurity& security, Pool* logins)
      : tcp_(loop.io_context(), loop, NameLookups::shared(), -1, security.tls),
        tokens_(security.tokens),
        logins_(logins),
        scope_(loop) {
    LoginSource login;
    if (tokens_) login = [tokens = tokens_] { return tokens->login(); };
    if (security.login)
      login = [fixed = std::make_shared<const SaslLogin>(*security.login)] { return fixed; };
    if (login) sasl_.emplace(tcp_, loop, std::move(login), "quokka-link", logins);
  }

  void connect(const std::string& host, uint16_t port, Duration timeout,
               Function<void(Result<std::unique_ptr<Stream>>)> done) override {
    Streams& streams = sasl_ ? static_cast<Streams&>(*sasl_) : tcp_;
    // The timer starts here, because the constructor does not run on the loop.
    if (tokens_ && !std::exchange(is_renewing_, true)) plan_renewal();
    if (!tokens_ || tokens_->login()->problem_at(scope_.loop().wall_now()).empty())
      return streams.connect(host, port, timeout, std::move(done));
    // If there is no new token, the login says why.
    scope_.on_pool(
        *logins_, [tokens = tokens_, now = scope_.loop().wall_now()] { return tokens->renew(now); },
        [&streams, host, port, timeout, done = std::move(done)](const Status&) mutable {
          streams.connect(host, port, timeout, std::move(done));
        });
  }

 private:
  // Open connections re-authenticate with the latest token.
  void plan_renewal() {
    scope_.call_after(TokenLogin::kCheckInterval, [this] {
      auto renew = [tokens = tokens_, now = scope_.loop().wall_now()] {
        return tokens->renew(now);
      };
      scope_.on_pool(*logins_, renew, [this](const Status& renewed) {
        if (!renewed)
          log_warn_every(Duration::seconds(60),
                         "Cannot renew the token of a link. Retrying. Cause: {}",
                         renewed.error().message);
        plan_renewal();
      });
    });
  }

  TcpStreams tcp_;
  std::optional<SaslStreams> sasl_;
  const std::shared_ptr<TokenLogin> tokens_;
  Pool* const logins_;
  bool is_renewing_ = false;
  Scope scope_;
};

}  // namespace

Pool& SourceStreamOpener::login_threads() {
  const MutexLock lock(mutex_);
  if (!login_threads_)
    login_threads_ = std::make_unique<ThreadPool>(kLoginThreads, SIZE_MAX, "login");
  return *login_threads_;
}

Result<std::unique_ptr<Streams>> SourceStreamOpener::open(EventLoop& loop,
                                                          const Properties& security) {
  const Result<ClientSecurity> parsed = client_security(security);
  if (!parsed)
    return Error{parsed.code(), "The source config is not usable: " + parsed.error().message};
  const bool may_block = parsed->tokens || (parsed->login && parsed->login->waits());
  return std::unique_ptr<Streams>(
      std::make_unique<SourceStreams>(loop, *parsed, may_block ? &login_threads() : nullptr));
}

}  // namespace quokka
