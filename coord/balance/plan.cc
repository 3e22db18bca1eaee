#include "coord/balance/plan.h"

#include <array>

namespace quokka {

std::string_view name(MoveReason reason) {
  static constexpr std::array<std::string_view, 7> kNames{
      "repair", "decommission", "replication-factor", "disk-full", "rack", "balance", "leader"};
  return kNames.at(static_cast<size_t>(reason));
}

std::string_view name(Obstacle obstacle) {
  static constexpr std::array<std::string_view, 9> kNames{
      "too-few-brokers",     "too-few-racks", "no-space",  "no-leader", "replica-offline",
      "min-insync-replicas", "manual-move",   "cancelled", "deleting"};
  return kNames.at(static_cast<size_t>(obstacle));
}

}  // namespace quokka
