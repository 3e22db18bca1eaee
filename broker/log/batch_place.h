// Whether a batch that a recovery finds is at its offset. A batch's CRC does not cover its base offset, so that a flipped bit there shows only beside
// its neighbours. Pure.
//
// A recovery removes nothing whose CRC is right and whose offset can be told. Where the neighbours leave room for one offset only, that one is the
// batch's, and it is written again. A gap before a batch is no damage: a cleaner makes them, and replicas copy them. An offset that goes back has no
// place. Formats 0 and 1 are judged by the last offset of a set, which is all they have.
#pragma once

#include <optional>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// This empty file says that the log has copied a gap for which looks_like_flipped_bit() holds.
inline constexpr std::string_view kGapsFile = "quokka-gaps";
bool looks_like_flipped_bit(Offset base, Offset due);

struct BatchSurroundings {
  Offset due;                       // the end of the batch before, or the segment's base
  std::optional<Offset> following;  // the base offset behind it in the segment, or that of the next segment; nullopt: it is the last of the log
  bool may_have_gaps = false;       // the topic is or was compacted, the log has kGapsFile, or the batch is older than the recovery point
};

struct BatchPlacement {
  Offset base_offset;      // where the batch belongs
  std::string_view wrong;  // why it cannot stay; empty if it can
};

// `following` matters only for a batch whose base offset is not the one due.
BatchPlacement place_batch(const BatchView& batch, const BatchSurroundings& around);

}  // namespace quokka
