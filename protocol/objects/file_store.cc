#include "protocol/objects/file_store.h"

#include <algorithm>
#include <set>

#include "protocol/objects/hex_text.h"
#include "protocol/objects/object_key.h"

namespace quokka {
namespace {

constexpr int64_t kCopyBufferBytes = 256 << 10;
constexpr int64_t kComparedBytesMax = 256 << 20;
constexpr int kSwapAttemptsMax = 10;

// temporary_name := ".~" random:hex[16] "~" object_name
constexpr size_t kTemporaryRandomBytes = 8;
constexpr size_t kTemporaryHeadBytes = kTemporaryNamePrefix.size() + 2 * kTemporaryRandomBytes + 1;

bool is_temporary_name(std::string_view name) {
  return name.starts_with(kTemporaryNamePrefix) && name.size() > kTemporaryHeadBytes;
}

// NFS renames a deleted file to .nfsXXXX while a process has it open.
bool is_hidden_name(std::string_view name) {
  return name.starts_with(kTemporaryNamePrefix) ||
         (name.starts_with(".nfs") && !name.ends_with('/'));
}

// The temporary file of one write. The destructor removes it unless it was published.
class PendingObject {
 public:
  PendingObject(const StoreDirectory& root, const std::string& key)
      : root_(root),
        key_(key),
        folder_(enclosing_folder(key)),
        path_(folder_ + std::string(kTemporaryNamePrefix) +
              lower_hex(random_bytes(kTemporaryRandomBytes)) + '~' + key.substr(folder_.size())) {}
  PendingObject(const PendingObject&) = delete;
  ~PendingObject() {
    if (!is_published_ && root_.unlink(path_)) root_.prune(folder_);
  }

  Result<StoreFile> create() const { return root_.create_file(path_); }

  Status write(Bytes content) const {
    const Result<StoreFile> file = create();
    if (!file) return file.error();
    if (Status written = file->append(content); !written) return written;
    return file->sync();
  }

  Status unlink_competitors() const {
    const auto names = root_.names_in(folder_);
    if (!names) return names.error();
    for (const std::string& name : *names) {
      if (!is_temporary_name(name) || folder_ + name == path_) continue;
      if (folder_ + name.substr(kTemporaryHeadBytes) != key_) continue;
      if (Status unlinked = root_.unlink(folder_ + name); !unlinked) return unlinked;
    }
    return {};
  }

  // Returns false if another writer has unlinked the file.
  Result<bool> publish() {
    Result<bool> renamed = root_.rename(path_, key_);
    if (!renamed || !*renamed) return renamed;
    is_published_ = true;
    if (const Status synced = root_.sync_folders(folder_); !synced) return synced.error();
    return true;
  }

 private:
  const StoreDirectory& root_;
  const std::string key_;
  const std::string folder_;
  const std::string path_;
  bool is_published_ = false;
};

Result<std::optional<VersionedObject>> load_object(const StoreDirectory& root,
                                                   const std::string& key, int64_t bytes_max) {
  const auto file = root.open_file(key);
  if (!file) return file.error();
  if (!*file) return std::optional<VersionedObject>();
  const Result<int64_t> bytes = (*file)->bytes();
  if (!bytes) return bytes.error();
  if (*bytes > bytes_max)
    return Error{ErrorCode::CORRUPT_MESSAGE,
                 "the object is larger than " + std::to_string(bytes_max) + " bytes"};
  std::string content(static_cast<size_t>(*bytes), '\0');
  const MutableBytes into(reinterpret_cast<uint8_t*>(content.data()), content.size());
  if (const Status read = (*file)->read(0, into); !read) return read.error();
  std::string version = sha256_hex(into);
  return std::optional(VersionedObject{std::move(content), std::move(version)});
}

enum class SwapOutcome { written, version_differs, displaced };

// A compare-and-swap without a lock. Of two overlapping writers, the one that created its file
// later finds the other's file. Either it unlinks that file, and the other's rename fails, or the
// rename came first, and its own comparison sees the new content.
Result<SwapOutcome> swap_object(const StoreDirectory& root, const std::string& key, Bytes content,
                                const std::string& expected) {
  PendingObject pending(root, key);
  if (const Status written = pending.write(content); !written) return written.error();
  if (const Status alone = pending.unlink_competitors(); !alone) return alone.error();
  const auto current = load_object(root, key, kComparedBytesMax);
  if (!current) return current.error();
  if ((*current ? (*current)->version : "") != expected) return SwapOutcome::version_differs;
  const Result<bool> published = pending.publish();
  if (!published) return published.error();
  return *published ? SwapOutcome::written : SwapOutcome::displaced;
}

Status unlink_abandoned(const StoreDirectory& root, const std::string& folder,
                        const std::function<bool(const std::string&)>& is_abandoned) {
  const auto names = root.names_in(folder);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    Status status;
    // The root of a mount has lost+found, which only the superuser may read.
    if (name.ends_with('/') && name != "lost+found/")
      status = unlink_abandoned(root, folder + name, is_abandoned);
    else if (is_temporary_name(name) && is_abandoned(folder + name.substr(kTemporaryHeadBytes)))
      status = root.unlink(folder + name);
    if (!status) return status;
  }
  root.prune(folder);
  return {};
}

}  // namespace

