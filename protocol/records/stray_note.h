// The file in a -stray directory that says why its records were set aside. It is inside of the
// directory, so that it stays with the records when an operator moves them. PURE.
//
//   note := "version=1\n" "reason=" name "\n" "time=" milliseconds "\n"
#pragma once

#include <string>
#include <string_view>

#include "protocol/base/time.h"

namespace quokka {

inline constexpr std::string_view kStrayNoteFile = "quokka-set-aside";

enum class StrayReason {
  unknown,                // Kafka and earlier releases write no note.
  committed_truncated,    // The leader lacked these committed records.
  tail_after_outage,      // The leader that was elected after an outage lacked these records.
  outdated_copy,          // A compacted log is being replicated again from its start.
  topic_replaced,         // The topic was deleted and created again.
  removed_after_outage,   // The replica was moved away during or after an outage of replicas.
  removed_after_restore,  // The replica was removed while the DeletionHold was active.
  tail_after_restore,     // A follower discarded these records while the DeletionHold was active.
  mirror_diverged,        // An operator truncated a mirror that differed from its source.
  acknowledged_tail,      // A replaced leader had acknowledged these records with acks=1.
};

struct StrayNote {
  StrayReason reason = StrayReason::unknown;
  WallTime time{};
};

std::string encode_stray_note(const StrayNote& note);
// A damaged note has the reason `unknown`.
StrayNote parse_stray_note(std::string_view text);

// Returns a clause for messages, such as "the leader lacked these committed records".
std::string_view describe(StrayReason reason);
// True if a topic that still exists may lack acknowledged records that the directory has.
bool may_be_only_copy(StrayReason reason);

}  // namespace quokka
