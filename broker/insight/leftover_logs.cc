#include "broker/insight/leftover_logs.h"

#include <fmt/core.h>

#include <algorithm>

#include "broker/log/log_names.h"
#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace {

// A listing is reused for this long per entry, so that listing takes about 1% of the time.
constexpr int64_t kListingKeptPerEntryUs = 300;
constexpr int64_t kStrayNoteBytesMax = 4096;
constexpr Duration kUnassignedLong = Duration::seconds(60);

bool may_hold_only_copy(const StrayFacts* stray) {
  return stray->bytes != 0 && may_be_only_copy(stray->note.reason);
}

Problem explain_stray(BrokerId self, const StrayFacts& stray) {
  const bool is_warning = may_hold_only_copy(&stray);
  return {"stray-directory",
          is_warning ? Severity::warning : Severity::notice,
          stray.partition.str(),
          stray.note.time.ms > 0 ? std::optional(stray.note.time) : std::nullopt,
          fmt::format("Broker {} has set aside {} in {}: {}.{}", self.value,
                      stray.bytes ? size_text(*stray.bytes) : "records", stray.path,
                      describe(stray.note.reason),
                      is_warning ? " It may hold the only copy of acknowledged records." : ""),
          fmt::format("Run `quokka stray --directory {}` on that broker's machine. It can copy the "
                      "records into a topic (--copy-to TOPIC --bootstrap-server HOST:PORT), or "
                      "delete them (--remove).",
                      shell_quoted(stray.path))};
}

}  // namespace

StrayListing refresh_strays(Disk& disk, const std::string& log_directory, StrayListing known,
                            MonoTime now) {
  if (now < known.expires) {
    std::erase_if(known.strays, [&](const StrayFacts& each) {
      const Result<bool> exists = disk.exists(each.path);
      return exists && !*exists;
    });
    return known;
  }
  const auto entries = disk.list(log_directory);
  if (!entries) return known;
  std::vector<StrayFacts> strays;
  int64_t listed = std::ssize(*entries);
  for (const DirectoryEntry& entry : *entries) {
    const std::optional<DirectoryName> name = parse_directory_name(entry.name);
    if (!entry.is_directory || !name || name->kind != DirectoryName::Kind::stray) continue;
    StrayFacts& stray =
        strays.emplace_back(StrayFacts{name->partition, log_directory + "/" + entry.name, {}, {}});
    const auto note =
        disk.read_file(fmt::format("{}/{}", stray.path, kStrayNoteFile), kStrayNoteBytesMax);
    if (note && *note) stray.note = parse_stray_note(**note);
    const auto files = disk.list(stray.path);
    if (!files) continue;
    listed += std::ssize(*files);
    stray.bytes = 0;
    for (const DirectoryEntry& file : *files)
      if (file.name.ends_with(".log") || file.name.ends_with(".log.swap"))
        *stray.bytes += file.size;
  }
  return {std::move(strays), now + Duration::micros(kListingKeptPerEntryUs * listed)};
}

Problems explain_strays(BrokerId self, std::vector<const StrayFacts*> strays) {
  const auto only_copies =
      std::stable_partition(strays.begin(), strays.end(), may_hold_only_copy) - strays.begin();
  Problems problems;
  for (size_t i = 0; i < std::min(strays.size(), kLeftoversListedMax); ++i)
    problems.push_back(explain_stray(self, *strays[i]));
  if (strays.size() > kLeftoversListedMax)
    problems.push_back(
        {"stray-directory", problems.front().severity, brokers_text({self}), std::nullopt,
         fmt::format("Only {} of {} stray directories are listed. In all, {} may hold the only "
                     "copy of acknowledged records.",
                     kLeftoversListedMax, strays.size(), only_copies),
         "Run `quokka stray --directory PATH` for each name in log.dirs that ends in -stray."});
  return problems;
}

bool is_log_unassigned(const ClusterView& view, BrokerId self, const TopicPartition& partition) {
  const PartitionView* assigned = view.partition(partition);
  return (assigned == nullptr || !std::ranges::contains(assigned->replicas, self)) &&
         view.is_live(self);
}

Problems explain_unassigned_logs(BrokerId self, const UnassignedLogs& logs,
                                 const Question& question, MonoTime now) {
  Problems problems;
  size_t total = 0;
  for (const auto& [partition, log] : logs) {
    if (now - log.since < kUnassignedLong || (question.topic && !question.includes(partition)))
      continue;
    if (++total > kLeftoversListedMax) continue;
    problems.push_back(
        {"unassigned-log", Severity::warning, partition.str(), std::nullopt,
         fmt::format("Broker {} has a log of this partition in {}, but the cluster's metadata "
                     "assigns it no replica. No client can read the log.",
                     self.value, log.log_directory),
         "First finish a pending topic deletion or restore of ZooKeeper. If the log stays, check "
         "that its topic was deleted on purpose or that the assigned replicas have its records. "
         "Then stop the broker and delete the partition's directory."});
  }
  if (total > kLeftoversListedMax)
    problems.push_back(
        {"unassigned-log", Severity::warning, brokers_text({self}), std::nullopt,
         fmt::format("Only {} of {} unassigned logs are listed.", kLeftoversListedMax, total),
         "Compare `kafka-log-dirs.sh --bootstrap-server HOST:PORT --describe` with "
         "`kafka-topics.sh "
         "--bootstrap-server HOST:PORT --describe`."});
  return problems;
}

}  // namespace quokka
