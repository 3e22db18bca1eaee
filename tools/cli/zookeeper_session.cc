#include "tools/cli/zookeeper_session.h"

#include <cstdlib>

#include "coord/session/connect_string.h"
#include "coord/session/ensure_path.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

constexpr Duration kAnswerTimeout = Duration::seconds(15);
constexpr Duration kCloseTimeout = Duration::seconds(2);

}  // namespace

Result<std::unique_ptr<ToolSession>> ToolSession::open(const std::string& ensemble,
                                                       const Properties& tls) {
  const Result<ConnectString> connect = parse_connect_string(ensemble);
  if (!connect) return connect.error();
  const auto given = [&tls](const std::string& key) {
    const auto found = tls.find(key);
    return found == tls.end() ? std::nullopt : std::optional<std::string>(trimmed(found->second));
  };
  const Result<ZookeeperSecurity> security = security_of_zookeeper(given, *jvm_properties());
  if (!security) return security.error();
  return std::unique_ptr<ToolSession>(new ToolSession(ensemble, *connect, *security));
}

ToolSession::ToolSession(const std::string& ensemble, const ConnectString& connect,
                         const ZookeeperSecurity& security)
    : ensemble_(ensemble),
      streams_(security.is_plain()
                   ? nullptr
                   : std::make_unique<TcpStreams>(loop_.io_context(), loop_, NameLookups::shared(),
                                                  -1, security.tls)),
      tunnel_(security.is_plain() ? nullptr
                                  : std::make_unique<ZookeeperTunnel>(
                                        loop_.io_context(), loop_, *streams_,
                                        tunnel_settings(security, connect, loop_, &pool_))),
      client_(loop_, pool_, client_settings(security)) {}

ZookeeperSettings ToolSession::client_settings(const ZookeeperSecurity& security) const {
  ZookeeperSettings settings;
  settings.servers = ensemble_;
  settings.session_timeout_ms = 10000;
  settings.security = {tunnel_.get(), security.has_user()};
  return settings;
}

ToolSession::~ToolSession() {
  bool is_closed = false;
  client_.close([&is_closed] { is_closed = true; });
  loop_.run_until([&is_closed] { return is_closed; }, kCloseTimeout);
}

Status ToolSession::wait(const std::function<bool()>& is_done) {
  if (loop_.run_until(is_done, kAnswerTimeout)) return {};
  const std::string reason = client_.connection_problem();
  return Error{ErrorCode::NETWORK_EXCEPTION, "--zookeeper " + ensemble_ + ": no answer in time" +
                                                 (reason.empty() ? "" : ": " + reason)};
}

Status create_chroot(const std::string& ensemble, const Properties& tls) {
  const Result<ConnectString> connect = parse_connect_string(ensemble);
  if (!connect) return connect.error();
  if (connect->chroot.empty()) return {};
  const Result<std::unique_ptr<ToolSession>> above =
      ToolSession::open(connect->servers_text(), tls);
  if (!above) return above.error();
  std::optional<Status> created;
  ensure_path((*above)->session(), connect->chroot,
              [&created](Status status) { created = std::move(status); });
  if (const Status answered = (*above)->wait([&created] { return created.has_value(); }); !answered)
    return answered;
  return *created;
}

}  // namespace quokka
