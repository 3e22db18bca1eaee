// Shows the progress and results of a benchmark, as a table or as one line of JSON for each
// workload. It can also write the results to files.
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
  // `has_brokers` is true if the brokers' CPU time is measured.
  BenchReport(bool is_json, bool has_brokers);

  void add(const BenchWorkload& workload, const LoadResult& result);
  // Creates the directory for write_files(). Fails with INVALID_REQUEST if it cannot be created or
  // written to.
  static Status make_directory(const std::string& directory);
  // Writes results.json, with one line for each workload, and latencies.svg.
  Status write_files(const std::string& directory) const;

 private:
  std::string json_of(const BenchWorkload& workload, const LoadResult& result) const;
  void print_row(const BenchWorkload& workload, const LoadResult& result) const;

  const bool is_json_, has_brokers_;
  std::string lines_;  // the JSON lines so far
  std::vector<LatencyCurve> curves_;
};

// Shows the progress of a load in one terminal line, which the destructor erases. It shows nothing
// if standard error is not a terminal.
class ProgressLine {
 public:
  ProgressLine();
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  // Returns the progress callback for a load of this name, or an empty function without a terminal.
  std::function<void(const LoadResult&, Duration since_start)> of(std::string_view load) const;

 private:
  const bool is_shown_;
};

}  // namespace quokka
