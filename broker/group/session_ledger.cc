#include "broker/group/session_ledger.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/group/group_records.h"
#include "protocol/base/bytes.h"

namespace quokka {
namespace {

constexpr std::string_view kSessionTopicPrefix = "session:";
constexpr std::string_view kRemainingHeader = "remaining_ms";
constexpr size_t kSessionMemberIdBytesMax = INT16_MAX - kSessionTopicPrefix.size();

void add_session_record(const GroupMemberKey& member, std::optional<int32_t> remaining_ms,
                        std::vector<JournalEntry>& entries) {
  // The consumer and share protocols allow longer ids than the key of an offset does.
  if (member.member_id.size() > kSessionMemberIdBytesMax || member.group.size() > INT16_MAX) return;
  const TopicPartition key{std::string(kSessionTopicPrefix) + member.member_id, PartitionIndex(0)};
  entries.push_back(encode_group_record({member.group, key, std::nullopt, std::nullopt}));
  if (!remaining_ms) return;
  std::vector<uint8_t> value(sizeof(int32_t));
  store_be<int32_t>(value.data(), *remaining_ms);
  entries.back().headers.push_back({std::string(kRemainingHeader), std::move(value)});
}

// Returns -1 if the header is missing.
int32_t read_remaining_ms(std::span<const HeaderView> headers) {
  for (const HeaderView& header : headers) {
    if (header.key == kRemainingHeader && header.value && header.value->size() == sizeof(int32_t))
      return load_be<int32_t>(header.value->data());
  }
  return -1;
}

}  // namespace

bool SessionLedger::apply(const StoredGroupRecord& record, std::span<const HeaderView> headers) {
  if (record.metadata) removed_.erase(record.group);
  if (!record.partition || record.offset) return false;
  const std::string& topic = record.partition->topic;
  if (!topic.starts_with(kSessionTopicPrefix)) return false;
  const GroupMemberKey member{record.group, topic.substr(kSessionTopicPrefix.size())};
  const int32_t remaining_ms = read_remaining_ms(headers);
  remaining_.erase(member);
  if (remaining_ms > 0) remaining_[member] = Duration::millis(remaining_ms);
  if (remaining_ms == 0 && is_loading_) removed_[member.group].insert(member.member_id);
  return true;
}

MemberSessions SessionLedger::on_loaded(MemberSessions sessions, MonoTime now) {
  is_loading_ = false;
  silent_ = std::move(sessions);
  MemberSessions shortened;
  const auto shorten = [&](const GroupMemberKey& member, MonoTime end) {
    const auto found = silent_.find(member);
    if (found != silent_.end() && end < found->second) shortened[member] = found->second = end;
  };
  for (const auto& [member, remaining] : remaining_)
    shorten(member, now + std::max(remaining, kSessionAfterLoadMin));
  for (const auto& [group, member_ids] : std::exchange(removed_, {})) {
    for (const std::string& member_id : member_ids) shorten({group, member_id}, now);
  }
  return shortened;
}

std::vector<JournalEntry> SessionLedger::on_check(const MemberSessions& sessions, MonoTime now) {
  std::erase_if(silent_, [&](const auto& each) {
    const auto current = sessions.find(each.first);
    return current == sessions.end() || current->second != each.second;
  });
  std::vector<JournalEntry> entries;
  for (const auto& [member, end] : silent_)
    add_session_record(member, std::max(static_cast<int32_t>((end - now).to_millis()), 1), entries);
  for (const auto& [member, remaining] : remaining_) {
    if (!silent_.contains(member)) add_session_record(member, std::nullopt, entries);
  }
  return entries;
}

std::vector<JournalEntry> SessionLedger::on_removed(const GroupMemberKey& member) {
  silent_.erase(member);
  std::vector<JournalEntry> entries;
  add_session_record(member, 0, entries);
  return entries;
}

}  // namespace quokka
