#include "broker/log/log_tiering.h"

#include <algorithm>
#include <set>

#include "broker/log/log.h"

namespace quokka {

Offset local_log_start(const Log& log) {
  // An untiered log can begin with a gap that compaction has left.
  if (!log.config()->remote_storage_enable) return log.log_start();
  return std::max(log.log_start(), log.local().start_offset());
}

RemotePrefix remote_prefix_of(const Log& log) {
  RemotePrefix prefix{log.log_start(), local_log_start(log), log.epochs(),
                      log.producers().entries()};
  prefix.epochs.truncate_from_end(prefix.end);
  std::erase_if(prefix.producers,
                [&](const ProducerEntry& entry) { return entry.last_offset >= prefix.end; });
  return prefix;
}

Status add_active_producers(RemotePrefix& prefix, const Segment& first_local) {
  if (first_local.base_offset() != prefix.end) return {};
  Result<std::vector<ProducerEntry>> stored = first_local.read_snapshot();
  if (!stored) return stored.error();
  if (first_local.removed())
    return Error{ErrorCode::OFFSET_NOT_AVAILABLE, "the local log start offset has moved"};
  std::set<ProducerId> known;
  for (const ProducerEntry& entry : prefix.producers) known.insert(entry.producer_id);
  for (ProducerEntry& entry : *stored)
    if (!known.contains(entry.producer_id)) prefix.producers.push_back(std::move(entry));
  return {};
}

Result<RemovedSegments> LogTiering::remove_uploaded(const SegmentPtr& oldest) {
  if (const Status status = files_.refuse_if_fenced(); !status) return status.error();
  if (local_.list().front() != oldest || compaction_.replacing()) return RemovedSegments();
  oldest->lazy_file()->retire();
  RemovedSegments removed{{}, 1, oldest->seal()->bytes};
  if (const Status status = local_.rename_deleted(oldest->path(".log"), removed); !status)
    return files_.fail(status.error());
  oldest->mark_removed();
  local_.replace(0, 1, nullptr);
  return removed;
}

Status LogTiering::finish_removal(const Segment& removed, Status synced, RemovedSegments& files) {
  if (files_.fenced()) return {};
  Status status = std::move(synced);
  // After a truncation, the names may belong to a new segment.
  if (status && local_.start_offset() > removed.base_offset())
    status = local_.rename_deleted(removed, files);
  return status ? status : files_.fail(status.error());
}

Status LogTiering::prepend(Offset base, const Segment::Seal& seal) {
  if (Status status = files_.refuse_if_fenced(); !status) return status;
  QUOKKA_CHECK_EQ(local_.start_offset(), seal.next_offset);
  auto segment = std::make_shared<Segment>(files_.disk(), files_.place(), base);
  segment->set_sealed(seal, nullptr);
  const auto install = [&](std::initializer_list<std::string_view> suffixes) -> Status {
    for (const std::string_view suffix : suffixes) {
      const std::string path = segment->path(suffix);
      const auto renamed = files_.disk().rename_if_present(path + std::string(kDownloading), path);
      if (!renamed) return renamed.error();
      if (!*renamed && suffix != ".txnindex")
        return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the download of " + path + " is missing"};
    }
    return files_.disk().sync_directory(files_.directory());
  };
  // The segment must never exist without its transaction index.
  const Status installed = files_.while_blocking([&] {
    const Status indexes = install({".index", ".timeindex", ".txnindex"});
    return indexes ? install({".log"}) : indexes;
  });
  if (!installed) return files_.fail(installed.error());
  local_.replace(0, 0, std::move(segment));
  return {};
}

}  // namespace quokka
