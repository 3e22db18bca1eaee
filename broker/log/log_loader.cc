#include "broker/log/log_loader.h"

#include <algorithm>

#include "broker/log/batch_scanner.h"
#include "broker/log/checkpoints.h"
#include "broker/log/gap_evidence.h"
#include "broker/log/log_names.h"
#include "broker/log/producer_batches.h"
#include "broker/producer/producer_snapshot.h"
#include "protocol/base/guard.h"
#include "protocol/base/text_parts.h"

namespace quokka {

namespace {

// By then the kernel has written a file to the device by itself.
constexpr int64_t kWrittenAfterMs = 300'000;
// The page cache drops only whole folios, which have at most this size.
constexpr int64_t kFolioBytesMax = 2 << 20;
constexpr std::string_view kIndexSuffixes[] = {".index", ".timeindex", ".txnindex"};
// What a replacement leaves of these when it dies half-way (Disk::replace_file).
constexpr std::string_view kReplacedFiles[] = {"leader-epoch-checkpoint", "partition.metadata", kReplacedDirectories, TierMark::kFile};

bool is_segment_file(std::string_view name, Offset& base) {
  for (const std::string_view suffix : {".log", ".index", ".timeindex", ".txnindex"}) {
    if (const auto offset = parse_segment_file_name(name, suffix)) {
      base = *offset;
      return true;
    }
  }
  return false;
}

bool is_replaced_file(std::string_view name) {
  return std::find(std::begin(kReplacedFiles), std::end(kReplacedFiles), name) != std::end(kReplacedFiles);
}

bool is_file_of_a_log(std::string_view name) {
  Offset base;
  return is_segment_file(name, base) || parse_segment_file_name(name, ".snapshot") || is_replaced_file(name);
}

std::optional<std::string_view> without(std::string_view name, std::string_view suffix) {
  if (!name.ends_with(suffix)) return std::nullopt;
  return name.substr(0, name.size() - suffix.size());
}

// After a failed fsync, Linux keeps pages as clean that never reached the disk, and the next fsync succeeds without them. Dropping the clean pages
// makes recovery see what the disk has. Dirty pages stay, and the next flush writes them.
void forget_clean_pages(const File& file, int64_t from) { file.forget_cached(from / kFolioBytesMax * kFolioBytesMax, /*to the end*/ 0); }

}  // namespace

struct LogLoader::Names {
  std::vector<std::string> plain;
  std::vector<std::string> cleaned;
  std::vector<std::string> swaps;  // without the suffix
  Offset lowest_cleaned{INT64_MAX};
};

Result<std::unique_ptr<Log>> open_log(Disk& disk, Log::Opening opening, Log::Recovery* recovery) {
  Log::Recovery ignored;
  LogLoader loader(disk, std::move(opening), recovery != nullptr ? *recovery : ignored);
  return loader.open();
}

Result<std::unique_ptr<Log>> LogLoader::open() {
  log_.reset(new Log(disk_, opening_));
  log_->offsets_.load_log_start(opening_.log_start);
  if (auto status = make_order(); !status) return status.error();
  if (auto status = read_small_files(); !status) return status.error();
  if (auto status = find_segments(); !status) return status.error();
  if (auto status = load_segments(); !status) return status.error();
  if (auto status = finish(); !status) return status.error();
  if (auto status = reindex_around_gaps(); !status) return status.error();
  log_->files_.place()->report_read_errors_to(opening_.health);
  return std::move(log_);
}

bool LogLoader::is_future() const {
  const auto name = parse_directory_name(opening_.directory.substr(opening_.directory.rfind('/') + 1));
  return name && name->kind == DirectoryName::Kind::future;
}

Result<const std::vector<DirectoryEntry>*> LogLoader::entries() {
  if (!entries_) {
    auto listed = disk_.list(opening_.directory);
    if (!listed) return listed.error();
    entries_ = *std::move(listed);
  }
  return &*entries_;
}

// Removes what was not finished and completes what was. Only names that a log gives its files are touched: others are somebody else's.
Status LogLoader::make_order() {
  const auto listed = entries();
  if (!listed) return listed.error();
  Names names;
  bool changed = false;
  for (const DirectoryEntry& entry : **listed) {
    Offset base;
    if (entry.is_directory) {
      if (is_file_of_a_log(entry.name))
        return Error{ErrorCode::KAFKA_STORAGE_ERROR, path(entry.name) + " is a directory, and should be a file: move it away, and start again"};
    } else if (is_file_of_a_log(entry.name)) {
      names.plain.push_back(entry.name);
    } else if (const auto unfinished = without(entry.name, ".cleaned"); unfinished && is_segment_file(*unfinished, base)) {
      names.lowest_cleaned = std::min(names.lowest_cleaned, base);
      names.cleaned.push_back(entry.name);
    } else if (const auto replaced = without(entry.name, ".swap"); replaced && is_segment_file(*replaced, base)) {
      names.swaps.emplace_back(*replaced);
    } else if (const auto deleted = without(entry.name, ".deleted"); deleted && is_file_of_a_log(*deleted)) {
      recovery_.marked_deleted.push_back(path(entry.name));
    } else if (const auto written = without(entry.name, ".tmp");
               written && (is_replaced_file(*written) || parse_segment_file_name(*written, ".snapshot"))) {
      if (auto status = disk_.remove(path(entry.name)); !status) return status;
      changed = true;
    }
  }
  changed = changed || !names.swaps.empty() || !names.cleaned.empty();
  if (auto status = guard_on("H63 a") ? complete_swap(names) : Status(); !status) return status;
  for (const std::string& name : names.plain) {
    for (const std::string_view suffix : kIndexSuffixes) {
      const auto base = parse_segment_file_name(name, suffix);
      if (!base) continue;
      const std::string log = segment_file_name(*base, ".log");
      const bool has_log = std::binary_search(names.plain.begin(), names.plain.end(), log) ||
                           std::find(names.swaps.begin(), names.swaps.end(), log) != names.swaps.end();
      if (has_log) continue;
      note("deleted the orphaned index file " + name + ", which has no corresponding log file");
      if (auto status = disk_.remove(path(name)); !status) return status;
      changed = true;
    }
  }
  if (changed) entries_.reset();
  return {};
}

// A cleaner or a split renames its finished files from .cleaned to .swap, lowest base last, then removes what they replace, then drops the suffix.
// A .cleaned file that is left means that not all were renamed: the swaps at or above it are incomplete and go, before it does; others are completed.
Status LogLoader::complete_swap(Names& names) {
  Offset lowest(INT64_MAX);
  Offset end(-1);
  std::vector<std::string> good;
  for (const std::string& name : names.swaps) {
    Offset base;
    (void)is_segment_file(name, base);
    // An index whose .log.swap is gone while the old index is still there belongs to a replacement that was undone.
    const bool is_undone = !std::binary_search(names.swaps.begin(), names.swaps.end(), segment_file_name(base, ".log")) &&
                           std::binary_search(names.plain.begin(), names.plain.end(), name);
    if (base >= names.lowest_cleaned || is_undone) {
      if (auto status = disk_.remove(path(name + ".swap")); !status) return status;
      continue;
    }
    good.push_back(name);
    if (!name.ends_with(".log")) continue;
    lowest = std::min(lowest, base);
    auto file = disk_.open(path(name + ".swap"), Disk::Open::read);
    if (!file) return file.error();
    auto bytes = (*file)->size();
    if (!bytes) return bytes.error();
    BatchScanner scanner(*file, 0, *bytes);
    end = std::max(end, base.next());
    while (const auto batch = scanner.next()) end = std::max(end, batch->next_offset());
    if (scanner.stop() == BatchScanner::Stop::failed) return scanner.error();
  }
  // Each step must be durable before the next, in case the power fails now.
  const auto sync_names = [&] { return names.swaps.empty() ? Status() : disk_.sync_directory(opening_.directory); };
  if (auto status = sync_names(); !status) return status;
  for (const std::string& name : names.cleaned)
    if (auto status = disk_.remove(path(name)); !status) return status;
  for (const std::string& name : names.plain) {
    Offset base;
    if (!is_segment_file(name, base) || base < lowest || base >= end) continue;
    // Once the old .log is gone, an index of its name may be the new one already. If it is not, the .swap file replaces it below. Only the
    // transaction index may have no successor, so it is emptied and rebuilt from the batches.
    if (base == lowest && !std::binary_search(names.plain.begin(), names.plain.end(), segment_file_name(base, ".log"))) {
      if (!name.ends_with(".txnindex")) continue;
      if (auto emptied = disk_.open(path(name), Disk::Open::create_empty); !emptied) return emptied.error();
      continue;
    }
    if (auto status = disk_.remove(path(name)); !status) return status;
  }
  if (auto status = sync_names(); !status) return status;
  for (const std::string& name : good)
    if (auto status = disk_.rename(path(name + ".swap"), path(name)); !status) return status;
  if (!good.empty()) note("completed an interrupted swap operation: replaced segments from offset " + std::to_string(lowest.value) + " on");
  names.swaps = std::move(good);
  return {};
}

Result<std::optional<std::string>> LogLoader::read_if_listed(std::string_view name) {
  const auto listed = entries();
  if (!listed) return listed.error();
  if (find_entry(**listed, name) == nullptr) return std::optional<std::string>();
  return disk_.read_file(path(name));
}

Status LogLoader::read_small_files() {
  auto metadata = read_if_listed("partition.metadata");
  if (!metadata) return metadata.error();
  // After a power cut it may be empty or full of zeros. The controller tells the topic id again, and the file is written anew.
  if (metadata->has_value() && trimmed(**metadata).empty()) {
    note("partition.metadata is empty or full of zeros: the topic id is taken from the controller");
  } else if (metadata->has_value()) {
    auto topic = decode_partition_metadata(**metadata);
    if (!topic)
      return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                   path("partition.metadata") + " is damaged: " + topic.error().message +
                       "; if the topic was not deleted and created again since, delete the file and restart the broker, which writes it again"};
    log_->topic_.load(*topic);
  }
  auto epochs = read_if_listed("leader-epoch-checkpoint");
  if (!epochs && epochs.code() == kOutOfDescriptors) return epochs.error();
  if (!epochs) {
    note(epochs.error().message + "; the leader epochs are rebuilt from the record batches");
  } else if (epochs->has_value() && !trimmed(**epochs).empty()) {
    auto decoded = LeaderEpochs::decode(**epochs);
    if (decoded.ok()) {
      log_->epochs_.set_stored_epoch(decoded->latest());
      stored_epochs_ = std::move(*decoded);
    } else {
      note(decoded.error().message + "; it is rebuilt from the record batches");
    }
  }
  return {};
}

