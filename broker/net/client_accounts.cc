#include "broker/net/client_accounts.h"

#include <algorithm>
#include <utility>

namespace quokka {
namespace {

// The arguments are shares of a loop's time, and `total` includes the handshakes.
bool do_requests_saturate(double total, double handshakes) {
  const double requests = total - handshakes;
  return requests >= ClientAccounts::kSaturatedShare ||
         (total >= ClientAccounts::kSaturatedShare && requests > handshakes);
}

}  // namespace

std::shared_ptr<ClientAccounts::Account> ClientAccounts::of(ClientName client) {
  client.client_id.resize(std::min(client.client_id.size(), kClientIdBytesMax));
  if (accounts_.size() >= kAccountsMax && !accounts_.contains(client))
    client = {std::move(client.address), "", ""};
  std::shared_ptr<Account>& account = accounts_[std::move(client)];
  if (!account) account = std::make_shared<Account>();
  return account;
}

std::optional<std::vector<ClientLoad>> ClientAccounts::measure(MonoTime now, Duration waited) {
  const Duration interval = now - std::exchange(measured_at_, now).value_or(now);
  const auto share_of = [&](Duration used) {
    return interval.us > 0 ? static_cast<double>(used.us) / static_cast<double>(interval.us) : 0;
  };
  constexpr auto kHandshake = static_cast<size_t>(WorkClass::handshake);
  Duration total, handshakes;
  for (const auto& [client, account] : accounts_) {
    for (const Duration used : account->used) total = total + used;
    handshakes = handshakes + account->used[kHandshake];
  }
  const bool has_storm = share_of(handshakes + waited) >= kSaturatedShare;
  const bool has_only_storm =
      has_storm && !do_requests_saturate(share_of(total), share_of(handshakes));
  saturated_for_ =
      has_storm || share_of(total) >= kSaturatedShare ? saturated_for_ + interval : Duration();
  const bool is_saturated = saturated_for_ >= kSaturatedFor;

  std::vector<ClientLoad> loads;
  for (auto at = accounts_.begin(); at != accounts_.end();) {
    auto used = std::exchange(at->second->used, {});
    // If only the handshake threads are saturated, other requests are not the cause.
    for (size_t kind = 0; kind < used.size() && has_only_storm; ++kind)
      if (kind != kHandshake) used[kind] = {};
    const int64_t connections = at->second.use_count() - 1;
    if (is_saturated && used != decltype(used){}) {
      loads.push_back({at->first, {}, at->second->admin_api, connections});
      std::ranges::transform(used, loads.back().loops.begin(), share_of);
    }
    at = connections == 0 ? accounts_.erase(at) : std::next(at);
  }
  return is_saturated ? std::optional(std::move(loads)) : std::nullopt;
}

}  // namespace quokka
