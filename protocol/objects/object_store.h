// The port through which brokers and tools reach object storage.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/result.h"

namespace quokka {

// The code of a write that the store rejects for lack of space or quota. Reads, listings and
// deletions still work, and smaller writes may.
inline constexpr ErrorCode kStoreFull = ErrorCode::THROTTLING_QUOTA_EXCEEDED;

// The content of an upload. The store calls `read` with rising positions, once for each byte, and
// `read` fills the whole buffer. An error from it cancels the upload and is returned unchanged.
struct ObjectBody {
  int64_t bytes = 0;
  std::function<Status(int64_t position, MutableBytes into)> read;
};

// `content` must outlive the body.
ObjectBody body_of(Bytes content);

struct VersionedObject {
  std::string content;
  std::string version;  // The ETag. It is never empty, and differs if the content differs.
};

struct ListQuery {
  std::string folder;            // Empty, or ends with '/'.
  std::string start_after = {};  // A whole key. Only greater keys are listed.
};

struct ListedObject {
  std::string key;  // The key of a folder ends with '/'.
  int64_t bytes = 0;
  // The time of the last write by the store's clock, or -1 if it is unknown, as for a folder.
  int64_t modified_ms = -1;
  // The storage class is GLACIER or DEEP_ARCHIVE, and there is no restored copy, so reads fail.
  bool is_archived = false;

  bool is_folder() const { return key.ends_with('/'); }
};

// The objects below one URL. Keys are relative to it, and '/' separates their folders. A write is
// atomic, and durable when it returns. Any thread may call the methods, and they block it.
//
// An error names the store, the key and the cause, and never contains a secret. Its code is
// INVALID_CONFIG if an operator must act (a wrong bucket, region, secret or permission, or a
// missing directory), kStoreFull, or NETWORK_EXCEPTION. A write that failed may still take effect,
// even later.
class ObjectStore {
 public:
  // Returns false to end the listing.
  using Visitor = std::function<bool(const ListedObject&)>;

  virtual ~ObjectStore() = default;

  virtual const std::string& url() const = 0;

  // Creates or replaces an object of any size.
  virtual Status put(const std::string& key, const ObjectBody& body) = 0;
  // Writes a small object only if its version is `expected`, or if it is absent and `expected` is
  // empty. Returns the new version, or nullopt if the condition failed. The condition also fails
  // for the retry of a write whose response was lost, so nullopt does not prove that nothing was
  // written.
  virtual Result<std::optional<std::string>> put_if(const std::string& key, Bytes content,
                                                    const std::string& expected) = 0;

  // Returns nullopt if the object is absent. An object above `bytes_max` is CORRUPT_MESSAGE.
  virtual Result<std::optional<VersionedObject>> get(const std::string& key, int64_t bytes_max) = 0;
  // Fills `into` from `position` on. Returns false if the object is absent. An object that ends
  // too early is CORRUPT_MESSAGE.
  virtual Result<bool> read(const std::string& key, int64_t position, MutableBytes into) = 0;
  // Visits the objects and the folders directly in a folder, in the order of their keys. `visit`
  // may call the store.
  virtual Status list(const ListQuery& query, const Visitor& visit) = 0;

  // Takes any number of keys. An absent object is no error.
  virtual Status remove(std::span<const std::string> keys) = 0;
  // Discards the unfinished uploads at any depth below `folder` whose key `is_abandoned` accepts.
  virtual Status abort_uploads(const std::string& folder,
                               const std::function<bool(const std::string& key)>& is_abandoned) = 0;

  // The part of probe_store() that depends on the kind of store. It proves that a damaged upload is
  // rejected and that an upload can be aborted. It may leave any content at `scratch_key`.
  virtual Status probe_uploads(const std::string& /*scratch_key*/) { return {}; }

  // Makes the calls in progress fail soon, and all later ones at once.
  virtual void close() {}
};

}  // namespace quokka
