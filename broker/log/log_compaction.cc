#include "broker/log/log_compaction.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"

namespace quokka {

namespace {

// The .log file comes first, because the other files can be rebuilt from it.
std::vector<std::string_view> suffixes_of(const SegmentReplacement& replacement) {
  std::vector<std::string_view> suffixes = {".log", ".index", ".timeindex"};
  if (replacement.has_aborted) suffixes.push_back(".txnindex");
  return suffixes;
}

}  // namespace

CompactionView LogCompaction::view() const {
  CompactionView view;
  view.segments = local_.segments();
  const Offset decided = offsets_.last_stable_offset();
  for (const SegmentPtr& segment : local_.list()) {
    if (!segment->sealed() || segment->seal()->next_offset > decided || !segment->persisted())
      break;
    ++view.rewritable;
  }
  view.aborted_in_active = local_.active().indexes().aborted;
  view.log_start = offsets_.log_start();
  view.log_end = local_.end_offset();
  view.first_dirty = first_dirty_;
  view.config = config_;
  return view;
}

bool LogCompaction::holds(const SegmentList& row) const {
  if (files_.fenced()) return false;
  const auto first = std::find(local_.list().begin(), local_.list().end(), row.front());
  return static_cast<size_t>(local_.list().end() - first) >= row.size() &&
         std::equal(row.begin(), row.end(), first);
}

Result<bool> LogCompaction::begin_replacement(SegmentReplacement replacement) {
  if (replacing_ || !holds(replacement.old)) return false;
  for (const std::string_view suffix : suffixes_of(replacement)) {
    const std::string path = replacement.by->path(suffix);
    if (auto status = files_.disk().rename(path + ".cleaned", path + ".swap"); !status)
      return files_.fail(status.error());
  }
  replacing_ = std::move(replacement);
  replaced_are_retired_ = false;
  local_.changes().on_names_changed();
  return true;
}

Result<std::optional<RemovedSegments>> LogCompaction::retire_replaced() {
  if (!replacing_ || files_.fenced()) return std::optional<RemovedSegments>();
  const SegmentReplacement& replacement = *replacing_;
  QUOKKA_CHECK(holds(replacement.old), "a replaced segment left the log");
  RemovedSegments removed;
  for (const SegmentPtr& old : replacement.old) {
    // The snapshot of the first segment also belongs to the new one.
    const bool with_snapshot = old != replacement.old.front();
    if (auto status = local_.rename_deleted(*old, removed, with_snapshot); !status)
      return files_.fail(status.error());
    removed.bytes += old->seal()->bytes;
    ++removed.segments;
  }
  replaced_are_retired_ = true;
  return std::optional(std::move(removed));
}

Status LogCompaction::finish_replacement() {
  if (!replacing_ || !replaced_are_retired_ || files_.fenced()) return {};
  const SegmentReplacement replacement = std::move(*replacing_);
  replacing_.reset();
  for (const std::string_view suffix : suffixes_of(replacement)) {
    const std::string path = replacement.by->path(suffix);
    if (auto status = files_.disk().rename(path + ".swap", path); !status)
      return files_.fail(status.error());
  }
  const SegmentList& list = local_.list();
  const auto first = std::find(list.begin(), list.end(), replacement.old.front());
  local_.replace(static_cast<size_t>(first - list.begin()), replacement.old.size(), replacement.by);
  if (replacement.purges) purged_.on_purged();
  local_.changes().on_names_changed();
  // The cleaner holds all old segments until it ends, so their descriptors must not be held too.
  for (const SegmentPtr& old : replacement.old) old->unpin();
  return {};
}

Status LogCompaction::settle_replacement() {
  if (!replacing_) return {};
  if (!replaced_are_retired_) return undo_replacement();
  if (auto status = files_.disk().sync_directory(files_.directory()); !status)
    return files_.refuse(status.error());
  if (auto status = finish_replacement(); !status) return status;
  if (auto status = files_.disk().sync_directory(files_.directory()); !status)
    return files_.refuse(status.error());
  return {};
}

Status LogCompaction::undo_replacement() {
  if (!replacing_) return {};
  const SegmentReplacement replacement = std::move(*replacing_);
  replacing_.reset();
  local_.changes().on_names_changed();
  for (const std::string_view suffix : suffixes_of(replacement)) {
    if (auto status = files_.disk().remove(replacement.by->path(suffix) + std::string(".swap"));
        !status)
      return files_.fail(status.error());
    // The loader would complete a .log.swap that came back, even without its indexes.
    const Status synced =
        suffix == ".log" ? files_.disk().sync_directory(files_.directory()) : Status();
    if (!synced && synced.code() != kOutOfDescriptors) return files_.fail(synced.error());
  }
  return {};
}

}  // namespace quokka
