#include "broker/log/record_copy.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "broker/log/log_names.h"
#include "broker/log/log_tiering.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace {

constexpr int64_t kChunkBytes = 4 << 20;
constexpr int64_t kFileBytes = 512 << 20;

// The complete batches at the start of a buffer.
struct Batches {
  Offset base, next;
  size_t bytes = 0;
};

Result<Batches> whole_batches(Bytes bytes, const std::string& path) {
  Batches found;
  BatchCursor cursor(bytes);
  while (const auto batch = cursor.next()) {
    if (found.bytes == 0) found.base = batch->base_offset();
    found.next = Offset(batch->last_offset().value + 1);
    found.bytes += batch->size();
  }
  if (found.bytes == 0)
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "a batch of " + path + " cannot be read"};
  return found;
}

}  // namespace

Result<std::vector<uint8_t>> read_local_batches(const PartitionLog& log, Offset from,
                                                int32_t bytes_max) {
  const Result<ReadPlan> plan = [&] {
    const StateLock lock(*log.mutex);
    const Offset end = log.log->log_end();
    return log.log->reader().plan_read(
        {.offset = std::min(std::max(from, local_log_start(*log.log)), end),
         .end = end,
         .bytes_max = bytes_max,
         .min_one_message = true});
  }();
  const Result<LogRead> read = plan ? plan->run() : plan.error();
  if (!read) return read.error();
  std::vector<uint8_t> bytes(static_cast<size_t>(read->slice.length));
  if (bytes.empty()) return bytes;
  if (const Status status = read_slice(read->slice, bytes); !status) return status.error();
  const Result<Batches> whole = whole_batches(bytes, read->slice.file->path());
  if (!whole) return whole.error();
  bytes.resize(whole->bytes);
  return bytes;
}

Status copy_records(Disk& disk, const PartitionLogPtr& log, Offset from, const std::string& path) {
  Offset end;
  {
    MutexLock lock(*log->mutex);
    from = std::max(from, local_log_start(*log->log));
    end = log->log->log_end();
  }
  if (const Status made = disk.make_directories(path); !made) return made.error();
  std::shared_ptr<File> file;
  int64_t written = 0;
  for (Offset at = from; at < end;) {
    std::optional<ReadPlan> plan;
    {
      MutexLock lock(*log->mutex);
      auto planned = log->log->reader().plan_read(
          {.offset = at, .end = end, .bytes_max = kChunkBytes, .min_one_message = true});
      if (!planned) return planned.error();
      plan = *std::move(planned);
    }
    const auto read = plan->run();
    if (!read) return read.error();
    if (read->slice.length == 0) break;  // only a gap is left
    std::vector<uint8_t> bytes(static_cast<size_t>(read->slice.length));
    if (const Status got = read_slice(read->slice, bytes); !got) return got;
    const auto batches = whole_batches(bytes, read->slice.file->path());
    if (!batches) return batches.error();
    if (!file || written > kFileBytes) {
      if (file)
        if (const Status synced = file->sync(); !synced) return synced.error();
      auto opened = disk.open(path + "/" + segment_file_name(batches->base, ".log"),
                              Disk::Open::create_empty);
      if (!opened) return opened.error();
      file = *std::move(opened);
      written = 0;
    }
    if (const Status status = file->write_at(Bytes(bytes).first(batches->bytes), written); !status)
      return status.error();
    written += static_cast<int64_t>(batches->bytes);
    at = batches->next;
  }
  if (file)
    if (const Status synced = file->sync(); !synced) return synced.error();
  return disk.sync_directory(path);
}

}  // namespace quokka
