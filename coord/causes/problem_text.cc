#include "coord/causes/problem_text.h"

#include <map>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "coord/causes/incidents.h"
#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace {

constexpr size_t kSubjectsShown = 10;
// The advice for an offline partition names that partition, so these do not form groups.
constexpr size_t kOfflineExplainedMax = 10;
constexpr const char* kTitles[] = {"ERROR", "WARNING", "NOTICE"};

}  // namespace

std::string text_of(const Problems& problems, WallTime now) {
  // Group by cause, because one broker that is down affects hundreds of partitions.
  using Reason = std::tuple<Severity, std::string_view, std::string_view, std::string_view>;
  const auto reason_of = [](const Problem& problem) {
    return Reason(problem.severity, problem.kind, problem.cause, problem.advice);
  };
  std::map<Reason, size_t> places;
  struct Told {
    const Problem* first;
    std::vector<std::string> subjects;
    std::optional<WallTime> since;  // taken from the first problem
  };
  std::vector<Told> all;
  const Problem more_offline{"offline",
                             Severity::error,
                             "",
                             std::nullopt,
                             "These partitions have no leader either.",
                             "Run `quokka explain --bootstrap-server HOST:PORT --topic TOPIC "
                             "--partition NUMBER` for the cause and the advice."};
  size_t offline = 0;
  for (const Problem& each : problems) {
    const bool is_one_too_many = each.kind == more_offline.kind &&
                                 !places.contains(reason_of(each)) &&
                                 ++offline > kOfflineExplainedMax;
    const Problem& shown = is_one_too_many ? more_offline : each;
    const auto [place, is_new] = places.try_emplace(reason_of(shown), all.size());
    if (is_new) all.push_back({&shown, {}, each.since});
    Told& told = all[place->second];
    told.subjects.push_back(escape_controls(each.subject));
    if (each.since && (!told.since || *each.since < *told.since)) told.since = each.since;
  }
  std::string text;
  for (const Told& each : all) {
    const Problem& problem = *each.first;
    text += std::string(kTitles[static_cast<size_t>(problem.severity)]) + " " +
            list_text(each.subjects, kSubjectsShown) + " (" + escape_controls(problem.kind) + ")";
    if (each.since)
      text += " since " + time_text(*each.since) + ", " +
              duration_text(Duration::millis(now.ms - each.since->ms));
    text += "\n  " + escape_controls(problem.cause) + "\n";
    if (!problem.advice.empty()) text += "  What to do: " + escape_controls(problem.advice) + "\n";
  }
  if (problems.size() >= kReportedProblemsMax)
    text += "The list may be incomplete, because a broker reports at most " +
            std::to_string(kReportedProblemsMax) + " problems.\n";
  return text;
}

}  // namespace quokka
