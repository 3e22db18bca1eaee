// Queries the brokers of a test cluster for problems, as the dashboard and `quokka explain` do.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "coord/causes/problem.h"
#include "integration-tests/clients/cluster_fixture.h"

namespace quokka {

// Returns the problem of this kind and subject that the broker reports in /api/problems, or nullopt
// if there is none.
std::optional<Problem> problem_told_by(const LocalCluster& cluster, int broker,
                                       const std::string& kind, const std::string& subject,
                                       const std::string& words = "");
// Waits for such a problem whose cause contains `words`, and returns it.
Problem await_problem(const LocalCluster& cluster, int broker, const std::string& kind,
                      const std::string& subject, const std::string& words);

// A group as reported in /api/groups. group_told_by() returns nullopt for an unknown group.
struct ToldGroup {
  std::string state;
  int64_t members = 0;
  std::optional<int64_t> lag;
  std::optional<double> lag_seconds;
};
std::optional<ToldGroup> group_told_by(const LocalCluster& cluster, int broker,
                                       const std::string& group);

}  // namespace quokka
