// The file in which a broker remembers the mirrors that were promoted.
//
//   file := (mirror_id '\n')*
#pragma once

#include <string>
#include <vector>

#include "broker/disk/disk.h"
#include "protocol/base/uuid.h"

namespace quokka::links {

// Each log directory has a copy. A backup of ZooKeeper may say that such a topic is still a mirror.
// It would then reject the writes and transaction markers of its clients, and follow the old
// source's deletions.
inline constexpr char kPromotionMarksFile[] = "quokka-promoted-mirrors";
inline constexpr size_t kPromotionMarksMax = 200'000;

// Both run on the pool, and log the files that they cannot use. The oldest id comes first.
std::vector<Uuid> read_promotion_marks(Disk& disk, const std::vector<std::string>& directories);
void write_promotion_marks(Disk& disk, const std::string& directory, const std::vector<Uuid>& ids);

}  // namespace quokka::links
