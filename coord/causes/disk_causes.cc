#include "coord/causes/disk_causes.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>

namespace quokka {
namespace disk_causes {
namespace {

constexpr Duration kWindow = Duration::seconds(1800);
constexpr Duration kObservedMin = Duration::seconds(5);
// A warning looks this many times as far ahead as the broker has observed the growth. A short burst
// then causes none, and a full window reaches six hours.
constexpr int64_t kLookAheadFactor = 12;

int64_t per_second(int64_t bytes, Duration time) {
  if (bytes <= 0 || time.us <= 0) return 0;
  return static_cast<int64_t>(static_cast<double>(bytes) * 1e6 / static_cast<double>(time.us));
}

DiskUsage::Ranking highest(DiskUsage::Ranking topics) {
  std::erase_if(topics, [](const auto& each) { return each.second <= 0; });
  std::ranges::stable_sort(topics, std::greater(), &DiskUsage::Ranking::value_type::second);
  topics.resize(std::min(topics.size(), DiskUsage::kTopicsMax));
  return topics;
}

std::string ranking_text(const DiskUsage::Ranking& topics, std::string_view unit) {
  std::vector<std::string> words;
  for (const auto& [topic, bytes] : topics)
    words.push_back(fmt::format("{} ({}{})", topic, size_text(bytes), unit));
  return list_text(words);
}

std::string space_text(const DiskFacts& facts) {
  std::string text =
      fmt::format("It has {} of {} free, and keeps {} in reserve.", size_text(facts.free_bytes),
                  size_text(facts.total_bytes), size_text(facts.reserve_bytes));
  if (facts.free_inodes) text += fmt::format(" Only {} inodes are free.", *facts.free_inodes);
  if (!facts.failed_write.empty()) text += " A write has failed: " + facts.failed_write + ".";
  return text;
}

// Returns the size of the files that are not logs if they outweigh the logs, and otherwise 0.
int64_t foreign_bytes(const DiskFacts& facts) {
  const int64_t others = facts.total_bytes - facts.free_bytes - facts.usage.log_bytes;
  return others > facts.usage.log_bytes ? others : 0;
}

std::string advice_text(const DiskFacts& facts) {
  std::string text;
  if (facts.free_inodes) text += "To free inodes, delete other files or whole topics. ";
  if (foreign_bytes(facts) > 0)
    text +=
        "Delete the other files first. They may include directories whose names end in -stray, "
        "which keep discarded records until you delete them. ";
  text +=
      "Lower retention.ms of large topics, or local.retention.ms of tiered ones. "
      "retention.bytes and kafka-delete-records.sh free only whole segments. You can also "
      "delete topics, move partitions with `quokka balance`, or enlarge the disk.";
  return text +
         (facts.level == SpaceLevel::ample
              ? " Retention runs every log.retention.check.interval.ms until the disk is full."
              : " Writes resume without a restart. Do not remove segments by hand.");
}

std::string usage_text(const DiskFacts& facts) {
  const DiskUsage& usage = facts.usage;
  std::string text;
  if (!usage.growing.empty())
    text += " The topics that grow fastest are " + ranking_text(usage.growing, "/s") + ".";
  if (!usage.largest.empty())
    text += " The largest topics are " + ranking_text(usage.largest, "") + ".";
  if (const int64_t others = foreign_bytes(facts); others > 0)
    text += " Most of the disk, " + size_text(others) + ", is used by other files than logs.";
  return text;
}

}  // namespace
}  // namespace disk_causes

DiskUsage DiskTrend::on_sample(MonoTime now, TopicBytes topics) {
  DiskUsage usage;
  for (const auto& [topic, bytes] : topics) usage.log_bytes += bytes;
  totals_.emplace_back(now, usage.log_bytes);
  while (now - totals_.front().first > disk_causes::kWindow) totals_.pop_front();
  usage.observed = now - totals_.front().first;
  usage.largest = disk_causes::highest({topics.begin(), topics.end()});
  if (usage.observed >= disk_causes::kObservedMin) {
    usage.bytes_per_second = growth_of_peaks();
    const Baseline& then = baselines_.front();
    DiskUsage::Ranking rates;
    for (const auto& [topic, bytes] : topics) {
      const auto before = then.topics.find(topic);
      const int64_t grown = bytes - (before == then.topics.end() ? 0 : before->second);
      rates.emplace_back(topic, disk_causes::per_second(grown, now - then.at));
    }
    usage.growing = disk_causes::highest(std::move(rates));
  }
  if (baselines_.empty() || (now - baselines_.back().at).us > disk_causes::kWindow.us / 2)
    baselines_.push_back({now, std::move(topics)});
  if (baselines_.size() > 2) baselines_.pop_front();
  return usage;
}

int64_t DiskTrend::growth_of_peaks() const {
  const auto middle = totals_.begin() + (std::ssize(totals_) + 1) / 2;
  const auto peak = [](auto first, auto end) {
    return std::ranges::max_element(first, end, {}, &std::pair<MonoTime, int64_t>::second)->second;
  };
  return disk_causes::per_second(peak(middle, totals_.end()) - peak(totals_.begin(), middle),
                                 totals_.back().first - std::prev(middle)->first);
}

std::optional<int64_t> seconds_until_full(const DiskFacts& facts) {
  if (facts.level != SpaceLevel::ample) return 0;
  if (facts.usage.bytes_per_second <= 0 || facts.total_bytes <= 0) return std::nullopt;
  const int64_t room = std::max<int64_t>(facts.free_bytes - facts.reserve_bytes, 0);
  return room / facts.usage.bytes_per_second;
}

std::optional<Problem> explain(const DiskFacts& facts) {
  const std::optional<int64_t> seconds = seconds_until_full(facts);
  const int64_t ahead = disk_causes::kLookAheadFactor * facts.usage.observed.to_millis() / 1000;
  const bool is_full = facts.level != SpaceLevel::ample;
  if (!is_full && !facts.is_nearly_full && (!seconds || *seconds >= ahead)) return std::nullopt;

  std::string cause = "The disk of log directory " + facts.path;
  if (is_full) {
    cause += " is full, so its replicas accept no records of producers. ";
  } else if (seconds) {
    constexpr int64_t kYearSeconds = 365 * 86400;
    cause += fmt::format(" will be full in about {}: its logs grow by {}/s. ",
                         duration_text(Duration::seconds(std::min(*seconds, kYearSeconds))),
                         size_text(facts.usage.bytes_per_second));
  } else {
    cause += " is nearly full. ";
  }
  cause += disk_causes::space_text(facts) + disk_causes::usage_text(facts);
  return Problem{is_full ? "disk-full" : "disk-filling",
                 is_full ? Severity::error : Severity::warning,
                 brokers_text({facts.broker}),
                 std::nullopt,
                 cause,
                 disk_causes::advice_text(facts)};
}

}  // namespace quokka
