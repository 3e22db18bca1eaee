// A real Prometheus for tests, with the config and the rules in config/.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "integration-tests/cluster/child.h"

namespace quokka {

struct PrometheusAlert {
  std::string name;
  std::string summary;
  bool is_firing = false;  // otherwise pending
};

// Runs Prometheus as a child process on a free loopback port, until the object is destroyed. It
// changes only the targets, the intervals and the `for` durations of the files in config/, and adds
// the job "default-names", which scrapes /metrics without parameters. The test's thread calls it.
// Methods throw std::runtime_error if Prometheus reports an error.
class Prometheus {
 public:
  // Returns the directory with the programs prometheus and promtool, or "" if there is none.
  static std::string programs_directory();

  // Returns when the rules are loaded. The first scrapes follow five to ten seconds later.
  explicit Prometheus(const std::vector<std::string>& targets);
  ~Prometheus();
  Prometheus(const Prometheus&) = delete;
  Prometheus& operator=(const Prometheus&) = delete;

  // Evaluates a PromQL expression, and returns the number of resulting series.
  size_t count(const std::string& expression) const;
  // Returns the names of all alerting rules. Throws if the evaluation of any rule has failed.
  std::set<std::string> alert_names() const;
  std::vector<PrometheusAlert> alerts() const;
  // Describes the alerts and the failed scrapes, for the message of a failed test.
  std::string state() const;

 private:
  std::string directory_;
  std::string address_;
  Child child_;
};

}  // namespace quokka
