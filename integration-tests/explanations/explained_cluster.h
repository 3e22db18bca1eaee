// A cluster whose brokers are asked what is wrong, as the dashboard, `quokka explain` and people
// ask them.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "coord/causes/problem.h"
#include "integration-tests/clients/cluster_fixture.h"

namespace quokka {

// Of /api/problems, /api/groups and so on: the JSON behind the head of the page. Fails the test if
// it is none.
std::string page_body(const std::string& page);
// The trouble of this kind and subject that the broker tells in /api/problems. nullopt if it tells
// none.
std::optional<Problem> problem_told_by(const LocalCluster& cluster, int broker,
                                       const std::string& kind, const std::string& subject);
// Waits for such a trouble whose cause has these words, and returns what the broker told last.
Problem await_problem(const LocalCluster& cluster, int broker, const std::string& kind,
                      const std::string& subject, const std::string& words);

// What the broker tells of a group in /api/groups. nullopt if it knows no such group.
struct ToldGroup {
  std::string state;
  int64_t members = 0;
  std::optional<int64_t> lag;
  std::optional<double> lag_seconds;
};
std::optional<ToldGroup> group_told_by(const LocalCluster& cluster, int broker,
                                       const std::string& group);

}  // namespace quokka