Status LogLoader::apply_tier_mark() {
  TierMark& mark = log_->tier_mark_;
  if (std::ranges::count(*entries_, TierMark::kFile, &DirectoryEntry::name) > 0) {
    const auto content = disk_.read_file(path(TierMark::kFile));
    if (!content) return content.error();
    if (!mark.load(content->value_or(""))) note(std::string(TierMark::kFile) + " is damaged, and is written again");
  }
  // An untiered log may have no checkpointed start offset, but it has no leader epochs below its first segment.
  const Offset local_start = found_.empty() ? log_->log_start() : found_.front().base;
  const bool has_epochs = stored_epochs_ && !stored_epochs_->entries().empty();
  const bool has_remote_records = log_->log_start() < local_start && (!has_epochs || stored_epochs_->entries().front().start < local_start);
  log_->config_ = mark.apply(log_->config_, has_remote_records, log_->files().health()->deletion_hold());
  if (mark.conflict() != ConfigConflict::none)
    note("the log is tiered, but ZooKeeper has no config or an older one for its topic. No records are deleted until that is resolved, "
         "and `quokka explain` says how");
  return {};
}

Status LogLoader::find_segments() {
  const auto listed = entries();
  if (!listed) return listed.error();
  for (const DirectoryEntry& entry : **listed)
    if (const auto base = parse_segment_file_name(entry.name, ".log")) found_.push_back({*base, entry.size, entry.modified_ms});
  is_being_reindexed_ = find_entry(**listed, kReindexingFile) != nullptr;
  if (auto status = apply_tier_mark(); !status) return status;
  const bool is_tiered = guard_on("T4") && log_->config()->remote_storage_enable;
  if (!found_.empty() && !is_tiered) log_->offsets_.load_log_start(std::max(log_->log_start(), found_.front().base));
  return {};
}

