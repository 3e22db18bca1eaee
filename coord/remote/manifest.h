// The description of a partition's remote log. docs/reference/remote-format.md specifies its stored
// form. PURE.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// The name of an immutable object in a partition's folder, without its suffix. The offsets let
// retention delete objects without reading them. The leader epoch and the nonce keep two uploads
// of the same offsets apart.
struct RemoteName {
  Offset base, end;
  LeaderEpoch leader_epoch;  // of the broker that wrote the object
  uint64_t nonce = 0;

  auto operator<=>(const RemoteName&) const = default;
};

// The CRC-32C of each object of a segment.
struct SegmentChecksums {
  uint32_t log = 0, index = 0, time_index = 0, txn_index = 0;

  bool operator==(const SegmentChecksums&) const = default;
};

struct RemoteSegment {
  RemoteName name;  // The offsets in the indexes are relative to name.base.
  // It is below name.end if an unclean leader election truncated the log inside the segment. The
  // batches from here on are then not part of the log.
  Offset end;
  int64_t bytes = 0;           // of the .log object
  int64_t max_timestamp = -1;  // -1 if no batch has a timestamp
  int64_t modified_ms = 0;     // Retention uses it if there is no timestamp.
  // The transaction index lists every aborted transaction that overlaps the segment, even if its
  // marker is in a later one. If there are none, the object is absent or empty.
  int32_t aborted_transactions = 0;
  SegmentChecksums checksums;
  // The CRC in the header of the last batch of the .log object. It tells two histories apart whose
  // leader epochs are the same, as after the loss of ZooKeeper. It is absent unless
  // is_as_produced() holds for a batch that ends at name.end, and in the entries of earlier
  // releases.
  std::optional<uint32_t> last_batch_crc{};
  // The first offset of the oldest transaction that is open at name.end, or name.end if there is
  // none. It is absent in entries that a repair has rebuilt, and in those of earlier releases.
  std::optional<Offset> stable_offset{};

  // A gap stands for offsets whose records are missing. It needs no objects, and consumers skip it.
  bool is_gap() const { return bytes == 0 && modified_ms == 0; }
  bool operator==(const RemoteSegment&) const = default;
};

// False if compaction may have rewritten the batch. Replicas compact independently, so only other
// batches can be compared by their CRCs.
inline bool is_as_produced(const BatchView& batch) {
  return batch.is_v2() && !batch.attributes().has_delete_horizon() &&
         batch.records_count() == batch.last_offset_delta() + int64_t{1};
}

inline RemoteSegment gap_segment(Offset base, Offset end) {
  return {{base, end, LeaderEpoch(0), 0}, end, 0, -1, 0, 0, {}};
}

using RemoteSegments = std::vector<RemoteSegment>;

// Summarizes a page, which is an object that lists older segments. `segments` and `bytes` count
// only the segments that end above the log start offset.
struct RemotePage {
  RemoteName name;
  int64_t segments = 0;
  int64_t bytes = 0;
  int64_t max_timestamp = -1;

  bool operator==(const RemotePage&) const = default;
};

struct RemoteEpoch {
  LeaderEpoch epoch;
  Offset start;

  bool operator==(const RemoteEpoch&) const = default;
};

// The copy of a manifest whose records have left the log without a request to delete them, as in an
// unclean leader election. Its objects stay until retention passes them and the grace period ends.
struct SupersededManifest {
  RemoteName name;
  Offset start;  // Its objects below this offset may be deleted already.
  // Retention does not delete the objects that end above it. It is name.end after the grace period.
  Offset kept_from;
  int64_t since_ms = 0;

  bool operator==(const SupersededManifest&) const = default;
};

// The objects of an upload that no manifest lists. They stay for the grace period.
struct UnlistedUpload {
  RemoteName name;
  int64_t since_ms = 0;  // when a leader first saw them

  bool operator==(const UnlistedUpload&) const = default;
};

// The retention of a topic at some time. A negative limit means that there is none.
struct RetentionRecord {
  int64_t changed_ms = 0;  // the mtime of the topic's config znode; 0 if it is unknown
  int64_t ms = -1, bytes = -1;
  int32_t generation = 0;  // the metadata generation that was confirmed at that time

  bool operator==(const RetentionRecord&) const = default;
};

// The segments of `pages` and then `segments` follow each other without a gap. The first one may
// begin below `start`, and the last one ends at `end`. Without segments, `start` equals `end`.
struct Manifest {
  int64_t sequence = 0;      // It rises with every write.
  LeaderEpoch leader_epoch;  // of the last writer; leaders of lower epochs must not write
  Offset start{0}, end{0};
  std::vector<RemoteEpoch> epochs;  // of the records in [start, end)
  std::vector<RemotePage> pages;
  RemoteSegments segments;
  std::vector<SupersededManifest> superseded;
  std::vector<UnlistedUpload> unlisted;
  RetentionRecord retention;  // the latest that a leader has seen
  // The id of the store from which a restore has copied it. It is empty once a leader has written
  // it.
  std::string copied_from;
  LeaderEpoch truncated_in;  // the last leader epoch that ended with the truncation of a mirror

  bool empty() const { return pages.empty() && segments.empty(); }
  // True if the upload must not extend the log, because it is older than a truncation.
  bool has_abandoned(const RemoteName& upload) const { return upload.leader_epoch <= truncated_in; }
  int64_t bytes() const;
  int64_t segment_count() const;
  // See protocol/base/invariants.h. They hold for every manifest that Quokka has written.
  void check_invariants() const;
  bool operator==(const Manifest&) const = default;
};

using ManifestPtr = std::shared_ptr<const Manifest>;
// Returns all segments that a page lists, including those below the log start offset.
using PageReader = std::function<Result<std::shared_ptr<const RemoteSegments>>(const RemoteName&)>;

// Visits the segments that end above both `from` and the log start offset, oldest first, until
// `visit` returns false. It reads only the pages that it needs.
Status visit_segments(const Manifest& manifest, Offset from, const PageReader& pages,
                      const std::function<bool(const RemoteSegment&)>& visit);

}  // namespace quokka
