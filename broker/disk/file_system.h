// Disk port: the file system that holds a directory, for syncing many files with one call.
#pragma once

#include "protocol/base/result.h"

namespace quokka {

// Disk::open_file_system creates it. Only one thread may call it at a time, because each error is
// reported to one call only.
class FileSystem {
 public:
  virtual ~FileSystem() = default;

  // Makes all files and names on the file system durable, including those of other programs.
  // Fails if any write to the file system has failed since the previous call. The first call
  // covers the time since this object was opened, and may also report an older error.
  virtual Status sync() = 0;
};

}  // namespace quokka