// Those named by a segment's base, and the newest other one above the last base; none above the end.
Status LogLoader::keep_useful_snapshots() {
  log_->local_.changes().drop_snapshots_above(log_->log_end());
  const auto listed = entries();
  if (!listed) return listed.error();
  std::vector<Offset> strays;
  for (const DirectoryEntry& entry : **listed) {
    const auto offset = parse_segment_file_name(entry.name, ".snapshot");
    if (!offset) continue;
    if (*offset > log_->log_end()) {
      if (auto status = disk_.remove(path(entry.name)); !status) return status;
      // If it came back after a power failure, it would count as proof that a roll at its offset was flushed.
      if (auto status = disk_.sync_directory(opening_.directory); !status) return status;
    } else if (std::none_of(found_.begin(), found_.end(), [&](const Found& f) { return f.base == *offset; })) {
      strays.push_back(*offset);
    }
  }
  const Offset last_base = log_->local_.list().back()->base_offset();
  for (const Offset offset : strays) {
    if (offset == strays.back() && offset > last_base) continue;
    if (auto status = disk_.remove(path(segment_file_name(offset, ".snapshot"))); !status) return status;
  }
  return {};
}

// Opens the first segment of a log without records. LocalLog::open_segment() truncates the file and deletes three index files. A new log's
// directory has nothing to truncate or delete, so this function skips those system calls.
Result<std::shared_ptr<File>> LogLoader::open_first_segment() {
  const auto listed = entries();
  if (!listed) return listed.error();
  const std::string name = segment_file_name(log_->log_start(), ".log");
  const auto is_expected = [&](const DirectoryEntry& entry) { return entry.name == "partition.metadata" || (entry.name == name && entry.size == 0); };
  if (!std::ranges::all_of(**listed, is_expected)) return log_->local_.open_segment(log_->log_start());
  return log_->files_.place()->open_segments().open(disk_, path(name), Disk::Open::create);
}

Status LogLoader::load_segments() {
  // LogTable::prepare leaves an empty first segment, which starts like a new one.
  const bool is_new = !opening_.clean && !stored_epochs_ && found_.size() == 1 && found_[0].bytes == 0 && found_[0].base == Offset(0);
  if (is_new && log_->log_start() == Offset(0)) found_.clear();
  if (found_.empty()) {
    auto file = open_first_segment();
    if (!file) return file.error();
    return log_->local_.start_segment(log_->log_start(), *std::move(file), opening_.now);
  }
  SegmentList list;
  for (size_t i = 0; i < found_.size(); ++i) list.push_back(segment_of(i));
  log_->local_.assign(std::move(list));
  if (opening_.clean) {
    if (auto status = begin_epochs(found_.size()); !status) return status;
    finish_epochs();
    auto status = open_last_as_it_is();
    // A clean stop leaves a snapshot of every log that ever had a producer.
    if (status.ok()) return load_producers(log_->log_end(), /*skip_without_snapshot=*/true);
    if (status.code() != ErrorCode::CORRUPT_MESSAGE) return status;
    note("recovering the last segment although the broker was shut down cleanly: " + status.error().message);
    return recover_from(found_.size() - 1);
  }
  auto reaches = reaches_recovery_point();
  if (!reaches) return reaches.error();
  size_t first = 0;
  if (!*reaches)
    note("recovering all segments, because the log ends below its recovery point " + std::to_string(opening_.recovery_point.value));
  else
    // A segment that ends at the recovery point may have been sealed after the flush: its index files are not known to be written.
    while (first + 1 < found_.size() && found_[first + 1].base < opening_.recovery_point) ++first;
  return recover_from(first);
}

