#include "broker/log/stray_remover.h"

#include <utility>

#include "protocol/base/log.h"

namespace quokka {
namespace {

// How long a stray directory stays after the DeletionHold is released. This broker can miss a
// restore of ZooKeeper that another broker reports a moment later. The wait also lets fetches
// finish that are still reading a removed replica.
constexpr Duration kRestoreNoticeTime = Duration::seconds(20);

}  // namespace

void StrayRemover::remove(DirectoryHealth& health, const DispensableStray& stray) {
  const auto pending = health.activity().compound.begin();
  const std::string deleted =
      parent_directory(stray.path) + "/" +
      marked_directory_name(stray.partition, Uuid{0, random_.next()}, DirectoryName::Kind::deleted);
  const Result<bool> renamed = disk_.rename_if_present(stray.path, deleted);
  if (renamed && !*renamed) return;  // An operator has moved or removed it.
  Status status = renamed ? Status() : renamed.error();
  if (status.code() == kOutOfSpace) status = disk_.remove_tree(stray.path);
  if (!status)
    return log_warn("Cannot remove {}, which stays until `quokka stray` removes it: {}", stray.path,
                    status.error().message);
  log_info("Removing {}: its records are no longer needed", stray.path);
  if (renamed) logs_.remove_later({deleted}, stray.delete_delay);
}

void StrayRemover::remove_unless_restored(DispensableStray stray, int64_t restore_mark) {
  if (stray.path.empty() || hold_.awaits_confirmation()) return;
  MutexLock lock(mutex_);
  held_.push_back({std::move(stray), restore_mark, std::nullopt});
}

void StrayRemover::remove_due(DirectoryHealth& health, MonoTime now) {
  if (health.offline()) return;
  std::vector<DispensableStray> due, kept;
  {
    MutexLock lock(mutex_);
    const bool is_released = !hold_.holds_retention();
    // The mark changes before the hold is released, so this order cannot miss a restore.
    const int64_t restore_mark = hold_.restore_mark();
    for (Held& each : std::exchange(held_, {})) {
      const bool is_here = parent_directory(each.stray.path) == health.path();
      each.released_at = is_released ? std::optional(each.released_at.value_or(now)) : std::nullopt;
      if (each.restore_mark != restore_mark)
        kept.push_back(std::move(each.stray));
      else if (is_here && now - each.released_at.value_or(now) >= kRestoreNoticeTime)
        due.push_back(std::move(each.stray));
      else
        held_.push_back(std::move(each));
    }
  }
  for (const DispensableStray& stray : kept)
    log_info("Keeping {}, because ZooKeeper was restored", stray.path);
  for (const DispensableStray& stray : due) remove(health, stray);
}

}  // namespace quokka
