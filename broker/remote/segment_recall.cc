#include "broker/remote/segment_recall.h"

#include <algorithm>

#include "broker/log/log_names.h"
#include "broker/remote/manifest_rules.h"
#include "broker/remote/segment_indexer.h"
#include "coord/remote/layout.h"
#include "coord/remote/log_tail.h"
#include "coord/remote/recall_room.h"
#include "coord/remote/segment_stream.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// Fails unless `bytes` more leave the disk with room for the producers.
Status check_recall_room(const LogFiles& files, int64_t bytes) {
  const Result<DiskSpace> space = files.disk().space(files.health()->path());
  if (!space) return space.error();
  const int64_t kept =
      recall_room_bytes(space->total_bytes, files.health()->space().status().reserve_bytes);
  if (space->free_bytes - bytes >= kept) return {};
  return Error{
      ErrorCode::KAFKA_STORAGE_ERROR,
      fmt::format("{}: {} has {} bytes free, must keep {} free, and needs {} more. Add "
                  "disk space, or lower the topic's retention",
                  kRecallDoesNotFit, files.health()->path(), space->free_bytes, kept, bytes)};
}

struct RecallStep {
  RemoteSegment segment;
  int64_t bytes_left = 0;  // of that segment and all earlier ones
};

// Finds the segment that has the offset before `end`.
Result<RecallStep> next_recall_step(ObjectStore& store, const std::string& folder,
                                    const Manifest& manifest, Offset end) {
  RecallStep step;
  const auto add = [&](const RemoteSegments& segments) {
    for (const RemoteSegment& segment : segments) {
      if (segment.end > manifest.start && segment.name.base < end)
        step = {segment, step.bytes_left + segment.bytes};
    }
  };
  for (const RemotePage& page : manifest.pages) {
    if (page.name.end < end) {
      step.bytes_left += page.bytes;
    } else if (page.name.base < end) {
      const auto segments = read_manifest_page(store, folder, page.name);
      if (!segments) return segments.error();
      add(**segments);
    }
  }
  add(manifest.segments);
  return step;
}

// The markers of the transactions that were open before a gap may be lost in it. A replica that
// copies the recalled log would end those transactions with the next markers of their producers,
// so the local segment for the gap has a boundary in its last offsets.
Result<ProducerBoundary> boundary_in_gap(ObjectStore& store, const std::string& folder,
                                         const Manifest& manifest, Offset base, Offset end) {
  if (end - base > INT32_MAX) return ProducerBoundary();  // No segment can span it.
  Result<RemoteLogTail> tail = read_log_tail(store, folder, manifest, base, TailSearch::recent);
  if (!tail) return tail.error();
  if (!tail->may_have_transactions) return ProducerBoundary();
  const auto later = std::ranges::lower_bound(manifest.epochs, end, {}, &RemoteEpoch::start);
  const RemoteEpoch epoch =
      later == manifest.epochs.begin() ? RemoteEpoch{{}, base} : *std::prev(later);
  const auto room = static_cast<size_t>(end - std::max(base, epoch.start));
  std::vector<UnendedTransaction>& open = tail->open;
  const auto aborted =
      static_cast<size_t>(std::ranges::count(open, true, &UnendedTransaction::is_aborted));
  if (aborted > room) {
    return Error{
        kMissingObject,
        fmt::format("the gap at offsets {} to {} is too small for the markers of {} aborted "
                    "transactions. Put its objects back, and run `quokka remote repair`",
                    base.value, end.value - 1, aborted)};
  }
  // The reset commits the transactions without a marker, so the ABORT markers take precedence.
  const bool has_reset = aborted < room;
  std::ranges::stable_sort(open, std::greater<>(), &UnendedTransaction::is_aborted);
  open.resize(has_reset ? std::min(open.size(), room - 1) : room);
  const Offset first(end.value - std::ssize(open) - (has_reset ? 1 : 0));
  return build_producer_boundary(open, first, epoch.epoch, tail->timestamp, has_reset);
}

// Writes the files of one segment under temporary names.
class SegmentDownload {
 public:
  SegmentDownload(ObjectStore& store, std::string folder, const RemoteSegment& segment,
                  const LogFiles& files)
      : store_(store), folder_(std::move(folder)), segment_(segment), files_(files) {}

  // Keeps only the records below `end`.
  Result<Segment::Seal> run(const Manifest& manifest, Offset end) {
    const auto file = files_.disk().open(path(".log"), Disk::Open::create_empty);
    if (!file) return file.error();
    const Result<std::string> aborted =
        segment_.bytes == 0 ? fill_gap(**file, manifest, end) : copy_log(**file);
    if (!aborted) return aborted.error();
    const Result<int64_t> bytes = (*file)->size();
    if (!bytes) return bytes.error();
    const auto indexed = index_batches(*file, 0, *bytes, segment_.name.base, end);
    if (!indexed) return indexed.error();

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
  std::string path(std::string_view suffix) const {
    return files_.path_of(segment_file_name(segment_.name.base, suffix))
        .append(LogTiering::kDownloading);
  }

  // These two write the batches, and return the transaction index.
  Result<std::string> fill_gap(File& file, const Manifest& manifest, Offset end) const {
    const auto boundary = boundary_in_gap(store_, folder_, manifest, segment_.name.base, end);
    if (!boundary) return boundary.error();
    if (const Status written = file.write_at(boundary->batches, 0); !written)
      return written.error();
    return encode_txn_index(boundary->aborted);
  }

  Result<std::string> copy_log(File& file) const {
    SegmentStream stream(store_, folder_, segment_);
    std::vector<uint8_t> range;
    while (stream.left() > 0) {
      const int64_t position = segment_.bytes - stream.left();
      // Producers and other recalls use the disk at the same time.
      Status status = check_recall_room(files_, stream.left());
      range.resize(static_cast<size_t>(std::min(SegmentStream::kRangeBytes, stream.left())));
      if (status) status = stream.read(range);
      if (status) status = file.write_at(range, position);
      if (!status) return status.error();
    }
    return read_remote_index(store_, folder_, segment_, remote_layout::kTxnIndex);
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
  const Result<RecallStep> step = next_recall_step(context.store, folder, manifest, end);
  if (!step) return step.error();
  const RemoteSegment& segment = step->segment;

  PartitionLog& shared = *partition.log();
  const std::shared_ptr<Log> log = [&shared] {
    const StateLock lock(*shared.mutex);
    return shared.log;
  }();
  Status status = check_recall_room(log->files(), step->bytes_left);
  if (!status) return status;
  SegmentDownload download(context.store, folder, segment, log->files());
  if (const Result<Segment::Seal> seal = download.run(manifest, end); !seal) {
    status = seal.error();
  } else {
    const MutexLock lock(*shared.mutex);
    const bool is_same_log =
        shared.log == log && log->log_start() < end && log->local().start_offset() == end &&
        manifest_rules::common_end(manifest, log->epochs().entries(), end) == end;
    status = is_same_log ? log->tiering().prepend(segment.name.base, *seal)
                         : Error{ErrorCode::FENCED_LEADER_EPOCH, "the log has changed"};
  }
  if (!status) download.discard();
  if (status && segment.name.base <= facts.log_start)
    log_info("Recalled all remote records of {} to the local disk", partition.name());
  return status;
}

}  // namespace quokka
