// A read-only file mapped into memory, so that only the parts that are used are read.
#pragma once

#include <string>

#include "protocol/base/bytes.h"
#include "protocol/base/result.h"

namespace quokka {

class MappedFile {
 public:
  // An INVALID_REQUEST error names the file and the reason.
  static Result<MappedFile> open(const std::string& path);
  ~MappedFile();
  MappedFile(MappedFile&& other) noexcept;
  MappedFile& operator=(MappedFile&&) = delete;

  Bytes bytes() const { return {static_cast<const uint8_t*>(memory_), size_}; }

 private:
  MappedFile(void* memory, size_t size) : memory_(memory), size_(size) {}

  void* memory_;
  size_t size_;
};

}  // namespace quokka
