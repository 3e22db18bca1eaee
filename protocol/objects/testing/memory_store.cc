#include "protocol/objects/testing/memory_store.h"

#include <algorithm>

#include "protocol/objects/object_key.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

Error injected_fault() { return {ErrorCode::NETWORK_EXCEPTION, "the test injected a fault"}; }

Error archived_object() { return invalid_config("the object is archived"); }

}  // namespace

void MemoryObjectStore::set_fault(FaultChooser choose) {
  auto shared = choose ? std::make_shared<FaultChooser>(std::move(choose)) : nullptr;
  const MutexLock lock(mutex_);
  choose_fault_.swap(shared);
}

void MemoryObjectStore::set_full(bool is_full) {
  const MutexLock lock(mutex_);
  is_full_ = is_full;
}

void MemoryObjectStore::set_archived(const std::string& key, bool is_archived) {
  const MutexLock lock(mutex_);
  objects_.at(key).is_archived = is_archived;
}

void MemoryObjectStore::set_clock(std::function<int64_t()> now_ms) {
  const MutexLock lock(mutex_);
  now_ms_ = std::move(now_ms);
}

void MemoryObjectStore::apply_delayed() {
  const MutexLock lock(mutex_);
  for (const Change& change : delayed_) change(objects_);
  delayed_.clear();
}

std::map<std::string, std::string> MemoryObjectStore::objects() const {
  const MutexLock lock(mutex_);
  std::map<std::string, std::string> contents;
  for (const auto& [key, stored] : objects_) contents.emplace(key, stored.content);
  return contents;
}

size_t MemoryObjectStore::calls(std::string_view operation) const {
  const MutexLock lock(mutex_);
  const auto found = calls_.find(operation);
  return found == calls_.end() ? 0 : found->second;
}

Status MemoryObjectStore::put(const std::string& key, const ObjectBody& body) {
  if (Status valid = check_object_key(url_, key); !valid) return valid;
  std::string content(static_cast<size_t>(body.bytes), '\0');
  const MutableBytes into(reinterpret_cast<uint8_t*>(content.data()), content.size());
  if (Status filled = into.empty() ? Status() : body.read(0, into); !filled) return filled;
  const Result<bool> written =
      write("put", key, [key, stored = stamped(std::move(content))](Objects& all) {
        all[key] = stored;
        return true;
      });
  return written ? Status() : written.error();
}

Result<std::optional<std::string>> MemoryObjectStore::put_if(const std::string& key, Bytes content,
                                                             const std::string& expected) {
  if (const Status valid = check_object_key(url_, key); !valid) return valid.error();
  const Stored stored = stamped(std::string(text_of(content)));
  const Result<bool> written = write("put_if", key, [key, stored, expected](Objects& all) {
    const auto found = all.find(key);
    if ((found == all.end() ? "" : sha256_hex(bytes_of(found->second.content))) != expected)
      return false;
    all[key] = stored;
    return true;
  });
  if (!written) return written.error();
  return *written ? std::optional(sha256_hex(content)) : std::nullopt;
}

Result<std::optional<VersionedObject>> MemoryObjectStore::get(const std::string& key,
                                                              int64_t bytes_max) {
  if (const Status valid = check_object_key(url_, key); !valid) return valid.error();
  if (const Status begun = begin_read("get", key); !begun) return begun.error();
  const MutexLock lock(mutex_);
  const auto found = objects_.find(key);
  if (found == objects_.end()) return std::optional<VersionedObject>();
  if (found->second.is_archived) return object_error("read", url_, key, archived_object());
  const std::string& content = found->second.content;
  if (std::ssize(content) > bytes_max)
    return object_error("read", url_, key, {ErrorCode::CORRUPT_MESSAGE, "the object is too large"});
  return std::optional(VersionedObject{content, sha256_hex(bytes_of(content))});
}

Result<bool> MemoryObjectStore::read(const std::string& key, int64_t position, MutableBytes into) {
  if (const Status valid = check_object_key(url_, key); !valid) return valid.error();
  if (const Status begun = begin_read("read", key); !begun) return begun.error();
  const MutexLock lock(mutex_);
  const auto found = objects_.find(key);
  if (found == objects_.end()) return false;
  if (found->second.is_archived) return object_error("read", url_, key, archived_object());
  const std::string& content = found->second.content;
  if (into.empty()) return true;
  if (position < 0 || position > std::ssize(content) - std::ssize(into))
    return object_error("read", url_, key, {ErrorCode::CORRUPT_MESSAGE, "the object is too short"});
  std::copy_n(bytes_of(content).begin() + position, into.size(), into.begin());
  return true;
}

Status MemoryObjectStore::list(const ListQuery& query, const Visitor& visit) {
  if (Status valid = check_object_folder(url_, query.folder); !valid) return valid;
  if (Status begun = begin_read("list", query.folder); !begun) return begun;
  std::vector<ListedObject> listed;
  {
    const MutexLock lock(mutex_);
    for (auto at = objects_.upper_bound(std::max(query.folder, query.start_after));
         at != objects_.end() && at->first.starts_with(query.folder); ++at) {
      const size_t slash = at->first.find('/', query.folder.size());
      const Stored& stored = at->second;
      ListedObject object{at->first, std::ssize(stored.content), stored.modified_ms,
                          stored.is_archived};
      if (slash != std::string::npos) object = {at->first.substr(0, slash + 1)};
      if (object.key > (listed.empty() ? query.start_after : listed.back().key))
        listed.push_back(std::move(object));
    }
  }
  for (const ListedObject& object : listed) {
    if (!visit(object)) break;
  }
  return {};
}

Status MemoryObjectStore::remove(std::span<const std::string> keys) {
  for (const std::string& key : keys) {
    if (Status valid = check_object_key(url_, key); !valid) return valid;
  }
  const auto erase = [removed = std::vector(keys.begin(), keys.end())](Objects& all) {
    for (const std::string& key : removed) all.erase(key);
    return true;
  };
  const Result<bool> written = write("remove", keys.empty() ? "" : keys.front(), erase);
  return written ? Status() : written.error();
}

Status MemoryObjectStore::abort_uploads(const std::string& folder,
                                        const std::function<bool(const std::string& key)>&) {
  if (Status valid = check_object_folder(url_, folder); !valid) return valid;
  return begin_read("abort_uploads", folder);
}

MemoryObjectStore::Stored MemoryObjectStore::stamped(std::string content) const {
  const MutexLock lock(mutex_);
  return {std::move(content), now_ms_ ? now_ms_() : 0};
}

MemoryObjectStore::Fault MemoryObjectStore::begin_call(std::string_view operation,
                                                       const std::string& key) {
  std::shared_ptr<FaultChooser> choose;
  {
    const MutexLock lock(mutex_);
    ++calls_[std::string(operation)];
    choose = choose_fault_;
  }
  return choose ? (*choose)(operation, key) : Fault::none;
}

Status MemoryObjectStore::begin_read(std::string_view operation, const std::string& key) {
  if (begin_call(operation, key) == Fault::none) return {};
  return object_error(operation, url_, key, injected_fault());
}

Result<bool> MemoryObjectStore::write(std::string_view operation, const std::string& key,
                                      Change change) {
  const Fault fault = begin_call(operation, key);
  const MutexLock lock(mutex_);
  if (is_full_ && operation != "remove")
    return object_error("write", url_, key, {kStoreFull, "the store is full"});
  if (fault == Fault::none) return change(objects_);
  if (fault == Fault::lose_response) change(objects_);
  if (fault == Fault::delay) delayed_.push_back(std::move(change));
  return object_error(operation, url_, key, injected_fault());
}

}  // namespace quokka
