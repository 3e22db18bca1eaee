#include "coord/remote/upload_inventory.h"

#include <algorithm>

#include "coord/remote/layout.h"

namespace quokka {
namespace {

constexpr size_t kInventoryUploadsMax = 10'000'000;

}  // namespace

Status UploadInventory::refresh() {
  const std::map<RemoteName, StoredUpload> before = std::exchange(uploads_, {});
  superseded_.clear();
  const auto add = [&](const ListedObject& object) {
    const std::optional<RemoteName> name = remote_layout::parse_name(object.key);
    const auto is = [&](std::string_view suffix) {
      return name && object.key == remote_layout::object_key(folder_, *name, suffix);
    };
    if (is(remote_layout::kSuperseded)) superseded_.push_back(*name);
    if (!name || is(remote_layout::kSuperseded) || is(remote_layout::kPage)) return true;
    StoredUpload& upload = uploads_[*name];
    upload.is_archived |= object.is_archived;
    upload.has_index |= is(remote_layout::kIndex);
    upload.has_time_index |= is(remote_layout::kTimeIndex);
    upload.has_txn_index |= is(remote_layout::kTxnIndex);
    if (is(remote_layout::kLog)) {
      upload.log_bytes = object.bytes;
      upload.modified_ms = object.modified_ms;
    }
    return uploads_.size() <= kInventoryUploadsMax;
  };
  const Status listed = store_.list({remote_layout::segments_folder(folder_)}, add);
  std::erase_if(examined_, [&](const auto& each) {
    return !before.contains(each.first) || before.at(each.first) != find(each.first);
  });
  if (uploads_.size() <= kInventoryUploadsMax) return listed;
  return invalid_request(object_url(store_, folder_) +
                         " has more segments than a manifest can list");
}

StoredUpload UploadInventory::find(const RemoteName& name) const {
  const auto found = uploads_.find(name);
  return found == uploads_.end() ? StoredUpload() : found->second;
}

Result<const ExaminedUpload*> UploadInventory::examine(const RemoteName& name) {
  auto found = examined_.find(name);
  if (found == examined_.end()) {
    Result<ExaminedUpload> examined = download(name);
    if (!examined && !is_damage(examined.code())) return examined.error();
    found = examined_.emplace(name, std::move(examined)).first;
  }
  if (!found->second) return found->second.error();
  return &*found->second;
}

Result<ExaminedUpload> UploadInventory::download(const RemoteName& name) {
  const StoredUpload upload = find(name);
  const std::string key = remote_layout::object_key(folder_, name, remote_layout::kLog);
  if (upload.log_bytes <= 0) return missing_object(store_, key);
  if (upload.is_archived) {
    return invalid_config(object_url(store_, key) +
                          " or one of its indexes is archived. Move the objects of this partition "
                          "to a storage class that can be read");
  }
  Result<SegmentContent> content = read_segment_content(store_, folder_, name, upload.log_bytes);
  if (!content) return content.error();
  const Status indexes = compare_indexes(store_, folder_, *content);
  if (!indexes && !is_damage(indexes.code())) return indexes.error();
  // Compaction can leave offsets without batches at the end, but then the indexes agree.
  if (!indexes && content->end < name.end)
    return Error{ErrorCode::CORRUPT_MESSAGE, object_url(store_, key) + " ends too early"};
  RemoteSegment& segment = content->scanned.segment;
  segment.modified_ms = std::max(upload.modified_ms, int64_t{1});
  const Status aborted = adopt_transaction_index(store_, folder_, content->transactions, segment);
  if (!aborted && !is_damage(aborted.code())) return aborted.error();
  return ExaminedUpload{std::move(content->scanned), std::move(content->transactions), indexes.ok(),
                        !aborted.ok(), aborted.ok() && upload.has_txn_index};
}

}  // namespace quokka
