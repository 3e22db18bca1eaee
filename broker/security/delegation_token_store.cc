#include "broker/security/delegation_token_store.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "broker/config/config_key.h"
#include "broker/config/protocol_version.h"
#include "coord/configs/notified_write.h"
#include "coord/session/ensure_path.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/uuid.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr int kTokenAttemptsMax = 10;

// Adds the span to the time, and saturates at the largest value, which means "never".
int64_t later(int64_t time_ms, int64_t span_ms) {
  return span_ms > std::numeric_limits<int64_t>::max() - time_ms
             ? std::numeric_limits<int64_t>::max()
             : time_ms + span_ms;
}

// Only the owner and the renewers of a token may change when it expires.
Status check_extension(const DelegationTokens::Token& token, const std::string& client,
                       WallTime now, bool may_have_expired) {
  const std::vector<std::string>& renewers = token.details.renewers;
  if (client != token.details.owner &&
      std::find(renewers.begin(), renewers.end(), client) == renewers.end())
    return Error{ErrorCode::DELEGATION_TOKEN_OWNER_MISMATCH,
                 client + " is neither the owner nor a renewer of the delegation token"};
  if (!may_have_expired && token.has_expired(now))
    return Error{ErrorCode::DELEGATION_TOKEN_EXPIRED, "the delegation token has expired"};
  return {};
}

// Another broker changed the token first, or it is unknown whether the write succeeded.
bool must_look_again(ZkOutcome outcome) {
  return outcome == ZkOutcome::bad_version || outcome == ZkOutcome::no_node ||
         outcome == ZkOutcome::connection_loss;
}

Notification token_notification(const std::string& id) {
  return {std::string(znodes::kDelegationTokenChanges) + "/token_change_", id};
}

Error not_found() {
  return {ErrorCode::DELEGATION_TOKEN_NOT_FOUND, "there is no such delegation token"};
}

// Describes a change for the audit log, without the HMAC. `before` is nullptr for a new token, and
// `after` for one that was removed.
std::string describe_token_change(const DelegationTokens::TokenPtr& before,
                                  const DelegationTokens::TokenPtr& after) {
  const znodes::DelegationToken& token = (after ? after : before)->details;
  const std::string subject =
      "Delegation token " + token.token_id + " of " + audit_quoted(token.owner);
  if (!after) return subject + " removed";
  if (!before)
    return fmt::format("{} created: expiry timestamp {}, renewers {}", subject,
                       token.expiry_timestamp_ms, audit_quoted(joined(token.renewers, ",")));
  return fmt::format("{} changed: expiry timestamp from {} to {}", subject,
                     before->details.expiry_timestamp_ms, token.expiry_timestamp_ms);
}

void audit_token_change(const std::string& change, const std::optional<Requester>& requester) {
  if (requester)
    audit_request(change, *requester);
  else
    audit_observation(change, "It has expired");
}

}  // namespace

struct DelegationTokenStore::Creation {
  TokenPtr token;
  Requester requester;
  Function<void(Result<TokenPtr>)> done;
  int attempts = 0;
};

struct DelegationTokenStore::Change {
  std::string id, path;
  std::optional<Requester> requester;
  TokenPtr before;  // as the last attempt has read it
  Decision decide;
  ExpiryDone done;
  int attempts = 0;
  bool may_be_removed = false;  // the response to a delete was lost
};

DelegationTokenStore::DelegationTokenStore(Settings settings, const Ports& ports)
    : settings_(std::move(settings)),
      session_(ports.session),
      loop_(ports.loop),
      random_(ports.random),
      tokens_(ports.tokens),
      changes_(ports.session, ports.loop, std::string(znodes::kDelegationTokenChanges),
               "token_change_") {
  session_.add_listener(*this);
}

DelegationTokenStore::~DelegationTokenStore() { session_.remove_listener(*this); }

template <class F>
auto DelegationTokenStore::guarded(F f) {
  return [weak = std::weak_ptr<uint64_t>(round_), round = *round_,
          f = std::move(f)](auto&&... arguments) mutable {
    const auto current = weak.lock();
    if (current && *current == round) f(std::forward<decltype(arguments)>(arguments)...);
  };
}

void DelegationTokenStore::start(Function<void(Status)> done) {
  if (!enabled()) return done({});
  started_ = true;
  on_started_ = std::move(done);
  changes_.start([this](std::vector<ChangeNotifications::Change> changes,
                        Task then) { on_changes(changes, std::move(then)); },
                 [this] { load(); });
  load();
}

void DelegationTokenStore::on_session(SessionEvent event) {
  if (event == SessionEvent::expired) ++*round_;
  // Notifications are deleted after 15 minutes, and the broker may have had no session for longer.
  // So a new session reloads all tokens.
  if (event == SessionEvent::established && started_) load();
}

