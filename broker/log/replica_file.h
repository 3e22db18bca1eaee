// The only writer of a log directory's quokka-replicas. replica_records.h has the format.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/directory_health.h"
#include "broker/log/replica_records.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Callers change the table in memory, and sync it before they rely on a change. LogDirectory owns
// it. Invariants:
// - The file is replaced atomically, by one write at a time, which has all changes up to its start.
// - A change stays pending until a write has succeeded. A timer repeats failed writes.
// - The count of the stamp never decreases.
// - A file of release 0.4.0 is removed only after its facts are durable here.
class ReplicaFile {
 public:
  static constexpr std::string_view kName = "quokka-replicas";

  ReplicaFile(Disk& disk, DirectoryHealth& health)
      : disk_(disk), health_(health), path_(health.path() + "/" + std::string(kName)) {}

  // Start-up, before any other call. It writes nothing. Damage is no error, but sets
  // DirectoryHeader::was_damaged. Errors: UNSUPPORTED_VERSION, and those of the disk.
  Status read() EXCLUDES(mutex_);

  // --- Any thread, also under a partition lock. These functions never wait for the disk.
  DirectoryHeader header() const EXCLUDES(mutex_);
  void change_header(const std::function<void(DirectoryHeader&)>& change) EXCLUDES(mutex_);
  // A record without a topic id applies to any log of the partition, until set() names an id.
  // A key without one finds any record, because a crash may precede partition.metadata.
  ReplicaRecord find(const ReplicaKey& key) const EXCLUDES(mutex_);
  void set(const ReplicaKey& key, const ReplicaRecord& record) EXCLUDES(mutex_);
  void erase(const ReplicaKey& key) EXCLUDES(mutex_);
  std::vector<ReplicaKey> keys() const EXCLUDES(mutex_);
  bool is_durable(const ReplicaKey& key) const EXCLUDES(mutex_);
  // Removes a file of release 0.4.0 after the next write.
  void supersede(std::string path) EXCLUDES(mutex_);
  // Runs sync() on one thread of the pool, and then calls `done`, if any, on that thread.
  void sync_soon(Pool& pool, Function<void(Status)> done = nullptr) EXCLUDES(mutex_);

  // --- Pool. Errors are KAFKA_STORAGE_ERROR, and have been reported to the directory's health.
  // Makes all earlier changes durable.
  Status sync() EXCLUDES(mutex_, write_mutex_);
  // Returns at once if this record is durable. The wait counts for the detection of hung disks.
  Status sync(const ReplicaKey& key) EXCLUDES(mutex_, write_mutex_);

 private:
  void put(const ReplicaKey& key, const ReplicaRecord& record) REQUIRES(mutex_);
  Status write(const ReplicaRecords& records, const std::vector<std::string>& superseded);
  void run_syncs(Pool& pool) EXCLUDES(mutex_);

  Disk& disk_;
  DirectoryHealth& health_;
  const std::string path_;

  Mutex write_mutex_;    // It is held during a write, and taken before mutex_.
  mutable Mutex mutex_;  // No other lock is taken under it.
  ReplicaRecords records_ GUARDED_BY(mutex_);
  // Changes are numbered from 1.
  uint64_t last_change_ GUARDED_BY(mutex_) = 0;
  uint64_t durable_change_ GUARDED_BY(mutex_) = 0;
  std::map<ReplicaKey, uint64_t> pending_ GUARDED_BY(mutex_);
  std::vector<std::string> superseded_ GUARDED_BY(mutex_);
  std::vector<Function<void(Status)>> waiting_ GUARDED_BY(mutex_);
  bool is_scheduled_ GUARDED_BY(mutex_) = false;
};

}  // namespace quokka
