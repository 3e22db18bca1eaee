#include "broker/insight/worst_problems.h"

#include <algorithm>
#include <map>

#include "coord/causes/incidents.h"

namespace quokka {

Problems the_worst_of(Problems problems) {
  constexpr size_t kKeptPerKind = 5;
  put_in_order(problems);
  if (problems.size() <= kReportedProblemsMax) return problems;
  std::map<std::string, size_t> counts;
  Problems kept, others;
  for (Problem& each : problems) {
    const size_t reserved =
        each.kind == "restore-would-delete" ? kReportedProblemsMax / 2 : kKeptPerKind;
    const bool stays = each.severity != Severity::notice && ++counts[each.kind] <= reserved;
    (stays ? kept : others).push_back(std::move(each));
  }
  std::ranges::move(others, std::back_inserter(kept));
  kept.resize(kReportedProblemsMax);
  put_in_order(kept);
  return kept;
}

}  // namespace quokka