void DelegationTokenStore::load() {
  const std::string path(znodes::kDelegationTokens);
  session_.get_children(
      path, Watch::no,
      guarded(
          [this, path](ZkOutcome outcome, const std::vector<std::string>& ids, const ZnodeStat&) {
            if (outcome == ZkOutcome::session_expired) return;
            if (outcome == ZkOutcome::no_node) {
              forget_all_except({});
              return ensure_path(session_, path,
                                 guarded([this](const Status& status) { on_loaded(status); }));
            }
            if (outcome != ZkOutcome::ok) return on_loaded(zookeeper_error("list", path, outcome));
            // Tokens that this broker creates from now on are added after this call, which does not
            // remove them.
            forget_all_except(ids);
            const auto left = std::make_shared<size_t>(ids.size() + 1);
            const auto finish_one = [this, left] {
              if (--*left == 0) on_loaded({});
            };
            for (const std::string& id : ids) read(id, finish_one);
            finish_one();
          }));
}

void DelegationTokenStore::on_loaded(const Status& status) {
  if (on_started_) return std::exchange(on_started_, nullptr)(status);
  if (status) return;
  log_error("Failed to read the delegation tokens again: {}. Retrying", status.error().message);
  changes_.reload_later();
}

void DelegationTokenStore::on_changes(const std::vector<ChangeNotifications::Change>& changes,
                                      Task done) {
  std::set<std::string> ids;
  for (const ChangeNotifications::Change& each : changes) {
    if (znodes::delegation_token_path(each.data).empty())
      log_warn("Ignoring change notification {}: it does not name a delegation token", each.path);
    else
      ids.insert(each.data);
  }
  const auto left = std::make_shared<std::pair<size_t, Task>>(ids.size() + 1, std::move(done));
  const auto finish_one = [left] {
    if (--left->first == 0) left->second();
  };
  for (const std::string& id : ids) read(id, finish_one);
  finish_one();
}

void DelegationTokenStore::read(const std::string& id, Task done) {
  const std::string path = znodes::delegation_token_path(id);
  session_.get(
      path, Watch::no,
      guarded([this, id, path, done = std::move(done)](ZkOutcome outcome, const ZnodeData& data,
                                                       const ZnodeStat&) mutable {
        if (outcome == ZkOutcome::session_expired) return;
        if (outcome == ZkOutcome::no_node) {
          forget(id);
        } else if (const Result<TokenPtr> token = outcome == ZkOutcome::ok
                                                      ? take(id, data)
                                                      : zookeeper_error("read", path, outcome);
                   !token) {
          tokens_.remove(id);
          if (outcome != ZkOutcome::ok) changes_.reload_later();
          log_error("Nobody can log in with delegation token {}: {}", id, token.error().message);
        }
        done();
      }));
}

// Parses the znode of a token and replaces the cached token.
Result<DelegationTokenStore::TokenPtr> DelegationTokenStore::take(const std::string& id,
                                                                  const ZnodeData& data) {
  Result<znodes::DelegationToken> details =
      znodes::parse_delegation_token(znodes::delegation_token_path(id), data.value_or(""));
  if (!details) return details.error();
  details->token_id = id;
  TokenPtr token = with_hmac(*std::move(details));
  const TokenPtr known = tokens_.find(id);
  tokens_.set(token);
  const bool differs =
      !known || known->details.expiry_timestamp_ms != token->details.expiry_timestamp_ms;
  if (differs && !on_started_) audit_observation(describe_token_change(known, token));
  return token;
}

// Drops a token whose znode is gone.
void DelegationTokenStore::forget(const std::string& id) {
  const TokenPtr known = tokens_.find(id);
  tokens_.remove(id);
  if (known) audit_observation(describe_token_change(known, nullptr));
}

void DelegationTokenStore::forget_all_except(const std::vector<std::string>& ids) {
  const std::vector<TokenPtr> before = tokens_.all();
  tokens_.keep_only(ids);
  for (const TokenPtr& token : before)
    if (!tokens_.find(token->details.token_id))
      audit_observation(describe_token_change(token, nullptr));
}

DelegationTokenStore::TokenPtr DelegationTokenStore::with_hmac(
    znodes::DelegationToken details) const {
  std::vector<uint8_t> hmac =
      hmac_of(Digest::sha512, bytes_of(settings_.secret), bytes_of(details.token_id));
  return std::make_shared<const DelegationTokens::Token>(
      DelegationTokens::Token{std::move(details), std::move(hmac)});
}

// A token that Kafka 3.3 has created for another owner keeps its requester at any version.
std::string DelegationTokenStore::encoded(const znodes::DelegationToken& details) const {
  return encode(details, settings_.stores_requester || details.requester != details.owner ? 3 : 1);
}

