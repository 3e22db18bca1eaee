#include "integration-tests/simulation/balancer_observer.h"

#include <algorithm>
#include <utility>

#include "coord/balance/balance_json.h"

namespace quokka::simulation {

Status BalancerObserver::on_written(const std::string& path, const std::string& json) {
  if (path == kBalanceIntentionsPath) {
    Result<BalanceIntentions> intentions = parse_balance_intentions(json);
    if (!intentions) return intentions.error();
    intentions_ = *std::move(intentions);
  } else if (path == kBalanceMovesPath) {
    Result<StoredMoves> moves = parse_stored_moves(json);
    if (!moves) return moves.error();
    const StoredMoves before = std::exchange(moves_, *std::move(moves));
    for (const StoredMove& move : moves_.moves) {
      // A new target that never took effect is stored as the old one again.
      const auto is_same = [&](const StoredMove& each) {
        return each.partition == move.partition && (each.to == move.to || each.from == move.to);
      };
      if (std::ranges::any_of(before.moves, is_same)) continue;
      ++started_;
      if (intentions_.is_paused || intentions_.throttle == 0)
        return invalid_request("Balancer: a move starts paused or unthrottled: " + describe());
    }
  }
  return {};
}

bool BalancerObserver::is_busy() const {
  return !moves_.moves.empty() || intentions_.throttle != 0 ||
         (!intentions_.evening_out.empty() && !intentions_.is_paused);
}

std::string BalancerObserver::describe() const {
  return json_of(intentions_) + " " + json_of(moves_);
}

}  // namespace quokka::simulation
