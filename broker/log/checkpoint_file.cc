#include "broker/log/checkpoint_file.h"

#include <algorithm>

namespace quokka {

CheckpointFile::CheckpointFile(Disk& disk, const std::string& directory, std::string_view name,
                               WhenEmpty when_empty)
    : disk_(disk),
      directory_(directory),
      path_(directory + "/" + std::string(name)),
      when_empty_(when_empty) {}

Status CheckpointFile::read() {
  const auto text = disk_.read_file(path_);
  if (!text) return text.error();
  if (!text->has_value()) return {};
  auto offsets = decode_offset_checkpoint(**text);
  if (!offsets) return offsets.error();
  stored_ = *std::move(offsets);
  return {};
}

std::optional<Offset> CheckpointFile::stored_offset(const TopicPartition& partition) const {
  if (!stored_) return std::nullopt;
  const auto found = stored_->find(partition);
  return found == stored_->end() ? std::nullopt : std::optional(found->second);
}

bool CheckpointFile::has_entry(const TopicPartition& partition) {
  MutexLock lock(mutex_);
  if (written_.turn == 0) return stored_offset(partition).has_value();
  return has_offset_of(written_.content, partition);
}

Status CheckpointFile::write(const std::function<OffsetCheckpoint()>& collect) {
  uint64_t turn = 0;
  {
    MutexLock lock(mutex_);
    turn = ++last_turn_;
  }
  const OffsetCheckpoint offsets = collect();
  const std::string content = encode_offset_checkpoint(offsets);
  {
    MutexLock lock(mutex_);
    if (written_.content == content && written_.durable) {
      // A writer that collected earlier must no longer replace the file.
      written_.turn = std::max(written_.turn, turn);
      return {};
    }
    if (when_empty_ == WhenEmpty::leave_out && offsets.empty() && written_.turn == 0 && !stored_)
      return {};
  }
  return replace(turn, content);
}

Status CheckpointFile::replace(uint64_t turn, const std::string& content) {
  const std::string temporary = path_ + "." + std::to_string(turn) + ".tmp";
  // Each attempt has another name, so the leftovers would use up the inodes of a full disk.
  const auto failed = [&](const Status& status) {
    if (status.code() == kOutOfSpace) (void)disk_.remove(temporary);
    return status;
  };
  {
    auto file = disk_.open(temporary, Disk::Open::create_empty);
    if (!file) return file.error();
    if (auto status = (*file)->write_at(bytes_of(content), 0); !status) return failed(status);
    if (auto status = (*file)->sync(); !status) return status;
  }
  {
    MutexLock lock(mutex_);
    if (written_.turn > turn) {
      if (auto status = disk_.remove(temporary); !status) return status;
    } else {
      if (auto status = disk_.rename(temporary, path_); !status) return failed(status);
      written_ = {turn, content, false};
    }
  }
  if (auto status = disk_.sync_directory(directory_); !status) return status;
  MutexLock lock(mutex_);
  if (written_.turn == turn) written_.durable = true;
  return {};
}

}  // namespace quokka
