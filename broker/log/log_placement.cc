#include "broker/log/log_placement.h"

#include <algorithm>

#include "protocol/base/check.h"

namespace quokka {
namespace {

double free_share_of(const DirectoryLoad& load) {
  if (load.total_bytes <= 0) return 0;
  return static_cast<double>(load.free_bytes) / static_cast<double>(load.total_bytes);
}

bool is_much_fuller(const DirectoryLoad& load, const DirectoryLoad& other) {
  return load.free_bytes < other.free_bytes / 2 && free_share_of(load) < free_share_of(other) / 2;
}

}  // namespace

size_t least_loaded_directory(std::span<const DirectoryLoad> loads) {
  size_t best = loads.size();
  for (size_t i = 0; i < loads.size(); ++i) {
    const auto is_much_emptier = [&](const auto& other) { return is_much_fuller(loads[i], other); };
    if (std::ranges::any_of(loads, is_much_emptier)) continue;
    if (best == loads.size() || loads[i].partitions < loads[best].partitions) best = i;
  }
  QUOKKA_CHECK(best < loads.size(), "the directory with the most free bytes is never passed over");
  return best;
}

}  // namespace quokka