// The segment as its file was found. It is replaced when it has been read again.
SegmentPtr LogLoader::segment_of(size_t index) const {
  const Found& found = found_[index];
  const Offset next = index + 1 < found_.size() ? found_[index + 1].base : Offset(INT64_MAX);
  auto segment = std::make_shared<Segment>(disk_, log_->files_.place(), found.base);
  segment->set_sealed({found.bytes, next, Segment::kUnknownTimestamp, found.modified_ms}, nullptr);
  return segment;
}

// Whether the log reaches up to the recovery point, as it must.
Result<bool> LogLoader::reaches_recovery_point() {
  if (opening_.recovery_point <= found_.back().base) return true;
  auto file = log_->local_.list().back()->file();
  if (!file) return file.error();
  auto found = find_batch(**file, 0, found_.back().bytes, Offset(opening_.recovery_point.value - 1));
  if (!found && found.code() == ErrorCode::KAFKA_STORAGE_ERROR) return found.error();
  return found.ok() && found->has_value();
}

// The last segment of a log that was closed in order: its indexes are right unless somebody damaged them.
Status LogLoader::open_last_as_it_is() {
  const SegmentPtr last = log_->local_.list().back();
  if (found_.back().bytes == 0) return log_->local_.adopt(last, 0, last->base_offset(), {});
  auto indexes = last->indexes();
  if (!indexes) return indexes.error();
  return log_->local_.adopt(last, found_.back().bytes, last->base_offset(), **indexes);
}

Status LogLoader::recover_from(size_t first) {
  recovery_.recovered = true;
  if (auto status = begin_epochs(first); !status) return status;
  // The producer state as it was where recovery begins: the snapshot of that segment, or one before it and the batches between.
  if (auto status = load_producers(found_[first].base, /*skip_without_snapshot=*/false); !status) return status;
  for (size_t i = first; i < found_.size(); ++i) {
    Recovered recovered;
    if (i > first)
      log_->local_.changes().add_snapshot({segment_file_name(found_[i].base, ".snapshot"), encode_producer_snapshot(log_->producers_.entries())});
    if (auto status = recover_segment(i, recovered); !status) return status;
    if (recovered.outcome == Recovered::Outcome::left_damaged) {
      // What the producers did in the rest of it is in the snapshot behind it.
      log_->producers_.clear();
      if (auto status = load_producers(found_[i + 1].base, /*skip_without_snapshot=*/false); !status) return status;
      continue;
    }
    if (guard_on("H71 a") && i + 1 < found_.size() && recovered.next_offset < found_[i + 1].base)
      if (auto status = check_gap(i, recovered); !status) return status;
    if (i + 1 == found_.size()) {
      if (auto status = remove_misleading_index(recovered.next_offset); !status) return status;
      if (auto status = log_->local_.adopt(log_->local_.list().back(), found_[i].bytes, recovered.next_offset, std::move(recovered.indexes)); !status)
        return status;
      break;
    }
    auto sealed = log_->local_.list()[i]->with_same_file();
    sealed->set_sealed({found_[i].bytes, found_[i + 1].base, recovered.largest_timestamp, found_[i].modified_ms},
                       std::make_shared<const SegmentIndexes>(std::move(recovered.indexes)));
    log_->local_.replace(i, 1, sealed);
    log_->local_.changes().add_sealed(std::move(sealed));
  }
  finish_epochs();
  return {};
}

// After a later roll, recovery would take a time index of the active segment as proof of a flush, unless it ends below the recovery point.
Status LogLoader::remove_misleading_index(Offset end) {
  const auto listed = entries();
  if (!listed) return listed.error();
  const Segment& active = *log_->local_.list().back();
  const Offset recovery_point = opening_.has_recovery_point ? std::min(opening_.recovery_point, end) : Offset(-1);
  if (find_entry(**listed, segment_file_name(active.base_offset(), ".timeindex")) == nullptr) return {};
  const auto misleads = time_index_reaches(disk_, active, recovery_point);
  if (misleads.code() == kOutOfDescriptors) return misleads.error();
  if (misleads.ok() && !*misleads) return {};
  if (auto status = disk_.remove(active.path(".timeindex")); !status) return status;
  entries_.reset();
  return disk_.sync_directory(opening_.directory);
}

