#include "broker/log/previous_run.h"

#include <algorithm>

#include "broker/log/purged_records.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr std::string_view kWitnessText =
    "Quokka keeps this file while it runs, to notice after a crash whether Kafka has run here.\n";

}  // namespace

Status PreviousRun::read(std::optional<int32_t> start_count) {
  const auto marker = disk_.read_file(directory_ + "/" + kCleanShutdownMark);
  if (marker && marker->has_value())
    ending_ =
        **marker == kCleanShutdownWithRecords ? Ending::clean : Ending::clean_by_other_program;
  std::optional<int32_t> stored;
  if (Status status = migrate(stored); !status) return status;
  const DirectoryHeader header = file_.header();
  // A snapshot from before the take-over has Kafka's marker too, but has missed a start.
  const bool has_missed_start = start_count.value_or(0) > std::max(header.start_count, 0) + 1;
  was_closed_by_kafka_ = ending_ == Ending::clean_by_other_program && !stored && !has_missed_start;
  const auto witness = disk_.read_file(witness_path());
  has_witness_ = witness && *witness == kWitnessText;
  was_damaged_ = header.was_damaged;
  if (closed_the_table()) stored = header.start_count;
  // The stored count is too high after ZooKeeper was restored, which says nothing about the disk.
  is_current_ = ending_ != Ending::crash && (!start_count || stored >= *start_count - 1);
  return {};
}

// Merging a file twice changes nothing, so a crash or a rollback may happen at any step.
Status PreviousRun::migrate(std::optional<int32_t>& stored_start_count) {
  Status status;
  std::vector<std::string> found;
  const auto text_of = [&](const std::string& name) {
    const auto text = disk_.read_file(directory_ + "/" + name);
    if (!text) status = text.error();
    if (text && text->has_value()) found.push_back(directory_ + "/" + name);
    return text ? text->value_or("") : "";
  };
  const auto offsets_of = [&](const std::string& name) {
    Result<OffsetCheckpoint> offsets = decode_offset_checkpoint(text_of(name));
    if (offsets) return *std::move(offsets);
    log_warn("Ignoring the checkpoint {}/{} because it is damaged: {}", directory_, name,
             offsets.error().message);
    return OffsetCheckpoint();
  };
  stored_start_count = number_in<int32_t>(trimmed(text_of("quokka-start-count")));
  old_intact_ends_ = offsets_of("quokka-intact-offset-checkpoint");
  for (const auto& [partition, end] : offsets_of("quokka-purged-offset-checkpoint")) {
    ReplicaRecord record = file_.find({partition, {}});
    record.purged_end = std::max(record.purged_end, end);
    file_.set({partition, {}}, record);
  }
  const std::string promoted = text_of("quokka-promoted-mirrors");
  std::vector<Uuid> ids;
  std::string_view rest = promoted;
  while (const auto line = next_line(rest))
    if (const auto id = Uuid::parse(*line)) ids.push_back(*id);
  file_.change_header(
      [&](DirectoryHeader& header) { add_promoted_mirrors(header.promoted_mirrors, ids); });
  for (std::string& path : found) file_.supersede(std::move(path));
  return status;
}

LogIntegrity PreviousRun::integrity_of(const TopicPartition& partition, const ReplicaRecord& stored,
                                       Offset log_end) const {
  if (was_damaged_) return LogIntegrity::recreated;
  const bool other_has_run = ending_ == Ending::clean_by_other_program;
  if (other_has_run && is_current_) {
    const auto old = old_intact_ends_.find(partition);
    if (old != old_intact_ends_.end() && old->second == log_end) return LogIntegrity::intact;
  }
  if (stored.integrity == LogIntegrity::recreated) {
    // This broker resets closed_end before it appends to a recreated log. If another program has
    // appended, the log is as trustworthy as any other log of that program.
    const bool is_outdated = stored.closed_end.value >= 0 ? log_end > stored.closed_end
                                                          : other_has_run && log_end.value > 0;
    return is_outdated ? LogIntegrity::unverified : LogIntegrity::recreated;
  }
  const bool is_intact = stored.integrity == LogIntegrity::intact && closed_the_table() &&
                         is_current_ && stored.closed_end == log_end;
  return is_intact ? LogIntegrity::intact : LogIntegrity::unverified;
}

bool PreviousRun::may_be_foreign() const {
  return ending_ == Ending::crash ? !has_witness_ : ending_ == Ending::clean_by_other_program;
}

// A missing witness only makes the start after a crash more cautious.
void PreviousRun::witness_this_run() const {
  if (!has_witness_) (void)disk_.replace_file(witness_path(), bytes_of(kWitnessText));
}

void PreviousRun::remove_witness() const { (void)disk_.remove(witness_path()); }

ReplicaRecord PreviousRun::settle(const ReplicaKey& key, const std::string& path, Offset log_end,
                                  bool is_compacted) const {
  const ReplicaRecord stored = file_.find(key);
  const std::string old_mark = path + "/quokka-recreated";
  const Result<bool> exists = disk_.exists(old_mark);
  const bool is_marked = exists && *exists;
  const bool lost_purged_end =
      (was_damaged_ && is_compacted) || stored.purged_end == PurgedRecords::kNoLimit;
  ReplicaRecord facts{
      is_marked ? LogIntegrity::recreated : integrity_of(key.partition, stored, log_end),
      lost_purged_end ? log_end : stored.purged_end};
  facts.ack_epoch = was_damaged_ ? kAnyAckEpoch : stored.ack_epoch;
  // If this start is cancelled, the next one must see that no other program has appended.
  if (facts.integrity == LogIntegrity::recreated) facts.closed_end = log_end;
  // An intact record stays until all logs are loaded, because the start may still be cancelled.
  if (facts.integrity != LogIntegrity::intact) file_.set(key, facts);
  if (is_marked) file_.supersede(old_mark);
  return facts;
}

}  // namespace quokka
