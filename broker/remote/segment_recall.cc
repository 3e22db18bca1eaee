#include "broker/remote/segment_recall.h"

#include <algorithm>

#include "broker/log/log_names.h"
#include "broker/remote/manifest_rules.h"
#include "broker/remote/segment_indexer.h"
#include "coord/remote/layout.h"
#include "coord/remote/stored_documents.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// Writes the files of one segment under temporary names.
class SegmentDownload {
 public:
  SegmentDownload(ObjectStore& store, std::string folder, const RemoteSegment& segment,
                  const LogFiles& files)
      : store_(store), folder_(std::move(folder)), segment_(segment), files_(files) {}

  // Keeps only the records below `end`.
  Result<Segment::Seal> run(Offset end) {
    if (const Status room = check_room(); !room) return room.error();
    const auto file = files_.disk().open(path(".log"), Disk::Open::create_empty);
    if (!file) return file.error();
    if (const Status copied = copy_log(**file); !copied) return copied.error();
    const auto indexed = index_batches(*file, 0, segment_.bytes, segment_.name.base, end);
    if (!indexed) return indexed.error();
    const auto aborted = read_remote_index(store_, folder_, segment_, remote_layout::kTxnIndex);
    if (!aborted) return aborted.error();

    Status status = (*file)->truncate(indexed->bytes);
    if (status) status = (*file)->set_modified({segment_.modified_ms});
    if (status) status = (*file)->sync();
    if (status) status = write_file(".index", indexed->indexes.offsets.encode());
    if (status) status = write_file(".timeindex", indexed->indexes.times.encode());
    if (status && !aborted->empty()) status = write_file(".txnindex", *aborted);
    if (!status) return status.error();
    return Segment::Seal{indexed->bytes, end, indexed->max_timestamp, segment_.modified_ms};
  }

  void discard() const {
    for (const char* suffix : {".log", ".index", ".timeindex", ".txnindex"})
      (void)files_.disk().remove(path(suffix));
  }

 private:
  static constexpr int64_t kRangeBytes = 16 << 20;

  std::string path(std::string_view suffix) const {
    return files_.path_of(segment_file_name(segment_.name.base, suffix))
        .append(LogTiering::kDownloading);
  }

  Status check_room() const {
    const Result<DiskSpace> space = files_.disk().space(files_.directory());
    if (!space) return space.error();
    const int64_t reserve = files_.health()->space().status().reserve_bytes;
    if (space->free_bytes - segment_.bytes >= std::max(space->total_bytes / 20, reserve)) return {};
    return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                 "the recall would leave less than 5 % or the reserve of " +
                     files_.health()->path() +
                     " free. Add disk space, or lower the topic's retention"};
  }

  Status copy_log(File& file) const {
    const std::string key = remote_layout::object_key(folder_, segment_.name, remote_layout::kLog);
    std::vector<uint8_t> range;
    uint32_t crc = 0;
    for (int64_t position = 0; position < segment_.bytes; position += kRangeBytes) {
      range.resize(static_cast<size_t>(std::min(kRangeBytes, segment_.bytes - position)));
      const Result<bool> found = store_.read(key, position, range);
      if (!found) return found.error();
      if (!*found) return missing_object(store_, key);
      crc = crc32c_extend(crc, range);
      if (Status written = file.write_at(range, position); !written) return written;
    }
    if (crc == segment_.checksums.log) return {};
    return Error{ErrorCode::CORRUPT_MESSAGE, object_url(store_, key) + " has a wrong checksum"};
  }

  Status write_file(std::string_view suffix, const std::string& content) const {
    const auto file = files_.disk().open(path(suffix), Disk::Open::create_empty);
    if (!file) return file.error();
    const Status written = (*file)->write_at(bytes_of(content), 0);
    return written ? (*file)->sync() : written;
  }

  ObjectStore& store_;
  const std::string folder_;
  const RemoteSegment segment_;
  const LogFiles& files_;
};

}  // namespace

Status recall_segment(TierContext& context, const Partition& partition, const TierFacts& facts,
                      const Manifest& manifest) {
  const std::string folder =
      remote_layout::partition_folder(partition.name(), partition.topic_id());
  const Offset end = facts.local_start;
  if (manifest.start >= end || manifest_rules::common_end(manifest, facts.epochs, end) < end) {
    return Error{kMissingObject,
                 fmt::format("the manifest does not list the records below offset {}", end.value)};
  }
  RemoteSegment segment;
  Status status = visit_segments(
      manifest, Offset(end.value - 1),
      [&](const RemoteName& page) { return read_manifest_page(context.store, folder, page); },
      [&](const RemoteSegment& first) {
        segment = first;
        return false;
      });
  if (!status) return status;

  PartitionLog& shared = *partition.log();
  const std::shared_ptr<Log> log = [&shared] {
    const StateLock lock(*shared.mutex);
    return shared.log;
  }();
  SegmentDownload download(context.store, folder, segment, log->files());
  if (const Result<Segment::Seal> seal = download.run(end); !seal) {
    status = seal.error();
  } else {
    const MutexLock lock(*shared.mutex);
    const bool is_same_log =
        shared.log == log && log->log_start() < end && log->local().start_offset() == end &&
        manifest_rules::common_end(manifest, log->epochs().entries(), end) == end;
    status = is_same_log ? LogTiering(*log).prepend(segment.name.base, *seal)
                         : Error{ErrorCode::FENCED_LEADER_EPOCH, "the log has changed"};
  }
  if (!status) download.discard();
  if (status && segment.name.base <= facts.log_start)
    log_info("Recalled all remote records of {} to the local disk", partition.name());
  return status;
}

}  // namespace quokka