Result<LogLoader::Evidence> LogLoader::gather_evidence(size_t index, const Recovered& recovered) {
  const auto listed = entries();
  if (!listed) return listed.error();
  const SegmentList& segments = log_->local_.list();
  for (size_t i = index + 1; i < segments.size() && !has_gaps_; ++i) {
    const auto has_gaps = has_inner_gaps(*segments[i]);
    if (!has_gaps) return has_gaps.error();
    has_gaps_ = *has_gaps;
  }
  LogEvidence log;
  if (opening_.has_recovery_point) log.recovery_point = opening_.recovery_point;
  log.first_dirty = opening_.first_dirty;
  log.is_future = is_future();
  log.is_compacted = log_->config_->cleanup_compact;
  log.has_other_gaps = has_gaps_;
  log.has_topic_id = log_->topic_.metadata().has_value();
  // The flush of a log without batches may write a checkpoint without entries, which counts as none.
  log.has_epoch_checkpoint = stored_epochs_ ? !stored_epochs_->entries().empty() : find_entry(**listed, "leader-epoch-checkpoint") != nullptr;
  log.is_being_reindexed = is_being_reindexed_;
  log.has_derived_files = has_derived_files(**listed, found_[index].base);
  log.is_checkpointed_in_first_segment = log.recovery_point && found_[0].base < *log.recovery_point && *log.recovery_point <= found_[1].base;

  SegmentEvidence segment;
  segment.base = found_[index].base;
  segment.end = recovered.next_offset;
  segment.next_base = found_[index + 1].base;
  const auto examined = examine_index(disk_, *segments[index], segment.end, recovered.largest_timestamp);
  if (!examined) return examined.error();
  segment.index = examined->state;
  segment.index_end = examined->end;
  const DirectoryEntry* snapshot = find_entry(**listed, segment_file_name(segment.next_base, ".snapshot"));
  segment.has_end_snapshot = snapshot != nullptr;
  // A lost tail can take the segment's last modification time along, but the snapshot has the time of the roll.
  const int64_t rolled_ms = std::max(found_[index].modified_ms, snapshot != nullptr ? snapshot->modified_ms : 0);
  segment.is_old = found_.back().modified_ms - rolled_ms > kWrittenAfterMs;
  return Evidence{log, segment};
}

Status LogLoader::check_gap(size_t index, Recovered& recovered) {
  // Retention may have been interrupted there. The gap hides nothing, and the rest of these segments goes soon.
  if (found_[index + 1].base <= log_->log_start()) return {};
  const auto evidence = gather_evidence(index, recovered);
  if (!evidence) return evidence.error();
  const std::string gap = "segment " + std::to_string(found_[index].base.value) + " ends at offset " + std::to_string(recovered.next_offset.value) +
                          ", but the next one begins at " + std::to_string(found_[index + 1].base.value);
  const GapCause cause = cause_of_gap(evidence->log, evidence->segment);
  if (cause == GapCause::lost_tail) {
    note("truncating to offset " + std::to_string(recovered.next_offset.value) + ": " + gap +
         ". The records between them did not reach the disk before a power failure or a failed fsync");
    recovered.outcome = Recovered::Outcome::cut;
    return remove_behind(index);
  }
  kept_gaps_.push_back(*evidence);
  if (cause == GapCause::compaction) has_gaps_ = true;
  if (cause == GapCause::unknown)
    note("keeping a gap that compaction or a power failure may have left: " + gap +
         ". If the topic was never compacted and another replica is in sync, stop this broker and delete the partition's directory, which is then "
         "copied again from the leader");
  return {};
}

// What follows a hole is not the log any more. The files stay for as long as those of deleted segments.
Status LogLoader::remove_behind(size_t index) {
  if (found_.size() == index + 1) return {};
  RemovedSegments removed;
  for (; found_.size() > index + 1; log_->local_.replace(log_->local_.segment_count() - 1, 1, nullptr), found_.pop_back()) {
    note("deleting segment " + std::to_string(found_.back().base.value) + " as part of log recovery, because it follows a damaged segment");
    recovery_.truncated_bytes += found_.back().bytes;
    if (auto status = log_->local_.rename_deleted(*log_->local_.list().back(), removed); !status) return status;
  }
  recovery_.marked_deleted.insert(recovery_.marked_deleted.end(), removed.paths.begin(), removed.paths.end());
  entries_.reset();
  // Another power failure must not bring them back behind the records that are appended next.
  return guard_on("H71 d") ? disk_.sync_directory(opening_.directory) : Status();
}

