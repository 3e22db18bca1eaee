#include "broker/link/promotion_marks.h"

#include <set>

#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka::links {

std::vector<Uuid> read_promotion_marks(Disk& disk, const std::vector<std::string>& directories) {
  std::vector<Uuid> ids;
  std::set<Uuid> known;
  for (const std::string& directory : directories) {
    const Result<std::optional<std::string>> file =
        disk.read_file(directory + "/" + kPromotionMarksFile);
    if (!file) log_warn("Cannot read the list of promoted mirrors: {}", file.error().message);
    const std::string content = file ? file->value_or("") : "";
    std::string_view text = content;
    while (const std::optional<std::string_view> line = next_line(text))
      if (const auto id = Uuid::parse(*line); id && known.insert(*id).second) ids.push_back(*id);
  }
  return ids;
}

void write_promotion_marks(Disk& disk, const std::string& directory, const std::vector<Uuid>& ids) {
  std::string text;
  for (size_t i = ids.size() - std::min(ids.size(), kPromotionMarksMax); i < ids.size(); ++i)
    text += ids[i].str() + "\n";
  const Status written = disk.replace_file(directory + "/" + kPromotionMarksFile, bytes_of(text));
  if (!written)
    log_warn("Cannot write the list of promoted mirrors: {}. Take a new backup of ZooKeeper",
             written.error().message);
}

}  // namespace quokka::links
