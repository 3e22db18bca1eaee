#include "protocol/objects/file_store.h"

#include <algorithm>
#include <set>

#include "protocol/base/hex_text.h"
#include "protocol/objects/object_key.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr int64_t kCopyBufferBytes = 256 << 10;
constexpr int64_t kComparedBytesMax = 256 << 20;
constexpr int kSwapAttemptsMax = 10;
// An upload syncs in steps, so that no single fsync looks like a hanging mount.
constexpr int64_t kUnsyncedBytesMax = 16 << 20;
// For the calls that wait for an fsync, or read a whole folder.
constexpr int kSlowCallTimeoutFactor = 3;

using WithCaller = WatchedCalls::WithCaller;

template <class Value>
Status deliver(const WithCaller& with_caller, Result<Value> result, Value& to) {
  if (!result) return result.error();
  return with_caller([&] {
    to = std::move(*result);
    return Status();
  });
}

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

Status write_object(const StoreDirectory& root, const WithCaller& with_caller,
                    const std::string& key, const ObjectBody& body) {
  PendingObject pending(root, key);
  const Result<StoreFile> file = pending.create();
  if (!file) return file.error();
  std::vector<uint8_t> buffer;
  for (int64_t position = 0; position < body.bytes; position += kCopyBufferBytes) {
    buffer.resize(static_cast<size_t>(std::min(kCopyBufferBytes, body.bytes - position)));
    Status status = with_caller([&] { return body.read(position, buffer); });
    if (status && position > 0 && position % kUnsyncedBytesMax == 0) status = file->sync();
    if (status) status = file->append(buffer);
    if (!status) return status;
  }
  if (Status synced = file->sync(); !synced) return synced;
  if (Status awaited = with_caller({}); !awaited) return awaited;
  const Result<bool> published = pending.publish();
  if (!published) return published.error();
  if (!*published) return Error{ErrorCode::NETWORK_EXCEPTION, "the upload was aborted"};
  return {};
}

// It reads into a buffer of its own, because `into` may be gone when a hanging read returns.
Result<bool> read_object(const StoreDirectory& root, const WithCaller& with_caller,
                         const std::string& key, int64_t position, MutableBytes into) {
  const auto file = root.open_file(key);
  if (!file) return file.error();
  if (!*file) return false;
  std::vector<uint8_t> buffer;
  for (int64_t done = 0; done < std::ssize(into); done += kCopyBufferBytes) {
    buffer.resize(static_cast<size_t>(std::min(kCopyBufferBytes, std::ssize(into) - done)));
    if (const Status read = (*file)->read(position + done, buffer); !read) return read.error();
    const Status copied = with_caller([&] {
      std::ranges::copy(buffer, into.begin() + done);
      return Status();
    });
    if (!copied) return copied.error();
  }
  return true;
}

Status list_folder(const StoreDirectory& root, const WithCaller& with_caller,
                   const ListQuery& query, const ObjectStore::Visitor& visit) {
  auto names = root.names_in(query.folder);
  if (!names) return names.error();
  std::ranges::sort(*names);
  for (const std::string& name : *names) {
    ListedObject object{query.folder + name};
    if (is_hidden_name(name) || object.key <= query.start_after) continue;
    if (!object.is_folder()) {
      const auto facts = root.file_facts(object.key);
      if (!facts) return facts.error();
      if (!*facts) continue;
      object.bytes = (*facts)->bytes;
      object.modified_ms = (*facts)->modified_ms;
    }
    bool goes_on = false;
    Status visited = with_caller([&] {
      goes_on = visit(object);
      return Status();
    });
    if (!goes_on) return visited;
  }
  return {};
}

Status unlink_objects(const StoreDirectory& root, const WithCaller& with_caller,
                      const std::vector<std::string>& keys, size_t& reached) {
  std::set<std::string> folders;
  for (size_t index = 0; index < keys.size(); ++index) {
    if (Status awaited = deliver<size_t>(with_caller, index, reached); !awaited) return awaited;
    if (Status unlinked = root.unlink(keys[index]); !unlinked) return unlinked;
    folders.insert(enclosing_folder(keys[index]));
  }
  for (const std::string& folder : folders) {
    if (Status awaited = with_caller({}); !awaited) return awaited;
    root.prune(folder);
    if (Status synced = root.sync_folders(folder); !synced) return synced;
  }
  return {};
}

Status unlink_abandoned(const StoreDirectory& root, const WithCaller& with_caller,
                        const std::string& folder,
                        const std::function<bool(const std::string&)>& is_abandoned) {
  const auto names = root.names_in(folder);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    bool is_unwanted = false;
    Status status = with_caller([&] {
      is_unwanted =
          is_temporary_name(name) && is_abandoned(folder + name.substr(kTemporaryHeadBytes));
      return Status();
    });
    // The root of a mount has lost+found, which only the superuser may read.
    if (status && name.ends_with('/') && name != "lost+found/")
      status = unlink_abandoned(root, with_caller, folder + name, is_abandoned);
    else if (is_unwanted)
      status = root.unlink(folder + name);
    if (!status) return status;
  }
  root.prune(folder);
  return {};
}

}  // namespace