Status FileObjectStore::put(const std::string& key, const ObjectBody& body) {
  if (Status valid = check_object_key(url_, key); !valid) return valid;
  const auto failed = [&](const Error& cause) { return object_error("write", url_, key, cause); };
  const Result<StoreDirectory> root = open_root();
  if (!root) return failed(root.error());
  PendingObject pending(*root, key);
  const Result<StoreFile> file = pending.create();
  if (!file) return failed(file.error());
  std::vector<uint8_t> buffer;
  for (int64_t position = 0; position < body.bytes; position += kCopyBufferBytes) {
    if (signal_.is_closed()) return failed(CloseSignal::error());
    buffer.resize(static_cast<size_t>(std::min(kCopyBufferBytes, body.bytes - position)));
    if (Status filled = body.read(position, buffer); !filled) return filled;
    if (const Status written = file->append(buffer); !written) return failed(written.error());
  }
  if (const Status synced = file->sync(); !synced) return failed(synced.error());
  const Result<bool> published = pending.publish();
  if (!published) return failed(published.error());
  if (!*published) return failed({ErrorCode::NETWORK_EXCEPTION, "the upload was aborted"});
  return {};
}

Result<std::optional<std::string>> FileObjectStore::put_if(const std::string& key, Bytes content,
                                                           const std::string& expected) {
  if (const Status valid = check_object_key(url_, key); !valid) return valid.error();
  const auto failed = [&](const Error& cause) { return object_error("write", url_, key, cause); };
  const Result<StoreDirectory> root = open_root();
  if (!root) return failed(root.error());
  // Two writers can displace each other, so being displaced does not mean that the version changed.
  for (int attempt = 0; attempt < kSwapAttemptsMax; ++attempt) {
    const Result<SwapOutcome> outcome = swap_object(*root, key, content, expected);
    if (!outcome) return failed(outcome.error());
    if (*outcome == SwapOutcome::written) return std::optional(sha256_hex(content));
    if (*outcome == SwapOutcome::version_differs) return std::optional<std::string>();
    if (!signal_.back_off(Duration::millis(2 << attempt))) return failed(CloseSignal::error());
  }
  return failed({ErrorCode::NETWORK_EXCEPTION, "too many writers compete for the object"});
}

Result<std::optional<VersionedObject>> FileObjectStore::get(const std::string& key,
                                                            int64_t bytes_max) {
  if (const Status valid = check_object_key(url_, key); !valid) return valid.error();
  const Result<StoreDirectory> root = open_root();
  if (!root) return object_error("read", url_, key, root.error());
  auto object = load_object(*root, key, bytes_max);
  if (!object) return object_error("read", url_, key, object.error());
  return object;
}

Result<bool> FileObjectStore::read(const std::string& key, int64_t position, MutableBytes into) {
  if (const Status valid = check_object_key(url_, key); !valid) return valid.error();
  const auto failed = [&](const Error& cause) { return object_error("read", url_, key, cause); };
  const Result<StoreDirectory> root = open_root();
  if (!root) return failed(root.error());
  const auto file = root->open_file(key);
  if (!file) return failed(file.error());
  if (!*file) return false;
  if (const Status filled = (*file)->read(position, into); !filled) return failed(filled.error());
  return true;
}

Status FileObjectStore::list(const ListQuery& query, const Visitor& visit) {
  if (Status valid = check_object_folder(url_, query.folder); !valid) return valid;
  const auto failed = [&](const Error& cause) {
    return object_error("list", url_, query.folder, cause);
  };
  const Result<StoreDirectory> root = open_root();
  if (!root) return failed(root.error());
  auto names = root->names_in(query.folder);
  if (!names) return failed(names.error());
  std::ranges::sort(*names);
  for (const std::string& name : *names) {
    if (signal_.is_closed()) return failed(CloseSignal::error());
    ListedObject object{query.folder + name};
    if (is_hidden_name(name) || object.key <= query.start_after) continue;
    if (!object.is_folder()) {
      const auto facts = root->file_facts(object.key);
      if (!facts) return failed(facts.error());
      if (!*facts) continue;
      object.bytes = (*facts)->bytes;
      object.modified_ms = (*facts)->modified_ms;
    }
    if (!visit(object)) break;
  }
  return {};
}

Status FileObjectStore::remove(std::span<const std::string> keys) {
  const Result<StoreDirectory> root = open_root();
  if (!root) return object_error("delete", url_, keys.empty() ? "" : keys.front(), root.error());
  std::set<std::string> folders;
  for (const std::string& key : keys) {
    if (Status valid = check_object_key(url_, key); !valid) return valid;
    const Status unlinked = signal_.is_closed() ? CloseSignal::error() : root->unlink(key);
    if (!unlinked) return object_error("delete", url_, key, unlinked.error());
    folders.insert(enclosing_folder(key));
  }
  for (const std::string& folder : folders) {
    root->prune(folder);
    if (const Status synced = root->sync_folders(folder); !synced)
      return object_error("delete from", url_, folder, synced.error());
  }
  return {};
}

Status FileObjectStore::abort_uploads(
    const std::string& folder, const std::function<bool(const std::string& key)>& is_abandoned) {
  if (Status valid = check_object_folder(url_, folder); !valid) return valid;
  const Result<StoreDirectory> root = open_root();
  const Status status = root ? unlink_abandoned(*root, folder, is_abandoned) : root.error();
  if (!status) return object_error("abort the uploads in", url_, folder, status.error());
  return {};
}

Result<StoreDirectory> FileObjectStore::open_root() const {
  if (signal_.is_closed()) return CloseSignal::error();
  return StoreDirectory::open(root_);
}

}  // namespace quokka