Status LogLoader::recover_segment(size_t index, Recovered& recovered) {
  const Offset base = found_[index].base;
  const SegmentPtr segment = log_->local_.list()[index];
  auto file = segment->file();
  if (!file) return file.error();
  ActiveSegment builder;
  builder.reset(segment, *file, 0, base, {});
  BatchScanner scanner(*file, 0, found_[index].bytes);
  std::string why;
  Offset& due = recovered.next_offset;
  due = base;
  bool reads_cache = guard_on("H72");
  while (const auto batch = scanner.next()) {
    if (reads_cache && batch->next_offset() > opening_.recovery_point) {
      reads_cache = false;
      forget_clean_pages(**file, scanner.position());
      scanner = BatchScanner(*file, scanner.position(), found_[index].bytes);
      continue;
    }
    const auto placed = place(*batch, index, scanner.end(), due);
    if (!placed) return placed.error();
    why = placed->wrong;
    if (!why.empty()) break;
    if (placed->base_offset != batch->base_offset()) {
      if (auto status = correct_offset(**file, scanner.position(), *batch, placed->base_offset); !status) return status;
      scanner = BatchScanner(*file, scanner.position(), found_[index].bytes);
      continue;
    }
    auto repeated = begins_next_segment(*batch, index);
    if (!repeated) return repeated.error();
    if (*repeated) {
      found_[index].bytes = scanner.position();
      if (auto status = (*file)->truncate(scanner.position()); !status) return status;
      break;
    }
    if (guard_on("F29 f") && index + 1 < found_.size() && batch->last_offset() >= found_[index + 1].base) {
      why = "its offsets are the next segment's";
      break;
    }
    if (guard_on("H63 b") && batch->last_offset() - base > INT32_MAX) {
      if (auto status = split_overflow(index, scanner.position(), found_[index].bytes, batch->base_offset()); !status) return status;
      break;
    }
    has_gaps_ = has_gaps_ || batch->base_offset() > due;
    due = batch->next_offset();
    builder.on_written({batch->base_offset(), batch->last_offset(), static_cast<int32_t>(batch->size()), batch->max_timestamp_ms()},
                       log_->config_->index_interval_bytes);
    note_epoch(*batch);
    const auto completed = apply_to_producers(*batch, log_->producers_);
    if (guard_on("aborted after a start") && completed && completed->aborted)
      builder.on_aborted({completed->producer_id, completed->first_offset, completed->last_offset, completed->last_stable_offset});
  }
  recovery_.bytes_read += builder.bytes();
  if (scanner.stop() == BatchScanner::Stop::failed) return scanner.error();
  if (scanner.stop() == BatchScanner::Stop::torn) why = "it is incomplete";
  if (scanner.stop() == BatchScanner::Stop::corrupt) why = "no batch begins there";
  recovered.largest_timestamp = builder.largest_timestamp();
  if (!why.empty())
    if (auto status = cut(index, builder.bytes(), why, recovered); !status) return status;
  builder.finish_time_index();
  recovered.indexes = builder.indexes();
  return {};
}

// A segment that is damaged at `position`: what is behind is lost, unless a crash cannot have done it.
Status LogLoader::cut(size_t index, int64_t position, const std::string& why, Recovered& recovered) {
  const int64_t lost = found_[index].bytes - position;
  const std::string where = "segment " + std::to_string(found_[index].base.value) + " at position " + std::to_string(position) + ", offset " +
                            std::to_string(recovered.next_offset.value);
  bool is_old = guard_on("F29 h") && found_.back().modified_ms - found_[index].modified_ms > kWrittenAfterMs;
  if (is_old && guard_on("H71 e")) {
    // The times mislead if the clock was set, or if the segment's own time was lost with its tail.
    const auto evidence = gather_evidence(index, recovered);
    if (!evidence) return evidence.error();
    is_old = !roll_was_not_flushed(evidence->log, evidence->segment);
  }
  if (is_old) {
    recovered.outcome = Recovered::Outcome::left_damaged;
    note("corruption found: " + where + " is damaged: " + why +
         ". The log was written for long after it, so that a crash cannot be the cause: nothing is truncated, and reads there fail. "
         "If another replica is in sync, stop this broker and delete the partition's directory, which is then copied again from the leader");
    return {};
  }
  recovered.outcome = Recovered::Outcome::cut;
  recovery_.truncated_bytes += lost;
  note("corruption found, truncating " + where + ", " + std::to_string(lost) + " bytes lost: the next batch is not valid, " + why);
  // The later segments go first, because the damage is the only reason for the next recovery to remove them.
  if (auto status = remove_behind(index); !status) return status;
  auto file = log_->local_.list()[index]->file();
  if (!file) return file.error();
  if (auto status = (*file)->truncate(position); !status) return status;
  found_[index].bytes = position;
  // Otherwise a power failure could leave valid batches from behind the damage after those that are appended next.
  return guard_on("H71 d") ? (*file)->sync() : Status();
}

// The base offset of what is behind a batch that ends at `position` of a segment.
Result<std::optional<Offset>> LogLoader::following(size_t index, int64_t position) {
  if (position >= found_[index].bytes) return index + 1 < found_.size() ? std::optional(found_[index + 1].base) : std::nullopt;
  auto file = log_->local_.list()[index]->file();
  if (!file) return file.error();
  auto found = find_batch(**file, position, found_[index].bytes, Offset(INT64_MIN));
  // What is torn there, or is no batch, is cut when its turn comes: nothing is behind then.
  if (!found && found.code() != ErrorCode::CORRUPT_MESSAGE) return found.error();
  return found.ok() && *found ? std::optional((*found)->base_offset) : std::nullopt;
}

Result<BatchPlacement> LogLoader::place(const BatchView& batch, size_t index, int64_t end_position, Offset due) {
  if (!batch.crc_is_valid()) return BatchPlacement{batch.base_offset(), "its CRC is wrong"};
  // Topics cease to be compacted; the gaps stay.
  BatchSurroundings around{due, {}, has_gaps_ || log_->config_->cleanup_compact || opening_.first_dirty || due < opening_.recovery_point};
  if (batch.base_offset() != due) {
    auto behind = following(index, end_position);
    if (!behind) return behind.error();
    around.following = *behind;
    const auto listed = entries();
    if (!listed) return listed.error();
    around.may_have_gaps |= find_entry(**listed, kGapsFile) != nullptr;
  }
  return place_batch(batch, around);
}

