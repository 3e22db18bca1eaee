#include "broker/log/tier_mark.h"

#include <sstream>

#include <fmt/core.h>

#include "protocol/base/guard.h"

namespace quokka {
namespace {

bool is_shorter(int64_t limit, int64_t than) { return limit >= 0 && (than < 0 || limit < than); }

// Returns `record` with the retention limits and the modification time of `config`.
TierRecord with_retention_of(const LogConfig& config, TierRecord record) {
  record.changed_ms = config.changed_ms;
  record.retention_ms = config.cleanup_delete ? std::max<int64_t>(-1, config.retention_ms) : -1;
  record.retention_bytes =
      config.cleanup_delete ? std::max<int64_t>(-1, config.retention_bytes) : -1;
  return record;
}

bool deletes_more(const LogConfig& config, const TierRecord& record) {
  const TierRecord now = with_retention_of(config, record);
  return is_shorter(now.retention_ms, record.retention_ms) ||
         is_shorter(now.retention_bytes, record.retention_bytes);
}

ConfigConflict conflict_between(const LogConfig& config, const TierRecord& record,
                                bool has_remote_records, int32_t generation) {
  const bool is_older = config.changed_ms < record.changed_ms;
  if (!config.remote_storage_enable) {
    const bool drops_records = has_remote_records && !config.remote_log_delete_on_disable;
    return is_older || drops_records ? ConfigConflict::untiered : ConfigConflict::none;
  }
  return is_older && record.generation >= generation && deletes_more(config, record)
             ? ConfigConflict::shorter_retention
             : ConfigConflict::none;
}

LogConfigPtr without_deletions(LogConfig config) {
  config.remote_storage_enable = config.remote_log_copy_disable = true;
  config.remote_log_delete_on_disable = config.cleanup_compact = false;
  config.retention_ms = config.retention_bytes = -1;
  return std::make_shared<const LogConfig>(config);
}

}  // namespace

bool TierMark::load(std::string_view content) {
  if (content.empty()) return true;
  std::istringstream in{std::string(content)};
  int version = -1;
  TierRecord read;
  in >> version >> read.changed_ms >> read.retention_ms >> read.retention_bytes >>
      read.remote_end.value >> read.remote_timestamp >> read.requested_start.value;
  const bool is_intact = !in.fail() && version == 0;
  in >> read.generation;  // Earlier releases neither write nor read it.
  record_ = is_intact ? read : TierRecord();
  return is_intact;
}

std::string TierMark::encode() const {
  if (!record_) return {};
  return fmt::format("0\n{} {} {}\n{} {}\n{}\n{}\n", record_->changed_ms, record_->retention_ms,
                     record_->retention_bytes, record_->remote_end.value, record_->remote_timestamp,
                     record_->requested_start.value, record_->generation);
}

void TierMark::take_over(const TierMark& original) {
  set_record(original.record_);
  wanted_ = original.wanted_;
  conflict_ = original.conflict_;
  is_leading_ = original.is_leading_;
}

void TierMark::set_record(const std::optional<TierRecord>& record) {
  if (std::exchange(record_, record) != record) changes_.on_tier_mark_changed();
}

LogConfigPtr TierMark::apply(LogConfigPtr wanted, bool has_remote_records,
                             const DeletionHold& hold) {
  wanted_ = std::move(wanted);
  const LogConfig& config = *wanted_;
  // That config deletes nothing, but it is untiered on a broker without a store.
  if (config.changed_ms == LogConfig::kUnreadable)
    return record_ && !config.remote_storage_enable ? without_deletions(config) : wanted_;
  TierRecord record = record_.value_or(TierRecord());
  // The hold protects the log now. The longer retention stays recorded until the confirmation.
  if (record_ && hold.awaits_confirmation() && config.remote_storage_enable &&
      deletes_more(config, record)) {
    conflict_ = ConfigConflict::none;
    return wanted_;
  }
  const int32_t generation = hold.confirmed_generation();
  conflict_ = record_ && guard_on("T25")
                  ? conflict_between(config, record, has_remote_records, generation)
                  : ConfigConflict::none;
  if (conflict_ == ConfigConflict::shorter_retention) return without_deletions(config);
  // A confirmation does not cover a log whose config is untiered, because its preview omits the
  // log.
  record.generation = generation;
  if (conflict_ == ConfigConflict::untiered) {
    if (config.changed_ms < record.changed_ms) record.changed_ms = TierRecord::kDisputed;
    set_record(record);
    return without_deletions(config);
  }
  if (config.remote_storage_enable) {
    set_record(with_retention_of(config, record));
    return wanted_;
  }
  // A recall turns tiering off only for the replicas that have all records.
  if (record_ && (config.quokka_remote_recall || hold.is_active()) && has_remote_records)
    return without_deletions(config);
  set_record(std::nullopt);
  return wanted_;
}

}  // namespace quokka
