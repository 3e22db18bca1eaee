#include "broker/log/replica_file.h"

#include <algorithm>
#include <utility>

#include "protocol/base/log.h"

namespace quokka {

Status ReplicaFile::read() {
  const auto text = disk_.read_file(path_);
  if (!text) return text.error();
  if (!text->has_value()) return {};
  Result<ReplicaRecords> decoded = decode_replica_records(**text);
  if (decoded.code() == ErrorCode::UNSUPPORTED_VERSION)
    return Error{decoded.code(), "cannot read " + path_ + ": " + decoded.error().message +
                                     ". Run the newer release of Quokka that wrote it"};
  if (!decoded)
    log_error(
        "Ignoring {} because it is damaged: {}. Elections do not rely on the logs of this "
        "directory until their replicas are in sync again",
        path_, decoded.error().message);
  MutexLock lock(mutex_);
  if (decoded)
    records_ = *std::move(decoded);
  else
    records_.header.was_damaged = true;
  return {};
}

DirectoryHeader ReplicaFile::header() const {
  MutexLock lock(mutex_);
  return records_.header;
}

void ReplicaFile::change_header(const std::function<void(DirectoryHeader&)>& change) {
  MutexLock lock(mutex_);
  const DirectoryHeader before = records_.header;
  change(records_.header);
  if (records_.header.stamp.count < before.stamp.count) records_.header.stamp = before.stamp;
  if (records_.header != before) ++last_change_;
}

ReplicaRecord ReplicaFile::find(const ReplicaKey& key) const {
  MutexLock lock(mutex_);
  const auto& all = records_.replicas;
  const auto bound = all.find(key), first = all.lower_bound({key.partition, {}});
  if (first == all.end() || first->first.partition != key.partition) return {};
  if (key.topic_id.is_zero()) return first->second;
  const ReplicaRecord fallback = first->first.topic_id.is_zero() ? first->second : ReplicaRecord();
  ReplicaRecord record = bound == all.end() ? fallback : bound->second;
  record.purged_end = std::max(record.purged_end, fallback.purged_end);
  return record;
}

void ReplicaFile::set(const ReplicaKey& key, const ReplicaRecord& record) {
  MutexLock lock(mutex_);
  if (!key.topic_id.is_zero()) put({key.partition, {}}, {});
  put(key, record);
}

void ReplicaFile::erase(const ReplicaKey& key) {
  MutexLock lock(mutex_);
  put(key, {});
}

void ReplicaFile::put(const ReplicaKey& key, const ReplicaRecord& record) {
  const bool has_changed = record == ReplicaRecord()
                               ? records_.replicas.erase(key) > 0
                               : std::exchange(records_.replicas[key], record) != record;
  if (has_changed) pending_[key] = ++last_change_;
}

std::vector<ReplicaKey> ReplicaFile::keys() const {
  MutexLock lock(mutex_);
  std::vector<ReplicaKey> all;
  for (const auto& [key, record] : records_.replicas) all.push_back(key);
  return all;
}

bool ReplicaFile::is_durable(const ReplicaKey& key) const {
  MutexLock lock(mutex_);
  return !pending_.contains(key) && !pending_.contains({key.partition, {}});
}

void ReplicaFile::supersede(std::string path) {
  MutexLock lock(mutex_);
  superseded_.push_back(std::move(path));
  ++last_change_;
}

void ReplicaFile::sync_soon(Pool& pool, Function<void(Status)> done) {
  {
    MutexLock lock(mutex_);
    if (!done && durable_change_ == last_change_) return;
    if (done) waiting_.push_back(std::move(done));
    if (std::exchange(is_scheduled_, true)) return;
  }
  pool.run([this, &pool] { run_syncs(pool); });
}

void ReplicaFile::run_syncs(Pool& pool) {
  std::vector<Function<void(Status)>> served;
  {
    MutexLock lock(mutex_);
    served.swap(waiting_);
  }
  const Status status = sync();
  bool has_more = false;
  {
    MutexLock lock(mutex_);
    has_more = !waiting_.empty() || (status.ok() && durable_change_ != last_change_);
    is_scheduled_ = has_more;
  }
  if (has_more) pool.run([this, &pool] { run_syncs(pool); });
  for (auto& done : served) done(status);
}

Status ReplicaFile::sync(const ReplicaKey& key) {
  if (is_durable(key)) return {};
  if (health_.hangs())
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "log directory " + health_.path() + " hangs"};
  const auto pending = health_.activity().compound.begin();
  return sync();
}

Status ReplicaFile::sync() {
  MutexLock writing(write_mutex_);
  if (health_.offline()) return Error{ErrorCode::KAFKA_STORAGE_ERROR, health_.reason()};
  ReplicaRecords records;
  std::vector<std::string> superseded;
  uint64_t change = 0;
  {
    MutexLock lock(mutex_);
    if (durable_change_ == last_change_) return {};
    records = records_;
    superseded = superseded_;
    change = last_change_;
  }
  if (const Status status = write(records, superseded); !status) {
    if (!health_.note_shortage(status.error())) health_.fail(status.error().message);
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
  }
  MutexLock lock(mutex_);
  durable_change_ = change;
  std::erase_if(pending_, [change](const auto& each) { return each.second <= change; });
  superseded_.erase(superseded_.begin(), superseded_.begin() + std::ssize(superseded));
  return {};
}

Status ReplicaFile::write(const ReplicaRecords& records,
                          const std::vector<std::string>& superseded) {
  Status status = disk_.replace_file(path_, bytes_of(encode_replica_records(records)));
  for (const std::string& old : superseded) {
    // The partition may have been deleted since its log was loaded.
    const std::string parent = parent_directory(old);
    if (const Result<bool> is_there = disk_.exists(parent); is_there && !*is_there) continue;
    if (status) status = disk_.remove(old);
    if (status) status = disk_.sync_directory(parent);
  }
  return status;
}

}  // namespace quokka
