// The object store of a file:// URL.
#pragma once

#include <string>

#include "protocol/objects/close_signal.h"
#include "protocol/objects/object_store.h"
#include "protocol/objects/store_directory.h"
#include "protocol/objects/watched_calls.h"

namespace quokka {

// Keeps each object as a file below a directory that several machines may share. It never creates
// that directory, because its absence may mean that a mount is missing. A version is the SHA-256
// of the content. The store takes no locks, so a paused process blocks no other. Its
// system calls and the callers' callbacks run on other threads, so that a hanging mount times out.
class FileObjectStore final : public ObjectStore {
 public:
  // The path is absolute and has no trailing slash.
  FileObjectStore(const std::string& root, Duration timeout)
      : root_(root), url_("file://" + root), timeout_(timeout) {}

  const std::string& url() const override { return url_; }
  Status put(const std::string& key, const ObjectBody& body) override;
  Result<std::optional<std::string>> put_if(const std::string& key, Bytes content,
                                            const std::string& expected) override;
  Result<std::optional<VersionedObject>> get(const std::string& key, int64_t bytes_max) override;
  Result<bool> read(const std::string& key, int64_t position, MutableBytes into) override;
  Status list(const ListQuery& query, const Visitor& visit) override;
  Status remove(std::span<const std::string> keys) override;
  Status abort_uploads(const std::string& folder,
                       const std::function<bool(const std::string& key)>& is_abandoned) override;
  void close() override {
    signal_.close();
    calls_.close();
  }

 private:
  // The rules of WatchedCalls::Work apply.
  using RootWork = std::function<Status(const StoreDirectory&, const WatchedCalls::WithCaller&)>;

  Status in_root(int timeout_factor, RootWork work);

  const std::string root_;
  const std::string url_;
  const Duration timeout_;
  CloseSignal signal_;
  WatchedCalls calls_;
};

}  // namespace quokka
