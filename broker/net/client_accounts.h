// Measures how much of one event loop's time each client uses.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/request/client_loads.h"

namespace quokka {

// A Lane owns it, and only that lane's loop calls it.
class ClientAccounts {
 public:
  // The loop counts as saturated once its turns have taken this share of the time for so long.
  static constexpr double kSaturatedShare = 0.6;
  static constexpr Duration kSaturatedFor = Duration::seconds(3);
  // Clients choose their own ids. Beyond this many accounts, clients are counted by address.
  static constexpr size_t kAccountsMax = 10'000;
  static constexpr size_t kClientIdBytesMax = 200;

  // The loop time that all connections of one client have used in the current interval.
  struct Account {
    int64_t waiting = 0;  // connections that wait for a turn, a TLS handshake or a listing
    std::array<Duration, kWorkClasses> used{};
    std::string_view admin_api;
  };

  std::shared_ptr<Account> of(ClientName client);
  // Ends an interval of about a second. Returns its loads if the loop is saturated. `waited` is the
  // time for which its TLS handshakes were queued behind those of other loops. It is added to their
  // own time to decide whether they saturate the loop, but it is charged to no client.
  std::optional<std::vector<ClientLoad>> measure(MonoTime now, Duration waited = {});

 private:
  std::map<ClientName, std::shared_ptr<Account>> accounts_;
  std::optional<MonoTime> measured_at_;
  Duration saturated_for_;
};

}  // namespace quokka
