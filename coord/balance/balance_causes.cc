#include "coord/balance/balance_causes.h"

#include <array>
#include <cmath>

namespace quokka {
namespace balance_causes {
namespace {

using Share = BrokerShareFacts::Share;

constexpr double kFarFromMean = 0.25;
// The plan must remove at least this part of a broker's distance from the mean.
constexpr double kImprovementMin = 0.5;
constexpr double kMebibyte = 1 << 20;
constexpr size_t kObstructionsMax = 100;

struct Measure {
  int64_t Share::* value;
  double distance_min;  // a smaller distance from the mean does not matter
  double unit_size;
  const char* unit;
  bool depends_on_leaders;
};
constexpr std::array<Measure, 4> kMeasures{{
    {&Share::bytes, 1024 * kMebibyte, kMebibyte, "MiB", false},
    {&Share::replicas, 5, 1, "replicas", false},
    {&Share::leaders, 5, 1, "leaders", true},
    {&Share::traffic, 5 * kMebibyte, kMebibyte, "MiB/s of traffic", true},
}};

// Returns a sentence about the broker that is farthest from the mean, or "".
std::string describe_outlier(std::vector<BrokerShareFacts> brokers, const Measure& measure) {
  if (measure.depends_on_leaders)
    std::erase_if(brokers, [](const BrokerShareFacts& each) { return each.is_in_maintenance; });
  const auto of = [&](const Share& share) { return static_cast<double>(share.*measure.value); };
  double mean = 0, mean_after = 0;
  for (const BrokerShareFacts& each : brokers) {
    mean += of(each.now) / static_cast<double>(brokers.size());
    mean_after += of(each.after) / static_cast<double>(brokers.size());
  }
  const auto text = [&](double value) {
    return std::to_string(std::llround(value / measure.unit_size));
  };
  std::string sentence;
  double farthest = 0;
  for (const BrokerShareFacts& each : brokers) {
    const double distance = std::abs(of(each.now) - mean);
    if (distance <= farthest || distance < measure.distance_min || distance < kFarFromMean * mean ||
        std::abs(of(each.after) - mean_after) > (1 - kImprovementMin) * distance)
      continue;
    farthest = distance;
    sentence = "Broker " + std::to_string(each.id.value) + " has " + text(of(each.now)) + " " +
               measure.unit + ", and the mean is " + text(mean) +
               ". After balancing it would have " + text(of(each.after)) + ".";
  }
  return sentence;
}

void add_obstructions(const std::vector<BalancerFacts::Obstruction>& obstructions,
                      const std::string& kind, const std::string& lead, const std::string& advice,
                      Problems& problems) {
  for (size_t i = 0; i < obstructions.size() && i < kObstructionsMax; ++i)
    problems.push_back({kind, Severity::warning, obstructions[i].partition.str(), std::nullopt,
                        lead + " " + obstructions[i].cause, advice});
}

}  // namespace
}  // namespace balance_causes

Problems explain(const BalancerFacts& facts) {
  Problems problems;
  balance_causes::add_obstructions(
      facts.stalled, "move-stalled", "The move of the partition makes no progress.",
      "`quokka balance --status` shows all moves, and `--cancel --execute` stops them.", problems);
  balance_causes::add_obstructions(
      facts.blocked, "move-blocked", "The partition must move, but cannot.",
      "`quokka balance --status` lists all such partitions.", problems);
  if (facts.is_paused && facts.moves_left > 0)
    problems.push_back({"balancer-paused", Severity::warning, "cluster", std::nullopt,
                        "The balancer is paused with " + std::to_string(facts.moves_left) +
                            (facts.moves_left == 1 ? " move left." : " moves left."),
                        "Continue with `quokka balance --resume --execute`, or drop the moves with "
                        "`quokka balance --cancel --execute`. Those of a decommission end only "
                        "with `quokka decommission --undo`."});
  if (!facts.repair_stop.empty())
    problems.push_back({"repair-stopped", Severity::warning, "cluster", std::nullopt,
                        facts.repair_stop,
                        "Start the missing brokers. If one is lost for good, run `quokka "
                        "decommission --broker ID`."});
  return problems;
}

std::optional<Problem> find_lopsidedness(const std::vector<BrokerShareFacts>& brokers) {
  std::string outliers;
  for (const balance_causes::Measure& measure : balance_causes::kMeasures)
    if (const std::string found = describe_outlier(brokers, measure); !found.empty())
      outliers += " " + found;
  if (outliers.empty()) return std::nullopt;
  return Problem{"lopsided",
                 Severity::warning,
                 "cluster",
                 std::nullopt,
                 "The brokers are unevenly loaded." + outliers,
                 "Run `quokka balance` to see the plan, and add --execute to start it."};
}

}  // namespace quokka