Status LogLoader::correct_offset(File& file, int64_t position, const BatchView& batch, Offset right) {
  note("corrected a corrupt offset: the batch at position " + std::to_string(position) + " of " + file.path() + " had offset " +
       std::to_string(batch.base_offset().value) + " instead of " + std::to_string(right.value));
  uint8_t bytes[sizeof right.value];
  store_be(bytes, right.value);
  return file.write_at(bytes, position);
}

// A split, or a crash within one, leaves a batch in two segments: the second has it.
Result<bool> LogLoader::begins_next_segment(const BatchView& batch, size_t index) {
  if (index + 1 == found_.size() || batch.base_offset() != found_[index + 1].base) return false;
  auto file = log_->local_.list()[index + 1]->file();
  if (!file) return file.error();
  std::vector<uint8_t> first(batch.size());
  auto read = (*file)->read_at(first, 0);
  if (!read) return read.error();
  return *read == first.size() && std::equal(first.begin(), first.end(), batch.bytes().begin());
}

// Offsets that do not fit 32 bits relative to the base (KAFKA-6264): the rest of the segment becomes one of its own. First the copy, durable under
// its name, then the cut: a crash between leaves both, and the next recovery cuts.
Status LogLoader::split_overflow(size_t index, int64_t position, int64_t bytes, Offset base) {
  note("split segment " + std::to_string(found_[index].base.value) + " at offset " + std::to_string(base.value) +
       ", because its relative offsets do not fit 32 bits (segment overflow)");
  auto from = log_->local_.list()[index]->file();
  if (!from) return from.error();
  const std::string name = path(segment_file_name(base, ".log"));
  auto into = disk_.open(name + ".cleaned", Disk::Open::create_empty);
  if (!into) return into.error();
  std::vector<uint8_t> buffer(1 << 20);
  for (int64_t at = position; at < bytes;) {
    auto read = (*from)->read_at({buffer.data(), static_cast<size_t>(std::min<int64_t>(bytes - at, static_cast<int64_t>(buffer.size())))}, at);
    if (!read) return read.error();
    if (*read == 0) break;
    if (auto status = (*into)->write_at({buffer.data(), *read}, at - position); !status) return status;
    at += static_cast<int64_t>(*read);
  }
  if (auto status = (*into)->sync(); !status) return status;
  if (auto status = disk_.rename(name + ".cleaned", name); !status) return status;
  if (auto status = disk_.sync_directory(opening_.directory); !status) return status;
  if (auto status = (*from)->truncate(position); !status) return status;
  found_[index].bytes = position;
  found_.insert(found_.begin() + static_cast<ptrdiff_t>(index) + 1, Found{base, bytes - position, found_[index].modified_ms});
  log_->local_.replace(index + 1, 0, segment_of(index + 1));
  return {};
}

void LogLoader::note_epoch(const BatchView& batch) {
  if (batch.last_offset() >= log_->log_start()) batch_epochs_->add(batch.leader_epoch(), std::max(batch.base_offset(), log_->log_start()));
}

// The leader epochs of the segments before `first`: from the checkpoint, or from their batches if it tells none.
Status LogLoader::begin_epochs(size_t first) {
  LeaderEpochs below = stored_epochs_.value_or(LeaderEpochs());
  if (first < found_.size()) below.truncate_from_end(found_[first].base);
  batch_epochs_.emplace(std::move(below), stored_epochs_.value_or(LeaderEpochs()));
  for (size_t i = 0; i < first && !stored_epochs_; ++i) {
    auto file = log_->local_.list()[i]->file();
    if (!file) return file.error();
    BatchScanner scanner(*file, 0, found_[i].bytes);
    while (const auto batch = scanner.next()) note_epoch(*batch);
    if (scanner.stop() == BatchScanner::Stop::failed) return scanner.error();
  }
  return {};
}

void LogLoader::finish_epochs() {
  LeaderEpochs epochs = batch_epochs_->take();
  // An empty log needs no checkpoint, but a damaged one must be replaced.
  const bool needs_none = found_.size() == 1 && found_[0].bytes == 0 && entries_ && find_entry(*entries_, "leader-epoch-checkpoint") == nullptr;
  const bool is_stored = stored_epochs_ ? stored_epochs_->entries() == epochs.entries() : needs_none;
  log_->epochs_.load(std::move(epochs), is_stored);
}