void DelegationTokenStore::create(Wish wish, Function<void(Result<TokenPtr>)> done) {
  if (!settings_.stores_requester && wish.owner != wish.requester)
    return done(
        Error{ErrorCode::UNSUPPORTED_VERSION,
              "a token for another owner needs inter.broker.protocol.version=3.3 or later"});
  if (tokens_.size() >= settings_.tokens_max)
    return done(Error{
        ErrorCode::POLICY_VIOLATION,
        "there are " + std::to_string(settings_.tokens_max) +
            " tokens, and no more can be made. Let some expire with kafka-delegation-tokens.sh"});
  const int64_t now = loop_.wall_now().ms;
  const int64_t lifetime_ms = wish.lifetime_ms <= 0
                                  ? settings_.lifetime_ms_max
                                  : std::min(wish.lifetime_ms, settings_.lifetime_ms_max);
  znodes::DelegationToken details;
  const uint64_t high = random_.next();
  details.token_id = Uuid::from_random(high, random_.next()).str();
  details.owner = std::move(wish.owner);
  details.requester = std::move(wish.requester);
  details.renewers = std::move(wish.renewers);
  details.issue_timestamp_ms = now;
  details.max_timestamp_ms = later(now, lifetime_ms);
  details.expiry_timestamp_ms =
      std::min(details.max_timestamp_ms, later(now, settings_.renewal_ms));
  create(std::make_shared<Creation>(
      Creation{with_hmac(std::move(details)), std::move(wish.audited_as), std::move(done)}));
}

void DelegationTokenStore::create(const std::shared_ptr<Creation>& creation) {
  const znodes::DelegationToken& details = creation->token->details;
  const std::string path = znodes::delegation_token_path(details.token_id);
  ++creation->attempts;
  const Notification notification = token_notification(details.token_id);
  write_and_notify(
      session_, {ZkOp::create(path, encoded(details))}, notification,
      [this, creation, path](const MultiResult& result) {
        const ZkOutcome outcome = result.outcome;
        if (outcome == ZkOutcome::connection_loss && creation->attempts < kTokenAttemptsMax)
          return create(creation);
        // The id is new, so an existing znode was written by an earlier attempt whose response was
        // lost.
        const bool is_there = outcome == ZkOutcome::ok ||
                              (outcome == ZkOutcome::node_exists && creation->attempts > 1);
        if (!is_there) return creation->done(zookeeper_error("create", path, outcome));
        tokens_.set(creation->token);
        audit_request(describe_token_change(nullptr, creation->token), creation->requester);
        creation->done(creation->token);
      });
}

void DelegationTokenStore::renew(const Extension& extension, ExpiryDone done) {
  const TokenPtr known = tokens_.find_by_hmac(extension.hmac);
  if (!known) return done(not_found());
  const WallTime now = loop_.wall_now();
  const int64_t expiry_ms =
      later(now.ms, extension.period_ms < 0 ? settings_.renewal_ms : extension.period_ms);
  change(
      known->details.token_id, extension.audited_as,
      [client = extension.client, now,
       expiry_ms](const DelegationTokens::Token& token) -> Result<std::optional<int64_t>> {
        if (const Status status = check_extension(token, client, now, false); !status)
          return status.error();
        return std::optional(std::min(expiry_ms, token.details.max_timestamp_ms));
      },
      std::move(done));
}

void DelegationTokenStore::expire(const Extension& extension, ExpiryDone done) {
  const TokenPtr known = tokens_.find_by_hmac(extension.hmac);
  if (!known) return done(not_found());
  const WallTime now = loop_.wall_now();
  change(
      known->details.token_id, extension.audited_as,
      [client = extension.client, period_ms = extension.period_ms,
       now](const DelegationTokens::Token& token) -> Result<std::optional<int64_t>> {
        if (const Status status = check_extension(token, client, now, period_ms < 0); !status)
          return status.error();
        if (period_ms < 0) return std::optional<int64_t>();
        return std::optional(std::min(later(now.ms, period_ms), token.details.max_timestamp_ms));
      },
      std::move(done));
}

void DelegationTokenStore::check_expiry(bool is_controller) {
  if (!enabled() || !is_controller) return expiry_checked_at_.reset();
  if (expiry_checked_at_ && loop_.now() - *expiry_checked_at_ < settings_.expiry_check_interval)
    return;
  expiry_checked_at_ = loop_.now();
  const WallTime now = loop_.wall_now();
  for (const TokenPtr& each : tokens_.all()) {
    if (!each->has_expired(now)) continue;
    // Check the stored token again: another broker may have renewed it, and the notification may
    // still be pending.
    change(
        each->details.token_id, std::nullopt,
        [now](const DelegationTokens::Token& token) -> Result<std::optional<int64_t>> {
          return token.has_expired(now) ? std::nullopt
                                        : std::optional(token.details.expiry_timestamp_ms);
        },
        [id = each->details.token_id](const Result<int64_t>& changed) {
          if (!changed && changed.code() != ErrorCode::DELEGATION_TOKEN_NOT_FOUND)
            log_warn(
                "Failed to remove expired delegation token {}: {}. Retrying after "
                "delegation.token.expiry.check.interval.ms",
                id, changed.error().message);
        });
  }
}