Status FileObjectStore::put(const std::string& key, const ObjectBody& body) {
  if (Status valid = check_object_key(url_, key); !valid) return valid;
  Status filled;
  const ObjectBody watched{body.bytes, [&](int64_t position, MutableBytes into) {
                             return filled = body.read(position, into);
                           }};
  const Status status =
      in_root(kSlowCallTimeoutFactor,
              [key, watched](const StoreDirectory& root, const WithCaller& with_caller) {
                return write_object(root, with_caller, key, watched);
              });
  if (status || !filled) return filled;
  return object_error("write", url_, key, status.error());
}

Result<std::optional<std::string>> FileObjectStore::put_if(const std::string& key, Bytes content,
                                                           const std::string& expected) {
  if (const Status valid = check_object_key(url_, key); !valid) return valid.error();
  const auto failed = [&](const Error& cause) { return object_error("write", url_, key, cause); };
  SwapOutcome outcome = SwapOutcome::displaced;
  const auto swap = [key, expected, text = std::string(text_of(content)), &outcome](
                        const StoreDirectory& root, const WithCaller& with_caller) {
    return deliver(with_caller, swap_object(root, key, bytes_of(text), expected), outcome);
  };
  Backoff backoff{.first = Duration::millis(2), .cap = Duration::millis(1024)};
  // Two writers can displace each other, so being displaced does not mean that the version changed.
  for (int attempt = 0; attempt < kSwapAttemptsMax; ++attempt) {
    if (const Status status = in_root(kSlowCallTimeoutFactor, swap); !status)
      return failed(status.error());
    if (outcome == SwapOutcome::written) return std::optional(sha256_hex(content));
    if (outcome == SwapOutcome::version_differs) return std::optional<std::string>();
    if (!signal_.back_off(backoff)) return failed(CloseSignal::error());
  }
  return failed({ErrorCode::NETWORK_EXCEPTION, "too many writers compete for the object"});
}

Result<std::optional<VersionedObject>> FileObjectStore::get(const std::string& key,
                                                            int64_t bytes_max) {
  if (const Status valid = check_object_key(url_, key); !valid) return valid.error();
  std::optional<VersionedObject> object;
  const Status status = in_root(
      1, [key, bytes_max, &object](const StoreDirectory& root, const WithCaller& with_caller) {
        return deliver(with_caller, load_object(root, key, bytes_max), object);
      });
  if (!status) return object_error("read", url_, key, status.error());
  return object;
}

Result<bool> FileObjectStore::read(const std::string& key, int64_t position, MutableBytes into) {
  if (const Status valid = check_object_key(url_, key); !valid) return valid.error();
  bool is_found = false;
  const Status status = in_root(1, [key, position, into, &is_found](const StoreDirectory& root,
                                                                    const WithCaller& with_caller) {
    return deliver(with_caller, read_object(root, with_caller, key, position, into), is_found);
  });
  if (!status) return object_error("read", url_, key, status.error());
  return is_found;
}

Status FileObjectStore::list(const ListQuery& query, const Visitor& visit) {
  if (Status valid = check_object_folder(url_, query.folder); !valid) return valid;
  const Status status =
      in_root(kSlowCallTimeoutFactor,
              [query, &visit](const StoreDirectory& root, const WithCaller& with_caller) {
                return list_folder(root, with_caller, query, visit);
              });
  if (!status) return object_error("list", url_, query.folder, status.error());
  return {};
}

Status FileObjectStore::remove(std::span<const std::string> keys) {
  for (const std::string& key : keys) {
    if (Status valid = check_object_key(url_, key); !valid) return valid;
  }
  size_t reached = 0;
  const Status status = in_root(kSlowCallTimeoutFactor,
                                [own = std::vector(keys.begin(), keys.end()), &reached](
                                    const StoreDirectory& root, const WithCaller& with_caller) {
                                  return unlink_objects(root, with_caller, own, reached);
                                });
  if (!status)
    return object_error("delete", url_, keys.empty() ? "" : keys[reached], status.error());
  return {};
}

Status FileObjectStore::abort_uploads(
    const std::string& folder, const std::function<bool(const std::string& key)>& is_abandoned) {
  if (Status valid = check_object_folder(url_, folder); !valid) return valid;
  const Status status =
      in_root(kSlowCallTimeoutFactor,
              [folder, &is_abandoned](const StoreDirectory& root, const WithCaller& with_caller) {
                return unlink_abandoned(root, with_caller, folder, is_abandoned);
              });
  if (!status) return object_error("abort the uploads in", url_, folder, status.error());
  return {};
}

Status FileObjectStore::in_root(int timeout_factor, RootWork work) {
  return calls_.run({timeout_.us * timeout_factor},
                    [path = root_, own = std::move(work)](const WithCaller& with_caller) -> Status {
                      const Result<StoreDirectory> root = StoreDirectory::open(path);
                      if (!root) return root.error();
                      return own(*root, with_caller);
                    });
}

}  // namespace quokka
