#include "broker/security/delegation_token_store.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "broker/config/config_key.h"
#include "broker/config/protocol_version.h"
#include "coord/session/ensure_path.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/uuid.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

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

struct DelegationTokenStore::Change {
  std::string id;
  Decision decide;
  // The token as the last attempt has read and written it. `after` is nullptr for a removal.
  TokenPtr before{}, after{};
};

DelegationTokenStore::DelegationTokenStore(Settings settings, const Ports& ports)
    : settings_(std::move(settings)),
      session_(ports.session),
      loop_(ports.loop),
      random_(ports.random),
      tokens_(ports.tokens),
      changes_(ports.session, ports.loop, std::string(znodes::kDelegationTokenChanges),
               "token_change_"),
      session_scope_(ports.loop) {
  session_.add_listener(*this);
}

DelegationTokenStore::~DelegationTokenStore() { session_.remove_listener(*this); }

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
  if (event == SessionEvent::expired) session_scope_.restart();
  // Notifications are deleted after 15 minutes, and the broker may have had no session for longer.
  // So a new session reloads all tokens.
  if (event == SessionEvent::established && started_) load();
}

void DelegationTokenStore::load() {
  const std::string path(znodes::kDelegationTokens);
  session_.get_children(
      path, Watch::no,
      session_scope_.bind(
          [this, path](ZkOutcome outcome, const std::vector<std::string>& ids, const ZnodeStat&) {
            if (outcome == ZkOutcome::session_expired) return;
            if (outcome == ZkOutcome::no_node) {
              forget_all_except({});
              return ensure_path(session_, path, session_scope_.bind([this](const Status& status) {
                on_loaded(status);
              }));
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
      session_scope_.bind([this, id, path, done = std::move(done)](
                              ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) mutable {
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
  const TokenPtr token = with_hmac(std::move(details));
  const std::string& id = token->details.token_id;
  const auto add =
      [id, data = encoded(token->details)](const StoredZnode& stored) -> Result<ZnodeWrite> {
    if (stored.exists) return zookeeper_error("create", stored.path, ZkOutcome::node_exists);
    // The id is new, so no other broker creates this znode.
    return ZnodeWrite{.ops = {stored.put(data)},
                      .notification = token_notification(id),
                      .was_performed = [](const StoredZnode& again) { return again.exists; }};
  };
  compare_and_set(session_, znodes::delegation_token_path(id), add,
                  [this, token, requester = std::move(wish.audited_as),
                   done = std::move(done)](const Status& status) mutable {
                    if (!status) return done(status.error());
                    tokens_.set(token);
                    audit_request(describe_token_change(nullptr, token), requester);
                    done(token);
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
  const auto wanted = std::make_shared<Change>(Change{std::move(id), std::move(decide)});
  auto finish = [this, wanted, requester = std::move(requester),
                 done = std::move(done)](const Status& status) mutable {
    if (!status) return done(status.error());
    const TokenPtr& after = wanted->after;
    if (after != wanted->before) {
      if (after)
        tokens_.set(after);
      else
        tokens_.remove(wanted->id);
      audit_token_change(describe_token_change(wanted->before, after), requester);
    }
    done(after ? after->details.expiry_timestamp_ms : loop_.wall_now().ms);
  };
  compare_and_set(
      session_, znodes::delegation_token_path(wanted->id),
      [this, wanted](const StoredZnode& stored) { return attempt(*wanted, stored); },
      std::move(finish));
}

// Decides on the stored token instead of the cached one, because other brokers change it too.
Result<ZnodeWrite> DelegationTokenStore::attempt(Change& wanted, const StoredZnode& stored) {
  if (!stored.exists) {
    forget(wanted.id);
    return not_found();
  }
  const Result<TokenPtr> token = take(wanted.id, stored.data);
  if (!token) return token.error();
  wanted.before = wanted.after = *token;
  const Result<std::optional<int64_t>> expiry_ms = wanted.decide(**token);
  if (!expiry_ms) return expiry_ms.error();
  if (!*expiry_ms) {
    wanted.after = nullptr;
    return ZnodeWrite{.ops = {stored.remove()},
                      .notification = token_notification(wanted.id),
                      .was_performed = [](const StoredZnode& again) { return !again.exists; }};
  }
  if (**expiry_ms == (*token)->details.expiry_timestamp_ms) return ZnodeWrite();
  znodes::DelegationToken changed = (*token)->details;
  changed.expiry_timestamp_ms = **expiry_ms;
  wanted.after = with_hmac(std::move(changed));
  return ZnodeWrite{.ops = {stored.put(encoded(wanted.after->details))},
                    .notification = token_notification(wanted.id)};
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
