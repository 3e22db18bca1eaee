// The uploads in a partition's folder, whether or not a manifest lists them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coord/remote/segment_scan.h"

namespace quokka {

// The objects of one name, as a listing shows them.
struct StoredUpload {
  int64_t log_bytes = -1;  // -1 if the .log object is missing
  int64_t modified_ms = -1;
  bool has_index = false, has_time_index = false, has_txn_index = false;
  bool is_archived = false;  // any of the objects

  bool operator==(const StoredUpload&) const = default;
};

// An upload whose batches are intact.
struct ExaminedUpload {
  ScannedSegment scanned;
  TransactionTrace transactions;
  bool has_indexes = false;      // The offset index and the time index are intact.
  bool lacks_txn_index = false;  // It is damaged, or missing although the batches have an abort.
  bool has_txn_index = false;  // It is intact, so it decides the open transactions, even if empty.

  // The last upload of a history may be in progress or abandoned. Nothing after it shows the
  // outcome of its transactions, and its writer may still add the transaction index.
  bool can_end_log() const {
    return !lacks_txn_index && (has_indexes || has_txn_index || transactions.open.empty());
  }
};

// Lists the uploads, and downloads each of them at most once while its objects stay the same. One
// thread uses it, and the methods block.
class UploadInventory {
 public:
  UploadInventory(ObjectStore& store, std::string folder)
      : store_(store), folder_(std::move(folder)) {}

  Status refresh();
  const std::map<RemoteName, StoredUpload>& uploads() const { return uploads_; }
  const std::vector<RemoteName>& superseded_manifests() const { return superseded_; }
  StoredUpload find(const RemoteName& name) const;

  // is_damage() is true of the error if the batches are missing or damaged. The result stays valid
  // until refresh() or forget().
  Result<const ExaminedUpload*> examine(const RemoteName& name);
  void forget(const RemoteName& name) { examined_.erase(name); }

 private:
  Result<ExaminedUpload> download(const RemoteName& name);

  ObjectStore& store_;
  const std::string folder_;
  std::map<RemoteName, StoredUpload> uploads_;
  std::vector<RemoteName> superseded_;
  std::map<RemoteName, Result<ExaminedUpload>> examined_;
};

}  // namespace quokka
