// The file system operations of a directory store.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/objects/object_store.h"

namespace quokka {

// Owns a file descriptor. Errors contain only the cause, and the store adds the key.
class StoreFile {
 public:
  explicit StoreFile(int descriptor) : descriptor_(descriptor) {}
  StoreFile(StoreFile&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  ~StoreFile();

  int descriptor() const { return descriptor_; }
  Result<int64_t> bytes() const;
  // A file that ends too early is CORRUPT_MESSAGE.
  Status read(int64_t position, MutableBytes into) const;
  Status append(Bytes content) const;
  Status sync() const;

 private:
  int descriptor_;
};

struct StoreFileFacts {
  int64_t bytes = 0;
  int64_t modified_ms = 0;
};

// The root directory of a store, opened for one call. All paths are resolved relative to its
// descriptor, so no operation can create the root or continue below an unmounted mount point.
// A folder is empty or ends with '/'.
class StoreDirectory {
 public:
  static Result<StoreDirectory> open(const std::string& root);

  // Returns nullopt if there is no such regular file.
  Result<std::optional<StoreFile>> open_file(const std::string& path) const;
  Result<std::optional<StoreFileFacts>> file_facts(const std::string& path) const;
  // The unsorted names in a folder, with '/' after those of folders. An absent folder is empty.
  Result<std::vector<std::string>> names_in(const std::string& folder) const;

  // Also creates the missing folders.
  Result<StoreFile> create_file(const std::string& path) const;
  // Returns false if `from` is absent.
  Result<bool> rename(const std::string& from, const std::string& to) const;
  // An absent file is no error.
  Status unlink(const std::string& path) const;
  // Removes the folder and its parents below the root, as far as they are empty.
  void prune(std::string folder) const;
  // Includes all parents, because another writer may have created one and not yet synced it.
  Status sync_folders(std::string folder) const;

 private:
  explicit StoreDirectory(StoreFile root) : root_(std::move(root)) {}

  int open_folder(const std::string& folder) const;

  StoreFile root_;
};

// The folder that contains a file or a folder: "a/" for both "a/b" and "a/b/".
std::string enclosing_folder(std::string_view path);

}  // namespace quokka
