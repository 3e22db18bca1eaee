#include "broker/log/log_tiering.h"

#include <algorithm>

#include "broker/log/log.h"
#include "broker/log/log_names.h"
#include "broker/producer/producer_snapshot.h"

namespace quokka {

Offset local_log_start(const Log& log) {
  // An untiered log can begin with a gap that compaction has left.
  if (!log.config()->remote_storage_enable) return log.log_start();
  return std::max(log.log_start(), log.local().start_offset());
}

// The state of a producer that has local batches follows from those batches.
RemotePrefix remote_prefix_of(const Log& log) {
  RemotePrefix prefix{log.log_start(), local_log_start(log), log.epochs(),
                      log.producers().entries()};
  prefix.epochs.truncate_from_end(prefix.end);
  std::erase_if(prefix.producers,
                [&](const ProducerEntry& entry) { return entry.last_offset >= prefix.end; });
  return prefix;
}

TierMark& LogTiering::mark() { return log_.tier_mark_; }

Status LogTiering::restart_after(const RemotePrefix& prefix, WallTime now) {
  LogFiles& files = log_.files_;
  Disk& disk = files.disk();
  if (Status status = files.refuse_if_fenced(); !status) return status;
  // No batch can restore this state after a crash. It is written before any segment is removed, so
  // that a full disk leaves the log as it was.
  const std::pair<std::string, std::string> state[] = {
      {files.path_of("leader-epoch-checkpoint"), prefix.epochs.encode()},
      {files.path_of(segment_file_name(prefix.end, ".snapshot")),
       encode_producer_snapshot(prefix.producers)}};
  const auto write = [&]() -> Status {
    for (const auto& [path, content] : state) {
      const auto file = disk.open(path + ".tmp", Disk::Open::create_empty);
      Status written = file ? (*file)->write_at(bytes_of(content), 0) : file.error();
      if (written) written = (*file)->sync();
      if (!written) return files.refuse(written.error());
    }
    return {};
  };
  const auto install = [&] {
    Status installed;
    for (const auto& [path, content] : state) {
      if (installed) installed = disk.rename(path + ".tmp", path);
      if (installed) installed = disk.sync_directory(files.directory());
    }
    return installed;
  };
  Status status = write();
  if (status) status = log_.truncation_.truncate_fully_and_start_at(prefix.end, now, install);
  if (!status && !files.fenced()) {
    for (const auto& [path, content] : state) (void)disk.remove(path + ".tmp");
    return status;
  }
  // Even a log that has failed is checkpointed, and a log start offset that is too high would
  // delete the remote records.
  log_.offsets_.load_log_start(std::min(prefix.log_start, log_.log_start()));
  if (!status) return status;
  log_.epochs_.load(prefix.epochs, true);
  log_.producers_.load(prefix.producers, now);
  return {};
}

Result<RemovedSegments> LogTiering::remove_uploaded(const SegmentPtr& oldest) {
  if (const Status status = log_.files_.refuse_if_fenced(); !status) return status.error();
  if (log_.local_.list().front() != oldest || log_.compaction_.replacing())
    return RemovedSegments();
  oldest->lazy_file()->retire();
  RemovedSegments removed{{}, 1, oldest->seal()->bytes};
  if (const Status status = log_.local_.rename_deleted(oldest->path(".log"), removed); !status)
    return log_.files_.fail(status.error());
  oldest->mark_removed();
  log_.local_.replace(0, 1, nullptr);
  return removed;
}

Status LogTiering::finish_removal(const Segment& removed, Status synced, RemovedSegments& files) {
  if (log_.files_.fenced()) return {};
  Status status = std::move(synced);
  // After a truncation, the names may belong to a new segment.
  if (status && log_.local_.start_offset() > removed.base_offset())
    status = log_.local_.rename_deleted(removed, files);
  return status ? status : log_.files_.fail(status.error());
}

Status LogTiering::prepend(Offset base, const Segment::Seal& seal) {
  LogFiles& files = log_.files_;
  if (Status status = files.refuse_if_fenced(); !status) return status;
  QUOKKA_CHECK_EQ(log_.local_.start_offset(), seal.next_offset);
  auto segment = std::make_shared<Segment>(files.disk(), files.place(), base);
  segment->set_sealed(seal, nullptr);
  const auto install = [&](std::initializer_list<std::string_view> suffixes) -> Status {
    for (const std::string_view suffix : suffixes) {
      const std::string path = segment->path(suffix);
      const auto renamed = files.disk().rename_if_present(path + std::string(kDownloading), path);
      if (!renamed) return renamed.error();
      if (!*renamed && suffix != ".txnindex")
        return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the download of " + path + " is missing"};
    }
    return files.disk().sync_directory(files.directory());
  };
  // The segment must never exist without its transaction index.
  const Status installed = files.while_blocking([&] {
    const Status indexes = install({".index", ".timeindex", ".txnindex"});
    return indexes ? install({".log"}) : indexes;
  });
  if (!installed) return files.fail(installed.error());
  log_.local_.replace(0, 0, std::move(segment));
  return {};
}

}  // namespace quokka
