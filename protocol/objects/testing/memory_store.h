// An object store in memory, for unit tests and the simulation.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/objects/object_store.h"

namespace quokka {

// Thread-safe and deterministic. As in S3, a version depends only on the content. close() does
// nothing, so several brokers can share one instance and restart.
class MemoryObjectStore : public ObjectStore {
 public:
  // Every fault makes the call return NETWORK_EXCEPTION. They differ in what becomes of a write.
  enum class Fault {
    none,
    fail,           // The write is dropped.
    lose_response,  // The write is applied.
    delay,          // apply_delayed() applies the write, and checks its condition only then.
  };
  // The operation is the method's name. The key is the folder for list and abort_uploads, and the
  // first key for remove. It runs once per call and without the lock, so it may call the store.
  using FaultChooser = std::function<Fault(std::string_view operation, const std::string& key)>;

  void set_fault(FaultChooser choose);
  // While the store is full, put and put_if return kStoreFull. All other calls work.
  void set_full(bool is_full);
  // Reads of an archived object fail with INVALID_CONFIG, until it is written again.
  void set_archived(const std::string& key, bool is_archived = true);
  // The source of ListedObject::modified_ms, which is 0 without one. It runs under the lock.
  void set_clock(std::function<int64_t()> now_ms);
  // Applies the delayed writes in the order of their calls.
  void apply_delayed();
  std::map<std::string, std::string> objects() const;
  // Includes the calls that failed.
  size_t calls(std::string_view operation) const;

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

 private:
  struct Stored {
    std::string content;
    int64_t modified_ms = 0;
    bool is_archived = false;
  };
  using Objects = std::map<std::string, Stored>;
  using Change = std::function<bool(Objects&)>;  // Returns false if its condition fails.

  Stored stamped(std::string content) const;
  Fault begin_call(std::string_view operation, const std::string& key);
  Status begin_read(std::string_view operation, const std::string& key);
  Result<bool> write(std::string_view operation, const std::string& key, Change change);

  const std::string url_ = "memory://store";
  mutable Mutex mutex_;
  Objects objects_ GUARDED_BY(mutex_);
  bool is_full_ GUARDED_BY(mutex_) = false;
  std::function<int64_t()> now_ms_ GUARDED_BY(mutex_);
  std::vector<Change> delayed_ GUARDED_BY(mutex_);
  std::map<std::string, size_t, std::less<>> calls_ GUARDED_BY(mutex_);
  // Calls share the function instead of copying it, so a mutable lambda keeps its state.
  std::shared_ptr<FaultChooser> choose_fault_ GUARDED_BY(mutex_);
};

}  // namespace quokka
