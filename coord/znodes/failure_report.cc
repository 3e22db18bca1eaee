#include "coord/znodes/failure_report.h"

#include <algorithm>
#include <array>
#include <boost/json/value.hpp>
#include <map>

#include "coord/znodes/json.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr std::array<std::string_view, 6> kEvidenceNames{"refused", "silence", "disk",
                                                         "cut",     "absent",  "stranded"};
// This is half of ZooKeeper's default limit, jute.maxbuffer.
constexpr size_t kHungDisksBytesMax = size_t{512} << 10;

}  // namespace

std::string_view name(Evidence evidence) {
  return kEvidenceNames.at(static_cast<size_t>(evidence));
}

namespace znodes {

std::string failure_report_name(const FailureReport& report) {
  std::string text;
  for (const Incarnation& each : {report.subject, report.witness})
    text += std::to_string(each.id.value) + "-" + std::to_string(each.epoch.value) + "-";
  return text + std::string(name(report.evidence)) + "-" + std::to_string(report.age.to_millis());
}

std::optional<FailureReport> parse_failure_report_name(std::string_view child) {
  const auto next = [&child] {
    const std::string_view part = child.substr(0, child.find('-'));
    child.remove_prefix(std::min(child.size(), part.size() + 1));
    return part;
  };
  FailureReport report;
  for (Incarnation* each : {&report.subject, &report.witness}) {
    const std::optional<int32_t> id = number_in<int32_t>(next());
    const std::optional<int64_t> epoch = number_in(next());
    if (!id || !epoch) return std::nullopt;
    *each = {BrokerId(*id), BrokerEpoch(*epoch)};
  }
  const auto* evidence = std::ranges::find(kEvidenceNames, next());
  const std::optional<int64_t> age_ms = number_in(child);
  if (evidence == kEvidenceNames.end() || !age_ms || *age_ms < 0) return std::nullopt;
  report.evidence = static_cast<Evidence>(evidence - kEvidenceNames.begin());
  report.age = Duration::millis(*age_ms);
  const bool is_about_itself = report.subject.id == report.witness.id;
  if (is_about_itself != (report.evidence == Evidence::disk)) return std::nullopt;
  return report;
}

std::string encode(const HungDisks& disks) {
  JsonWriter json;
  json.open().field("version", 1).open_array("log_dirs");
  for (const std::string& directory : disks.directories) json.element(directory);
  json.close_array();
  if (!disks.partitions) return json.close().take();
  std::map<std::string_view, std::vector<PartitionIndex>> topics;
  for (const TopicPartition& tp : *disks.partitions) topics[tp.topic].push_back(tp.partition);
  json.open("partitions");
  for (const auto& [topic, indexes] : topics) json.ids(topic, indexes);
  std::string text = json.close().close().take();
  return text.size() <= kHungDisksBytesMax ? text : encode(HungDisks{disks.directories});
}

Result<HungDisks> parse_hung_disks(std::string_view path, std::string_view text) {
  JsonReader reader(path, text);
  HungDisks disks;
  for (const JsonValue& directory : reader.array(reader.root(), "log_dirs"))
    if (directory.is_string()) disks.directories.emplace_back(directory.get_string().c_str());
  if (reader.find(reader.root(), "partitions") != nullptr) {
    std::set<TopicPartition>& partitions = disks.partitions.emplace();
    for (const auto& [topic, indexes] : reader.fields(reader.root(), "partitions"))
      for (const int32_t index : reader.int32s(indexes, "partitions"))
        partitions.insert({std::string(topic), PartitionIndex(index)});
  }
  if (!reader.ok()) return reader.error();
  return disks;
}

}  // namespace znodes
}  // namespace quokka
