#include "broker/queues/diagnosis/share_figures.h"

#include <string>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr const char* kShareFiguresKind = "share-figures";

}  // namespace

Problem notice_of_figures(const TopicPartition& partition, const ShareFigures& figures) {
  std::string text = "partition=" + std::to_string(partition.partition.value);
  for (const auto& [key, field] : kShareFigureNames)
    text.append(",").append(key).append("=").append(std::to_string(figures.*field));
  return {kShareFiguresKind, Severity::notice, partition.topic, std::nullopt, std::move(text), ""};
}

std::optional<std::pair<TopicPartition, ShareFigures>> figures_in(const Problem& notice) {
  if (notice.kind != kShareFiguresKind) return std::nullopt;
  std::optional<int32_t> index;
  ShareFigures figures;
  for (const std::string_view part : between_commas(notice.cause)) {
    const size_t equals = part.find('=');
    if (equals == std::string_view::npos) return std::nullopt;
    const std::string_view key = part.substr(0, equals), value = part.substr(equals + 1);
    if (key == "partition") index = number_in<int32_t>(value);
    for (const auto& [known, field] : kShareFigureNames)
      if (key == known) figures.*field = number_in<int64_t>(value).value_or(0);
  }
  if (!index) return std::nullopt;
  return std::pair(TopicPartition{notice.subject, PartitionIndex(*index)}, figures);
}

}  // namespace quokka
