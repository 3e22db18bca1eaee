// Runs rows of the fault table and writes what came of them as a table.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "integration-tests/faults/fault_run.h"

namespace quokka {
namespace {

struct RowCount {
  std::map<FaultVerdict, int> verdicts;
  std::map<Anomaly, int64_t> findings;
  int64_t acknowledged = 0, unavailable_ms = 0;
  std::vector<std::string> words;
  std::vector<std::vector<FaultTiming>> timings;  // by run, each in the same order

  void add(const FaultOutcome& outcome, uint32_t seed) {
    ++verdicts[outcome.verdict];
    for (Anomaly anomaly : all_anomalies)
      if (const int64_t count = outcome.findings.count(anomaly)) findings[anomaly] += count;
    acknowledged += outcome.acknowledged;
    unavailable_ms = std::max(unavailable_ms, outcome.unavailable_ms);
    if (!outcome.timings.empty()) timings.push_back(outcome.timings);
    if (outcome.verdict == FaultVerdict::passed) return;
    for (const std::string& each : outcome.words) words.push_back(fmt::format("{} (seed {}): {}", name(outcome.verdict), seed, each));
  }

  // With an even number of runs, the higher of the two middle values counts.
  std::vector<FaultTiming> medians() const {
    if (timings.empty()) return {};
    std::vector<FaultTiming> result = timings.front();
    for (size_t i = 0; i < result.size(); ++i) {
      std::vector<int64_t> values;
      for (const std::vector<FaultTiming>& of_run : timings) values.push_back(of_run.at(i).ms);
      std::ranges::sort(values);
      result[i].ms = values[values.size() / 2];
    }
    return result;
  }
};

bool misses_target(const FaultTiming& timing) {
  return timing.median_ms_max > 0 && timing.ms > timing.median_ms_max;
}

// The targets are for the median of five runs. A row that misses one in fewer runs therefore gets all five.
bool needs_more_runs(const RowCount& count, int asked, int done) {
  return done < 5 && (done > asked || std::ranges::any_of(count.medians(), misses_target));
}

std::string timings_text(const std::vector<FaultTiming>& timings) {
  std::string text;
  for (const FaultTiming& timing : timings) {
    text += fmt::format("{}{} {} ms", text.empty() ? "" : ", ", timing.name, timing.ms);
    if (misses_target(timing)) text += fmt::format(" (ABOVE {})", timing.median_ms_max);
  }
  return text;
}

bool is_wanted(const FaultRow& row, const std::string& wanted) {
  if (wanted.empty()) return true;
  std::istringstream names(wanted);
  for (std::string each; std::getline(names, each, ',');)
    if (each == row.name || each == row.name + '-' + name(row.load)) return true;
  return false;
}

bool may_skip() {
  const char* value = std::getenv("QUOKKA_MAY_SKIP");
  return value == nullptr || std::string_view(value) != "0";
}

std::string report_line(const FaultRow& row, RowCount& count) {
  std::string findings;
  for (const auto& [anomaly, number] : count.findings) findings += fmt::format("{}{} {}", findings.empty() ? "" : ", ", name(anomaly), number);
  int runs = 0;
  for (const auto& [verdict, number] : count.verdicts) runs += number;
  return fmt::format("| {} {} | {} | {} | {} | {} | {} | {} | {} | {} | {} |", row.name, name(row.load), row.fault, runs,
                     count.verdicts[FaultVerdict::passed], count.verdicts[FaultVerdict::failed], count.verdicts[FaultVerdict::invalid],
                     count.verdicts[FaultVerdict::skipped], findings.empty() ? "none" : findings, count.acknowledged, count.unavailable_ms);
}

// usage: matrix REPORT [RUNS [ROWS [SEED]]]      ROWS: names with commas between, "F1" or, of one workload, "F1-W3"; all without
int run(int count, char** words) {
  if (count < 2 || words[1][0] == '-') return std::fprintf(stderr, "usage: %s REPORT [RUNS [F1,F4,... [SEED]]]\n", words[0]), 2;
  const int runs = count > 2 ? std::atoi(words[2]) : 1;
  const std::string wanted = count > 3 ? words[3] : "";
  const auto first_seed = static_cast<uint32_t>(count > 4 ? std::atoi(words[4]) : 1);
  std::string table = "| row | fault | runs | passed | failed | invalid | skipped | findings | acknowledged | longest unavailability, ms |\n"
                      "|---|---|---|---|---|---|---|---|---|---|\n";
  std::string details, medians;
  int passed = 0, failed = 0, skipped = 0;
  for (const FaultRow& row : fault_rows()) {
    if (!is_wanted(row, wanted)) continue;
    RowCount total;
    for (int i = 0; i < runs || needs_more_runs(total, runs, i); ++i) {
      const uint32_t seed = first_seed + static_cast<uint32_t>(i);
      FaultOutcome outcome = run_fault(row, seed);
      const bool is_skipped = outcome.verdict == FaultVerdict::skipped;
      if (is_skipped && !may_skip()) outcome.verdict = FaultVerdict::failed;
      total.add(outcome, seed);
      std::printf("%s %s seed %u: %s, %ld acknowledged, %ld ms\n", row.name.c_str(), name(row.load), seed, name(outcome.verdict),
                  static_cast<long>(outcome.acknowledged), static_cast<long>(outcome.unavailable_ms));
      for (const std::string& each : outcome.words) std::printf("    %s\n", each.c_str());
      if (!outcome.timings.empty()) std::printf("    %s\n", timings_text(outcome.timings).c_str());
      std::fflush(stdout);
      if (is_skipped) break;
    }
    passed += total.verdicts[FaultVerdict::passed];
    failed += total.verdicts[FaultVerdict::failed] + total.verdicts[FaultVerdict::invalid];
    skipped += total.verdicts[FaultVerdict::skipped];
    table += report_line(row, total) + '\n';
    for (const std::string& each : total.words) details += fmt::format("- {} {}: {}\n", row.name, name(row.load), each);
    if (const std::vector<FaultTiming> timings = total.medians(); !timings.empty()) {
      medians +=
          fmt::format("- {} {}, medians: {}\n", row.name, name(row.load), timings_text(timings));
      // The medians of a row count as one more test.
      ++(std::ranges::any_of(timings, misses_target) ? failed : passed);
    }
    std::ofstream(words[1]) << table << '\n' << medians << details;
  }
  std::printf("%s%s", table.c_str(), medians.c_str());
  std::printf("%d passed, %d failed, %d skipped\n", passed, failed, skipped);
  return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace quokka

int main(int count, char** words) { return quokka::run(count, words); }