void DelegationTokenStore::change(std::string id, std::optional<Requester> requester,
                                  Decision decide, ExpiryDone done) {
  auto wanted = std::make_shared<Change>();
  wanted->path = znodes::delegation_token_path(id);
  wanted->id = std::move(id);
  wanted->requester = std::move(requester);
  wanted->decide = std::move(decide);
  wanted->done = std::move(done);
  change(wanted);
}

// Reads the token first, because other brokers change it too.
void DelegationTokenStore::change(const std::shared_ptr<Change>& wanted) {
  if (++wanted->attempts > kTokenAttemptsMax)
    return wanted->done(
        Error{ErrorCode::UNKNOWN_SERVER_ERROR,
              "Failed to update " + wanted->path + ": others change it all the time"});
  session_.get(
      wanted->path, Watch::no,
      [this, wanted](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) {
        if (outcome == ZkOutcome::no_node) {
          if (!wanted->may_be_removed) {
            forget(wanted->id);
            return wanted->done(not_found());
          }
          tokens_.remove(wanted->id);
          audit_token_change(describe_token_change(wanted->before, nullptr), wanted->requester);
          return wanted->done(loop_.wall_now().ms);
        }
        const Result<TokenPtr> token = outcome == ZkOutcome::ok
                                           ? take(wanted->id, data)
                                           : zookeeper_error("read", wanted->path, outcome);
        if (!token) return wanted->done(token.error());
        wanted->before = *token;
        const Result<std::optional<int64_t>> expiry_ms = wanted->decide(**token);
        if (!expiry_ms) return wanted->done(expiry_ms.error());
        if (!*expiry_ms) return remove(wanted, stat.version);
        if (**expiry_ms == (*token)->details.expiry_timestamp_ms) return wanted->done(**expiry_ms);
        znodes::DelegationToken changed = (*token)->details;
        changed.expiry_timestamp_ms = **expiry_ms;
        write(wanted, with_hmac(std::move(changed)), stat.version);
      });
}

void DelegationTokenStore::write(const std::shared_ptr<Change>& wanted, const TokenPtr& token,
                                 int32_t version) {
  const ZkOp op = ZkOp::set(wanted->path, encoded(token->details), version);
  write_and_notify(session_, {op}, token_notification(wanted->id),
                   [this, wanted, token](const MultiResult& result) {
                     const ZkOutcome outcome = result.outcome;
                     if (must_look_again(outcome)) return change(wanted);
                     if (outcome != ZkOutcome::ok)
                       return wanted->done(zookeeper_error("write", wanted->path, outcome));
                     tokens_.set(token);
                     audit_token_change(describe_token_change(wanted->before, token),
                                        wanted->requester);
                     wanted->done(token->details.expiry_timestamp_ms);
                   });
}

void DelegationTokenStore::remove(const std::shared_ptr<Change>& wanted, int32_t version) {
  write_and_notify(session_, {ZkOp::remove(wanted->path, version)}, token_notification(wanted->id),
                   [this, wanted](const MultiResult& result) {
                     const ZkOutcome outcome = result.outcome;
                     wanted->may_be_removed |= outcome == ZkOutcome::connection_loss;
                     if (must_look_again(outcome)) return change(wanted);
                     if (outcome != ZkOutcome::ok)
                       return wanted->done(zookeeper_error("remove", wanted->path, outcome));
                     tokens_.remove(wanted->id);
                     audit_token_change(describe_token_change(wanted->before, nullptr),
                                        wanted->requester);
                     wanted->done(loop_.wall_now().ms);
                   });
}

DelegationTokenStore::Settings delegation_token_settings(const BrokerConfig& config) {
  DelegationTokenStore::Settings settings;
  settings.secret = config.delegation_token_secret_key;
  settings.lifetime_ms_max = config.delegation_token_max_lifetime_ms;
  settings.renewal_ms = config.delegation_token_expiry_time_ms;
  settings.expiry_check_interval =
      Duration::millis(config.delegation_token_expiry_check_interval_ms);
  settings.stores_requester =
      is_protocol_version_at_least(config.inter_broker_protocol_version, "3.3-IV0");
  return settings;
}

}  // namespace quokka
