// Shows how far a benchmark is and what it measured: a table for people, or a line of JSON for each
// workload. Files keep it if wanted.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/bench/latency_plot.h"
#include "tools/bench/load.h"
#include "tools/bench/workloads.h"

namespace quokka {

class BenchReport {
 public:
  // `has_brokers`: the processor time of brokers is measured.
  BenchReport(bool is_json, bool has_brokers);

  void add(const BenchWorkload& workload, const LoadResult& result);
  // Writes results.json, a line for each workload, and latencies.svg. INVALID_REQUEST: the
  // directory cannot be made or written to.
  Status write_files(const std::string& directory) const;

 private:
  std::string json_of(const BenchWorkload& workload, const LoadResult& result) const;
  void print_row(const BenchWorkload& workload, const LoadResult& result) const;

  const bool is_json_, has_brokers_;
  std::string lines_;  // of JSON
  std::vector<LatencyCurve> curves_;
};

// A line on the terminal that tells how far a load is. It is gone when this ends. Where standard
// error is no terminal there is none.
class ProgressLine {
 public:
  ProgressLine();
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  // What shows a load of this name; empty without a terminal.
  std::function<void(const LoadResult&, Duration since_start)> of(std::string_view load) const;

 private:
  const bool is_shown_;
};

}  // namespace quokka