// The producers' state at `end`: the newest whole snapshot at or below it, and the batches between.
Status LogLoader::load_producers(Offset end, bool skip_without_snapshot) {
  const auto listed = entries();
  if (!listed) return listed.error();
  Offset from(-1);
  bool changed = false;
  for (auto entry = (*listed)->rbegin(); entry != (*listed)->rend() && from.value < 0; ++entry) {
    const auto offset = parse_segment_file_name(entry->name, ".snapshot");
    if (!offset || *offset > end) continue;
    auto content = disk_.read_file(path(entry->name));
    if (!content && content.code() == kOutOfDescriptors) return content.error();
    auto decoded = content ? decode_producer_snapshot(bytes_of(**content)) : content.error();
    if (decoded.ok()) {
      log_->producers_.load(*decoded, opening_.now);
      from = *offset;
      continue;
    }
    note("producer snapshot " + entry->name + " is damaged and was deleted: " + decoded.error().message);
    skip_without_snapshot = false;
    if (auto status = disk_.remove(path(entry->name)); !status) return status;
    changed = true;
  }
  if (changed) entries_.reset();
  log_->producer_recovery_.set_loaded_at(end);
  if (from.value < 0 && skip_without_snapshot) return {};
  if (from.value < 0) from = log_->local_.start_offset();
  if (from < end) return log_->producer_recovery_.replay(from, end);
  return {};
}

Status LogLoader::finish() {
  Log& log = *log_;
  // The log start never passes the high watermark: a checkpoint that says so is damaged, and no reason to drop a log.
  if (guard_on("H60 c") && log.log_end() < log.log_start() && opening_.high_watermark < log.log_start()) {
    note("ignoring log start offset " + std::to_string(log.log_start().value) + ", which is above the log end offset and the high watermark");
    log.offsets_.load_log_start(log.config()->remote_storage_enable ? Offset(0) : found_.front().base);
    stored_epochs_.reset();
    if (auto status = begin_epochs(found_.size()); !status) return status;
    finish_epochs();
  }
  if (guard_on("H60 b") && log.log_end() < log.log_start()) {
    note("deleting all segments, because the log end offset " + std::to_string(log.log_end().value) + " is smaller than the log start offset " +
         std::to_string(log.log_start().value) + ". Segment files may be missing");
    return log.truncation().truncate_fully_and_start_at(log.log_start(), opening_.now);
  }
  if (auto status = keep_useful_snapshots(); !status) return status;
  if (!is_future() && opening_.first_dirty > log.log_end()) log.compaction_.set_first_dirty(log.log_start());
  log.epochs_.truncate_from_end(log.log_end());
  log.epochs_.truncate_from_start(log.log_start());
  // An expired log keeps the epoch at its end, which shows an election how old its offsets are.
  if (stored_epochs_ && log.log_start() == log.log_end() && log.log_end().value > 0) {
    LeaderEpochs kept;
    kept.assign(std::max(log.epochs().latest(), stored_epochs_->epoch_at(log.log_end())), log.log_end());
    log.epochs_.load(kept, kept.entries() == stored_epochs_->entries());
  }
  const bool as_closed = opening_.clean && !recovery_.recovered && !found_.empty();
  log.local_.changes().set_recovery_point(as_closed           ? log.log_end()
                                  : guard_on("H60 a") ? std::min(opening_.recovery_point, log.log_end())
                                                      : opening_.recovery_point);
  if (as_closed) log.local_.changes().on_closed();
  // The last process may have created segments without syncing the directory.
  if (log.local().recovery_point() < log.log_end()) log.local_.changes().on_names_changed();
  log.local_.active().set_created(opening_.now);
  if (!found_.empty()) log.local_.active().set_modified({found_.back().modified_ms});
  log.set_high_watermark(opening_.high_watermark);
  return {};
}

// Recovery keeps some gaps between segments on evidence that does not last: the log had no indexes at all, its cleaner offset was higher, or an index
// was finished. After a second crash, such a gap would look like a lost tail. This flushes the log first, which moves the recovery point beyond the gap.
Status LogLoader::reindex_around_gaps() {
  const auto would_be_truncated = [this](Evidence gap) {
    gap.log.has_derived_files = true;
    gap.log.recovery_point = log_->local().recovery_point();
    gap.log.first_dirty = log_->compaction().first_dirty();
    gap.segment.index = SegmentEvidence::Index::unfinished;
    return cause_of_gap(gap.log, gap.segment) == GapCause::lost_tail;
  };
  if (!is_being_reindexed_ && std::ranges::none_of(kept_gaps_, would_be_truncated)) return {};
  // The marker would hide a tail that is still in the page cache, if a power failure took it.
  for (const SegmentPtr& segment : log_->local_.list()) {
    if (!segment->sealed() || segment->seal()->next_offset <= log_->local().recovery_point()) continue;
    const auto file = segment->file();
    if (auto status = file ? (*file)->sync() : file.error(); !status) return status;
  }
  if (auto status = disk_.sync_directory(opening_.directory); !status) return status;
  if (auto status = begin_reindexing(disk_, opening_.directory); !status) return status;
  Status flushed;
  if (auto flush = log_->flusher().begin_flush()) {
    flushed = flush->run();
    log_->flusher().end_flush(*std::move(flush), flushed);
  }
  if (flushed) return end_reindexing(disk_, opening_.directory);
  if (flushed.code() != kOutOfSpace || is_future()) return flushed;
  // LogUpkeep::finish_truncation completes the flush.
  note("rejecting appends until you free disk space for the log's indexes: " + flushed.error().message);
  log_->truncation().on_sync_failed();
  opening_.health->want_truncations_synced();
  return {};
}

}  // namespace quokka
