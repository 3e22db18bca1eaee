#include "protocol/records/stray_note.h"

#include <array>

#include "protocol/base/properties.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

struct StrayReasonText {
  std::string_view name, description;
};

// Indexed by StrayReason. The names are stored, so they must not change.
constexpr std::array<StrayReasonText, 10> kStrayReasons{{
    {"unknown", "the reason was not recorded"},
    {"committed-truncated", "the leader lacked these committed records"},
    {"tail-after-outage", "the leader that was elected after an outage lacked these records"},
    {"outdated-copy", "the compacted log was outdated, and was replicated again from its start"},
    {"topic-replaced", "the topic was deleted and created again"},
    {"removed-after-outage",
     "the replica was moved away or replaced during or after an outage of replicas"},
    {"removed-after-restore",
     "the replica was removed or replaced while ZooKeeper may have been restored (if it was "
     "not, the broker may remove the directory by itself)"},
    {"tail-after-restore",
     "the leader lacked these records while ZooKeeper may have been restored (if it was not, the "
     "broker may remove the directory by itself)"},
    {"mirror-diverged", "the source of the mirror lacked these records"},
    {"acknowledged-tail", "the leader was replaced before its acks=1 records were replicated"},
}};

}  // namespace

std::string encode_stray_note(const StrayNote& note) {
  return "version=1\nreason=" + std::string(kStrayReasons[static_cast<size_t>(note.reason)].name) +
         "\ntime=" + std::to_string(note.time.ms) + "\n";
}

StrayNote parse_stray_note(std::string_view text) {
  Result<Properties> fields = parse_properties(text);
  if (!fields || (*fields)["version"] != "1") return {};
  StrayNote note{StrayReason::unknown, {number_in<int64_t>((*fields)["time"]).value_or(0)}};
  for (size_t i = 0; i < kStrayReasons.size(); ++i)
    if (kStrayReasons[i].name == (*fields)["reason"]) note.reason = static_cast<StrayReason>(i);
  return note;
}

std::string_view describe(StrayReason reason) {
  return kStrayReasons[static_cast<size_t>(reason)].description;
}

bool may_be_only_copy(StrayReason reason) { return reason != StrayReason::topic_replaced; }

}  // namespace quokka
