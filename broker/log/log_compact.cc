// Log: one segment takes the place of several, when a cleaner has copied what is to stay of them.
//
//   begin_replacement    <base>.{log,index,timeindex[,txnindex]}.cleaned -> .swap      any .cleaned that is left: the loader takes all of them away
//   (directory synced)                                                               from here on the loader completes what follows
//   retire_replaced      files of the old segments -> .deleted, from the lowest on
//   (directory synced)                                                               or an old segment could come back beside the new one
//   finish_replacement   .swap -> the plain name
#include <algorithm>

#include "broker/log/log.h"

namespace quokka {

namespace {

// The log first: without the others it is whole.
std::vector<std::string_view> suffixes_of(const SegmentReplacement& replacement) {
  std::vector<std::string_view> suffixes = {".log", ".index", ".timeindex"};
  if (replacement.has_aborted) suffixes.push_back(".txnindex");
  return suffixes;
}

}  // namespace

CompactionView Log::compaction_view() const {
  CompactionView view;
  view.segments = segments_.list();
  const Offset decided = last_stable_offset();
  for (const SegmentPtr& segment : *segments_.list()) {
    if (!segment->sealed() || segment->seal()->next_offset > decided || !segment->persisted()) break;
    ++view.rewritable;
  }
  view.aborted_in_active = active_.indexes().aborted;
  view.log_start = log_start_;
  view.log_end = log_end();
  view.first_dirty = first_dirty_;
  view.config = config_;
  return view;
}

bool Log::holds(const SegmentList& row) const {
  if (fenced()) return false;
  const auto first = std::find(segments_.list()->begin(), segments_.list()->end(), row.front());
  return static_cast<size_t>(segments_.list()->end() - first) >= row.size() && std::equal(row.begin(), row.end(), first);
}

Result<bool> Log::begin_replacement(SegmentReplacement replacement) {
  if (replacing_ || !holds(replacement.old)) return false;
  for (const std::string_view suffix : suffixes_of(replacement)) {
    const std::string path = replacement.by->path(suffix);
    if (auto status = disk_.rename(path + ".cleaned", path + ".swap"); !status) return fail(status.error());
  }
  replacing_ = std::move(replacement);
  replaced_are_retired_ = false;
  changes_.on_names_changed();
  return true;
}

Result<std::optional<RemovedSegments>> Log::retire_replaced() {
  if (!replacing_ || fenced()) return std::optional<RemovedSegments>();
  const SegmentReplacement& replacement = *replacing_;
  QUOKKA_CHECK(holds(replacement.old), "a replaced segment left the log");
  RemovedSegments removed;
  for (const SegmentPtr& old : replacement.old) {
    // That of the first belongs to the new one as well.
    const bool with_snapshot = old != replacement.old.front();
    if (auto status = rename_deleted(*old, removed, with_snapshot); !status) return fail(status.error());
    removed.bytes += old->seal()->bytes;
    ++removed.segments;
  }
  replaced_are_retired_ = true;
  return std::optional(std::move(removed));
}

Status Log::finish_replacement() {
  if (!replacing_ || !replaced_are_retired_ || fenced()) return {};
  const SegmentReplacement replacement = std::move(*replacing_);
  replacing_.reset();
  for (const std::string_view suffix : suffixes_of(replacement)) {
    const std::string path = replacement.by->path(suffix);
    if (auto status = disk_.rename(path + ".swap", path); !status) return fail(status.error());
  }
  const SegmentList& list = *segments_.list();
  const auto first = std::find(list.begin(), list.end(), replacement.old.front());
  segments_.replace(static_cast<size_t>(first - list.begin()), replacement.old.size(), replacement.by);
  changes_.on_names_changed();
  // The cleaner holds all old segments until it ends, so their descriptors must not be held too.
  for (const SegmentPtr& old : replacement.old) old->unpin();
  return {};
}

Status Log::settle_replacement() {
  if (!replacing_) return {};
  if (!replaced_are_retired_) return undo_replacement();
  if (auto status = disk_.sync_directory(directory()); !status) return refuse(status.error());
  if (auto status = finish_replacement(); !status) return status;
  if (auto status = disk_.sync_directory(directory()); !status) return refuse(status.error());
  return {};
}

Status Log::undo_replacement() {
  if (!replacing_) return {};
  const SegmentReplacement replacement = std::move(*replacing_);
  replacing_.reset();
  changes_.on_names_changed();
  for (const std::string_view suffix : suffixes_of(replacement)) {
    if (auto status = disk_.remove(replacement.by->path(suffix) + std::string(".swap")); !status) return fail(status.error());
    // The loader would complete a .log.swap that came back, even without its indexes.
    const Status synced = suffix == ".log" ? disk_.sync_directory(directory()) : Status();
    if (!synced && synced.code() != kOutOfDescriptors) return fail(synced.error());
  }
  return {};
}

}  // namespace quokka
