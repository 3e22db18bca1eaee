#include "broker/quota/client_quotas.h"

#include <algorithm>
#include <cmath>
#include <span>

namespace quokka {
namespace {

constexpr double kMicrosPerPercent = 1e4;  // 1% of one thread for one second
constexpr Duration kThrottleMax = Duration::seconds(3600);
constexpr size_t kAccountsMax = 10000;  // per kind of quota
constexpr size_t kClientsMax = 10000;   // entries in the lookup cache
constexpr size_t kShownMax = 1000;
constexpr Duration kShownIdleMax = Duration::seconds(3600);  // as in Kafka
constexpr std::string_view kNobody = "%";                    // never a valid escaped name
constexpr std::string_view kDefault = znodes::kDefaultEntity;

constexpr std::string_view kKeys[] = {"producer_byte_rate", "consumer_byte_rate",
                                      "request_percentage", "controller_mutation_rate"};

}  // namespace

void ClientQuotas::set(const znodes::ConfigEntity& znode, const znodes::ConfigMap& settings) {
  if (znode.type != znodes::ConfigType::users && znode.type != znodes::ConfigType::clients) return;
  OwnedName name = znode.type == znodes::ConfigType::users
                       ? OwnedName{znode.entity, znode.client.value_or("")}
                       : OwnedName{"", znode.entity};
  const Quotas quotas = quotas_in(settings);
  Limits limits;
  for (size_t kind = 0; kind < kKinds; ++kind)
    if (const auto found = quotas.find(kKeys[kind]);
        found != quotas.end() && std::isfinite(found->second))
      limits[kind] = std::max(0.0, found->second) *
                     (static_cast<QuotaKind>(kind) == QuotaKind::request ? kMicrosPerPercent : 1);
  const bool limits_any =
      std::any_of(limits.begin(), limits.end(),
                  [](const std::optional<double>& limit) { return limit.has_value(); });
  MutexLock lock(mutex_);
  const auto before = limits_.find(name);
  if (before == limits_.end() ? !limits_any : before->second == limits) return;
  if (before == limits_.end()) ++entities_by_user_[name.user];
  if (!limits_any && --entities_by_user_[name.user] == 0) entities_by_user_.erase(name.user);
  if (limits_any)
    limits_[std::move(name)] = limits;
  else
    limits_.erase(name);
  if (limits_.empty()) accounts_ = {};
  any_ = !limits_.empty();
  ++version_;
}

std::string_view ClientQuotas::user_of(const Peer& peer) const {
  const auto name_in = [](std::string_view principal) {
    return principal.starts_with("User:") ? principal.substr(5) : principal;
  };
  const std::string_view user = name_in(peer.principal), former = name_in(peer.former_principal);
  if (former.empty() || !any()) return user;
  MutexLock lock(mutex_);
  return !entities_by_user_.contains(znodes::sanitize(user)) &&
                 entities_by_user_.contains(znodes::sanitize(former))
             ? former
             : user;
}

std::optional<ClientQuotas::Found> ClientQuotas::find_limit(size_t kind, const Name& who) const {
  const Name of_user{who.user, {}}, of_client{{}, who.client};
  const std::string_view client =
      who.client.empty() ? kNobody : who.client;  // "" would select the user-level quota
  struct Step {
    Name limits;
    const Name& account;
  };
  const Step steps[] = {{{who.user, client}, who},   {{who.user, kDefault}, who},
                        {of_user, of_user},          {{kDefault, client}, who},
                        {{kDefault, kDefault}, who}, {{kDefault, {}}, of_user},
                        {{{}, client}, of_client},   {{{}, kDefault}, of_client}};
  for (const Step& step : steps) {
    const auto found = limits_.find(step.limits);
    if (found == limits_.end()) continue;
    if (const std::optional<double>& limit = found->second[kind])
      return Found{*limit, step.account};
  }
  return std::nullopt;
}

ClientQuotas::Windows ClientQuotas::windows_of(const BrokerConfig& config) {
  Windows windows;
  windows.sample = Duration::seconds(config.quota_window_size_seconds);
  windows.average = Duration::seconds(int64_t{config.quota_window_size_seconds} *
                                      std::max(1, config.quota_window_num - 1));
  windows.mutations = Duration::seconds(int64_t{config.controller_quota_window_size_seconds} *
                                        config.controller_quota_window_num);
  return windows;
}

// Request time is known only after the request, and one slow request must not cause minutes of
// throttling. As in Kafka, that throttle time is therefore capped at one sample.
QuotaAccount::Rules ClientQuotas::rules_of(QuotaKind kind) const {
  return {kind == QuotaKind::mutation ? windows_.mutations : windows_.average,
          kind == QuotaKind::request ? windows_.sample : kThrottleMax};
}

ClientQuotas::AccountPtr ClientQuotas::find_account(QuotaKind kind, const Name& who, MonoTime now) {
  Shard& shard = shards_[Hash()(who) % shards_.size()];
  {
    MutexLock lock(shard.mutex);
    const auto known = shard.clients.find(who);
    if (known != shard.clients.end() && known->second.version == version_)
      return known->second.accounts[static_cast<size_t>(kind)];
  }
  Client client = search_accounts(who, now);
  AccountPtr found = client.accounts[static_cast<size_t>(kind)];
  MutexLock lock(shard.mutex);
  if (shard.clients.size() >= kClientsMax / shards_.size()) shard.clients.clear();
  shard.clients.insert_or_assign(OwnedName{std::string(who.user), std::string(who.client)},
                                 std::move(client));
  return found;
}

ClientQuotas::Client ClientQuotas::search_accounts(const Name& who, MonoTime now) {
  const std::string user = znodes::sanitize(who.user), client_id = znodes::sanitize(who.client);
  Client client;
  MutexLock lock(mutex_);
  for (size_t kind = 0; kind < kKinds; ++kind) {
    const std::optional<Found> found = find_limit(kind, {user, client_id});
    if (!found) continue;
    ByName<AccountPtr>& accounts = accounts_[kind];
    auto at = accounts.find(found->account);
    if (at == accounts.end()) {
      if (accounts.size() >= kAccountsMax) make_room(accounts, now);
      const auto account = std::make_shared<QuotaAccount>(rules_of(static_cast<QuotaKind>(kind)));
      (void)account->charge(0, now);  // a new account does not count as idle
      at = accounts
               .emplace(
                   OwnedName{std::string(found->account.user), std::string(found->account.client)},
                   account)
               .first;
    }
    at->second->set_limit(found->limit);
    client.accounts[kind] = at->second;
  }
  client.version = version_;
  return client;
}

// Evicts accounts, because some clients use a new client id every time. Incrementing the version
// makes all clients look up their accounts again, so that none keeps charging an evicted one.
void ClientQuotas::make_room(ByName<AccountPtr>& accounts, MonoTime now) {
  if (now - cleaned_at_ > Duration::seconds(1)) {
    cleaned_at_ = now;
    std::erase_if(accounts,
                  [&](const auto& each) { return each.second->use(now).per_second == 0; });
  }
  if (accounts.size() >= kAccountsMax)
    for (size_t i = 0; i < kAccountsMax / 10; ++i) accounts.erase(accounts.begin());
  ++version_;
}

std::vector<std::pair<ClientQuotas::OwnedName, ClientQuotas::AccountPtr>> ClientQuotas::accounts_of(
    size_t kind) const {
  MutexLock lock(mutex_);
  return {accounts_[kind].begin(), accounts_[kind].end()};
}

std::vector<ClientQuotas::Throttled> ClientQuotas::throttled(MonoTime now) {
  std::vector<Throttled> found;
  if (!any()) return found;
  for (size_t kind = 0; kind < kKinds; ++kind) {
    for (const auto& [name, account] : accounts_of(kind)) {
      const QuotaAccount::Use use = account->use(now);
      if (use.throttled > Duration())
        found.push_back({static_cast<QuotaKind>(kind), name.user, name.client, use});
    }
  }
  return found;
}

void ClientQuotas::collect(MetricSink& sink, MonoTime now) {
  constexpr std::string_view families[] = {"kafka_server_Produce", "kafka_server_Fetch",
                                           "kafka_server_Request",
                                           "kafka_server_ControllerMutation"};
  for (size_t kind = 0; kind < kKinds; ++kind) {
    std::vector<std::pair<OwnedName, QuotaAccount::Use>> shown;
    for (auto& [name, account] : accounts_of(kind)) {
      const QuotaAccount::Use use = account->use(now);
      if (use.idle < kShownIdleMax) shown.emplace_back(std::move(name), use);
    }
    // If there are too many clients, the throttled and then the busiest ones are reported.
    std::ranges::sort(shown, std::greater(), [](const auto& each) {
      return std::pair(each.second.throttled.us, each.second.measured_per_second);
    });
    for (const auto& [name, use] : std::span(shown).first(std::min(shown.size(), kShownMax))) {
      const Labels labels{{"user", name.user}, {"client_id", name.client}};
      switch (static_cast<QuotaKind>(kind)) {
        case QuotaKind::produce:
        case QuotaKind::fetch:
          sink.gauge(families[kind], "byte-rate", labels, use.measured_per_second);
          break;
        case QuotaKind::request:
          sink.gauge(families[kind], "request-time", labels,
                     use.measured_per_second / kMicrosPerPercent);
          break;
        case QuotaKind::mutation:
          sink.gauge(families[kind], "tokens", labels, use.left);
          break;
      }
      sink.gauge(families[kind], "throttle-time", labels,
                 static_cast<double>(use.throttled.to_millis()));
    }
  }
}

}  // namespace quokka
