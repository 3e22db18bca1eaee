// The ephemeral znodes below /cluster/quokka_failure_reports. In each of them, a broker reports
// that it has lost contact with another one, or that its own disk hangs.
//
//   name := subject "-" subject_epoch "-" witness "-" witness_epoch "-" evidence "-" age_ms
//
// The name says everything about a lost contact, so one listing of the children reads all reports.
// Only the report of a disk has data.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// One registration of a broker.
struct Incarnation {
  BrokerId id;
  BrokerEpoch epoch;

  auto operator<=>(const Incarnation&) const = default;
};

// Release 0.4.0 ignores the kinds after `disk`. See coord/failover/reachability.h for them.
enum class Evidence : uint8_t { refused, silence, disk, cut, absent, stranded };
std::string_view name(Evidence evidence);

struct HungDisks {
  std::vector<std::string> directories{};
  // The replicas in those directories. nullopt stands for all replicas of the broker.
  std::optional<std::set<TopicPartition>> partitions{};

  bool operator==(const HungDisks&) const = default;
};

struct FailureReport {
  Incarnation subject;
  Incarnation witness;  // the subject itself for Evidence::disk
  Evidence evidence = Evidence::silence;
  Duration age{};  // of the failure when it was reported, in whole milliseconds
  HungDisks disks{};

  bool operator==(const FailureReport&) const = default;
};

namespace znodes {

inline constexpr std::string_view kFailureReports = "/cluster/quokka_failure_reports";

std::string failure_report_name(const FailureReport& report);
// Returns nullopt for a name of another form, which a later release may use.
std::optional<FailureReport> parse_failure_report_name(std::string_view child);

// A list of partitions that would not fit into a znode is left out.
std::string encode(const HungDisks& disks);
Result<HungDisks> parse_hung_disks(std::string_view path, std::string_view text);

}  // namespace znodes
}  // namespace quokka
