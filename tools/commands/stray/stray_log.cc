#include "tools/commands/stray/stray_log.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>

#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"
#include "protocol/records/control_record.h"
#include "tools/cli/mapped_file.h"
#include "tools/client/fetched_records.h"

namespace quokka {
namespace {

// name := topic "-" partition "." hex{32} "-stray"
std::optional<TopicPartition> partition_of_stray(std::string_view name) {
  constexpr std::string_view kSuffix = "-stray";
  constexpr size_t kHexDigits = 32;
  if (!name.ends_with(kSuffix)) return std::nullopt;
  name.remove_suffix(kSuffix.size());
  const size_t dot = name.find_last_not_of("0123456789abcdef"), dash = name.rfind('-');
  if (dash == std::string_view::npos || name[dot] != '.' || name.size() != dot + 1 + kHexDigits)
    return std::nullopt;
  const auto index = number_in<int32_t>(name.substr(dash + 1, dot - dash - 1));
  if (!index || !is_valid_topic_name(name.substr(0, dash))) return std::nullopt;
  return TopicPartition{std::string(name.substr(0, dash)), PartitionIndex(*index)};
}

Error damaged_segment(const std::string& path, size_t position, std::string_view cause) {
  return {ErrorCode::CORRUPT_MESSAGE,
          fmt::format("Segment {0} is damaged at byte {1}: {2}. Use the directory of another "
                      "replica. To give up the rest of this segment instead, back it up and "
                      "shorten it with `truncate --size {1}`.",
                      path, position, cause)};
}

// `visit` returns false to stop, and an error if the batch is damaged.
Status visit_stray_batches(const std::vector<std::string>& segments,
                           const std::function<Result<bool>(const BatchView&)>& visit) {
  for (const std::string& path : segments) {
    if (path.ends_with(".swap"))
      return invalid_request(
          path +
          " is from an interrupted compaction, and may have records that the "
          "other segments lack. Move it and all earlier segments into a new directory whose name "
          "differs "
          "only in the ID, drop its suffix .swap, and copy that directory first.");
    const Result<MappedFile> file = MappedFile::open(path);
    if (!file) return file.error();
    BatchCursor cursor(file->bytes());
    while (const std::optional<BatchView> batch = cursor.next()) {
      const Result<bool> continues = visit(*batch);
      if (!continues)
        return damaged_segment(path, cursor.position() - batch->size(), continues.error().message);
      if (!*continues) return {};
    }
    // A preallocated segment ends with zeros.
    const Bytes rest = file->bytes().subspan(cursor.position());
    if (std::ranges::all_of(rest, [](uint8_t byte) { return byte == 0; })) continue;
    const bool is_torn = cursor.stop() == BatchCursor::Stop::TORN;
    return damaged_segment(path, cursor.position(),
                           is_torn ? "the file ends inside a batch" : cursor.why());
  }
  return {};
}

}  // namespace

Result<StrayDirectory> open_stray_directory(const std::string& path) {
  std::error_code failure;
  const std::filesystem::path real = std::filesystem::canonical(path, failure);
  if (failure)
    return invalid_request(
        fmt::format("Cannot open {}: {}. Run this command on the broker's machine, as its user.",
                    path, failure.message()));
  const std::optional<TopicPartition> partition = partition_of_stray(real.filename().string());
  if (!partition)
    return invalid_request(real.string() +
                           " is not a stray directory, whose name is TOPIC-PARTITION.ID-stray. "
                           "`quokka explain` lists them.");
  StrayDirectory directory{real, *partition, {}, {}};
  for (std::filesystem::directory_iterator at(real, failure), end; !failure && at != end;
       at.increment(failure))
    if (at->path().extension() == ".log" || at->path().string().ends_with(".log.swap"))
      directory.segments.push_back(at->path());
  if (failure) return invalid_request("Cannot list " + directory.path + ": " + failure.message());
  std::ranges::sort(directory.segments);
  if (const Result<MappedFile> note = MappedFile::open(real / kStrayNoteFile))
    directory.note = parse_stray_note(text_of(note->bytes()));
  return directory;
}

void StrayRecordCount::add(const StrayRecordCount& other) {
  records += other.records;
  first = std::min(first, other.first);
  last = std::max(last, other.last);
  oldest_ms = std::min(oldest_ms, other.oldest_ms);
}

Result<StrayLog> StrayLog::scan(const StrayDirectory& directory, Offset from) {
  StrayLog log(directory.segments, from);
  DecompressionScratch scratch;
  const auto add_batch = [&](const BatchView& batch) -> Result<bool> {
    // The checksum does not cover the base offset.
    if (batch.base_offset() < log.end_ || batch.next_offset() <= batch.base_offset())
      return Error{ErrorCode::CORRUPT_MESSAGE, "the offsets do not ascend"};
    log.end_ = batch.next_offset();
    StrayRecordCount count;
    const Result<Offset> visited = visit_records(
        batch.bytes(), from, false, {}, true, scratch, [&](const FetchedRecord& each) {
          const int64_t time_ms = each.record.timestamp_ms;
          count.add({1, each.record.offset, each.record.offset, time_ms < 0 ? INT64_MAX : time_ms});
          return true;
        });
    if (!visited) return visited.error();
    if (count.records > 0 && batch.is_compressed()) log.summary_.codec = batch.codec();
    if (batch.is_control()) {
      log.end_transactions(batch);
    } else if (batch.is_transactional()) {
      const Transaction begun{batch.base_offset(), {}};
      log.undecided_.try_emplace(batch.producer_id(), begun).first->second.count.add(count);
    } else {
      log.summary_.committed.add(count);
    }
    return true;
  };
  if (const Status read = visit_stray_batches(log.segments_, add_batch); !read) return read.error();
  for (const auto& [producer, open] : log.undecided_) log.summary_.undecided.add(open.count);
  return log;
}

void StrayLog::end_transactions(const BatchView& control) {
  if (is_producer_reset(control)) {
    for (const auto& [producer, open] : undecided_) summary_.committed.add(open.count);
    return undecided_.clear();
  }
  const std::optional<EndTransactionMarker> marker = read_end_transaction_marker(control);
  const auto open = undecided_.find(control.producer_id());
  if (!marker || open == undecided_.end()) return;
  const bool is_abort = marker->type == ControlRecordType::ABORT;
  (is_abort ? summary_.aborted : summary_.committed).add(open->second.count);
  if (is_abort) aborted_[{control.producer_id(), control.base_offset()}] = open->second.first;
  undecided_.erase(open);
}

StrayRecordCount StrayLog::selected(bool includes_undecided) const {
  StrayRecordCount count = summary_.committed;
  if (includes_undecided) count.add(summary_.undecided);
  return count;
}

bool StrayLog::is_selected(const BatchView& batch, bool includes_undecided) const {
  if (!batch.is_transactional()) return true;
  const ProducerId producer = batch.producer_id();
  const Offset offset = batch.base_offset();
  const auto open = undecided_.find(producer);
  if (open != undecided_.end() && offset >= open->second.first) return includes_undecided;
  const auto next = aborted_.lower_bound({producer, offset});
  return next == aborted_.end() || next->first.first != producer || offset < next->second;
}

Status StrayLog::read(bool includes_undecided,
                      const std::function<Status(const RecordView&)>& visit) const {
  DecompressionScratch scratch;
  Status accepted;
  Offset end(0);
  const Status read = visit_stray_batches(segments_, [&](const BatchView& batch) -> Result<bool> {
    end = batch.next_offset();
    if (end > end_) return false;
    if (end <= from_ || !is_selected(batch, includes_undecided)) return true;
    const Result<Offset> visited = visit_records(batch.bytes(), from_, false, {}, true, scratch,
                                                 [&](const FetchedRecord& each) {
                                                   accepted = visit(each.record);
                                                   return accepted.ok();
                                                 });
    if (!visited) return visited.error();
    return accepted.ok();
  });
  if (!read || !accepted) return read ? accepted : read;
  if (end != end_) return invalid_request("The directory changed while it was being read.");
  return {};
}

}  // namespace quokka
