#include "tools/commands/preflight/assessment.h"

#include <algorithm>

#include "tools/commands/preflight/cluster_rules.h"
#include "tools/commands/preflight/file_rules.h"
#include "tools/commands/preflight/findings.h"

namespace quokka::preflight_tool {
namespace {

// States what this run was not given to look at. Unlike a gap, it does not change the verdict.
void note_scope(const Facts& facts, const Intent& intent, const Route& route, Problems& problems) {
  if (!facts.cluster) {
    problems.push_back(notice("not-examined", "cluster",
                              "The versions, dynamic configs, topics, groups and health of the "
                              "cluster were not examined."));
    return;
  }
  for (const BrokerId id : route.order)
    if (!facts.file || facts.file->broker_id != id)
      problems.push_back(
          notice("not-examined", subject_of(id),
                 "The file and the directories were not examined. A running broker does not report "
                 "its keystores, JAAS login modules, config providers or JVM options.",
                 "Run this check with --config on the broker's machine."));
  if (!intent.is_back && !route.order.empty())
    problems.push_back(notice("not-examined", "monitoring",
                              "Brokers do not report who reads their JMX metrics. Quokka has no "
                              "JMX, and serves Prometheus metrics over HTTP."));
}

std::vector<Step> next_steps(const Facts& facts, const Intent& intent, const Assessment& result) {
  if (result.verdict == Verdict::blocked)
    return {{{}, "Resolve the errors above, and run this check again."}};
  const bool is_complete = result.verdict == Verdict::ready;
  const Way way = result.route.way;
  if (!facts.cluster || way == Way::unknown)
    return {{{},
             is_complete ? "For the steps of the whole cluster, run this check with "
                           "--bootstrap-server."
                         : "Make the missing checks possible, and run this check again."}};
  std::vector<Step> steps;
  if (way != Way::none) steps = steps_of(facts, intent, result.route);
  if (!is_complete)
    steps.insert(steps.begin(), {{}, "Verify by other means what is marked not-checked above."});
  return steps;
}

}  // namespace

Assessment assess(const Facts& facts, const Intent& intent) {
  Assessment result;
  Problems& problems = result.problems;
  result.route = choose_route(facts, intent, problems);
  if (facts.cluster) check_cluster(*facts.cluster, intent, result.route, problems);
  if (facts.file) check_file(facts, intent, result.route, problems);
  note_scope(facts, intent, result.route, problems);

  std::vector<Gap> gaps = facts.gaps;
  if (intent.is_back && !facts.cluster && !result.route.target)
    gaps.push_back({"Kafka", "The release to go back to is not known.",
                    "Name it, as in --back " + kNewestRelease.str() + "."});
  for (const Gap& gap : gaps)
    problems.push_back(warning("not-checked", gap.subject, gap.cause, gap.advice));
  put_in_order(problems);

  if (std::ranges::contains(problems, Severity::error, &Problem::severity))
    result.verdict = Verdict::blocked;
  else if (!gaps.empty())
    result.verdict = Verdict::incomplete;
  result.steps = next_steps(facts, intent, result);
  return result;
}

}  // namespace quokka::preflight_tool
